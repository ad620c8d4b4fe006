package docstore

import (
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// This file handles versions from databases outside the group (docs/internals/adr/0101). The
// version of a change vector is its writes, in a form that is the same in every group
// (Vector.Version).

// VectorForVersion returns the change vector of a document or its tombstone, if it contains the
// same writes as version.
func (s *Store) VectorForVersion(tx storage.Tx, id string, version changevector.Vector) (v changevector.Vector, ok bool, err error) {
	for _, t := range [...]*table.Table{s.documents, s.tombstones} {
		row, exists, err := t.Get(tx, appendFolded(nil, id))
		if err == nil && exists {
			v, err = changevector.Parse(string(row.Field(fieldVector)))
		}
		if err != nil || exists {
			return v, err == nil && changevector.CompareVersions(v, version) == changevector.Equal, err
		}
	}
	return nil, false, nil
}

// WithoutSchedules returns data without its @expires and @refresh metadata.
func WithoutSchedules(data jsondoc.Doc) (_ jsondoc.Doc, err error) {
	for _, name := range [...]string{"@expires", "@refresh"} {
		for err == nil {
			metadata, _ := data.Root().Field("@metadata")
			if _, has := metadata.Field(name); !has {
				break
			}
			data, err = jsondoc.Remove(data, []string{"@metadata", name})
		}
	}
	return data, err
}
