package backups

import (
	"context"
	"path"
	"path/filepath"
	"strings"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// backupTempName is the name of the directory for restore drills and for files in transit to a
// target. It is emptied each time the server starts.
const backupTempName = "BackupTemp"

// openTarget opens a backup target, if this node's settings allow that target. It does not check
// the caller's permissions.
func (s *Service) openTarget(ctx context.Context, d objstore.Destination) (objstore.Target, error) {
	return s.targets.Open(ctx, d)
}

// backupTemp returns where backups and restores keep temporary files: below Backup.TempPath, on the
// file system of local backup targets, if the node has both, and otherwise in the data directory.
// The directory may not exist yet.
func (s *Service) backupTemp() (fs vfs.FS, dir string) {
	if dir := s.config.Backup.TempDir; dir != "" && s.targets.FS != nil {
		return s.targets.FS, path.Join(filepath.ToSlash(dir), backupTempName)
	}
	return s.fs, path.Join(s.config.DataDir, backupTempName)
}

// RemoveTempFiles removes the temporary files that a crash has left. It must be called before any
// backup or restore runs.
func (s *Service) RemoveTempFiles() {
	fs, dir := s.backupTemp()
	if _, err := fs.Stat(dir); err != nil {
		return
	}
	if err := fs.RemoveAll(dir); err != nil {
		s.log.Warn("failed to remove temporary files of backups", "dir", dir, "err", err)
	}
}

// taskSource returns a target of a backup task, and the key of its files, which is nil if they are
// not encrypted. kind selects the target by its kind; the empty string selects the first target.
func (s *Service) taskSource(ctx context.Context, database string, taskID uint64, kind string) (objstore.Destination, *archive.Key, error) {
	d, b, err := s.findBackup(ctx, database, taskconfig.Ref{ID: taskID})
	if err != nil {
		return objstore.Destination{}, nil, err
	}
	def, err := s.definitionWithSecrets(d, b)
	if err != nil {
		return objstore.Destination{}, nil, err
	}
	for _, dest := range taskDestinations(d, b, def) {
		if kind == "" || strings.EqualFold(kind, string(dest.Kind())) {
			key, err := s.backupKey(d, def)
			return dest, key, err
		}
	}
	return objstore.Destination{}, nil, objstore.Invalidf("backup task %q has no enabled target %q: it has %q", b.Name,
		kind, def.TargetKinds())
}

// taskDestinations returns the enabled targets of a backup task. For a server-wide task, each
// database gets its own folder in each target.
func taskDestinations(d *state.Database, b state.Backup, def backupdef.Definition) []objstore.Destination {
	list := def.Enabled()
	for i := range list {
		if b.ServerWide {
			list[i] = list[i].Sub(backupFolder(d))
		}
	}
	return list
}

// backupFolder returns the name of the folder that holds the backups of d in the target of a
// server-wide task. It is the database's name, unless that is not a valid name in a target.
func backupFolder(d *state.Database) string {
	if objstore.CheckName(d.Name) != nil {
		return replica.DirName(d.Name) + "_"
	}
	return d.Name
}
