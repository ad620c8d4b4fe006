package clustertx

import (
	"bytes"
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// planVersions makes the version of each write on this node, so that the replicas only merge it.
func planVersions(tx *storage.ReadTx, store *docstore.Store, writes []values.DocumentWrite) error {
	planner := docstore.NewClusterPlanner(store, tx)
	for i := range writes {
		if err := planVersion(planner, &writes[i]); err != nil {
			return err
		}
		tx.ReleasePages()
	}
	return nil
}

func planVersion(planner *docstore.ClusterPlanner, w *values.DocumentWrite) (err error) {
	write := docstore.ClusterWrite{ID: w.ID, SaveBefore: w.SaveBefore}
	if w.Document != nil {
		if write.Data, err = jsondoc.Parse(w.Document); err != nil {
			return err
		}
	}
	if err := planner.Plan(&write); err != nil {
		return err
	}
	if write.Data != nil && !bytes.Equal(w.Document, write.Data.Text()) {
		w.Document = bytes.Clone(write.Data.Text())
	}
	w.Version, err = json.Marshal(write.Version)
	return err
}
