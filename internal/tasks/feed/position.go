package feed

import (
	"crypto/rand"
	"encoding/binary"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// position describes the versions that need not be delivered again. Each cut and each listed
// version is valid on its own, so omitting one can cause duplicates but never a gap.
// docs/internals/format/position.md describes the encoding.
type position struct {
	// epoch identifies one start or restart of the task, and is part of the key of its bookmarks.
	// It is random, or 0 if the task has not started. It is unrelated to the epochs of a replica.
	epoch uint64
	since time.Time // versions last modified before this time are skipped; zero skips none
	// per replica, the local etag up to which its rows are closed; meaningless on other replicas
	closedEtags vector
	cuts        []cut      // oldest first
	listed      versionSet // handled versions that no cut covers
	// listedBound is an upper bound of all handled versions that no cut covers, including any that
	// did not fit into position.listed. See catch_up.go.
	listedBound vector
	extensions  vector // counter and time series writes contained in this vector are handled; see extensions.go
}

// cut is a consistent cut of the database's writes, computed by one replica's scan of one snapshot.
// Every version in cut.bound, other than cut.exceptions, was either handled or superseded by a
// version stored on a second replica.
//
// Cuts are never merged. A resolved conflict gets no change vector entry of its own, so the merge
// of two cuts could contain it although no owner has seen it.
type cut struct {
	bound            vector
	exceptions       versionSet
	coversDepartures bool // the cut also covers documents that have left the collection
}

// version identifies a row within a position.
type version struct {
	vector vector
	// departure is set if the document has left the collection. vector is then from its new
	// collection, and may have changed since.
	departure bool
	// local is set if other replicas do not have the row under this vector, so that no cut covers
	// it. An example is a document that an index writes as its output (docstore.Artificial).
	local       bool
	isExtension bool // the row holds counters or time series; implies local
}

// stepVersion returns the version of a step. The result is valid until vectorParser is used again.
func stepVersion(step *docstore.Step, vectorParser *parser) (version, error) {
	v, err := vectorParser.parse(step.Vector())
	isEmpty := !slices.ContainsFunc(v, func(e changevector.Entry) bool { return e.Etag > 0 })
	return version{vector: v, departure: step.Kind == docstore.StepMovedOut, local: isEmpty || step.Flags()&docstore.Artificial != 0}, err
}

func (c *cut) covers(v version) bool {
	return !v.local && (c.coversDepartures || !v.departure) && changevector.ContainsLocalWrites(c.bound, v.vector) && (len(c.exceptions) == 0 || !c.exceptions.has(v.vector))
}

// supersedes reports whether old can be discarded in favor of c, because c's bound contains old's.
// At most the exceptions of c lose their coverage, which can only cause duplicates.
func (c *cut) supersedes(old *cut) bool {
	return (c.coversDepartures || !old.coversDepartures) && changevector.ContainsLocalWrites(c.bound, old.bound)
}

func isCovered(cuts []cut, v version) bool {
	for i := range cuts {
		if cuts[i].covers(v) {
			return true
		}
	}
	return false
}

// isPending reports whether a step belongs to s and has not been handled yet.
func (p *position) isPending(s Source, step *step, vectorParser *parser) (v version, ok bool, err error) {
	if !s.includes(step) {
		return v, false, nil
	}
	if step.extension != nil {
		parsed, err := vectorParser.parse(step.extension.VectorText())
		return version{vector: parsed, local: true, isExtension: true}, len(parsed) == 0 || !changevector.ContainsLocalWrites(p.extensions, parsed), err
	}
	if !p.since.IsZero() && step.doc.Vector() != nil && step.doc.Time().Before(p.since) {
		return v, false, nil
	}
	if v, err = stepVersion(step.doc, vectorParser); err != nil {
		return v, false, err
	}
	return v, !isCovered(p.cuts, v) && (len(p.listed) == 0 || !p.listed.has(v.vector)), nil
}

// resumeEtags returns two local etags up to which no row is pending: the replica's bookmark, and
// the etag that the replica reached when it was the owner. It resets p if this replica's files have
// been rolled back since p was saved.
func (p *position) resumeEtags(tx storage.Tx, store *bundle.Store, s Source) (bookmark, closedEtag int64, err error) {
	last, err := store.LastEtag(tx)
	if err != nil {
		return 0, 0, err
	}
	tag, id := store.LastWriter()
	isAhead := func(v vector) bool { return v.Etag(tag, id) > last }
	if isAhead(p.closedEtags) || isAhead(p.listedBound) || isAhead(p.extensions) || slices.ContainsFunc(p.cuts, func(c cut) bool { return isAhead(c.bound) }) {
		// The position has etags of this replica that are beyond the replica's last etag: older
		// files were restored, and etags are being reused. Start over.
		*p = position{since: p.since}
	}
	if closedEtag = p.closedEtags.Etag(tag, id); mutation.Is(mutation.ResumeFromPreviousOwnerEtag) && len(p.closedEtags) > 0 {
		closedEtag = min(last, p.closedEtags[0].Etag)
	}
	if p.epoch != 0 {
		bookmark, err = store.Bookmark(tx, s.bookmarkKey(p.epoch))
	}
	return bookmark, closedEtag, err
}

// newEpoch returns a random nonzero ID for a start of a task, which invalidates the bookmarks of
// earlier starts.
func newEpoch() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	return binary.BigEndian.Uint64(b[:]) | 1
}

// Rewind prepares a task's return to an earlier position. text is that position, and the result is
// the same position with a new position.epoch, so that the bookmarks that replicas have written
// since then do not apply to it. Rewind is unrelated to Cursor.Rewind. Any error is a
// *PositionError.
func Rewind(text string) (string, error) {
	p, err := decode(text)
	if err != nil {
		return "", err
	}
	p.epoch = newEpoch()
	return encode(p, p.listed), nil
}

// ChangeVector returns a change vector that contains only versions handled at the given position,
// so that another task can start from it. It returns "" if the position has no cut yet, as at the
// beginning, or is invalid.
func ChangeVector(text string) string {
	p, err := decode(text)
	if err != nil || len(p.cuts) == 0 {
		return ""
	}
	newest := p.cuts[len(p.cuts)-1]
	limits := limiter{merged: slices.Clone(newest.bound)}
	for _, v := range newest.exceptions {
		limit, _ := limits.limit(v)
		newest.bound = newest.bound.CapAt(limit)
	}
	return withoutZeros(newest.bound).String()
}

// UpperBound returns a vector that contains every write that the position in text counts as handled
// or skips. The vector may contain pending writes too. It is empty if text is not a position.
func UpperBound(text string) changevector.Vector {
	p, err := decode(text)
	if err != nil {
		return nil
	}
	reached := changevector.Merge(changevector.Merge(p.closedEtags, p.listedBound), p.extensions)
	for _, c := range p.cuts {
		reached = changevector.Merge(reached, c.bound)
	}
	return reached
}

func withoutZeros(v vector) vector {
	return slices.DeleteFunc(v, func(e changevector.Entry) bool { return e.Etag == 0 })
}
