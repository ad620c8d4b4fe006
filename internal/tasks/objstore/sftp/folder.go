package sftp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"net"
	"path"
	"time"

	"github.com/pkg/sftp"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// chunkBytes is the amount transferred by one batch of pipelined requests, and therefore the memory
// that a transfer uses.
const chunkBytes = 1 << 20

// Folder is a target in a folder on an SSH server.
type Folder struct {
	session *objstore.Session
	root    string
	// renameSem is held from the check that a name is free until the rename is done. It protects
	// against servers whose rename replaces an existing file, although SFTP forbids that.
	renameSem chan struct{}

	// sem guards the fields below. It is not a mutex, so that a waiter can give up while another
	// call logs in.
	sem         chan struct{}
	current     *connection
	hostKeyType int // index in hostKeyTypes of the type to try first
}

// New returns the target without connecting to it.
func New(session *objstore.Session) *Folder {
	return &Folder{
		session: session, root: cmp.Or(session.Destination.SFTP.RemoteFolderName, "."), renameSem: make(chan struct{}, 1),
		sem: make(chan struct{}, 1),
	}
}

// path returns the named file's path on the server.
func (f *Folder) path(name string) string { return path.Join(f.root, name) }

// currentConnection returns the shared connection, and opens a new one if there is none or it has
// broken.
func (f *Folder) currentConnection(ctx context.Context) (*connection, error) {
	select {
	case f.sem <- struct{}{}:
		defer func() { <-f.sem }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if f.current != nil {
		if f.current.failure() == nil {
			return f.current, nil
		}
		f.current.close()
		f.current = nil
	}
	err := f.session.Do(ctx, func(d objstore.Destination) (err error) {
		f.current, err = f.login(ctx, d.SFTP)
		return err
	})
	return f.current, err
}

// withClient calls connection.withClient on the current connection, connecting first if necessary.
func (f *Folder) withClient(ctx context.Context, fn func(*sftp.Client) error) error {
	conn, err := f.currentConnection(ctx)
	if err != nil {
		return err
	}
	return conn.withClient(ctx, fn)
}

// stat returns information about a file, or nil if there is no such file or name is a directory.
func (f *Folder) stat(ctx context.Context, name string) (info fs.FileInfo, err error) {
	err = f.withClient(ctx, func(c *sftp.Client) (err error) {
		info, err = c.Stat(f.path(name))
		return err
	})
	if errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
		return nil, nil
	}
	return info, err
}

// Get opens a byte range of a file.
func (f *Folder) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	if err := objstore.CheckRange(name, from, length); err != nil {
		return nil, err
	}
	conn, err := f.currentConnection(ctx)
	var file *sftp.File
	var info fs.FileInfo
	if err == nil {
		err = conn.withClient(ctx, func(c *sftp.Client) (err error) {
			if info, err = c.Stat(f.path(name)); err == nil && info.IsDir() {
				return fs.ErrNotExist
			} else if err == nil {
				file, err = c.Open(f.path(name))
			}
			return err
		})
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &objstore.MissingError{Location: f.Location(), Name: name}
	} else if err != nil {
		return nil, f.convertError(ctx, "read", name, err)
	}
	if rest := max(info.Size()-from, 0); length < 0 || length > rest {
		length = rest
	}
	buf := make([]byte, min(length, chunkBytes))
	var unread []byte
	return objstore.ReadCloser(func(p []byte) (int, error) {
		if len(unread) == 0 && length == 0 {
			return 0, io.EOF
		} else if len(unread) == 0 {
			chunk := buf[:min(length, chunkBytes)]
			if err := conn.withClient(ctx, func(*sftp.Client) error { return readFull(file, chunk, from) }); err != nil {
				return 0, f.convertError(ctx, "read", name, err)
			}
			unread, from, length = chunk, from+int64(len(chunk)), length-int64(len(chunk))
		}
		n := copy(p, unread)
		unread = unread[n:]
		return n, nil
	}, func() error {
		conn.closeFile(ctx, file)
		return nil
	}), nil
}

func readFull(r io.ReaderAt, p []byte, off int64) error {
	if n, err := r.ReadAt(p, off); n < len(p) {
		return cmp.Or(err, io.ErrUnexpectedEOF)
	}
	return nil
}

// List yields the files whose names start with prefix, omitting temporary ones.
func (f *Folder) List(ctx context.Context, prefix string) iter.Seq2[objstore.Object, error] {
	return objstore.SkipTemporary(f.walk(ctx, prefix))
}

func (f *Folder) walk(ctx context.Context, prefix string) iter.Seq2[objstore.Object, error] {
	return objstore.Walk(ctx, prefix, func(dir string) (entries []objstore.Entry, err error) {
		err = f.withClient(ctx, func(c *sftp.Client) error {
			infos, err := c.ReadDir(f.path(dir))
			for _, info := range infos {
				name := info.Name()
				if info.Mode()&fs.ModeSymlink != 0 {
					if linked, err := c.Stat(f.path(dir + name)); err == nil {
						info = linked
					}
				}
				entries = append(entries, objstore.Entry{Name: name, Size: info.Size(), IsDir: info.IsDir()})
			}
			return err
		})
		return entries, f.convertError(ctx, "list", dir, err)
	})
}

// Remove deletes a file, and prunes directories that become empty.
func (f *Folder) Remove(ctx context.Context, name string) error {
	if err := objstore.CheckName(name); err != nil {
		return err
	}
	return f.convertError(ctx, "delete", name, f.remove(ctx, name))
}

func (f *Folder) remove(ctx context.Context, name string) error {
	if info, err := f.stat(ctx, name); info == nil || err != nil {
		return err
	}
	return f.withClient(ctx, func(c *sftp.Client) error {
		if err := c.Remove(f.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		// RemoveDirectory fails unless the directory is empty
		for dir := path.Dir(name); dir != "." && c.RemoveDirectory(f.path(dir)) == nil; {
			dir = path.Dir(dir)
		}
		return nil
	})
}

// Sweep deletes the temporary files of uploads that began before the given time.
func (f *Folder) Sweep(ctx context.Context, before time.Time) error {
	for o, err := range f.walk(ctx, "") {
		if err == nil && objstore.IsAbandoned(o.Name, before) {
			err = f.convertError(ctx, "delete", o.Name, f.remove(ctx, o.Name))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CheckLocking returns nil, because a folder has no object locks to check.
func (*Folder) CheckLocking(context.Context) error { return nil }

// Location returns the sftp:// URL of the folder.
func (f *Folder) Location() string { return f.session.Destination.Location() }

func (f *Folder) Close() error {
	f.sem <- struct{}{}
	defer func() { <-f.sem }()
	if f.current != nil {
		f.current.close()
		f.current = nil
	}
	return nil
}

// convertError converts the error of an SFTP call, which may be nil, for the callers of the target.
// A missing permission on the server becomes an *objstore.RefusedError, which is not retried. A
// network error can match fs.ErrPermission too, but does not come from the server, and is returned
// unchanged. action and name describe the call in error messages.
func (f *Folder) convertError(ctx context.Context, action, name string, err error) error {
	status, _ := errors.AsType[*sftp.StatusError](err)
	_, isNetworkError := errors.AsType[*net.OpError](err)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, fs.ErrPermission) && !isNetworkError:
		return &objstore.RefusedError{
			Location: f.Location(), Action: action, Name: name,
			Reason: "permission denied. Give the user access to RemoteFolderName on that server",
		}
	case status != nil && action == "write": // SFTP reports a full disk only as a generic failure
		return fmt.Errorf("write %q: %w. The disk or the quota there may be full", name, err)
	}
	return err
}
