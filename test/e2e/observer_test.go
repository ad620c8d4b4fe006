package e2e_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	testnodes "github.com/rookerydb/rookery/test/nodes"
)

// A killed node is replaced. When it returns, it hands over its unreplicated writes and loses its
// replica. The test uses real processes, and checks the output that an operator would see.
//
// The database starts on A and B, and C is the spare node. The test blocks two kinds of traffic,
// each with a testnodes.Cut. It blocks replication from A, so that only A has the document "on/a",
// and after the kill it breaks the replication connections, so that the blocked bytes never arrive.
// It also blocks replication to C, so that C remains a promotable until the test has suspended the
// observer.
//
// The expected rows of "cluster status", such as "db C Promotable B A Catching up", have the
// columns database, node, role, mentor, replaced node (if any) and state.
func TestObserver_ReplacesAKilledNode(t *testing.T) {
	const a, b, spare = 0, 1, 2
	c := testnodes.Start(t, testnodes.Options{Binary: binaryCommand(t).Path, Replicas: 2, Settings: []string{
		"--Cluster.StatsStabilizationTimeInSec=1", "--Cluster.TimeBeforeRotatingPreferredNodeInSec=1",
		"--Cluster.TimeBeforeMovingToRehabInSec=2", "--Cluster.TimeBeforeAddingReplicaInSec=4",
	}})
	mustDo := func(node int, request string, body any) {
		t.Helper()
		c.WaitUntil(request, func() error { return c.Do(t.Context(), node, request, body, nil) })
	}
	awaitOutput := func(verb string, parts ...string) {
		t.Helper()
		args := append(strings.Fields("cluster "+verb), c.PublicURLs()[b])
		c.WaitUntil("rookery cluster "+verb+" shows "+strings.Join(parts, ", "), func() error {
			out, err := binaryCommand(t, args...).CombinedOutput()
			text := strings.Join(strings.Fields(string(out)), " ")
			if err != nil || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) }) {
				return fmt.Errorf("the command printed %s (error: %v)", out, err) //nolint:errorlint // it may be nil
			}
			t.Logf("rookery %s\n%s", strings.Join(args, " "), out)
			return nil
		})
	}
	mustDo(a, "POST /admin/databases/dynamic-node-distribution?name=db&enabled=true", nil)
	mustDo(b, "PUT docs?id=on/b", testnodes.Object{"Value": 1})
	blockSpare := testnodes.Cut{From: testnodes.Any, To: spare, Traffic: testnodes.Replication}
	c.Cut(blockSpare, testnodes.Cut{From: a, To: testnodes.Any, Traffic: testnodes.Replication})
	mustDo(a, "PUT docs?id=on/a", testnodes.Object{"Value": 2})
	c.Kill(a)
	c.Break(testnodes.Replication)
	awaitOutput("status --output table", "Away for", "db A Rehab B No response", "db C Promotable B A Catching up")

	awaitOutput("suspend", "observer suspended")
	c.Heal()
	awaitOutput("status --output table", "Suspended", "db C Promotable B A Up to date")
	awaitOutput("resume", "observer resumed")
	awaitOutput("decisions --output table", "db: node A moved to rehab: it has not responded for", "db: node C gets a replica: it replaces node A",
		"db: node C promoted to member", "db: node A removed from the group: node C has replaced it")

	c.Restart(a)
	c.WaitUntil("A has deleted its replica", func() error {
		var record struct{ DeletionInProgress map[string]string }
		if err := c.Do(t.Context(), b, "GET /admin/databases?name=db", nil, &record); err != nil || len(record.DeletionInProgress) == 0 {
			return err
		}
		return fmt.Errorf("the deletion is still in progress: %v", record.DeletionInProgress)
	})
	for _, node := range []int{b, spare} {
		mustDo(node, "GET docs?id=on/a", nil)
		mustDo(node, "GET docs?id=on/b", nil)
	}
}
