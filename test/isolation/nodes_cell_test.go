package isolation_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/test/nodes"
)

const nodeA, nodeB, nodeC = 0, 1, 2

// cell is the fixture for one cell of the multi-node table in docs/reference/isolation.md: one
// anomaly in one mode. It has its own documents x and y, which start at 0. All cells share one
// cluster, so each has its own collection, whose name is also the prefix of the cell's document
// IDs.
type cell struct {
	*nodes.Cluster
	t          *testing.T
	stores     []*client.Store // one for each node
	mode       mode
	isStrict   bool
	collection string
}

// openNodeClient returns a client whose connections all go to one node.
func openNodeClient(t *testing.T, url string) *client.Store {
	t.Helper()
	transport := &http.Transport{DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(url, "http://"))
	}}
	store, err := client.Open(t.Context(), client.Config{URLs: []string{url}, Database: nodes.Database, HTTPClient: &http.Client{Transport: transport}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = store.Close(context.Background()) // the test's context is already canceled
		transport.CloseIdleConnections()
	})
	return store
}

func (c *cell) id(key string) string { return c.collection + "/" + key }

func (c *cell) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// cutReplication stops replication between all nodes. Raft keeps working, so that cluster-wide
// sessions can still commit.
func (c *cell) cutReplication() {
	c.Cut(nodes.Cut{From: nodes.Any, To: nodes.Any, Traffic: nodes.Replication})
}

// converge heals the network, and waits until all nodes have the writes of A and B. To do so, it
// writes a marker document on each of the two, and waits until both other replicas have confirmed
// it.
func (c *cell) converge() {
	c.Heal()
	for _, node := range []int{nodeA, nodeB} {
		marker := nodes.Batch(nodes.Put("markers/"+nodes.Tag(node), nodes.Object{}))
		c.must(c.Do(c.t.Context(), node, "POST bulk_docs?numberOfReplicasToWaitFor=2&waitForReplicasTimeout=00:01:00", marker, nil))
	}
}

// convergedValues heals the network, and returns x and y once A and B agree on them.
func (c *cell) convergedValues() (xy [2]int) {
	c.converge()
	c.WaitUntil("the nodes agree", func() error {
		var err error
		if xy, err = c.tryRead(c.t.Context(), nodeA); err != nil {
			return err
		}
		other, err := c.tryRead(c.t.Context(), nodeB)
		if err == nil && other != xy {
			err = fmt.Errorf("A has %v, B has %v", xy, other)
		}
		return err
	})
	return xy
}

// read reads x and y in one transaction.
func (c *cell) read(node int) [2]int {
	xy, err := c.tryRead(c.t.Context(), node)
	c.must(err)
	return xy
}

// tryRead is like read, but returns the error of a failed load. A missing document reads as 0.
func (c *cell) tryRead(ctx context.Context, node int) (xy [2]int, err error) {
	if c.mode == singleRequest {
		docs, err := c.Load(ctx, node, c.id("x"), c.id("y"))
		for i, doc := range docs {
			xy[i] = doc.Value
		}
		return xy, err
	}
	s, err := c.openSession(ctx, node)
	if err != nil {
		return xy, err
	}
	defer s.End()
	for i, key := range []string{"x", "y"} {
		doc, ok, err := client.Load[item](ctx, s, c.id(key))
		if err != nil {
			return xy, err
		}
		if ok {
			xy[i] = doc.Value
		}
	}
	return xy, nil
}

// transaction is a session on one node, or the commands of a single request.
type transaction struct {
	*cell
	node     int
	session  *client.Session // nil for a single request
	commands []nodes.Object
}

func (c *cell) begin(node int) *transaction {
	tx := &transaction{cell: c, node: node}
	if c.mode != singleRequest {
		var err error
		tx.session, err = c.openSession(c.t.Context(), node)
		c.must(err)
	}
	return tx
}

// openSession opens a session of the cell's mode, which must not be singleRequest.
func (c *cell) openSession(ctx context.Context, node int) (*client.Session, error) {
	if c.mode == snapshotSession {
		return c.stores[node].SnapshotSession(ctx)
	}
	options := client.SessionOptions{LastWriteWins: c.mode == ordinarySession, ClusterWide: c.mode == clusterSession}
	return c.stores[node].SessionWith(options), nil
}

// get loads a document in a session, and creates it if it is missing.
func (tx *transaction) get(key string) *item {
	doc, ok, err := client.Load[item](tx.t.Context(), tx.session, tx.id(key))
	if tx.must(err); !ok {
		doc = &item{}
		tx.must(tx.session.Store(tx.t.Context(), doc, tx.id(key), client.InCollection(tx.collection)))
	}
	return doc
}

func (tx *transaction) set(key string, value int) *transaction {
	if tx.session == nil {
		tx.commands = append(tx.commands, nodes.Put(tx.id(key), nodes.Object{"Value": value, "@metadata": nodes.Object{"@collection": tx.collection}}))
	} else {
		tx.get(key).Value = value
	}
	return tx
}

// setToOtherPlusOne sets the first document to the value of the second, plus one.
func (tx *transaction) setToOtherPlusOne(key, other string) *transaction {
	if tx.session != nil {
		return tx.set(key, tx.get(other).Value+1)
	}
	script := fmt.Sprintf("this.Value = load(%q).Value + 1", tx.id(other))
	tx.commands = append(tx.commands, nodes.Object{"Type": "PATCH", "Id": tx.id(key), "Patch": nodes.Object{"Script": script}})
	return tx
}

// claim stores a document that only one transaction should manage to store, such as the booking of
// a seat. A session stores it if its query finds no other claim; a single request first deletes all
// other claims.
func (tx *transaction) claim() *transaction {
	if tx.session == nil {
		tx.commands = append(tx.commands, nodes.Object{"Type": "DELETE", "Id": tx.id("claims/"), "IdPrefixed": true})
	} else if tx.countClaims(tx.session) > 0 {
		return tx
	}
	return tx.set("claims/"+nodes.Tag(tx.node), claimValue)
}

// claimValue is the value that marks a document as a claim.
const claimValue = 7

func (c *cell) countClaims(s *client.Session) (n int) {
	docs, err := client.All(client.Query[item](c.t.Context(), s, "from "+c.collection))
	c.must(err)
	for _, doc := range docs {
		if doc.Value == claimValue {
			n++
		}
	}
	return n
}

// addFailingWrite adds a write of y whose precondition does not hold: a delete with a wrong change
// vector or, in a cluster-wide session, the creation of y although it exists.
func (tx *transaction) addFailingWrite() *transaction {
	switch tx.mode {
	case singleRequest:
		tx.commands = append(tx.commands, nodes.Object{"Type": "DELETE", "Id": tx.id("y"), "ChangeVector": "A:1-none"})
	case clusterSession:
		tx.must(tx.session.Store(tx.t.Context(), &item{}, tx.id("y"), client.InCollection(tx.collection)))
	default:
		tx.must(tx.session.DeleteID(tx.id("y"), client.ExpectChangeVector("A:1-none")))
	}
	return tx
}

// commit saves the transaction, and reports whether it succeeded. Any error other than a
// concurrency conflict also fails the test.
func (tx *transaction) commit() bool {
	var err error
	if tx.session == nil {
		err = tx.Do(tx.t.Context(), tx.node, "POST bulk_docs", nodes.Batch(tx.commands...), nil)
	} else {
		err = tx.session.SaveChanges(tx.t.Context())
		tx.session.End()
	}
	if err != nil && !isError[*client.ConcurrencyError](err) && nodes.Status(err) != http.StatusConflict {
		tx.t.Error(err)
	}
	return err == nil
}

func (tx *transaction) mustCommit() {
	if !tx.commit() {
		tx.t.Fatal("the commit failed, want success because nothing conflicts")
	}
}
