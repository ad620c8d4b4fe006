package bundle

import (
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// ApplyClusterWrite applies a committed cluster-wide write to a document and its extensions.
func (s *Store) ApplyClusterWrite(tx *storage.WriteTx, in *docstore.ClusterWrite) error {
	if err := s.Store.ApplyClusterWrite(tx, in, clusterMerger{s}); err != nil || in.Version == nil || in.Data == nil {
		return err
	}
	return s.SyncExtensionLists(tx, in.ID)
}

// clusterMerger merges a cluster-wide write as Store.Apply merges a version from another replica.
type clusterMerger struct{ store *Store }

func (m clusterMerger) MergeVersion(tx *storage.WriteTx, in docstore.IncomingVersion) error {
	return m.store.applyVersion(tx, in, nil, nil)
}

func (m clusterMerger) HasContents(tx storage.Tx, list []byte) (bool, error) {
	attachments, err := attachment.ParseList(list)
	if err != nil {
		return false, err
	}
	for _, a := range attachments {
		if has, err := m.store.HasContent(tx, a.Hash); !has {
			return false, err
		}
	}
	return true, nil
}
