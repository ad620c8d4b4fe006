package failover_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/client"
)

// countAccounts returns the number of accounts that a session sees, and the node that served the
// query.
func countAccounts(t *testing.T, s *client.Session) (int, string, error) {
	t.Helper()
	var stats client.QueryStats
	all, err := client.All(client.Query[account](t.Context(), s, "from Accounts", client.Statistics(&stats)))
	return len(all), stats.NodeTag, err
}

// wantAccountCountFromNode checks that a query in s finds the expected number of accounts, and is
// served by the node with the tag wantNode.
func wantAccountCountFromNode(t *testing.T, s *client.Session, want int, wantNode string) {
	t.Helper()
	if n, node, err := countAccounts(t, s); n != want || node != wantNode || err != nil {
		t.Errorf("%d accounts on node %q, %v; want %d on %s", n, node, err, want, wantNode)
	}
}

// saveAccount creates the document accounts/2 with the client, and returns the session that saved
// it.
func saveAccount(t *testing.T, c *testCluster) *client.Session {
	t.Helper()
	s := c.store.Session()
	must(t, createAccount("accounts/2")(t.Context(), s))
	must(t, s.SaveChanges(t.Context()))
	return s
}

// B has missed a write, and A then goes down. The session that made the write skips B and reads
// from C. So does a session that was given the first one's position, a token that identifies its
// writes. An unrelated session reads stale data from B.
func TestSession_SkipsANodeThatLacksItsWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.network.Cut("b")
		s := saveAccount(t, c)
		c.setFault("a", faultDown)
		wantAccountCountFromNode(t, s, 2, "C")
		wantAccountCountFromNode(t, c.store.SessionWith(client.SessionOptions{After: s.Position()}), 2, "C")
		wantAccountCountFromNode(t, c.store.Session(), 1, "B")
		c.healAndSettle()
		wantAccountCountFromNode(t, c.store.Session(), 2, "A")
	})
}

func TestSession_GetsAnErrorInsteadOfStaleData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.network.Cut("a")
		s := saveAccount(t, c)
		c.setFault("a", faultDown)
		if _, _, err := countAccounts(t, s); !isError[*client.NodesDownError](err) || !strings.Contains(err.Error(), "has not received the writes") {
			t.Errorf("got %v, want a NodesDownError which says that a node lacks the session's writes", err)
		}
		c.network.HealAll()
		<-time.After(10 * time.Second)
		wantAccountCountFromNode(t, s, 2, "B")
	})
}

// Nodes A and B have the same number of writes, but different data, so a response cached from one
// node must not be reused for the other.
func TestCache_IsNotPoisonedByAFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.network.Cut("a")
		c.mustDo("a", "PATCH", "/databases/shop"+firstAccountPath, `{"Patch":{"Script":"this.Balance = 1"}}`)
		c.mustDo("b", "PATCH", "/databases/shop"+firstAccountPath, `{"Patch":{"Script":"this.Balance = 2"}}`)
		for _, want := range []int{1, 2} {
			loaded, _, err := client.Load[account](t.Context(), c.store.Session(), "accounts/1")
			must(t, err)
			queried, _, err := client.First(client.Query[account](t.Context(), c.store.Session(), "from Accounts"))
			if must(t, err); loaded.Balance != want || queried.Balance != want {
				t.Errorf("loaded %d and queried %d, want %d", loaded.Balance, queried.Balance, want)
			}
			c.setFault("a", faultDown)
		}
	})
}

func TestTransact_StartsOverOnTheNextNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		must(t, c.store.Transact(t.Context(), func(s *client.Session) error {
			c.setFault("a", faultDown)
			return deposit(t.Context(), s)
		}))
		c.wantEverywhere(firstAccountPath, `"Balance":1,`)
	})
}

// A compaction preserves all the state that replication and retries keep in the database. An
// increment has an uncertain outcome, and is retried on B after a compaction there. It must be
// counted once, and a later write must still reach all nodes.
func TestCompact_PreservesReplicationStateAndReceipts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		s := c.store.Session()
		must(t, incrementLikes(t.Context(), s))
		c.setFault("a", faultCrash)
		c.setFault("b", faultDown)
		c.setFault("c", faultDown)
		if err := s.SaveChanges(t.Context()); !isError[*client.UncertainError](err) {
			t.Fatalf("got %v, want an uncertain outcome", err)
		}
		c.setFault("b", healthy)
		compaction, err := c.store.Compact(t.Context(), "shop")
		must(t, err)
		_, err = compaction.Wait(t.Context())
		must(t, err)
		must(t, s.SaveChanges(t.Context()))
		saveAccount(t, c)
		c.wantEverywhere(likesPath, `"TotalValue":1`)
		c.wantEverywhere("/stats", `"CountOfDocuments":2,`)
	})
}
