package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"
)

const (
	// demoWriteEvery is the pause between two writes of the demo's client.
	demoWriteEvery = 20 * time.Millisecond
	// demoGap is the shortest wait for a node that the demo speaks of.
	demoGap = 100 * time.Millisecond
	// demoWriteTimeout is how long the client waits for one node before it asks the next.
	demoWriteTimeout = time.Second
)

// demoClient writes to the nodes of the demo, as an application would.
type demoClient struct {
	mu      sync.Mutex // guards what follows
	written int
	node    string // that took the last write
}

// noteWrite says when a write was taken late, or by another node than the one before.
func (d *clusterDemo) noteWrite(node string, waited time.Duration) {
	c := &d.client
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.node != "" && c.node != node:
		fmt.Fprintf(d.out, "the client writes to node %s now, after %d ms\n", node, waited.Milliseconds())
	case waited > demoGap:
		fmt.Fprintf(d.out, "the client waited for node %s for %d ms\n", node, waited.Milliseconds())
	}
	c.written++
	c.node = node
}

// write puts one document after another, at the first node that takes it.
func (d *clusterDemo) write(ctx context.Context) {
	clock := time.NewTicker(demoWriteEvery)
	defer clock.Stop()
	for n, at := 1, 0; ; n++ {
		select {
		case <-clock.C:
		case <-ctx.Done():
			fmt.Fprintf(d.out, "the client has written %d documents\n", n-1)
			return
		}
		began := time.Now()
		for d.put(ctx, d.nodes[at], n) != nil && ctx.Err() == nil {
			at = (at + 1) % len(d.nodes)
			select { // all may be down, and refuse at once
			case <-clock.C:
			case <-ctx.Done():
			}
		}
		if ctx.Err() == nil {
			d.noteWrite(d.nodes[at].tag, time.Since(began))
		}
	}
}

func (d *clusterDemo) put(ctx context.Context, node *demoNode, n int) error {
	ctx, cancel := context.WithTimeout(ctx, demoWriteTimeout)
	defer cancel()
	body := fmt.Sprintf(`{"Number":%d,"@metadata":{"@collection":"Heartbeats"}}`, n)
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, fmt.Sprintf("%s/databases/%s/docs?id=heartbeats/%d", node.url, demoDatabase, n), strings.NewReader(body))
	if err != nil {
		return err
	}
	response, err := sendRequest(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusCreated {
		return errors.New(response.Status)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}

// report shows who leads, and how many of the client's documents each node has. It is true when all have all.
func (d *clusterDemo) report(ctx context.Context) (same bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	leader, term := "no node leads, so databases cannot be created or changed", uint64(0)
	counts := make([]string, len(d.nodes))
	d.client.mu.Lock()
	written := d.client.written
	d.client.mu.Unlock()
	same = true
	for i, node := range d.nodes {
		if node.running == nil {
			counts[i], same = node.tag+" is down", false
			continue
		}
		if l := node.running.Server.Cluster().Leadership(); l.Leader == node.tag && l.Term > term {
			leader, term = "node "+node.tag+" leads", l.Term
		}
		count, err := heartbeatsOn(ctx, node)
		if same = same && count >= written; err != nil {
			counts[i] = node.tag + " does not answer"
			continue
		}
		counts[i] = fmt.Sprint(node.tag, " ", count)
	}
	fmt.Fprintf(d.out, "  %s; the client has written %d documents, of which the nodes have: %s\n", leader, written, strings.Join(counts, ", "))
	return same
}

// heartbeatsOn returns how many of the client's documents a node has.
func heartbeatsOn(ctx context.Context, node *demoNode) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, demoWriteTimeout)
	defer cancel()
	text, err := call(ctx, http.MethodGet, node.url+"/databases/"+demoDatabase+"/collections/stats", "")
	var stats struct{ Collections map[string]int }
	if err == nil {
		err = json.Unmarshal(text, &stats)
	}
	return stats.Collections["Heartbeats"], err
}
