package archive

import (
	"context"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// LogFile describes a file of consecutive journal records. For a file of the shipped log, all
// fields are encoded in the file's name. For a file of a snapshot's tail, they are stored in the
// manifest.
type LogFile struct {
	Object
	First, Last storage.TxID
	Earliest    time.Time // earliest commit time in the file; the time of First, unless the clock went back
	Time        time.Time // commit time of Last

	// AfterGap is set if the transaction before First was never shipped, as opposed to being in a
	// lost file: the log begins or restarts here. The shipper sets it before it names the file.
	AfterGap bool `json:",omitempty"`
}

func (f LogFile) baseName() string {
	return fmt.Sprintf("%016d-%016d-%d-%d-%d-%d-%s%s",
		f.First, f.Last, boolToDigit(f.AfterGap), encodeTime(f.Earliest), encodeTime(f.Time), f.Size, f.SHA256[:sumDigits], logSuffix)
}

func boolToDigit(b bool) int {
	if b {
		return 1
	}
	return 0
}

// parseLogName is the inverse of baseName. The six numbers in the name are First, Last, AfterGap,
// Earliest, Time and Size.
func parseLogName(name, base string) (LogFile, bool) {
	var n [6]int64
	sum, ok := parseNumbers(n[:], base, logSuffix)
	f := LogFile{Object{name, n[5], sum}, storage.TxID(n[0]), storage.TxID(n[1]), decodeTime(n[3]), decodeTime(n[4]), n[2] == 1}
	return f, ok && f.First > 0 && f.First <= f.Last
}

// parseNumbers parses a name that consists of numbers and a SHA-256 prefix, separated by dashes and
// followed by suffix.
func parseNumbers(numbers []int64, base, suffix string) (sum string, ok bool) {
	if base, ok = strings.CutSuffix(base, suffix); !ok {
		return "", false
	}
	for i := range numbers {
		var digits string
		digits, base, _ = strings.Cut(base, "-")
		n, err := strconv.ParseUint(digits, 10, 63)
		if err != nil {
			return "", false
		}
		numbers[i] = int64(n)
	}
	return base, len(base) == sumDigits && isHex(base)
}

func isHex(text string) bool { return strings.Trim(text, "0123456789abcdef") == "" }

// LogWriter packs records into log files, one file at a time. It reuses its buffers.
type LogWriter struct {
	packing  Packing
	framer   framer
	file     LogFile
	lastHash uint64 // hash of the last record
	rawBytes int
}

// NewLogWriter returns a writer with an empty file.
func NewLogWriter(p Packing) *LogWriter { return &LogWriter{packing: p} }

// Add packs a record, which must directly follow the previous one in this file. It does not retain
// the record's bytes. It returns a *TooLargeError beyond three quarters of FileBytesMax, which
// leaves the rest for the overhead of packing.
//
// The times in the LogFile are passed through encodeTime and decodeTime, so that they equal the
// times that a reader decodes.
func (w *LogWriter) Add(r storage.LogRecord) error {
	switch {
	case len(r.Bytes) > FileBytesMax*3/4-w.rawBytes:
		return &TooLargeError{What: "bytes in one log file", Max: FileBytesMax * 3 / 4}
	case w.rawBytes == 0:
		w.framer.reset(w.packing, logContent)
		w.file = LogFile{First: r.Tx, Earliest: decodeTime(encodeTime(r.Time))}
	case r.Tx != w.file.Last+1 || r.Prev != w.lastHash:
		return fmt.Errorf("BUG: transaction %d does not follow %d in a log file", r.Tx, w.file.Last)
	}
	var head [recordHeaderBytes]byte
	le.PutUint64(head[recordTxOff:], uint64(r.Tx))
	le.PutUint64(head[recordHashOff:], r.Hash)
	le.PutUint64(head[recordPrevOff:], r.Prev)
	le.PutUint64(head[recordTimeOff:], uint64(encodeTime(r.Time)))
	le.PutUint32(head[recordLengthOff:], uint32(len(r.Bytes)))
	w.framer.write(head[:])
	w.framer.write(r.Bytes)
	w.file.Last, w.file.Time, w.lastHash = r.Tx, decodeTime(encodeTime(r.Time)), r.Hash
	if w.file.Time.Before(w.file.Earliest) {
		w.file.Earliest = w.file.Time
	}
	w.rawBytes += recordHeaderBytes + len(r.Bytes)
	return nil
}

// Bytes returns the uncompressed size of the current file, or 0 if it is empty.
func (w *LogWriter) Bytes() int { return w.rawBytes }

// Full reports whether the file has reached LogBytes and should be finished.
func (w *LogWriter) Full() bool { return w.rawBytes >= LogBytes }

// Finish ends the file, which must not be empty. The caller names it with Timeline.LogName or
// Manifest.TailName. The bytes are valid until the next Add.
func (w *LogWriter) Finish() (LogFile, []byte) {
	invariant.Assert(w.rawBytes > 0, "LogWriter.Finish called on an empty file")
	w.framer.flush(lastFrame)
	w.file.Object, w.rawBytes = Describe("", w.framer.out), 0
	return w.file, w.framer.out
}

// ReadLogFile fetches a log file, checks it against f, and returns its records. If key is not nil,
// the file must be encrypted. No manifest authenticates a file of the shipped log, so without this
// rule an attacker could replace it with an unencrypted one.
func ReadLogFile(ctx context.Context, t objstore.Target, key *Key, f LogFile) ([]storage.LogRecord, error) {
	b, err := Fetch(ctx, t, f.Object, nil)
	if err != nil {
		return nil, err
	}
	return decodeLog(b, key, f)
}

// unpackFile decodes the complete packed file b. If key is not nil, the file must be encrypted; see
// ReadLogFile for the reason.
func unpackFile(name string, b []byte, key *Key, c contentType) ([]byte, error) {
	u, err := newUnpacker(name, b, key, c)
	if err != nil {
		return nil, err
	}
	if key != nil && u.aead == nil {
		return nil, newDamagedError(name, "it is not encrypted, although its backup is")
	}
	return u.decodeFrames(b[headerBytes:], 0, FileBytesMax)
}

func decodeLog(file []byte, key *Key, f LogFile) ([]storage.LogRecord, error) {
	b, err := unpackFile(f.Name, file, key, logContent)
	if err != nil {
		return nil, err
	}
	var records []storage.LogRecord
	var last storage.LogRecord
	var earliest time.Time
	for len(b) > 0 {
		if len(b) < recordHeaderBytes || uint64(le.Uint32(b[recordLengthOff:])) > uint64(len(b)-recordHeaderBytes) {
			return nil, newDamagedError(f.Name, "it ends within a record")
		}
		end := recordHeaderBytes + int(le.Uint32(b[recordLengthOff:]))
		r := storage.LogRecord{Prev: le.Uint64(b[recordPrevOff:]), Bytes: b[recordHeaderBytes:end:end]}
		r.Tx, r.Hash, r.Time = storage.TxID(le.Uint64(b[recordTxOff:])), le.Uint64(b[recordHashOff:]), decodeTime(int64(le.Uint64(b[recordTimeOff:])))
		if r.Tx != f.First+storage.TxID(len(records)) || len(records) > 0 && r.Prev != last.Hash {
			return nil, newDamagedError(f.Name, "transaction %d is out of order", r.Tx)
		}
		if len(records) == 0 || r.Time.Before(earliest) {
			earliest = r.Time
		}
		records, last, b = append(records, r), r, b[end:]
	}
	if len(records) == 0 || last.Tx != f.Last || !last.Time.Equal(f.Time) || !earliest.Equal(f.Earliest) {
		return nil, newDamagedError(f.Name, "its records do not match its name")
	}
	return records, nil
}

// Log is a range of consecutive records, stored in files that may overlap.
type Log struct {
	After storage.LogPoint // the records begin after this point
	Files []LogFile        // in order
	UpTo  storage.TxID     // the transaction ID of the last record
	// NotAfter, if not zero, may end the range before UpTo. Only the last of Files is examined: its
	// trailing records with a time later than NotAfter are cut off, except that its first record
	// always remains.
	NotAfter time.Time
	// Encrypted is set if the files must be encrypted. If it is not set, Records ignores its key.
	Encrypted bool
}

// Records yields each record once, in order. It yields a *DamagedError if a file is damaged, the
// hash chain is broken, or the files end early. The caller may retain the records.
func (l Log) Records(ctx context.Context, t objstore.Target, key *Key) iter.Seq2[storage.LogRecord, error] {
	return func(yield func(storage.LogRecord, error) bool) {
		if err := l.yieldRecords(ctx, t, key, yield); err != nil {
			yield(storage.LogRecord{}, err)
		}
	}
}

func (l Log) yieldRecords(ctx context.Context, t objstore.Target, key *Key, yield func(storage.LogRecord, error) bool) error {
	if !l.Encrypted {
		key = nil // the caller's key may be meant for another backup in the same target
	}
	// Determine the last transaction of the range before yielding any record. Files overlap, so an
	// earlier file can also contain records that NotAfter excludes.
	if !l.NotAfter.IsZero() && len(l.Files) > 0 {
		records, err := ReadLogFile(ctx, t, key, l.Files[len(l.Files)-1])
		if err != nil {
			return err
		}
		for len(records) > 1 && records[len(records)-1].Time.After(l.NotAfter) {
			records = records[:len(records)-1]
		}
		l.UpTo = min(l.UpTo, records[len(records)-1].Tx)
	}
	last, name := l.After, ""
	for i := 0; i < len(l.Files) && last.Tx < l.UpTo; i++ {
		name = l.Files[i].Name
		records, err := ReadLogFile(ctx, t, key, l.Files[i])
		if err != nil {
			return err
		}
		for _, r := range records {
			if r.Tx <= last.Tx || r.Tx > l.UpTo {
				continue
			}
			if r.Tx != last.Tx+1 || r.Prev != last.Hash {
				return newDamagedError(name, "its transaction %d does not follow transaction %d of the files before it", r.Tx, last.Tx)
			}
			if last = r.LogPoint; !yield(r, nil) {
				return nil
			}
		}
	}
	if last.Tx < l.UpTo {
		return &DamagedError{
			Name: name, Damage: Shortened, Detail: fmt.Sprintf("the log ends with transaction %d, before %d", last.Tx, l.UpTo),
		}
	}
	return nil
}
