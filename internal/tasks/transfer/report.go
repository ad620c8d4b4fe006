package transfer

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// Report says what an export or import has done so far. It is shown to clients as JSON, and is not changed once it was given.
type Report struct {
	Message string
	Items   map[string]Counts // by kind, as the protocol calls them
	// Mark is how far an import came: all before it was written, and Options.Resume goes on there. Empty for an export.
	Mark string `json:",omitempty"`
	// Problems are what is wrong with items: the first ProblemsKept.
	Problems     []Problem
	ProblemCount int64
	// Notes tell what was left out and why: the first ProblemsKept.
	Notes []string
	// Warnings tell what may not be what the user wants, and how to change it.
	Warnings []string `json:",omitempty"`
	// DryRun says that nothing was written: the counts are of what would be.
	DryRun bool `json:",omitempty"`
	Outcomes
	FileReport

	FileBytes  int64 `json:",omitempty"` // read of the file of an import, as it is compressed
	TotalBytes int64 `json:",omitempty"` // of the file; 0 is unknown
	TextBytes  int64 // of the items, before compression
}

// Counts are of one kind of item.
type Counts struct {
	ReadCount    int64 // of the file, or of the database
	WrittenCount int64
	SkippedCount int64 // left out by what was asked for, or as this version cannot have them
	ErroredCount int64
}

// Problem says what is wrong with one item of a file.
type Problem struct {
	Line, Column int64 // of the fault where it is known, else of the item; from 1
	Byte         int64 // of the uncompressed text
	Item         int64 // its place in the file, from 0, over all kinds
	Kind         string
	ID           string `json:",omitempty"`
	Message      string
}

func (p *Problem) String() string {
	id := ""
	if p.ID != "" {
		id = fmt.Sprintf(" %q", p.ID)
	}
	return fmt.Sprintf("line %d, column %d: item %d (%s%s): %s", p.Line, p.Column, p.Item, p.Kind, id, p.Message)
}

// StoppedError reports an import that ended before the end of its file. What was written stays.
type StoppedError struct {
	Report Report // its Mark is where to go on
	Err    error
}

// ResumeAdvice is where the message of a StoppedError goes from the cause to the advice. The command line has its own.
const ResumeAdvice = " (everything before this point was imported: to continue, send the same file with resume="

func (e *StoppedError) Error() string {
	if e.Report.Mark == (dump.Mark{}).String() || e.Report.DryRun { // there is nothing behind which to go on
		return e.Err.Error()
	}
	return fmt.Sprintf("%v%s%s)", e.Err, ResumeAdvice, e.Report.Mark)
}

// Unwrap returns why it ended.
func (e *StoppedError) Unwrap() error { return e.Err }

// Kind is that of Err.
func (e *StoppedError) Kind() fault.Kind { return fault.Of(e.Err) }

// EndedError reports an export or import that was ended before it was complete: its operation was killed, or whoever asked for it went away.
type EndedError struct{}

func (*EndedError) Error() string { return "it was canceled" }

// Unwrap returns context.Canceled, whatever reading or writing said when it was interrupted.
func (*EndedError) Unwrap() error { return context.Canceled }

// Kind implements the fault package's contract.
func (*EndedError) Kind() fault.Kind { return fault.Invalid }

// orEnded returns err, or an *EndedError in its place when ctx has ended.
func orEnded(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return &EndedError{}
	}
	return err
}

// ProblemsError reports more problems than were allowed.
type ProblemsError struct {
	Last  Problem
	Count int64
}

// Kind implements the fault package's contract.
func (e *ProblemsError) Kind() fault.Kind { return fault.Invalid }

func (e *ProblemsError) Error() string {
	if e.Count == 1 {
		return e.Last.String()
	}
	return fmt.Sprintf("%d items could not be imported, the last one is %s", e.Count, e.Last.String())
}

// tally collects what a Report says. It is for one goroutine.
type tally struct {
	counts   [dump.Unknown + 1]Counts
	problems []Problem
	count    int64
	notes    []string
}

func (t *tally) note(format string, args ...any) {
	if len(t.notes) < ProblemsKept {
		t.notes = append(t.notes, fmt.Sprintf(format, args...))
	}
}

func (t *tally) problem(kind dump.Kind, p Problem) {
	t.counts[kind].ErroredCount++
	t.count++
	if len(t.problems) < ProblemsKept {
		t.problems = append(t.problems, p)
	}
}

// merge adds what was read for a batch.
func (t *tally) merge(b *batch) {
	for kind, c := range b.counts {
		t.counts[kind].ReadCount += c.ReadCount
		t.counts[kind].SkippedCount += c.SkippedCount
		t.counts[kind].WrittenCount += c.WrittenCount
	}
	for _, text := range b.notes {
		t.note("%s", text)
	}
}

// report returns what there is so far, as memory of its own.
func (t *tally) report(message string) Report {
	r := Report{Message: message, Items: map[string]Counts{}, Problems: slices.Clone(t.problems), ProblemCount: t.count, Notes: slices.Clone(t.notes)}
	for kind, c := range t.counts {
		if c != (Counts{}) {
			r.Items[dump.Kind(kind).String()] = c
		}
	}
	return r
}

// Total returns how many items were written.
func (r *Report) Total() (n int64) {
	for c := range maps.Values(r.Items) {
		n += c.WrittenCount
	}
	return n
}
