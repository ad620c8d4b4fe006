package backups

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/backup/definition"
)

// ChangeOptions describes the request that changes a backup task.
type ChangeOptions struct {
	RequestID  string
	ByOperator bool // else the caller administers only the database
	CheckOnly  bool // nothing is proposed
}

// findBackup returns a schedule with its database. Errors: *state.DatabaseMissingError, *state.BackupMissingError.
func (s *Service) findBackup(ctx context.Context, database string, ref taskconfig.Ref) (*state.Database, state.Backup, error) {
	d, err := s.taskConfig.SyncedState(ctx).Find(database)
	if err != nil {
		return nil, state.Backup{}, err
	}
	b, err := ref.FindBackup(d)
	return d, b, err
}

// Put creates a backup task of a database, or replaces the one with the TaskID.
func (s *Service) Put(ctx context.Context, database string, task definition.Task, by ChangeOptions) (taskconfig.Result, error) {
	d, err := s.taskConfig.SyncedState(ctx).Find(database)
	if err != nil {
		return taskconfig.Result{}, err
	}
	var old state.Backup
	if task.TaskID != 0 {
		old, err = taskconfig.Ref{ID: task.TaskID}.FindBackup(d)
		if err != nil && !slices.ContainsFunc(
			taskconfig.InactiveTasks(d, state.RecordBackups),
			func(k taskconfig.InactiveTask) bool { return k.TaskID == task.TaskID },
		) {
			return taskconfig.Result{}, err
		}
	}
	if old.ServerWide {
		return taskconfig.Result{}, serverWideError(old)
	}
	task.Name = cmp.Or(task.Name, old.Name, task.FreeName(func(name string) bool {
		_, err := taskconfig.Ref{Name: name}.FindBackup(d)
		return err == nil
	}))
	b, err := s.prepareBackup(d, old, task, by.ByOperator)
	if err != nil {
		return taskconfig.Result{}, err
	}
	cmd := state.PutBackup{Name: d.Name, DatabaseID: d.ID, Backup: b, Paused: &task.Disabled}
	if cmd.Assign, err = taskconfig.Reassign(d, old.Task(), assignmentOf(task)); err != nil {
		return taskconfig.Result{}, err
	}
	return s.proposeBackup(ctx, by, b.ID, cmd)
}

func serverWideError(b state.Backup) error {
	return &state.BackupConflictError{Name: b.Name, Why: state.IsServerWide}
}

func assignmentOf(task definition.Task) state.Assignment {
	if task.MentorNode == nil {
		return state.Assignment{}
	}
	return taskconfig.NewAssignment(*task.MentorNode, task.PinToMentorNode)
}

func (s *Service) proposeBackup(ctx context.Context, by ChangeOptions, id uint64, cmd state.Command) (taskconfig.Result, error) {
	if by.CheckOnly {
		return taskconfig.Result{}, nil
	}
	result, err := s.node.Propose(ctx, by.RequestID, cmd)
	if err != nil {
		return taskconfig.Result{}, err
	}
	return taskconfig.NewResult(cmp.Or(id, result.Index), result.Index, result.Outcomes), nil
}

// prepareBackup checks a task that takes the place of old, which is zero for a new one, and returns it as the cluster keeps it. d is nil for a server-wide one.
func (s *Service) prepareBackup(d *state.Database, old state.Backup, task definition.Task, byOperator bool) (state.Backup, error) {
	def, oldSecrets, err := s.completeDefinition(d, old, task.Definition, byOperator)
	if err != nil {
		return state.Backup{}, err
	}
	if err = def.Validate(); err == nil && !task.Disabled {
		err = cmp.Or(def.ValidateSchedule(), s.taskConfig.CheckTargets(def.Settings))
	}
	if err == nil && def.EncryptionMode(false) == definition.UseDatabaseKey && (d == nil || !d.Encrypted) {
		err = errNoDatabaseKey
	}
	if err != nil {
		return state.Backup{}, err
	}
	shown, secrets := def.Split()
	b := state.Backup{ID: old.ID, Etag: old.Etag, Name: task.Name, ByOperator: byOperator || old.ByOperator, Definition: state.MustMarshal(shown)}
	b.Secrets, err = s.taskConfig.SealSecrets(d, secrets, oldSecrets, old.Secrets)
	return b, err
}

// completeDefinition refuses a definition that the caller may not use, and gives it the secrets of old that it only has masks for.
func (s *Service) completeDefinition(
	d *state.Database, old state.Backup, def definition.Definition, byOperator bool,
) (_ definition.Definition, oldSecrets definition.Secrets, err error) {
	was, _ := definition.Parse(old.Definition) // a new one has none
	oldSecrets, unread := s.backupSecrets(d, old)
	if def, err = def.WithSecretsOf(was.Definition, oldSecrets); err != nil {
		return def, nil, cmp.Or(unread, err)
	}
	var approved definition.Definition
	if old.ByOperator {
		approved = was.Definition
	}
	shown, _ := def.Split()
	return def, oldSecrets, s.checkPrivileges(shown, approved, byOperator)
}

// checkPrivileges keeps the administrator of a database from using the node's files, programs and secrets, beyond what an operator has approved.
func (s *Service) checkPrivileges(def, approved definition.Definition, byOperator bool) error {
	return s.taskConfig.CheckPrivileges(def.Privileges(&approved), def.Settings, byOperator)
}

// checkApproved is checkPrivileges on the node that runs a task: its settings may differ, and a restore brings tasks that nobody has looked at.
func (s *Service) checkApproved(b state.Backup, def definition.Definition) error {
	if err := s.checkPrivileges(def, definition.Definition{}, b.ByOperator || s.security == nil); err != nil {
		return fmt.Errorf("an operator has to save or enable this task: %w", err)
	}
	return nil
}

// SetDisabled disables or enables a backup task of a database.
func (s *Service) SetDisabled(ctx context.Context, database string, ref taskconfig.Ref, disable bool, by ChangeOptions) (taskconfig.Result, error) {
	d, b, err := s.findBackup(ctx, database, ref)
	switch {
	case err != nil:
		return taskconfig.Result{}, err
	case b.ServerWide:
		return taskconfig.Result{}, serverWideError(b)
	case !disable:
		b.ByOperator = b.ByOperator || by.ByOperator
		if err := s.checkEnabled(d, b); err != nil {
			return taskconfig.Result{}, err
		}
	}
	return s.proposeBackup(ctx, by, b.ID, state.PutBackup{Name: d.Name, DatabaseID: d.ID, Backup: b, Paused: &disable})
}

func (s *Service) checkEnabled(d *state.Database, b state.Backup) error {
	def, err := s.wholeDefinition(d, b)
	if err != nil {
		return err
	}
	return cmp.Or(s.checkApproved(b, def), def.ValidateSchedule(), s.taskConfig.CheckTargets(def.Settings))
}

// Delete deletes a backup task of a database. Its backups stay.
func (s *Service) Delete(ctx context.Context, database string, ref taskconfig.Ref, by ChangeOptions) (taskconfig.Result, error) {
	d, err := s.taskConfig.SyncedState(ctx).Find(database)
	if err != nil {
		return taskconfig.Result{}, err
	}
	b, err := ref.FindBackup(d)
	if err != nil && (ref.ID == 0 || s.cluster.State().ClusterVersion() < state.BackupsVersion) { // else the request may be a repeated one, which the cluster knows
		return taskconfig.Result{}, err
	}
	id := cmp.Or(b.ID, ref.ID)
	return s.proposeBackup(ctx, by, id, state.DeleteBackup{Name: d.Name, DatabaseID: d.ID, ID: id})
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

// PutServerWide creates a backup task for all databases, or replaces the one with the TaskID, or
// else the one with the name.
func (s *Service) PutServerWide(ctx context.Context, task definition.Task, by ChangeOptions) (taskconfig.Result, error) {
	old, err := s.findServerWide(ctx, taskconfig.Ref{ID: task.TaskID, Name: task.Name})
	if err != nil && task.TaskID != 0 {
		return taskconfig.Result{}, err
	}
	task.Name = cmp.Or(task.Name, old.Name, task.FreeName(taskconfig.ServerWideBackups(s.cluster.State()).HasName))
	b, err := s.prepareBackup(nil, old.Backup, task, by.ByOperator)
	if err != nil {
		return taskconfig.Result{}, err
	}
	wide := state.ServerWideBackup{Backup: b, Paused: task.Disabled, Assign: assignmentOf(task), Excluded: task.ExcludedDatabases}
	return s.proposeBackup(ctx, by, b.ID, state.PutServerWideBackup{Backup: wide})
}

// SetServerWideDisabled disables or enables a schedule for all databases.
func (s *Service) SetServerWideDisabled(ctx context.Context, name string, disable bool, by ChangeOptions) (taskconfig.Result, error) {
	b, err := s.findServerWide(ctx, taskconfig.Ref{Name: name})
	if err == nil && !disable {
		err = s.checkEnabled(nil, b.Backup)
	}
	if err != nil {
		return taskconfig.Result{}, err
	}
	b.Paused = disable
	return s.proposeBackup(ctx, by, b.ID, state.PutServerWideBackup{Backup: b})
}

// DeleteServerWide deletes a schedule for all databases. Its backups stay.
func (s *Service) DeleteServerWide(ctx context.Context, name string, by ChangeOptions) (taskconfig.Result, error) {
	b, err := s.findServerWide(ctx, taskconfig.Ref{Name: name})
	if err != nil {
		return taskconfig.Result{}, err
	}
	return s.proposeBackup(ctx, by, b.ID, state.DeleteServerWideBackup{ID: b.ID})
}

// backupSecrets returns those of a schedule of d, which is nil for a server-wide one.
func (s *Service) backupSecrets(d *state.Database, b state.Backup) (definition.Secrets, error) {
	if b.ServerWide {
		d = nil
	}
	secrets, err := s.taskConfig.OpenSecrets(d, b.Secrets)
	if err != nil {
		return nil, fmt.Errorf("the credentials of backup task %q cannot be read: %w", b.Name, err)
	}
	return secrets, nil
}

// wholeDefinition returns the definition of a schedule with its secrets.
func (s *Service) wholeDefinition(d *state.Database, b state.Backup) (definition.Definition, error) {
	stored, err := definition.Parse(b.Definition)
	if err != nil {
		return stored.Definition, err
	}
	secrets, err := s.backupSecrets(d, b)
	if err != nil {
		return stored.Definition, err
	}
	return stored.Join(secrets)
}
