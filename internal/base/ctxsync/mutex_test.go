package ctxsync_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
)

func TestMutex_WaitersGiveUpAndLetVirtualTimeAdvance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu ctxsync.Mutex
		start := time.Now()
		mu.Lock()
		time.AfterFunc(time.Hour, mu.Unlock)

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := mu.LockContext(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("LockContext = %v, want a timeout", err)
		}
		mu.Lock()
		if got := time.Since(start); got != time.Hour {
			t.Errorf("Lock returned after %v, want 1h", got)
		}
		if mu.TryLock() {
			t.Error("TryLock locked a locked Mutex")
		}
	})
}
