package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/rookerydb/rookery/client/internal/batchstream"
)

// A Strategy determines what happens when a worker connects to a subscription that already has
// workers.
type Strategy string

// The worker strategies. If a worker is rejected or replaced, its [Consume] call returns a
// [*SubscriptionInUseError].
const (
	OpenIfFree  Strategy = "OpenIfFree"  // fail if another worker is connected
	WaitForFree Strategy = "WaitForFree" // wait as a standby until the other workers disconnect
	TakeOver    Strategy = "TakeOver"    // replace the current worker
	Concurrent  Strategy = "Concurrent"  // share the documents with other Concurrent workers
)

// WorkerOptions configures [Consume]. The zero value selects the defaults.
type WorkerOptions struct {
	Strategy Strategy // the default is OpenIfFree
	MaxDocs  int      // maximum batch size; 0 means the server's default
	ID       string   // names the worker in Subscriptions.Status and Subscriptions.Drop; random by default

	// CloseWhenNoDocsLeft makes Consume return nil once the worker has processed all documents,
	// instead of waiting for more.
	CloseWhenNoDocsLeft bool
	// GiveUpAfter is how long the worker tries to connect before Consume returns a *NodesDownError.
	// Zero means no limit.
	GiveUpAfter time.Duration

	// The following callbacks are optional. They run on the goroutine that called Consume.
	OnConnect     func(node string) // called when a node has accepted the worker
	OnAcknowledge func(items int)   // called when the server has confirmed a batch
	// OnRetry is called with each error that the worker recovers from by itself, such as a lost
	// connection or a *BatchExpiredError.
	OnRetry func(err error)
}

// Consume runs a worker for the named subscription. It calls handle for one batch at a time, and
// acknowledges the batch if handle returns nil. Delivery is at least once: a batch that is not
// acknowledged is delivered again.
//
// T must be a struct, a map, a [RevisionPair] or [json.RawMessage]. Using json.RawMessage is
// fastest, because it needs no decoding.
//
// Consume reconnects automatically, and follows the subscription when it moves to another node. If
// the connection is lost while handle is running, the context passed to handle is canceled, the
// result of handle is ignored, and the batch is delivered again. Otherwise, if handle returns an
// error other than the [*BatchExpiredError] from [Batch.Extend], Consume stops and returns that
// error. To fail individual items and continue, use [Item.Fail].
//
// When ctx is done, Consume waits for handle to return, acknowledges the batch if handle returned
// nil, and returns [context.Cause] of ctx.
//
// Consume also returns on errors that reconnecting cannot resolve: [ErrClosed],
// [*SubscriptionMissingError], [*SubscriptionInUseError], [*SubscriptionClosedError],
// [*SubscriptionInvalidError], [*DatabaseMissingError] and [*AuthorizationError].
func Consume[T any](ctx context.Context, s *Store, name string, o WorkerOptions, handle func(context.Context, *Batch[T]) error) error {
	if name == "" {
		return errNoSubscriptionName()
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if !s.cancelOnClose(ctx.Done(), cancel) {
		return ErrClosed
	}
	o.ID = cmp.Or(o.ID, newRequestID()[:12])
	w := &worker{store: s, name: name, options: o, silentSince: map[string]time.Time{}}
	w.handle = func(ctx context.Context, conn *connection, raw *batchstream.Batch) ([]byte, error) {
		b := newBatch[T](conn, raw)
		items := slices.Clone(b.Items) // the handler may reorder or filter b.Items
		if err := handle(ctx, b); err != nil {
			return nil, err
		}
		return ackBody(items), nil
	}
	return w.run(ctx)
}

// cancelOnClose arranges for cancel to be called with ErrClosed if the store is closed while the
// done channel is still open. It returns false if the store is already closed.
func (s *Store) cancelOnClose(done <-chan struct{}, cancel context.CancelCauseFunc) bool {
	return s.goroutines.Start(func(storeCtx context.Context) {
		select {
		case <-storeCtx.Done():
			cancel(ErrClosed)
		case <-done:
		}
	})
}

// worker holds the state of one call of Consume.
type worker struct {
	store   *Store
	name    string
	options WorkerOptions
	handle  func(context.Context, *connection, *batchstream.Batch) (acknowledgement []byte, err error)

	presumedOwner string // URL of the node to try first
	lostNodeURL   string // node of the connection just lost; cleared by the next attempt on it
	// lostAt is when a connection was last lost or an attempt to connect timed out; zero if never.
	// Until the server notices, that connection makes the subscription appear to be in use.
	lostAt      time.Time
	confirmedAt time.Time            // when the last acknowledgement was confirmed
	silentSince map[string]time.Time // when each node was last found to be silent, by URL
}

// handlerError marks an error as returned by the handler. The handler's error may wrap any error of
// this package, which the worker must not mistake for its own.
type handlerError struct{ err error }

func (e *handlerError) Error() string { return e.err.Error() }

var errNoDocsLeft = errors.New("no documents are left")

// run connects, serves and reconnects until Consume must return. It returns the handler's error,
// unless that error only repeats ctx.Err(); then it returns the cause of ctx.
func (w *worker) run(ctx context.Context) error {
	for pause := time.Duration(0); ; {
		c, err := w.findOwner(ctx)
		if err != nil {
			return err
		}
		connectedAt := time.Now()
		if w.options.OnConnect != nil {
			w.options.OnConnect(c.node.tag)
		}
		err = w.serve(ctx, c)
		c.close()
		if handlerErr, ok := errors.AsType[*handlerError](err); ok && (ctx.Err() == nil || !errors.Is(handlerErr.err, ctx.Err())) {
			return handlerErr.err
		}
		switch {
		case errors.Is(err, errNoDocsLeft):
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case isFatal(err):
			return err
		}
		w.lostNodeURL, w.lostAt = c.node.url, time.Now()
		w.recordFailure(c.node, err)
		w.notifyRetry(fmt.Errorf("connection to %s: %w", c.node.url, err))
		// Reset the backoff if the connection lasted a while or a batch was confirmed on it.
		if time.Since(connectedAt) > workerPauseMax || !w.confirmedAt.Before(connectedAt) {
			pause = 0
		}
		if sleep(ctx, pause) != nil {
			return context.Cause(ctx)
		}
		pause = min(max(2*pause, workerPauseMin), workerPauseMax)
	}
}

func (w *worker) notifyRetry(err error) {
	if w.options.OnRetry != nil {
		w.options.OnRetry(err)
	}
}

// serve handles the batches of one connection, and returns the reason why it stopped.
func (w *worker) serve(ctx context.Context, c *connection) error {
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-c.ended:
			return c.err
		case raw := <-c.batches:
			if ctx.Err() != nil || c.hasEnded() { // skip a batch that can no longer be acknowledged
				continue
			}
			if err := w.deliver(ctx, c, raw); err != nil {
				return err
			}
		}
	}
}

// deliver passes a batch to the handler and acknowledges it.
func (w *worker) deliver(ctx context.Context, c *connection, raw *batchstream.Batch) error {
	handlerCtx, stop := c.childContext(ctx, 0)
	body, err := w.handle(handlerCtx, c, raw)
	stop()
	switch {
	case c.hasEnded():
		return c.err
	case is[*BatchExpiredError](err): // the handler returned the error from Batch.Extend
		w.notifyRetry(err)
		return nil
	case err != nil:
		return &handlerError{err}
	}
	switch err := c.acknowledge(ctx, raw.ID, body); {
	case is[*BatchExpiredError](err):
		w.notifyRetry(err)
	case err != nil:
		return err
	default:
		if w.confirmedAt = time.Now(); w.options.OnAcknowledge != nil {
			w.options.OnAcknowledge(len(raw.Items))
		}
	}
	return nil
}

// isFatal reports whether err must stop the worker, because reconnecting would fail in the same
// way.
func isFatal(err error) bool {
	if is[*NodesDownError](err) || is[*redirectError](err) {
		return false
	}
	e, ok := errors.AsType[*ServerError](err)
	switch {
	case !ok:
		return is[*AnswerError](err) || isCallerError(err) || errors.Is(err, ErrClosed)
	case is[*DatabaseMissingError](err), is[*UnsupportedError](err), is[*AuthorizationError](err):
		return true
	case isNodeDownStatus(e.Status), e.Status == http.StatusGone, e.Status == http.StatusTooEarly, e.Status == http.StatusTooManyRequests:
		return false
	}
	return subscriptionErrorForClass(e) != nil || e.Status < http.StatusInternalServerError
}
