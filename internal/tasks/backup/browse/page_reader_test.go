package browse_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

// gatedTarget blocks the next Get once armed is set, until it receives the result from release.
type gatedTarget struct {
	objstore.Target
	armed   atomic.Bool
	release chan error
	gets    atomic.Int32
}

func (g *gatedTarget) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	g.gets.Add(1)
	if g.armed.Swap(false) {
		if err := <-g.release; err != nil {
			return nil, err
		}
	}
	return g.Target.Get(ctx, name, from, length)
}

// A request that hangs delays only the readers that need its pages, and they share that request.
func TestBackup_ReadsWhileAnotherReadWaitsForTarget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := backuptest.Open(t, memfs.New(memfs.WithoutCrashTracking()), "Shop")
		for i := range 600 {
			var text string
			for range 200 {
				text += rand.Text()
			}
			doc, err := jsondoc.Parse([]byte(`{"Text":"` + text + `"}`))
			must(t, err)
			must(t, db.Do(t.Context(), &database.Put{In: docstore.Put{ID: fmt.Sprint("d/", i), Data: doc}}))
		}
		must(t, db.Env().Flush())
		target := targettest.New()
		takeSnapshot(t, db, target, nil, func() {})
		options := newestPointOptions(t, target, nil)
		gate := &gatedTarget{Target: target, release: make(chan error)}
		options.Target = gate
		b := openBackup(t, options)
		read := func(i int) error {
			return b.View(func(tx *storage.ReadTx) error {
				_, found, err := b.Store().Get(tx, fmt.Sprint("d/", i))
				if err == nil && !found {
					return errors.New("the document is missing")
				}
				return err
			})
		}
		// Reading from the end keeps read-ahead away from the first documents.
		for i := 599; i > 400; i-- {
			must(t, read(i))
		}

		gate.armed.Store(true)
		before := gate.gets.Load()
		var readers sync.WaitGroup
		for range 3 {
			readers.Go(func() {
				if err := read(200); err != nil {
					t.Error(err)
				}
			})
		}
		synctest.Wait()
		if got := gate.gets.Load() - before; got != 1 {
			t.Errorf("three readers of one document sent %d requests, want 1", got)
		}
		if err := read(599); err != nil {
			t.Error(err)
		}
		gate.release <- nil
		readers.Wait()
	})
}
