package backups

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/backup/browse"
)

func doNothing(*database.DB) error { return nil }

func TestRestoreReads_RunConcurrentlyUntilClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cleaned atomic.Bool
		reads := newRestoreReads(t.Context(), func(context.Context) (*browse.Backup, func(), error) {
			return &browse.Backup{}, func() { cleaned.Store(true) }, nil
		})
		release := make(chan error)
		go func() { _ = reads.view(t.Context(), func(*database.DB) error { return <-release }) }()
		synctest.Wait()
		if err := reads.view(t.Context(), doNothing); err != nil {
			t.Errorf("second reader: %v", err)
		}

		go reads.close()
		synctest.Wait()
		if cleaned.Load() {
			t.Error("the restore point was closed during a read")
		}
		release <- nil
		synctest.Wait()
		if err := reads.view(t.Context(), doNothing); !errors.Is(err, context.Canceled) || !cleaned.Load() {
			t.Errorf("after close: error = %v, cleaned = %t; want context.Canceled and true", err, cleaned.Load())
		}
	})
}

func TestRestoreReads_ShareOpenAndRetryAfterFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opened := make(chan error)
		reads := newRestoreReads(t.Context(), func(context.Context) (*browse.Backup, func(), error) {
			return &browse.Backup{}, func() {}, <-opened
		})
		defer reads.close()
		for _, want := range []error{errors.New("the target is down"), nil} {
			results := make(chan error, 3)
			for range cap(results) {
				go func() { results <- reads.view(t.Context(), doNothing) }()
			}
			synctest.Wait()
			opened <- want
			for range cap(results) {
				if err := <-results; !errors.Is(err, want) {
					t.Errorf("error = %v, want %v", err, want)
				}
			}
		}
	})
}
