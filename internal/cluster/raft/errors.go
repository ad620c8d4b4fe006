package raft

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// NoLeaderError reports a proposal that had no effect and never will, so it can be retried.
type NoLeaderError struct {
	Superseded bool // the log had accepted it, but a later leader committed other entries in its place
}

func (e *NoLeaderError) Kind() fault.Kind { return fault.Unavailable }

func (e *NoLeaderError) Error() string {
	if e.Superseded {
		return "the cluster changed its leader before this was committed: nothing was changed; try again"
	}
	return "this node finds no leader of the cluster, which needs a majority of the nodes: nothing was changed; try again, or use another node"
}

// ConfChangePendingError reports a configuration change that was not accepted, because only one can
// be in progress at a time.
type ConfChangePendingError struct{}

func (e *ConfChangePendingError) Kind() fault.Kind { return fault.Unavailable }

func (e *ConfChangePendingError) Error() string {
	return "the members of the cluster are changing: nothing was changed; try again"
}

// LibraryError reports that the Raft library cannot continue with this log, because the log
// contradicts its own earlier contents or what other members know of it.
type LibraryError struct{ Text string }

func (e *LibraryError) Kind() fault.Kind { return fault.Corrupt }

func (e *LibraryError) Error() string {
	return fmt.Sprintf("the log of the cluster cannot be continued: it differs from what this node has acknowledged to other nodes (%s). "+
		"Its end was lost, or the data directory is an old copy. Run 'rookery cluster remove URL TAG' with the "+
		"URL of another node and the tag of this one, and restart this node with --join",
		e.Text)
}
