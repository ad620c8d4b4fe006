package taskconfig

import (
	"path/filepath"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// CheckPrivileges returns an error of kind fault.Forbidden if a definition needs privileges that
// its author lacks. Only an operator may use the node's files, programs and secrets. The exception
// is that the administrator of a database may use a local folder outside the data directory if the
// setting Backup.LocalRootPath is set. CheckTargets checks that the folder is below that path.
func (s *Service) CheckPrivileges(privileges []connection.Privilege, targets objstore.Settings, byOperator bool) error {
	for _, p := range privileges {
		if !byOperator && !(p.IsFolder && s.config.Backup.LocalRoot != "" && !s.isInDataDirBelowRoot(targets.Local.FolderPath)) {
			return fault.Errorf(fault.Forbidden,
				"%s needs the clearance Operator: the administrator of a database may not %s",
				p.Property, p.Action)
		}
	}
	return nil
}

// isInDataDirBelowRoot reports whether folder is in the data directory, and the data directory is
// itself below Backup.LocalRootPath. If the data directory is elsewhere, it needs no special
// protection, because CheckTargets rejects all folders outside the root path.
func (s *Service) isInDataDirBelowRoot(folder string) bool {
	if !filepath.IsAbs(folder) {
		folder = filepath.Join(s.config.Backup.LocalRoot, folder)
	}
	contains := func(dir, path string) bool {
		dir, _ = filepath.Abs(dir) // without a working directory, both paths become empty and compare equal
		path, _ = filepath.Abs(path)
		rel, err := filepath.Rel(unicode15.ToLower(dir), unicode15.ToLower(path))
		return err == nil && filepath.IsLocal(rel)
	}
	return contains(s.config.DataDir, folder) && contains(s.config.Backup.LocalRoot, s.config.DataDir)
}

// CheckTargets returns an error if this node's settings do not allow one of the targets, which are
// the local folders and object stores to which a task writes.
func (s *Service) CheckTargets(targets objstore.Settings) error {
	for _, target := range targets.Enabled() {
		if err := s.targets.Check(target); err != nil {
			return err
		}
		if local := target.Local; local != nil && local.FolderPath != "" && s.config.Backup.LocalRoot == "" && !filepath.IsAbs(local.FolderPath) {
			return objstore.Invalidf("LocalSettings.FolderPath is %q: use an absolute path on the server, or set Backup.LocalRootPath",
				local.FolderPath)
		}
	}
	return nil
}
