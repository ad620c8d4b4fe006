package docapi

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// batchWait says for what a batch waits between its commit and its answer.
type batchWait struct {
	replicas replicaWait
	indexes  indexWait
}

// await waits for nodes, then for the indexes of this one. collections are those that were written; nil stands for all.
func (w *batchWait) await(r *web.Request, collections []string) error {
	if err := w.replicas.await(r); err != nil {
		return err
	}
	return w.indexes.await(r, collections)
}

// indexWait says for which indexes a batch waits between its commit and its answer.
type indexWait struct {
	most   time.Duration  // 0: for none
	throws bool           // it is an error when they take longer
	named  []*index.Index // nil: for those that follow what was written
}

// checkWaiting reads what a batch is to wait for between its commit and its answer. Wrong values are refused before anything is written, and
// so is what can never come: copies on more nodes than there are.
func (h *handler) checkWaiting(r *web.Request) (w batchWait, err error) {
	most, err1 := r.TimeSpanParam("waitForIndexesTimeout")
	throws, err2 := r.BoolParam("waitForIndexThrow")
	if err := cmp.Or(err1, err2); err != nil {
		return w, err
	}
	if w.replicas, err = h.readReplicaWait(r); err != nil {
		return w, err
	}
	w.indexes = indexWait{most: most, throws: throws || !r.Params.Has("waitForIndexThrow")}
	for _, name := range r.Params.All("waitForSpecificIndex") {
		if name == "" {
			continue
		}
		x, err := r.DB.Indexes().Index(name)
		if err != nil {
			return w, dbdef.MapMissingIndex(err)
		}
		w.indexes.named = append(w.indexes.named, x)
	}
	return w, nil
}

// await waits until indexes have what was written in these collections; nil stands for all.
func (w indexWait) await(r *web.Request, collections []string) error {
	if w.most == 0 {
		return nil
	}
	list := w.named
	if list == nil {
		list = r.DB.Indexes().Following(collections)
	}
	ctx, cancel := context.WithTimeout(r.HTTP.Context(), w.most)
	defer cancel()
	var late []string
	for _, x := range list {
		if x.Wait(ctx) != nil && ctx.Err() != nil { // one that has failed or was removed has nothing to wait for
			late = append(late, x.Name())
		}
	}
	if len(late) > 0 && w.throws {
		return &indexWaitError{names: late, most: w.most}
	}
	return nil
}

// writtenIn returns the collections in which commands have written; nil when not all can tell.
func writtenIn(commands []database.Command) []string {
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

// indexWaitError reports a batch that is committed, and indexes that have not taken it in in time.
type indexWaitError struct {
	names []string
	most  time.Duration
}

func (e *indexWaitError) Kind() fault.Kind { return fault.Timeout }

func (e *indexWaitError) Error() string {
	// Programs look for "could not verify that".
	return fmt.Sprintf("the batch was written, but could not verify that all indexes were updated within %v; stale indexes: %s", e.most, strings.Join(e.names, ", "))
}
