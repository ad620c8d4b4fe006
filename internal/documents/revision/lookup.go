package revision

import (
	"bytes"
	"iter"
	"math"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// A change vector usually identifies one revision of a document. The exception is a cluster-wide
// write that changes the document's collection. It creates a pair of revisions with the same vector
// and time: a delete revision in the old collection, followed by a put revision in the new one.
// Every lookup by change vector must therefore state which type of revision it needs.

// Types selects put revisions, delete revisions, or both.
type Types uint8

// The types of revisions.
const (
	Puts Types = 1 << iota
	Deletes
	AllTypes = Puts | Deletes
)

func typeOf(flags docrow.Flags) Types {
	if flags&docrow.DeleteRevision != 0 {
		return Deletes
	}
	return Puts
}

func (t Types) match(row *table.Row) bool { return t&typeOf(flagsOf(row)) != 0 }

// findPartner returns the other revision of a pair.
func (s *Store) findPartner(tx storage.Tx, row *table.Row) (*table.Row, bool, error) {
	return s.Find(tx, row.Field(docrow.FieldKey), row.Field(docrow.FieldVector), AllTypes&^typeOf(flagsOf(row)))
}

// rowsWithVector yields the revisions with exactly the given change vector whose keys start with
// prefix. The documents of one cluster-wide transaction can share a vector.
func (s *Store) rowsWithVector(tx storage.Tx, prefix, vector []byte) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		for row, err := range checkedRows(s.revisions.AscendPrefix(tx, vectorIndex, vector), nil) {
			if err != nil {
				yield(row, err)
				return
			}
			isMatch := bytes.HasPrefix(row.Field(docrow.FieldKey), prefix) && bytes.Equal(row.Field(docrow.FieldVector), vector)
			if isMatch && !yield(row, nil) {
				return
			}
		}
	}
}

// Find returns a document's revision of the version with the given change vector.
func (s *Store) Find(tx storage.Tx, prefix, vector []byte, types Types) (*table.Row, bool, error) {
	for row, err := range s.rowsWithVector(tx, prefix, vector) {
		if err != nil || types.match(&row) {
			return &row, err == nil, err
		}
	}
	if s.documents.Config().HasExternalPeers || changevector.IsReceived(vector) {
		return s.findByVersion(tx, prefix, vector, types)
	}
	return nil, false, nil
}

// findByVersion is like Find, but matches a revision with the same writes under a different change
// vector text. That happens when the stored or the requested revision came from outside the group.
func (s *Store) findByVersion(tx storage.Tx, prefix, text []byte, types Types) (*table.Row, bool, error) {
	vector, err := changevector.Parse(string(text))
	if err != nil {
		return nil, false, err
	}
	known, err := s.documents.KnownVector(tx)
	if err != nil {
		return nil, false, err
	}
	writes := vector.Version()
	if vector.Local().Version().Sum() > 0 || len(changevector.Intersect(writes, known.Version())) > 0 {
		return s.findRecent(tx, prefix, writes, types)
	}
	if len(writes) == 0 {
		return nil, false, nil
	}
	// If the version has no writes of this group, the stored change vector starts with its text.
	start := writes.AppendText(nil)
	for row, err := range s.revisions.AscendPrefix(tx, vectorIndex, start[:min(len(start), table.IntactPrefixBytes)]) {
		if err != nil {
			return nil, false, err
		}
		isCandidate := bytes.Equal(row.Field(docrow.FieldKey), prefix) && types.match(&row)
		if isCandidate && changevector.HaveSameWrites(row.Field(docrow.FieldVector), text) {
			return &row, true, nil
		}
	}
	return nil, false, nil
}

// findRecent searches a document's revisions for a version, from the last one stored backward. It
// gives up after passing olderRevisionsMax revisions of earlier versions.
func (s *Store) findRecent(tx storage.Tx, prefix []byte, writes changevector.Vector, types Types) (*table.Row, bool, error) {
	older := 0
	for row, err := range s.lastStoredRows(tx, prefix, math.MaxInt64) {
		if err != nil || older == olderRevisionsMax {
			return nil, false, err
		}
		order := changevector.Compare(vectorOf(&row).Version(), writes)
		if order == changevector.Equal && types.match(&row) {
			return &row, true, nil
		}
		if order == changevector.Before {
			older++
		}
	}
	return nil, false, nil
}

// HasCurrent reports whether a stored document, which has the given etag and change vector, has a
// revision.
func (s *Store) HasCurrent(tx storage.Tx, id string, etag int64, vector []byte) (bool, error) {
	// The document's own write stores the revision under the next etag.
	var buf [128]byte // Longer keys are allocated on the heap.
	row, found, err := s.revisions.Get(tx, appendEtag(append(docrow.AppendFolded(buf[:0], id), 0), etag+1))
	if err != nil || found && bytes.Equal(row.Field(docrow.FieldVector), vector) && !isDelete(&row) {
		return found, err
	}
	return s.hasVersion(tx, docrow.KeyPrefix(id), vector, Puts)
}

// hasVersion is like Find, but also finds a revision that was restored under an alias.
func (s *Store) hasVersion(tx storage.Tx, prefix, vector []byte, types Types) (bool, error) {
	if count, err := tally.Load(tx, countsTree, lowerID(prefix)); count == 0 || err != nil {
		return false, err
	}
	if _, found, err := s.Find(tx, prefix, vector, types); found || err != nil {
		return found, err
	}
	if found, err := s.hasAliasOfRemoved(tx, prefix, vector, types); found || err != nil {
		return found, err
	}
	// The records may have been purged, or not have arrived yet. An alias has the same etags, and
	// computing aliases is slow, so this test comes first.
	sum := parseVector(vector).Version().Sum()
	newest, found, err := first(s.ordered(tx, prefix, newestFirst))
	if !found || !types.match(&newest.Row) || vectorOf(&newest.Row).Version().Sum() != sum {
		return false, err
	}
	for alias := range withAliases(vector) {
		if changevector.HaveSameWrites(alias, newest.Field(docrow.FieldVector)) {
			return true, nil
		}
	}
	return false, nil
}

// hasAliasOfRemoved reports whether a revision is stored under an alias that RestorableVector could
// return. Storing the version again would give two revisions the same change vector.
func (s *Store) hasAliasOfRemoved(tx storage.Tx, prefix, vector []byte, types Types) (bool, error) {
	for removed := range withAliases(vector) {
		// With the earliest time and key, every record that includes the writes covers the revision.
		if records, err := s.coveringRecords(tx, prefix, &Revision{Vector: removed}); len(records) == 0 || err != nil {
			return false, err
		}
		if _, found, err := s.Find(tx, prefix, aliasOf(removed), types); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// withAliases yields a change vector, and the aliases that its revision gets if it is removed and
// restored; see History.avoidRemovals.
func withAliases(vector []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for i := 0; i < aliasesMax && len(vector) > 0 && yield(vector); i++ {
			vector = aliasOf(vector)
		}
	}
}

func aliasOf(vector []byte) []byte { return parseVector(vector).Alias().AppendText(nil) }
