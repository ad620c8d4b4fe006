package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"
)

var errNoHeartbeat = errors.New("the node has stopped sending heartbeats")

// connection is the stream of one worker from one node. It is read while the handler runs, so that its end is noticed at once.
type connection struct {
	store *Store
	name  string
	node  node
	url   string

	batches chan *rawBatch // has room for the newest: the server sends another one only when the last is acknowledged or has expired
	ended   chan struct{}  // closed when err is set
	err     error

	reads   atomic.Int64 // counts reads that brought something
	cancel  context.CancelCauseFunc
	running sync.WaitGroup
}

// start reads body until ctx, which is that of its request, ends.
func (c *connection) start(ctx context.Context, body io.ReadCloser) {
	c.batches, c.ended = make(chan *rawBatch, 1), make(chan struct{})
	c.running.Go(func() {
		c.err = c.read(&lineReader{in: body, reads: &c.reads})
		if ctx.Err() != nil {
			c.err = context.Cause(ctx)
		}
		close(c.ended)
		c.cancel(nil)
		_ = body.Close()
	})
	c.running.Go(func() { c.watch(ctx) })
}

func (c *connection) close() {
	c.cancel(nil)
	c.running.Wait()
}

func (c *connection) hasEnded() bool {
	select {
	case <-c.ended:
		return true
	default:
		return false
	}
}

// read passes on batches, and returns why the stream has ended.
func (c *connection) read(lines *lineReader) error {
	parser := batchParser{url: c.url, node: c.node.tag}
	for {
		line, err := lines.next()
		if errors.Is(err, errLineTooLong) {
			return &AnswerError{c.url, err}
		}
		if err != nil {
			return complete(err)
		}
		batch, err := parser.take(line)
		if err != nil {
			return err
		}
		if batch != nil {
			select {
			case <-c.batches: // it has expired while the handler was busy
			default:
			}
			c.batches <- batch
		}
	}
}

// watch ends the stream when heartbeats stay away: soon if other nodes respond and this one does not, and after silenceMax in any case.
func (c *connection) watch(ctx context.Context) {
	const checks = 5
	ticker := time.NewTicker(heartbeatLate / checks)
	defer ticker.Stop()
	for reads, missed := int64(0), 0; ; { // it counts ticks, not time: a process that was frozen has heartbeats waiting
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if missed++; c.reads.Load() != reads {
			reads, missed = c.reads.Load(), 0
		}
		switch {
		case missed >= checks && c.store.failsOver() && c.store.isSilent(ctx, c.node) && c.reads.Load() == reads:
			c.cancel(errSilent)
		case missed >= int(checks*silenceMax/heartbeatLate):
			c.cancel(errNoHeartbeat)
		}
	}
}

// whileOpen returns a context that also ends with the connection: at once if that broke, and after grace if the server closed it.
func (c *connection) whileOpen(ctx context.Context, grace time.Duration) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	c.running.Go(func() {
		select {
		case <-ctx.Done():
		case <-c.ended:
			if errors.Is(c.err, errNoDocsLeft) || is[*ServerError](c.err) {
				_ = sleep(ctx, grace)
			}
			cancel(c.err)
		}
	})
	return ctx, func() { cancel(nil) }
}

// acknowledge confirms a batch, also if ctx has ended a moment ago. After any error but a *BatchExpiredError the connection is useless: the server may still be waiting.
func (c *connection) acknowledge(ctx context.Context, batch string, body []byte) error {
	acking, stop := c.whileOpen(context.WithoutCancel(ctx), lastAckTimeout)
	defer stop()
	defer context.AfterFunc(ctx, func() {
		_ = sleep(acking, lastAckTimeout)
		stop()
	})()
	err := c.post(acking, "/subscriptions/ack", url.Values{"batch": {batch}}, body)
	if err == nil || is[*BatchExpiredError](err) {
		return err
	}
	wait := time.Duration(0)
	if is[*ServerError](err) { // the stream knows better whether the worker may come back
		wait = closingWait
	}
	select {
	case <-c.ended:
	case <-time.After(wait):
	}
	if c.hasEnded() {
		return c.err
	}
	return err
}

// post sends a request about a batch to the node of the stream.
func (c *connection) post(ctx context.Context, path string, query url.Values, body []byte) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer c.store.watchOwner(c.node, 0, cancel)()
	query.Set("name", c.name)
	_, err := c.store.attempt(ctx, c.node, &call{
		method: http.MethodPost, path: path, query: query, body: body, effect: repeatable, noRedirect: true,
		header: http.Header{"Idempotency-Key": nil}, // net/http may send it again if a kept connection was closed
	})
	if conflict, ok := errors.AsType[*ConcurrencyError](err); ok {
		return &BatchExpiredError{conflict.ServerError}
	}
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
