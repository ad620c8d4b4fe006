//go:build unix

package chaos_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/test/nodes"
)

// replicaContents holds the data of one replica.
type replicaContents struct {
	documents map[string]string // the field Written of each document, by ID; a writer sets it to the document's ID
	counters  map[string]int
	digest    string // hash of documents, change vectors and counters
}

// checkDatabase waits until the database group is complete, and its replicas are equal and match
// the acknowledged writes.
//
// It also fails the test if the run was vacuous, because no put, no delete, or none of a writer's
// increments was acknowledged. The increments are not required for movingDB, where a writer's node
// may have had no replica.
func checkDatabase(t *testing.T, c *nodes.Cluster, db string, writers []*writer) {
	t.Helper()
	var contents replicaContents
	var members []string
	c.WaitUntil("the replicas of "+db+" are equal and have all acknowledged writes", func() (err error) {
		members, contents, err = compareReplicas(t.Context(), c, db, writers)
		return err
	})
	c.VerifyReplicas(int(members[0][0]-'A'), db)
	counts := map[outcome]int{}
	for _, w := range writers {
		for _, o := range w.documents {
			counts[o]++
		}
		if db == nodes.Database && w.ackedIncrements == 0 {
			t.Errorf("the run proves nothing: node %s has acknowledged no increment", nodes.Tag(w.node))
		}
	}
	t.Logf("%s: digest %s on %v; %d acknowledged documents, %d acknowledged deletes, counters %v", db, contents.digest,
		members, counts[stored], counts[deleted], contents.counters)
	if counts[stored] == 0 || counts[deleted] == 0 {
		t.Error("the run proves nothing: no write or no delete was acknowledged")
	}
}

// compareReplicas returns the members of a complete group and their contents. It returns an error
// if the replicas differ from each other, or from the acknowledged writes.
func compareReplicas(ctx context.Context, c *nodes.Cluster, db string, writers []*writer) ([]string, replicaContents, error) {
	var previous replicaContents
	members, err := membersIfGroupIsComplete(ctx, c, 0, db)
	if err != nil {
		return nil, previous, err
	}
	for i, tag := range members {
		contents, err := readReplica(ctx, c, db, int(tag[0]-'A'))
		if err != nil {
			return nil, previous, fmt.Errorf("node %s: %w", tag, err)
		}
		if err := contents.check(writers); err != nil {
			return nil, previous, fmt.Errorf("node %s of %v: %w", tag, members, err)
		}
		if i > 0 && contents.digest != previous.digest {
			return nil, previous, fmt.Errorf("node %s has %d documents with digest %s, node %s has %d with %s", members[i-1],
				len(previous.documents), previous.digest, tag, len(contents.documents), contents.digest)
		}
		previous = contents
	}
	return members, previous, nil
}

// membersIfGroupIsComplete returns the tags of the members of the database db, as the given node
// reports them. It returns an error unless the group has the expected number of members, and no
// promotables or rehabs.
func membersIfGroupIsComplete(ctx context.Context, c *nodes.Cluster, node int, db string) ([]string, error) {
	var record struct {
		Topology struct{ Members, Promotables, Rehabs []string }
	}
	if err := c.Do(ctx, node, "GET /admin/databases?name="+db, nil, &record); err != nil {
		return nil, err
	}
	topology, want := record.Topology, map[string]int{nodes.Database: nodes.Count, movingDB: 2}[db]
	if len(topology.Members) != want || len(topology.Promotables)+len(topology.Rehabs) > 0 {
		return nil, fmt.Errorf("its group is %+v, want %d members and no promotables or rehabs", topology, want)
	}
	return topology.Members, nil
}

// readReplica reads the documents and counters of db from one node. It sorts the documents and the
// entries of each change vector, so that the digest does not depend on their order on that node.
func readReplica(ctx context.Context, c *nodes.Cluster, db string, node int) (replicaContents, error) {
	var docs struct {
		Results []struct {
			Written  string
			Metadata struct {
				ID           string `json:"@id"`
				ChangeVector string `json:"@change-vector"`
			} `json:"@metadata"`
		}
	}
	var counters struct {
		Counters []struct {
			CounterName string
			TotalValue  int
		}
	}
	if err := c.Do(ctx, node, "GET /databases/"+db+"/streams/docs", nil, &docs); err != nil {
		return replicaContents{}, err
	}
	if err := c.Do(ctx, node, "GET /databases/"+db+"/counters?docId="+countersID, nil, &counters); err != nil {
		return replicaContents{}, err
	}
	got := replicaContents{documents: map[string]string{}, counters: map[string]int{}}
	var lines []string
	for _, d := range docs.Results {
		got.documents[d.Metadata.ID] = d.Written
		vector := slices.Sorted(strings.SplitSeq(strings.ReplaceAll(d.Metadata.ChangeVector, " ", ""), ","))
		lines = append(lines, fmt.Sprintln(d.Metadata.ID, d.Written, vector))
	}
	for _, counter := range counters.Counters {
		got.counters[counter.CounterName] = counter.TotalValue
	}
	slices.Sort(lines)
	got.digest = fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, lines, got.counters)))
	return got, nil
}

// check compares the replica with the acknowledgments that the writers received. An unacknowledged
// write may or may not have been applied, so a counter may exceed its acknowledged increments by at
// most the unacknowledged ones. All expiring documents must have been deleted.
func (r replicaContents) check(writers []*writer) error {
	var problems []string
	for _, w := range writers {
		for id, o := range w.documents {
			switch written, ok := r.documents[id]; {
			case o == stored && !ok:
				problems = append(problems, id+" is lost")
			case o == deleted && ok:
				problems = append(problems, id+" was resurrected after its delete")
			case ok && written != id:
				problems = append(problems, id+" has the contents of "+written)
			}
		}
		if n := r.counters[nodes.Tag(w.node)]; n < w.ackedIncrements || n > w.ackedIncrements+w.unackedIncrements {
			problems = append(problems,
				fmt.Sprintf("counter %s is %d after %d acknowledged increments and %d unacknowledged ones", nodes.Tag(w.node), n, w.ackedIncrements, w.unackedIncrements))
		}
	}
	for id := range r.documents {
		if strings.HasPrefix(id, expiringPrefix) {
			problems = append(problems, id+" has not expired")
		}
	}
	if slices.Sort(problems); len(problems) > 0 {
		return fmt.Errorf("%d problems, such as: %s", len(problems), strings.Join(problems[:min(len(problems), 10)], "; "))
	}
	return nil
}

// checkOwners checks that all nodes report the same owner for each task, and that the owner has
// claimed the task, and is therefore the only node that runs it. In the response, Holder is the
// node that has claimed the task. Each database must have at least its expiration task.
func checkOwners(ctx context.Context, c *nodes.Cluster) error {
	var first map[string]string
	for node := range nodes.Count {
		var list struct {
			Tasks []struct{ Database, Name, State, Owner, Holder string }
		}
		if err := c.Do(ctx, node, "GET /admin/cluster/tasks", nil, &list); err != nil {
			return err
		}
		owners := map[string]string{}
		for _, task := range list.Tasks {
			if task.State != "Active" || task.Owner == "" || task.Holder != task.Owner {
				return fmt.Errorf("node %s reports the task %+v, want it active and claimed by its owner", nodes.Tag(node), task)
			}
			owners[task.Database+"/"+task.Name] = task.Owner
		}
		if node == 0 {
			first = owners
		}
		if len(owners) < len(databases) || !maps.Equal(owners, first) {
			return fmt.Errorf("node A reports the owners %v, and node %s reports %v; want the same owners, and a task for each database", first, nodes.Tag(node), owners)
		}
	}
	return nil
}
