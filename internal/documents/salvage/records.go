package salvage

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

// recordRef describes a valid journal record and its location.
type recordRef struct {
	env journal.EnvID
	// journal is the number of the journal that the record was written to.
	journal uint64
	tx      uint64
	// prevHash is the hash of the previous transaction's record.
	prevHash uint64
	hash     uint64
	// nextPage is the number of pages that the data file needs after the transaction.
	nextPage uint64
	file     int // index in recordFiles.names
	off      int64
}

// recordFiles reads the files that may hold records: active journals, and used ones that are kept
// for recycling.
type recordFiles struct {
	fs           vfs.FS
	dir          string
	names        []string
	current      *blockFile // the file that was read last
	currentIndex int        // its index in names
	newerVersion uint16     // the highest unsupported record version seen, or 0
}

// listRecordFiles lists the journal files in dir. A missing directory has no files.
func listRecordFiles(fsys vfs.FS, dir string) (*recordFiles, error) {
	names, err := fsys.List(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list journals: %w", err)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, ".journal") })
	return &recordFiles{fs: fsys, dir: dir, names: names, currentIndex: -1}, nil
}

// openFile opens file i for reading, and closes the previous file.
func (f *recordFiles) openFile(i int) (*blockFile, error) {
	if f.currentIndex == i {
		return f.current, nil
	}
	if err := f.close(); err != nil {
		return nil, err
	}
	open, err := openBlockFile(f.fs, path.Join(f.dir, f.names[i]))
	if err != nil {
		return nil, err
	}
	f.current, f.currentIndex = open, i
	return open, nil
}

func (f *recordFiles) close() error {
	if f.current == nil {
		return nil
	}
	err := f.current.close()
	f.current, f.currentIndex = nil, -1
	return err
}

// scan returns every valid record in file i, whatever its environment, and the number of bytes
// read.
//
// Records start at multiples of journal.BlockBytes. After a valid record the scan continues at its
// end, so that document content is not mistaken for a record.
func (f *recordFiles) scan(i int) (found []recordRef, readBytes int64, err error) {
	blocks, err := f.openFile(i)
	if err != nil {
		return nil, 0, err
	}
	for off := int64(0); off < blocks.sizeBytes; {
		b, err := f.readRecord(blocks, off)
		var h journal.Header
		if err == nil {
			h, _, err = journal.ReadHeader(b)
		}
		if err != nil {
			f.checkNewerVersion(blocks, off)
			off += journal.BlockBytes
			continue
		}
		found = append(found, recordRef{
			env: h.Env, journal: h.Journal, tx: h.Tx, prevHash: h.Prev, hash: h.Hash, nextPage: h.NextPage, file: i, off: off,
		})
		off += int64(len(b))
	}
	return found, blocks.sizeBytes, nil
}

// checkNewerVersion updates f.newerVersion if a record of a later format version starts at off.
func (f *recordFiles) checkNewerVersion(blocks *blockFile, off int64) {
	head, err := blocks.readAt(off, journal.HeaderBytes)
	if err != nil {
		return
	}
	version, err := journal.NewerVersion(head, func(n int) ([]byte, error) { return blocks.readAt(off, int(min(int64(n), blocks.sizeBytes-off))) })
	if err == nil {
		f.newerVersion = max(f.newerVersion, version)
	}
}

// load reads a record that scan has found, and decrypts it if opener is not nil. The record is
// valid until the next call.
func (f *recordFiles) load(r recordRef, opener Opener) (journal.Record, error) {
	blocks, err := f.openFile(r.file)
	if err != nil {
		return journal.Record{}, err
	}
	b, err := f.readRecord(blocks, r.off)
	switch {
	case err != nil:
		return journal.Record{}, err
	case opener != nil:
		return opener.OpenRecord(b)
	}
	return journal.DecodeRecord(b)
}

// readRecord returns the bytes of a possible record at off, with the length that its header
// declares.
func (f *recordFiles) readRecord(blocks *blockFile, off int64) ([]byte, error) {
	head, err := blocks.readAt(off, journal.HeaderBytes)
	if err != nil {
		return nil, err
	}
	n, err := journal.RecordBytes(head)
	if err != nil {
		return nil, err
	}
	if off+int64(n) > blocks.sizeBytes {
		return nil, &journal.DecodeError{Reason: "the file ends inside the record"}
	}
	return blocks.readAt(off, n)
}

// mostFrequentEnv returns the ID of the environment with the most records, and the number of other
// records. It is used when neither of the environment's header files is valid, so that the ID is
// unknown.
func mostFrequentEnv(records []recordRef) (env journal.EnvID, others int) {
	counts := map[journal.EnvID]int{}
	for _, r := range records {
		counts[r.env]++
	}
	best := 0
	for id, n := range counts {
		if n > best || n == best && slices.Compare(id[:], env[:]) < 0 {
			env, best = id, n
		}
	}
	return env, len(records) - best
}

// orderRecords returns the records of env after the transaction afterTx, in transaction order, with
// one record per transaction. Among several records of one transaction, it prefers the record whose
// prevHash matches the record chosen before it, and otherwise the record in the newest journal.
func orderRecords(records []recordRef, env journal.EnvID, afterTx uint64) []recordRef {
	records = slices.DeleteFunc(slices.Clone(records), func(r recordRef) bool { return r.env != env || r.tx <= afterTx })
	slices.SortFunc(records, func(a, b recordRef) int {
		return cmp.Or(cmp.Compare(a.tx, b.tx), cmp.Compare(b.journal, a.journal), cmp.Compare(a.file, b.file), cmp.Compare(a.off, b.off))
	})
	var ordered []recordRef
	for len(records) > 0 {
		sameTx := 1
		for sameTx < len(records) && records[sameTx].tx == records[0].tx {
			sameTx++
		}
		next := records[0]
		if n := len(ordered); n > 0 {
			for _, r := range records[:sameTx] {
				if r.prevHash == ordered[n-1].hash {
					next = r
					break
				}
			}
		}
		ordered, records = append(ordered, next), records[sameTx:]
	}
	return ordered
}
