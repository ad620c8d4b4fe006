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
	demoWriteEvery = 20 * time.Millisecond
	// slowWriteThreshold is the latency above which the demo reports a write as slow.
	demoGap = 250 * time.Millisecond
	// writeTimeout is how long the client waits for a write before it counts as an error.
	demoWriteTimeout = 10 * time.Second
)

// demoClient collects statistics for the client that writes to the demo cluster. Like an
// application, the demo leaves all failover to the Go client.
type demoClient struct {
	transport http.RoundTripper
	tags      map[string]string // node tags, by URL

	mu       sync.Mutex // guards the fields below
	answered string     // tag of the node that accepted the latest write request
	tally    demoTally
}

// clientStats summarizes the client's writes so far.
type demoTally struct {
	written, errors int
	longest         time.Duration // the highest latency of a write
	node            string        // tag of the node that accepted the last successful write
	failing         bool          // whether the last write failed
}

func (t demoTally) String() string {
	return fmt.Sprintf("the client has written %d documents with %s, and waited %d ms at most", t.written, cmp.Or(map[int]string{0: "no errors", 1: "1 error"}[t.errors], fmt.Sprint(t.errors, " errors")), t.longest.Milliseconds())
}

func (c *demoClient) now() demoTally {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.tally
}

// RoundTrip records which node accepts a write, because the Go client does not expose that.
func (c *demoClient) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := c.transport.RoundTrip(req)
	if err == nil && resp.StatusCode < http.StatusMultipleChoices && strings.HasSuffix(req.URL.Path, "/bulk_docs") {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.answered = c.tags[req.URL.Scheme+"://"+req.URL.Host]
	}
	return resp, err
}

// recordWrite adds a write to the statistics. It returns a message for the user, or "" if there is
// nothing to report.
func (c *demoClient) note(waited time.Duration, err error) (news string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := &c.tally
	switch {
	case err != nil && t.failing:
	case err != nil:
		news = fmt.Sprintf("the client got an error: %v", err)
	case t.failing || t.node != "" && t.node != c.answered:
		news = fmt.Sprintf("the client writes to node %s now, after %d ms", c.answered, waited.Milliseconds())
	case waited > demoGap:
		news = fmt.Sprintf("the client waited for node %s for %d ms", c.answered, waited.Milliseconds())
	}
	if t.failing, t.longest = err != nil, max(t.longest, waited); t.failing {
		t.errors++
	} else {
		t.written, t.node = t.written+1, c.answered
	}
	return news
}

func (d *clusterDemo) openStore(ctx context.Context) (*client.Store, error) {
	c := &d.client
	c.transport, c.tags = cmp.Or(cli.HTTPClient(ctx).Transport, http.DefaultTransport), map[string]string{}
	var urls []string
	for _, node := range d.nodes {
		urls, c.tags[node.url] = append(urls, node.url), node.tag
	}
	return client.Open(ctx, client.Config{URLs: urls, Database: demoDatabase, HTTPClient: &http.Client{Transport: c}})
}

// heartbeat is the document that the client writes.
type heartbeat struct{ Number int }

// writeLoop saves one document per writeInterval until ctx is canceled. It then prints the
// statistics and closes store.
func (d *clusterDemo) write(ctx context.Context, store *client.Store) {
	defer func() { _ = store.Close(ctx) }() // The store has no unused IDs to return, so the error does not matter.
	clock := time.NewTicker(demoWriteEvery)
	defer clock.Stop()
	for n := 1; ; n++ {
		select {
		case <-clock.C:
		case <-ctx.Done():
			fmt.Fprintln(d.out, d.client.now())
			return
		}
		began := time.Now()
		if err := saveHeartbeat(ctx, store, n); ctx.Err() == nil {
			if news := d.client.note(time.Since(began), err); news != "" {
				fmt.Fprintln(d.out, news)
			}
		}
	}
}

func saveHeartbeat(ctx context.Context, store *client.Store, n int) error {
	ctx, cancel := context.WithTimeout(ctx, demoWriteTimeout)
	defer cancel()
	s := store.Session()
	if err := s.Store(ctx, &heartbeat{n}, fmt.Sprint("heartbeats/", n), client.InCollection("Heartbeats")); err != nil {
		return err
	}
	return s.SaveChanges(ctx)
}
