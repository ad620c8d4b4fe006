package objstore_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

func TestTargets_PassConformanceSuite(t *testing.T) {
	run := func(name string, open func(t *testing.T) objstore.Target) {
		t.Helper()
		t.Run(name, func(t *testing.T) { targettest.Run(t, open) })
	}
	run("memory", func(*testing.T) objstore.Target { return targettest.New() })
	run("folder in memory", func(*testing.T) objstore.Target { return objstore.NewFolder(memfs.New(), "/backups/shop") })
	run("folder", func(t *testing.T) objstore.Target {
		t.Helper()
		return objstore.NewFolder(vfs.OS(), t.TempDir()+"/new")
	})
	run("wrapped, with every third call failing", func(*testing.T) objstore.Target {
		m := targettest.New()
		m.SetFaults(func(c targettest.Call) targettest.Fault {
			return map[int]targettest.Fault{0: targettest.FailBefore, 3: targettest.FailAfter}[c.Index%6]
		})
		return objstore.Throttle(objstore.Retry(targettest.Sub(m, "a/b"), objstore.Backoff{Attempts: 100, FirstDelay: 1}), objstore.NewLimiter(1<<40))
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantError checks that err has type E, contains all parts, and does not contain "hunter2", which
// the tests use for every secret.
func wantError[E error](t *testing.T, err error, parts ...string) {
	t.Helper()
	if _, ok := errors.AsType[E](err); !ok || strings.Contains(err.Error(), "hunter2") {
		t.Fatalf("got %T %v, want a %T that does not reveal the secret", err, err, *new(E))
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("want the error to contain %q, got: %v", part, err)
		}
	}
}

// In TestParts_CoverTheContent, the last case is about 5 TiB, for which the parts must grow to stay
// within S3's limit of 10,000 parts.
func TestParts_CoverTheContent(t *testing.T) {
	wantParts := func(size int64, want int) {
		t.Helper()
		parts, sum := objstore.Content{Size: size}.Parts(objstore.PartBytesDefault), int64(0)
		for _, p := range parts {
			sum += p.Size
		}
		if len(parts) != want || sum != size {
			t.Errorf("Parts() of %d bytes = %d parts with %d bytes in total, want %d parts that cover the content", size, len(parts), sum, want)
		}
	}
	wantParts(0, 1)
	wantParts(objstore.PartBytesDefault, 1)
	wantParts(objstore.PartBytesDefault+1, 2)
	wantParts(5<<40+1, 10000)
}
