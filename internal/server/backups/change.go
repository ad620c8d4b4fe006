package backups

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
)

// ChangeOptions describes the request that changes a backup task.
type ChangeOptions struct {
	// RequestID makes a repeated request take effect only once. It may be empty.
	RequestID string
	// ByOperator is true if the caller is an operator, that is, has the permission access.Operate.
	// It is false if the caller only administers the database.
	ByOperator bool
	CheckOnly  bool // validate the change without proposing it
}

// findBackup returns a backup task and the record of its database. It returns a
// *state.DatabaseMissingError or a *state.BackupMissingError if either does not exist.
func (s *Service) findBackup(ctx context.Context, database string, ref taskconfig.Ref) (*state.Database, state.Backup, error) {
	d, err := s.taskConfig.SyncedState(ctx).Find(database)
	if err != nil {
		return nil, state.Backup{}, err
	}
	b, err := ref.FindBackup(d)
	return d, b, err
}

// Put creates a backup task for a database, or replaces the task with the ID task.TaskID. If that
// ID belongs to an inactive entry of the database record (see record.go), Put creates a new task.
func (s *Service) Put(ctx context.Context, database string, task backupdef.Task, opts ChangeOptions) (taskconfig.Result, error) {
	d, err := s.taskConfig.SyncedState(ctx).Find(database)
	if err != nil {
		return taskconfig.Result{}, err
	}
	var old state.Backup
	if task.TaskID != 0 {
		old, err = taskconfig.Ref{ID: task.TaskID}.FindBackup(d)
		if err != nil && !slices.ContainsFunc(
			taskconfig.InactiveTasks(d, state.BackupsProperty),
			func(inactive taskconfig.InactiveTask) bool { return inactive.TaskID == task.TaskID },
		) {
			return taskconfig.Result{}, err
		}
	}
	if old.ServerWide {
		return taskconfig.Result{}, serverWideError(old)
	}
	task.Name = cmp.Or(task.Name, old.Name, task.UnusedName(func(name string) bool {
		_, err := taskconfig.Ref{Name: name}.FindBackup(d)
		return err == nil
	}))
	b, err := s.prepareBackup(d, old, task, opts.ByOperator)
	if err != nil {
		return taskconfig.Result{}, err
	}
	cmd := state.PutBackup{Name: d.Name, DatabaseID: d.ID, Backup: b, Paused: &task.Disabled}
	if cmd.Assign, err = taskconfig.Reassign(d, old.Task(), taskAssignment(task)); err != nil {
		return taskconfig.Result{}, err
	}
	return s.proposeBackup(ctx, opts, b.ID, cmd)
}

func serverWideError(b state.Backup) error {
	return &state.BackupConflictError{Name: b.Name, Reason: state.ReasonServerWide}
}

func taskAssignment(task backupdef.Task) state.Assignment {
	if task.MentorNode == nil {
		return state.Assignment{}
	}
	return taskconfig.NewAssignment(*task.MentorNode, task.PinToMentorNode)
}

// proposeBackup proposes cmd, unless opts.CheckOnly is set. id is the ID of the task, or 0 for a
// new task, whose ID is the Raft index of the command.
func (s *Service) proposeBackup(ctx context.Context, opts ChangeOptions, id uint64, cmd state.Command) (taskconfig.Result, error) {
	if opts.CheckOnly {
		return taskconfig.Result{}, nil
	}
	result, err := s.node.Propose(ctx, opts.RequestID, cmd)
	if err != nil {
		return taskconfig.Result{}, err
	}
	return taskconfig.NewResult(cmp.Or(id, result.Index), result.Index, result.Outcomes), nil
}

// prepareBackup validates task and returns it in the form that the cluster stores. old is the task
// that it replaces, or zero for a new task. d is nil for a server-wide task.
//
// The schedule and the targets of a disabled task are not checked until it is enabled. A definition
// may name the mode UseDatabaseKey only for a single encrypted database; EncryptionMode(false)
// returns that mode only if the definition names it.
func (s *Service) prepareBackup(d *state.Database, old state.Backup, task backupdef.Task, byOperator bool) (state.Backup, error) {
	def, oldSecrets, err := s.completeDefinition(d, old, task.Definition, byOperator)
	if err != nil {
		return state.Backup{}, err
	}
	if err = def.Validate(); err == nil && !task.Disabled {
		err = cmp.Or(def.ValidateSchedule(), s.taskConfig.CheckTargets(def.Settings))
	}
	if err == nil && def.EncryptionMode(false) == backupdef.UseDatabaseKey && (d == nil || !d.Encrypted) {
		err = errNoDatabaseKey
	}
	if err != nil {
		return state.Backup{}, err
	}
	redacted, secrets := def.Split()
	b := state.Backup{
		ID: old.ID, Etag: old.Etag, Name: task.Name, ByOperator: byOperator || old.ByOperator, Definition: state.MustMarshal(redacted),
	}
	b.Secrets, err = s.taskConfig.SealSecrets(d, secrets, oldSecrets, old.Secrets)
	return b, err
}

// completeDefinition completes a definition that a client has sent. Clients read secrets as the
// placeholder redact.Mask and may send that back, so completeDefinition replaces each mask in def
// with the secret that is stored in old. It returns the completed definition and all secrets of
// old. It fails if the caller lacks the privileges that def requires.
func (s *Service) completeDefinition(
	d *state.Database, old state.Backup, def backupdef.Definition, byOperator bool,
) (_ backupdef.Definition, oldSecrets backupdef.Secrets, err error) {
	oldTask, _ := backupdef.Parse(old.Definition) // a new task has no old definition
	oldSecrets, secretsErr := s.backupSecrets(d, old)
	if def, err = def.WithSecretsOf(oldTask.Definition, oldSecrets); err != nil {
		return def, nil, cmp.Or(secretsErr, err)
	}
	var approved backupdef.Definition
	if old.ByOperator {
		approved = oldTask.Definition
	}
	redacted, _ := def.Split()
	return def, oldSecrets, s.checkPrivileges(redacted, approved, byOperator)
}

// checkPrivileges prevents the administrator of a database from using the node's files, programs
// and secrets, beyond what an operator has already allowed in approvedDef. If byOperator is true,
// the caller is an operator.
func (s *Service) checkPrivileges(def, approvedDef backupdef.Definition, byOperator bool) error {
	return s.taskConfig.CheckPrivileges(def.Privileges(&approvedDef), def.Settings, byOperator)
}

// recheckPrivileges repeats checkPrivileges on the node that runs a task. That node may have
// different settings, and a restore can bring in tasks that no operator has reviewed. On an
// unsecured node every caller is an operator, so every task counts as approved.
func (s *Service) recheckPrivileges(b state.Backup, def backupdef.Definition) error {
	if err := s.checkPrivileges(def, backupdef.Definition{}, b.ByOperator || s.security == nil); err != nil {
		return fmt.Errorf("an operator has to save or enable this task: %w", err)
	}
	return nil
}

// SetDisabled disables or enables a backup task of a database.
func (s *Service) SetDisabled(
	ctx context.Context, database string, ref taskconfig.Ref, disable bool, opts ChangeOptions,
) (taskconfig.Result, error) {
	d, b, err := s.findBackup(ctx, database, ref)
	switch {
	case err != nil:
		return taskconfig.Result{}, err
	case b.ServerWide:
		return taskconfig.Result{}, serverWideError(b)
	case !disable:
		b.ByOperator = b.ByOperator || opts.ByOperator
		if err := s.checkCanEnable(d, b); err != nil {
			return taskconfig.Result{}, err
		}
	}
	return s.proposeBackup(ctx, opts, b.ID, state.PutBackup{Name: d.Name, DatabaseID: d.ID, Backup: b, Paused: &disable})
}

// checkCanEnable returns an error if the task could not run once it is enabled.
func (s *Service) checkCanEnable(d *state.Database, b state.Backup) error {
	def, err := s.definitionWithSecrets(d, b)
	if err != nil {
		return err
	}
	return cmp.Or(s.recheckPrivileges(b, def), def.ValidateSchedule(), s.taskConfig.CheckTargets(def.Settings))
}

// Delete deletes a backup task of a database. The backups that the task has made are kept.
func (s *Service) Delete(ctx context.Context, database string, ref taskconfig.Ref, opts ChangeOptions) (taskconfig.Result, error) {
	d, err := s.taskConfig.SyncedState(ctx).Find(database)
	if err != nil {
		return taskconfig.Result{}, err
	}
	b, err := ref.FindBackup(d)
	// An unknown ID is still proposed, because the request may be a retry of a successful delete,
	// which the cluster recognizes. That is impossible if ref has only a name, or if the cluster
	// version is too old for the command.
	if err != nil && (ref.ID == 0 || s.cluster.State().ClusterVersion() < state.BackupsVersion) {
		return taskconfig.Result{}, err
	}
	id := cmp.Or(b.ID, ref.ID)
	return s.proposeBackup(ctx, opts, id, state.DeleteBackup{Name: d.Name, DatabaseID: d.ID, ID: id})
}

// ListServerWide returns the server-wide backup tasks that ref selects. The zero ref selects all.
func (s *Service) ListServerWide(ctx context.Context, ref taskconfig.Ref) []state.ServerWideBackup {
	return taskconfig.ServerWideBackups(s.taskConfig.SyncedState(ctx)).List(ref)
}

func (s *Service) findServerWide(ctx context.Context, ref taskconfig.Ref) (state.ServerWideBackup, error) {
	if b, ok := taskconfig.ServerWideBackups(s.taskConfig.SyncedState(ctx)).Find(ref); ok {
		return b, nil
	}
	return state.ServerWideBackup{}, &state.BackupMissingError{ID: ref.ID, Name: ref.Name}
}

// PutServerWide creates a backup task for all databases, or replaces the task with the ID
// task.TaskID or, if that is zero, the task with the same name.
func (s *Service) PutServerWide(ctx context.Context, task backupdef.Task, opts ChangeOptions) (taskconfig.Result, error) {
	old, err := s.findServerWide(ctx, taskconfig.Ref{ID: task.TaskID, Name: task.Name})
	if err != nil && task.TaskID != 0 {
		return taskconfig.Result{}, err
	}
	task.Name = cmp.Or(task.Name, old.Name, task.UnusedName(taskconfig.ServerWideBackups(s.cluster.State()).HasName))
	b, err := s.prepareBackup(nil, old.Backup, task, opts.ByOperator)
	if err != nil {
		return taskconfig.Result{}, err
	}
	serverWide := state.ServerWideBackup{Backup: b, Paused: task.Disabled, Assign: taskAssignment(task), Excluded: task.ExcludedDatabases}
	return s.proposeBackup(ctx, opts, b.ID, state.PutServerWideBackup{Backup: serverWide})
}

// SetServerWideDisabled disables or enables a server-wide backup task.
func (s *Service) SetServerWideDisabled(ctx context.Context, name string, disable bool, opts ChangeOptions) (taskconfig.Result, error) {
	b, err := s.findServerWide(ctx, taskconfig.Ref{Name: name})
	if err == nil && !disable {
		err = s.checkCanEnable(nil, b.Backup)
	}
	if err != nil {
		return taskconfig.Result{}, err
	}
	b.Paused = disable
	return s.proposeBackup(ctx, opts, b.ID, state.PutServerWideBackup{Backup: b})
}

// DeleteServerWide deletes a server-wide backup task. The backups that the task has made are kept.
func (s *Service) DeleteServerWide(ctx context.Context, name string, opts ChangeOptions) (taskconfig.Result, error) {
	b, err := s.findServerWide(ctx, taskconfig.Ref{Name: name})
	if err != nil {
		return taskconfig.Result{}, err
	}
	return s.proposeBackup(ctx, opts, b.ID, state.DeleteServerWideBackup{ID: b.ID})
}

// backupSecrets returns the decrypted secrets of a backup task of d. d may be nil for a server-wide
// task.
func (s *Service) backupSecrets(d *state.Database, b state.Backup) (backupdef.Secrets, error) {
	if b.ServerWide {
		d = nil
	}
	secrets, err := s.taskConfig.OpenSecrets(d, b.Secrets)
	if err != nil {
		return nil, fmt.Errorf("the credentials of backup task %q cannot be read: %w", b.Name, err)
	}
	return secrets, nil
}

// definitionWithSecrets returns the definition of a backup task, including its secrets.
func (s *Service) definitionWithSecrets(d *state.Database, b state.Backup) (backupdef.Definition, error) {
	stored, err := backupdef.Parse(b.Definition)
	if err != nil {
		return stored.Definition, err
	}
	secrets, err := s.backupSecrets(d, b)
	if err != nil {
		return stored.Definition, err
	}
	return stored.Join(secrets)
}
