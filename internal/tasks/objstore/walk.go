package objstore

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"strings"
)

// Entry is a directory entry.
type Entry struct {
	Name  string
	Size  int64
	IsDir bool
}

// Walk lists the files whose names start with prefix, for a target that has directories. Unlike
// Target.List, it includes temporary files. It skips directories that are nested deeper than
// depthMax. readDir receives "" for the root, or a directory name that ends in "/".
func Walk(ctx context.Context, prefix string, readDir func(dir string) ([]Entry, error)) iter.Seq2[Object, error] {
	if err := CheckPrefix(prefix); err != nil {
		return FailedListing(err)
	}
	return func(yield func(Object, error) bool) {
		for dirs := []string{prefix[:strings.LastIndexByte(prefix, '/')+1]}; len(dirs) > 0; {
			dir := dirs[0]
			dirs = dirs[1:]
			entries, err := readDir(dir)
			if ctx.Err() != nil {
				err = ctx.Err()
			}
			// A missing directory counts as empty: the deletion of old backups may just have
			// removed it.
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				yield(Object{}, err)
				return
			}
			for _, e := range entries {
				switch name := dir + e.Name; {
				case !strings.HasPrefix(name, prefix), e.Name == "lost+found":
					// A dedicated backup disk has a lost+found directory, which only root may read.
				case e.IsDir && strings.Count(name, "/") < depthMax:
					dirs = append(dirs, name+"/")
				case !e.IsDir && !yield(Object{Name: name, Size: e.Size}, nil):
					return
				}
			}
		}
	}
}

// SkipTemporary filters temporary files out of a listing.
func SkipTemporary(all iter.Seq2[Object, error]) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		for o, err := range all {
			if !IsTemporary(o.Name) && !yield(o, err) {
				return
			}
		}
	}
}
