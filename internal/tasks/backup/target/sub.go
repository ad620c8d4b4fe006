package target

import (
	"context"
	"io"
	"iter"
	"strings"
	"time"
)

// Sub returns the files of t below the folder dir as a target. Closing it closes t, and Sweep covers all of t.
func Sub(t Target, dir string) Target {
	if dir = strings.Trim(dir, "/"); dir == "" {
		return t
	}
	return sub{Target: t, prefix: dir + "/"}
}

type sub struct {
	Target
	prefix string
}

func (s sub) Put(ctx context.Context, name string, c Content, keepUntil time.Time) error {
	return s.Target.Put(ctx, s.prefix+name, c, keepUntil)
}

func (s sub) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	return s.Target.Get(ctx, s.prefix+name, from, length)
}

func (s sub) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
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

func (s sub) Location() string { return joinLocation(s.Target.Location(), s.prefix) }

func joinLocation(location, dir string) string {
	if dir = strings.Trim(dir, "/"); dir == "" {
		return location
	}
	return strings.TrimSuffix(location, "/") + "/" + dir
}
