package state

import (
	"fmt"
	"slices"
	"time"
)

// Action is the kind of an observer decision.
type Action string

// The actions. A Change (regroup.go) has one of the first five. The others appear only in a
// Decision: a node was marked away or is back, or an operator has suspended or resumed the
// observer.
const (
	// the first member, which clients try first, moves to the end of Topology.Members
	ActionRotate  Action = "Rotate"
	ActionRehab   Action = "Rehab"   // a member becomes a rehab
	ActionReplace Action = "Replace" // a node gets a replacement replica
	ActionPromote Action = "Promote" // a promotable or a rehab becomes a member
	ActionRemove  Action = "Remove"  // a replaced replica, or a replacement that is no longer needed, is deleted
	ActionAway    Action = "Away"
	ActionBack    Action = "Back"
	ActionSuspend Action = "Suspend"
	ActionResume  Action = "Resume"
)

// Decision is an entry in the observer's history: an action of the observer, or its suspension or
// resumption.
type Decision struct {
	Index, Term uint64 // identify the log entry, which may contain several decisions
	At          time.Time
	Action      Action
	Database    string `json:",omitempty"`
	Node        string `json:",omitempty"`
	Other       string `json:",omitempty"` // the node that Node replaces
	Reason      string `json:",omitempty"` // a clause, such as "it has not responded for 1m0s"
}

// Text returns the decision as a sentence for operators.
func (d Decision) Text() string {
	var text string
	switch d.Action {
	case ActionRotate:
		text = "%s: node %s is no longer the preferred node"
	case ActionRehab:
		text = "%s: node %s moved to rehab"
	case ActionReplace:
		text = "%s: node %s gets a replica"
	case ActionPromote:
		text = "%s: node %s promoted to member"
	case ActionRemove:
		text = "%s: node %s removed from the group"
	case ActionAway:
		return fmt.Sprintf("Node %s is away: %s", d.Node, d.Reason)
	case ActionBack:
		return fmt.Sprintf("Node %s is back: %s", d.Node, d.Reason)
	case ActionSuspend:
		return "The observer is suspended"
	case ActionResume:
		return "The observer is resumed"
	default:
		text = "%s: node %s"
	}
	return fmt.Sprintf(text, d.Database, d.Node) + ": " + d.Reason
}

// observerState is the replicated state of the observer.
type observerState struct {
	Suspended bool       `json:",omitempty"`
	Decisions []Decision `json:",omitempty"`
}

// Decisions returns the latest decisions of the observer, oldest first. The caller must not modify
// them.
func (s *State) Decisions() []Decision { return s.observer.Decisions }

// ObserverSuspended reports whether an operator has suspended the observer's changes to database
// groups.
func (s *State) ObserverSuspended() bool { return s.observer.Suspended }

// withDecision returns a copy of s with d added to the history, as a decision made by e.
func (s *State) withDecision(e Entry, d Decision) *State {
	d.Index, d.Term, d.At = e.Index, e.Term, e.At
	next, before := *s, s.observer.Decisions
	next.observer.Decisions = append(slices.Clip(before[max(0, len(before)+1-decisionsMax):]), d)
	return &next
}

// SuspendObserver suspends or resumes the observer's changes to database groups. A suspended
// observer still marks nodes as away.
type SuspendObserver struct{ Suspended bool }

// Type returns the command's name in the log.
func (SuspendObserver) Type() string { return "SuspendObserver" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (SuspendObserver) ClusterVersion() int { return ObserverVersion }

func (s *State) suspendObserver(e Entry, cmd SuspendObserver) (*State, []Outcome, error) {
	if s.observer.Suspended == cmd.Suspended {
		return s, nil, nil
	}
	action := ActionResume
	if cmd.Suspended {
		action = ActionSuspend
	}
	next := s.withDecision(e, Decision{Action: action})
	next.observer.Suspended = cmd.Suspended
	return next, nil, nil
}

// withPresenceDecision compares the node with the given tag in s and in next, the State that
// follows s. If the node was marked away or is no longer away, it returns next with a decision that
// records this. Otherwise it returns next unchanged.
func (s *State) withPresenceDecision(e Entry, next *State, tag string) *State {
	before, _ := s.Node(tag)
	switch after, _ := next.Node(tag); {
	case after.IsAway() == before.IsAway():
		return next
	case after.IsAway():
		return next.withDecision(e, Decision{Action: ActionAway, Node: tag, Reason: "it has not responded for two election timeouts"})
	}
	return next.withDecision(e, Decision{Action: ActionBack, Node: tag, Reason: "it responds without gaps again"})
}

// SetDynamicDistribution sets whether the observer replaces lost replicas of a database. Errors:
// *DatabaseMissingError, and *InvalidCommandError for an encrypted database.
type SetDynamicDistribution struct {
	Name    string
	Enabled bool
}

// Type returns the command's name in the log.
func (SetDynamicDistribution) Type() string { return "SetDynamicDistribution" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (SetDynamicDistribution) ClusterVersion() int { return ObserverVersion }

var errDynamicEncrypted = &InvalidCommandError{
	Field:  "DynamicNodesDistribution",
	Reason: "cannot be enabled for an encrypted database, whose key goes only to nodes that you choose: add replicas yourself",
}

func (s *State) setDynamicDistribution(e Entry, cmd SetDynamicDistribution) (*State, []Outcome, error) {
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	if cmd.Enabled && d.Encrypted {
		return nil, nil, errDynamicEncrypted
	}
	next := d.withNewStamp(e)
	next.Topology.Dynamic = cmd.Enabled
	return s.withDatabase(next), doneOutcomes(d.Name), nil
}

// useDynamicDistribution reports whether a new database has dynamic distribution
// (Topology.Dynamic), in which the observer replaces lost replicas. It is always off below
// ObserverVersion. If the topology in the record r has the property DynamicNodesDistribution, that
// value applies. Otherwise it is on for an unencrypted database with several replicas whose nodes
// the cluster has chosen.
func (s *State) useDynamicDistribution(r record, encrypted bool, replicas int) (bool, error) {
	switch requested := string(r.dynamic); {
	case s.ClusterVersion() < ObserverVersion:
		return false, nil
	case requested == "true" && encrypted:
		return false, errDynamicEncrypted
	case requested == "true" || requested == "false":
		return requested == "true", nil
	}
	return len(r.members) == 0 && replicas > 1 && !encrypted, nil
}
