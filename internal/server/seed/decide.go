package seed

import (
	"errors"
	"fmt"
	"slices"
)

// State is the relation of a data directory to a cluster. A directory that has left the state Empty
// never returns to it.
type State string

// The states.
const (
	// Empty means that the node has never had the credentials of a cluster.
	Empty State = "Empty"
	// Enrolled means that the node has the credentials of a cluster, but cannot admit other nodes:
	// it is still joining, was refused, or was removed.
	Enrolled State = "Enrolled"
	// Member means that the node is in a cluster, and can admit other nodes.
	Member State = "Member"
)

// Status is a node's description of itself.
type Status struct {
	Instance  string // identifies the data directory
	State     State
	ClusterID string   // empty in the state Empty
	Seeds     []string // the node's setting Cluster.Seeds
	Address   string   // where the node listens for other nodes

	// The remaining fields are meaningful only in the state Member.
	Tag          string
	Nodes        int // the size of the cluster
	HasDatabases bool
	Recoveries   []string // the IDs of the cluster's recoveries
}

// Report is the result of requesting the status of one seed. Status is zero if Err is set.
type Report struct {
	Status
	URL string
	Err error
}

// Action is the next step of a node that is not a member.
type Action int

// The actions.
const (
	Wait    Action = iota // poll the seeds again later
	Confirm               // poll the seeds again at once
	Join                  // join through one of Decision.Members
	Found                 // create a new cluster
)

// Decision is the result of Decide.
type Decision struct {
	Action  Action
	Members []string // for Join, the URLs of the seeds that can admit the node
	Reason  error    // for Wait
}

// Decide returns the next step of the node self, which is not a member. current has a report for
// each seed, in the order of the setting, including the node itself if it is a seed. previous is
// the poll that ended before current began, or nil.
//
// A cluster is founded only by the first seed, and only if all seeds were empty at the same instant.
// One poll cannot show that: C may report that it is empty and then join through B, which loses its
// volume before it reports. But a data directory never becomes empty again, so if two polls find the
// same directories empty, all of them were empty between the polls.
func Decide(self Status, previous, current []Report) Decision {
	if slices.ContainsFunc(current, func(r Report) bool { return r.State == Member }) {
		return decideJoin(self, current)
	}
	if err := checkAllEmpty(self, current); err != nil {
		return Decision{Reason: err}
	}
	if current[0].Instance != self.Instance {
		return Decision{Reason: fmt.Errorf("the first seed, %s, has not founded the cluster yet", current[0].URL)}
	}
	if !slices.EqualFunc(previous, current, func(a, b Report) bool { return a.Instance == b.Instance }) {
		return Decision{Action: Confirm}
	}
	return Decision{Action: Found}
}

// decideJoin is Decide for the case that at least one seed is a member.
func decideJoin(self Status, reports []Report) Decision {
	var members []string
	var clusterID string
	for _, r := range reports {
		if r.State != Member {
			continue
		}
		if len(members) > 0 && r.ClusterID != clusterID {
			return Decision{Reason: fmt.Errorf("the seeds %s and %s belong to different clusters: correct Cluster.Seeds",
				members[0], r.URL)}
		}
		clusterID = r.ClusterID
		members = append(members, r.URL)
	}
	// The first seed polls only the seeds. If it were the only seed in the cluster and lost its
	// volume, it would overlook this node, and found a second cluster.
	isSeed := slices.ContainsFunc(reports, func(r Report) bool { return r.Instance == self.Instance })
	if !isSeed && len(members) < 2 {
		return Decision{Reason: errors.New("no URL in Cluster.Seeds reaches this node, so it can join only when two seeds " +
			"are in the cluster: start another seed, or add this node to the list on all nodes")}
	}
	return Decision{Action: Join, Members: members}
}

// checkAllEmpty returns an error unless the seeds are distinct empty nodes with the same list.
func checkAllEmpty(self Status, reports []Report) error {
	var errs []error
	urls := map[string]string{} // by instance
	for _, r := range reports {
		switch {
		case r.Err != nil:
			errs = append(errs, fmt.Errorf("seed %s: %w", r.URL, r.Err))
		case r.State != Empty:
			errs = append(errs, fmt.Errorf("seed %s has credentials of cluster %s: start a member of that cluster, "+
				"or empty this seed's data directory if no member is left", r.URL, r.ClusterID))
		case !slices.Equal(r.Seeds, self.Seeds):
			errs = append(errs, fmt.Errorf("seed %s has another Cluster.Seeds: use the same URLs in the same order", r.URL))
		case urls[r.Instance] != "":
			errs = append(errs, fmt.Errorf("the seeds %s and %s are the same node: list each node once", urls[r.Instance], r.URL))
		}
		urls[r.Instance] = r.URL
	}
	return errors.Join(errs...)
}
