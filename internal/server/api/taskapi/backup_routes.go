package taskapi

import (
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// backupSourceProperties describes the properties that identify a backup and a restore point in it.
// A restore point is a state of the database that can be restored from the backup, such as its
// state at a given time.
const backupSourceProperties = `Type?: 'Local' | 'S3' | 'Azure' | 'Sftp' | null, BackupLocation?: string | null, Settings?: object | null,
	FromTask?: {Database: string, TaskId: int, Target?: string | null} | null, BackupEncryptionSettings?: {Key?: string | null, EncryptionMode?: string | null} | null,
	SourceDatabase?: string | null, PointInTime?: string | null, Transaction?: int | null, Timeline?: string | null, LastFileNameToRestore?: string | null, OrEarlier?: bool | null`

func (h *handler) restoreRoutes() []web.Route {
	return web.InGroup("Restore", []web.Route{
		{
			Method: "POST", Path: "/admin/restore/points", Permission: access.Operate,
			Handler: h.postRestorePoints,
			Summary: "Lists the restore points in a backup location.",
			Query: []openapi.Param{
				{"type", "string", "Local, S3, Azure or Sftp: the body is then the settings of such a target, as in RavenDB's API"},
			},
			Bodies:    []string{"BackupSource"},
			Responses: []string{"200 RestorePoints"},
		},
		{
			Method: "POST", Path: "/admin/restore/database", Permission: access.Operate,
			Handler:   h.postRestore,
			Summary:   "Starts an operation that restores a backup as a new database.",
			Bodies:    []string{"RestoreRequest"},
			Responses: []string{"202 Begun", "404 Failure", "409 Failure"},
		},
		{
			Method: "POST", Path: "/admin/restore/documents", Permission: access.Operate,
			Handler:   h.postRestoreDocuments,
			Summary:   "Previews documents of a backup, or starts an operation that restores them into a database as new versions.",
			Bodies:    []string{"DocumentsRestoreRequest"},
			Responses: []string{"200 DocumentsPreview", "202 Begun", "404 Failure"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/restore/resume-tasks", Permission: access.AdminDatabase,
			Handler:   h.resumeRestoredTasks,
			Summary:   "Turns on the tasks that were turned off when the database was restored.",
			Query:     []openapi.Param{web.RequestIDParam},
			Responses: []string{"200 {RaftCommandIndex: int, Resumed: string[]}"},
		},
	})
}

func (h *handler) backupRoutes() []web.Route {
	task, database := openapi.Param{"taskId!", "int", "the ID of the backup task"}, openapi.Param{"name!", "string", "the name of the database"}
	kind, name := openapi.Param{"type", "string", "Backup (the default) or Replication"}, openapi.Param{"name!", "string", "the name of the server-wide task"}
	const changedResponse = "{Name: string, TaskId: int, RaftCommandIndex: int}"
	definitionBody, startedResponses := []string{"BackupDefinition"}, []string{
		"200 {ResponsibleNode: string, OperationNodeTag: string, OperationId: int}",
	}
	return web.InGroup("Backups", []web.Route{
		{
			// If the definition uses a folder, a program or a secret of the server, the caller also
			// needs access.Operate.
			Method: "POST", Path: "/databases/{db}/admin/periodic-backup", Permission: access.AdminDatabase,
			Handler:   h.putBackupTask,
			Summary:   "Creates a backup task, or replaces the one with the TaskId.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    definitionBody,
			Responses: []string{"201 " + changedResponse},
		},
		{
			Method: "GET", Path: "/databases/{db}/admin/periodic-backup/config", Permission: access.AdminDatabase,
			Handler:   h.getAllowedBackupTargets,
			Summary:   "Returns which targets this node allows.",
			Responses: []string{"200 {LocalRootPath: string | null, AllowedDestinations: string[], AllowedAwsRegions: null}"},
		},
		{
			Method: "GET", Path: "/databases/{db}/admin/backups", Permission: access.AdminDatabase,
			Handler: h.getBackups,
			Summary: "Returns the state of all backup tasks of a database, and its warnings.",
			Responses: []string{
				"200 {Now: time, LastProven: time | null, Warnings: {Kind: string, TaskId: int, Text: string}[], Tasks: BackupTask[]}",
			},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/backups/test", Permission: access.AdminDatabase,
			Handler:   h.testBackup,
			Summary:   "Tests the targets of a definition, and returns the next times of its schedule.",
			Bodies:    definitionBody,
			Responses: []string{"200 BackupTest"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/backups/drill", Permission: access.AdminDatabase,
			Handler:   h.startDrill,
			Summary:   "Runs a restore drill of a task's newest backup.",
			Query:     []openapi.Param{task},
			Responses: startedResponses,
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/backups/verify", Permission: access.AdminDatabase,
			Handler:   h.startVerification,
			Summary:   "Reads all files of a task again, and compares their checksums.",
			Query:     []openapi.Param{task},
			Responses: startedResponses,
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/backup/database", Permission: access.AdminDatabase,
			Handler:   h.startBackup,
			Summary:   "Runs a backup task now.",
			Query:     []openapi.Param{task, {"isFullBackup", "bool", "false makes an incremental backup; true by default"}},
			Responses: startedResponses,
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/backup", Permission: access.AdminDatabase,
			Handler:   h.backUpOnce,
			Summary:   "Runs one full backup on this node, without a task.",
			Query:     []openapi.Param{{"operationId", "int", "a reserved ID for the operation"}},
			Bodies:    definitionBody,
			Responses: startedResponses,
		},
		{
			// This route and the next have no database in their path, so their handlers check the
			// caller's access to the database in the parameter "name".
			Method: "GET", Path: "/periodic-backup", Permission: access.AnyUser,
			Handler:   h.getBackupTask,
			Summary:   "Returns the definition of a backup task. It needs the permission to administer the database.",
			Query:     []openapi.Param{database, task},
			Responses: []string{"200 BackupDefinition"},
		},
		{
			Method: "GET", Path: "/periodic-backup/status", Permission: access.AnyUser,
			Handler:   h.getPeriodicBackupStatus,
			Summary:   "Returns the last backup of a task, for RavenDB clients. It needs the permission to read the database.",
			Query:     []openapi.Param{database, task},
			Responses: []string{"200 {Status: object | null, IsSharded: bool}"},
		},
		{
			Method: "POST", Path: "/admin/backup-task/delay", Permission: access.Operate,
			Handler: h.delayBackup,
			Summary: "Stops a running backup, and starts it again later.",
			Query: []openapi.Param{
				{"database!", "string", "the name of the database"},
				{"taskId!", "int", "the ID of the task, or of its running operation"},
				{"duration!", "span", "for how long the task makes no scheduled backup"},
			},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/admin/backups/test", Permission: access.Operate,
			Handler:   h.testBackup,
			Summary:   "Tests a server-wide definition.",
			Bodies:    definitionBody,
			Responses: []string{"200 BackupTest"},
		},
		{
			Method: "PUT", Path: "/admin/configuration/server-wide/backup", Permission: access.Operate,
			Handler:   h.putServerWideBackup,
			Summary:   "Creates a backup task for all databases, or replaces the one with the TaskId or Name.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    definitionBody,
			Responses: []string{"200 " + changedResponse},
		},
		{
			Method: "DELETE", Path: "/admin/configuration/server-wide/backup", Permission: access.Operate,
			Handler:   h.deleteServerWideBackup,
			Summary:   "Deletes a server-wide backup task, for older clients.",
			Query:     []openapi.Param{name, web.RequestIDParam},
			Responses: []string{"200 " + changedResponse},
		},
		{
			Method: "DELETE", Path: "/admin/configuration/server-wide/task", Permission: access.Operate,
			Handler:   h.deleteServerWideTask,
			Summary:   "Deletes a server-wide task. Its backups and documents stay.",
			Query:     []openapi.Param{kind, name, web.RequestIDParam},
			Responses: []string{"200 " + changedResponse},
		},
		{
			Method: "GET", Path: "/admin/configuration/server-wide/tasks", Permission: access.Operate,
			Handler:   h.getServerWideTasks,
			Summary:   "Lists the server-wide backup tasks or external replications.",
			Query:     []openapi.Param{kind, {"name", "string", "only the task with this name"}},
			Responses: []string{"200 {Results: BackupDefinition[] | ServerWideReplication[]}"},
		},
		{
			Method: "POST", Path: "/admin/configuration/server-wide/state", Permission: access.Operate,
			Handler:   h.toggleServerWideTask,
			Summary:   "Disables or enables a server-wide task.",
			Query:     []openapi.Param{kind, name, {"disable!", "bool", "false enables it"}, web.RequestIDParam},
			Responses: []string{"204"},
		},
	})
}
