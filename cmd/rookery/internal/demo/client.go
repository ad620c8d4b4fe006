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
	// demoWriteEvery is the pause between two writes of the demo's client.
	demoWriteEvery = 20 * time.Millisecond
	// demoGap is the shortest wait for a node that the demo speaks of.
	demoGap = 250 * time.Millisecond
	// demoWriteTimeout is how long the client waits for a write until it counts as an error.
	demoWriteTimeout = 10 * time.Second
)

// demoClient keeps count for the client that writes to the nodes of the demo, as an application would: it leaves all failover to the Go client.
type demoClient struct {
	transport http.RoundTripper
	tags      map[string]string // of the nodes, by URL

	mu       sync.Mutex // guards what follows
	answered string     // the node that has taken a write last
	tally    demoTally
}

// demoTally is how the client has fared.
type demoTally struct {
	written, errors int
	longest         time.Duration // wait for a write
	node            string        // that took the last write
	failing         bool          // the last write has failed
}

func (t demoTally) String() string {
	return fmt.Sprintf("the client has written %d documents with %s, and waited %d ms at most", t.written, cmp.Or(map[int]string{0: "no errors", 1: "1 error"}[t.errors], fmt.Sprint(t.errors, " errors")), t.longest.Milliseconds())
}

func (c *demoClient) now() demoTally {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.tally
}

// RoundTrip notes which node takes a write: the Go client does not tell.
func (c *demoClient) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := c.transport.RoundTrip(req)
	if err == nil && resp.StatusCode < http.StatusMultipleChoices && strings.HasSuffix(req.URL.Path, "/bulk_docs") {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.answered = c.tags[req.URL.Scheme+"://"+req.URL.Host]
	}
	return resp, err
}

// note counts a write, and returns what there is to say of it.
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

// heartbeat is what the client writes.
type heartbeat struct{ Number int }

// write saves one document after another, until ctx ends. Then it closes store.
func (d *clusterDemo) write(ctx context.Context, store *client.Store) {
	defer func() { _ = store.Close(ctx) }() // it has no IDs to return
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
