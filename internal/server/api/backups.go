package api

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/tasks/backup/definition"
	"github.com/rookerydb/rookery/internal/tasks/backup/schedule"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// The routes that define and run backups. Those that tell how they stand are in backup_status.go.

// backupDefinitionBytesMax is room for a definition that excludes thousands of databases.
const backupDefinitionBytesMax = 1 << 20

// readBackupTask reads the body. Its errors do not quote that, since it has credentials.
func (r *request) readBackupTask() (definition.Task, error) {
	text, err := r.readBody()
	defer clear(text)
	switch {
	case err != nil:
		return definition.Task{}, err
	case len(text) == 0 || len(text) > backupDefinitionBytesMax:
		return definition.Task{}, &invalidError{what: "the request body", want: "a backup definition of at most 1 MiB"}
	}
	task, err := definition.Parse(text)
	if err == nil && r.audit != nil {
		for _, to := range task.Enabled() { // where the data goes is what an auditor wants to know
			r.audit.Target = strings.TrimSpace(r.audit.Target + " Target=" + strconv.Quote(clip(to.Location())))
		}
	}
	return task, err
}

func (r *request) backupChange() server.BackupChange {
	return server.BackupChange{RequestID: r.raftRequestID(), ByOperator: r.caller.May(isOperator, "")}
}

// backupID reads the parameter taskId.
func (r *request) backupID() (server.BackupRef, error) {
	text := r.params.get("taskId")
	id, err := strconv.ParseUint(text, 10, 63)
	if err != nil || id == 0 {
		return server.BackupRef{}, &invalidError{what: "parameter taskId", value: text, want: "the ID of a backup task"}
	}
	return server.BackupRef{ID: id}, nil
}

// namedDatabase reads the database of a route that has it in a parameter, and refuses a caller who lacks a permission for it.
func (r *request) namedDatabase(param string, needs access.Permission) (string, error) {
	name := r.params.get(param)
	if name == "" {
		return "", &invalidError{what: "parameter " + param, want: "the database's name"}
	}
	return name, r.caller.Check(needs, name)
}

// putBackupTask creates or replaces a backup task.
func (h *handler) putBackupTask(r *request) error {
	task, err := r.readBackupTask()
	if err != nil {
		return err
	}
	done, err := h.server.PutBackup(r.http.Context(), r.dbName, task, r.backupChange())
	if err != nil {
		return err
	}
	r.status = http.StatusCreated
	return r.changedBackup(done)
}

func (r *request) changedBackup(done server.ChangedBackup) error {
	return r.json(struct {
		Name             string
		TaskID           uint64 `json:"TaskId"`
		RaftCommandIndex uint64
	}{done.Name, done.ID, done.Index})
}

// getBackupTask returns a definition.
func (h *handler) getBackupTask(r *request) error {
	all, task, err := h.namedBackup(r, mayAdmin)
	if err != nil {
		return err
	}
	return r.json(server.ShownBackup(all.Record, task.Backup))
}

// namedBackup returns the task in the parameters name and taskId.
func (h *handler) namedBackup(r *request, needs access.Permission) (all server.Backups, task server.BackupTask, err error) {
	name, err := r.namedDatabase("name", needs)
	if err != nil {
		return all, task, err
	}
	ref, err := r.backupID()
	if err == nil {
		all, err = h.server.Backups(r.http.Context(), name)
	}
	if err == nil {
		task, err = all.Find(ref)
	}
	return all, task, err
}

// getBackupLimits tells what this node allows a definition.
func (h *handler) getBackupLimits(r *request) error {
	return r.json(struct {
		LocalRootPath       *string
		AllowedDestinations []target.Kind
		AllowedAwsRegions   []string
	}{optional(h.server.Config().Backup.LocalRoot), []target.Kind{target.Local, target.S3, target.Azure, target.SFTP}, nil})
}

// startBackup runs a task now.
func (h *handler) startBackup(r *request) error {
	full, err := r.boolParam("isFullBackup")
	if err != nil {
		return err
	}
	if full || r.params.get("isFullBackup") == "" {
		return h.startBackupRun(r, schedule.Full)
	}
	return h.startBackupRun(r, schedule.Incremental)
}

func (h *handler) startDrill(r *request) error { return h.startBackupRun(r, schedule.Drill) }

func (h *handler) startVerification(r *request) error { return h.startBackupRun(r, schedule.Verify) }

func (h *handler) startBackupRun(r *request, kind schedule.Kind) error {
	ref, err := r.backupID()
	if err != nil {
		return err
	}
	owner, id, err := h.server.StartBackup(r.http.Context(), r.dbName, ref, kind)
	if err != nil {
		return err
	}
	return r.backupStarted(owner, id)
}

func (r *request) backupStarted(node string, id operation.ID) error {
	return r.json(struct {
		ResponsibleNode, OperationNodeTag string
		OperationID                       operation.ID `json:"OperationId"`
	}{node, node, id})
}

// backUpOnce makes a full backup that belongs to no task.
func (h *handler) backUpOnce(r *request) error {
	text := r.params.get("operationId")
	reserved, err := strconv.ParseUint(cmp.Or(text, "0"), 10, 63)
	if err != nil {
		return &invalidError{what: "parameter operationId", value: text, want: "the number of an operation"}
	}
	task, err := r.readBackupTask()
	if err != nil {
		return err
	}
	id, err := h.server.BackUpOnce(r.http.Context(), r.dbName, task.Definition, r.backupChange().ByOperator, operation.ID(reserved))
	if err != nil {
		return err
	}
	return r.backupStarted(h.server.NodeTag(), id)
}

// delayBackup postpones the backup that a task is making.
func (h *handler) delayBackup(r *request) error {
	name, err := r.namedDatabase("database", mayAdmin)
	if err != nil {
		return err
	}
	ref, err := r.backupID()
	if err != nil {
		return err
	}
	text := r.params.get("duration")
	by, err := definition.ParseSpan(text)
	if err != nil || by == 0 {
		return &invalidError{what: "parameter duration", value: text, want: "a time span such as 01:00:00"}
	}
	if err := h.server.DelayBackup(r.http.Context(), name, ref.ID, by.Duration()); err != nil {
		return err
	}
	r.noContent()
	return nil
}

// tryBackup tries a definition of a database, or a server-wide one.
func (h *handler) tryBackup(r *request) error {
	task, err := r.readBackupTask()
	if err != nil {
		return err
	}
	trial, err := h.server.TryBackup(r.http.Context(), r.dbName, task, r.backupChange().ByOperator)
	if err != nil {
		return err
	}
	return r.json(trial)
}

// backupOperation is namedOperation for one that is missing on this node: the owner of a backup task may have it.
func (h *handler) backupOperation(r *request, missing error, cancels bool) (operation.Status, error) {
	if r.db == nil || !is[*operation.MissingError](missing) || !r.caller.May(mayAdmin, r.dbName) {
		return operation.Status{}, missing
	}
	id, _ := r.operationID() // it was looked for
	return h.server.BackupOperation(r.http.Context(), r.dbName, id, cancels)
}

func (h *handler) putServerWideBackup(r *request) error {
	task, err := r.readBackupTask()
	if err != nil {
		return err
	}
	done, err := h.server.PutServerWideBackup(r.http.Context(), task, r.backupChange())
	if err != nil {
		return err
	}
	return r.changedBackup(done)
}

func (r *request) checkServerWideType() error {
	if kind := r.params.get("type"); kind != "" && !r.isAboutBackup() && !r.isAboutReplication() {
		return &invalidError{what: "parameter type", value: kind, want: state.BackupKind + " or " + state.ReplicationKind}
	}
	return nil
}

func (r *request) serverWideName() (string, error) {
	name := r.params.get("name")
	if err := r.checkServerWideType(); err != nil || name != "" {
		return name, err
	}
	return "", &invalidError{what: "parameter name", want: "the name of a server-wide task"}
}

func (h *handler) getServerWideBackups(r *request) error {
	if err := r.checkServerWideType(); err != nil {
		return err
	}
	told := struct{ Results []definition.Task }{[]definition.Task{}}
	for _, b := range h.server.ServerWideBackups(r.http.Context(), server.BackupRef{Name: r.params.get("name")}) {
		told.Results = append(told.Results, server.ShownServerWideBackup(b))
	}
	return r.json(told)
}

func (h *handler) switchServerWideBackup(r *request) error {
	name, err := r.serverWideName()
	if err != nil {
		return err
	}
	disable, err := r.disableParam()
	if err != nil {
		return err
	}
	if _, err := h.server.SwitchServerWideBackup(r.http.Context(), name, disable, r.backupChange()); err != nil {
		return err
	}
	r.noContent() // some clients fail on a body
	return nil
}

func (h *handler) deleteServerWideBackup(r *request) error {
	name, err := r.serverWideName()
	if err != nil {
		return err
	}
	done, err := h.server.DeleteServerWideBackup(r.http.Context(), name, r.backupChange())
	if err != nil {
		return err
	}
	return r.changedBackup(done)
}
