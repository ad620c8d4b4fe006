package docstore

import (
	"bytes"
	"iter"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// A document is in conflict when replicas have written it concurrently and the conflict has not
// been resolved yet. It is then in neither the documents table nor the tombstones table: all its
// versions are rows of the conflicts table. Its extensions stay in place. Put and Delete resolve
// the conflict, because their change vector includes the vectors of all versions.

// Version is one of the conflicting versions of a document. Its Etag is assigned when it is added
// to the conflict.
type Version = docrow.Version

// AddConflict adds a conflicting version from another replica. It uses v.Data, which must not point
// into a page, v.ChangeVector, v.LastModified, v.Flags, v.Origin, and for a delete v.Collection.
// The extensions are replicated separately. When a conflict starts, the local document or tombstone
// also becomes a version, with a new etag so that readers of the change feed notice.
//
// AddConflict returns false and writes nothing if there is no conflict, because one change vector
// includes the other or nothing is stored under the ID. The caller must then skip an older version
// or store a newer one.
func (s *Store) AddConflict(tx *storage.WriteTx, v Version) (bool, error) {
	w, added, err := s.startVersion(tx, &v)
	defer w.release()
	if err != nil {
		return false, err
	}
	version.Conflict(&w.change, &w.old, added)
	err = w.apply()
	return err == nil && w.change.Action != version.Skip, err
}

// startVersion starts a write that adds v, and returns v in the form in which it is stored.
func (s *Store) startVersion(tx *storage.WriteTx, v *Version) (*write, *version.Version, error) {
	in := IncomingVersion{
		ID: v.ID, ChangeVector: v.ChangeVector, At: v.LastModified,
		Origin: v.Origin, Flags: v.Flags, Collection: v.Collection,
	}
	if !v.Deleted {
		in.Data = v.Data
	}
	var incoming version.Incoming
	w, err := s.startIncoming(tx, &in, &incoming)
	return w, &incoming.Version, err
}

// setConflictAttachments stores the merged attachment list of a document in conflict. The list goes
// to the version that carries the extension lists, or else to the first version that is not a
// delete.
func (s *Store) setConflictAttachments(tx *storage.WriteTx, id string, attachments []byte) error {
	var mainVersion *table.Row
	for row, err := range s.conflicts.AscendPrefix(tx, "", docrow.KeyPrefix(id)) {
		if err != nil {
			return err
		}
		_, lists, _ := docrow.DecodeFlags(row.Field(fieldFlags))
		if hasLists := lists.Flags() != 0; hasLists || mainVersion == nil || len(mainVersion.Field(fieldData)) == 0 {
			if mainVersion = &row; hasLists {
				break
			}
		}
	}
	if mainVersion == nil {
		return nil
	}
	_, lists, _ := docrow.DecodeFlags(mainVersion.Field(fieldFlags))
	if bytes.Equal(lists.Attachments, attachments) {
		return nil
	}
	fields := make([][]byte, documentFields)
	for i := range fields {
		fields[i] = bytes.Clone(mainVersion.Field(i))
	}
	flags := docrow.AllFlags(fields[fieldFlags])
	_, lists, _ = docrow.DecodeFlags(fields[fieldFlags])
	lists.Attachments = attachments
	fields[fieldFlags] = docrow.WithOrigin(docrow.AppendFlags(nil, flags, lists), docrow.ReadOrigin(fields[fieldFlags]))
	return s.conflicts.Put(tx, fields)
}

func (s *Store) decodeVersions(tx storage.Tx, rows iter.Seq2[table.Row, error]) iter.Seq2[Version, error] {
	return func(yield func(Version, error) bool) {
		for row, err := range rows {
			var v Version
			if err == nil {
				v, err = s.decodeVersion(tx, &row)
			}
			if !yield(v, err) || err != nil {
				return
			}
		}
	}
}

func (s *Store) decodeVersion(tx storage.Tx, row *table.Row) (Version, error) {
	d, err := s.decodeDocument(tx, row, "")
	return Version{Document: d, Deleted: len(d.Data) == 0, Origin: docrow.ReadOrigin(row.Field(fieldFlags))}, err
}

// conflictVector returns the merged change vector of a document's conflicting versions, which a
// write that resolves the conflict replaces. It is empty if the document is not in conflict.
func (s *Store) conflictVector(tx storage.Tx, id string) ([]byte, error) {
	if _, ok := tx.Tree(conflictCountsTree); !ok || mutation.Is(mutation.MissConflict) { // the common case
		return nil, nil
	}
	var merged changevector.Vector
	for v, err := range s.Versions(tx, id) {
		var vector changevector.Vector
		if err == nil {
			vector, err = changevector.Parse(v.ChangeVector)
		}
		if err != nil {
			return nil, err
		}
		merged = changevector.Merge(merged, vector)
	}
	return merged.AppendText(nil), nil
}

// checkConflict returns an *InConflictError if the document is in conflict.
func (s *Store) checkConflict(tx storage.Tx, id string) error {
	if _, ok := tx.Tree(conflictCountsTree); !ok { // the common case
		return nil
	}
	n, err := tally.Load(tx, conflictCountsTree, appendFolded(nil, id))
	if err != nil || n == 0 {
		return err
	}
	conflictErr := &InConflictError{ID: id}
	var merged changevector.Vector
	for v, err := range s.Versions(tx, id) {
		var vector changevector.Vector
		if err == nil {
			vector, err = changevector.Parse(v.ChangeVector)
		}
		if err != nil {
			return err
		}
		merged = changevector.Merge(merged, vector)
		conflictErr.ID, conflictErr.LargestEtag = v.ID, v.Etag
	}
	conflictErr.ChangeVector = merged.String()
	return conflictErr
}
