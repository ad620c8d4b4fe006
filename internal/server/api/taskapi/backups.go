package taskapi

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
	"github.com/rookerydb/rookery/internal/tasks/backup/schedule"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// This file contains the routes that define and run backups. The status routes are in
// backup_status.go.

// backupDefinitionBytesMax limits a backup definition. It is large enough for a server-wide
// definition that excludes thousands of databases.
const backupDefinitionBytesMax = 1 << 20

// readBackupTask reads the backup definition in the body. Its errors never quote the body, which
// contains credentials.
func readBackupTask(r *web.Request) (backupdef.Task, error) {
	text, err := r.ReadBody()
	defer clear(text)
	switch {
	case err != nil:
		return backupdef.Task{}, err
	case len(text) == 0 || len(text) > backupDefinitionBytesMax:
		return backupdef.Task{}, &web.InvalidError{What: "the request body", Want: "a backup definition of at most 1 MiB"}
	}
	task, err := backupdef.Parse(text)
	if err == nil && r.Audit != nil {
		for _, dest := range task.Enabled() { // the audit log must show where the data goes
			r.Audit.Target = strings.TrimSpace(r.Audit.Target + " Target=" + strconv.Quote(web.Truncate(dest.Location())))
		}
	}
	return task, err
}

// backupChangeOptions returns the options for a change of a backup task that r requests. They
// record whether the caller is an operator, because only an operator may define a backup that uses
// a folder, a program or a secret of the server.
func backupChangeOptions(r *web.Request) backups.ChangeOptions {
	return backups.ChangeOptions{RequestID: r.RaftRequestID(), ByOperator: r.Caller.May(access.Operate, "")}
}

// readBackupRef reads the parameter "taskId".
func readBackupRef(r *web.Request) (taskconfig.Ref, error) {
	text := r.Params.Get("taskId")
	id, err := strconv.ParseUint(text, 10, 63)
	if err != nil || id == 0 {
		return taskconfig.Ref{}, &web.InvalidError{What: "parameter taskId", Value: text, Want: "the ID of a backup task"}
	}
	return taskconfig.Ref{ID: id}, nil
}

// readDatabaseParam reads a database name from the parameter param, for routes that have no
// database in their path. It returns an error if the caller lacks the permission on that database.
func readDatabaseParam(r *web.Request, param string, permission access.Permission) (string, error) {
	name := r.Params.Get(param)
	if name == "" {
		return "", &web.InvalidError{What: "parameter " + param, Want: "the database's name"}
	}
	return name, r.Caller.Check(permission, name)
}

// putBackupTask creates or replaces a backup task.
func (h *handler) putBackupTask(r *web.Request) error {
	task, err := readBackupTask(r)
	if err != nil {
		return err
	}
	changed, err := h.backups.Put(r.HTTP.Context(), r.DBName, task, backupChangeOptions(r))
	if err != nil {
		return err
	}
	r.Status = http.StatusCreated
	return writeTaskConfigResult(r, changed)
}

// writeTaskConfigResult writes the response to a change of a backup task or of a server-wide task.
func writeTaskConfigResult(r *web.Request, changed taskconfig.Result) error {
	return r.JSON(struct {
		Name             string
		TaskID           uint64 `json:"TaskId"`
		RaftCommandIndex uint64
	}{changed.Name, changed.ID, changed.Index})
}

// getBackupTask returns the definition of a backup task, with its secrets redacted.
func (h *handler) getBackupTask(r *web.Request) error {
	status, task, err := h.findRequestedBackup(r, access.AdminDatabase)
	if err != nil {
		return err
	}
	return r.JSON(backups.RedactedBackup(status.Record, task.Backup))
}

// findRequestedBackup returns the task that the parameters "name" (the database) and "taskId"
// identify, along with the status of all backups of that database.
func (h *handler) findRequestedBackup(r *web.Request, permission access.Permission) (status backups.Status, task backups.Task, err error) {
	name, err := readDatabaseParam(r, "name", permission)
	if err != nil {
		return status, task, err
	}
	ref, err := readBackupRef(r)
	if err == nil {
		status, err = h.backups.Status(r.HTTP.Context(), name)
	}
	if err == nil {
		task, err = status.Find(ref)
	}
	return status, task, err
}

// getAllowedBackupTargets returns the kinds of backup targets, which are the same on every node,
// and the folder to which this node confines local backups, if any.
func (h *handler) getAllowedBackupTargets(r *web.Request) error {
	return r.JSON(struct {
		LocalRootPath       *string
		AllowedDestinations []objstore.Kind
		AllowedAwsRegions   []string
	}{web.NilIfEmpty(h.server.Config().Backup.LocalRoot), []objstore.Kind{objstore.Local, objstore.S3, objstore.Azure, objstore.SFTP}, nil})
}

// startBackup runs a backup task immediately. The backup is full unless isFullBackup is false.
func (h *handler) startBackup(r *web.Request) error {
	full, err := r.BoolParam("isFullBackup")
	if err != nil {
		return err
	}
	if full || r.Params.Get("isFullBackup") == "" {
		return h.startBackupRun(r, schedule.Full)
	}
	return h.startBackupRun(r, schedule.Incremental)
}

func (h *handler) startDrill(r *web.Request) error { return h.startBackupRun(r, schedule.Drill) }

func (h *handler) startVerification(r *web.Request) error {
	return h.startBackupRun(r, schedule.Verify)
}

// startBackupRun asks the owner of the task in the parameter "taskId" to start a backup, a restore
// drill or a verification, depending on kind. It responds with the owner's tag and the ID of the
// operation on that node.
func (h *handler) startBackupRun(r *web.Request, kind schedule.Kind) error {
	ref, err := readBackupRef(r)
	if err != nil {
		return err
	}
	owner, id, err := h.backups.Start(r.HTTP.Context(), r.DBName, ref, kind)
	if err != nil {
		return err
	}
	return writeBackupStarted(r, owner, id)
}

func writeBackupStarted(r *web.Request, node string, id operation.ID) error {
	return r.JSON(struct {
		ResponsibleNode, OperationNodeTag string
		OperationID                       operation.ID `json:"OperationId"`
	}{node, node, id})
}

// backUpOnce starts a one-time full backup that belongs to no task. It runs as an operation, under
// the ID that the client has reserved and passed in the parameter "operationId", or else under a
// new ID.
func (h *handler) backUpOnce(r *web.Request) error {
	text := r.Params.Get("operationId")
	reservedOperationID, err := strconv.ParseUint(cmp.Or(text, "0"), 10, 63)
	if err != nil {
		return &web.InvalidError{What: "parameter operationId", Value: text, Want: "an operation ID"}
	}
	task, err := readBackupTask(r)
	if err != nil {
		return err
	}
	id, err := h.backups.StartOneTimeBackup(r.HTTP.Context(), r.DBName, task.Definition, backupChangeOptions(r).ByOperator, operation.ID(reservedOperationID))
	if err != nil {
		return err
	}
	return writeBackupStarted(r, h.server.NodeTag(), id)
}

// delayBackup stops the running backup of a task, and postpones the task's scheduled backups for
// the duration in the request.
func (h *handler) delayBackup(r *web.Request) error {
	name, err := readDatabaseParam(r, "database", access.AdminDatabase)
	if err != nil {
		return err
	}
	ref, err := readBackupRef(r)
	if err != nil {
		return err
	}
	text := r.Params.Get("duration")
	delay, err := timespan.ParseSpan(text)
	if err != nil || delay == 0 {
		return &web.InvalidError{What: "parameter duration", Value: text, Want: "a time span such as 01:00:00"}
	}
	if err := h.backups.Delay(r.HTTP.Context(), name, ref.ID, delay.Duration()); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// testBackup checks a backup definition without saving it, either for one database or server-wide.
// It tries each target, and returns the next times of the schedules.
func (h *handler) testBackup(r *web.Request) error {
	task, err := readBackupTask(r)
	if err != nil {
		return err
	}
	result, err := h.backups.Test(r.HTTP.Context(), r.DBName, task, backupChangeOptions(r).ByOperator)
	if err != nil {
		return err
	}
	return r.JSON(result)
}

func (h *handler) putServerWideBackup(r *web.Request) error {
	task, err := readBackupTask(r)
	if err != nil {
		return err
	}
	changed, err := h.backups.PutServerWide(r.HTTP.Context(), task, backupChangeOptions(r))
	if err != nil {
		return err
	}
	return writeTaskConfigResult(r, changed)
}

// checkServerWideType returns an error unless the parameter "type" is absent or names a kind of
// task that can be server-wide: a backup or an external replication.
func checkServerWideType(r *web.Request) error {
	if kind := r.Params.Get("type"); kind != "" && !isBackupRequest(r) && !isReplicationRequest(r) {
		return &web.InvalidError{What: "parameter type", Value: kind, Want: state.BackupKind + " or " + state.ReplicationKind}
	}
	return nil
}

// readServerWideName returns the name of a server-wide task from the required parameter "name". It
// also validates the parameter "type".
func readServerWideName(r *web.Request) (string, error) {
	name := r.Params.Get("name")
	if err := checkServerWideType(r); err != nil || name != "" {
		return name, err
	}
	return "", &web.InvalidError{What: "parameter name", Want: "the name of a server-wide task"}
}

func (h *handler) getServerWideBackups(r *web.Request) error {
	if err := checkServerWideType(r); err != nil {
		return err
	}
	resp := struct{ Results []backupdef.Task }{[]backupdef.Task{}}
	for _, b := range h.backups.ListServerWide(r.HTTP.Context(), taskconfig.Ref{Name: r.Params.Get("name")}) {
		resp.Results = append(resp.Results, backups.RedactedServerWideBackup(b))
	}
	return r.JSON(resp)
}

func (h *handler) toggleServerWideBackup(r *web.Request) error {
	name, err := readServerWideName(r)
	if err != nil {
		return err
	}
	disable, err := disableParam(r)
	if err != nil {
		return err
	}
	if _, err := h.backups.SetServerWideDisabled(r.HTTP.Context(), name, disable, backupChangeOptions(r)); err != nil {
		return err
	}
	r.NoContent() // some clients fail if the response has a body
	return nil
}

func (h *handler) deleteServerWideBackup(r *web.Request) error {
	name, err := readServerWideName(r)
	if err != nil {
		return err
	}
	changed, err := h.backups.DeleteServerWide(r.HTTP.Context(), name, backupChangeOptions(r))
	if err != nil {
		return err
	}
	return writeTaskConfigResult(r, changed)
}
