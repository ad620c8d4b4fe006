package client

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/client/internal/batchstream"
	"github.com/rookerydb/rookery/client/internal/jsonstream"
)

var errNoHeartbeat = errors.New("the node has stopped sending heartbeats")

// A connection is one worker's stream from one node. The stream is read even while the handler
// runs, so that a disconnection is noticed immediately.
type connection struct {
	store        *Store
	subscription string
	node         node
	url          string

	// batches holds the newest batch. One slot is enough, because the server sends another batch
	// only when the previous one has been acknowledged or has expired.
	batches chan *batchstream.Batch
	ended   chan struct{} // closed when err is set
	err     error

	reads   atomic.Int64 // counts the reads that returned data
	cancel  context.CancelCauseFunc
	running sync.WaitGroup
}

// start starts the goroutines that read body and watch for heartbeats. ctx is the context of the
// stream's request.
func (c *connection) start(ctx context.Context, body io.ReadCloser) {
	c.batches, c.ended = make(chan *batchstream.Batch, 1), make(chan struct{})
	c.running.Go(func() {
		c.err = c.read(batchstream.NewLineReader(body, &c.reads))
		if ctx.Err() != nil {
			c.err = context.Cause(ctx)
		}
		close(c.ended)
		c.cancel(nil)
		_ = body.Close()
	})
	c.running.Go(func() { c.watchHeartbeats(ctx) })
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

// read parses the stream and sends its batches to c.batches. It returns the reason why the stream
// ended.
func (c *connection) read(lines *batchstream.LineReader) error {
	var parser batchstream.Parser
	for {
		line, err := lines.Next()
		if errors.Is(err, batchstream.ErrLineTooLong) {
			return &AnswerError{c.url, err}
		}
		if err != nil {
			return jsonstream.UnexpectedEOF(err)
		}
		batch, err := parser.ParseLine(line)
		if errors.Is(err, batchstream.ErrClosed) {
			return c.closeError(line)
		}
		if err != nil {
			return &AnswerError{c.url, err}
		}
		if batch != nil {
			select {
			case <-c.batches: // drop a batch that expired while the handler was busy
			default:
			}
			c.batches <- batch
		}
	}
}

// watchHeartbeats cancels the stream when heartbeats stop arriving. It does so quickly if other
// nodes respond while this one does not, and after silenceMax in any case.
func (c *connection) watchHeartbeats(ctx context.Context) {
	const ticksPerTimeout = 5
	ticker := time.NewTicker(heartbeatTimeout / ticksPerTimeout)
	defer ticker.Stop()
	// Count ticks rather than elapsed time. After this process was paused, heartbeats are waiting
	// to be read, and the length of the pause must not count as silence of the node.
	for reads, silentTicks := int64(0), 0; ; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if silentTicks++; c.reads.Load() != reads {
			reads, silentTicks = c.reads.Load(), 0
		}
		switch {
		case silentTicks >= ticksPerTimeout && c.store.failoverEnabled() && c.store.isSilent(ctx, c.node) && c.reads.Load() == reads:
			c.cancel(errSilent)
		case silentTicks >= int(ticksPerTimeout*silenceMax/heartbeatTimeout):
			c.cancel(errNoHeartbeat)
		}
	}
}

// childContext returns a child of ctx that is canceled when the connection ends: immediately if the
// connection broke, and after the grace period if the server closed it.
func (c *connection) childContext(ctx context.Context, grace time.Duration) (_ context.Context, stop func()) {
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

// acknowledge acknowledges a batch, even if ctx has just been canceled. After any error other than
// a *BatchExpiredError, the connection must be abandoned, because the server may still be waiting
// for the acknowledgement.
func (c *connection) acknowledge(ctx context.Context, batchID string, body []byte) error {
	ackCtx, stop := c.childContext(context.WithoutCancel(ctx), lastAckTimeout)
	defer stop()
	defer context.AfterFunc(ctx, func() {
		_ = sleep(ackCtx, lastAckTimeout)
		stop()
	})()
	err := c.post(ackCtx, "/subscriptions/ack", url.Values{"batch": {batchID}}, body)
	if err == nil || is[*BatchExpiredError](err) {
		return err
	}
	wait := time.Duration(0)
	if is[*ServerError](err) { // wait for the stream's last line, which says if the worker may reconnect
		wait = closeReasonTimeout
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

// post sends a request about a batch to the node that serves the stream.
func (c *connection) post(ctx context.Context, path string, query url.Values, body []byte) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer c.store.watchSilenceIfFailover(c.node, 0, cancel)()
	query.Set("name", c.subscription)
	_, err := c.store.attempt(ctx, c.node, &call{
		method: http.MethodPost, path: path, query: query, body: body, effect: idempotent, noRedirect: true,
		header: http.Header{"Idempotency-Key": nil}, // not sent; lets net/http retry on a closed idle connection
	})
	if conflict, ok := errors.AsType[*ConcurrencyError](err); ok {
		return &BatchExpiredError{conflict.ServerError}
	}
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// closeError returns the error that the last line of a stream describes.
func (c *connection) closeError(line []byte) error {
	var last struct {
		Closed, Type, URL        string
		CanReconnect, NoDocsLeft bool
	}
	if err := json.Unmarshal(line, &last); err != nil {
		return &AnswerError{c.url, err}
	}
	e := &ServerError{Status: http.StatusOK, Type: last.Type, Message: last.Closed, URL: c.url, Node: c.node.tag}
	switch typed := errorForClass(e, errorBody{}); {
	case last.NoDocsLeft:
		return errNoDocsLeft
	case last.CanReconnect:
		return &redirectError{e, last.URL}
	case typed != nil:
		return typed
	}
	return &SubscriptionClosedError{e}
}
