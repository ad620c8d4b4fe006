package sftp

import (
	"context"
	"errors"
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
func (f *Folder) upload(ctx context.Context, name, temp string, c objstore.Content) error {
	buf, off, backoff := make([]byte, min(c.Size, chunkBytes)), int64(0), f.session.Backoff
	for _, p := range c.Parts(f.session.PartBytes) {
		err := backoff.Do(ctx, f.Location(), func() error {
			return f.convertError(ctx, "write", name, f.writePart(ctx, f.path(temp), p, off, buf))
		})
		if err != nil {
			return err
		}
		off, backoff = off+p.Size, f.session.Backoff.Extended()
	}
	return nil
}

// writePart writes p at offset off of a file, and syncs and closes the file. The first part creates
// the file. buf is scratch space.
func (f *Folder) writePart(ctx context.Context, remotePath string, p objstore.Part, off int64, buf []byte) error {
	conn, err := f.currentConnection(ctx)
	if err != nil {
		return err
	}
	var file *sftp.File
	err = conn.withClient(ctx, func(c *sftp.Client) (err error) {
		if p.Index > 0 {
			file, err = c.OpenFile(remotePath, os.O_WRONLY)
		} else {
			file, err = createFile(c, remotePath)
		}
		return err
	})
	if err != nil {
		return err
	}
	for written := int64(0); written < p.Size && err == nil; written += chunkBytes {
		chunk := buf[:min(p.Size-written, chunkBytes)]
		if err = readFull(p.Reader(), chunk, written); err != nil {
			err = objstore.ContentError(err)
			break
		}
		err = conn.withClient(ctx, func(*sftp.Client) error {
			_, err := file.WriteAt(chunk, off+written)
			return err
		})
	}
	if err == nil {
		err = conn.withClient(ctx, func(c *sftp.Client) error { return errors.Join(syncFile(c, file), file.Close()) })
	} else {
		conn.closeFile(ctx, file)
	}
	return err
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
	if err == nil {
		_ = file.Chmod(0o600) // not every server supports file modes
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
