package retry_test

import (
	"context"
	"errors"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
)

func TestBackoff_DoublesUpToMax(t *testing.T) {
	wantSeries := func(b retry.Backoff, series ...time.Duration) {
		t.Helper()
		var delay time.Duration
		for i, want := range series {
			if delay = b.Next(delay); delay != want {
				t.Errorf("%+v: call %d of Next = %d, want %d", b, i+1, delay, want)
			}
			if got := b.Delay(i + 1); got != want {
				t.Errorf("%+v: Delay(%d) = %d, want %d", b, i+1, got, want)
			}
		}
		if got := b.Delay(0); got != series[0] {
			t.Errorf("%+v: Delay(0) = %d, want %d", b, got, series[0])
		}
		if got := b.Delay(math.MaxInt); got != b.Max {
			t.Errorf("%+v: Delay(MaxInt) = %d, want %d", b, got, b.Max)
		}
	}
	wantSeries(retry.Backoff{Min: 1, Max: 9}, 1, 2, 4, 8, 9, 9)
	wantSeries(retry.Backoff{Min: 2, Max: 8}, 2, 4, 8, 8)
	wantSeries(retry.Backoff{Min: 5, Max: 3}, 3, 3)
	wantSeries(retry.Backoff{Min: 1 << 61, Max: math.MaxInt64}, 1<<61, 1<<62, math.MaxInt64, math.MaxInt64)
}

func TestJitter_ShortensDelay(t *testing.T) {
	for fraction, want := range map[float64]time.Duration{0: 4 * time.Second, 0.25: 3 * time.Second, 1: 0} {
		if got := retry.Jitter(4*time.Second, fraction); got != want {
			t.Errorf("Jitter(4s, %v) = %v, want %v", fraction, got, want)
		}
	}
}

func TestSleep_EndsWithContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		checkSleep := func(d, want time.Duration, wantErr error) {
			t.Helper()
			start := time.Now()
			err := retry.Sleep(ctx, d)
			if got := time.Since(start); got != want || !errors.Is(err, wantErr) {
				t.Errorf("Sleep(%v) = %v after %v, want %v after %v", d, err, got, wantErr, want)
			}
		}
		checkSleep(-time.Second, 0, nil)
		checkSleep(time.Second, time.Second, nil)
		checkSleep(time.Hour, 2*time.Second, context.DeadlineExceeded)
		checkSleep(0, 0, context.DeadlineExceeded)
	})
}
