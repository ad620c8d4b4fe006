package spool

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"iter"
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// A Record is a value with the key by which it is sorted.
type Record struct{ Key, Value []byte }

// A Sorter sorts records by the bytes of their keys. Records with equal keys keep their order. It is
// an external merge sort: it writes a sorted run whenever its memory is full, and merges all runs in
// one pass. The zero value is empty. All contexts that are passed to it must have the same account.
// The caller must close it.
type Sorter struct {
	// Limit, if positive, is the number of leading records that the caller needs. Sorted may omit the rest.
	Limit int

	arena []byte
	// entries describes the records in arena. The last sortedCount of them are the smallest, in
	// descending order. If there are any, the others form a min-heap.
	entries     []entry
	sortedCount int
	memory      memory.Reservation

	cutoff []byte // if not nil, at least Limit records have this key or a smaller one
	runs   []run
	store  *Buffer // holds the runs
}

type entry struct {
	head               uint64 // the first eight bytes of the key, for fast comparisons
	start, keyEnd, end uint32
}

const entryBytes = 24

// Expect prepares an empty Sorter for about count records. Calling it is optional.
func (s *Sorter) Expect(count int) {
	const typicalRecordBytes = 24
	count = min(count, surplusRecordsMin)
	s.entries = make([]entry, 0, count)
	s.arena = make([]byte, 0, count*typicalRecordBytes)
}

// Add adds a copy of a record. It must not follow Sorted. It returns the errors of memory.Account.Grow.
func (s *Sorter) Add(ctx context.Context, key, value []byte) error {
	if s.cutoff != nil && bytes.Compare(key, s.cutoff) >= 0 {
		return nil
	}
	if s.Limit > 0 && (len(s.entries)-surplusRecordsMin)/2 > s.Limit {
		s.truncate()
	}
	if err := s.makeRoom(ctx, len(key)+len(value)+entryBytes); err != nil {
		return err
	}
	var head [8]byte
	copy(head[:], key)
	start := uint32(len(s.arena))
	s.arena = append(append(s.arena, key...), value...)
	s.entries = append(s.entries, entry{binary.BigEndian.Uint64(head[:]), start, start + uint32(len(key)), uint32(len(s.arena))})
	return nil
}

func (s *Sorter) sizeBytes() int { return len(s.arena) + len(s.entries)*entryBytes }

// makeRoom reserves memory for n more bytes. It writes a run instead of waiting for much memory.
func (s *Sorter) makeRoom(ctx context.Context, n int) error {
	// A slice is copied when it grows, so it counts twice.
	missingBytes := func() int64 { return max(2*int64(s.sizeBytes()+n)-s.memory.Bytes(), 0) }
	if s.memory.Bytes() == 0 {
		s.memory = memory.FromContext(ctx).NewReservation()
	}
	if s.sizeBytes() < runBytesMax && s.memory.TryGrow(missingBytes()) == nil {
		return nil
	}
	if s.Limit > 0 && len(s.entries)/2 > s.Limit {
		s.truncate()
	} else if s.sizeBytes() >= memoryBytesMin {
		if err := s.writeRun(ctx); err != nil {
			return err
		}
		if memory.FromContext(ctx).IsContended() {
			s.releaseMemory()
		}
	}
	return reserve(ctx, &s.memory, s.memory.Bytes()+missingBytes())
}

// truncate keeps the first Limit of the records in memory.
func (s *Sorter) truncate() {
	s.cutoff = append([]byte{}, s.smallest(s.Limit-1).Key...)
	s.entries = slices.Delete(s.entries, 0, len(s.entries)-s.Limit)
	s.sortedCount = 0
	slices.SortFunc(s.entries, func(a, b entry) int { return cmp.Compare(a.start, b.start) })
	arena := s.arena[:0]
	for i, e := range s.entries {
		shift := e.start - uint32(len(arena))
		arena = append(arena, s.arena[e.start:e.end]...)
		s.entries[i] = entry{e.head, e.start - shift, e.keyEnd - shift, e.end - shift}
	}
	s.arena = arena
}

func (s *Sorter) record(e entry) Record {
	return Record{Key: s.arena[e.start:e.keyEnd], Value: s.arena[e.keyEnd:e.end]}
}

func (s *Sorter) compare(a, b entry) int {
	if a.head != b.head {
		return cmp.Compare(a.head, b.head)
	}
	if order := bytes.Compare(s.arena[a.start:a.keyEnd], s.arena[b.start:b.keyEnd]); order != 0 {
		return order
	}
	return cmp.Compare(a.start+a.end, b.start+b.end) // An empty record starts where the next one does.
}

// smallest returns the record in memory that has the given rank. It runs a heapsort only up to that
// rank, so the caller pays only for the records that it takes.
func (s *Sorter) smallest(rank int) Record {
	if s.sortedCount == 0 {
		s.startSort()
	}
	for ; s.sortedCount <= rank; s.sortedCount++ {
		last := len(s.entries) - s.sortedCount - 1
		s.entries[0], s.entries[last] = s.entries[last], s.entries[0]
		s.siftDown(s.entries[:last], 0)
	}
	return s.record(s.entries[len(s.entries)-1-rank])
}

func (s *Sorter) startSort() {
	if s.Limit <= 0 { // If all records are needed, this is faster than a heapsort.
		slices.SortFunc(s.entries, func(a, b entry) int { return s.compare(b, a) })
		s.sortedCount = len(s.entries)
		return
	}
	for i := len(s.entries)/2 - 1; i >= 0; i-- {
		s.siftDown(s.entries, i)
	}
}

func (s *Sorter) siftDown(h []entry, i int) {
	for child := 2*i + 1; child < len(h); i, child = child, 2*child+1 {
		if child+1 < len(h) && s.compare(h[child+1], h[child]) < 0 {
			child++
		}
		if s.compare(h[child], h[i]) >= 0 {
			return
		}
		h[i], h[child] = h[child], h[i]
	}
}

// Sorted yields the records in order, and stops at the first error. A record is valid until the next
// one is requested. The records can be read any number of times.
func (s *Sorter) Sorted(ctx context.Context) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		if err := s.visit(ctx, yield); err != nil {
			yield(Record{}, err)
		}
	}
}

func (s *Sorter) visit(ctx context.Context, yield func(Record, error) bool) error {
	count := math.MaxInt
	if s.cutoff != nil {
		count = s.Limit
	}
	if s.runs == nil && s.sizeBytes() <= retainedBytesMax {
		for rank := range min(count, len(s.entries)) {
			if !yield(s.smallest(rank), nil) {
				break
			}
		}
		return nil
	}
	if err := s.writeRun(ctx); err != nil {
		return err
	}
	s.releaseMemory()
	return s.merge(ctx, count, yield)
}

func (s *Sorter) releaseMemory() {
	s.arena, s.entries = nil, nil
	s.memory.Release()
}

// Close releases the memory and the file, and leaves s empty.
func (s *Sorter) Close() {
	if s.store != nil {
		s.store.Close()
	}
	s.memory.Release()
	*s = Sorter{Limit: s.Limit}
}
