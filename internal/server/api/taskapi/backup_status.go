package taskapi

import (
	"cmp"
	"time"

	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
	"github.com/rookerydb/rookery/internal/tasks/backup/schedule"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// backupTaskStatus is the JSON form of a backup task in the response of getBackups. Live is true if
// the status has just been obtained from the task's owner, and false if it is the last status that
// the owner saved. LastProven is when a restore drill last passed.
type backupTaskStatus struct {
	TaskID                     uint64 `json:"TaskId"`
	Name                       string
	ServerWide, Disabled, Live bool
	State                      job.TaskState
	Owner                      *string
	// the reason why Owner is the task's owner, or why the task has none
	Why                                            string
	Definition                                     backupdef.Task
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
	status, err := h.backups.Status(r.HTTP.Context(), r.DBName)
	if err != nil {
		return err
	}
	tasks := make([]backupTaskStatus, len(status.Tasks))
	for i, t := range status.Tasks {
		s, def := &t.Status, backups.RedactedBackup(status.Record, t.Backup)
		tasks[i] = backupTaskStatus{
			TaskID: t.ID, Name: t.Name, ServerWide: t.ServerWide, Disabled: def.Disabled, Live: t.Live,
			State: t.JobStatus.State, Owner: web.NilIfEmpty(t.JobStatus.Owner.Tag), Why: t.JobStatus.Owner.Why,
			Definition: def, LastFull: web.NilIfZero(s.LastFull()), LastIncremental: web.NilIfZero(s.LastIncremental()),
			LastProven: web.NilIfZero(s.LastProven()),
			LastError:  s.Failure(h.now()), Running: s.Running, Targets: s.Report(),
			Drills: append([]schedule.DrillResult{}, s.Drills...), Verification: s.Verification,
		}
		result := &tasks[i]
		if timetable, err := def.Timetable(); err == nil && !def.Disabled {
			next := s.AssumeRunSucceeded()
			result.NextFull = web.NilIfZero(next.Due(timetable, schedule.Full))
			result.NextIncremental = web.NilIfZero(next.Due(timetable, schedule.Incremental))
			if result.DelayUntil = web.NilIfZero(next.DelayUntil); next.Failures > 0 {
				result.RetryAt = web.NilIfZero(next.RetryAt)
			}
		}
		// State comes from the progress that the owner last saved, so it can still be Active
		// although LastError already shows a failure.
		if result.State == job.Active && result.LastError != nil {
			result.State = job.Failing
		}
	}
	return r.JSON(struct {
		Now        time.Time
		LastProven *time.Time
		Warnings   []schedule.Warning
		Tasks      []backupTaskStatus
	}{h.now().UTC(), web.NilIfZero(status.LastProven), status.Warnings, tasks})
}

// getPeriodicBackupStatus returns the status of a backup task in the format of the official
// clients, which call a backup task a "periodic backup".
func (h *handler) getPeriodicBackupStatus(r *web.Request) error {
	backupStatus, t, err := h.findRequestedBackup(r, access.ReadDatabase)
	if err != nil && !web.IsError[*state.BackupMissingError](err) {
		return err
	}
	var status map[string]any // null until the first backup has finished or failed
	if err == nil && (t.Status.Last != nil || t.Status.Error != nil) {
		status = periodicBackupStatus(backupStatus.Record, t)
	}
	return r.JSON(map[string]any{"Status": status, "IsSharded": false})
}

// periodicBackupStatus builds the Status property of getPeriodicBackupStatus. The format has one
// property for each kind of target, such as LocalBackup or UploadToS3, which is null unless the
// task has a status for such a target.
func periodicBackupStatus(d *state.Database, t backups.Task) map[string]any {
	s, def := &t.Status, backups.RedactedBackup(d, t.Backup)
	last := cmp.Or(s.Last, &schedule.Run{})
	status := map[string]any{
		"TaskId": t.ID, "BackupType": def.BackupType, "IsFull": last.Kind == schedule.Full,
		"IsEncrypted": encryptsBackups(d, def), "NodeTag": web.NilIfEmpty(last.Node),
		"DelayUntil": formatClientTime(s.DelayUntil), "OriginalBackupTime": formatClientTime(s.DelayedFrom),
		"LastFullBackup": formatClientTime(s.LastFull()), "LastIncrementalBackup": formatClientTime(s.LastIncremental()),
		"LastFullBackupInternal": formatClientTime(s.LastFull()), "LastIncrementalBackupInternal": formatClientTime(s.LastIncremental()),
		"LocalBackup": nil, "UploadToS3": nil, "UploadToAzure": nil, "UploadToGlacier": nil, "UploadToFtp": nil, "UploadToGoogleCloud": nil,
		"LastEtag": nil, "LastDatabaseChangeVector": nil, "LastRaftIndex": map[string]any{"LastEtag": nil}, "FolderName": nil,
		"DurationInMs": last.Duration.Milliseconds(), "LocalRetentionDurationInMs": nil,
		"Version": t.JobStatus.Progress.Processed, "Error": nil, "LastOperationId": last.OperationID,
	}
	if s.Error != nil {
		status["Error"] = map[string]any{"Exception": s.Error.Message, "At": formatClientTime(s.Error.At)}
	}
	for _, dest := range s.Targets {
		if newest := dest.NewestBackup(); newest != nil && status["FolderName"] == nil {
			status["FolderName"], status["LastEtag"] = newest.Folder, newest.Etag
		}
		name := "UploadTo" + dest.Target
		if dest.Target == "Local" {
			name = "LocalBackup"
		}
		status[name] = periodicTargetStatus(dest)
	}
	return status
}

// periodicTargetStatus returns the status of one target for periodicBackupStatus. It describes the
// newest backup as a file for a local target, and as a finished upload for any other target.
func periodicTargetStatus(t schedule.Target) map[string]any {
	status := map[string]any{
		"LastFullBackup": formatClientTime(schedule.BackupTime(t.LastFull)), "LastIncrementalBackup": formatClientTime(schedule.BackupTime(t.LastIncremental)),
		"FullBackupDurationInMs": nil, "IncrementalBackupDurationInMs": nil, "Exception": web.NilIfEmpty(t.Error),
	}
	if t.LastFull != nil {
		status["FullBackupDurationInMs"] = t.LastFull.Duration.Milliseconds()
	}
	if t.LastIncremental != nil {
		status["IncrementalBackupDurationInMs"] = t.LastIncremental.Duration.Milliseconds()
	}
	// Some clients expect this property under a misspelled name, with "IsMs" in place of "InMs".
	status["IncrementalBackupDurationIsMs"] = status["IncrementalBackupDurationInMs"]
	switch file, last := t.LocalFile(), t.NewestBackup(); {
	case file != nil:
		status["BackupDirectory"], status["FileName"], status["TempFolderUsed"] = file.BackupDirectory, file.FileName, false
	case last != nil:
		status["Skipped"], status["UploadProgress"] = false, map[string]any{
			"UploadType": "Chunked", "UploadState": "Done", "UploadedInBytes": last.SentBytes, "TotalInBytes": last.SentBytes,
			"BytesPutsPerSec": int64(float64(last.SentBytes) / max(last.Duration, time.Millisecond).Seconds()),
			"UploadTimeInMs":  last.Duration.Milliseconds(),
		}
	}
	return status
}

// encryptsBackups reports whether task t encrypts its backups of database d.
func encryptsBackups(d *state.Database, t backupdef.Task) bool {
	return t.EncryptionMode(d.Encrypted) != backupdef.NoEncryption
}

// backupAsOngoingTask returns a backup task in the format of the ongoing task routes (see
// ongoing_tasks.go).
//
// TaskConnectionStatus is "None" if the task has no owner, "NotOnThisNode" if another node owns it,
// and "Active" if it runs on this node. Otherwise, and for a disabled task, it is "NotActive".
// RunningBackupTaskId is the ID of the running backup's operation, or the task's ID if there is no
// operation; delayBackup accepts either.
func (h *handler) backupAsOngoingTask(d *state.Database, t backups.Task) map[string]any {
	s, def, now := &t.Status, backups.RedactedBackup(d, t.Backup), h.now()
	owner, _ := h.server.Cluster().State().Node(t.JobStatus.Owner.Tag)
	info := map[string]any{
		"TaskId": t.ID, "TaskType": state.BackupKind, "TaskName": t.Name, "TaskState": "Enabled", "TaskConnectionStatus": "NotActive",
		"ResponsibleNode": responsibleNode{
			NodeTag: web.NilIfEmpty(owner.Tag), NodeURL: web.NilIfEmpty(owner.URL), ResponsibleNode: web.NilIfEmpty(owner.Tag),
		},
		"MentorNode": def.MentorNode, "PinToMentorNode": def.PinToMentorNode, "Error": nil,
		"BackupType": def.BackupType, "BackupUploadMode": cmp.Or(def.BackupUploadMode, "Default"), "BackupDestinations": def.TargetKinds(),
		"RetentionPolicy": def.RetentionPolicy, "IsEncrypted": encryptsBackups(d, def),
		"LastFullBackup": formatClientTime(s.LastFull()), "LastIncrementalBackup": formatClientTime(s.LastIncremental()),
		"LastExecutingNodeTag": web.NilIfEmpty(cmp.Or(s.Last, &schedule.Run{}).Node), "OnGoingBackup": nil, "NextBackup": nil,
	}
	switch {
	case def.Disabled:
		info["TaskState"] = "Disabled"
	case owner.Tag == "":
		info["TaskConnectionStatus"] = "None"
	case owner.Tag != h.server.NodeTag():
		info["TaskConnectionStatus"] = "NotOnThisNode"
	case t.Live:
		info["TaskConnectionStatus"] = "Active"
	}
	if f := s.Failure(now); f != nil {
		info["Error"] = f.Message
	}
	if run := s.Running; run != nil && (run.Kind == schedule.Full || run.Kind == schedule.Incremental) {
		info["OnGoingBackup"] = map[string]any{
			"StartTime": formatClientTime(run.Started), "IsFull": run.Kind == schedule.Full,
			"RunningBackupTaskId": cmp.Or(uint64(run.OperationID), t.ID),
		}
	}
	if timetable, err := def.Timetable(); err == nil && !def.Disabled {
		if kind, at := s.AssumeRunSucceeded().Next(timetable, now); !at.IsZero() {
			info["NextBackup"] = map[string]any{
				"TimeSpan": timespan.Span(at.Sub(now)), "DateTime": formatClientTime(at), "IsFull": kind == schedule.Full,
				"OriginalBackupTime": formatClientTime(s.DelayedFrom),
			}
		}
	}
	return info
}
