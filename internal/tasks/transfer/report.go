package transfer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// Report describes the progress of an export or import. It is shown to clients as JSON, and is
// never modified after it has been handed out.
type Report struct {
	Message string
	Items   map[string]Counts // by item type, with the names that clients use, such as "Documents"
	// Mark is the marker up to which an import has written everything; ImportOptions.ResumeFrom
	// continues from it (see ParseMarker). It is empty for an export.
	Mark string `json:",omitempty"`
	// Problems lists the errors of individual items, up to ReportEntriesMax.
	Problems     []Problem
	ProblemCount int64
	// Notes explains what was skipped and why, in up to ReportEntriesMax entries.
	Notes []string
	// Warnings describes results that the user may not have intended, and how to change them.
	Warnings []string `json:",omitempty"`
	// LeftOut lists what an import did not write although no option excludes it, and why. It repeats
	// those notes and warnings, and sums up the problems.
	LeftOut []string `json:",omitempty"`
	// Strict confirms ImportOptions.Strict, which older servers ignore.
	Strict bool `json:",omitempty"`
	// DryRun indicates that nothing was written. The counts show what would have been.
	DryRun bool `json:",omitempty"`
	Outcomes
	FileReport

	FileBytes  int64 `json:",omitempty"` // bytes read from the imported file, before decompression
	TotalBytes int64 `json:",omitempty"` // size of the file; 0 if unknown
	TextBytes  int64 // uncompressed size of the items
}

// Counts holds the counts for one item type.
type Counts struct {
	ReadCount    int64 // read from the file or the database
	WrittenCount int64
	SkippedCount int64 // excluded by the options, or unsupported by this version
	// ErroredCount is the number of items that had a Problem.
	ErroredCount int64
}

// Problem describes an error in one item of a file.
type Problem struct {
	Line, Column int64 // 1-based position of the error if it is known, or else of the item
	Byte         int64 // offset in the uncompressed text
	Item         int64 // 0-based index of the item in the file, across all item types
	// Kind is the type of the item, such as "Documents".
	Kind    string
	ID      string `json:",omitempty"`
	Message string
}

func (p *Problem) String() string {
	id := ""
	if p.ID != "" {
		id = fmt.Sprintf(" %q", p.ID)
	}
	return fmt.Sprintf("line %d, column %d: item %d (%s%s): %s", p.Line, p.Column, p.Item, p.Kind, id, p.Message)
}

// StoppedError reports an import that stopped before the end of its file, or that ended with an
// *IncompleteError. The items written so far remain.
type StoppedError struct {
	Report Report // Report.Mark is where to resume
	Err    error
}

// DamagedMessage is the Message of an import that has written items from a corrupt file. It cannot
// be resumed, so its marker is the start of the file.
const DamagedMessage = "The file is damaged."

const damagedAdvice = "the items already imported may be corrupt: delete them or use an empty database, " +
	"and start over with an intact copy of the file"

// ResumeAdvice is the text that follows the cause in the message of a StoppedError, and is itself
// followed by the marker. The command line cuts the message there, and gives its own advice.
const ResumeAdvice = " (everything before this point was imported: to continue, send the same file with resume="

func (e *StoppedError) Error() string {
	_, reachedEnd := errors.AsType[*IncompleteError](e.Err)
	if reachedEnd || e.Report.Mark == (dump.Mark{}).String() || e.Report.DryRun { // there is no marker to resume from
		return e.Err.Error()
	}
	return fmt.Sprintf("%v%s%s)", e.Err, ResumeAdvice, e.Report.Mark)
}

func (e *StoppedError) Unwrap() error { return e.Err }

// Kind returns the kind of Err.
func (e *StoppedError) Kind() fault.Kind { return fault.Of(e.Err) }

// CanceledError reports an export or import that was canceled, because its operation was canceled
// or its client disconnected.
type CanceledError struct{}

func (*CanceledError) Error() string { return "it was canceled" }

// Unwrap returns context.Canceled, regardless of the error that the interrupted read or write
// returned.
func (*CanceledError) Unwrap() error { return context.Canceled }

func (*CanceledError) Kind() fault.Kind { return fault.Invalid }

// orCanceled returns err, or a *CanceledError instead if ctx is done.
func orCanceled(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return &CanceledError{}
	}
	return err
}

// TooManyProblemsError reports that an import found more problems than allowed.
type TooManyProblemsError struct {
	Last  Problem
	Count int64
}

func (e *TooManyProblemsError) Kind() fault.Kind { return fault.Invalid }

func (e *TooManyProblemsError) Error() string {
	if e.Count == 1 {
		return e.Last.String()
	}
	return fmt.Sprintf("%d items could not be imported, the last one is %s", e.Count, e.Last.String())
}

// tally accumulates the contents of a Report. It is not safe for concurrent use.
type tally struct {
	messageLog
	counts       [dump.Unknown + 1]Counts
	problems     []Problem
	problemCount int64
	exclusions   exclusions
}

func (t *tally) addProblem(kind dump.Kind, p Problem) {
	t.counts[kind].ErroredCount++
	t.problemCount++
	if len(t.problems) < ReportEntriesMax {
		t.problems = append(t.problems, p)
	}
}

// merge adds the counts and notes from reading a batch.
func (t *tally) merge(b *batch) {
	for kind, c := range b.counts {
		t.counts[kind].ReadCount += c.ReadCount
		t.counts[kind].SkippedCount += c.SkippedCount
		t.counts[kind].WrittenCount += c.WrittenCount
	}
	t.addAll(&b.messageLog)
	for _, e := range b.exclusions {
		t.exclusions.add(e)
	}
}

// report returns a copy of the current totals.
func (t *tally) report(message string) Report {
	r := Report{
		Message: message, Items: map[string]Counts{}, Problems: slices.Clone(t.problems), ProblemCount: t.problemCount,
		Notes: slices.Clone(t.notes),
	}
	for kind, c := range t.counts {
		if c != (Counts{}) {
			r.Items[dump.Kind(kind).String()] = c
		}
	}
	return r
}

// TotalWritten returns the number of items written, of all types.
func (r *Report) TotalWritten() (n int64) {
	for c := range maps.Values(r.Items) {
		n += c.WrittenCount
	}
	return n
}
