package clustertx

import (
	"bytes"
	"context"
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// planVersions makes the version of each write on this node, so that the replicas only merge it.
func planVersions(ctx context.Context, tx *storage.ReadTx, store *bundle.Store, writes []values.DocumentWrite) error {
	planner := docstore.NewClusterPlanner(store.Documents(), tx)
	for i := range writes {
		if err := planVersion(ctx, store, planner, &writes[i]); err != nil {
			return err
		}
		tx.ReleasePages()
	}
	return nil
}

func planVersion(ctx context.Context, store *bundle.Store, planner *docstore.ClusterPlanner, w *values.DocumentWrite) (err error) {
	write := docstore.ClusterWrite{ID: w.ID, SaveBefore: w.SaveBefore}
	if w.Document != nil {
		if write.Data, err = jsondoc.Parse(w.Document); err != nil {
			return err
		}
		if write.Verdict, err = store.Validate(ctx, w.ID, write.Data); err != nil {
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
