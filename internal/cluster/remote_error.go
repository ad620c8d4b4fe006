package cluster

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/raft"
)

// RemoteError is an error that another node has returned.
type RemoteError struct {
	Text string
	// Of is the kind of the original error.
	Of fault.Kind
	// NoLeader reports that the request had no effect, because the node is not the leader.
	NoLeader bool `json:",omitempty"`
	// Refuses reports that the original error was a *JoinError. Forming then has the value of
	// JoinError.Forming.
	Refuses bool `json:",omitempty"`
	Forming bool `json:",omitempty"`
	// UnsafeChange reports that the error was an UnsafeChangeError.
	UnsafeChange bool `json:",omitempty"`
}

func newRemoteError(err error) *RemoteError {
	_, noLeader := errors.AsType[*raft.NoLeaderError](err)
	join, refused := errors.AsType[*JoinError](err)
	return &RemoteError{
		Text: err.Error(), Of: fault.Of(err), NoLeader: noLeader, Refuses: refused, Forming: refused && join.Forming,
		UnsafeChange: IsUnsafeChange(err),
	}
}

func (e *RemoteError) Kind() fault.Kind { return e.Of }

func (e *RemoteError) Error() string { return e.Text }
