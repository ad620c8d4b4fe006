package docapi

import (
	"slices"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/indexwait"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// batchWait specifies what a batch waits for between its commit and its response.
type batchWait struct {
	replicas replicaWait
	indexes  indexwait.Wait
}

// await waits for replication, and then for the indexes on this node. collections lists the
// collections that the batch wrote; nil means all.
func (w *batchWait) await(r *web.Request, collections []string) error {
	if err := w.replicas.await(r); err != nil {
		return err
	}
	return w.indexes.Await(r.HTTP.Context(), collections)
}

// readBatchWait reads the parameters that make a batch wait for replicas and indexes. It runs
// before anything is written, so that invalid values and impossible requests, such as more replicas
// than exist, are rejected up front.
func (h *handler) readBatchWait(r *web.Request) (w batchWait, err error) {
	if w.replicas, err = h.readReplicaWait(r); err != nil {
		return w, err
	}
	w.indexes, err = indexwait.Read(r, indexwait.Dialect{
		FailParam: "waitForIndexThrow", IndexParam: "waitForSpecificIndex", Outcome: "the batch was written",
	})
	return w, err
}

// writtenCollections returns the collections that commands wrote to. It returns nil, meaning
// unknown, if any command is not a put.
func writtenCollections(commands []database.Command) []string {
	collections := []string{}
	for _, cmd := range commands {
		put, ok := cmd.(*database.Put)
		if !ok {
			return nil
		}
		if !slices.Contains(collections, put.Out.Collection) {
			collections = append(collections, put.Out.Collection)
		}
	}
	return collections
}
