package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/index"
)

// batchWait says for what a batch waits between its commit and its answer.
type batchWait struct {
	replicas replicaWait
	indexes  indexWait
}

// await waits for nodes, then for the indexes of this one. collections are those that were written; nil stands for all.
func (w *batchWait) await(r *request, collections []string) error {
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
func (h *handler) checkWaiting(r *request) (w batchWait, err error) {
	most, err1 := r.timeSpanParam("waitForIndexesTimeout")
	throws, err2 := r.boolParam("waitForIndexThrow")
	if err := cmp.Or(err1, err2); err != nil {
		return w, err
	}
	if w.replicas, err = h.readReplicaWait(r); err != nil {
		return w, err
	}
	w.indexes = indexWait{most: most, throws: throws || !r.params.has("waitForIndexThrow")}
	for _, name := range r.params.all("waitForSpecificIndex") {
		if name == "" {
			continue
		}
		x, err := r.db.Indexes().Index(name)
		if err != nil {
			return w, asked(err)
		}
		w.indexes.named = append(w.indexes.named, x)
	}
	return w, nil
}

// await waits until indexes have what was written in these collections; nil stands for all.
func (w indexWait) await(r *request, collections []string) error {
	if w.most == 0 {
		return nil
	}
	list := w.named
	if list == nil {
		list = r.db.Indexes().Following(collections)
	}
	ctx, cancel := context.WithTimeout(r.http.Context(), w.most)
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

// timeSpanParam reads a length of time as clients write it, [d.]hh:mm:ss[.fffffff]; 0 when it is absent or empty.
func (r *request) timeSpanParam(name string) (time.Duration, error) {
	text := r.params.get(name)
	span, ok := parseOptionalSpan(text)
	if !ok {
		return 0, &invalidError{what: "parameter " + name, value: text, want: "a time span such as 00:00:30"}
	}
	return span, nil
}

// parseOptionalSpan is timespan.Parse, but also reads an empty string and short forms such as "0"
// as zero.
func parseOptionalSpan(text string) (time.Duration, bool) {
	span, ok := timespan.Parse(text)
	return span, ok || strings.Trim(text, "0:.") == ""
}
