// Package indexwait makes a write wait until the indexes have processed it, if its request asks for that.
//
// Start at Read. The package has no state or locks, and its goroutines end before Wait.Await returns.
package indexwait

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// A Dialect holds what differs between the routes that can wait.
type Dialect struct {
	FailParam  string // the parameter that says whether a timeout is an error, which is the default
	IndexParam string // the parameter that lists the indexes
	Outcome    string // starts the error of a timeout, such as "the batch was written"
}

// A Wait specifies which indexes must catch up with a write. The zero value does not wait.
type Wait struct {
	indexes       *index.Set
	outcome       string
	timeout       time.Duration
	failOnTimeout bool
	named         []*index.Index // nil means the indexes that cover the written collections
}

// Read reads the parameter waitForIndexesTimeout, and those of d. The caller reads them before it
// writes, so that an invalid value changes nothing.
func Read(r *web.Request, d Dialect) (Wait, error) {
	timeout, err1 := r.TimeSpanParam("waitForIndexesTimeout")
	failOnTimeout, err2 := r.BoolParam(d.FailParam)
	if err := cmp.Or(err1, err2); err != nil {
		return Wait{}, err
	}
	w := Wait{
		indexes:       r.DB.Indexes(),
		outcome:       d.Outcome,
		timeout:       timeout,
		failOnTimeout: failOnTimeout || !r.Params.Has(d.FailParam),
	}
	for _, name := range r.Params.All(d.IndexParam) {
		if name == "" {
			continue
		}
		idx, err := w.indexes.Index(name)
		if err != nil {
			return Wait{}, dbdef.MapMissingIndex(err)
		}
		w.named = append(w.named, idx)
	}
	return w, nil
}

// Await waits until the indexes have processed the writes to collections; nil means all collections.
// If ctx is canceled first, Await returns its error.
func (w *Wait) Await(ctx context.Context, collections []string) error {
	if w.timeout == 0 {
		return nil
	}
	indexes := w.named
	if indexes == nil {
		indexes = w.indexes.ForCollections(collections)
	}
	stale := listStale(ctx, indexes, w.timeout)
	if len(stale) > 0 && errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	if len(stale) > 0 && w.failOnTimeout {
		return fault.Errorf(fault.Timeout, "%s, but could not verify that all indexes were updated within %v; stale indexes: %s",
			w.outcome, w.timeout, strings.Join(stale, ", "))
	}
	return nil
}

// listStale returns the names of the indexes that have not caught up within the timeout. It waits for all
// at once, so that one index cannot use up the time of the others.
func listStale(ctx context.Context, indexes []*index.Index, timeout time.Duration) []string {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	names := make([]string, len(indexes))
	var waits sync.WaitGroup
	for i, idx := range indexes {
		waits.Go(func() {
			// An index that has failed or was removed does not count as stale.
			if idx.Wait(ctx) != nil && ctx.Err() != nil {
				names[i] = idx.Name()
			}
		})
	}
	waits.Wait()
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}
