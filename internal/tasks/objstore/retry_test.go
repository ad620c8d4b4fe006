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

func TestRetry_GivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, start := targettest.New(), time.Now()
		// nesting does not multiply the attempts
		to := objstore.Retry(objstore.Retry(m, objstore.Backoff{}), objstore.Backoff{})
		m.SetFaults(targettest.From(0, targettest.FailBefore))
		wantError[*objstore.UnavailableError](t, to.Remove(t.Context(), "a"), "after 6 attempts", "connection was lost")
		if took := time.Since(start); len(m.Calls()) != 6 || took < 11*time.Second || took > 16*time.Second {
			t.Errorf("Remove made %d calls in %v, want 6 in 11 to 16 s", len(m.Calls()), took)
		}

		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if err := to.Remove(ctx, "a"); !errors.Is(err, context.DeadlineExceeded) || len(m.Calls()) != 7 {
			t.Errorf("after the deadline: %d calls in total, error %v; want 7 and context.DeadlineExceeded", len(m.Calls()), err)
		}

		m.SetFaults(targettest.From(0, targettest.Refuse))
		if wantError[*objstore.RefusedError](t, to.Remove(t.Context(), "a")); len(m.Calls()) != 8 {
			t.Error("a refused call was retried")
		}
	})
}

func TestRetry_ResumesDownload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, b := targettest.New(), targettest.Random(1, 1<<16)
		m.SetFile("a", b)
		// more failures than attempts, but each one makes progress
		m.SetFaults(func(c targettest.Call) targettest.Fault {
			return map[bool]targettest.Fault{true: targettest.FailAfter}[c.No < 12]
		})
		r, err := objstore.Retry(m, objstore.Backoff{}).Get(t.Context(), "a", 100, 60000)
		must(t, err)
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, b[100:60100]) {
			t.Errorf("read %d bytes, error %v; want the 60000 bytes at offset 100", len(got), err)
		}

		// A download that stops making progress is an error, not a short file.
		m.SetFaults(targettest.From(0, targettest.FailAfter))
		_, err = objstore.ReadAll(t.Context(), objstore.Retry(m, objstore.Backoff{}), "a")
		wantError[*objstore.UnavailableError](t, err)
	})
}

func TestThrottle_SharesOneRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter, c := objstore.NewLimiter(1000), objstore.Bytes(make([]byte, 10000))
		targets := []objstore.Target{objstore.Throttle(targettest.New(), limiter), objstore.Throttle(targettest.New(), limiter)}
		f := func(do func(objstore.Target) error) {
			t.Helper()
			start := time.Now()
			var group sync.WaitGroup
			for _, to := range targets {
				group.Go(func() {
					if err := do(to); err != nil {
						t.Error(err)
					}
				})
			}
			if group.Wait(); time.Since(start).Round(time.Second) != 20*time.Second {
				t.Errorf("took %v, want 20 s", time.Since(start))
			}
		}
		f(func(to objstore.Target) error { return to.Put(t.Context(), "a", c, time.Time{}) })
		f(func(to objstore.Target) error {
			_, err := objstore.ReadAll(t.Context(), to, "a")
			return err
		})
	})
}
