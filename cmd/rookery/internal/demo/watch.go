package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

const (
	// sessionsDatabase is a database that has only sessionsReplicas replicas. The demo can
	// therefore show how the cluster replaces a lost replica, which needs a node that has none yet.
	sessionsDatabase = "Sessions"
	sessionsReplicas = 2
	// sessionsDocuments is the number of documents in sessionsDatabase. One expires per second, so
	// they last for an hour.
	sessionsDocuments = 3600
	// watchInterval is the interval at which the demo checks the cluster for changes.
	watchInterval = 100 * time.Millisecond
	// statusTimeout is how long printStatus waits for a node.
	statusTimeout = time.Second
)

// createSessionsDatabase creates sessionsDatabase on nodes A and B. It turns on the automatic
// replacement of lost replicas (dynamic node distribution), and gives the expiration task one
// document to delete per second.
func createSessionsDatabase(ctx context.Context, base string) error {
	puts := make([]string, sessionsDocuments)
	for i := range puts {
		expires := time.Now().Add(time.Duration(i+1) * time.Second).UTC().Format(time.RFC3339)
		puts[i] = fmt.Sprintf(`{"Type":"PUT","Id":"sessions/%d","Document":{"@metadata":{"@collection":"Sessions","@expires":%q}}}`,
			i+1, expires)
	}
	dbPath := "/databases/" + sessionsDatabase
	for _, methodPathBody := range [][3]string{
		{
			http.MethodPut, "/admin/databases?name=" + sessionsDatabase,
			fmt.Sprintf(`{"DatabaseName":%q,"Topology":{"Members":["A","B"]}}`, sessionsDatabase),
		},
		{http.MethodPost, "/admin/databases/dynamic-node-distribution?enabled=true&name=" + sessionsDatabase},
		{http.MethodPost, dbPath + "/bulk_docs", `{"Commands":[` + strings.Join(puts, ",") + `]}`},
		{http.MethodPost, dbPath + "/admin/expiration/config", `{"Disabled":false,"DeleteFrequencyInSec":1}`},
	} {
		if _, err := cli.Call(ctx, methodPathBody[0], base+methodPathBody[1], methodPathBody[2]); err != nil {
			return fmt.Errorf("create the database %s: %w", sessionsDatabase, err)
		}
	}
	return nil
}

// clusterView is the state of the cluster as the most up-to-date nodes see it.
type clusterView struct {
	state    *state.State         // nil if no node is running
	leader   string               // tag of the leader; empty if there is none
	election cluster.LeaderChange // the election that the leader won
	owner    string               // tag of the expiration task's owner; empty if there is none
}

// viewLocked combines the views of the nodes that are running and not paused: it takes the cluster
// state with the highest Raft log index, and the leader with the highest Raft term. The caller must
// hold d.mu.
func (d *clusterDemo) viewLocked() (view clusterView) {
	term := uint64(0)
	for _, node := range d.nodes {
		if paused, _, _ := node.faults.active(); paused || node.running == nil {
			continue
		}
		c := node.running.Server.Cluster()
		if current := c.State(); view.state == nil || current.Index > view.state.Index {
			view.state = current
		}
		if l := c.Leadership(); l.Role == raft.Leader && l.Term > term {
			view.leader, term = node.tag, l.Term
			view.election = cluster.LeaderChange{Term: l.Term, Leader: node.tag, Former: l.Former, Reason: l.Reason}
		}
	}
	if view.state == nil {
		return view
	}
	if db, ok := view.state.Database(sessionsDatabase); ok {
		view.owner = db.Task(state.TaskName{Kind: "Expiration", Name: "Expiration"}).Holder
	}
	return view
}

// printEvents prints elections, observer decisions and changes of the expiration task's owner,
// until ctx is canceled. It skips the first election and the decisions that it finds at the start,
// because those belong to the setup of the cluster.
func (d *clusterDemo) printEvents(ctx context.Context) {
	ticker := time.NewTicker(watchInterval)
	defer ticker.Stop()
	var printedTerm, printedLogIndex uint64
	var printedOwner string
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		d.mu.Lock()
		view := d.viewLocked()
		d.mu.Unlock()
		if view.election.Term > printedTerm {
			if printedTerm > 0 {
				fmt.Fprintln(d.out, "election:", view.election)
			}
			printedTerm = view.election.Term
		}
		if view.state == nil || view.state.Index <= printedLogIndex {
			continue
		}
		for _, decision := range view.state.Decisions() {
			if printedLogIndex > 0 && decision.Index > printedLogIndex {
				fmt.Fprintln(d.out, "observer:", decision.Text())
			}
		}
		if printedLogIndex = view.state.Index; view.owner != "" && view.owner != printedOwner {
			printedOwner = view.owner
			fmt.Fprintf(d.out, "task: node %s deletes the expired documents of %s\n", printedOwner, sessionsDatabase)
		}
	}
}

// printStatus prints the leader, the client's statistics, the state of each node and the database
// groups. It reports whether the cluster has fully recovered:
//   - there is a leader, and it has not marked any node as unresponsive;
//   - every node is healthy and has all of the client's documents;
//   - every database has as many replicas as its replication factor, and all are members;
//   - the client writes to the preferred node again.
func (d *clusterDemo) printStatus(ctx context.Context) (recovered bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	view, stats := d.viewLocked(), d.client.snapshot()
	leader := "there is no leader, so databases cannot be created or changed"
	if recovered = view.leader != ""; recovered {
		leader = "node " + view.leader + " leads"
	}
	nodeStates := make([]string, len(d.nodes))
	for i, node := range d.nodes {
		text, count := node.status(ctx)
		nodeStates[i], recovered = node.tag+" "+text, recovered && count >= stats.written
	}
	text := fmt.Sprintf("  %s; %v; the nodes have: %s\n", leader, stats, strings.Join(nodeStates, ", "))
	if view.state != nil {
		for db := range view.state.Databases() {
			topology := &db.Topology
			recovered = recovered && len(topology.Members) == len(topology.Nodes()) && len(topology.Members) == topology.ReplicationFactor
			// The client prefers the first member of the group, and writes to another node only
			// after a failover.
			recovered = recovered && (db.Name != demoDatabase || stats.lastNode == topology.Members[0])
			text += fmt.Sprintf("  %s: %s\n", db.Name, describeGroup(topology))
		}
		recovered = recovered && !slices.ContainsFunc(view.state.Nodes, func(n state.Node) bool { return n.IsAway() })
	}
	fmt.Fprint(d.out, text)
	return recovered
}

func describeGroup(t *state.Topology) string {
	text := "members " + strings.Join(t.Members, " ")
	if len(t.Rehabs) > 0 {
		text += ", in rehab " + strings.Join(t.Rehabs, " ")
	}
	if len(t.Promotables) > 0 {
		text += ", catching up " + strings.Join(t.Promotables, " ")
	}
	return text
}

// status describes the state of a node. The count is the number of the client's documents on the
// node, or -1 if the node is not healthy.
func (n *demoNode) status(ctx context.Context) (text string, count int) {
	paused, diskStalled, diskFull := n.faults.active()
	switch {
	case n.running == nil:
		return "is down", -1
	case paused:
		return "is paused", -1
	}
	if refusal := n.running.Server.CheckServing(demoDatabase); refusal != nil && !diskFull {
		return "is " + strings.ToLower(string(refusal.Condition)), -1
	}
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	body, err := cli.Call(ctx, http.MethodGet, n.url+"/databases/"+demoDatabase+"/collections/stats", "")
	var stats struct{ Collections map[string]int }
	if err != nil || json.Unmarshal(body, &stats) != nil {
		return "does not answer", -1
	}
	switch count = stats.Collections[heartbeatCollection]; {
	case diskStalled:
		return fmt.Sprint(count, " (disk hangs)"), -1
	case diskFull:
		return fmt.Sprint(count, " (disk full)"), -1
	case n.running.Server.Monitor().DiskProblem() != nil:
		return fmt.Sprint(count, " (disk recovers)"), -1
	}
	return fmt.Sprint(count), count
}
