package state

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// The versions of a cluster. A version says which commands may stand in the log: a node stops at one that it does not know, so a new command waits until every node
// runs a build that does.
const (
	FirstVersion         = 1
	ObserverVersion      = 2 // the observer, drained nodes, and owners of tasks
	SubscriptionsVersion = 3
	BackupsVersion       = 4 // backup schedules and restores
	OngoingVersion       = 5 // ongoing tasks and connection strings
	DurabilityVersion    = 6 // replication and restore formats that protect acknowledged writes
	NewestVersion        = DurabilityVersion
)

// ClusterVersion returns the version that the cluster has switched to.
func (s *State) ClusterVersion() int { return max(FirstVersion, s.version) }

// VersionFor returns the cluster version that cmd needs. Commands that came after the first say so by a method.
func VersionFor(cmd Command) int {
	if later, ok := cmd.(interface{ ClusterVersion() int }); ok {
		return later.ClusterVersion()
	}
	return FirstVersion
}

// RaiseVersion switches the cluster to a later version, for good. It does nothing when the cluster is there already. Whoever proposes it has seen to it that all nodes know
// that version. Errors: *InvalidCommandError, *UpgradeError.
type RaiseVersion struct {
	To int
	// Asked are the Raft ids of the nodes that were found able. If there are any, the command is refused when another node has joined since.
	Asked []uint64 `json:",omitempty"`
}

// Type implements Command.
func (RaiseVersion) Type() string { return "RaiseVersion" }

func (s *State) raiseVersion(cmd RaiseVersion) (*State, []Outcome, error) {
	if cmd.To < FirstVersion || cmd.To > NewestVersion {
		return nil, nil, &InvalidCommandError{Field: "To", Why: fmt.Sprintf("is %d, and this build knows the cluster versions %d to %d", cmd.To, FirstVersion, NewestVersion)}
	}
	if cmd.To <= s.ClusterVersion() {
		return s, nil, nil
	}
	for _, n := range s.Nodes {
		if len(cmd.Asked) > 0 && !slices.Contains(cmd.Asked, n.ID()) {
			return nil, nil, &UpgradeError{Why: fmt.Sprintf("Node %s joined in the meantime: try again.", n.Tag)}
		}
	}
	next := *s
	next.version = cmd.To
	return &next, nil, nil
}

// UpgradeError reports that the cluster version was not raised.
type UpgradeError struct{ Why string } // in sentences

// Kind implements the fault package's contract.
func (e *UpgradeError) Kind() fault.Kind { return fault.Conflict }

func (e *UpgradeError) Error() string { return "the cluster version was not raised. " + e.Why }

// VersionError reports a command that the cluster's version does not allow yet.
type VersionError struct {
	Command      string
	Needs, Found int
}

// Kind implements the fault package's contract.
func (e *VersionError) Kind() fault.Kind { return fault.Conflict }

func (e *VersionError) Error() string {
	return fmt.Sprintf("%s needs cluster version %d, and the cluster is at version %d: upgrade all nodes, then run 'rookery cluster upgrade'", e.Command, e.Needs, e.Found)
}
