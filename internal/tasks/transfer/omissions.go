package transfer

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// This file accounts for the parts of a file that an import does not write. An exclusion follows
// from the options, and only gets a note. An omission is a loss that the user did not ask for; it is
// also listed in Report.LeftOut, and fails a strict import.

// IncompleteMessage is the Message of the report that comes with an *IncompleteError.
const IncompleteMessage = "The import is incomplete."

// IncompleteError reports that a strict import read its whole file, but left something out.
type IncompleteError struct {
	LeftOut []string // not empty
}

func (*IncompleteError) Kind() fault.Kind { return fault.Invalid }

func (e *IncompleteError) Error() string {
	text := "the import is incomplete: " + e.LeftOut[0]
	if more := len(e.LeftOut) - 1; more > 0 {
		text += fmt.Sprintf(" (and %d more)", more)
	}
	return text
}

// messageLog collects notes and omissions, up to ReportEntriesMax of each.
type messageLog struct {
	notes         []string
	omissions     []string
	omissionCount int
}

func (l *messageLog) note(format string, args ...any) {
	if len(l.notes) < ReportEntriesMax {
		l.notes = append(l.notes, shorten(fmt.Sprintf(format, args...)))
	}
}

// omit adds a note that is also an omission. The text must say what was left out, and why.
func (l *messageLog) omit(format string, args ...any) {
	l.note(format, args...)
	l.omissionCount++
	if len(l.omissions) < ReportEntriesMax {
		l.omissions = append(l.omissions, shorten(fmt.Sprintf(format, args...)))
	}
}

// omitOnce is like omit, but does not repeat a text.
func (l *messageLog) omitOnce(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(l.omissions, text) {
		l.omit("%s", text)
	}
}

func (l *messageLog) addAll(other *messageLog) {
	l.notes = append(l.notes, other.notes[:min(len(other.notes), ReportEntriesMax-len(l.notes))]...)
	l.omissions = append(l.omissions, other.omissions[:min(len(other.omissions), ReportEntriesMax-len(l.omissions))]...)
	l.omissionCount += other.omissionCount
}

// leftOut returns the value of Report.LeftOut.
func (c *committer) leftOut() []string {
	t := &c.tally
	list := slices.Concat(c.file.leftOut, t.omissions, c.outcomes.omissions())
	if earlier := c.importer.options.earlierOmission(); earlier != "" {
		list = append(list, earlier)
	}
	if more := t.omissionCount - len(t.omissions); more > 0 {
		list = append(list, fmt.Sprintf("further omissions that are not listed: %d", more))
	}
	if t.problemCount > 0 {
		list = append(list, fmt.Sprintf("invalid items: %d, the first in line %d", t.problemCount, t.problems[0].Line))
	}
	return list
}

// omitListedExtensions reports the first document of a plain file whose metadata lists extensions.
// Such a file has their names, but not their contents.
func (imp *importer) omitListedExtensions(id string, meta jsondoc.Value) {
	if imp.hasListedExtensions {
		return
	}
	kinds := [...]dump.Kind{dump.Attachments, dump.CounterGroups, dump.TimeSeries}
	for i, name := range [...]string{"@attachments", "@counters", "@timeseries"} {
		if list, _ := meta.Field(name); list.Len() > 0 && imp.filter.Kinds.Has(kinds[i]) {
			imp.hasListedExtensions = true
			imp.batch.omit("the attachments, counters or time series that documents such as %q list were skipped: only a dump has their contents", id)
			return
		}
	}
}

// exclusion counts the items of one kind that were excluded for one reason.
type exclusion struct {
	kind   dump.Kind
	reason string
	count  int64
}

// exclusions lists the exclusions of an import, in the order of their first occurrence.
type exclusions []exclusion

func (list *exclusions) add(e exclusion) {
	for i := range *list {
		if known := &(*list)[i]; known.kind == e.kind && known.reason == e.reason {
			known.count += e.count
			return
		}
	}
	*list = append(*list, e)
}

func (list *exclusions) notes() (notes []string) {
	for _, e := range *list {
		notes = append(notes, fmt.Sprintf("%s skipped because %s: %d", e.kind, e.reason, e.count))
	}
	return notes
}

// Reasons for exclusions, in addition to the reasons of dump.Filter.
const (
	excludedByScript    = "the transform script excludes them"
	excludedOwner       = "their documents are excluded"
	excludedHistory     = "their documents were deleted in the source, but exist in this database"
	excludedBookkeeping = "they are valid only in the cluster that wrote them, like dead letters"
)

// exclude counts an item as skipped for the given reason.
func (b *batch) exclude(kind dump.Kind, reason string) {
	b.counts[kind].SkippedCount++
	b.exclusions.add(exclusion{kind, reason, 1})
}
