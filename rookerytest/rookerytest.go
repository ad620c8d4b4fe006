// Package rookerytest provides an isolated Rookery database for each test. The database runs on a
// real server in memory, so there is nothing to install or clean up:
//
//	func TestOrders(t *testing.T) {
//		store := rookerytest.New(t)
//		...
//	}
//
// The package links in the whole server, so it should be imported only by tests.
package rookerytest

import (
	"net/http/httptest"
	"testing"

	"github.com/rookerydb/rookery"
	"github.com/rookerydb/rookery/client"
)

// Database is the name of the database that [New] creates.
const Database = "test"

// New starts an in-memory node with an empty database, and returns a store for that database. The
// node and the store are closed when the test finishes.
func New(tb testing.TB) *client.Store {
	tb.Helper()
	return Open(tb, Node(tb), client.Config{})
}

// Node starts an in-memory node without any databases. The node is closed when the test finishes.
func Node(tb testing.TB) *rookery.Node {
	tb.Helper()
	node, err := rookery.Open(rookery.Options{})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := node.Close(); err != nil {
			tb.Error(err)
		}
	})
	return node
}

// Open returns a new store on node with the configuration c, creating the database if it does not
// exist. If c.Database is empty, the name [Database] is used. The store is closed together with the
// node.
func Open(tb testing.TB, node *rookery.Node, c client.Config) *client.Store {
	tb.Helper()
	if c.Database == "" {
		c.Database = Database
	}
	store, err := node.StoreWith(tb.Context(), c)
	if err != nil {
		tb.Fatal(err)
	}
	return store
}

// URL serves node on a loopback address until the test finishes, and returns its base URL. Use it
// for programs and clients that need a network address.
func URL(tb testing.TB, node *rookery.Node) string {
	tb.Helper()
	web := httptest.NewServer(node.Handler())
	tb.Cleanup(web.Close)
	return web.URL
}
