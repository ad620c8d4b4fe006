package transform_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// stallingContext blocks for a second whenever a script checks for cancellation, until the given time.
type stallingContext struct {
	context.Context //nolint:containedctx // the type is itself a context
	until           time.Time
}

func (c stallingContext) Err() error {
	if time.Now().Before(c.until) {
		<-time.After(time.Second)
	}
	return c.Context.Err()
}

func TestApply_SendsRowsOnceAfterTimeout(t *testing.T) {
	db := newSourceDB(t)
	task := db.newTask(ravenDef, ordersTransform(`loadToFirst({N: 1}); for (let i = 0; i < 20000; i++) String(i); loadToLast({N: 2})`))
	text := []byte(`{"@metadata":{"@id":"orders/1"}}`)
	must(t, db.View(func(tx *storage.ReadTx) error {
		want, err := task.ApplyDocument(t.Context(), db.DB, tx, text, false)
		must(t, err)
		synctest.Test(t, func(t *testing.T) {
			// The stalls outlast the first run, whose limit is 10 seconds.
			ctx := stallingContext{Context: t.Context(), until: time.Now().Add(15 * time.Second)}
			got, err := task.ApplyDocument(ctx, db.DB, tx, text, false)
			must(t, err)
			if describe(&got.Change) != describe(&want.Change) || got.Bytes != want.Bytes {
				t.Errorf("got %s with %d bytes, want %s with %d", describe(&got.Change), got.Bytes, describe(&want.Change), want.Bytes)
			}
		})
		return nil
	}))
}
