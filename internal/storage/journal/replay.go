package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// Start is a point between two records of a log, from which reading can start. Replay starts at the
// point stored in the environment's header, up to which every transaction is already in the data
// file. ReplayResult and Follower use the same type for the point that they have reached.
type Start struct {
	// position just after the record of Tx; the next record is there, or at the start of a later
	// file
	Position
	Tx   uint64 // last transaction before the point
	Hash uint64 // hash of the record of Tx
}

// ReplayResult describes where a replay ended.
type ReplayResult struct {
	Start                    // the point just after the last record applied
	Records    int           // number of records applied
	Bytes      int64         // total size of the records applied
	HighestTx  uint64        // highest transaction of any valid record, whether or not it was applied
	IgnoredErr *CorruptError // the error that Options.IgnoreInvalid suppressed, or nil
	LastNumber uint64        // highest number of an existing journal file
}

// Replay calls apply for each valid record after the given point, in order, and returns where the
// log ends.
//
// A record is the successor of another if it has the next transaction ID and stores the other's
// hash. The log ends when the last record has no successor, either directly after it or at the
// start of a later file. A record that was torn by a power failure therefore ends the log. If a
// valid record of a later transaction exists anywhere past that point, committed data is missing,
// and Replay returns a *CorruptError. A record of a newer version causes a *NewerVersionError, even
// with Options.IgnoreInvalid.
//
// Records point into buffers that are reused, so apply must copy what it keeps. apply is called
// from one goroutine at a time, though not always the same one, and never after Replay has
// returned.
func Replay(opts Options, from Start, apply func(Record) error) (ReplayResult, error) {
	listed, err := listFiles(opts.FS, opts.Dir)
	if err != nil {
		return ReplayResult{}, err
	}
	r := &replayer{opts: opts, files: listed.journals, result: ReplayResult{Start: from, HighestTx: from.Tx}}
	r.decoders[0].Cipher, r.decoders[1].Cipher = opts.Cipher, opts.Cipher
	if n := len(r.files); n > 0 {
		r.result.LastNumber = r.files[n-1].Number
	}
	defer r.window.close()
	defer r.wipe()
	if err := r.run(apply); err != nil {
		return ReplayResult{}, err
	}
	return r.result, nil
}

// replayer holds the state of one call to Replay.
type replayer struct {
	opts        Options
	files       []fileInfo
	window      fileWindow
	decoders    [2]Decoder // two, because the next record is read while the previous one is applied
	nextDecoder int        // index of the decoder for the next record
	result      ReplayResult
}

func (r *replayer) wipe() {
	for i := range r.decoders {
		r.decoders[i].Wipe()
	}
}

// run applies the records in order, and then checks that no valid record follows the end of the
// log. Each iteration reads the next record before it waits for the previous one to be applied.
func (r *replayer) run(apply func(Record) error) error {
	if !r.hasFile(r.result.Journal) {
		if err := r.reportCorrupt("the file is missing"); err != nil {
			return err
		}
		return r.checkEnd() // still scan the later files, to find the highest transaction
	}
	waitApplied := noWait
	for {
		record, ok, err := r.readSuccessor()
		if applyErr := waitApplied(); applyErr != nil {
			return applyErr // takes precedence over any error from reading the next record
		}
		if err != nil {
			return err
		}
		if !ok {
			return r.checkEnd()
		}
		waitApplied = r.startApply(record, apply)
		r.result.Off += int64(record.Bytes)
		r.result.Tx, r.result.Hash = record.Tx, record.Hash
		r.result.HighestTx = max(r.result.HighestTx, record.Tx)
		r.result.Records++
		r.result.Bytes += int64(record.Bytes)
	}
}

// noWait returns at once. It replaces the wait function of startApply until the first record has
// been read.
func noWait() error { return nil }

// startApply starts applying record in another goroutine, and returns a function that waits for the
// result. Reading the next record in the meantime halves the recovery time if a second CPU is idle.
// With a cipher, apply runs synchronously, because the cipher must not be used concurrently.
func (r *replayer) startApply(record Record, apply func(Record) error) (wait func() error) {
	run := func() error {
		if err := apply(record); err != nil {
			return fmt.Errorf("apply transaction %d: %w", record.Tx, err)
		}
		return nil
	}
	if r.opts.Cipher != nil {
		err := run()
		return func() error { return err }
	}
	r.decoders[r.nextDecoder].detach(&record)
	r.nextDecoder = 1 - r.nextDecoder
	done := make(chan error, 1)
	go func() { done <- run() }()
	return func() error { return <-done }
}

// readSuccessor returns the valid record that follows the last one, either directly after it or at
// the start of a later file. In the second case it moves r.result.Position there. It skips files
// that never held a record, such as one that was too small for a large record.
func (r *replayer) readSuccessor() (Record, bool, error) {
	record, ok, err := r.readRecord(r.result.Position)
	if err != nil || (ok && r.isSuccessor(record)) {
		return record, ok, err
	}
	for _, f := range r.files[r.indexAfter(r.result.Journal):] {
		first := Position{Journal: f.Number}
		record, ok, err = r.readRecord(first)
		if err != nil {
			return Record{}, false, err
		}
		if ok && r.isSuccessor(record) {
			r.result.Position = first
			return record, true, nil
		}
	}
	return Record{}, false, nil
}

func (r *replayer) isSuccessor(next Record) bool {
	return next.Tx == r.result.Tx+1 && next.Prev == r.result.Hash
}

// readRecord reads the record at p. It returns false if there is no valid record for this
// environment and file.
func (r *replayer) readRecord(p Position) (Record, bool, error) {
	if err := r.window.open(&r.opts, p.Journal); err != nil {
		return Record{}, false, err
	}
	header, err := r.window.bytes(p.Off, BlockBytes)
	if err != nil || !r.opts.matchesHeader(header, p.Journal) {
		return Record{}, false, err
	}
	if binary.LittleEndian.Uint16(header[versionOff:]) > Version {
		return Record{}, false, r.checkNewerVersion(header, p)
	}
	stored, err := storedBytes(header)
	if err != nil || p.Off+int64(paddedBytes(HeaderBytes+stored)) > r.window.size {
		return Record{}, false, nil
	}
	encoded, err := r.window.bytes(p.Off, paddedBytes(HeaderBytes+stored))
	if err != nil {
		return Record{}, false, err
	}
	record, err := r.decoders[r.nextDecoder].Decode(encoded)
	return record, err == nil, nil
}

// checkNewerVersion returns a *NewerVersionError if the record at p, which starts with header, has
// a newer version. Such a record holds a committed transaction, so it must not be mistaken for the
// end of the log.
func (r *replayer) checkNewerVersion(header []byte, p Position) error {
	found, err := NewerVersion(header, func(n int) ([]byte, error) { return r.window.bytes(p.Off, n) })
	if err == nil && found > 0 {
		err = &NewerVersionError{At: p, Found: found}
	}
	return err
}

// matchesHeader reports whether header claims to start a record of this environment and of the
// given file. It is the cheap part of validation and does not check the hash.
func (o *Options) matchesHeader(header []byte, number uint64) bool {
	return len(header) >= HeaderBytes && binary.LittleEndian.Uint64(header) == magic &&
		EnvID(header[envOff:envOff+16]) == o.Env && binary.LittleEndian.Uint64(header[journalOff:]) == number
}

// checkEnd verifies that no valid record of a later transaction exists anywhere past the end of the
// log.
//
// mutation.AcceptJournalGap is a deliberate bug for mutation testing, and is never active in a
// normal build.
func (r *replayer) checkEnd() error {
	if mutation.Is(mutation.AcceptJournalGap) {
		return nil
	}
	off := r.result.Off
	for i := r.indexAfter(r.result.Journal - 1); i < len(r.files); i++ {
		if r.files[i].Number != r.result.Journal {
			off = 0
		}
		laterTx, found, err := r.findLaterRecord(Position{Journal: r.files[i].Number, Off: off})
		if err != nil {
			return err
		}
		if found {
			err = r.reportCorrupt(fmt.Sprintf("no valid record, but transaction %d follows in journal %d", laterTx, r.files[i].Number))
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// findLaterRecord searches from p to the end of its file for a valid record of a later transaction.
//
// With IgnoreInvalid it continues past the first match, to find the highest transaction.
func (r *replayer) findLaterRecord(p Position) (tx uint64, found bool, err error) {
	if err := r.window.open(&r.opts, p.Journal); err != nil {
		return 0, false, err
	}
	for ; p.Off < r.window.size; p.Off += BlockBytes {
		record, ok, err := r.readRecord(p)
		if err != nil {
			return 0, false, err
		}
		if ok && record.Tx > r.result.Tx {
			r.result.HighestTx = max(r.result.HighestTx, record.Tx)
			tx, found = record.Tx, true
			if !r.opts.IgnoreInvalid {
				break
			}
		}
	}
	return tx, found, nil
}

// reportCorrupt returns a *CorruptError for the current position. With IgnoreInvalid, it records
// the first such error and returns nil instead.
func (r *replayer) reportCorrupt(reason string) error {
	e := &CorruptError{At: r.result.Position, Reason: reason}
	if !r.opts.IgnoreInvalid {
		return e
	}
	if r.result.IgnoredErr == nil {
		r.result.IgnoredErr = e
	}
	return nil
}

func (r *replayer) hasFile(number uint64) bool {
	i := r.indexAfter(number - 1)
	return i < len(r.files) && r.files[i].Number == number
}

// indexAfter returns the index of the first file whose number is above number.
func (r *replayer) indexAfter(number uint64) int {
	i, _ := slices.BinarySearchFunc(r.files, number+1, func(f fileInfo, n uint64) int {
		switch {
		case f.Number < n:
			return -1
		case f.Number > n:
			return 1
		}
		return 0
	})
	return i
}

// fileWindow provides buffered random access to one journal file at a time.
type fileWindow struct {
	handle vfs.File
	number uint64
	size   int64 // size of the file, rounded down to whole blocks
	buf    []byte
	start  int64 // file offset of buf
	mode   vfs.Mode
}

// windowBytes is the number of bytes that a fileWindow reads ahead.
const windowBytes = 1 << 20

func (w *fileWindow) open(opts *Options, number uint64) error {
	if w.handle != nil && w.number == number {
		return nil
	}
	w.close()
	handle, err := opts.FS.Open(opts.path(fileName(number)), w.mode)
	if err != nil {
		return fmt.Errorf("open journal %d: %w", number, err)
	}
	size, err := handle.Size()
	if err != nil {
		_ = handle.Close() // the file was only opened for reading
		return fmt.Errorf("stat journal %d: %w", number, err)
	}
	w.handle, w.number, w.size = handle, number, size&^(BlockBytes-1)
	w.buf = w.buf[:0]
	return nil
}

// bytes returns the n bytes at off, or fewer at the end of the file. They are valid until the next
// call.
func (w *fileWindow) bytes(off int64, n int) ([]byte, error) {
	if off >= w.size {
		return nil, nil
	}
	n = int(min(int64(n), w.size-off))
	if off < w.start || off+int64(n) > w.start+int64(len(w.buf)) {
		if err := w.fill(off, n); err != nil {
			return nil, err
		}
	}
	at := int(off - w.start)
	return w.buf[at : at+n], nil
}

func (w *fileWindow) fill(off int64, n int) error {
	want := int(min(int64(max(n, windowBytes)), w.size-off))
	if cap(w.buf) < want {
		w.buf = make([]byte, want)
	}
	w.buf, w.start = w.buf[:want], off
	if _, err := w.handle.ReadAt(w.buf, off); err != nil && !errors.Is(err, io.EOF) {
		w.buf = w.buf[:0]
		return fmt.Errorf("read journal %d: %w", w.number, err)
	}
	return nil
}

func (w *fileWindow) close() {
	if w.handle != nil {
		_ = w.handle.Close() // the file was only opened for reading
		w.handle = nil
	}
}
