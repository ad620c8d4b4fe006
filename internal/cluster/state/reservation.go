package state

import (
	"cmp"
	"fmt"
	"slices"
)

// ReserveTag reserves a node's place for the node that will replace it. Once the old node is
// removed, the next node that joins from URL, or under Tag, gets the old node's tag and role, and
// new replicas of its databases.
//
// The command records the role and the replicas, so it must precede the removal. After the removal,
// it can only change the URL of an existing reservation, or cancel it. Errors: *NodeMissingError,
// *InvalidCommandError.
type ReserveTag struct {
	Tag    string
	URL    string `json:",omitempty"` // URL from which the new node will join; if empty, the URL stays the same
	Cancel bool   `json:",omitempty"` // cancel the reservation, if there is one
}

// Type returns the command's name in the log.
func (ReserveTag) Type() string { return "ReserveTag" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (ReserveTag) ClusterVersion() int { return ObserverVersion }

// Reservation holds the place of a node until its replacement joins; see ReserveTag. Watcher
// records that the old node had the role Watcher.
type Reservation struct {
	Tag, URL string
	Watcher  bool              `json:",omitempty"`
	Replicas []ReservedReplica `json:",omitempty"`
}

// ReservedReplica is a replica that the old node had.
type ReservedReplica struct {
	Name, ID string // name and ID of the database
	Factor   int    // the database's replication factor, including that replica
}

// reservationsMax limits the number of reserved tags.
const reservationsMax = 64

// Reservation returns the reservation for a tag.
func (s *State) Reservation(tag string) (Reservation, bool) {
	i := slices.IndexFunc(s.reservations, func(r Reservation) bool { return r.Tag == tag })
	if i < 0 {
		return Reservation{}, false
	}
	return s.reservations[i], true
}

// ReservedTag returns the tag that is reserved for a node that joins from url. It returns "" if
// there is none, or if the old node still has the tag.
func (s *State) ReservedTag(url string) string {
	for _, r := range s.reservations {
		if _, taken := s.findNode(r.Tag); r.URL == url && url != "" && !taken {
			return r.Tag
		}
	}
	return ""
}

func (s *State) reserveTag(cmd ReserveTag) (*State, []Outcome, error) {
	next := s.withoutReservation(cmd.Tag)
	if cmd.Cancel {
		return next, doneOutcomes(cmd.Tag), nil
	}
	if err := checkAddresses(cmd.URL, ""); err != nil {
		return nil, nil, err
	}
	r, isReserved := s.Reservation(cmd.Tag)
	switch node, ok := s.Node(cmd.Tag); {
	case ok:
		r = Reservation{Tag: node.Tag, URL: node.URL, Watcher: node.Role == Watcher}
		for d := range s.Databases() {
			if d.Topology.Has(node.Tag) {
				r.Replicas = append(r.Replicas, ReservedReplica{Name: d.Name, ID: d.ID, Factor: d.Topology.ReplicationFactor})
			}
		}
	case !isReserved:
		return nil, nil, &NodeMissingError{Tag: cmd.Tag}
	}
	if len(next.reservations) == reservationsMax {
		return nil, nil, &InvalidCommandError{
			Field: "Tag", Reason: fmt.Sprintf("cannot be reserved: %d others are waiting for their nodes", reservationsMax),
		}
	}
	r.URL = cmp.Or(cmd.URL, r.URL)
	next.reservations = append(next.reservations, r)
	return next, doneOutcomes(cmd.Tag), nil
}

func (s *State) withoutReservation(tag string) *State {
	next := *s
	next.reservations = nil
	for _, r := range s.reservations {
		if r.Tag != tag {
			next.reservations = append(next.reservations, r)
		}
	}
	return &next
}

// withReservationApplied is called when a node has just joined under the given tag. It gives that
// node the role and the replicas that were reserved under the tag, and removes the reservation. It
// skips a database that has been deleted, and one whose replication factor is back at
// ReservedReplica.Factor because it has received another replica in the meantime.
func (s *State) withReservationApplied(e Entry, tag string) *State {
	r, ok := s.Reservation(tag)
	if !ok {
		return s
	}
	next := s.withoutReservation(tag)
	if node, _ := next.Node(tag); r.Watcher {
		node.Role = Watcher
		next = next.withNode(e, node)
	}
	for _, replica := range r.Replicas {
		if d, ok := next.Database(replica.Name); !ok || d.ID != replica.ID || d.Topology.ReplicationFactor >= replica.Factor {
			continue
		}
		if added, _, err := next.addReplica(e, AddReplica{Name: replica.Name, Tag: tag}); err == nil {
			next = added
		}
	}
	return next
}
