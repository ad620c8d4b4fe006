package isolation_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/test/isolation"
	"github.com/rookerydb/rookery/test/nodes"
)

// This test checks every cell of the multi-node table in docs/reference/isolation.md. The attempt
// to cause an anomaly must succeed if and only if the page lists it as possible.
func TestMatrix_SeveralNodesMatchDocs(t *testing.T) {
	checkMatrixOnNodes(t, readMatrix(t, "Several nodes"), nodes.Options{})
}

// In a strict database, the same attempts must have the results of the table for one node.
func TestMatrix_StrictNodesMatchSingleNode(t *testing.T) {
	checkMatrixOnNodes(t, readMatrix(t, "One node"), nodes.Options{Strict: true})
}

// checkMatrixOnNodes starts a cluster, and runs the attempt for each cell of table as a subtest.
func checkMatrixOnNodes(t *testing.T, table map[mode]map[isolation.Kind]bool, options nodes.Options) {
	t.Helper()
	if testing.Short() {
		t.Skip("takes ten seconds: see make histories")
	}
	t.Parallel()
	cluster := nodes.Start(t, options)
	var stores []*client.Store
	for _, url := range cluster.PublicURLs() {
		stores = append(stores, openNodeClient(t, url))
	}
	for i, m := range slices.Sorted(maps.Keys(table)) {
		for j, kind := range slices.Sorted(maps.Keys(table[m])) {
			t.Run(fmt.Sprintf("%s/%s", m, kind), func(t *testing.T) {
				c := &cell{
					Cluster: cluster.ForSubtest(t), t: t, stores: stores, mode: m, isStrict: options.Strict,
					collection: fmt.Sprintf("Cell%d%d", i, j),
				}
				c.reset()
				if happened, possible := attempts[kind](c), table[m][kind]; happened != possible {
					t.Errorf("anomaly happened = %t, but docs/reference/isolation.md says possible = %t", happened, possible)
				}
			})
		}
	}
}

// attempts holds, for each anomaly, a function that tries to cause it with clients on different
// nodes, and reports whether it happened.
//
// Reads return the values of x and y as [2]int{x, y}. Each function compares them with a result
// that no serial order of its transactions could produce.
var attempts = map[isolation.Kind]func(c *cell) bool{
	isolation.DirtyWrite: func(c *cell) bool {
		c.resolveToHighest()
		return c.commitConcurrently(c.begin(nodeA).set("x", 2).set("y", 1), c.begin(nodeB).set("x", 1).set("y", 2)) == [2]int{2, 2}
	},
	isolation.DirtyRead: func(c *cell) bool {
		tx := c.begin(nodeA).set("x", 1)
		c.converge()
		return c.read(nodeB)[0] == 1 || c.seesXEqualOne(tx.set("x", 2), true)
	},
	isolation.AbortedRead: func(c *cell) bool { return c.seesXEqualOne(c.begin(nodeA).set("x", 1).addFailingWrite(), false) },
	isolation.LostUpdate: func(c *cell) bool {
		c.cutReplication()
		a, b := c.begin(nodeA).setToOtherPlusOne("x", "x"), c.begin(nodeB).setToOtherPlusOne("x", "x")
		a.mustCommit()
		return b.commit() && c.convergedValues()[0] == 1
	},
	isolation.FracturedRead: func(c *cell) bool {
		return c.seesYWithoutX(func() { c.begin(nodeA).set("x", 1).set("y", 1).mustCommit() })
	},
	isolation.ReadSkew: func(c *cell) bool {
		return c.seesYWithoutX(func() {
			c.begin(nodeA).set("x", 1).mustCommit()
			c.begin(nodeA).setToOtherPlusOne("y", "x").mustCommit()
		})
	},
	isolation.WriteSkew: func(c *cell) bool {
		return c.commitConcurrently(c.begin(nodeA).setToOtherPlusOne("x", "y"), c.begin(nodeB).setToOtherPlusOne("y", "x")) == [2]int{1, 1}
	},
	isolation.Phantom: func(c *cell) bool {
		c.commitConcurrently(c.begin(nodeA).claim(), c.begin(nodeB).claim())
		return c.countClaims(c.stores[nodeC].Session()) == 2
	},
	isolation.RealTime: func(c *cell) bool {
		writer := c.Leader()
		reader := (writer + 1) % nodes.Count
		c.Cut(nodes.Between(reader, nodes.Any, nodes.Everything)...)
		c.begin(writer).set("x", 1).mustCommit()
		if c.mode != clusterSession && !c.isStrict {
			return c.read(reader)[0] == 0
		}
		// A cluster-wide load, and any load from a strict database, waits for a majority. The isolated
		// reader cannot reach one, so give up early. Then restore Raft traffic, but not replication,
		// and read again. Neither read may return the old x.
		ctx, cancel := context.WithTimeout(c.t.Context(), 100*time.Millisecond)
		defer cancel()
		xy, err := c.tryRead(ctx, reader)
		c.cutReplication()
		return err == nil && xy[0] == 0 || c.read(reader)[0] == 0
	},
}

// reset heals the network, and sets x and y to 0 on all nodes.
func (c *cell) reset() {
	c.Heal()
	c.begin(nodeA).set("x", 0).set("y", 0).mustCommit()
	c.converge()
}

// commitConcurrently commits two transactions while replication is cut, and returns the values of x
// and y after the nodes have converged. The first commit must succeed; the second may fail with a
// concurrency conflict.
func (c *cell) commitConcurrently(first, second *transaction) [2]int {
	c.cutReplication()
	first.mustCommit()
	second.commit()
	return c.convergedValues()
}

// resolveToHighest makes the version with the highest Value win each conflict. By default the
// latest write wins, so the same transaction would win for both x and y, and no dirty write would
// show.
func (c *cell) resolveToHighest() {
	script := nodes.Object{"Script": "return docs.reduce((a, b) => a.Value > b.Value ? a : b);"}
	// A node responds only once it has the script, so sending it to each node makes sure that all
	// have it.
	for node := range nodes.Count {
		solver := nodes.Object{"ResolveToLatest": true, "ResolveByCollection": nodes.Object{c.collection: script}}
		c.must(c.Do(c.t.Context(), node, "POST /admin/replication/conflicts/solver?name="+nodes.Database, solver, nil))
	}
}

// seesXEqualOne commits tx, and reports whether a reader on B sees x = 1 during or after the
// commit. It fails the test unless the success of the commit equals wantSaved.
func (c *cell) seesXEqualOne(tx *transaction, wantSaved bool) (seen bool) {
	saved := make(chan bool, 1)
	go func() { saved <- tx.commit() }()
	for len(saved) == 0 {
		seen = c.read(nodeB)[0] == 1 || seen
	}
	if got := <-saved; got != wantSaved {
		c.t.Errorf("saved: %t, want %t", got, wantSaved)
	}
	return seen || c.convergedValues()[0] == 1
}

// seesYWithoutX calls write, which changes both x and y on A. It reports whether a reader on B can
// see the change to y without the change to x.
func (c *cell) seesYWithoutX(write func()) bool {
	if c.mode != singleRequest { // first try writing between two loads, as on a single node
		c.cutReplication()
		reader := c.begin(nodeB)
		defer reader.session.End()
		x := reader.get("x").Value
		write()
		c.converge()
		if x == 0 && reader.get("y").Value != 0 {
			return true
		}
		c.reset()
	}
	// Replication sends only the newest version of a document. While B is cut off, x changes again,
	// after filler documents of twice the size of a replication batch. B is then allowed to receive
	// only 11/8 of a batch's size, so it gets the first batch, which contains y but not x, and no
	// second one.
	const batchBytes, pieces = 2 << 20, 8
	c.cutReplication()
	c.Break(nodes.Replication)
	write()
	for i := range 2 * pieces {
		noise := make([]byte, batchBytes/pieces*3/4) // base64 encodes 3 bytes as 4
		_, _ = rand.Read(noise)                      // never fails
		c.must(c.Do(c.t.Context(), nodeA, fmt.Sprint("PUT docs?id=filler/", i), nodes.Object{"Noise": noise}, nil))
	}
	c.begin(nodeA).set("x", 5).mustCommit()
	c.Cut(append(nodes.Between(nodeC, nodes.Any, nodes.Replication), nodes.Cut{
		From: nodeA, To: nodeB, Traffic: nodes.Replication, AfterBytes: batchBytes * 11 / 8,
	})...)
	c.WaitUntil("B has the first batch", func() error {
		if c.read(nodeB)[1] == 0 {
			return errors.New("y has not arrived")
		}
		return nil
	})
	return c.read(nodeB)[0] == 0
}
