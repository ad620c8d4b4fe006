package index

import (
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// BuildProgress tells how far an index has come in its first build.
type BuildProgress struct {
	Index              string
	Indexed, Documents int64
	IsStopped          bool // the index is paused or disabled
	// IsUsable reports that the index has about as many documents as the source, and can be searched. That
	// is the case if it was built before the database was opened.
	IsUsable bool
}

// String describes the progress as a clause for a message.
func (p BuildProgress) String() string {
	text := fmt.Sprintf("index %q is not built yet: it has processed %d of %d documents", p.Index, p.Indexed, p.Documents)
	if p.IsStopped {
		text += ", and is paused or disabled"
	}
	return text
}

// BuildProgress returns the progress of an index whose initial build is not done.
func (x *Index) BuildProgress() (BuildProgress, error) {
	x.mu.Lock()
	p := BuildProgress{Index: x.Name(), IsStopped: x.paused || x.spec.Load().disabled()}
	if x.progress != nil {
		p.Indexed, p.IsUsable = x.progress.maps.attempts, !x.progress.isBulkBuild
	}
	x.mu.Unlock()
	err := x.set.opts.Documents.View(func(tx *storage.ReadTx) error {
		for _, collection := range x.Collections() {
			documents, err := x.countDocuments(tx, collection)
			if err != nil {
				return err
			}
			p.Documents += documents
		}
		return nil
	})
	p.IsUsable = p.IsUsable && p.Indexed >= p.Documents
	p.Indexed = min(p.Indexed, p.Documents) // A document is counted each time that it changes.
	return p, err
}

func (x *Index) countDocuments(tx storage.Tx, collection string) (int64, error) {
	if collection == "" {
		stats, err := x.set.store.Stats(tx)
		return stats.Documents, err
	}
	documents, _, err := x.set.store.CollectionState(tx, collection)
	return documents, err
}

// Collections returns the collections that the maps run on, in lower case, where "" means all documents.
func (x *Index) Collections() (names []string) {
	for _, s := range x.program.sources {
		if !slices.Contains(names, s.Collection) {
			names = append(names, s.Collection)
		}
	}
	return names
}

// Age returns the time since the index was opened.
func (x *Index) Age() time.Duration { return x.set.opts.Now().Sub(time.Unix(0, x.openedAt)) }

// Archived returns which documents the index covers.
func (x *Index) Archived() docstore.ArchivedBehavior { return x.program.archived }

// AutoArchived returns which documents a new auto-index covers.
func (s *Set) AutoArchived() docstore.ArchivedBehavior { return s.opts.Defaults.AutoArchived }

// Index returns the index of which sn is a snapshot.
func (sn *Snapshot) Index() *Index { return sn.index }

// HasField reports whether the entries have, or can have, a field with the given name.
func (x *Index) HasField(name string) (bool, error) {
	if slices.Contains(x.program.fields, name) || x.env == nil {
		return x.env != nil, nil
	}
	sn, err := x.openSnapshot()
	if err != nil {
		return false, err
	}
	defer sn.Close()
	f, err := sn.Reader.Field(name)
	return f != nil, err
}
