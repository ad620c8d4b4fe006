package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// Point is a restore point: one state of a database.
type Point struct {
	Timeline string       `json:",omitempty"` // empty for a logical backup
	Tx       storage.TxID `json:",omitempty"`
	// Time is a time at which the database was in this state. It is zero if it cannot be known
	// without reading the log.
	Time     time.Time
	FileName string `json:",omitempty"` // the backup of exactly this state, if there is one
}

// String describes the point with everything that is needed to request it.
func (p Point) String() string {
	timeText := ""
	if !p.Time.IsZero() {
		timeText = " at " + formatTime(p.Time)
	}
	if p.Timeline == "" {
		return fmt.Sprintf("backup %s%s", p.FileName, timeText)
	}
	return fmt.Sprintf("transaction %d of timeline %s%s", p.Tx, p.Timeline, timeText)
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }

// Span is a range of transactions of one timeline, from From to To, each of which can be restored.
// A snapshot without a log is a span of one transaction.
type Span struct {
	DatabaseID string
	From, To   Point
}

// Gap is a hole in the log of a timeline: From and To can be restored, but nothing between them.
type Gap struct {
	DatabaseID string
	From, To   Point
	Open       bool // no backup has closed the gap yet; To is the end of the log, and cannot be restored
}

// Backup is a backup, and whether it can be restored.
type Backup struct {
	*archive.Backup
	Point   Point
	Problem error // nil if no problem is known
}

// Timeline is a timeline with at least one snapshot.
type Timeline struct {
	Name string
	archive.Owner
	Database, Node string
	Parent         *archive.Branch
}

// Overview lists all restore points of a catalog, oldest first.
type Overview struct {
	Backups   []Backup
	Spans     []Span
	Gaps      []Gap
	Timelines []Timeline
	Problems  []error // one for each file that is unreadable, missing or of the wrong size
}

// Points returns the restore points of a catalog.
func Points(c *archive.Catalog) Overview {
	v := newView(c)
	var overview Overview
	for _, u := range c.Unreadable {
		overview.Problems = append(overview.Problems, u.Err)
	}
	for _, l := range v.links {
		overview.Backups = append(overview.Backups, Backup{Backup: l.Backup, Point: l.point(), Problem: l.restoreErr})
		for _, f := range l.Faults {
			overview.Problems = append(overview.Problems, f)
		}
		if !l.Full() && l.parent == nil && !slices.Contains(overview.Problems, l.restoreErr) {
			overview.Problems = append(overview.Problems, l.restoreErr)
		}
	}
	for _, log := range c.Logs {
		for _, f := range log.Faults {
			overview.Problems = append(overview.Problems, f)
		}
	}
	for _, t := range v.timelines {
		first := t.links[0]
		info := Timeline{Name: t.name, Owner: first.Owner, Database: first.Database, Node: first.Node}
		if t.log.Timeline != nil {
			info.Parent = t.log.Timeline.Parent
		}
		spans := t.spans()
		overview.Timelines = append(overview.Timelines, info)
		overview.Spans = append(overview.Spans, spans...)
		overview.Gaps = append(overview.Gaps, t.gaps(spans)...)
	}
	return overview
}

// spans returns the restorable ranges of the timeline, in order. Each restorable snapshot begins a
// span that extends as far as the log leads from it, and spans that overlap are merged.
func (t *timeline) spans() []Span {
	var spans []Span
	for _, l := range t.restorableLinks {
		to := t.furthestPoint(l)
		if n := len(spans); n > 0 && l.lastTx() <= spans[n-1].To.Tx {
			if to.Tx >= spans[n-1].To.Tx {
				spans[n-1].To = to
			}
			continue
		}
		from := l.point()
		from.Time = l.stateTime()
		spans = append(spans, Span{DatabaseID: l.DatabaseID, From: from, To: to})
	}
	return spans
}

// gaps returns the holes between spans, from the first log file on. The holes between snapshots
// that are older than the first log file are not gaps, because retention deleted that part of the
// log on purpose.
func (t *timeline) gaps(spans []Span) []Gap {
	if len(t.log.Files) == 0 {
		return nil
	}
	var gaps []Gap
	for i, s := range spans[:max(len(spans)-1, 0)] {
		if next := spans[i+1].From; t.log.Files[0].First <= next.Tx && next.Tx > s.To.Tx+1 {
			gaps = append(gaps, Gap{DatabaseID: s.DatabaseID, From: s.To, To: next})
		}
	}
	end := slices.MaxFunc(t.log.Files, func(a, b archive.LogFile) int { return cmp.Compare(a.Last, b.Last) })
	if n := len(spans); n > 0 && end.Last > spans[n-1].To.Tx {
		gaps = append(gaps, Gap{
			DatabaseID: spans[n-1].DatabaseID, From: spans[n-1].To, To: Point{Timeline: t.name, Tx: end.Last, Time: end.Time}, Open: true,
		})
	}
	return gaps
}
