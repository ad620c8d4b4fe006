package isolation_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/test/nodes"
)

// createClusterWide creates a document whose Value is 1 with a cluster-wide transaction.
func createClusterWide(t *testing.T, c *nodes.Cluster, node int, id string) {
	t.Helper()
	c.WaitUntil(id+" is saved", func() error {
		_, err := c.Transact(t.Context(), node, "create "+id, nodes.Put(id, nodes.Object{"Value": 1}))
		return err
	})
}

func wantRefusal(t *testing.T, operation string, err error, reason string) {
	t.Helper()
	if nodes.Status(err) != http.StatusServiceUnavailable || !strings.Contains(err.Error(), reason) {
		t.Errorf("%s: got %v, want status 503 with %q", operation, err, reason)
	}
}

// A node that is cut off refuses every kind of linearizable read, and gives the reason. While C is
// cut off, the test creates x on A with a cluster-wide transaction. The reads load x, or its atomic
// guard, which is the compare-exchange value "rvn-atomic/x".
//
// C serves the reads again as soon as Raft traffic is restored, even while document replication is
// still cut, because it gets the transaction from the Raft log. The entry "RAFT:" in a change
// vector shows that the response reflects the transaction.
func TestClusterWide_ReadsNeedAMajority(t *testing.T) {
	t.Parallel()
	c := nodes.Start(t, nodes.Options{Settings: []string{"--Cluster.OperationTimeoutInSec=1"}})
	c.Cut(nodes.Between(nodeC, nodes.Any, nodes.Everything)...)
	createClusterWide(t, c, nodeA, "x")
	ids := nodes.Object{"Ids": []string{"x"}}
	multiGet := func(request nodes.Object) any { return nodes.Object{"Requests": []nodes.Object{request}} }
	reads := []struct {
		request string
		body    any
	}{
		{"GET docs?txMode=ClusterWide&id=x", nil},
		{"POST docs?txMode=ClusterWide", ids},
		{"POST multi_get", multiGet(nodes.Object{"Url": "/docs", "Query": "?txMode=ClusterWide&id=x"})},
		{"POST multi_get", multiGet(nodes.Object{"Url": "/docs", "Query": "?txMode=ClusterWide", "Method": "POST", "Content": ids})},
		{"GET cmpxchg?key=rvn-atomic/x", nil},
	}
	var waiting sync.WaitGroup
	for _, r := range reads {
		waiting.Go(func() { wantRefusal(t, fmt.Sprint(r), c.Do(t.Context(), nodeC, r.request, r.body, nil), "majority") })
	}
	waiting.Wait()
	if _, err := c.Load(t.Context(), nodeC, "x"); err != nil {
		t.Errorf("an ordinary load on the isolated node failed: %v", err)
	}
	c.Cut(nodes.Between(nodeC, nodes.Any, nodes.Replication)...)
	for _, r := range reads {
		var got json.RawMessage
		c.WaitUntil("the read is served", func() error { return c.Do(t.Context(), nodeC, r.request, r.body, &got) })
		if !strings.Contains(string(got), "RAFT:") {
			t.Errorf("%v: got %s, want a response with the RAFT entry of the transaction that created x", r, got)
		}
	}
}

// A new replica that is still catching up refuses cluster-wide loads and saves. It already knows,
// from the Raft log, the atomic guards of documents that it does not have yet; a guard is the
// compare-exchange value that records the last cluster-wide write of a document. A session would
// mistake those documents for deleted, and overwrite them. The refusals end when the replica has
// become a member of its database group.
func TestClusterWide_NeedsACompleteReplica(t *testing.T) {
	t.Parallel()
	c := nodes.Start(t, nodes.Options{Replicas: 2})
	createClusterWide(t, c, nodeA, "x")
	c.Cut(nodes.Between(nodeC, nodes.Any, nodes.Replication)...)
	mustDo(t, c, nodeC, "PUT /admin/databases/node?node=C&name="+nodes.Database, nil)
	c.WaitUntil("C has loaded the database", func() error { return c.Do(t.Context(), nodeC, "GET stats", nil, nil) })
	_, err := c.LoadClusterWide(t.Context(), nodeC, "x")
	wantRefusal(t, "load", err, "still being filled")
	_, err = c.Transact(t.Context(), nodeC, "", nodes.Put("x", nodes.Object{"Value": 2}))
	wantRefusal(t, "save", err, "still being filled")
	c.Heal()
	var docs []nodes.Document
	c.WaitUntil("C is a member", func() error {
		docs, err = c.LoadClusterWide(t.Context(), nodeC, "x")
		return err
	})
	if docs[0].Value != 1 {
		t.Errorf("x is %d, want 1", docs[0].Value)
	}
}

// A write that is repeated on another node with the same request ID (the parameter raft-request-id)
// is applied only once, and gets the same response. The test uses the request IDs 1 to 4. The write
// with ID 2 is rejected, because its index=0 requires that the compare-exchange value k does not
// exist yet.
func TestClusterWide_RetryOnAnotherNodeGetsSameResponse(t *testing.T) {
	t.Parallel()
	c := nodes.Start(t, nodes.Options{})
	mustRequest := func(node int, request string, body any) string {
		t.Helper()
		var got json.RawMessage
		if err := c.Do(t.Context(), node, request, body, &got); err != nil {
			t.Fatalf("%s on %s: %v", request, nodes.Tag(node), err)
		}
		return string(got)
	}
	wantSame := func(request string, body any) {
		t.Helper()
		first := mustRequest(nodeA, request, body)
		for _, node := range []int{nodeB, nodeC} {
			if again := mustRequest(node, request, body); again != first {
				t.Errorf("%s: the responses differ:\nfirst %s\nretry %s", request, first, again)
			}
		}
	}
	wantSame("PUT cmpxchg?key=k&index=0&raft-request-id=1", nodes.Object{"Object": 1})
	wantSame("PUT cmpxchg?key=k&index=0&raft-request-id=2", nodes.Object{"Object": 2})
	wantSame("POST bulk_docs?raft-request-id=3", nodes.Object{"TransactionMode": "ClusterWide", "Commands": []nodes.Object{
		nodes.Put("x", nodes.Object{}), nodes.Put("y", nodes.Object{}),
		{"Type": "CompareExchangePUT", "Id": "l", "Index": 0, "Document": nodes.Object{"Object": 3}},
	}})

	// A commits a transaction while C is cut off from Raft, and C then receives a later ordinary
	// write of the same document by replication. When the client retries the transaction on C, C
	// must not report a conflict, because the transaction was applied.
	docs, err := c.LoadClusterWide(t.Context(), nodeA, "x")
	if err != nil {
		t.Fatal(err)
	}
	save := func(ctx context.Context, node int) (int64, error) {
		return c.Transact(ctx, node, "4", docs[0].Replace("x", nodes.Object{"Value": 1}))
	}
	c.Cut(nodes.Between(nodeC, nodes.Any, nodes.Raft)...)
	first, err := save(t.Context(), nodeA)
	if err != nil {
		t.Fatal(err)
	}
	mustRequest(nodeA, "POST bulk_docs?numberOfReplicasToWaitFor=2", nodes.Batch(nodes.Put("x", nodes.Object{"Value": 2})))
	shortCtx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if _, err := save(shortCtx, nodeC); nodes.Status(err) == http.StatusConflict {
		t.Errorf("a transaction that was applied is reported as refused: %v", err)
	}
	c.Heal()
	if again, err := save(t.Context(), nodeC); again != first || err != nil {
		t.Errorf("the retry got the Raft index %d, %v; want %d, as the first attempt did", again, err, first)
	}
	if latest, err := c.LoadClusterWide(t.Context(), nodeC, "x"); err != nil || latest[0].Value != 2 {
		t.Errorf("x is %v, %v; want the Value 2 of the later write", latest, err)
	}
}
