package database

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database/recording"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/storage"
)

// recordingsDirName is the subdirectory of a database that holds its recordings.
const recordingsDirName = "recordings"

// StartRecording writes every later command and its outcome to a new file, until StopRecording or
// Close. name is a file name without directories, made of ASCII letters, digits, '.', '_' and '-'.
// It must not start with '.'.
//
// It returns a *RecordingNameError for an invalid name. It returns a *RecordingStateError if a
// recording is already active, if the file exists, or if the database is encrypted, because
// recordings are plaintext.
func (db *DB) StartRecording(name string) error {
	if !isRecordingName(name) {
		return &RecordingNameError{Name: name}
	}
	if db.options.Encryption != nil {
		return &RecordingStateError{Reason: "the database is encrypted, and a recording would show its documents"}
	}
	if db.recorder.Load() != nil {
		return &RecordingStateError{Reason: "another recording is in progress: stop it first"}
	}
	r, err := db.newRecorder(name)
	if err != nil {
		return err
	}
	if !db.recorder.CompareAndSwap(nil, r) {
		return errors.Join(&RecordingStateError{Reason: "another recording is in progress: stop it first"}, r.file.Close(),
			db.options.FS.Remove(r.path))
	}
	return nil
}

// isRecordingName reports whether StartRecording accepts name.
func isRecordingName(name string) bool {
	const punctuation = "._-"
	for _, c := range []byte(name) {
		// c|0x20 converts an ASCII letter to lower case.
		if (c < '0' || c > '9') && (c|0x20 < 'a' || c|0x20 > 'z') && strings.IndexByte(punctuation, c) < 0 {
			return false
		}
	}
	return name != "" && len(name) <= recordingNameMax && name[0] != '.'
}

func (db *DB) newRecorder(name string) (*recorder, error) {
	dir := path.Join(db.options.Dir, recordingsDirName)
	if err := db.options.FS.MkdirAll(dir); err != nil {
		return nil, fmt.Errorf("create the directory of recordings: %w", wrapDiskFull(err))
	}
	r := &recorder{db: db, path: path.Join(dir, name), outOfOrder: map[uint64][]byte{}}
	r.batchLeft.L = &r.mu
	file, err := db.options.FS.Open(r.path, vfs.Write|vfs.Create|vfs.Exclusive)
	if errors.Is(err, fs.ErrExist) {
		return nil, &RecordingStateError{Reason: fmt.Sprintf("a recording named %q already exists", name)}
	}
	if err != nil {
		return nil, fmt.Errorf("create recording %q: %w", name, wrapDiskFull(err))
	}
	r.file = file
	r.buf = recording.AppendHeader(nil, recording.Header{DatabaseID: db.id, Started: db.options.Now()})
	return r, nil
}

// StopRecording ends the recording. If it returns nil, every command that completed since the start
// is durably in the file.
//
// It returns a *RecordingStateError if no recording is active, and a *RecordingStoppedError if an
// error had already stopped it.
func (db *DB) StopRecording() error {
	r := db.recorder.Swap(nil)
	if r == nil {
		return &RecordingStateError{Reason: "nothing is being recorded"}
	}
	return r.stop()
}

// stopRecordingOnClose stops a recording that is still active when the database closes.
func (db *DB) stopRecordingOnClose() {
	if r := db.recorder.Swap(nil); r != nil {
		_ = r.stop() // the error has been logged
	}
}

// recorder writes one recording to its file. Each batch calls enter while its goroutine is the
// committer, so batches get their sequence numbers in transaction order. It calls leave with its
// entries before its callers are woken. Batches may leave in any order, and the recorder restores
// the order of the sequence numbers.
type recorder struct {
	db   *DB
	path string
	file vfs.File

	// mu guards the fields below. It is held while the file is written, which blocks only other
	// batches.
	mu        sync.Mutex
	batchLeft sync.Cond // signaled when a batch leaves; uses mu
	entered   uint64    // the number of batches that have entered
	appended  uint64    // the number of batches whose entries are in buf or in the file
	// outOfOrder holds the entries of batches that wait for an earlier batch to leave, by sequence
	// number.
	outOfOrder map[uint64][]byte
	buf        []byte // to be written at off
	off        int64
	// stop has been called, so no more batches may enter
	stopped bool
	err     error // the error that ended the recording early; later entries are discarded
}

// enter returns the sequence number for a batch. It returns false if the recording has just been
// stopped.
func (r *recorder) enter() (seq uint64, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stopped {
		return 0, false
	}
	r.entered++
	return r.entered - 1, true
}

// leave submits the entries of the batch with the given sequence number. They are appended once all
// earlier batches have left.
func (r *recorder) leave(seq uint64, entries []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.outOfOrder[seq] = entries
	for {
		next, ok := r.outOfOrder[r.appended]
		if !ok {
			return
		}
		delete(r.outOfOrder, r.appended)
		r.appended++
		r.batchLeft.Broadcast()
		if r.err == nil {
			r.buf = append(r.buf, next...)
		}
		if len(r.buf) >= recordingBufferBytes {
			r.writeLocked()
		}
	}
}

// writeLocked writes the buffer to the file. If that fails, the recording ends, and the database
// continues without it.
func (r *recorder) writeLocked() {
	if r.err != nil {
		return
	}
	_, err := r.file.WriteAt(r.buf, r.off)
	r.off += int64(len(r.buf))
	r.buf = r.buf[:0]
	if cap(r.buf) > 4*recordingBufferBytes {
		r.buf = nil // release the memory of a huge batch
	}
	r.failLocked(err)
}

// failLocked logs err and makes the recording discard all later entries. It does nothing if err is
// nil, or if the recording has already failed.
func (r *recorder) failLocked(err error) {
	if err == nil || r.err != nil {
		return
	}
	r.err = &RecordingStoppedError{File: r.path, Err: wrapDiskFull(err)}
	r.db.options.Logger.Warn("recording of commands stopped", "db", r.db.name, "file", r.path, "err", err)
}

// stop waits for the batches that have entered, and closes the file.
func (r *recorder) stop() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopped = true
	for r.appended < r.entered {
		r.batchLeft.Wait()
	}
	r.writeLocked()
	if r.err == nil {
		r.failLocked(r.file.Sync())
	}
	if r.err == nil {
		r.failLocked(r.db.options.FS.SyncDir(path.Dir(r.path)))
	}
	r.failLocked(r.file.Close())
	return r.err
}

func wrapDiskFull(err error) error {
	if errors.Is(err, vfs.ErrNoSpace) {
		return &storage.DiskFullError{Err: err}
	}
	return err
}

// appendRecorded appends the recording entry for a completed command.
func appendRecorded(dst []byte, p *pendingCommand, at time.Time) []byte {
	e := recording.Entry{Tx: uint64(p.tx), At: at, Committed: p.err == nil}
	if p.err != nil {
		e.Fault = fault.Of(p.err)
	}
	e.Kind, e.Fields = encodeCommand(p.cmd)
	return recording.AppendEntry(dst, e)
}

// encodeCommand returns the kind and the fields that represent cmd in a recording; see
// recording.Kind.
func encodeCommand(cmd Command) (recording.Kind, [][]byte) {
	switch c := cmd.(type) {
	case *Put:
		return recording.Put, [][]byte{
			[]byte(c.In.ID), []byte(c.Out.ID), []byte(c.In.Expected.String()), {c.In.Separator}, c.In.Data.Text(),
		}
	case *Delete:
		return recording.Delete, [][]byte{[]byte(c.ID), []byte(c.Expected.String())}
	case *DeletePrefix:
		return recording.DeletePrefix, [][]byte{[]byte(c.Prefix)}
	case *Batch, *Patch, *OrderedTransaction, *ApplyEntries, *ApplyClusterTx, *ApplySchedule:
		var fields [][]byte
		for cmd := range simpleCommands(cmd) {
			kind, parts := encodeCommand(cmd)
			fields = append(fields, recording.AppendFields([]byte{byte(kind)}, parts))
		}
		return recording.Batch, fields
	case *Restore:
		put := Put{In: c.In.Put, Out: PutResult{ID: c.In.Put.ID}}
		return encodeCommand(&put)
	case *RestoreCounters:
		return encodeCounters(&ChangeCounters{ID: c.ID, Ops: c.Ops})
	case *NextHiLo:
		return recording.NextHiLo, [][]byte{
			[]byte(c.In.Tag), encodeNumberField(c.In.LastSize), encodeTimeField(c.In.LastRangeAt), encodeNumberField(c.In.LastMax),
		}
	case *ChangeCounters:
		return encodeCounters(c)
	case *ReturnHiLo:
		return recording.ReturnHiLo, [][]byte{[]byte(c.Tag), encodeNumberField(c.Last), encodeNumberField(c.End)}
	case *ChangeSeries:
		return recording.ChangeSeries, encodeChangeSeries(&c.In)
	case *CopySeries:
		return recording.CopySeries, [][]byte{
			[]byte(c.In.ID), []byte(c.In.Name), []byte(c.In.TargetID), []byte(c.In.TargetName),
			encodeNumberField(int64(c.In.Range.From)), encodeNumberField(int64(c.In.Range.To)),
		}
	}
	return recording.Other, nil
}

// simpleCommands yields the simple commands that cmd consists of: it expands Batch, ApplyClusterTx,
// ApplySchedule and Patch. A Patch expands to the writes of its script, because running the script
// again would depend on the clock and on the cluster's state.
func simpleCommands(cmd Command) iter.Seq[Command] {
	return func(yield func(Command) bool) { eachSimpleCommand(cmd, yield) }
}

// eachSimpleCommand implements simpleCommands. It returns false if yield has stopped it.
func eachSimpleCommand(cmd Command, yield func(Command) bool) bool {
	switch c := cmd.(type) {
	case *Batch:
		for _, cmd := range c.Commands {
			if !eachSimpleCommand(cmd, yield) {
				return false
			}
		}
		return true
	case *Patch:
		if c.plan == nil {
			return true
		}
		for w := range c.plan.Writes() {
			if !yield(writeToCommand(w)) {
				return false
			}
		}
		return true
	case *OrderedTransaction:
		return !c.Out.IsWritten || eachSimpleCommand(&Batch{Commands: c.Writes}, yield)
	case *ApplyEntries:
		return eachSimpleCommand(&Batch{Commands: c.Entries[:c.Applied]}, yield)
	case *ApplyClusterTx:
		return c.eachCommand(yield)
	case *ApplySchedule:
		for _, cmd := range c.writes {
			if !yield(cmd) {
				return false
			}
		}
		return true
	}
	return yield(cmd)
}

// writeToCommand returns the command that is equivalent to a script's write.
func writeToCommand(w *patch.Write) Command {
	switch {
	case w.Counter != nil:
		return &ChangeCounters{ID: w.ID, Ops: []counter.Op{*w.Counter}}
	case w.Series != nil:
		return &ChangeSeries{In: *w.Series}
	case w.DeleteAttachment != "":
		return &DeleteAttachment{DocumentID: w.ID, Name: w.DeleteAttachment}
	case w.CopyAttachment != nil:
		return &CopyAttachment{In: *w.CopyAttachment}
	case w.Data == nil && w.Body == nil:
		return &Delete{ID: w.ID}
	}
	data := w.Data
	if w.Body != nil {
		data, _ = w.Body.Decompress() // A corrupt body is recorded as an empty text, which a replay rejects.
	}
	return &Put{In: docstore.Put{ID: w.ID, Data: data, Separator: '/'}, Out: PutResult{ID: w.ID}}
}

func encodeNumberField(n int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }

// encodeTimeField encodes t as nanoseconds since 1970, or as an empty field if t is zero.
func encodeTimeField(t time.Time) []byte {
	if t.IsZero() {
		return nil
	}
	return encodeNumberField(t.UnixNano())
}
