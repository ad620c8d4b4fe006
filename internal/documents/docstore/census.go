package docstore

import (
	"bytes"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// If a replica was disconnected for so long that the others have purged tombstones, it cannot learn
// of those deletes from the change feed. Instead it takes a census: it compares its IDs with
// another replica's. A document whose writes are all settled, but which the other replica lacks,
// was deleted.

// IDs returns up to limit lower-case IDs that sort after the given one, including documents in
// conflict. It also reports whether more remain.
func (s *Store) IDs(tx storage.Tx, after string, limit int) (ids []string, more bool, err error) {
	from := append([]byte(after), 0)
	pins := storage.NewScanPins(tx)
	for row, err := range s.documents.Ascend(tx, "", from) {
		if err != nil {
			return nil, false, err
		}
		if len(ids) > 0 && pins.Full() {
			limit = len(ids)
		}
		if ids = append(ids, string(row.Field(fieldKey))); len(ids) > limit {
			break
		}
	}
	if tree, ok := tx.Tree(conflictCountsTree); ok {
		c, stored := tree.Cursor(), len(ids)
		for ok := c.Seek(from); ok && len(ids)-stored <= limit; ok = c.Next() {
			ids = append(ids, string(c.Key()))
		}
		if c.Err() != nil {
			return nil, false, c.Err()
		}
		slices.Sort(ids)
	}
	return ids[:min(len(ids), limit)], len(ids) > limit, nil
}

// ChangeVectors returns the change vectors of the documents with the given lower-case IDs. The
// vector of a document that is missing or in conflict is empty.
func (s *Store) ChangeVectors(tx storage.Tx, ids []string) ([]string, error) {
	vectors := make([]string, len(ids))
	for i, id := range ids {
		row, ok, err := s.documents.Get(tx, []byte(id))
		if err != nil {
			return nil, err
		}
		if ok {
			vectors[i] = string(row.Field(fieldVector))
		}
	}
	return vectors, nil
}

// OutdatedDocument is a local document that was deleted on another replica.
type OutdatedDocument struct {
	ID, Collection string
	LastModified   time.Time // the time of the version's Origin; later writes by the server do not count
	Vector         changevector.Vector
	Recreated      bool // the other replica has a new document with this ID
}

// FindOutdated returns the fully settled documents missing from ids, another replica's sorted IDs.
// It examines the IDs in the range (after, upto], until it has found outdatedMax documents. An empty
// upto means no upper bound.
//
// It also returns settled documents that the other replica has created again. vectors holds that
// replica's change vectors in the order of ids, and may be empty.
func (s *Store) FindOutdated(
	tx storage.Tx, after, upto string, ids, vectors []string, settled changevector.Vector,
) (outdated []OutdatedDocument, err error) {
	known, err := s.KnownVector(tx)
	if err != nil {
		return nil, err
	}
	for row, err := range s.documents.Ascend(tx, "", append([]byte(after), 0)) {
		if err != nil {
			return nil, err
		}
		key := row.Field(fieldKey)
		if len(outdated) == outdatedMax || upto != "" && bytes.Compare(key, []byte(upto)) > 0 {
			break
		}
		if docrow.HasAnyFlag(row.Field(fieldFlags), FromIndex) {
			continue // Index output is not replicated, and only this replica's index deletes it.
		}
		i, listed := slices.BinarySearch(ids, string(key))
		if listed && (i >= len(vectors) || vectors[i] == string(row.Field(fieldVector))) {
			continue
		}
		vector, err := changevector.Parse(string(row.Field(fieldVector)))
		if err != nil {
			return nil, err
		}
		stored := version.Version{Vector: row.Field(fieldVector), Ticks: docrow.Ticks(&row), Origin: docrow.ReadOrigin(row.Field(fieldFlags))}
		origin := stored.EffectiveOrigin()
		deleted := !listed && changevector.ContainsLocalWrites(settled, version.LocalOrigin(origin, vector))
		if deleted || listed && changevector.ContainsLocalWrites(settled, vector) && isRecreated(vector, vectors[i], known) {
			outdated = append(outdated, OutdatedDocument{
				ID: string(row.Field(fieldID)), Collection: string(row.Field(fieldCollection)),
				LastModified: ticksToTime(origin.Ticks), Vector: vector, Recreated: listed,
			})
		}
	}
	return outdated, nil
}

// isRecreated reports whether the other replica's document, which has remoteVector, is a new one.
// That replica once had localVector, so a later version of the same document would descend from
// that vector. The result is false if this replica's known vector includes remoteVector, because
// the other replica would then not send its document to replace the deleted local one.
func isRecreated(localVector changevector.Vector, remoteVector string, known changevector.Vector) bool {
	vector, err := changevector.Parse(remoteVector)
	if err != nil || changevector.ContainsLocalWrites(known, vector) {
		return false
	}
	order, _ := changevector.CompareStates(vector, localVector)
	return order == changevector.Conflict
}
