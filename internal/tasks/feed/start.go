package feed

import (
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// Starting points besides change vectors and times.
const (
	BeginningOfTime = "BeginningOfTime"
	LastDocument    = "LastDocument"
)

// Start returns the position of a starting point:
//
//   - empty or BeginningOfTime: everything
//   - LastDocument: what this replica does not have yet
//   - a change vector: what it does not contain
//   - an ISO 8601 time or date: what was last modified then or later
//
// Each start needs a call of its own: replicas remember how far they have come since it. Errors: *StartError, and storage's.
func Start(db *database.DB, from string) (text string, err error) {
	if from == "" || strings.EqualFold(from, BeginningOfTime) {
		return "", nil
	}
	p := position{epoch: newEpoch()}
	if at, err := instant.ParseDate(from); err == nil {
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

func (p *position) startAtEnd(tx storage.Tx, store *bundle.Store) error {
	known, err := knownIn(tx, store)
	if err != nil {
		return err
	}
	p.cuts = []cut{{done: known, departures: true}}
	tag, id := store.Owner()
	for _, e := range known {
		if e.Tag != tag || e.DatabaseID != id { // up to where it has sent all, so that it need not look for that place
			sent, err := store.PositionOf(tx, e.DatabaseID)
			if err != nil {
				return err
			}
			e.Etag = min(sent.Own, sent.Relayed)
		}
		p.read = append(p.read, e)
	}
	p.read = withoutZeros(p.read)
	return nil
}

func (p *position) startAfter(tx storage.Tx, store *bundle.Store, from string) error {
	done, err := changevector.Parse(from)
	done = done.Local()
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
	tag, id := store.Owner()
	lower(done, changevector.Entry{Tag: tag, Etag: last, DatabaseID: id})
	p.cuts = []cut{{done: withoutZeros(done), departures: true}}
	plain, err := isPlain(tx, store)
	if etag := p.cuts[0].done.Etag(tag, id); plain && etag > 0 {
		p.read = vector{}.With(tag, etag, id)
	}
	return err
}

// knownIn returns a vector of whose writes the replica has all, or later versions.
func knownIn(tx storage.Tx, store *bundle.Store) (vector, error) {
	known, err := store.Known(tx)
	if err != nil {
		return nil, err
	}
	made, err := store.Made(tx)
	return changevector.Merge(known, made), err
}

// isPlain tells whether each document and tombstone has its own etag in its vector: nothing has ever come from another replica or a cluster-wide transaction, and the files
// have always had this ID.
func isPlain(tx storage.Tx, store *bundle.Store) (bool, error) {
	made, err := store.Made(tx)
	tag, id := store.Owner()
	return err == nil && (len(made) == 0 || len(made) == 1 && made.Etag(tag, id) > 0) && !store.HasReceived(tx), err
}
