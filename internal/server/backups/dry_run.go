package backups

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/cron"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// TestResult is the result of testing a backup definition on this node.
type TestResult struct {
	Full, Incremental ScheduleTestResult
	TimeZoneError     *string
	Targets           []TargetTestResult
}

// ScheduleTestResult lists the next times at which a cron expression is due.
type ScheduleTestResult struct {
	Next  []time.Time
	Error *string
}

// TargetTestResult reports whether a file could be written to a target and read back.
type TargetTestResult struct {
	Target, Location string
	Error            *string
}

// Test tests the schedules and targets of a definition, which may be incomplete, without saving it.
// It ignores the encryption settings. database is empty for a server-wide task. Test returns an
// error only if the request is invalid; failures of schedules and targets are in the result.
func (s *Service) Test(ctx context.Context, database string, task backupdef.Task, byOperator bool) (result TestResult, err error) {
	var d *state.Database
	var old state.Backup
	switch ref := (taskconfig.Ref{ID: task.TaskID}); {
	case task.TaskID == 0:
	case database == "":
		var serverWide state.ServerWideBackup
		serverWide, err = s.findServerWide(ctx, ref)
		old = serverWide.Backup
	default:
		if d, old, err = s.findBackup(ctx, database, ref); old.ServerWide {
			err = serverWideError(old)
		}
	}
	if err != nil {
		return result, err
	}
	task.BackupEncryptionSettings = nil
	def, _, err := s.completeDefinition(d, old, task.Definition, byOperator)
	if err != nil {
		return result, err
	}
	zone, err := cron.LoadZone(def.TimeZone)
	if result.TimeZoneError = errorText(err); err != nil {
		zone = time.UTC
	}
	result.Full = s.testSchedule("FullBackupFrequency", def.FullBackupFrequency, zone)
	result.Incremental = s.testSchedule("IncrementalBackupFrequency", def.IncrementalBackupFrequency, zone)
	result.Targets = make([]TargetTestResult, len(def.Enabled()))
	var wg sync.WaitGroup
	for i, dest := range def.Enabled() {
		wg.Go(func() {
			result.Targets[i] = TargetTestResult{
				Target: string(dest.Kind()), Location: dest.Location(), Error: errorText(s.testTarget(ctx, dest, def.ObjectLockFor.Duration())),
			}
		})
	}
	wg.Wait()
	return result, nil
}

func errorText(err error) *string {
	if err == nil {
		return nil
	}
	return new(err.Error())
}

func (s *Service) testSchedule(property string, text *string, zone *time.Location) ScheduleTestResult {
	times, err := backupdef.ParseTimes(property, text, zone)
	result := ScheduleTestResult{Next: []time.Time{}, Error: errorText(err)}
	for at := times.Next(s.now()); !at.IsZero() && len(result.Next) < scheduleTestTimes; at = times.Next(at) {
		result.Next = append(result.Next, at)
	}
	return result
}

// testTarget performs each operation that a backup needs on a target: it writes a file, reads it
// back and lists it. Backups do not need the permission to delete, so a failure to remove the file
// is ignored. If lockFor is positive, the target must also confirm that it locks files.
func (s *Service) testTarget(ctx context.Context, dest objstore.Destination, lockFor time.Duration) error {
	if dest.Local != nil {
		if err := s.taskConfig.CheckTargets(objstore.Settings{Local: dest.Local}); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, targetTestTimeout)
	defer cancel()
	opts := s.targets
	opts.Backoff.Attempts = 1 // do not retry while a user is waiting
	target, err := opts.Open(ctx, dest)
	if err != nil {
		return err
	}
	defer func() { _ = target.Close() }() // the error does not matter: each write is durable when it returns
	name, content := "connection-test-"+rand.Text()+".txt", []byte("Rookery wrote this file to test a backup target. You can delete it.\n")
	if err := target.Put(ctx, name, objstore.Bytes(content), time.Time{}); err != nil {
		return err
	}
	defer func() { _ = target.Remove(ctx, name) }()
	switch read, err := objstore.ReadAll(ctx, target, name); {
	case err != nil:
		return fmt.Errorf("a file was written, but cannot be read back: %w", err)
	case !bytes.Equal(read, content):
		return errors.New("a file was written, but its content differed when read back")
	}
	for _, err := range target.List(ctx, name) {
		if err != nil {
			return fmt.Errorf("a file was written, but files cannot be listed: %w", err)
		}
	}
	if lockFor > 0 {
		if err := target.CheckLocking(ctx); err != nil {
			return fmt.Errorf("a file was written, but object lock is not confirmed: %w", err)
		}
	}
	return nil
}
