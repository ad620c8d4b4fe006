package state

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// The cluster versions. A version determines which commands may appear in the log. A node cannot
// apply the log beyond a command that it does not know, so a new command may be used only once
// every node runs a build that knows it.
const (
	FirstVersion         = 1
	ObserverVersion      = 2 // the observer, draining nodes, and task ownership
	SubscriptionsVersion = 3
	BackupsVersion       = 4  // backup schedules and restores
	OngoingVersion       = 5  // ongoing tasks and connection strings
	DurabilityVersion    = 6  // replication and restore formats that protect acknowledged writes; SilenceAlert
	StrictVersion        = 7  // strict databases
	UniqueVersion        = 8  // unique constraints, and compressed write sets
	VectorVersion        = 9  // vector indexes, embeddings tasks, schema validation and data archival
	WritePathVersion     = 10 // cluster-wide writes as complete versions or write sets; order keys of revisions; partial unique constraints
	NewestVersion        = WritePathVersion
)

// ClusterVersion returns the current cluster version.
func (s *State) ClusterVersion() int { return max(FirstVersion, s.version) }

// RequiredVersion returns the cluster version that cmd needs. Commands that were added after
// FirstVersion declare it with a ClusterVersion method.
func RequiredVersion(cmd Command) int {
	if versioned, ok := cmd.(interface{ ClusterVersion() int }); ok {
		return versioned.ClusterVersion()
	}
	return FirstVersion
}

// RaiseVersion permanently raises the cluster version. It has no effect if the cluster is already
// at that version or a later one. The proposer must have checked that all nodes support the
// version. Errors: *InvalidCommandError, *UpgradeError.
type RaiseVersion struct {
	To int
	// Asked lists the Raft IDs of the nodes that were checked. If it is not empty, the command is
	// rejected if another node has joined since.
	Asked []uint64 `json:",omitempty"`
}

// Type returns the command's name in the log.
func (RaiseVersion) Type() string { return "RaiseVersion" }

func (s *State) raiseVersion(cmd RaiseVersion) (*State, []Outcome, error) {
	if cmd.To < FirstVersion || cmd.To > NewestVersion {
		return nil, nil, &InvalidCommandError{
			Field: "To", Reason: fmt.Sprintf("is %d, and this build knows the cluster versions %d to %d", cmd.To, FirstVersion, NewestVersion),
		}
	}
	if cmd.To <= s.ClusterVersion() {
		return s, nil, nil
	}
	for _, n := range s.Nodes {
		if len(cmd.Asked) > 0 && !slices.Contains(cmd.Asked, n.ID()) {
			return nil, nil, &UpgradeError{Reason: fmt.Sprintf("Node %s joined in the meantime: try again.", n.Tag)}
		}
	}
	next := *s
	next.version = cmd.To
	return &next, nil, nil
}

// UpgradeError reports that the cluster version was not raised.
type UpgradeError struct{ Reason string } // one or more complete sentences

func (e *UpgradeError) Kind() fault.Kind { return fault.Conflict }

func (e *UpgradeError) Error() string { return "the cluster version was not raised. " + e.Reason }

// VersionError reports a command that the cluster's version does not allow yet.
type VersionError struct {
	Command      string
	Needs, Found int
}

func (e *VersionError) Kind() fault.Kind { return fault.Conflict }

func (e *VersionError) Error() string {
	return fmt.Sprintf("%s needs cluster version %d, and the cluster is at version %d: upgrade all nodes, then run 'rookery cluster upgrade'",
		e.Command, e.Needs, e.Found)
}
