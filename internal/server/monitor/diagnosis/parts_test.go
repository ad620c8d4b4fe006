package diagnosis

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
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
		start, count := time.Now(), 0
		must(t, Collect(t.Context(), parts, func(name string, content []byte) error {
			count++
			if strings.HasPrefix(string(content), ErrorPrefix) != (name == "hang") {
				t.Errorf("%s = %q", name, content)
			}
			return nil
		}))
		if count != len(parts) || time.Since(start) > 2*partTimeout {
			t.Errorf("got %d of %d files in %v", count, len(parts), time.Since(start))
		}

		start = time.Now()
		err := Collect(t.Context(), parts, func(string, []byte) error { return io.ErrClosedPipe })
		if !errors.Is(err, io.ErrClosedPipe) || time.Since(start) > 0 {
			t.Errorf("with a failing sink: error %v after %v, want its error at once", err, time.Since(start))
		}
	})
}
