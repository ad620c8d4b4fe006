package server

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/hidden"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// OngoingChange is an ongoing task as somebody puts it. ParseOngoing makes one.
type OngoingChange struct {
	Kind string
	ID   uint64 // of the task that it replaces; 0: it is new
	Name string // empty: it stays, or one is made up
	// Replace says that without an ID it replaces the task with its name, if there is one. A hub always does.
	Replace bool
	// Etag, unless it is 0, is that of the task from which Definition was made. If that has changed since, the error is a *state.OngoingConflictError.
	Etag uint64

	Definition       json.RawMessage   // see state.OngoingTask
	Secrets          map[string]string // by the names of their members; hidden.Mask keeps the stored one
	ConnectionString string
	Disabled         bool
	Mentor           string
	Pinned           bool

	RequestID string
}

// OngoingRef selects an ongoing task by its ID, or else by its name. The kind may be empty.
type OngoingRef struct {
	Kind string
	ID   uint64
	Name string
}

// Find returns the task of d, or a *state.OngoingMissingError.
func (ref OngoingRef) Find(d *state.Database) (state.OngoingTask, error) {
	for _, t := range d.Ongoing {
		if (ref.Kind == "" || strings.EqualFold(ref.Kind, t.Kind)) && (t.ID == ref.ID || ref.ID == 0 && strings.EqualFold(t.Name, ref.Name)) {
			return t, nil
		}
	}
	return state.OngoingTask{}, &state.OngoingMissingError{TaskName: state.TaskName{Kind: ref.Kind, Name: ref.Name}, ID: ref.ID}
}

// unknownTaskError reports a change of a task that does not exist. It is not NotFound, which official clients take for an empty result.
type unknownTaskError struct{ error }

func (e unknownTaskError) Kind() fault.Kind { return fault.Invalid }

func (e unknownTaskError) Unwrap() error { return e.error }

func asUnknown(err error) error {
	if _, ok := errors.AsType[*state.OngoingMissingError](err); ok {
		return unknownTaskError{err}
	}
	return err
}

// ChangedOngoing is the outcome of a change.
type ChangedOngoing struct {
	ID, Index uint64
	Name      string
}

// Record returns what the cluster has decided about a database, after catching up with the leader. The error is a *state.DatabaseMissingError.
func (s *Server) Record(ctx context.Context, database string) (*state.Database, error) {
	return s.caughtUp(ctx).Find(database)
}

// FindOngoingTask returns a task with its database. Errors: *state.DatabaseMissingError, *state.OngoingMissingError.
func (s *Server) FindOngoingTask(ctx context.Context, database string, ref OngoingRef) (*state.Database, state.OngoingTask, error) {
	d, err := s.Record(ctx, database)
	if err != nil {
		return nil, state.OngoingTask{}, err
	}
	t, err := ref.Find(d)
	return d, t, err
}

// PutOngoingTask creates or replaces an ongoing task of any kind. It connects to nothing.
func (s *Server) PutOngoingTask(ctx context.Context, database string, c OngoingChange) (ChangedOngoing, error) {
	now := s.caughtUp(ctx)
	d, err := now.Find(database)
	if err != nil {
		return ChangedOngoing{}, err
	}
	result, isRepeated := now.Repeats(c.RequestID)
	if !isRepeated {
		cmd, err := s.prepareOngoing(d, c)
		if err != nil {
			return ChangedOngoing{}, err
		}
		proposed, err := s.Propose(ctx, c.RequestID, cmd)
		if err != nil {
			return ChangedOngoing{}, err
		}
		result = state.Result{Index: proposed.Index, Outcomes: proposed.Outcomes}
	}
	done := changedOngoing(result.Index, result.Index, result.Outcomes)
	if kind, _ := state.FindOngoingKind(c.Kind); !kind.IsEtl {
		if d, ok := s.cluster.State().Database(database); ok {
			t, _ := d.OngoingByName(done.Name)
			done.ID = cmp.Or(t.ID, c.ID, done.ID)
		}
	}
	return done, nil
}

// CheckOngoingTask returns the error that PutOngoingTask would, as far as one node can tell, and changes nothing.
func (s *Server) CheckOngoingTask(d *state.Database, c OngoingChange) error {
	_, err := s.prepareOngoing(d, c)
	return err
}

func changedOngoing(id, index uint64, outcomes []state.Outcome) ChangedOngoing {
	done := ChangedOngoing{ID: id, Index: index}
	if len(outcomes) > 0 { // a request ID may have been used for something else
		done.Name = outcomes[0].Name
	}
	return done
}

// prepareOngoing checks all that it can, before a mistake raises the version of a node that is alone.
func (s *Server) prepareOngoing(d *state.Database, c OngoingChange) (cmd state.PutOngoingTask, err error) {
	kind, _ := state.FindOngoingKind(c.Kind)
	old, err := c.replaced(d, kind)
	if err != nil {
		return cmd, err
	}
	t := state.OngoingTask{Key: old.Key, ID: old.ID, Etag: cmp.Or(c.Etag, old.Etag), Kind: c.Kind, Name: cmp.Or(c.Name, old.Name, c.freeName(d, kind)), Definition: c.Definition}
	if kind.Connection != "" {
		t.ConnectionString = state.ConnectionName{Type: kind.Connection, Name: c.ConnectionString}
	}
	if err := t.Check(); err != nil {
		return cmd, err
	}
	if _, ok := d.ConnectionString(t.ConnectionString); !ok && kind.Connection != "" {
		return cmd, d.MissingConnection(t.ConnectionString)
	}
	oldSecrets, unread := s.OngoingSecrets(d, old)
	if c.Secrets, err = withStoredSecrets(c.Secrets, oldSecrets); err != nil {
		return cmd, cmp.Or(unread, err)
	}
	if check := kindOf(c.Kind).Check; check != nil {
		if err := check(s.ongoingOf(d, t), old, &c); err != nil {
			return cmd, err
		}
	}
	t.Definition = c.Definition
	if t.Secrets, err = s.resealSecrets(d, c.Secrets, oldSecrets, old.Secrets); err != nil {
		return cmd, err
	}
	cmd = state.PutOngoingTask{Name: d.Name, DatabaseID: d.ID, Task: t, Paused: &c.Disabled}
	if to, was := c.assignment(), d.Task(old.Task()); to.Mentor != was.Mentor || to.Pinned != was.Pinned { // the node may have left since
		if cmd.Assign = &to; to.Mentor != "" && !d.Topology.Has(to.Mentor) {
			return cmd, &state.NodeMissingError{Tag: to.Mentor, Database: d.Name}
		}
	}
	return cmd, nil
}

// replaced returns the task whose place c takes; zero for a new one.
func (c *OngoingChange) replaced(d *state.Database, kind state.OngoingKind) (old state.OngoingTask, err error) {
	switch {
	case c.ID != 0:
		if old, err = (OngoingRef{Kind: c.Kind, ID: c.ID}).Find(d); err != nil && slices.ContainsFunc(keptTasks(d, kind.Member), func(k keptTask) bool { return k.TaskID == c.ID }) {
			err = nil // it takes the place of one that the record only keeps
		}
	case c.Replace || c.Kind == state.HubKind:
		old, _ = OngoingRef{Kind: c.Kind, Name: c.Name}.Find(d)
	}
	if old.ServerWide {
		return old, &state.OngoingConflictError{Name: old.Name, Why: state.IsServerWide}
	}
	return old, asUnknown(err)
}

func (c *OngoingChange) assignment() state.Assignment {
	return state.Assignment{Mentor: strings.ToUpper(c.Mentor), Pinned: c.Pinned && c.Mentor != ""}
}

// freeName is empty for a hub, which sinks know by its name.
func (c *OngoingChange) freeName(d *state.Database, kind state.OngoingKind) string {
	var name string
	switch {
	case kind.IsEtl:
		name = "ETL to "
	case c.Kind == state.ReplicationKind:
		name = "External Replication to "
	case c.Kind == state.SinkKind:
		name = "Replication Sink for "
	case c.Kind == state.QueueSinkKind:
		name = "Queue Sink for "
	default:
		return ""
	}
	return firstFree(name+c.ConnectionString, func(name string) bool {
		_, taken := d.OngoingByName(name)
		return taken
	})
}

func firstFree(name string, isTaken func(string) bool) string {
	free := name
	for n := 2; isTaken(free); n++ {
		free = fmt.Sprintf("%s #%d", name, n)
	}
	return free
}

func withStoredSecrets(sent, stored map[string]string) (map[string]string, error) {
	whole := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(sent)) {
		if whole[name] = sent[name]; sent[name] != hidden.Mask {
			continue
		}
		if whole[name] = stored[name]; stored[name] == "" {
			return nil, &state.InvalidCommandError{Field: name, Why: fmt.Sprintf("is %s, which only stands for a stored secret: send the secret itself", hidden.Mask)}
		}
	}
	return whole, nil
}

// OngoingSecrets returns those of a task of d, by the names of their members.
func (s *Server) OngoingSecrets(d *state.Database, t state.OngoingTask) (map[string]string, error) {
	secrets, err := s.openSecrets(d, t.Secrets)
	if err != nil {
		return nil, fmt.Errorf("the credentials of task %q cannot be read: %w", t.Name, err)
	}
	return secrets, nil
}

// SwitchOngoingTask disables or enables an ongoing task. Its ID stays.
func (s *Server) SwitchOngoingTask(ctx context.Context, requestID, database string, ref OngoingRef, disable bool) (ChangedOngoing, error) {
	d, t, err := s.FindOngoingTask(ctx, database, ref)
	if err != nil {
		return ChangedOngoing{}, asUnknown(err)
	}
	result, err := s.Propose(ctx, requestID, state.ChangeTask{Name: d.Name, DatabaseID: d.ID, Task: t.Task(), Paused: &disable})
	return ChangedOngoing{ID: t.ID, Index: result.Index, Name: t.Name}, err
}

// DeleteOngoingTask deletes an ongoing task with its position. What it has sent stays; its dead letters go a little later.
func (s *Server) DeleteOngoingTask(ctx context.Context, requestID, database string, ref OngoingRef) (ChangedOngoing, error) {
	d, t, err := s.FindOngoingTask(ctx, database, ref)
	if before, ok := s.cluster.State().Repeats(requestID); ok {
		return changedOngoing(ref.ID, before.Index, before.Outcomes), nil
	}
	if err != nil {
		return ChangedOngoing{}, asUnknown(err)
	}
	result, err := s.Propose(ctx, requestID, state.DeleteOngoingTask{Name: d.Name, DatabaseID: d.ID, Key: t.Key})
	return changedOngoing(t.ID, result.Index, result.Outcomes), err
}
