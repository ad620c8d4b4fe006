package server

import (
	"context"
	"path"
	"path/filepath"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// backupTempName is the directory for restore drills and files on their way. Each start empties it.
const backupTempName = "BackupTemp"

// targetOptions say what this node allows backup targets. Folders are on the real disk, also when the databases are in memory; and a slow one is no sick disk of the node.
func (s *Server) targetOptions(o Options) target.Options {
	c := o.Config
	return target.Options{FS: o.FS, LocalRoot: c.Backup.LocalRoot, Programs: c.Backup.Programs, Secrets: s, Connect: o.OpenTarget, Policy: c.Outgoing}
}

// openTarget opens a backup target within the limits of this node's settings. It does not ask who wants it.
func (s *Server) openTarget(ctx context.Context, d target.Destination) (target.Target, error) {
	return s.targets.Open(ctx, d)
}

// backupTemp returns where backups and restores keep temporary files. The directory may not exist yet.
func (s *Server) backupTemp() (fs vfs.FS, dir string) {
	if dir := s.config.Backup.TempDir; dir != "" && s.targets.FS != nil {
		return s.targets.FS, path.Join(filepath.ToSlash(dir), backupTempName)
	}
	return s.fs, path.Join(s.layout.root, backupTempName)
}
