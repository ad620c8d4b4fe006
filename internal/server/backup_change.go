package server

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/backup/definition"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// BackupRef selects a backup task by its ID, or else by its name.
type BackupRef struct {
	ID   uint64
	Name string
}

func (ref BackupRef) selects(b state.Backup) bool {
	return b.ID == ref.ID || ref.ID == 0 && strings.EqualFold(b.Name, ref.Name)
}

// BackupChange is who asks for a change of a backup task.
type BackupChange struct {
	RequestID  string
	ByOperator bool // else the caller administers only the database
	CheckOnly  bool // nothing is proposed
}

// ChangedBackup is the outcome of a change.
type ChangedBackup struct {
	ID, Index uint64
	Name      string
}

// caughtUp returns the cluster's state after catching up with the leader, if there is one: a task may have been defined on another node a moment ago.
func (s *Server) caughtUp(ctx context.Context) *state.State {
	if hasLeader, _ := s.cluster.HasLeader(); hasLeader && !s.cluster.IsAlone() {
		bounded, cancel := context.WithTimeout(ctx, 2*s.config.Cluster.ElectionTimeout)
		defer cancel()
		_ = s.cluster.Barrier(bounded) // what this node knows is better than no answer, and a change is checked when it is applied
	}
	return s.cluster.State()
}

// findBackup returns a schedule with its database. Errors: *state.DatabaseMissingError, *state.BackupMissingError.
func (s *Server) findBackup(ctx context.Context, database string, ref BackupRef) (*state.Database, state.Backup, error) {
	d, err := s.caughtUp(ctx).Find(database)
	if err != nil {
		return nil, state.Backup{}, err
	}
	b, err := ref.find(d)
	return d, b, err
}

func (ref BackupRef) find(d *state.Database) (state.Backup, error) {
	if i := slices.IndexFunc(d.Backups, ref.selects); i >= 0 {
		return d.Backups[i], nil
	}
	return state.Backup{}, &state.BackupMissingError{ID: ref.ID, Name: ref.Name}
}

// PutBackup creates a backup task of a database, or replaces the one with the TaskID.
func (s *Server) PutBackup(ctx context.Context, database string, task definition.Task, by BackupChange) (ChangedBackup, error) {
	d, err := s.caughtUp(ctx).Find(database)
	if err != nil {
		return ChangedBackup{}, err
	}
	var old state.Backup
	if task.TaskID != 0 {
		old, err = BackupRef{ID: task.TaskID}.find(d)
		if err != nil && !slices.ContainsFunc(keptTasks(d, state.RecordBackups), func(k keptTask) bool { return k.TaskID == task.TaskID }) {
			return ChangedBackup{}, err
		}
	}
	if old.ServerWide {
		return ChangedBackup{}, serverWideError(old)
	}
	task.Name = cmp.Or(task.Name, old.Name, task.FreeName(func(name string) bool { return slices.ContainsFunc(d.Backups, BackupRef{Name: name}.selects) }))
	b, err := s.prepareBackup(d, old, task, by.ByOperator)
	if err != nil {
		return ChangedBackup{}, err
	}
	cmd := state.PutBackup{Name: d.Name, DatabaseID: d.ID, Backup: b, Paused: &task.Disabled}
	if to, was := assignmentOf(task), d.Task(old.Task()); to.Mentor != was.Mentor || to.Pinned != was.Pinned { // the node may have left since
		if cmd.Assign = &to; to.Mentor != "" && !d.Topology.Has(to.Mentor) { // before a mistake raises the version of a node that is alone
			return ChangedBackup{}, &state.NodeMissingError{Tag: to.Mentor, Database: d.Name}
		}
	}
	return s.proposeBackup(ctx, by, b.ID, cmd)
}

func serverWideError(b state.Backup) error {
	return &state.BackupConflictError{Name: b.Name, Why: state.IsServerWide}
}

func assignmentOf(task definition.Task) state.Assignment {
	if task.MentorNode == nil || *task.MentorNode == "" {
		return state.Assignment{}
	}
	return state.Assignment{Mentor: strings.ToUpper(*task.MentorNode), Pinned: task.PinToMentorNode}
}

func (s *Server) proposeBackup(ctx context.Context, by BackupChange, id uint64, cmd state.Command) (ChangedBackup, error) {
	if by.CheckOnly {
		return ChangedBackup{}, nil
	}
	result, err := s.Propose(ctx, by.RequestID, cmd)
	if err != nil {
		return ChangedBackup{}, err
	}
	done := ChangedBackup{ID: cmp.Or(id, result.Index), Index: result.Index}
	if len(result.Outcomes) > 0 { // a request ID may have been used for something else
		done.Name = result.Outcomes[0].Name
	}
	return done, nil
}

// prepareBackup checks a task that takes the place of old, which is zero for a new one, and returns it as the cluster keeps it. d is nil for a server-wide one.
func (s *Server) prepareBackup(d *state.Database, old state.Backup, task definition.Task, byOperator bool) (state.Backup, error) {
	def, oldSecrets, err := s.completeDefinition(d, old, task.Definition, byOperator)
	if err != nil {
		return state.Backup{}, err
	}
	if err = def.Validate(); err == nil && !task.Disabled {
		err = cmp.Or(def.ValidateSchedule(), s.checkTargets(def.Settings))
	}
	if err == nil && def.EncryptionMode(false) == definition.UseDatabaseKey && (d == nil || !d.Encrypted) {
		err = errNoDatabaseKey
	}
	if err != nil {
		return state.Backup{}, err
	}
	shown, secrets := def.Split()
	b := state.Backup{ID: old.ID, Etag: old.Etag, Name: task.Name, ByOperator: byOperator || old.ByOperator, Definition: state.MustMarshal(shown)}
	b.Secrets, err = s.resealSecrets(d, secrets, oldSecrets, old.Secrets)
	return b, err
}

// completeDefinition refuses a definition that the caller may not use, and gives it the secrets of old that it only has masks for.
func (s *Server) completeDefinition(d *state.Database, old state.Backup, def definition.Definition, byOperator bool) (_ definition.Definition, oldSecrets definition.Secrets, err error) {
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
func (s *Server) checkPrivileges(def, approved definition.Definition, byOperator bool) error {
	return s.checkEach(def.Privileges(&approved), def.Settings, byOperator)
}

func (s *Server) checkEach(privileges []definition.Privilege, targets target.Settings, byOperator bool) error {
	for _, p := range privileges {
		if !byOperator && !(p.IsFolder && s.config.Backup.LocalRoot != "" && !s.isInDataDir(targets.Local.FolderPath)) {
			return &PrivilegeError{p}
		}
	}
	return nil
}

// isInDataDir matters where Backup.LocalRootPath contains the data directory.
func (s *Server) isInDataDir(folder string) bool {
	if !filepath.IsAbs(folder) {
		folder = filepath.Join(s.config.Backup.LocalRoot, folder)
	}
	isIn := func(dir, path string) bool {
		dir, _ = filepath.Abs(dir) // without a working directory both stay empty, and are equal
		path, _ = filepath.Abs(path)
		below, err := filepath.Rel(strings.ToLower(dir), strings.ToLower(path))
		return err == nil && filepath.IsLocal(below)
	}
	return isIn(s.config.DataDir, folder) && isIn(s.config.Backup.LocalRoot, s.config.DataDir)
}

// checkApproved is checkPrivileges on the node that runs a task: its settings may differ, and a restore brings tasks that nobody has looked at.
func (s *Server) checkApproved(b state.Backup, def definition.Definition) error {
	if err := s.checkPrivileges(def, definition.Definition{}, b.ByOperator || s.security == nil); err != nil {
		return fmt.Errorf("an operator has to save or enable this task: %w", err)
	}
	return nil
}

// checkTargets refuses targets that this node's settings do not allow.
func (s *Server) checkTargets(targets target.Settings) error {
	for _, to := range targets.Enabled() {
		if err := s.targets.Check(to); err != nil {
			return err
		}
		if l := to.Local; l != nil && l.FolderPath != "" && s.config.Backup.LocalRoot == "" && !filepath.IsAbs(l.FolderPath) {
			return target.Invalidf("LocalSettings.FolderPath is %q: use an absolute path on the server, or set Backup.LocalRootPath", l.FolderPath)
		}
	}
	return nil
}

// SwitchBackup disables or enables a backup task of a database.
func (s *Server) SwitchBackup(ctx context.Context, database string, ref BackupRef, disable bool, by BackupChange) (ChangedBackup, error) {
	d, b, err := s.findBackup(ctx, database, ref)
	switch {
	case err != nil:
		return ChangedBackup{}, err
	case b.ServerWide:
		return ChangedBackup{}, serverWideError(b)
	case !disable:
		b.ByOperator = b.ByOperator || by.ByOperator
		if err := s.checkEnabled(d, b); err != nil {
			return ChangedBackup{}, err
		}
	}
	return s.proposeBackup(ctx, by, b.ID, state.PutBackup{Name: d.Name, DatabaseID: d.ID, Backup: b, Paused: &disable})
}

func (s *Server) checkEnabled(d *state.Database, b state.Backup) error {
	def, err := s.wholeDefinition(d, b)
	if err != nil {
		return err
	}
	return cmp.Or(s.checkApproved(b, def), def.ValidateSchedule(), s.checkTargets(def.Settings))
}

// DeleteBackup deletes a backup task of a database. Its backups stay.
func (s *Server) DeleteBackup(ctx context.Context, database string, ref BackupRef, by BackupChange) (ChangedBackup, error) {
	d, err := s.caughtUp(ctx).Find(database)
	if err != nil {
		return ChangedBackup{}, err
	}
	b, err := ref.find(d)
	if err != nil && (ref.ID == 0 || s.cluster.State().ClusterVersion() < state.BackupsVersion) { // else the request may be a repeated one, which the cluster knows
		return ChangedBackup{}, err
	}
	id := cmp.Or(b.ID, ref.ID)
	return s.proposeBackup(ctx, by, id, state.DeleteBackup{Name: d.Name, DatabaseID: d.ID, ID: id})
}

// ServerWideBackups returns the server-wide schedules that ref selects, or for a zero ref all.
func (s *Server) ServerWideBackups(ctx context.Context, ref BackupRef) []state.ServerWideBackup {
	return slices.DeleteFunc(slices.Clone(s.caughtUp(ctx).ServerWideBackups), func(b state.ServerWideBackup) bool { return ref != BackupRef{} && !ref.selects(b.Backup) })
}

func (s *Server) findServerWide(ctx context.Context, ref BackupRef) (state.ServerWideBackup, error) {
	if found := s.ServerWideBackups(ctx, ref); len(found) > 0 && ref != (BackupRef{}) {
		return found[0], nil
	}
	return state.ServerWideBackup{}, &state.BackupMissingError{ID: ref.ID, Name: ref.Name}
}

// PutServerWideBackup creates a schedule for all databases, or replaces the one with the TaskID, or else with the name.
func (s *Server) PutServerWideBackup(ctx context.Context, task definition.Task, by BackupChange) (ChangedBackup, error) {
	old, err := s.findServerWide(ctx, BackupRef{ID: task.TaskID, Name: task.Name})
	if err != nil && task.TaskID != 0 {
		return ChangedBackup{}, err
	}
	all := s.cluster.State().ServerWideBackups
	task.Name = cmp.Or(task.Name, old.Name, task.FreeName(func(name string) bool {
		return slices.ContainsFunc(all, func(b state.ServerWideBackup) bool { return strings.EqualFold(b.Name, name) })
	}))
	b, err := s.prepareBackup(nil, old.Backup, task, by.ByOperator)
	if err != nil {
		return ChangedBackup{}, err
	}
	wide := state.ServerWideBackup{Backup: b, Paused: task.Disabled, Assign: assignmentOf(task), Excluded: task.ExcludedDatabases}
	return s.proposeBackup(ctx, by, b.ID, state.PutServerWideBackup{Backup: wide})
}

// SwitchServerWideBackup disables or enables a schedule for all databases.
func (s *Server) SwitchServerWideBackup(ctx context.Context, name string, disable bool, by BackupChange) (ChangedBackup, error) {
	b, err := s.findServerWide(ctx, BackupRef{Name: name})
	if err == nil && !disable {
		err = s.checkEnabled(nil, b.Backup)
	}
	if err != nil {
		return ChangedBackup{}, err
	}
	b.Paused = disable
	return s.proposeBackup(ctx, by, b.ID, state.PutServerWideBackup{Backup: b})
}

// DeleteServerWideBackup deletes a schedule for all databases. Its backups stay.
func (s *Server) DeleteServerWideBackup(ctx context.Context, name string, by BackupChange) (ChangedBackup, error) {
	b, err := s.findServerWide(ctx, BackupRef{Name: name})
	if err != nil {
		return ChangedBackup{}, err
	}
	return s.proposeBackup(ctx, by, b.ID, state.DeleteServerWideBackup{ID: b.ID})
}

// PrivilegeError reports a backup definition or a connection string that only an operator may use.
type PrivilegeError struct{ definition.Privilege }

// Kind implements the fault package's contract.
func (e *PrivilegeError) Kind() fault.Kind { return fault.Forbidden }

func (e *PrivilegeError) Error() string {
	return fmt.Sprintf("%s needs the clearance Operator: the administrator of a database may not %s", e.Property, e.Does)
}
