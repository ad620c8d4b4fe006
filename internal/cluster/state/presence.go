package state

import "time"

// SetAway marks a node as not responding, or as responding again. While it is away, its work moves
// to other nodes. Errors: *NodeMissingError.
type SetAway struct {
	Tag  string
	Away bool
}

// SetDraining takes a node out of service for maintenance, or returns it to service. A draining
// node moves to the end of the member order in each group. Errors: *NodeMissingError.
type SetDraining struct {
	Tag      string
	Draining bool
	// MoveReplicas also moves the node's replicas to other nodes. Once set, it stays in effect
	// until the node returns to service, even if a later SetDraining omits it.
	MoveReplicas bool `json:",omitempty"`
}

// Type returns the command's name in the log.
func (SetAway) Type() string { return "SetAway" }

// Type returns the command's name in the log.
func (SetDraining) Type() string { return "SetDraining" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (SetAway) ClusterVersion() int { return ObserverVersion }

// ClusterVersion returns the lowest cluster version that supports the command.
func (SetDraining) ClusterVersion() int { return ObserverVersion }

// IsAway reports whether the leader has marked the node as not responding.
func (n *Node) IsAway() bool { return !n.AwaySince.IsZero() }

func (s *State) setAway(e Entry, cmd SetAway) (*State, []Outcome, error) {
	next, outcomes, err := s.updateNodeStatus(e, cmd.Tag, func(n *Node) {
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
	return s.withPresenceDecision(e, next, cmd.Tag), outcomes, nil
}

// updateNodeStatus changes fields of a node that clients do not need to know. It does not raise
// TopologyEtag, because that would make clients fetch the topology again.
func (s *State) updateNodeStatus(e Entry, tag string, change func(*Node)) (*State, []Outcome, error) {
	node, ok := s.Node(tag)
	if !ok {
		return nil, nil, &NodeMissingError{Tag: tag}
	}
	change(&node)
	next := s.withNode(e, node)
	next.TopologyEtag = s.TopologyEtag
	return next, doneOutcomes(tag), nil
}
