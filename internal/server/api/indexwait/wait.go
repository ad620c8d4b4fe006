// Package indexwait makes a write wait until the indexes have processed it, if its request asks for that.
//
// Start at Read. The package has no state, goroutines or locks.
package indexwait

import (
	"cmp"
	"context"
	"strings"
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
func (w *Wait) Await(ctx context.Context, collections []string) error {
	if w.timeout == 0 {
		return nil
	}
	indexes := w.named
	if indexes == nil {
		indexes = w.indexes.ForCollections(collections)
	}
	ctx, cancel := context.WithTimeout(ctx, w.timeout)
	defer cancel()
	var stale []string
	for _, idx := range indexes {
		// An index that has failed or was removed does not count as stale.
		if idx.Wait(ctx) != nil && ctx.Err() != nil {
			stale = append(stale, idx.Name())
		}
	}
	if len(stale) > 0 && w.failOnTimeout {
		return fault.Errorf(fault.Timeout, "%s, but could not verify that all indexes were updated within %v; stale indexes: %s",
			w.outcome, w.timeout, strings.Join(stale, ", "))
	}
	return nil
}
