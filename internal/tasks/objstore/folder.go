package objstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// Folder is a target in a directory of this machine, which may be on a network file system.
//
// A file is written under a temporary name, synced and renamed, so a power cut never leaves a
// partial file under its final name. There is no portable rename that refuses to replace a file, so
// if two processes put different content under one name at the same instant, both may succeed. The
// loser finds out when it reads the file back.
type Folder struct {
	fs       vfs.FS
	location string
	root     string // ends in "/"

	// namesMu is held while directory entries change, so that a directory is neither used before
	// its creation is durable, nor pruned before its first file is in it.
	namesMu sync.Mutex
}

// NewFolder returns the target for dir. The first Put creates the directory.
func NewFolder(fsys vfs.FS, dir string) *Folder {
	dir = filepath.ToSlash(filepath.Clean(dir))
	return &Folder{fs: fsys, location: dir, root: strings.TrimSuffix(dir, "/") + "/"}
}

// Put stores a file durably. A folder cannot lock files, so Put ignores the last argument,
// keepUntil.
func (f *Folder) Put(ctx context.Context, name string, c Content, _ time.Time) error {
	if err := errors.Join(CheckName(name), ctx.Err()); err != nil {
		return err
	}
	_, err := f.fs.Stat(f.root + name)
	if errors.Is(err, fs.ErrNotExist) {
		err = f.write(ctx, name, c)
	} else if err == nil {
		err = fs.ErrExist
	}
	if errors.Is(err, fs.ErrExist) {
		if err = CompareExisting(ctx, f, name, c); err != nil {
			return err
		}
	}
	// Sync the directory for an existing file too, because its writer may have crashed before this
	// step.
	if err == nil {
		err = f.fs.SyncDir(f.parentDir(name))
	}
	return f.convertError(ctx, "write", name, err)
}

// parentDir returns the full path of the directory that holds the file with the given name.
func (f *Folder) parentDir(name string) string {
	if dir := path.Dir(name); dir != "." {
		return f.root + dir
	}
	return f.location
}

// write writes c to a temporary file in the directory of name, syncs it, and renames it to name.
func (f *Folder) write(ctx context.Context, name string, c Content) error {
	temp := f.root + path.Join(path.Dir(name), TemporaryName(time.Now()))
	file, err := f.create(f.parentDir(name), temp)
	if err != nil {
		return err
	}
	if err = errors.Join(writeContent(ctx, file, c), file.Close()); err == nil {
		err = f.publish(temp, f.root+name)
	}
	if err != nil {
		_ = f.remove(temp[len(f.root):]) // if this fails, Sweep deletes it
	}
	return err
}

// create creates the directory dir if necessary, and a new file in it. Both arguments are full
// paths.
func (f *Folder) create(dir, filePath string) (vfs.File, error) {
	f.namesMu.Lock()
	defer f.namesMu.Unlock()
	for retries := 3; ; retries-- {
		err := f.fs.MkdirAll(dir)
		var file vfs.File
		if err == nil {
			file, err = f.fs.Open(filePath, vfs.Write|vfs.Create|vfs.Exclusive)
		}
		// A file is in the way of the directory. Do not return fs.ErrExist, which Put would take to
		// mean that its own file exists.
		if errors.Is(err, fs.ErrExist) {
			return nil, fmt.Errorf("%s is not a directory", dir)
		}
		// retry if another task that shares the folder has pruned the directory
		if retries == 0 || !errors.Is(err, fs.ErrNotExist) {
			return file, err
		}
	}
}

// writeContent copies c to file in chunks, and syncs the file. Between chunks it pauses for the
// database, as Content.Yield describes.
func writeContent(ctx context.Context, file vfs.File, c Content) error {
	buf := make([]byte, min(c.Size, copyBytes))
	for off := int64(0); off < c.Size; off += copyBytes {
		if err := ctx.Err(); err != nil {
			return err
		}
		chunk := buf[:min(c.Size-off, copyBytes)]
		if n, err := c.ReadAt(chunk, off); n < len(chunk) {
			return fmt.Errorf("read the content at offset %d: %w", off, err)
		}
		if _, err := file.WriteAt(chunk, off); err != nil {
			return err
		}
		if off+copyBytes < c.Size && c.Yield != nil && c.Yield() {
			if err := file.Sync(); err != nil {
				return err
			}
		}
	}
	return file.Sync()
}

// publish renames tempPath to finalPath. It returns fs.ErrExist if finalPath already exists.
func (f *Folder) publish(tempPath, finalPath string) error {
	f.namesMu.Lock()
	defer f.namesMu.Unlock()
	switch _, err := f.fs.Stat(finalPath); {
	case err == nil:
		return fs.ErrExist
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	return f.fs.Rename(tempPath, finalPath)
}

// Get opens a byte range of a file.
func (f *Folder) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	if err := errors.Join(CheckRange(name, from, length), ctx.Err()); err != nil {
		return nil, err
	}
	info, err := f.fs.Stat(f.root + name)
	var file vfs.File
	if err == nil && !info.IsDir {
		file, err = f.fs.Open(f.root+name, 0)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist), info.IsDir:
		return nil, &MissingError{Location: f.location, Name: name}
	case err != nil:
		return nil, f.convertError(ctx, "read", name, err)
	}
	if rest := max(info.SizeBytes-from, 0); length < 0 || length > rest {
		length = rest
	}
	section := io.NewSectionReader(file, from, length)
	return ReadCloser(func(p []byte) (int, error) {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		n, err := section.Read(p)
		if errors.Is(err, io.EOF) {
			return n, io.EOF
		}
		return n, f.convertError(ctx, "read", name, err)
	}, file.Close), nil
}

// List yields the files under prefix, omitting temporary ones.
func (f *Folder) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return SkipTemporary(f.walk(ctx, prefix))
}

// walk yields the files under prefix, including temporary ones. It finds the path of each directory
// as the parent of a made-up file "x" in it, which also works for the root.
func (f *Folder) walk(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return Walk(ctx, prefix, func(dir string) ([]Entry, error) {
		names, err := f.fs.List(f.parentDir(dir + "x"))
		entries := make([]Entry, 0, len(names))
		for _, name := range names {
			if !strings.HasPrefix(dir+name, prefix) {
				continue
			}
			switch info, err := f.fs.Stat(f.root + dir + name); {
			case err == nil:
				entries = append(entries, Entry{Name: name, Size: info.SizeBytes, IsDir: info.IsDir})
			case !errors.Is(err, fs.ErrNotExist):
				return nil, f.convertError(ctx, "list", dir+name, err)
			}
		}
		return entries, f.convertError(ctx, "list", dir, err)
	})
}

// Remove deletes a file durably, and prunes directories that become empty.
func (f *Folder) Remove(ctx context.Context, name string) error {
	if err := errors.Join(CheckName(name), ctx.Err()); err != nil {
		return err
	}
	return f.convertError(ctx, "delete", name, f.remove(name))
}

func (f *Folder) remove(name string) error {
	if info, err := f.fs.Stat(f.root + name); errors.Is(err, fs.ErrNotExist) || info.IsDir {
		return nil
	}
	// Make the deletion durable now. When an old backup is deleted, its manifest goes before its
	// other files, and a power cut must not bring back the manifest alone.
	err := f.fs.Remove(f.root + name)
	if err == nil {
		err = f.fs.SyncDir(f.parentDir(name))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f.namesMu.Lock()
	defer f.namesMu.Unlock()
	// Prune the parent directories. fs.Remove fails on a directory that is not empty, which ends
	// the loop.
	for dir := path.Dir(name); dir != "." && f.fs.Remove(f.root+dir) == nil; {
		dir = path.Dir(dir)
	}
	return nil
}

// Sweep deletes the temporary files of uploads that began before the given time.
func (f *Folder) Sweep(ctx context.Context, before time.Time) error {
	for o, err := range f.walk(ctx, "") {
		if err == nil && IsAbandoned(o.Name, before) {
			err = f.convertError(ctx, "delete", o.Name, f.remove(o.Name))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CheckLocking returns nil, because a folder has no object locks to check.
func (*Folder) CheckLocking(context.Context) error { return nil }

// Location returns the path of the directory.
func (f *Folder) Location() string { return f.location }

func (*Folder) Close() error { return nil }

// convertError converts a file system error to an error of a Target: a *RefusedError for a missing
// permission, and otherwise an *UnavailableError. If ctx has ended, it returns ctx.Err() instead.
// action and name describe the failed operation.
func (f *Folder) convertError(ctx context.Context, action, name string, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, fs.ErrPermission):
		return &RefusedError{
			Location: f.location, Action: action, Name: name,
			Reason: "permission denied. Give the user that runs the server access to the folder",
		}
	case errors.Is(err, vfs.ErrNoSpace):
		err = fmt.Errorf("%w. Free some space there, or shorten the retention", err)
	}
	return &UnavailableError{Location: f.location, Err: fmt.Errorf("%s %q: %w", action, name, err)}
}
