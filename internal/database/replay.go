package database

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database/recording"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// ReplayResult describes what a replay did.
type ReplayResult struct {
	Commands     int  // the commands that were run
	Transactions int  // the transactions that they were recorded in, and run in again
	Skipped      int  // the commands that had been rejected, or whose kind cannot be replayed
	Truncated    bool // the recording ends in the middle of an entry; all earlier entries were run
}

// Replay runs the commands of a recording. Commands that shared a transaction share one again.
// Rejected commands are skipped, and preconditions are ignored: they held when the recording was
// made, and its change vectors belong to another database. IDs that the recorded database generated
// are reused, so an empty database ends up with equal documents.
//
// The message of an error says how far the replay got. The commands that ran before the error
// remain committed.
func (db *DB) Replay(ctx context.Context, from io.Reader) (ReplayResult, error) {
	r := replayer{db: db}
	reader, err := recording.NewReader(from)
	if err != nil {
		return r.result, err
	}
	for err == nil {
		var e recording.Entry
		if e, err = reader.Next(); err == nil {
			err = r.addEntry(ctx, e)
		}
	}
	if truncated := (*recording.TruncatedError)(nil); errors.As(err, &truncated) {
		r.result.Truncated, err = true, io.EOF
	}
	if errors.Is(err, io.EOF) {
		err = r.flush(ctx)
	}
	if err != nil {
		err = fault.Errorf(fault.Of(err), "replay stopped after %d commands: %w", r.result.Commands, err)
	}
	return r.result, err
}

// replayer collects the commands of one recorded transaction and runs them together.
type replayer struct {
	db    *DB
	batch Batch
	// tx is the recorded transaction that the commands in batch belong to.
	tx     uint64
	result ReplayResult
}

// addEntry adds the command of e. If e starts a new transaction, it first runs the collected
// commands.
func (r *replayer) addEntry(ctx context.Context, e recording.Entry) error {
	if e.Tx != r.tx {
		if err := r.flush(ctx); err != nil {
			return err
		}
		r.tx = e.Tx
	}
	if !e.Committed || e.Kind == recording.Other {
		r.result.Skipped++
		return nil
	}
	cmd, err := r.decodeCommand(e.Kind, e.Fields, e.At)
	if err != nil {
		return err
	}
	r.batch.Commands = append(r.batch.Commands, cmd)
	return nil
}

// flush runs the collected commands atomically, and counts them in the result.
func (r *replayer) flush(ctx context.Context) error {
	if len(r.batch.Commands) == 0 {
		return nil
	}
	if err := r.db.Do(ctx, &r.batch); err != nil {
		return err
	}
	r.result.Commands += len(r.batch.Commands)
	r.result.Transactions++
	r.batch = Batch{}
	return nil
}

// decodeCommand reverses encodeCommand; recording.Kind lists the fields of each kind. For a put it
// uses the ID under which the document was stored, and skips the requested ID and the precondition.
// at is the time when the command completed. The result does not point into fields.
func (r *replayer) decodeCommand(kind recording.Kind, fields [][]byte, at time.Time) (Command, error) {
	f := fieldReader{fields: fields}
	var cmd Command
	switch kind {
	case recording.Put:
		_, id, _, separator := f.next(), string(f.next()), f.next(), f.next()
		data, err := jsondoc.Parse(f.next())
		if err != nil || len(separator) != 1 {
			return nil, &recording.DecodeError{Reason: fmt.Sprintf("a put without a document: %v", err)}
		}
		cmd = &Put{In: docstore.Put{ID: id, Expected: docstore.Any(), Data: data, Separator: separator[0]}}
	case recording.Delete:
		cmd = &Delete{ID: string(f.next())}
		f.next() // skip the precondition
	case recording.DeletePrefix:
		cmd = &DeletePrefix{Prefix: string(f.next())}
	case recording.Counters:
		return decodeCounters(fields)
	case recording.Batch:
		return r.decodeBatch(fields, at)
	case recording.NextHiLo:
		c := &NextHiLo{In: docstore.HiLoRequest{Tag: string(f.next()), LastSize: f.number()}}
		// Preserve the age of the client's last range, which determines the size of the next range.
		if last := f.next(); len(last) == 8 {
			age := at.Sub(time.Unix(0, int64(binary.BigEndian.Uint64(last))))
			c.In.LastRangeAt = r.db.options.Now().Add(-age)
		}
		c.In.LastMax = f.number()
		cmd = c
	case recording.ReturnHiLo:
		cmd = &ReturnHiLo{Tag: string(f.next()), Last: f.number(), End: f.number()}
	case recording.ChangeSeries:
		var err error
		if cmd, err = decodeChangeSeries(&f); err != nil {
			return nil, err
		}
	case recording.CopySeries:
		cmd = decodeCopySeries(&f)
	default:
		return nil, &recording.DecodeError{Reason: "a command cannot be replayed"}
	}
	if !f.isComplete() {
		return nil, &recording.DecodeError{Reason: "a command with too few or too many fields"}
	}
	return cmd, nil
}

// decodeBatch decodes a recorded Batch, which cannot contain another Batch. Each field is one
// command: its recording.Kind (1 byte), followed by its own fields. decodeBatch skips and counts
// the commands that cannot be replayed.
func (r *replayer) decodeBatch(fields [][]byte, at time.Time) (Command, error) {
	b := &Batch{Commands: make([]Command, 0, len(fields))}
	for _, field := range fields {
		if len(field) == 0 || recording.Kind(field[0]) == recording.Batch {
			return nil, &recording.DecodeError{Reason: "a batch has an element that is not a single command"}
		}
		if recording.Kind(field[0]) == recording.Other {
			r.result.Skipped++
			continue
		}
		parts, err := recording.DecodeFields(field[1:])
		if err != nil {
			return nil, err
		}
		cmd, err := r.decodeCommand(recording.Kind(field[0]), parts, at)
		if err != nil {
			return nil, err
		}
		b.Commands = append(b.Commands, cmd)
	}
	return b, nil
}

// fieldReader returns fields one at a time, and records whether any were missing or malformed.
type fieldReader struct {
	fields    [][]byte
	malformed bool
}

func (f *fieldReader) next() []byte {
	if len(f.fields) == 0 {
		f.malformed = true
		return nil
	}
	field := f.fields[0]
	f.fields = f.fields[1:]
	return field
}

func (f *fieldReader) number() int64 {
	field := f.next()
	if len(field) != 8 {
		f.malformed = true
		return 0
	}
	return int64(binary.BigEndian.Uint64(field))
}

// isComplete reports whether no field was missing or malformed, and none is left unread.
func (f *fieldReader) isComplete() bool { return !f.malformed && len(f.fields) == 0 }
