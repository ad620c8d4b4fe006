package state

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CreateSubscription creates a subscription in the database with the given Name and DatabaseID. The
// subscription's ID is the index of the log entry. Its task starts a new term, which fences the
// holder of any earlier subscription with the same name (see Task). The outcome contains the
// subscription's name. Errors: *DatabaseMissingError, *SubscriptionExistsError, *NodeMissingError,
// *InvalidCommandError, and *SubscriptionConflictError if the Alias is taken.
type CreateSubscription struct {
	Name, DatabaseID string
	Subscription     Subscription // without ID and Etag; if its Name is empty, it is named after its ID
	Paused           bool         `json:",omitempty"`
	Assign           Assignment   `json:",omitzero"`
	Progress         []byte       `json:",omitempty"` // the start position; empty means the beginning
}

// UpdateSubscription changes a subscription and its task, in the database with the given Name and
// DatabaseID. Nil fields keep their current value. Errors: the errors of CreateSubscription,
// *SubscriptionMissingError, *SubscriptionConflictError.
type UpdateSubscription struct {
	Name, DatabaseID string
	// Subscription is the complete new definition. Its ID selects the subscription to update, and
	// its Etag must match the current one. If the name changes, the task starts a new term and
	// keeps its progress.
	Subscription Subscription
	Paused       *bool       `json:",omitempty"`
	Assign       *Assignment `json:",omitempty"`
	Restart      []byte      `json:",omitempty"` // as in ChangeTask
}

// DeleteSubscription removes the subscription with the given ID, and its task, from the database
// with the given Name and DatabaseID. Errors: *DatabaseMissingError, *SubscriptionMissingError.
type DeleteSubscription struct {
	Name, DatabaseID string
	ID               uint64
}

// Type returns the command's name in the log.
func (CreateSubscription) Type() string { return "CreateSubscription" }

// Type returns the command's name in the log.
func (UpdateSubscription) Type() string { return "UpdateSubscription" }

// Type returns the command's name in the log.
func (DeleteSubscription) Type() string { return "DeleteSubscription" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (cmd CreateSubscription) ClusterVersion() int {
	if cmd.Subscription.Archived != "" {
		return VectorVersion
	}
	if cmd.Subscription.Alias != 0 {
		return DurabilityVersion
	}
	return SubscriptionsVersion
}

// ClusterVersion returns the lowest cluster version that supports the command.
func (cmd UpdateSubscription) ClusterVersion() int {
	if cmd.Subscription.Archived != "" {
		return VectorVersion
	}
	return SubscriptionsVersion
}

// ClusterVersion returns the lowest cluster version that supports the command.
func (DeleteSubscription) ClusterVersion() int { return SubscriptionsVersion }

func (s *State) createSubscription(e Entry, cmd CreateSubscription) (*State, []Outcome, error) {
	d, err := s.cloneForTaskChange(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	def := cmd.Subscription
	def.ID, def.Etag = e.Index, e.Index
	if other, taken := d.SubscriptionByPublicID(def.PublicID()); taken {
		if def.Alias != 0 {
			return nil, nil, &SubscriptionConflictError{Name: other.Name}
		}
		def.Alias = d.unusedSubscriptionID(def.ID)
	}
	if def.Name == "" {
		def.Name = d.unusedSubscriptionName(def.PublicID())
	}
	if err := d.addSubscription(e, def); err != nil {
		return nil, nil, err
	}
	t := Task{TaskName: def.Task(), Term: e.Index, Progress: cmd.Progress}
	if err := d.changeTask(e, t, ChangeTask{Paused: &cmd.Paused, Assign: &cmd.Assign}); err != nil {
		return nil, nil, err
	}
	return s.withDatabase(d), doneOutcomes(def.Name), nil
}

// unusedSubscriptionID returns the lowest unused public ID that is not below id.
func (d *Database) unusedSubscriptionID(id uint64) uint64 {
	for ; ; id++ {
		if _, taken := d.SubscriptionByPublicID(id); !taken {
			return id
		}
	}
}

// unusedSubscriptionName returns id as a name. If that name is taken, it appends a number.
func (d *Database) unusedSubscriptionName(id uint64) string {
	name := strconv.FormatUint(id, 10)
	for n := 2; ; n++ {
		if _, taken := d.findSubscription(name); !taken {
			return name
		}
		name = fmt.Sprintf("%d-%d", id, n)
	}
}

func (s *State) updateSubscription(e Entry, cmd UpdateSubscription) (*State, []Outcome, error) {
	d, err := s.cloneForTaskChange(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	def := cmd.Subscription
	old, ok := d.SubscriptionByID(def.ID)
	switch {
	case !ok:
		return nil, nil, &SubscriptionMissingError{ID: def.ID}
	case old.Etag != def.Etag:
		return nil, nil, &SubscriptionConflictError{Name: old.Name}
	}
	def.Alias = old.Alias
	t := d.Task(old.Task())
	if !old.SameDefinition(def) || len(cmd.Restart) > 0 {
		def.Etag = e.Index
		d.removeSubscription(e, old)
		if err := d.addSubscription(e, def); err != nil {
			return nil, nil, err
		}
	}
	if def.Name != old.Name {
		t.TaskName, t.Term, t.Holder, t.Sequence = def.Task(), e.Index, "", 0
	}
	if err := d.changeTask(e, t, ChangeTask{Paused: cmd.Paused, Assign: cmd.Assign, Restart: cmd.Restart}); err != nil {
		return nil, nil, err
	}
	return s.withDatabase(d), doneOutcomes(def.Name), nil
}

func (s *State) deleteSubscription(e Entry, cmd DeleteSubscription) (*State, []Outcome, error) {
	d, err := s.cloneForTaskChange(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	old, ok := d.SubscriptionByID(cmd.ID)
	if !ok {
		return nil, nil, &SubscriptionMissingError{ID: cmd.ID}
	}
	d.removeSubscription(e, old)
	return s.withDatabase(d), doneOutcomes(old.Name), nil
}

// addSubscription stores a definition, but not its task, in d, which must not be shared yet.
func (d *Database) addSubscription(e Entry, def Subscription) error {
	if err := def.Check(); err != nil {
		return err
	}
	i, taken := d.findSubscription(def.Name)
	queryBytes := len(def.Query)
	for j := range d.Subscriptions {
		queryBytes += len(d.Subscriptions[j].Query)
	}
	switch {
	case taken:
		return &SubscriptionExistsError{Name: d.Subscriptions[i].Name}
	case len(d.Subscriptions) >= SubscriptionsMax:
		return &InvalidCommandError{Field: "Subscription", Reason: fmt.Sprintf("a database can have at most %d subscriptions", SubscriptionsMax)}
	case queryBytes > allQueriesBytesMax:
		return &InvalidCommandError{
			Field: "Query", Reason: fmt.Sprintf("the queries of a database's subscriptions must not exceed %d bytes in total",
				allQueriesBytesMax),
		}
	}
	d.Subscriptions, d.SubscriptionsEtag = slices.Concat(d.Subscriptions[:i], []Subscription{def}, d.Subscriptions[i:]), e.Index
	return nil
}

// removeSubscription removes a definition and its task from d, which must be a copy from
// withClonedTasks.
func (d *Database) removeSubscription(e Entry, def Subscription) {
	i, _ := d.findSubscription(def.Name)
	d.Subscriptions, d.SubscriptionsEtag = slices.Concat(d.Subscriptions[:i], d.Subscriptions[i+1:]), e.Index
	if i, ok := d.findTask(def.Task()); ok {
		d.Tasks = slices.Delete(d.Tasks, i, i+1)
	}
}

// isOrphanTask reports whether name is the task of a subscription, backup or ongoing task that the
// database does not have under exactly that name, including its case. A command that arrives after
// the definition was deleted or renamed must not recreate such a task.
func (d *Database) isOrphanTask(name TaskName) bool {
	if name.Kind == BackupKind {
		b, ok := d.Backup(name.Name)
		return !ok || b.Name != name.Name
	}
	if name.IsOngoing() {
		t, _ := d.OngoingTaskByName(name.Name)
		return t.Task() != name
	}
	if name.Kind != SubscriptionKind {
		return false
	}
	def, ok := d.Subscription(name.Name)
	return !ok || def.Name != name.Name
}

// SubscriptionMissingError reports a subscription that a database does not have.
type SubscriptionMissingError struct {
	Name string
	ID   uint64 // 0 if it was looked up by name
}

func (e *SubscriptionMissingError) Kind() fault.Kind { return fault.NotFound }

func (e *SubscriptionMissingError) Error() string {
	if e.ID != 0 {
		return fmt.Sprintf("subscription with ID %d does not exist", e.ID)
	}
	return fmt.Sprintf("subscription %q does not exist", e.Name)
}

// SubscriptionExistsError reports a subscription name that is taken, possibly in a different case.
type SubscriptionExistsError struct{ Name string }

func (e *SubscriptionExistsError) Kind() fault.Kind { return fault.Conflict }

func (e *SubscriptionExistsError) Error() string {
	return fmt.Sprintf("subscription %q already exists: update it, or choose another name", e.Name)
}

// SubscriptionConflictError reports a definition that has changed since the caller read it.
type SubscriptionConflictError struct{ Name string }

func (e *SubscriptionConflictError) Kind() fault.Kind { return fault.Conflict }

func (e *SubscriptionConflictError) Error() string {
	return fmt.Sprintf("subscription %q was changed by another request at the same time: try again", e.Name)
}
