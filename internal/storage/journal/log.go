package journal

import (
	"errors"
	"fmt"
	"path"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/lazyfile"
)

// Position is a location in the journals of one environment.
type Position struct {
	Journal uint64 // file number, starting at 1
	Off     int64  // byte offset in the file
}

// Options configures a Log, Replay or Follower.
type Options struct {
	FS  vfs.FS
	Dir string // must exist
	Env EnvID

	// BytesMin is the size of the first file, and BytesMax is the limit up to which file sizes
	// double. Both are multiples of BlockBytes.
	BytesMin, BytesMax int64
	CompressAboveBytes int    // payloads longer than this many bytes are compressed
	IgnoreInvalid      bool   // Replay stops at the first invalid record, even if valid records follow
	Cipher             Cipher // nil for plaintext records
	// LastReplayedJournal is the number of the last file in which Replay found records, or 0 if
	// that is unknown. Files with higher numbers were prepared but never used, so Create may reuse
	// them immediately.
	LastReplayedJournal uint64
}

// Log appends records to the journals. Only the writer may call Append. Prepare, Retire and Stats
// may be called concurrently with it.
type Log struct {
	opts Options
	pool *pool

	// The following fields are used only by Append.
	current *lazyfile.File
	// journal number of the current file
	currentNumber uint64
	size          int64 // size of current
	off           int64 // offset of the next record in current
	prevHash      uint64
	buf           []byte // encoding buffer, aligned for write-through
}

// AppendResult describes a record that Append has written.
type AppendResult struct {
	End   Position // position just after the record
	Hash  uint64
	Bytes int // bytes written, including padding
}

// Create starts a log in a new file, whose number is higher than any existing file's. prevHash is
// the hash that the first record stores as its predecessor's.
//
// Existing journals remain until they are retired, and existing spares are reused. If the returned
// error is transient according to vfs.IsTransient and is not a *WriteError, Create may be called
// again.
func Create(opts Options, prevHash uint64) (*Log, error) {
	p, err := newPool(opts)
	if err != nil {
		return nil, err
	}
	l := &Log{opts: opts, pool: p, prevHash: prevHash}
	if err := l.rotate(0); err != nil {
		return nil, err
	}
	return l, nil
}

// End returns the position of the next record. A record that does not fit in the current file goes
// to the start of the next file instead.
func (l *Log) End() Position { return Position{Journal: l.currentNumber, Off: l.off} }

// Append writes one record with the changes in payload, and returns once it is durable. It fills in
// the header's Env, Journal, Prev and Hash.
//
// After a *WriteError the contents of the disk are unknown, and the log must not be used any more.
// After a *TooLargeError, or any other error that is transient according to vfs.IsTransient,
// nothing was written and Append may be called again. The log must not be used after any of the
// remaining errors.
//
// mutation.LoseRecord, which drops one record in 16, is a deliberate bug for mutation testing, and
// is never active in a normal build.
func (l *Log) Append(h Header, payload []byte) (AppendResult, error) {
	if len(payload) > PayloadBytesMax {
		return AppendResult{}, &TooLargeError{Bytes: len(payload)}
	}
	l.buf = growAligned(l.buf[:0], recordBytesMax(len(payload), l.opts.CompressAboveBytes))
	record := l.buf[:cap(l.buf)]
	stored, flags := putPayload(record[HeaderBytes:], payload, l.opts.CompressAboveBytes)
	record = record[:paddedBytes(HeaderBytes+stored)]
	if l.off+int64(len(record)) > l.size {
		if err := l.rotate(int64(len(record))); err != nil {
			return AppendResult{}, err
		}
	}
	h.Env, h.Journal, h.Prev = l.opts.Env, l.currentNumber, l.prevHash
	hash, err := finishRecord(record, h, payloadInfo{stored: stored, raw: len(payload), flags: flags}, l.opts.Cipher)
	if err != nil {
		return AppendResult{}, err
	}
	if mutation.Is(mutation.LoseRecord) && h.Tx%16 == 9 {
		clear(record)
	}
	if _, err := l.current.WriteAt(record, l.off); err != nil {
		return AppendResult{}, &WriteError{At: l.End(), Err: err}
	}
	l.off += int64(len(record))
	l.prevHash = hash
	if l.opts.Cipher != nil {
		clear(l.buf[len(record):cap(l.buf)]) // wipe any plaintext that compression left in the buffer
	}
	if cap(l.buf) > bufferKeepBytesMax {
		l.buf = nil
	}
	return AppendResult{End: l.End(), Hash: hash, Bytes: len(record)}, nil
}

// rotate switches to the next file, which must hold at least minBytes bytes. If no such file can be
// obtained, the current file stays in use.
func (l *Log) rotate(minBytes int64) error {
	next, err := l.pool.takeNext(minBytes)
	if err != nil {
		return err
	}
	if l.current != nil {
		err = l.current.Close()
	}
	l.current, l.currentNumber, l.size, l.off = next.handle, next.Number, next.SizeBytes, 0
	if err != nil {
		return &WriteError{At: l.End(), Err: fmt.Errorf("close previous journal: %w", err)}
	}
	return nil
}

// Trim releases the encoding buffer. It must not run concurrently with Append.
func (l *Log) Trim() { l.buf = nil }

// OpenFiles returns the current file, and the next one if it is prepared. The caller may release
// them, but must reopen them before the next Append. OpenFiles must not run concurrently with Append.
func (l *Log) OpenFiles() []*lazyfile.File {
	l.pool.mu.Lock()
	defer l.pool.mu.Unlock()
	if l.pool.next == nil {
		return []*lazyfile.File{l.current}
	}
	return []*lazyfile.File{l.current, l.pool.next.handle}
}

// Prepare creates the next file if it does not exist yet. Call it after an Append, from a goroutine
// other than the writer. It is cheap when there is nothing to do.
func (l *Log) Prepare() error { return l.pool.prepare() }

// Retire turns the files whose numbers are less than firstKept into spares, or deletes them. Calls
// must not be concurrent with each other.
func (l *Log) Retire(firstKept uint64) error { return l.pool.retire(firstKept) }

// Close closes the log's files. No other method may be running.
func (l *Log) Close() error {
	return errors.Join(l.current.Close(), l.pool.close())
}

// WriteError reports a failure after which it is unknown what reached the disk: in writing a
// record, in closing the previous file, or in syncing the directory after a new or recycled file
// was renamed to become the next journal.
type WriteError struct {
	At  Position
	Err error
}

func (e *WriteError) Error() string {
	return fmt.Sprintf("write journal %d at byte %d: %v", e.At.Journal, e.At.Off, e.Err)
}

func (e *WriteError) Unwrap() error { return e.Err }

func (o *Options) path(name string) string { return path.Join(o.Dir, name) }

// NeedsPrepare reports whether Prepare has work to do.
func (l *Log) NeedsPrepare() bool { return l.pool.needsNext.Load() }
