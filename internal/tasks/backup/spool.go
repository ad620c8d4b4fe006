package backup

import (
	"bytes"
	"errors"
	"fmt"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// spool buffers a file of unknown size (the export of a logical backup, or cluster data) until
// every target has received it: in memory while it is small, then in a temporary file. It contains
// exactly the bytes that the targets will store, so the temporary file is encrypted if the backup
// is.
type spool struct {
	runner *Runner
	buf    []byte
	file   vfs.File
	name   string
	size   int64 // bytes written to file; buf follows them
}

// Write appends b, and moves the buffer to the temporary file once it reaches spoolMemoryBytes.
func (s *spool) Write(b []byte) (int, error) {
	if s.buf = append(s.buf, b...); len(s.buf) < spoolMemoryBytes {
		return len(b), nil
	}
	if err := s.spill(); err != nil {
		return 0, fmt.Errorf("write a temporary file in %q: %w", s.runner.opts.TempDir, err)
	}
	return len(b), nil
}

func (s *spool) spill() (err error) {
	if r := s.runner; s.file == nil {
		if err := r.opts.TempFS.MkdirAll(r.opts.TempDir); err != nil {
			return err
		}
		s.name = path.Join(r.opts.TempDir, string(archive.NewID(r.owner, r.opts.Now(), r.opts.Random))+spoolSuffix)
		if s.file, err = r.opts.TempFS.Open(s.name, vfs.Write|vfs.Create|vfs.Exclusive); err != nil {
			return err
		}
	}
	if _, err := s.file.WriteAt(s.buf, s.size); err != nil {
		return err
	}
	s.size, s.buf = s.size+int64(len(s.buf)), s.buf[:0]
	return nil
}

// ReadAt reads from the temporary file and the buffer that follows it.
func (s *spool) ReadAt(p []byte, off int64) (n int, err error) {
	if off < s.size {
		if n, err = s.file.ReadAt(p[:min(int64(len(p)), s.size-off)], off); n == len(p) || off+int64(n) < s.size {
			return n, err
		}
	}
	more, err := bytes.NewReader(s.buf).ReadAt(p[n:], off+int64(n)-s.size)
	return n + more, err
}

func (s *spool) close() {
	if s == nil || s.file == nil {
		return
	}
	if err := errors.Join(s.file.Close(), s.runner.opts.TempFS.Remove(s.name)); err != nil {
		s.runner.opts.Logger.Warn("cannot remove a temporary file of a backup", "err", err)
	}
	s.file = nil
}

const spoolSuffix = ".spool"

// removeSpools deletes this task's spool files that a crash left behind. All one-time backups have
// task ID 0 and can run concurrently, so a spool file of theirs may still be in use, and is deleted
// only when it is old.
func (r *Runner) removeSpools() {
	names, _ := r.opts.TempFS.List(r.opts.TempDir) // the directory usually does not exist
	for _, name := range names {
		id := archive.ID(name[:len(name)-len(path.Ext(name))])
		if path.Ext(name) == spoolSuffix && id.BelongsTo(r.owner) && (r.config.TaskID != 0 || r.opts.Now().Sub(id.Time()) > draftAgeMax) {
			_ = r.opts.TempFS.Remove(path.Join(r.opts.TempDir, name)) // the next Runner tries again
		}
	}
}
