//go:build unix

package histories_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/test/histories"
	"github.com/rookerydb/rookery/test/nodes"
)

// anyNode is the node of an operation for which the client library has chosen one.
const anyNode = "any node"

// element is the document that holds one element of a set.
type element struct{ Value int }

// openStore returns a Go client that reads from the nodes in turn, and so mostly not from the node
// that it wrote to.
func (r *testRun) openStore() *client.Store {
	return r.openStoreWith(client.Config{ReadBalance: client.RoundRobin})
}

// openNodeStore returns a Go client that can reach only one node. Snapshot sessions have no routing
// key, so they would otherwise all use the first node.
func (r *testRun) openNodeStore(node int) *client.Store {
	transport := &http.Transport{MaxIdleConnsPerHost: 64}
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if "http://"+address != r.PublicURLs()[node] {
			return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	r.t.Cleanup(transport.CloseIdleConnections)
	return r.openStoreWith(client.Config{HTTPClient: &http.Client{Transport: transport}})
}

func (r *testRun) openStoreWith(config client.Config) *client.Store {
	config.URLs = r.PublicURLs()
	config.Database = nodes.Database
	config.Trace = traceRequest
	store, err := client.Open(r.t.Context(), config)
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { _ = store.Close(context.Background()) }) // the test's context is already canceled
	return store
}

// addWithClient is like addToSet, but uses the Go client, which fails over and retries
// automatically. If the server generates the ID, a save that is applied twice shows up as a
// duplicate element. Otherwise the second attempt conflicts with the first, and the checker finds
// an element whose save was refused. If the ID is known, addWithClient then checks that it can read
// its own write.
//
// The routing key only spreads the saves over the nodes. The Go client decides which node gets a
// key, so the operation is recorded for anyNode.
func addWithClient(ctx context.Context, c *workloadClient) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	op, value, serverGeneratesID := c.beginOp(), c.uniqueNumber(), c.random.IntN(2) == 0
	op.Node, op.Writes[histories.SetKey] = anyNode, value
	id := c.documentID(fmt.Sprint(value))
	if serverGeneratesID {
		id += "/"
	}
	s := c.store.SessionWith(client.SessionOptions{RoutingKey: nodes.Tag(c.node)})
	if err := s.Store(ctx, &element{value}, id); err != nil {
		return err
	}
	switch err := s.SaveChanges(ctx); {
	case err == nil:
		c.record(op, histories.OK)
	case !errors.As(err, new(*client.UncertainError)) && (errors.As(err, new(*client.ConcurrencyError)) || errors.As(err, new(*client.NodesDownError))):
		c.record(op, histories.Conflict) // the client reports that nothing was written
		return err
	default:
		c.record(op, histories.Unknown)
		return err
	}
	if serverGeneratesID {
		return nil
	}
	_, found, err := client.Load[element](ctx, c.store.SessionWith(client.SessionOptions{After: s.Position()}), id)
	if err == nil && !found {
		c.t.Errorf("anomaly: stale read in %s\n  %s does not see its own write of %s at %.6f", c.group, c.name, id, c.now().Seconds())
	}
	return err
}

// goSession is a session of the Go client, with optimistic concurrency or on a snapshot.
type goSession struct {
	c       *workloadClient
	session *client.Session
	loaded  map[string]*document // by ID

	mu      sync.Mutex // guards the fields below, which traceRequest sets
	lastURL string
	saves   int // attempts to save
}

func openGoSession(_ context.Context, c *workloadClient) (session, error) {
	s := c.store.SessionWith(client.SessionOptions{RoutingKey: c.routingKey()})
	return &goSession{c: c, session: s, loaded: map[string]*document{}}, nil
}

func openSnapshotSession(ctx context.Context, c *workloadClient) (session, error) {
	s := &goSession{c: c, loaded: map[string]*document{}}
	return s, s.request(ctx, func(ctx context.Context) (err error) {
		s.session, err = c.nodeStores[c.node].SnapshotSession(ctx)
		return err
	})
}

// goSessionKey is the context key of the *goSession that makes a request.
type goSessionKey struct{}

// traceRequest is the client.TraceFunc that records where the requests of a goSession go.
func traceRequest(ctx context.Context, request client.TraceRequest) func(client.TraceResult) {
	s, ok := ctx.Value(goSessionKey{}).(*goSession)
	if !ok || !strings.Contains(request.URL, "docs") {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastURL = request.URL
	if strings.Contains(request.URL, "/bulk_docs") {
		if s.saves++; s.saves == 2 {
			s.c.retried.Add(1)
		}
	}
	return nil
}

// request calls send with a context that has a timeout, and that identifies s to traceRequest.
func (s *goSession) request(ctx context.Context, send func(context.Context) error) error {
	ctx, cancel := s.c.withRequestTimeout(context.WithValue(ctx, goSessionKey{}, s))
	defer cancel()
	return send(ctx)
}

func (s *goSession) load(ctx context.Context, ids []string) (docs []document, err error) {
	err = s.request(ctx, func(ctx context.Context) error {
		found, err := client.LoadMany[document](ctx, s.session, ids)
		maps.Copy(s.loaded, found)
		return err
	})
	for _, id := range ids {
		docs = append(docs, *cmp.Or(s.loaded[id], &document{}))
	}
	return docs, err
}

func (s *goSession) save(ctx context.Context, changes []change) (histories.Outcome, error) {
	for _, change := range changes {
		if err := s.add(ctx, change); err != nil {
			s.c.reportUnexpected(err)
			return "", err
		}
	}
	switch err := s.request(ctx, s.session.SaveChanges); {
	case err == nil:
		return histories.OK, nil
	case errors.As(err, new(*client.UncertainError)):
		return histories.Unknown, err
	case errors.As(err, new(*client.ConcurrencyError)):
		return histories.Conflict, nil
	case errors.As(err, new(*client.NodesDownError)):
		return "", err
	default:
		return histories.Unknown, err
	}
}

func (s *goSession) add(ctx context.Context, c change) error {
	switch loaded := s.loaded[c.ID]; {
	case c.Script != "":
		return s.session.Patch(c.ID, c.Script, client.IfMissing(c.Script),
			client.Param("Number", c.Args.Number), client.Param("Amount", c.Args.Amount))
	case c.Document == nil:
		return s.session.Delete(loaded)
	case loaded == nil:
		return s.session.Store(ctx, c.Document, c.ID)
	default:
		*loaded = *c.Document
		return nil
	}
}

func (s *goSession) lastNode() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lastURL == "" {
		return "no node"
	}
	return s.c.tagOf(s.lastURL)
}

func (s *goSession) end() { s.session.End() }
