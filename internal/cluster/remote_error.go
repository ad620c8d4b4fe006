package cluster

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/raft"
)

// RemoteError is what another node has answered.
type RemoteError struct {
	Text string
	Of   fault.Kind
	// NoLeader says that nothing was done, as the node does not lead.
	NoLeader bool `json:",omitempty"`
	// Refuses says that it is a JoinError, and Forming is from there.
	Refuses bool `json:",omitempty"`
	Forming bool `json:",omitempty"`
	// UnsafeChange says that it is an UnsafeChangeError.
	UnsafeChange bool `json:",omitempty"`
}

func remoteErrorOf(err error) *RemoteError {
	_, noLeader := errors.AsType[*raft.NoLeaderError](err)
	join, refused := errors.AsType[*JoinError](err)
	return &RemoteError{
		Text: err.Error(), Of: fault.Of(err), NoLeader: noLeader, Refuses: refused, Forming: refused && join.Forming,
		UnsafeChange: IsUnsafeChange(err),
	}
}

// Kind implements the fault package's contract.
func (e *RemoteError) Kind() fault.Kind { return e.Of }

func (e *RemoteError) Error() string { return e.Text }
