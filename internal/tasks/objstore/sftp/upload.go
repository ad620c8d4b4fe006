package sftp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"time"

	"github.com/pkg/sftp"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// cleanupTimeout limits the cleanup after a failed or canceled upload. Sweep deletes anything that
// remains.
const cleanupTimeout = 10 * time.Second

// Put writes a file under a temporary name and then renames it, unless the final name has been
// taken in the meantime. SFTP has no object locks, so Put ignores the retention time.
func (f *Folder) Put(ctx context.Context, name string, c objstore.Content, _ time.Time) error {
	if err := objstore.CheckName(name); err != nil {
		return err
	}
	info, err := f.stat(ctx, name)
	if err != nil {
		return f.convertError(ctx, "write", name, err)
	} else if info != nil {
		return objstore.CompareExisting(ctx, f, name, c)
	}
	temp, taken := path.Join(path.Dir(name), objstore.TemporaryName(time.Now())), false
	if err = f.upload(ctx, name, temp, c); err == nil {
		err = f.session.Backoff.Extended().Do(ctx, f.Location(), func() (err error) {
			taken, err = f.publish(ctx, temp, name)
			return f.convertError(ctx, "write", name, err)
		})
	}
	if err != nil || taken {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
		defer cancel()
		_ = f.remove(ctx, temp)
	}
	if taken && err == nil {
		return objstore.CompareExisting(ctx, f, name, c)
	}
	return err
}

// upload writes c to the temporary file in parts, and syncs each part. After a lost connection it
// repeats only the current part. Parts after the first get the extended backoff, because giving up
// would then waste the work done so far. name is the final name, for error messages.
//
// If the server cannot resume the file, upload returns a plain error, so that objstore.Retry starts
// over with a new one.
func (f *Folder) upload(ctx context.Context, name, temp string, c objstore.Content) error {
	w := &partWriter{folder: f, path: f.path(temp), size: c.Size, buf: make([]byte, min(c.Size, chunkBytes))}
	defer w.close(ctx)
	backoff := f.session.Backoff
	for _, p := range c.Parts(f.session.PartBytes) {
		var resumeErr error
		err := backoff.Do(ctx, f.Location(), func() error {
			err := w.writePart(ctx, p)
			if errors.Is(err, errCannotResume) {
				resumeErr = err
				return nil
			}
			return f.convertError(ctx, "write", name, err)
		})
		if err != nil || resumeErr != nil {
			return cmp.Or(err, f.convertError(ctx, "write", name, resumeErr))
		}
		backoff = f.session.Backoff.Extended()
	}
	return nil
}

var errCannotResume = errors.New("the server cannot resume the upload")

// partWriter writes the parts of a file in order. It keeps the file open between them, because a
// server in front of an object store completes the object when the file is closed, and cannot
// append to it.
type partWriter struct {
	folder *Folder
	path   string
	size   int64 // size of the complete file
	buf    []byte

	offset  int64 // where the next part begins
	created bool
	conn    *connection
	file    *sftp.File // nil before the first part, after a failure, and after the last part
}

// writePart writes the next part. After an error other than errCannotResume, it can be called again
// with the same part.
func (w *partWriter) writePart(ctx context.Context, p objstore.Part) (err error) {
	resuming := w.created && w.file == nil
	if w.file == nil {
		if w.conn, err = w.folder.currentConnection(ctx); err != nil {
			return err
		}
		err = w.open(ctx)
	}
	if err == nil {
		err = w.write(ctx, p)
	}
	if err == nil {
		w.offset += p.Size
		return nil
	}
	w.close(ctx)
	if resuming && w.conn.failure() == nil {
		if _, isStatus := errors.AsType[*sftp.StatusError](err); isStatus {
			return fmt.Errorf("%w: %w", errCannotResume, err)
		}
		if errors.Is(err, os.ErrNotExist) || errors.Is(err, os.ErrPermission) {
			return errCannotResume
		}
	}
	return err
}

// open creates the file, or opens it again after a failure.
func (w *partWriter) open(ctx context.Context) error {
	var storedBytes int64
	err := w.conn.withClient(ctx, func(c *sftp.Client) (err error) {
		if !w.created {
			w.file, err = createFile(c, w.path)
			w.created = err == nil
			if w.created && !w.folder.session.FollowUmask {
				_ = w.file.Chmod(0o600) // not every server supports file modes
			}
			return err
		}
		if w.file, err = c.OpenFile(w.path, os.O_WRONLY); err != nil {
			return err
		}
		info, err := w.file.Stat()
		if err == nil {
			storedBytes = info.Size()
		}
		return err
	})
	// If the server has dropped earlier parts, writing at the offset would leave zeros for them.
	if err == nil && storedBytes < w.offset {
		return errCannotResume
	}
	return err
}

// write writes and syncs p. After the last part it closes the file.
func (w *partWriter) write(ctx context.Context, p objstore.Part) error {
	for written := int64(0); written < p.Size; written += chunkBytes {
		chunk := w.buf[:min(p.Size-written, chunkBytes)]
		if err := readFull(p.Reader(), chunk, written); err != nil {
			return objstore.ContentError(err)
		}
		err := w.conn.withClient(ctx, func(*sftp.Client) error {
			_, err := w.file.WriteAt(chunk, w.offset+written)
			return err
		})
		if err != nil {
			return err
		}
	}
	return w.conn.withClient(ctx, func(c *sftp.Client) error {
		err := syncFile(c, w.file)
		if err == nil && w.offset+p.Size == w.size {
			err = w.file.Close()
			w.file = nil
		}
		return err
	})
}

// close closes an incomplete file, if one is open.
func (w *partWriter) close(ctx context.Context) {
	if w.file != nil {
		w.conn.closeFile(ctx, w.file)
		w.file = nil
	}
}

// createFile opens a file for writing, and creates it and its parent directories if necessary.
func createFile(c *sftp.Client, remotePath string) (*sftp.File, error) {
	const flags = os.O_WRONLY | os.O_CREATE
	file, err := c.OpenFile(remotePath, flags)
	if errors.Is(err, os.ErrNotExist) {
		if err = c.MkdirAll(path.Dir(remotePath)); err == nil {
			file, err = c.OpenFile(remotePath, flags)
		}
	}
	return file, err
}

// syncFile syncs a file, and does nothing on servers without OpenSSH's fsync extension.
func syncFile(c *sftp.Client, file *sftp.File) error {
	if version, _ := c.HasExtension("fsync@openssh.com"); version != "1" {
		return nil
	}
	return file.Sync()
}

// publish renames temp to name and syncs the directory. If name already exists, it skips the rename
// and reports that the name is taken. The existing file then comes from a concurrent writer, or
// from an earlier attempt whose response was lost.
func (f *Folder) publish(ctx context.Context, temp, name string) (taken bool, err error) {
	if taken, err = f.renameIfFree(ctx, temp, name); err != nil {
		return false, err
	}
	return taken, f.withClient(ctx, func(c *sftp.Client) error {
		// only some servers can open a directory to sync it
		if dir, err := c.Open(f.path(path.Dir(name))); err == nil {
			_, _ = syncFile(c, dir), dir.Close()
		}
		return nil
	})
}

// renameIfFree renames temp to name, unless name exists; it then reports that the name is taken.
func (f *Folder) renameIfFree(ctx context.Context, temp, name string) (taken bool, err error) {
	select {
	case f.renameSem <- struct{}{}:
		defer func() { <-f.renameSem }()
	case <-ctx.Done():
		return false, ctx.Err()
	}
	if info, err := f.stat(ctx, name); info != nil || err != nil {
		return err == nil, err
	}
	return false, f.withClient(ctx, func(c *sftp.Client) error { return c.Rename(f.path(temp), f.path(name)) })
}
