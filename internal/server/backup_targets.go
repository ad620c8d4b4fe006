package server

import (
	"context"
	"path"
	"path/filepath"
	"strings"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/definition"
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

// emptyBackupTemp removes what a crash has left.
func (s *Server) emptyBackupTemp() {
	fs, dir := s.backupTemp()
	if _, err := fs.Stat(dir); err != nil {
		return
	}
	if err := fs.RemoveAll(dir); err != nil {
		s.log.Warn("failed to remove temporary files of backups", "dir", dir, "err", err)
	}
}

// taskSource returns a target of a backup task, and the key of its files, which may be nil. which is a kind of target; empty: the first.
func (s *Server) taskSource(ctx context.Context, database string, taskID uint64, which string) (target.Destination, *archive.Key, error) {
	d, b, err := s.findBackup(ctx, database, BackupRef{ID: taskID})
	if err != nil {
		return target.Destination{}, nil, err
	}
	def, err := s.wholeDefinition(d, b)
	if err != nil {
		return target.Destination{}, nil, err
	}
	for _, to := range destinationsOf(d, b, def) {
		if which == "" || strings.EqualFold(which, string(to.Kind())) {
			key, err := s.backupKey(d, def)
			return to, key, err
		}
	}
	return target.Destination{}, nil, target.Invalidf("backup task %q has no enabled target %q: it has %q", b.Name, which, def.TargetKinds())
}

// destinationsOf gives each database its own folder in the targets of a server-wide schedule.
func destinationsOf(d *state.Database, b state.Backup, def definition.Definition) []target.Destination {
	list := def.Enabled()
	for i := range list {
		if b.ServerWide {
			list[i] = list[i].Sub(backupFolder(d))
		}
	}
	return list
}

func backupFolder(d *state.Database) string {
	if target.CheckName(d.Name) != nil {
		return DirName(d.Name) + "_"
	}
	return d.Name
}
