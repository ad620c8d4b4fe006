package observer

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Decide returns the next change for each database group that needs one, up to
// state.RegroupChangesMax changes. Further changes follow from later calls with the resulting
// State.
func Decide(v View, o Options) (changes []state.Change) {
	if v.State.ObserverSuspended() {
		return nil
	}
	databases := slices.Collect(v.State.Databases())
	replicaCounts := map[string]int{}
	for _, d := range databases {
		for _, tag := range d.Topology.Nodes() {
			replicaCounts[tag]++
		}
	}
	backlogs := v.databasesWithBacklog(o.DistanceMax)
	for _, d := range databases {
		if d.Disabled {
			continue // its replicas are closed, so their health is unknown
		}
		g := group{View: v, options: o, db: d, topology: &d.Topology, replicaCounts: replicaCounts}
		g.hasBacklog = backlogs[d.Name]
		if c := g.decide(); c != nil {
			c.Database, c.Stamp = d.Name, d.Topology.Stamp.Index
			if changes = append(changes, *c); len(changes) == state.RegroupChangesMax {
				break
			}
		}
	}
	return changes
}

// databasesWithBacklog returns the names of the databases for which some node reports a link with
// more than itemsMax items to send. One pass over the reports costs far less than looking up each
// link of each database.
func (v View) databasesWithBacklog(itemsMax int64) map[string]bool {
	names := map[string]bool{}
	for _, sample := range v.Nodes {
		if sample.Report == nil {
			continue
		}
		for _, d := range sample.Report.Databases {
			if slices.ContainsFunc(d.Links, func(l gossip.Link) bool { return l.Items > itemsMax }) {
				names[d.Name] = true
			}
		}
	}
	return names
}

// group is the leader's view of one database group.
type group struct {
	View
	options       Options
	db            *state.Database
	topology      *state.Topology
	replicaCounts map[string]int // replicas per node, including the ones that this call of Decide has added
	hasBacklog    bool           // a link exceeds Options.DistanceMax; otherwise no member can lag
}

// decide tries the rules in order, and returns the change of the first one that applies. Until it
// has led for Options.Stabilization, a new leader applies only the first two rules, which react to
// replicas that have caught up or become members. The other rules react to failures and lag, which
// a new leader has not observed for long enough.
func (g *group) decide() *state.Change {
	rules := []func() *state.Change{g.finishReplacement, g.promote}
	if g.LeaderFor >= g.options.Stabilization {
		rules = append(rules, g.promoteAsLastResort, g.demote, g.rotate, g.replace)
	}
	for _, rule := range rules {
		if c := rule(); c != nil {
			return c
		}
	}
	return nil
}

// finishReplacement ends a replacement. A replacement pairs a lost replica with a new one, and each
// is the other's counterpart. The first of the two to become a healthy member stays, and
// finishReplacement removes its counterpart. If an operator has promoted both and both are healthy,
// the older replica stays.
func (g *group) finishReplacement() *state.Change {
	for _, tag := range g.topology.Members {
		counterpart := g.topology.Counterpart(tag)
		if counterpart == "" || !g.isHealthy(tag) ||
			slices.Contains(g.topology.Members, counterpart) && g.topology.Replacements[tag] == counterpart && g.isHealthy(counterpart) {
			continue
		}
		reason := fmt.Sprintf("node %s has replaced it", tag)
		if g.topology.Replacements[counterpart] == tag {
			reason = fmt.Sprintf("node %s is a member again, and needs no replacement", tag)
		}
		return &state.Change{Action: state.ActionRemove, Node: counterpart, Hard: g.options.HardDelete, Reason: reason}
	}
	return nil
}

// promote promotes a replica whose data and indexes are up to date. Rehabs come first, so they win
// a tie with their replacements.
func (g *group) promote() *state.Change {
	for _, tag := range slices.Concat(g.topology.Rehabs, g.topology.Promotables) {
		report := g.Nodes[tag].Report
		if report == nil || !g.isHealthy(tag) {
			continue
		}
		if status, _ := ReplicaStatus(g.db, tag, report); status == state.StatusOK {
			return &state.Change{Action: state.ActionPromote, Node: tag, Reason: "its data and indexes are up to date"}
		}
	}
	return nil
}

// promoteAsLastResort promotes a healthy rehab when all members have been failing for
// Options.RotateAfter, because stale data serves clients better than none. It prefers the most
// recently demoted rehab, which lacks the fewest writes.
func (g *group) promoteAsLastResort() *state.Change {
	for _, tag := range g.topology.Members {
		if _, ok := g.failure(tag, g.options.RotateAfter); !ok {
			return nil
		}
	}
	for _, tag := range slices.Backward(g.topology.Rehabs) {
		if _, isOpen := g.Nodes[tag].replica(g.db.Name); isOpen && g.isHealthy(tag) {
			return &state.Change{
				Action: state.ActionPromote, Node: tag,
				Reason: "no member is available, and this rehab responds; it may lack recent writes",
			}
		}
	}
	return nil
}

// demote moves a member to rehab if it has been failing for Options.RehabAfter or lags (see
// group.lag), provided that another member is healthy. It checks the members from last to first, so
// if two members each lack the other's writes, the one that is earlier in the list stays.
func (g *group) demote() *state.Change {
	for _, tag := range slices.Backward(g.topology.Members) {
		if !slices.ContainsFunc(g.topology.Members, func(other string) bool { return other != tag && g.isHealthy(other) }) {
			continue
		}
		if f, ok := g.failure(tag, g.options.RehabAfter); ok {
			return &state.Change{Action: state.ActionRehab, Node: tag, Status: f.Status, Reason: "it " + f.Reason}
		}
		if from, missing := g.lag(tag); missing > 0 {
			reason := fmt.Sprintf("it is %d changes behind node %s, and the limit is %d", missing, from, g.options.DistanceMax)
			return &state.Change{Action: state.ActionRehab, Node: tag, Status: state.StatusDataBehind, Reason: reason}
		}
	}
	return nil
}

// rotate moves the first member to the end of the list if it has failed, so that clients do not try
// it first. It does nothing if an operator has fixed the order, or if no member is healthy.
func (g *group) rotate() *state.Change {
	if len(g.topology.Order) > 0 || !slices.ContainsFunc(g.topology.Members, g.isHealthy) {
		return nil
	}
	if f, ok := g.failure(g.topology.Members[0], g.options.RotateAfter); ok {
		return &state.Change{Action: state.ActionRotate, Node: g.topology.Members[0], Reason: "it " + f.Reason}
	}
	return nil
}

// replace adds a replica on another node in place of a lost replica, which is a rehab or promotable
// that has been failing for Options.ReplaceAfter. If the replacement is lost too, it is removed so
// that another replacement can be added. Both steps need dynamic distribution (Topology.Dynamic), a
// healthy member and a spare node.
func (g *group) replace() *state.Change {
	if !g.topology.Dynamic || !slices.ContainsFunc(g.topology.Members, g.isHealthy) {
		return nil
	}
	for _, tag := range slices.Concat(g.topology.Rehabs, g.topology.Promotables) {
		f, lost := g.failure(tag, g.options.ReplaceAfter)
		if !lost {
			continue
		}
		switch spare := g.spareNode(); {
		case spare == "":
			return nil
		case g.topology.Replacements[tag] != "":
			return &state.Change{
				Action: state.ActionRemove, Node: tag, Hard: g.options.HardDelete,
				Reason: fmt.Sprintf("it was to replace node %s, and %s", g.topology.Counterpart(tag), f.Reason),
			}
		case g.topology.Counterpart(tag) == "":
			g.replicaCounts[spare]++
			return &state.Change{
				Action: state.ActionReplace, Node: spare, Other: tag, Reason: fmt.Sprintf("it replaces node %s, which %s", tag, f.Reason),
			}
		}
	}
	return nil
}

// spareNode returns the node with the fewest replicas among the nodes that can take a replica of
// the database, or "" if there is none. Such a node has no replica of the database, not even one
// that is being deleted. It is healthy, has a recent report, is not draining and has no full disk.
func (g *group) spareNode() (tag string) {
	for _, n := range g.State.Nodes {
		_, isLeaving := g.topology.LeavingReplica(n.Tag)
		report := g.Nodes[n.Tag].Report
		switch {
		case isLeaving || g.topology.Has(n.Tag) || n.Draining || !g.isHealthy(n.Tag) || report == nil:
		case slices.ContainsFunc(report.Problems, func(p gossip.Problem) bool { return p.Kind == gossip.DiskFull }):
		case tag == "" || g.replicaCounts[n.Tag] < g.replicaCounts[tag]:
			tag = n.Tag
		}
	}
	return tag
}

// isHealthy reports whether the node with the given tag responds, is not marked away, and has not
// reported that the database rejects writes.
func (g *group) isHealthy(tag string) bool {
	sample, known := g.Nodes[tag]
	_, failed := sample.failedSince(g.db.Name)
	return known && sample.AwaySince.IsZero() && !sample.Silent && !failed
}

// failure describes the failure of a replica, if it is failing now and has been for atLeast. The
// reason is a verb phrase, such as "has not responded for 5s". A node that is marked away but
// responds is recovering, and does not count as failed. If it becomes silent again, the silence
// counts from the time when it was marked away.
func (g *group) failure(tag string, atLeast time.Duration) (f state.Demotion, ok bool) {
	sample := g.Nodes[tag]
	if elapsed := g.Now.Sub(sample.AwaySince); !sample.AwaySince.IsZero() && sample.Silent && elapsed >= atLeast {
		return state.Demotion{
			Status: state.StatusNotResponding, Reason: fmt.Sprintf("has not responded for %v", roundToSeconds(elapsed)),
		}, true
	}
	since, failed := sample.failedSince(g.db.Name)
	if !failed || sample.Report == nil || g.Now.Sub(since) < atLeast {
		return f, false
	}
	_, problem := ReplicaStatus(g.db, tag, sample.Report)
	return state.Demotion{
		Status: state.StatusFaulted,
		Reason: fmt.Sprintf("has accepted no writes for %v (%s)", roundToSeconds(g.Now.Sub(since)), strings.TrimSuffix(problem, ".")),
	}, true
}

// lag checks whether the member with the given tag is too far behind another member in replication
// (see isBehind). If so, it returns the tag of that other member and the number of its writes that
// are missing; otherwise missing is 0. A link that is down counts only if all links to the member
// are down, because writes are also replicated through the other members.
//
// After the group's topology has changed, lag finds nothing until both Options.Stabilization and
// Options.ReportAgeMax have passed, because the reports may predate the new topology.
func (g *group) lag(tag string) (from string, missing int64) {
	if !g.hasBacklog {
		return "", 0
	}
	if !g.isHealthy(tag) || g.Now.Sub(g.GroupChangedAt[g.db.ID]) < max(g.options.Stabilization, g.options.ReportAgeMax()) {
		return "", 0
	}
	var hasLinkUp bool
	var downFrom string
	var downMissing int64
	for _, other := range g.topology.Members {
		l, ok := g.link(other, tag)
		if !ok {
			continue
		}
		hasLinkUp = hasLinkUp || !l.IsDown
		switch {
		case !g.isBehind(l) || g.hasRelay(other, tag):
		case !l.IsDown:
			return other, l.Items
		case l.Items > downMissing:
			downFrom, downMissing = other, l.Items
		}
	}
	if hasLinkUp {
		return "", 0
	}
	return downFrom, downMissing
}

// link returns the replication link between two replicas, as reported by the source node. ok is
// false if that node is not healthy, or reports no such link.
func (g *group) link(from, to string) (l gossip.Link, ok bool) {
	replica, _ := g.Nodes[from].replica(g.db.Name)
	i := slices.IndexFunc(replica.Links, func(l gossip.Link) bool { return l.To == to })
	if i < 0 || !g.isHealthy(from) {
		return l, false
	}
	return replica.Links[i], true
}

// isBehind reports whether the backlog of a link exceeds Options.DistanceMax, and its oldest write
// has waited for at least Options.Stabilization and reportAgeMin.
func (g *group) isBehind(l gossip.Link) bool {
	return l.Items > g.options.DistanceMax && l.Lag >= max(g.options.Stabilization, reportAgeMin)
}

// hasRelay reports whether the writes of the member source reach the member dest without delay
// through a third member. The backlog of a slow direct link then does not mean that dest lacks
// those writes.
func (g *group) hasRelay(source, dest string) bool {
	return slices.ContainsFunc(g.topology.Members, func(via string) bool {
		first, ok := g.link(source, via)
		if !ok || first.IsDown || g.isBehind(first) {
			return false
		}
		second, ok := g.link(via, dest)
		return ok && second.Relays
	})
}

// roundToSeconds rounds d to whole seconds for display. The result is at least one second.
func roundToSeconds(d time.Duration) time.Duration { return max(d.Round(time.Second), time.Second) }
