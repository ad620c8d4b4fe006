package targettest

import (
	"context"
	"io"
	"iter"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Sub returns a target for the files of t below the folder dir. Closing it closes t, and its Sweep
// covers all of t.
func Sub(t objstore.Target, dir string) objstore.Target {
	if dir = strings.Trim(dir, "/"); dir == "" {
		return t
	}
	return sub{Target: t, prefix: dir + "/"}
}

type sub struct {
	objstore.Target
	prefix string
}

func (s sub) Put(ctx context.Context, name string, c objstore.Content, keepUntil time.Time) error {
	return s.Target.Put(ctx, s.prefix+name, c, keepUntil)
}

func (s sub) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	return s.Target.Get(ctx, s.prefix+name, from, length)
}

func (s sub) List(ctx context.Context, prefix string) iter.Seq2[objstore.Object, error] {
	return func(yield func(objstore.Object, error) bool) {
		for o, err := range s.Target.List(ctx, s.prefix+prefix) {
			o.Name = strings.TrimPrefix(o.Name, s.prefix)
			if !yield(o, err) {
				return
			}
		}
	}
}

func (s sub) Remove(ctx context.Context, name string) error {
	return s.Target.Remove(ctx, s.prefix+name)
}

func (s sub) Location() string {
	return strings.TrimSuffix(s.Target.Location(), "/") + "/" + strings.TrimSuffix(s.prefix, "/")
}
