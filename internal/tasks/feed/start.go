package feed

import (
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// Named starting points. Start also accepts change vectors and times.
const (
	BeginningOfTime = "BeginningOfTime"
	LastDocument    = "LastDocument"
)

// Start returns the position for a starting point. Depending on that point, the task receives:
//   - "" or BeginningOfTime: everything
//   - LastDocument: the versions that this replica does not have yet
//   - a change vector: the versions that it does not contain
//   - an ISO 8601 time or date: the versions last modified at or after that time
//
// Call Start for every start of a task instead of reusing its result, because replicas keep
// bookmarks for each start. It returns a *StartError or a storage error.
func Start(db *database.DB, from string) (text string, err error) {
	if from == "" || strings.EqualFold(from, BeginningOfTime) {
		return "", nil
	}
	p := position{epoch: newEpoch()}
	if at, err := timestamp.ParseDate(from); err == nil {
		if at.After(time.Unix(0, 0)) {
			p.since = at
		}
		return encode(p, nil), nil
	}
	err = db.View(func(tx *storage.ReadTx) error {
		if strings.EqualFold(from, LastDocument) {
			return p.startAtEnd(tx, db.Store())
		}
		return p.startAfter(tx, db.Store(), from)
	})
	if err != nil {
		return "", err
	}
	return encode(p, nil), nil
}

// startAtEnd sets p to cover every version that this replica has.
func (p *position) startAtEnd(tx storage.Tx, store *bundle.Store) error {
	known, err := knownVector(tx, store)
	if err != nil {
		return err
	}
	p.cuts = []cut{{bound: known, coversDepartures: true}}
	tag, id := store.LastWriter()
	for _, e := range known {
		// For another replica, the closed etag is the etag up to which that replica has sent all
		// its rows here. If that replica becomes the owner, it can start there instead of scanning
		// its whole feed.
		if e.Tag != tag || e.DatabaseID != id {
			sent, err := store.ReplicaPosition(tx, e.DatabaseID)
			if err != nil {
				return err
			}
			e.Etag = min(sent.Own, sent.Relayed)
		}
		p.closedEtags = append(p.closedEtags, e)
	}
	p.closedEtags = withoutZeros(p.closedEtags)
	return nil
}

// startAfter sets p to cover the versions contained in the given change vector. This replica's
// entry is capped at its last etag, so that p covers none of its future writes. If the vector
// cannot be parsed, the *StartError includes the parse error only if the text starts like a change
// vector, with a tag and a colon.
func (p *position) startAfter(tx storage.Tx, store *bundle.Store, from string) error {
	bound, err := changevector.Parse(from)
	bound = bound.Local()
	if err != nil {
		if tag, _, ok := strings.Cut(from, ":"); !ok || len(tag) > changevector.TagBytesMax {
			err = nil
		}
		return &StartError{From: from, Cause: err}
	}
	last, err := store.LastEtag(tx)
	if err != nil {
		return err
	}
	tag, id := store.LastWriter()
	lowerEntry(bound, changevector.Entry{Tag: tag, Etag: last, DatabaseID: id})
	p.cuts = []cut{{bound: withoutZeros(bound), coversDepartures: true}}
	singleWriter, err := isSingleWriter(tx, store)
	if etag := p.cuts[0].bound.Etag(tag, id); singleWriter && etag > 0 {
		p.closedEtags = vector{}.With(tag, etag, id)
	}
	return err
}

// knownVector returns a vector such that the replica has every write in it, or a later version of
// the same item.
func knownVector(tx storage.Tx, store *bundle.Store) (vector, error) {
	known, err := store.KnownVector(tx)
	if err != nil {
		return nil, err
	}
	authored, err := store.AuthoredVector(tx)
	return changevector.Merge(known, authored), err
}

// isSingleWriter reports whether the change vector of every document and tombstone contains its
// local etag. That holds if nothing ever came from another replica or a cluster-wide transaction,
// and the files have always had the same ID.
func isSingleWriter(tx storage.Tx, store *bundle.Store) (bool, error) {
	authored, err := store.AuthoredVector(tx)
	tag, id := store.LastWriter()
	return err == nil && (len(authored) == 0 || len(authored) == 1 && authored.Etag(tag, id) > 0) && !store.HasReceived(tx), err
}
