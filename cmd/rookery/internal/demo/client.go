package demo

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

const (
	// writeInterval is the interval between writes of the demo's client.
	writeInterval = 20 * time.Millisecond
	// slowWriteThreshold is the latency above which the demo reports a write as slow.
	slowWriteThreshold = 250 * time.Millisecond
	// writeTimeout is how long the client waits for a write before it counts as an error.
	writeTimeout = 10 * time.Second
)

// demoClient collects statistics for the Go client that writes to the demo cluster. It is also that
// client's http.RoundTripper, in order to see which node accepts each write. It does not retry or
// redirect anything: like an application, the demo leaves all failover to the Go client.
type demoClient struct {
	transport http.RoundTripper
	tags      map[string]string // node tags, by URL

	mu            sync.Mutex // guards the fields below
	lastResponder string     // tag of the node that accepted the latest write request
	stats         clientStats
}

// clientStats summarizes the client's writes so far.
type clientStats struct {
	written, errors int
	highestLatency  time.Duration // the highest latency of a write
	lastNode        string        // tag of the node that accepted the last successful write
	failing         bool          // whether the last write failed
}

func (s clientStats) String() string {
	return fmt.Sprintf("the client has written %d documents with %s, and waited %d ms at most", s.written,
		cmp.Or(map[int]string{0: "no errors", 1: "1 error"}[s.errors], fmt.Sprint(s.errors, " errors")),
		s.highestLatency.Milliseconds())
}

func (c *demoClient) snapshot() clientStats {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stats
}

// RoundTrip records which node accepts a write, because the Go client does not expose that. The Go
// client sends its writes to the route /bulk_docs.
func (c *demoClient) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := c.transport.RoundTrip(req)
	if err == nil && resp.StatusCode < http.StatusMultipleChoices && strings.HasSuffix(req.URL.Path, "/bulk_docs") {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.lastResponder = c.tags[req.URL.Scheme+"://"+req.URL.Host]
	}
	return resp, err
}

// recordWrite adds a write to the statistics. It returns a message for the user if the write is the
// first of a run of failures, is the first success after such a run, went to a different node, or
// was slow. Otherwise it returns "".
func (c *demoClient) recordWrite(latency time.Duration, err error) (message string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	stats := &c.stats
	switch {
	case err != nil && stats.failing:
	case err != nil:
		message = fmt.Sprintf("the client got an error: %v", err)
	case stats.failing || stats.lastNode != "" && stats.lastNode != c.lastResponder:
		message = fmt.Sprintf("the client writes to node %s now, after %d ms", c.lastResponder, latency.Milliseconds())
	case latency > slowWriteThreshold:
		message = fmt.Sprintf("the client waited for node %s for %d ms", c.lastResponder, latency.Milliseconds())
	}
	if stats.failing, stats.highestLatency = err != nil, max(stats.highestLatency, latency); stats.failing {
		stats.errors++
	} else {
		stats.written, stats.lastNode = stats.written+1, c.lastResponder
	}
	return message
}

// openStore opens a Go client that knows all nodes and sends its requests through d.client.
func (d *clusterDemo) openStore(ctx context.Context) (*client.Store, error) {
	c := &d.client
	c.transport, c.tags = cmp.Or(cli.HTTPClient(ctx).Transport, http.DefaultTransport), map[string]string{}
	var urls []string
	for _, node := range d.nodes {
		urls, c.tags[node.url] = append(urls, node.url), node.tag
	}
	return client.Open(ctx, client.Config{URLs: urls, Database: demoDatabase, HTTPClient: &http.Client{Transport: c}})
}

// heartbeat is the document that the client writes. It has nothing to do with the heartbeats of
// Raft.
type heartbeat struct{ Number int }

// heartbeatCollection starts with "@", so that the Studio does not choose it for sample queries.
const heartbeatCollection = "@heartbeats"

// writeLoop saves one document per writeInterval until ctx is canceled. It then prints the
// statistics and closes store.
func (d *clusterDemo) writeLoop(ctx context.Context, store *client.Store) {
	// Close returns unused HiLo ranges to the server. This client chooses its IDs itself and has
	// none, so the error does not matter.
	defer func() { _ = store.Close(ctx) }()
	ticker := time.NewTicker(writeInterval)
	defer ticker.Stop()
	for n := 1; ; n++ {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			fmt.Fprintln(d.out, d.client.snapshot())
			return
		}
		start := time.Now()
		if err := saveHeartbeat(ctx, store, n); ctx.Err() == nil {
			if message := d.client.recordWrite(time.Since(start), err); message != "" {
				fmt.Fprintln(d.out, message)
			}
		}
	}
}

func saveHeartbeat(ctx context.Context, store *client.Store, n int) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	s := store.Session()
	if err := s.Store(ctx, &heartbeat{n}, fmt.Sprint("heartbeats/", n), client.InCollection(heartbeatCollection)); err != nil {
		return err
	}
	return s.SaveChanges(ctx)
}
