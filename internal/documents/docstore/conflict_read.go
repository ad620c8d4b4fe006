package docstore

import (
	"iter"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// Versions yields the conflicting versions of a document in the order in which they were added. It
// yields nothing if the document is not in conflict. The sequence ends at the first error.
func (s *Store) Versions(tx storage.Tx, id string) iter.Seq2[Version, error] {
	return s.decodeVersions(tx, s.conflicts.AscendPrefix(tx, "", docrow.KeyPrefix(id)))
}

// VersionsSince yields all conflicting versions with etags above etag, oldest first. The sequence
// ends at the first error.
func (s *Store) VersionsSince(tx storage.Tx, etag int64) iter.Seq2[Version, error] {
	return s.decodeVersions(tx, s.conflicts.Ascend(tx, etagIndex, etagKey(nil, etag+1)))
}

// DocumentsInConflict yields the versions of each document in conflict, in ID order, starting after
// the given ID. The versions point into pages of tx. The sequence ends at the first error.
func (s *Store) DocumentsInConflict(tx storage.Tx, after string) iter.Seq2[[]Version, error] {
	from := append(docrow.KeyPrefix(after), 0xff) // sorts after all etags
	if after == "" {
		from = nil
	}
	return func(yield func([]Version, error) bool) {
		var versions []Version
		for v, err := range s.decodeVersions(tx, s.conflicts.Ascend(tx, "", from)) {
			if err != nil {
				yield(nil, err)
				return
			}
			if len(versions) > 0 && string(FoldCase(versions[0].ID)) != string(FoldCase(v.ID)) {
				if !yield(versions, nil) {
					return
				}
				versions = nil
			}
			versions = append(versions, v)
		}
		if len(versions) > 0 {
			yield(versions, nil)
		}
	}
}

// MainVersion returns the index of the version that represents a document in conflict where only
// one can be shown. That is the version with the extension lists, or else the first one that is not
// a delete. It returns -1 if all versions are deletes.
func MainVersion(versions []Version) int {
	found := -1
	for i := range versions {
		switch v := &versions[i]; {
		case v.Deleted:
		case v.Extensions.Flags() != 0:
			return i
		case found < 0:
			found = i
		}
	}
	return found
}

// ByID yields all documents in ID order, starting after the given ID. For a document in conflict it
// yields the main version. The sequence ends at the first error.
func (s *Store) ByID(tx storage.Tx, after string) iter.Seq2[Document, error] {
	documents := s.ByPrefix(tx, PrefixQuery{StartAfter: after})
	if s.conflicts.Count(tx) == 0 {
		return documents
	}
	return func(yield func(Document, error) bool) {
		next, stop := iter.Pull2(s.mainVersions(tx, after))
		defer stop()
		version, err, more := next()
		for d, docErr := range documents {
			for ; more && err == nil && docErr == nil && string(FoldCase(version.ID)) < string(FoldCase(d.ID)); version, err, more = next() {
				if !yield(version, nil) {
					return
				}
			}
			if docErr == nil && more {
				docErr = err
			}
			if !yield(d, docErr) || docErr != nil {
				return
			}
		}
		for ; more; version, err, more = next() {
			if !yield(version, err) {
				return
			}
		}
	}
}

func (s *Store) mainVersions(tx storage.Tx, after string) iter.Seq2[Document, error] {
	return func(yield func(Document, error) bool) {
		for versions, err := range s.DocumentsInConflict(tx, after) {
			if err != nil {
				yield(Document{}, err)
				return
			}
			if i := MainVersion(versions); i >= 0 && !yield(versions[i].Document, nil) {
				return
			}
		}
	}
}
