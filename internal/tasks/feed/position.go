package feed

import (
	"crypto/rand"
	"encoding/binary"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// position says what need not be delivered again. Each cut and each listed version is true by itself, so leaving one out can only cause repeats.
type position struct {
	epoch  uint64    // drawn when the task starts or restarts; 0: it has not
	since  time.Time // what was last modified before this is left out; zero: nothing is
	read   vector    // for each replica: its rows up to this etag are closed. It means nothing on the others
	cuts   []cut     // the oldest first
	beyond versions  // handled, and covered by no cut
	reach  vector    // contains all such versions, also those for which beyond has no room; see behind.go
	parts  vector    // contains writes to counters and time series that are all handled; see parts.go
}

// cut is what one replica has found in one snapshot: each version inside done, but for those in owed, was handled, or was replaced by one that a second replica has.
//
// Cuts are never merged: the result of a conflict has no entry of its own, so it may be inside the merge of two cuts though no owner has seen it.
type cut struct {
	done       vector
	owed       versions
	departures bool // it also speaks for documents that have left the collection
}

// version is a row as positions see it.
type version struct {
	vector    vector
	departure bool // the vector is that of the document in its new collection, which may have changed since
	local     bool // other replicas do not have it under this vector, so no cut covers it
	part      bool // it is of counters or a time series, and local
}

// versionOf returns a version that is valid until p is used again.
func versionOf(step *docstore.Step, p *parser) (version, error) {
	v, err := p.parse(step.Vector())
	isEmpty := !slices.ContainsFunc(v, func(e changevector.Entry) bool { return e.Etag > 0 })
	return version{vector: v, departure: step.Kind == docstore.StepLeft, local: isEmpty || step.Flags()&docstore.Artificial != 0}, err
}

func (c *cut) covers(v version) bool {
	return !v.local && (c.departures || !v.departure) && docstore.Contains(c.done, v.vector) && (len(c.owed) == 0 || !c.owed.has(v.vector))
}

// replaces tells whether little is lost when old goes.
func (c *cut) replaces(old *cut) bool {
	return (c.departures || !old.departures) && docstore.Contains(c.done, old.done)
}

func covered(cuts []cut, v version) bool {
	for i := range cuts {
		if cuts[i].covers(v) {
			return true
		}
	}
	return false
}

// waits tells whether a step of a source is still to be handled.
func (p *position) waits(s Source, step *step, with *parser) (v version, ok bool, err error) {
	if !s.has(step) {
		return v, false, nil
	}
	if step.part != nil {
		parsed, err := with.parse(step.part.VectorText())
		return version{vector: parsed, local: true, part: true}, len(parsed) == 0 || !docstore.Contains(p.parts, parsed), err
	}
	if !p.since.IsZero() && step.doc.Vector() != nil && step.doc.Time().Before(p.since) {
		return v, false, nil
	}
	if v, err = versionOf(step.doc, with); err != nil {
		return v, false, err
	}
	return v, !covered(p.cuts, v) && (len(p.beyond) == 0 || !p.beyond.has(v.vector)), nil
}

// resume fits a position to a replica, and returns two etags there up to which nothing waits: that of its bookmark, and that up to which it has read as the owner.
func (p *position) resume(tx storage.Tx, store *bundle.Store, s Source) (bookmark, read int64, err error) {
	last, err := store.LastEtag(tx)
	if err != nil {
		return 0, 0, err
	}
	tag, id := store.Owner()
	isAhead := func(v vector) bool { return v.Etag(tag, id) > last }
	if isAhead(p.read) || isAhead(p.reach) || isAhead(p.parts) || slices.ContainsFunc(p.cuts, func(c cut) bool { return isAhead(c.done) }) {
		*p = position{since: p.since} // older files were put back, and etags are given a second time
	}
	if read = p.read.Etag(tag, id); planted.Is(planted.ForeignEtag) && len(p.read) > 0 {
		read = min(last, p.read[0].Etag)
	}
	if p.epoch != 0 {
		bookmark, err = store.Bookmark(tx, s.bookmark(p.epoch))
	}
	return bookmark, read, err
}

// newEpoch tells a start from all others, so that no bookmark of an earlier one counts.
func newEpoch() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // it never fails
	return binary.BigEndian.Uint64(b[:]) | 1
}

// Rewound returns an earlier position of a task so that it can take the place of a later one: the bookmarks that replicas have made since do not count for it. The error is a *PositionError.
func Rewound(text string) (string, error) {
	p, err := decode(text)
	if err != nil {
		return "", err
	}
	p.epoch = newEpoch()
	return encode(p, p.beyond), nil
}

// ChangeVector returns a vector that contains only what a position has handled, so that another task can start from it. It is empty at the beginning, and for what is no position.
func ChangeVector(text string) string {
	p, err := decode(text)
	if err != nil || len(p.cuts) == 0 {
		return ""
	}
	newest := p.cuts[len(p.cuts)-1]
	l := limiter{top: slices.Clone(newest.done)}
	for _, v := range newest.owed {
		limit, _ := l.limit(v)
		newest.done = newest.done.Lower(limit)
	}
	return withoutZeros(newest.done).String()
}

// Reached returns a vector that contains every write that a position has handled or passed. It is
// empty if text is not a position.
func Reached(text string) changevector.Vector {
	p, err := decode(text)
	if err != nil {
		return nil
	}
	reached := changevector.Merge(changevector.Merge(p.read, p.reach), p.parts)
	for _, c := range p.cuts {
		reached = changevector.Merge(reached, c.done)
	}
	return reached
}

func withoutZeros(v vector) vector {
	return slices.DeleteFunc(v, func(e changevector.Entry) bool { return e.Etag == 0 })
}
