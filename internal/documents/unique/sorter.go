package unique

import (
	"bufio"
	"bytes"
	"container/heap"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spill"
)

// A record is an entry in a sorter: the lengths of its tree key and its value in two bytes each,
// followed by both. The slice may extend beyond them.
type record []byte

const recordHeaderBytes = 4

func appendRecord(dst []byte, e entry) []byte {
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(e.treeKey)))
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(e.value)))
	return append(append(dst, e.treeKey...), e.value...)
}

func (r record) keyEnd() int { return recordHeaderBytes + int(binary.BigEndian.Uint16(r)) }
func (r record) end() int    { return r.keyEnd() + int(binary.BigEndian.Uint16(r[2:])) }

func (r record) compare(other record) int {
	return bytes.Compare(r[recordHeaderBytes:r.keyEnd()], other[recordHeaderBytes:other.keyEnd()])
}

// A sorter is an external merge sort of entries by tree key. The caller calls add for all entries,
// then finish, and then next. If the account cannot spill, all entries stay in memory.
type sorter struct {
	account     *memory.Account
	memoryBytes int

	records []byte // the records that are in no run
	offsets []int  // into records

	file *spill.File // holds all runs; nil until the first
	runs runHeap
}

// newSorter takes ownership of account.
func newSorter(account *memory.Account) *sorter {
	return &sorter{account: account, memoryBytes: int(account.GrowBatch(sortBytesMin, sortBytesMax))}
}

func (s *sorter) close() {
	_ = s.file.Close() // The next start removes a file that remains.
	s.account.Close()
}

func (s *sorter) add(e entry) error {
	s.offsets = append(s.offsets, len(s.records))
	s.records = appendRecord(s.records, e)
	// The other half of the memory is for the offsets, and for the growth of both slices.
	if len(s.records) < s.memoryBytes/2 || !s.account.CanSpill() {
		return nil
	}
	return s.writeRun()
}

func (s *sorter) sort() {
	slices.SortFunc(s.offsets, func(a, b int) int { return record(s.records[a:]).compare(s.records[b:]) })
}

func (s *sorter) writeRun() (err error) {
	if s.file == nil {
		if s.file, err = s.account.CreateSpillFile(); err != nil {
			return err
		}
	}
	s.sort()
	source := io.NewSectionReader(s.file, s.file.Size(), int64(len(s.records)))
	checksum := crc32.NewIEEE()
	w := bufio.NewWriterSize(io.MultiWriter(s.file, checksum), runBufferBytesMax)
	for _, offset := range s.offsets {
		r := record(s.records[offset:])
		_, _ = w.Write(r[:r.end()]) // Flush returns the error.
	}
	err = w.Flush()
	s.runs = append(s.runs, &run{source: source, wantChecksum: checksum.Sum32()})
	s.records, s.offsets = s.records[:0], s.offsets[:0]
	return err
}

func (s *sorter) finish() error {
	if s.file == nil {
		s.sort()
		return nil
	}
	if len(s.offsets) > 0 {
		if err := s.writeRun(); err != nil {
			return err
		}
	}
	s.records, s.offsets = nil, nil
	bufferBytes := min(max(s.memoryBytes/len(s.runs), runBufferBytesMin), runBufferBytesMax)
	s.account.ForceGrow(int64(bufferBytes*len(s.runs) - s.memoryBytes))
	for _, r := range s.runs {
		r.source = bufio.NewReaderSize(r.source, bufferBytes)
		if _, err := r.advance(); err != nil {
			return err
		}
	}
	heap.Init(&s.runs)
	return nil
}

// next returns the smallest remaining entry, which stays valid. A damaged run may yield wrong entries
// before its error.
func (s *sorter) next() (e entry, ok bool, err error) {
	var r record
	switch {
	case len(s.offsets) > 0:
		r = s.records[s.offsets[0]:]
		s.offsets = s.offsets[1:]
	case len(s.runs) > 0:
		r = s.runs[0].current
		if ok, err = s.runs[0].advance(); err != nil {
			return e, false, err
		}
		if ok {
			heap.Fix(&s.runs, 0)
		} else {
			heap.Pop(&s.runs)
		}
	default:
		return e, false, nil
	}
	return entry{treeKey: r[recordHeaderBytes:r.keyEnd()], value: r[r.keyEnd():r.end()]}, true, nil
}

// A run reads a sorted sequence of at least one record.
type run struct {
	source                 io.Reader
	header                 [recordHeaderBytes]byte
	current                record
	checksum, wantChecksum uint32
}

// advance reads the next record, and reports whether there is one.
func (r *run) advance() (bool, error) {
	_, err := io.ReadFull(r.source, r.header[:])
	if errors.Is(err, io.EOF) {
		if r.checksum != r.wantChecksum {
			return false, errDamagedRun
		}
		return false, nil
	}
	if err == nil {
		r.current = make(record, record(r.header[:]).end())
		_, err = io.ReadFull(r.source, r.current[copy(r.current, r.header[:]):])
	}
	if err != nil {
		return false, fmt.Errorf("read a temporary file: %w", err)
	}
	r.checksum = crc32.Update(r.checksum, crc32.IEEETable, r.current)
	return true, nil
}

var errDamagedRun = errors.New("a temporary file of a unique index is damaged")

// runHeap orders runs by their current records.
type runHeap []*run

func (h *runHeap) Len() int           { return len(*h) }
func (h *runHeap) Less(i, j int) bool { return (*h)[i].current.compare((*h)[j].current) < 0 }
func (h *runHeap) Swap(i, j int)      { (*h)[i], (*h)[j] = (*h)[j], (*h)[i] }
func (h *runHeap) Push(any)           { panic("BUG: a run is added during the merge") }

func (h *runHeap) Pop() any {
	*h = (*h)[:len(*h)-1]
	return nil
}
