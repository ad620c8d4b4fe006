package objstore_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

func TestRetry_StopsAfterLastAttemptCancellationOrRefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		memory, start := targettest.New(), time.Now()
		// nesting does not multiply the attempts
		target := objstore.Retry(objstore.Retry(memory, objstore.Backoff{}), objstore.Backoff{})
		memory.SetFaults(targettest.InjectFrom(0, targettest.FailBefore))
		wantError[*objstore.UnavailableError](t, target.Remove(t.Context(), "a"), "after 6 attempts", "connection was lost")
		if took := time.Since(start); len(memory.Calls()) != 6 || took < 11*time.Second || took > 16*time.Second {
			t.Errorf("Remove made %d calls in %v, want 6 in 11 to 16 s", len(memory.Calls()), took)
		}

		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if err := target.Remove(ctx, "a"); !errors.Is(err, context.DeadlineExceeded) || len(memory.Calls()) != 7 {
			t.Errorf("after the deadline: %d calls in total, error %v; want 7 and context.DeadlineExceeded", len(memory.Calls()), err)
		}

		memory.SetFaults(targettest.InjectFrom(0, targettest.Refuse))
		if wantError[*objstore.RefusedError](t, target.Remove(t.Context(), "a")); len(memory.Calls()) != 8 {
			t.Error("a refused call was retried")
		}
	})
}

func TestRetry_ResumesDownload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		memory, data := targettest.New(), targettest.Random(1, 1<<16)
		memory.SetFile("a", data)
		// The download fails 12 times, which exceeds the 6 attempts, but it makes progress each
		// time.
		memory.SetFaults(func(c targettest.Call) targettest.Fault {
			return map[bool]targettest.Fault{true: targettest.FailAfter}[c.Index < 12]
		})
		r, err := objstore.Retry(memory, objstore.Backoff{}).Get(t.Context(), "a", 100, 60000)
		must(t, err)
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, data[100:60100]) {
			t.Errorf("read %d bytes, error %v; want the 60000 bytes at offset 100", len(got), err)
		}

		// A download that stops making progress is an error, not a short file.
		memory.SetFaults(targettest.InjectFrom(0, targettest.FailAfter))
		_, err = objstore.ReadAll(t.Context(), objstore.Retry(memory, objstore.Backoff{}), "a")
		wantError[*objstore.UnavailableError](t, err)
	})
}

// TestThrottle_SharesOneRate transfers 10,000 bytes on each of two targets at once. They share a
// limit of 1,000 bytes per second, so the uploads take 20 seconds, and so do the downloads.
func TestThrottle_SharesOneRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter, c := objstore.NewLimiter(1000), objstore.Bytes(make([]byte, 10000))
		targets := []objstore.Target{objstore.Throttle(targettest.New(), limiter), objstore.Throttle(targettest.New(), limiter)}
		wantThrottled := func(transfer func(objstore.Target) error) {
			t.Helper()
			start := time.Now()
			var wg sync.WaitGroup
			for _, target := range targets {
				wg.Go(func() {
					if err := transfer(target); err != nil {
						t.Error(err)
					}
				})
			}
			if wg.Wait(); time.Since(start).Round(time.Second) != 20*time.Second {
				t.Errorf("took %v, want 20 s", time.Since(start))
			}
		}
		wantThrottled(func(target objstore.Target) error { return target.Put(t.Context(), "a", c, time.Time{}) })
		wantThrottled(func(target objstore.Target) error {
			_, err := objstore.ReadAll(t.Context(), target, "a")
			return err
		})
	})
}
