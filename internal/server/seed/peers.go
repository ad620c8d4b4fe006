package seed

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// peersMax limits the nodes that Peers remembers. It is well above the number of seeds.
	peersMax = 256
	// conflictAgeMax is how long a smaller cluster is still reported after the last contact with it.
	conflictAgeMax = 10 * time.Second
)

// Peers remembers the members of any cluster with which this node has exchanged a Status, in either
// direction. The zero value is empty. It is safe for concurrent use.
type Peers struct {
	mu      sync.Mutex
	members map[string]peer // by address
}

type peer struct {
	Status
	seenAt time.Time
}

// Record stores the status of a node that has proved the cluster secret.
func (p *Peers) Record(status Status, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.members, status.Address)
	if status.State != Member {
		return
	}
	if p.members == nil {
		p.members = map[string]peer{}
	}
	if len(p.members) == peersMax {
		oldest := slices.MinFunc(slices.Collect(maps.Values(p.members)), func(a, b peer) int { return a.seenAt.Compare(b.seenAt) })
		delete(p.members, oldest.Address)
	}
	p.members[status.Address] = peer{Status: status, seenAt: now}
}

// Conflict describes a peer that should be in this node's cluster, but is not. The zero value means
// that there is no such peer.
type Conflict struct {
	Reason, Remedy string
	Excludes       bool // whether this node must stop serving
}

// Conflict returns the most serious conflict between the node self and its peers. A conflict that
// excludes self does not expire, because the other cluster still exists while it is unreachable.
func (p *Peers) Conflict(self Status, now time.Time) Conflict {
	p.mu.Lock()
	defer p.mu.Unlock()
	var found Conflict
	for _, address := range slices.Sorted(maps.Keys(p.members)) {
		other := p.members[address]
		conflict := findConflict(self, other.Status)
		if conflict.Excludes {
			return conflict
		}
		if found.Reason == "" && now.Sub(other.seenAt) < conflictAgeMax {
			found = conflict
		}
	}
	return found
}

func findConflict(self, other Status) Conflict {
	switch {
	case self.State == Empty:
		return Conflict{
			Reason:   fmt.Sprintf("this node is empty, but %s is already in cluster %s", other.Address, other.ClusterID),
			Remedy:   "check this node's volume, and list all nodes in its Cluster.Seeds",
			Excludes: true,
		}
	case self.ClusterID != other.ClusterID:
		return Conflict{
			Reason: fmt.Sprintf("the seeds are in different clusters: this node is in %s (size %d), and %s is in %s (size %d)",
				self.ClusterID, self.Nodes, other.Address, other.ClusterID, other.Nodes),
			Remedy: "export the databases of the cluster that you give up and restart its nodes with empty data directories, " +
				"or correct Cluster.Seeds and restart",
			Excludes: !self.outranks(other),
		}
	case self.MissedRecovery(other):
		return Conflict{
			Reason: fmt.Sprintf("the cluster of %s was recovered without this node, which may have the only copy of some writes",
				other.Address),
			Remedy:   "save them with 'rookery export', and then restart this node with an empty data directory",
			Excludes: true,
		}
	}
	return Conflict{}
}

// outranks reports whether the cluster of s keeps serving when it finds the cluster of other. At most
// one of the two does, and a stray node cannot stop a larger cluster.
func (s Status) outranks(other Status) bool {
	if s.Nodes != other.Nodes {
		return s.Nodes > other.Nodes
	}
	return s.HasDatabases && !other.HasDatabases
}

// MissedRecovery reports whether the cluster of s has had a recovery that only other took part in.
func (s Status) MissedRecovery(other Status) bool {
	return s.ClusterID == other.ClusterID &&
		slices.ContainsFunc(other.Recoveries, func(id string) bool { return !slices.Contains(s.Recoveries, id) })
}
