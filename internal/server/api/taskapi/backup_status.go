package taskapi

import (
	"cmp"
	"time"

	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/tasks/backup/definition"
	"github.com/rookerydb/rookery/internal/tasks/backup/schedule"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// backupMetrics is the JSON form of a backup task in Rookery's own backup route.
type backupMetrics struct {
	TaskID                                         uint64 `json:"TaskId"`
	Name                                           string
	ServerWide, Disabled, Live                     bool
	State                                          job.TaskState
	Owner                                          *string
	Why                                            string
	Definition                                     definition.Task
	NextFull, NextIncremental, RetryAt, DelayUntil *time.Time
	LastFull, LastIncremental, LastProven          *time.Time
	LastError                                      *schedule.Failure
	Running                                        *schedule.Run
	Targets                                        []schedule.TargetReport
	Drills                                         []schedule.DrillResult
	Verification                                   *schedule.Verification
}

// getBackups returns the status of all backup tasks of a database.
func (h *handler) getBackups(r *web.Request) error {
	all, err := h.backups.Status(r.HTTP.Context(), r.DBName)
	if err != nil {
		return err
	}
	tasks := make([]backupMetrics, len(all.Tasks))
	for i, t := range all.Tasks {
		s, shown := &t.Status, backups.RedactedBackup(all.Record, t.Backup)
		tasks[i] = backupMetrics{
			TaskID: t.ID, Name: t.Name, ServerWide: t.ServerWide, Disabled: shown.Disabled, Live: t.Live, State: t.Task.State, Owner: web.NilIfEmpty(t.Task.Owner.Tag), Why: t.Task.Owner.Why,
			Definition: shown, LastFull: web.NilIfZero(s.LastFull()), LastIncremental: web.NilIfZero(s.LastIncremental()), LastProven: web.NilIfZero(s.LastProven()),
			LastError: s.Failure(h.now()), Running: s.Running, Targets: s.Report(), Drills: append([]schedule.DrillResult{}, s.Drills...), Verification: s.Verification,
		}
		told := &tasks[i]
		if times, err := shown.Timetable(); err == nil && !shown.Disabled {
			ahead := s.AfterRunning()
			told.NextFull, told.NextIncremental = web.NilIfZero(ahead.Due(times, schedule.Full)), web.NilIfZero(ahead.Due(times, schedule.Incremental))
			if told.DelayUntil = web.NilIfZero(ahead.DelayUntil); ahead.Failures > 0 {
				told.RetryAt = web.NilIfZero(ahead.RetryAt)
			}
		}
		if told.State == job.Active && told.LastError != nil { // the owner has not saved the failure yet
			told.State = job.Failing
		}
	}
	return r.JSON(struct {
		Now        time.Time
		LastProven *time.Time
		Warnings   []schedule.Warning
		Tasks      []backupMetrics
	}{h.now().UTC(), web.NilIfZero(all.LastProven), all.Warnings, tasks})
}

// getPeriodicBackupStatus returns the status of a backup task in the format of the official
// clients.
func (h *handler) getPeriodicBackupStatus(r *web.Request) error {
	all, t, err := h.namedBackup(r, access.ReadDatabase)
	if err != nil && !web.IsError[*state.BackupMissingError](err) {
		return err
	}
	var status map[string]any // null until the first backup has finished or failed
	if err == nil && (t.Status.Last != nil || t.Status.Error != nil) {
		status = periodicStatusOf(all.Record, t)
	}
	return r.JSON(map[string]any{"Status": status, "IsSharded": false})
}

func periodicStatusOf(d *state.Database, t backups.Task) map[string]any {
	s, shown := &t.Status, backups.RedactedBackup(d, t.Backup)
	last := cmp.Or(s.Last, &schedule.Run{})
	status := map[string]any{
		"TaskId": t.ID, "BackupType": shown.BackupType, "IsFull": last.Kind == schedule.Full, "IsEncrypted": isEncrypted(d, shown), "NodeTag": web.NilIfEmpty(last.Node),
		"DelayUntil": clientTime(s.DelayUntil), "OriginalBackupTime": clientTime(s.DelayedFrom),
		"LastFullBackup": clientTime(s.LastFull()), "LastIncrementalBackup": clientTime(s.LastIncremental()),
		"LastFullBackupInternal": clientTime(s.LastFull()), "LastIncrementalBackupInternal": clientTime(s.LastIncremental()),
		"LocalBackup": nil, "UploadToS3": nil, "UploadToAzure": nil, "UploadToGlacier": nil, "UploadToFtp": nil, "UploadToGoogleCloud": nil,
		"LastEtag": nil, "LastDatabaseChangeVector": nil, "LastRaftIndex": map[string]any{"LastEtag": nil}, "FolderName": nil,
		"DurationInMs": last.Duration.Milliseconds(), "LocalRetentionDurationInMs": nil, "Version": t.Task.Progress.Processed, "Error": nil, "LastOperationId": last.OperationID,
	}
	if s.Error != nil {
		status["Error"] = map[string]any{"Exception": s.Error.Message, "At": clientTime(s.Error.At)}
	}
	for _, to := range s.Targets {
		if newest := to.Newest(); newest != nil && status["FolderName"] == nil {
			status["FolderName"], status["LastEtag"] = newest.Folder, newest.Etag
		}
		name := "UploadTo" + to.Target
		if to.Target == "Local" {
			name = "LocalBackup"
		}
		status[name] = periodicTargetOf(to)
	}
	return status
}

func periodicTargetOf(t schedule.Target) map[string]any {
	told := map[string]any{
		"LastFullBackup": clientTime(schedule.TimeOf(t.LastFull)), "LastIncrementalBackup": clientTime(schedule.TimeOf(t.LastIncremental)),
		"FullBackupDurationInMs": nil, "IncrementalBackupDurationInMs": nil, "Exception": web.NilIfEmpty(t.Error),
	}
	if t.LastFull != nil {
		told["FullBackupDurationInMs"] = t.LastFull.Duration.Milliseconds()
	}
	if t.LastIncremental != nil {
		told["IncrementalBackupDurationInMs"] = t.LastIncremental.Duration.Milliseconds()
	}
	// some clients expect this misspelling
	told["IncrementalBackupDurationIsMs"] = told["IncrementalBackupDurationInMs"]
	switch file, last := t.LocalFile(), t.Newest(); {
	case file != nil:
		told["BackupDirectory"], told["FileName"], told["TempFolderUsed"] = file.BackupDirectory, file.FileName, false
	case last != nil:
		told["Skipped"], told["UploadProgress"] = false, map[string]any{
			"UploadType": "Chunked", "UploadState": "Done", "UploadedInBytes": last.SentBytes, "TotalInBytes": last.SentBytes,
			"BytesPutsPerSec": int64(float64(last.SentBytes) / max(last.Duration, time.Millisecond).Seconds()), "UploadTimeInMs": last.Duration.Milliseconds(),
		}
	}
	return told
}

func isEncrypted(d *state.Database, t definition.Task) bool {
	return t.EncryptionMode(d.Encrypted) != definition.NoEncryption
}

// backupAsOngoingTask returns a backup task in the format of the ongoing task routes.
func (h *handler) ongoingBackup(d *state.Database, t backups.Task) map[string]any {
	s, shown, now := &t.Status, backups.RedactedBackup(d, t.Backup), h.now()
	owner, _ := h.server.Cluster().State().Node(t.Task.Owner.Tag)
	told := map[string]any{
		"TaskId": t.ID, "TaskType": state.BackupKind, "TaskName": t.Name, "TaskState": "Enabled", "TaskConnectionStatus": "NotActive",
		"ResponsibleNode": responsibleNode{NodeTag: web.NilIfEmpty(owner.Tag), NodeURL: web.NilIfEmpty(owner.URL), ResponsibleNode: web.NilIfEmpty(owner.Tag)},
		"MentorNode":      shown.MentorNode, "PinToMentorNode": shown.PinToMentorNode, "Error": nil,
		"BackupType": shown.BackupType, "BackupUploadMode": cmp.Or(shown.BackupUploadMode, "Default"), "BackupDestinations": shown.TargetKinds(),
		"RetentionPolicy": shown.RetentionPolicy, "IsEncrypted": isEncrypted(d, shown), "LastFullBackup": clientTime(s.LastFull()), "LastIncrementalBackup": clientTime(s.LastIncremental()),
		"LastExecutingNodeTag": web.NilIfEmpty(cmp.Or(s.Last, &schedule.Run{}).Node), "OnGoingBackup": nil, "NextBackup": nil,
	}
	switch {
	case shown.Disabled:
		told["TaskState"] = "Disabled"
	case owner.Tag == "":
		told["TaskConnectionStatus"] = "None"
	case owner.Tag != h.server.NodeTag():
		told["TaskConnectionStatus"] = "NotOnThisNode"
	case t.Live:
		told["TaskConnectionStatus"] = "Active"
	}
	if f := s.Failure(now); f != nil {
		told["Error"] = f.Message
	}
	if run := s.Running; run != nil && (run.Kind == schedule.Full || run.Kind == schedule.Incremental) {
		told["OnGoingBackup"] = map[string]any{"StartTime": clientTime(run.Started), "IsFull": run.Kind == schedule.Full, "RunningBackupTaskId": cmp.Or(uint64(run.OperationID), t.ID)}
	}
	if times, err := shown.Timetable(); err == nil && !shown.Disabled {
		if kind, at := s.AfterRunning().Next(times, now); !at.IsZero() {
			told["NextBackup"] = map[string]any{
				"TimeSpan": timespan.Span(at.Sub(now)), "DateTime": clientTime(at), "IsFull": kind == schedule.Full, "OriginalBackupTime": clientTime(s.DelayedFrom),
			}
		}
	}
	return told
}
