package diagnosis

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestCollect_EndsAlthoughPartsHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hang := Part{Name: "hang", Read: func(context.Context) ([]byte, error) {
			<-t.Context().Done()
			return nil, nil
		}}
		good := Part{Name: "good", Read: func(context.Context) ([]byte, error) { return []byte("ok"), nil }}
		parts := append([]Part{hang, good}, slices.Repeat([]Part{hang}, 1000)...)
		const startupTime = partsRunningMax / partSlotsMax * partSlotTimeMax
		start, count := time.Now(), 0
		must(t, New(Options{}).Collect(t.Context(), parts, func(name string, content []byte) error {
			count++
			if strings.HasPrefix(string(content), ErrorPrefix) != (name == "hang") {
				t.Errorf("%s = %q", name, content)
			}
			return nil
		}))
		if count != len(parts) || time.Since(start) > 2*partTimeout+startupTime {
			t.Errorf("got %d of %d files in %v", count, len(parts), time.Since(start))
		}

		start = time.Now()
		err := New(Options{}).Collect(t.Context(), parts, func(string, []byte) error { return io.ErrClosedPipe })
		if !errors.Is(err, io.ErrClosedPipe) || time.Since(start) > startupTime {
			t.Errorf("with a failing sink: error %v after %v, want its error at once", err, time.Since(start))
		}
	})
}

func TestCollect_LimitsPartsAcrossPackages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running atomic.Int32
		part := Part{Read: func(context.Context) ([]byte, error) {
			defer running.Add(-1)
			if n := running.Add(1); n > partSlotsMax {
				t.Errorf("%d parts run at once", n)
			}
			<-time.After(time.Millisecond)
			return nil, nil
		}}
		s := New(Options{})
		var packages sync.WaitGroup
		for range 8 {
			packages.Go(func() {
				_ = s.Collect(t.Context(), slices.Repeat([]Part{part}, 10), func(string, []byte) error { return nil })
			})
		}
		packages.Wait()
	})
}
