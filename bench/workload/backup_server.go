package workload

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"
)

// RunServerBackups measures the backups of the server program s.Bin.
func RunServerBackups(c *Config, subject string, s Server) ([]Result, error) {
	if s.Bin == "" {
		return nil, errors.New("-bin must name the program to start")
	}
	return RunBackups(c, subject, func(dir string, orders OrderGenerator) (Dumper, error) {
		db, err := startHTTPDatabase(s, dir, orders)
		return &backupDatabase{db}, err
	})
}

// backupDatabase is a Rookery database that takes logical backups and snapshots. Its backups skip
// the restore drill, because restores are measured separately.
type backupDatabase struct{ *localHTTPDatabase }

func (d *backupDatabase) dataFile() string { return filepath.Join(d.dir, "Databases", d.name, "data") }

func (d *backupDatabase) Dump(folder string) error { return d.backup("Backup", folder) }

// backup takes a one-time backup into folder, and waits until it has finished. kind is the
// protocol's BackupType: "Backup" for a logical backup, or "Snapshot".
func (d *backupDatabase) backup(kind, folder string) error {
	return d.runOperation("POST", "/admin/backup",
		fmt.Sprintf(`{"BackupType":%q,"SkipDrill":true,"LocalSettings":{"FolderPath":%q}}`, kind, folder))
}

// RestoreDump restores a logical backup or a snapshot.
func (d *backupDatabase) RestoreDump(folder string, count uint64) error {
	name := "restored-" + filepath.Base(folder)
	if err := (&httpDatabase{host: d.host}).runOperation("POST", "/admin/restore/database",
		fmt.Sprintf(`{"DatabaseName":%q,"BackupLocation":%q}`, name, folder)); err != nil {
		return err
	}
	var stats struct{ CountOfDocuments uint64 }
	if err := (&httpDatabase{host: d.host, base: "/databases/" + name}).doJSON("GET", "/collections/stats", "", &stats); err != nil {
		return err
	}
	if stats.CountOfDocuments != count {
		return fmt.Errorf("%d of %d orders were restored", stats.CountOfDocuments, count)
	}
	return nil
}

// startLogShipping defines a continuous backup, and waits for its first snapshot.
func (d *backupDatabase) startLogShipping(folder string) error {
	definition := fmt.Sprintf(`{"Name":"log","BackupType":"Snapshot","Continuous":true,"SkipDrill":true,"LocalSettings":{"FolderPath":%q}}`,
		folder)
	if err := d.doJSON("POST", "/admin/periodic-backup", definition, &struct{}{}); err != nil {
		return err
	}
	return d.awaitShipped(time.Time{})
}

// awaitShipped waits until the database can be restored to a point in time later than the given
// one.
func (d *backupDatabase) awaitShipped(since time.Time) error {
	return WaitUntil("the log is shipped", func() bool {
		var state struct {
			Tasks []struct {
				Targets []struct{ RestorableUntil time.Time }
			}
		}
		err := d.doJSON("GET", "/admin/backups", "", &state)
		return err == nil && len(state.Tasks) == 1 && len(state.Tasks[0].Targets) == 1 &&
			state.Tasks[0].Targets[0].RestorableUntil.After(since)
	})
}
