package transfer

import (
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// batch is what is written together, and what was read for it.
type batch struct {
	entries   []entry
	sizeBytes int
	counts    [dump.Unknown + 1]Counts // of what was read since the batch before
	notes     []string
	mark      dump.Mark // behind its last item
	progress  dump.Progress
	file      fileState
}

// entry is one item that was read: one of command, exchange, act and problem is set, or none when there is nothing to do.
type entry struct {
	kind   dump.Kind
	at     dump.Position
	item   int64
	id     string    // for problems
	before dump.Mark // where the item begins

	// Of a document of a plain file.
	generated bool // id is only the prefix of one that the server generates
	repeated  bool // an earlier one had its ID
	homeless  bool // it has no collection

	command  database.Command
	exchange *values.ExchangeWrite
	guard    string       // the ID of a document that needs an atomic guard, in addition to the above
	act      func() error // asks the cluster
	problem  *Problem

	done bool // it was written
}

func (b *batch) full(countMax int) bool {
	return b.sizeBytes >= batchBytes || len(b.entries) >= countMax
}

func (b *batch) note(format string, args ...any) {
	if len(b.notes) < ProblemsKept {
		b.notes = append(b.notes, fmt.Sprintf(format, args...))
	}
}

func (b *batch) add(e *entry) {
	if e.command == nil && e.exchange == nil && e.guard == "" && e.act == nil && e.problem == nil {
		return
	}
	const entryBytes = 256 // about what an entry takes itself
	b.sizeBytes += entryBytes
	if e.command != nil {
		b.sizeBytes += e.command.SizeBytes()
	}
	if e.exchange != nil {
		b.sizeBytes += len(e.exchange.Value)
	}
	b.entries = append(b.entries, *e)
}

// blame makes err the problem of the item. It is false when the item is not at fault: then the import cannot go on.
func (e *entry) blame(item *dump.Item, err error) bool {
	why := err.Error()
	if bad, ok := errors.AsType[*dump.ItemError](err); ok {
		e.kind, e.at, e.item = bad.Item, bad.At, bad.Ordinal
		why = bad.Reason()
	} else if item.Doc == nil || !isOfItem(err) {
		return false
	}
	e.command, e.exchange, e.act = nil, nil, nil
	e.guard = ""
	e.problem = e.problemOf(why)
	return true
}

func (e *entry) problemOf(why string) *Problem {
	return &Problem{Line: e.at.Line, Column: e.at.Col, Byte: e.at.Off, Item: e.item, Kind: e.kind.String(), ID: e.id, Message: why}
}

// isOfItem tells what is wrong with one item from what would fail the next one too.
func isOfItem(err error) bool {
	switch fault.Of(err) {
	case fault.Invalid, fault.TooLarge, fault.Conflict, fault.NotFound:
		_, missing := errors.AsType[*state.DatabaseMissingError](err)
		return !missing
	default:
		return false
	}
}
