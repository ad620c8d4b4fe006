package state

import "time"

// SetAway says that a node does not respond, or does again. Work that has one owner goes to the others meanwhile. Errors: *NodeMissingError.
type SetAway struct {
	Tag  string
	Away bool
}

// SetDraining takes a node out of service for maintenance, or puts it back. It goes to the end of the order of each group. Errors: *NodeMissingError.
type SetDraining struct {
	Tag      string
	Draining bool
	// MoveReplicas also moves its replicas to other nodes, from now until it is put back.
	MoveReplicas bool `json:",omitempty"`
}

// Type implements Command.
func (SetAway) Type() string { return "SetAway" }

// Type implements Command.
func (SetDraining) Type() string { return "SetDraining" }

// ClusterVersion is what VersionFor asks.
func (SetAway) ClusterVersion() int { return ObserverVersion }

// ClusterVersion is what VersionFor asks.
func (SetDraining) ClusterVersion() int { return ObserverVersion }

// IsAway reports whether the leader has decided that the node does not respond.
func (n *Node) IsAway() bool { return !n.AwaySince.IsZero() }

func (s *State) setAway(e Entry, cmd SetAway) (*State, []Outcome, error) {
	next, outcomes, err := s.markNode(e, cmd.Tag, func(n *Node) {
		switch {
		case !cmd.Away:
			n.AwaySince = time.Time{}
		case !n.IsAway():
			n.AwaySince = e.At
		}
	})
	if err != nil {
		return nil, nil, err
	}
	return s.withPresence(e, next, cmd.Tag), outcomes, nil
}

// markNode changes what clients need not know of a node, and so leaves the etag by which they fetch topologies.
func (s *State) markNode(e Entry, tag string, change func(*Node)) (*State, []Outcome, error) {
	node, ok := s.Node(tag)
	if !ok {
		return nil, nil, &NodeMissingError{Tag: tag}
	}
	change(&node)
	next := s.withNode(e, node)
	next.TopologyEtag = s.TopologyEtag
	return next, done(tag), nil
}
