package transfer

import (
	"errors"
	"strings"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// batch holds the entries that an import commits together, and the statistics of reading them.
// progress is how far the file had been read when the batch was submitted, and file is what was
// known about the file then.
type batch struct {
	messageLog
	entries    []entry
	sizeBytes  int
	memory     backpressure.Peak        // released by the committer
	counts     [dump.Unknown + 1]Counts // counts of the items read since the previous batch, indexed by dump.Kind
	exclusions exclusions
	mark       dump.Mark // the marker after the last item
	progress   dump.Progress
	file       fileState
}

// entry is one item that was read, with the action that imports it. At most one of command,
// exchange (a compare-exchange write), clusterOp and problem is set; none is set if there is
// nothing to do.
type entry struct {
	// fallbackID is the ID for a document from MongoDB if another collection has its key. hasSharedKey is
	// set if that is the case.
	fallbackID   string
	hasSharedKey bool

	kind dump.Kind
	// position is the item's place in the file, for problem reports.
	position dump.Position
	// ordinal is the item's sequence number in the file, from 0.
	ordinal   int64
	id        string    // used in problem reports
	startMark dump.Mark // the marker at the start of the item

	// The following flags apply to documents of plain files, that is, files other than dumps.
	hasGeneratedID bool // id is only the prefix of an ID that the server will generate
	isDuplicate    bool // an earlier document of the file had the same ID
	overwrites     bool // that document was different, and is lost
	noCollection   bool // the document has no collection

	command         database.Command
	compareExchange *values.ExchangeWrite
	// ID of a document whose atomic guard must be created (see committer.restoreGuards); may be
	// empty
	guardID   string
	clusterOp func() error // proposes commands to the cluster; runs in the committer's goroutine
	problem   *Problem

	done bool // the item has been written
}

func (b *batch) isFull(countMax int) bool {
	return b.sizeBytes >= batchBytes || len(b.entries) >= countMax
}

// add appends a copy of e to the batch, unless e has neither an action nor a problem.
func (b *batch) add(e *entry) {
	if e.command == nil && e.compareExchange == nil && e.guardID == "" && e.clusterOp == nil && e.problem == nil {
		return
	}
	b.sizeBytes += e.sizeBytes()
	b.entries = append(b.entries, *e)
}

// sizeBytes returns the approximate memory that e occupies.
func (e *entry) sizeBytes() int {
	size := 256 // the entry itself
	if e.command != nil {
		size += e.command.SizeBytes()
	} else {
		size += len(e.id)
	}
	if e.compareExchange != nil {
		size += len(e.compareExchange.Value)
	}
	return size
}

// setProblem records err as the item's problem, and cancels the entry's action. It returns false if
// err was not caused by this item, for example because the file cannot be read, in which case the
// import cannot continue.
func (e *entry) setProblem(item *dump.Item, err error) bool {
	message := err.Error()
	if itemErr, ok := errors.AsType[*dump.ItemError](err); ok {
		e.kind, e.position, e.ordinal = itemErr.Item, itemErr.At, itemErr.Ordinal
		message = itemErr.Reason()
	} else if item.Doc == nil || !isItemFault(err) {
		return false
	}
	e.command, e.compareExchange, e.clusterOp = nil, nil, nil
	e.guardID = ""
	e.problem = e.newProblem(message)
	return true
}

func (e *entry) newProblem(message string) *Problem {
	return &Problem{
		Line: e.position.Line, Column: e.position.Col, Byte: e.position.Off, Item: e.ordinal, Kind: e.kind.String(),
		ID: shorten(e.id), Message: shorten(message),
	}
}

// shorten limits a text of a report, which may quote any amount of the file.
func shorten(text string) string {
	if len(text) <= reportTextBytesMax {
		return text
	}
	const half = reportTextBytesMax / 2
	return strings.ToValidUTF8(text[:half]+"…"+text[len(text)-half:], "")
}

// isItemFault reports whether err is caused by one item, as opposed to a failure that would affect
// the next item too.
func isItemFault(err error) bool {
	switch fault.Of(err) {
	case fault.Invalid, fault.TooLarge, fault.Conflict, fault.NotFound:
		_, missing := errors.AsType[*state.DatabaseMissingError](err)
		return !missing
	default:
		return false
	}
}
