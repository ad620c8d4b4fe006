package docapi

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// batchWait specifies what a batch waits for between its commit and its response.
type batchWait struct {
	replicas replicaWait
	indexes  indexWait
}

// await waits for replication, and then for the indexes on this node. collections lists the
// collections that the batch wrote; nil means all.
func (w *batchWait) await(r *web.Request, collections []string) error {
	if err := w.replicas.await(r); err != nil {
		return err
	}
	return w.indexes.await(r, collections)
}

// indexWait specifies which indexes must catch up with a batch before the response is sent.
type indexWait struct {
	timeout       time.Duration  // 0 means do not wait
	failOnTimeout bool           // whether a timeout is an error
	named         []*index.Index // nil means the indexes that cover the written collections
}

// readBatchWait reads the parameters that make a batch wait for replicas and indexes. It runs
// before anything is written, so that invalid values and impossible requests, such as more replicas
// than exist, are rejected up front.
func (h *handler) readBatchWait(r *web.Request) (w batchWait, err error) {
	timeout, err1 := r.TimeSpanParam("waitForIndexesTimeout")
	failOnTimeout, err2 := r.BoolParam("waitForIndexThrow")
	if err := cmp.Or(err1, err2); err != nil {
		return w, err
	}
	if w.replicas, err = h.readReplicaWait(r); err != nil {
		return w, err
	}
	w.indexes = indexWait{timeout: timeout, failOnTimeout: failOnTimeout || !r.Params.Has("waitForIndexThrow")}
	for _, name := range r.Params.All("waitForSpecificIndex") {
		if name == "" {
			continue
		}
		idx, err := r.DB.Indexes().Index(name)
		if err != nil {
			return w, dbdef.MapMissingIndex(err)
		}
		w.indexes.named = append(w.indexes.named, idx)
	}
	return w, nil
}

// await waits until the indexes have processed the writes to collections; nil means all
// collections.
func (w indexWait) await(r *web.Request, collections []string) error {
	if w.timeout == 0 {
		return nil
	}
	indexes := w.named
	if indexes == nil {
		indexes = r.DB.Indexes().ForCollections(collections)
	}
	ctx, cancel := context.WithTimeout(r.HTTP.Context(), w.timeout)
	defer cancel()
	var stale []string
	for _, idx := range indexes {
		// An index that has failed or was removed does not count as stale.
		if idx.Wait(ctx) != nil && ctx.Err() != nil {
			stale = append(stale, idx.Name())
		}
	}
	if len(stale) > 0 && w.failOnTimeout {
		return fault.Errorf(fault.Timeout,
			"the batch was written, but could not verify that all indexes were updated within %v; stale indexes: %s",
			w.timeout, strings.Join(stale, ", "))
	}
	return nil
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
