package state

import (
	"cmp"
	"fmt"
	"slices"
)

// SetNodeURL sets the URL and the address of a node. Errors: *NodeMissingError,
// *InvalidCommandError.
type SetNodeURL struct {
	Tag, URL string
	Address  string `json:",omitempty"` // if empty, the address stays the same
}

// AddNode adds a node to the cluster; its fields are described at Node. The node receives the log,
// and becomes a voter once it has caught up. If Watcher is set, it receives the log but is not
// promoted to voter. The outcome contains the node's tag.
//
// If a node with the same Instance or Raft ID exists, the command changes nothing and fails with a
// *NodeExistsError whose Same is set. Errors: *NodeExistsError, *InvalidCommandError.
type AddNode struct {
	// if empty, the tag that is reserved for URL (see ReserveTag), or else the next tag that was
	// never used
	Tag      string
	URL      string
	Address  string
	Instance string
	RaftID   uint64
	Watcher  bool `json:",omitempty"`
}

// ChangeRole promotes a node to voter, or demotes it. Errors: *NodeMissingError, and
// *InvalidCommandError for the last voter.
type ChangeRole struct {
	Tag  string
	Role Role
}

// RemoveNode removes a node from the cluster and from all database groups. A database whose only
// replica was on that node is removed too; the outcomes name such databases. Errors:
// *NodeMissingError, and *InvalidCommandError for the last voter.
type RemoveNode struct{ Tag string }

// Type returns the command's name in the log.
func (SetNodeURL) Type() string { return "SetNodeURL" }

// Type returns the command's name in the log.
func (AddNode) Type() string { return "AddNode" }

// Type returns the command's name in the log.
func (ChangeRole) Type() string { return "ChangeRole" }

// Type returns the command's name in the log.
func (RemoveNode) Type() string { return "RemoveNode" }

func (s *State) setNodeURL(e Entry, cmd SetNodeURL) (*State, []Outcome, error) {
	i, ok := s.findNode(cmd.Tag)
	if !ok {
		return nil, nil, &NodeMissingError{Tag: cmd.Tag}
	}
	if err := checkAddresses(cmd.URL, cmd.Address); err != nil {
		return nil, nil, err
	}
	node := s.Nodes[i]
	node.URL, node.Address = cmd.URL, cmp.Or(cmd.Address, node.Address)
	if node == s.Nodes[i] {
		return s, nil, nil
	}
	return s.withNode(e, node), nil, nil
}

func checkAddresses(url, address string) error {
	if len(url) > urlBytesMax || len(address) > urlBytesMax {
		return &InvalidCommandError{Field: "URL", Reason: fmt.Sprintf("is longer than %d bytes", urlBytesMax)}
	}
	return nil
}

// withNode returns a copy of s in which node replaces the node with the same tag, or is added.
func (s *State) withNode(e Entry, node Node) *State {
	next := *s
	next.Nodes = slices.Clone(s.Nodes)
	if i, ok := s.findNode(node.Tag); ok {
		next.Nodes[i] = node
	} else {
		next.Nodes = slices.Insert(next.Nodes, i, node)
	}
	next.TopologyEtag = e.Index
	return &next
}

func (s *State) addNode(e Entry, cmd AddNode) (*State, []Outcome, error) {
	if cmd.RaftID == 0 || cmd.Instance == "" || cmd.Address == "" {
		return nil, nil, &InvalidCommandError{Field: "Node", Reason: "lacks its Raft ID, instance or address"}
	}
	if err := checkAddresses(cmd.URL, cmd.Address); err != nil {
		return nil, nil, err
	}
	for _, n := range s.Nodes {
		if n.Instance == cmd.Instance || n.ID() == cmd.RaftID {
			return nil, nil, &NodeExistsError{Tag: n.Tag, Same: true}
		}
	}
	tag := cmp.Or(cmd.Tag, s.ReservedTag(cmd.URL), s.nextTag())
	if !validTag(tag) {
		return nil, nil, &InvalidCommandError{Field: "Tag", Reason: fmt.Sprintf("%q must be 1 to %d upper-case letters", tag, tagBytesMax)}
	}
	if _, ok := s.findNode(tag); ok {
		return nil, nil, &NodeExistsError{Tag: tag}
	}
	role := Promotable
	if cmd.Watcher {
		role = Watcher
	}
	next := s.withNode(e, Node{Tag: tag, URL: cmd.URL, RaftID: cmd.RaftID, Role: role, Address: cmd.Address, Instance: cmd.Instance})
	next.LastTag = s.lastTag()
	if RaftID(tag) > RaftID(next.LastTag) {
		next.LastTag = tag
	}
	return next.withReservationApplied(e, tag), []Outcome{{Name: tag, Done: true}}, nil
}

// lastTag returns the highest tag that was ever assigned, in the order of the function RaftID.
func (s *State) lastTag() string {
	last := s.LastTag
	for _, n := range s.Nodes {
		if RaftID(n.Tag) > RaftID(last) {
			last = n.Tag
		}
	}
	return last
}

// nextTag returns the tag that follows the highest one. AA follows Z.
func (s *State) nextTag() string {
	var tag []byte
	for n := RaftID(s.lastTag()) + 1; n > 0; n = (n - 1) / 26 {
		tag = append(tag, byte('A'+(n-1)%26))
	}
	slices.Reverse(tag)
	return string(tag)
}

// countVotersExcept returns the number of voters other than the node with the given tag.
func (s *State) countVotersExcept(tag string) (n int) {
	for i := range s.Nodes {
		if s.Nodes[i].Role == Member && s.Nodes[i].Tag != tag {
			n++
		}
	}
	return n
}

// VoterCount returns the number of voters, which are the nodes with the role Member.
func (s *State) VoterCount() int { return s.countVotersExcept("") }

func (s *State) changeRole(e Entry, cmd ChangeRole) (*State, []Outcome, error) {
	i, ok := s.findNode(cmd.Tag)
	if !ok {
		return nil, nil, &NodeMissingError{Tag: cmd.Tag}
	}
	switch {
	case cmd.Role != Member && cmd.Role != Watcher && cmd.Role != Promotable:
		return nil, nil, &InvalidCommandError{Field: "Role", Reason: fmt.Sprintf("%q is invalid", cmd.Role)}
	case cmd.Role != Member && s.countVotersExcept(cmd.Tag) == 0:
		return nil, nil, &InvalidCommandError{Field: "Role", Reason: "node " + cmd.Tag + " is the last voting node"}
	}
	node := s.Nodes[i]
	node.Role = cmd.Role
	return s.withNode(e, node), []Outcome{{Name: cmd.Tag, Done: true}}, nil
}

func (s *State) removeNode(e Entry, cmd RemoveNode) (*State, []Outcome, error) {
	i, ok := s.findNode(cmd.Tag)
	if !ok {
		return nil, nil, &NodeMissingError{Tag: cmd.Tag}
	}
	if s.countVotersExcept(cmd.Tag) == 0 {
		return nil, nil, &InvalidCommandError{Field: "Tag", Reason: "node " + cmd.Tag + " is the last voting node"}
	}
	next := *s
	next.Nodes = slices.Delete(slices.Clone(s.Nodes), i, i+1)
	next.LastTag, next.TopologyEtag = s.lastTag(), e.Index
	next.Removed = append(slices.Clone(s.Removed[max(0, len(s.Removed)+1-removedNodesMax):]), s.Nodes[i])
	result, outcomes := next.withoutReplicas(e, cmd.Tag)
	return result, outcomes, nil
}
