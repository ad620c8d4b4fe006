package cluster_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// documentWrite returns a put of a small document. The document's atomic guard must have been last
// written at the given log index (see values.GuardPrefix); 0 means that the atomic guard must not
// exist.
func documentWrite(id string, guard uint64) values.DocumentWrite {
	return values.DocumentWrite{ID: id, Guard: guard, Document: json.RawMessage(`{"of":` + fmt.Sprintf("%q", id) + `}`)}
}

// formatPending formats the pending transactions of a database whose log index is greater than
// afterIndex, one per line: the index, and then the ID and JSON of each document. A transaction is
// pending until all replicas have confirmed it.
func formatPending(t failer, c *cluster.Cluster, name string, afterIndex uint64) string {
	t.Helper()
	d, _ := c.State().Database(name)
	var b strings.Builder
	err := c.PendingTransactions(d, afterIndex, func(list iter.Seq2[values.PendingTransaction, error]) error {
		for p, err := range list {
			if err != nil {
				return err
			}
			fmt.Fprintf(&b, "%d:", p.Index)
			for _, d := range p.Documents {
				fmt.Fprintf(&b, " %s%s", d.ID, string(d.Document))
			}
			b.WriteString("\n")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// A transaction with one conflicting write changes nothing. A write without a Document or Value is
// a deletion, and the keys that start with "rvn-atomic/" are the atomic guards of documents.
func TestTransaction_AllOrNothing(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	wantConflict := func(tx values.Transaction, wantName string) {
		t.Helper()
		tx.Name = "db"
		before, pendingBefore := formatValues(t, c, "db"), formatPending(t, c, "db", 0)
		_, err := c.Propose(context.Background(), cluster.Proposal{Command: tx})
		conflict, ok := errors.AsType[*values.TransactionConflictError](err)
		if !ok || conflict.ID+conflict.Key != wantName {
			t.Errorf("got %v, want a conflict about %q", err, wantName)
		}
		if formatValues(t, c, "db") != before || formatPending(t, c, "db", 0) != pendingBefore {
			t.Errorf("a conflicting transaction made changes: %s%s", formatValues(t, c, "db"), formatPending(t, c, "db", 0))
		}
	}
	value := json.RawMessage(`{"Object":1}`)
	first := propose(t, c, values.Transaction{
		Name: "db", Exchanges: []values.ExchangeWrite{{Key: "k", Value: value}}, Documents: []values.DocumentWrite{documentWrite("Users/1", 0), documentWrite("b", 0)},
	}).Index
	want := fmt.Sprintf("k %[1]d {\"Object\":1}\nrvn-atomic/b %[1]d {\"Object\":{\"Id\":\"b\"}}\nrvn-atomic/users/1 %[1]d {\"Object\":{\"Id\":\"Users/1\"}}\n",
		first)
	if got := formatValues(t, c, "db"); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	wantConflict(values.Transaction{Documents: []values.DocumentWrite{documentWrite("new", 0), documentWrite("users/1", 0)}}, "users/1")
	wantConflict(values.Transaction{Documents: []values.DocumentWrite{documentWrite("new", 0), {ID: "users/1", Guard: first + 1}}}, "users/1")
	wantConflict(values.Transaction{Exchanges: []values.ExchangeWrite{{Key: "K", Value: value}}, Documents: []values.DocumentWrite{documentWrite("new", 0)}}, "K")
	wantConflict(values.Transaction{Exchanges: []values.ExchangeWrite{{Key: "new", Value: value}, {Key: "k", Index: 1}}}, "k")

	second := propose(t, c, values.Transaction{
		Name: "db", Exchanges: []values.ExchangeWrite{{Key: "k", Index: first}},
		Documents: []values.DocumentWrite{{ID: "USERS/1", Guard: first}, {ID: "b", AnyGuard: true}},
	}).Index
	if got := formatValues(t, c, "db"); got != "" {
		t.Errorf("values after the deletions = %s, want none", got)
	}
	propose(t, c, values.Transaction{Name: "db", Unguarded: true, Documents: []values.DocumentWrite{documentWrite("free", 99)}})
	if got := formatValues(t, c, "db"); got != "" {
		t.Errorf("an unguarded transaction wrote guards: %s", got)
	}
	want = fmt.Sprintf("%d: USERS/1 b\n%d: free{\"of\":\"free\"}\n", second, second+1)
	if got := formatPending(t, c, "db", first); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestTransaction_RepeatedRequestsGetTheFirstOutcome(t *testing.T) {
	t.Parallel()
	fs := memfs.New()
	c := openWithDatabase(t, testOptions(fs))
	proposeWithID := func(id string, guard uint64) (cluster.Result, error) {
		return c.Propose(context.Background(), cluster.Proposal{
			RequestID: id, Command: values.Transaction{Name: "db", Documents: []values.DocumentWrite{documentWrite("a", guard)}},
		})
	}
	winner, err := proposeWithID("won", 0)
	if err != nil {
		t.Fatal(err)
	}
	_, conflictErr := proposeWithID("lost", 0)
	propose(t, c, values.Transaction{Name: "db", Documents: []values.DocumentWrite{{ID: "a", AnyGuard: true}}})
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	c = mustOpen(t, testOptions(fs))
	if retried, err := proposeWithID("won", 0); err != nil || retried.Index != winner.Index || retried.Transaction == nil {
		t.Errorf("retried request = %+v, %v, want index %d", retried, err, winner.Index)
	}
	// the conflict is repeated, although the document is deleted by now
	if _, retried := proposeWithID("lost", 0); conflictErr == nil || retried == nil || retried.Error() != conflictErr.Error() {
		t.Errorf("retry after a conflict: %v, want %v", retried, conflictErr)
	}
	if got := formatValues(t, c, "db"); got != "" {
		t.Errorf("a retried request changed the values: %s", got)
	}
}

func TestTransaction_RejectsInvalidCommands(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	wantError := func(wantText string, tx values.Transaction) {
		t.Helper()
		tx.Name = "db"
		if _, err := c.Propose(context.Background(), cluster.Proposal{Command: tx}); err == nil || !strings.Contains(err.Error(), wantText) {
			t.Errorf("got %v, want an error with %q", err, wantText)
		}
	}
	wantError("0 entries", values.Transaction{})
	wantError("twice", values.Transaction{Documents: []values.DocumentWrite{documentWrite("a", 0), documentWrite("A", 0)}})
	wantError("twice", values.Transaction{Exchanges: []values.ExchangeWrite{{Key: "a"}, {Key: "A"}}})
	wantError("the limit is 512", values.Transaction{Exchanges: []values.ExchangeWrite{{Key: strings.Repeat("k", 513)}}})
	// A document ID of 502 bytes is too long, because the key of its atomic guard would have 513.
	wantError("the limit is 512", values.Transaction{Documents: []values.DocumentWrite{documentWrite(strings.Repeat("d", 502), 0)}})
	wantError("You cannot manipulate the atomic guard 'rvn-atomic/users/2' via the cluster-wide session",
		values.Transaction{Exchanges: []values.ExchangeWrite{{Key: "rvn-atomic/users/2"}}})
}

// A transaction is purged once the only replica, on node A, has confirmed it. A confirmation from
// node B, which has no replica, purges nothing.
func TestTransaction_IsPurgedWhenConfirmed(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	d := mustDatabase(t, c, "db")
	var last uint64
	for i := range 5 {
		last = propose(t, c, values.Transaction{Name: "db", Documents: []values.DocumentWrite{documentWrite(fmt.Sprint(i), 0)}}).Index
	}
	confirm := func(id, tag string, index uint64, wantPending int) {
		t.Helper()
		propose(t, c, values.ConfirmTransactions{Name: "db", DatabaseID: id, Tag: tag, Index: index})
		if got := strings.Count(formatPending(t, c, "db", 0), "\n"); got != wantPending {
			t.Errorf("%d pending transactions, want %d", got, wantPending)
		}
	}
	confirm(id1, "A", last, 5) // for another database that had the same name
	confirm(d.ID, "B", last, 5)
	confirm(d.ID, "A", last-2, 2)
	if oldest, err := c.DatabasesWithTransactions(); err != nil || len(oldest) != 1 || oldest[d.ID] != last-1 {
		t.Errorf("DatabasesWithTransactions() = %v, %v, want the oldest unconfirmed index of the database", oldest, err)
	}
	confirm(d.ID, "A", last, 0)
	if oldest, err := c.DatabasesWithTransactions(); err != nil || len(oldest) != 0 {
		t.Errorf("DatabasesWithTransactions() = %v, %v, want none", oldest, err)
	}
}

func TestTransaction_IsPurgedWithItsDatabase(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	d := mustDatabase(t, c, "db")
	propose(t, c, values.Transaction{Name: "db", Unguarded: true, Documents: []values.DocumentWrite{documentWrite("a", 0)}})
	propose(t, c, state.DeleteDatabases{Names: []string{"db"}})
	index := propose(t, c, state.ConfirmDeletion{Name: "db", DatabaseID: d.ID, Tag: "A"}).Index
	for c.HasDroppedValues() { // the Raft loop purges the values while it is idle; the proposals only pass the time
		index = propose(t, c, state.SetNodeURL{Tag: "A", URL: fmt.Sprint("http://", index)}).Index
	}
	if oldest, err := c.DatabasesWithTransactions(); err != nil || len(oldest) != 0 {
		t.Errorf("DatabasesWithTransactions() = %v, %v, want none", oldest, err)
	}
}

// A transaction stays in the value store until a promotable replica has confirmed it too. Such a
// replica can become a member of its group while the latest documents are still being replicated to
// it. It then needs the stored transactions to serve cluster-wide sessions.
func TestTransaction_IsKeptForPromotableReplica(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		n := tc.nodes[0]
		tc.mustPropose(n, state.CreateDatabase{Name: "db", ReplicationFactor: 1})
		d := mustDatabase(tc.t, n.Cluster, "db")
		member, added := d.Topology.Members[0], "A"
		if member == added {
			added = "B"
		}
		tc.mustPropose(n, state.AddReplica{Name: "db", Tag: added})
		tc.mustPropose(n, values.Transaction{Name: "db", Documents: []values.DocumentWrite{documentWrite("x", 0)}})
		for i, tag := range []string{member, added} {
			tc.mustPropose(n, values.ConfirmTransactions{Name: "db", DatabaseID: d.ID, Tag: tag, Index: n.State().Index})
			if got := strings.Count(formatPending(tc.t, n.Cluster, "db", 0), "\n"); got != 1-i {
				tc.t.Errorf("%d transactions are pending after %s has confirmed, want %d", got, tag, 1-i)
			}
		}
	})
}
