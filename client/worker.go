package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// Strategy says what happens when a subscription has other workers.
type Strategy string

// The strategies. A worker that is refused or replaced ends with a *SubscriptionInUseError.
const (
	OpenIfFree  Strategy = "OpenIfFree"  // be the only worker, or be refused
	WaitForFree Strategy = "WaitForFree" // wait until the others have left: a standby
	TakeOver    Strategy = "TakeOver"    // replace the current worker
	Concurrent  Strategy = "Concurrent"  // share the documents with other Concurrent workers
)

// WorkerOptions say how Consume reads a subscription. The zero value works.
type WorkerOptions struct {
	Strategy Strategy // default OpenIfFree
	MaxDocs  int      // in one batch; 0: the server's default
	ID       string   // names the worker in the status and for Drop; default: random

	// CloseWhenNoDocsLeft makes Consume return nil once it has caught up.
	CloseWhenNoDocsLeft bool
	// GiveUpAfter is how long the worker tries to connect before Consume returns a *NodesDownError. 0: for ever.
	GiveUpAfter time.Duration

	// These are called on the goroutine of Consume, and may be nil.
	OnConnect     func(node string) // a node has accepted the worker
	OnAcknowledge func(items int)   // the server has confirmed a batch
	OnRetry       func(err error)   // something failed that the worker handles itself, such as a lost connection or a *BatchExpiredError
}

// Consume is a worker: it calls handle with one batch of the subscription after the other, and acknowledges each when handle returns nil. Delivery is at least
// once: a batch that was not acknowledged comes again. T is a struct, a map, a RevisionPair, or json.RawMessage, which is fastest because nothing is decoded.
//
// Consume reconnects by itself, and follows the subscription to other nodes. When the connection is lost, the context of handle ends, its error is ignored, and the
// batch comes again. Any other error of handle ends Consume and is returned; to fail single items and continue, use Item.Fail.
//
// When ctx ends, Consume waits for handle, acknowledges the batch if handle returned nil, and returns the cause of ctx. It also ends with ErrClosed,
// *SubscriptionMissingError, *SubscriptionInUseError, *SubscriptionClosedError, *SubscriptionInvalidError, *DatabaseMissingError and *AuthorizationError.
func Consume[T any](ctx context.Context, s *Store, name string, o WorkerOptions, handle func(context.Context, *Batch[T]) error) error {
	if name == "" {
		return errNoSubscriptionName()
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if !s.endWithStore(ctx.Done(), cancel) {
		return ErrClosed
	}
	o.ID = cmp.Or(o.ID, requestID()[:12])
	w := &worker{store: s, name: name, options: o, silent: map[string]time.Time{}}
	w.handle = func(ctx context.Context, from *connection, raw *rawBatch) ([]byte, error) {
		b := newBatch[T](from, raw)
		items := slices.Clone(b.Items) // the handler may reorder or filter its slice
		if err := handle(ctx, b); err != nil {
			return nil, err
		}
		return acknowledgement(items), nil
	}
	return w.run(ctx)
}

// endWithStore calls cancel when the store is closed before done. It is false if the store is closed already.
func (s *Store) endWithStore(done <-chan struct{}, cancel context.CancelCauseFunc) bool {
	return s.tasks.start(func(stop context.Context) {
		select {
		case <-stop.Done():
			cancel(ErrClosed)
		case <-done:
		}
	})
}

// worker is one call of Consume.
type worker struct {
	store   *Store
	name    string
	options WorkerOptions
	handle  func(context.Context, *connection, *rawBatch) (acknowledgement []byte, err error)

	owner       string               // URL of the node to ask first
	last        string               // URL of the node of the last connection, until it is asked again
	lostAt      time.Time            // of the last connection; zero before the first
	confirmedAt time.Time            // of the last batch
	silent      map[string]time.Time // when nodes were found silent, by URL
}

// handlerError marks an error of the handler, which may wrap any of this package.
type handlerError struct{ err error }

func (e *handlerError) Error() string { return e.err.Error() }

var errNoDocsLeft = errors.New("no documents are left")

func (w *worker) run(ctx context.Context) error {
	for pause := time.Duration(0); ; {
		c, err := w.search(ctx)
		if err != nil {
			return err
		}
		connectedAt := time.Now()
		if w.options.OnConnect != nil {
			w.options.OnConnect(c.node.tag)
		}
		err = w.serve(ctx, c)
		c.close()
		if failed, ok := errors.AsType[*handlerError](err); ok && (ctx.Err() == nil || !errors.Is(failed.err, ctx.Err())) {
			return failed.err
		}
		switch {
		case errors.Is(err, errNoDocsLeft):
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case endsWorker(err):
			return err
		}
		w.last, w.lostAt = c.node.url, time.Now()
		w.noteFailure(c.node, err)
		w.report(fmt.Errorf("connection to %s: %w", c.node.url, err))
		if time.Since(connectedAt) > workerPauseMax || !w.confirmedAt.Before(connectedAt) { // else connections keep failing, and are made less often
			pause = 0
		}
		if sleep(ctx, pause) != nil {
			return context.Cause(ctx)
		}
		pause = min(max(2*pause, workerPauseMin), workerPauseMax)
	}
}

func (w *worker) report(err error) {
	if w.options.OnRetry != nil {
		w.options.OnRetry(err)
	}
}

// serve handles the batches of one connection, and returns why that has ended.
func (w *worker) serve(ctx context.Context, c *connection) error {
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-c.ended:
			return c.err
		case raw := <-c.batches:
			if ctx.Err() != nil || c.hasEnded() { // it could not be acknowledged
				continue
			}
			if err := w.deliver(ctx, c, raw); err != nil {
				return err
			}
		}
	}
}

// deliver handles a batch and acknowledges it.
func (w *worker) deliver(ctx context.Context, c *connection, raw *rawBatch) error {
	handling, stop := c.whileOpen(ctx, 0)
	body, err := w.handle(handling, c, raw)
	stop()
	switch {
	case c.hasEnded():
		return c.err
	case is[*BatchExpiredError](err): // passed on from Extend
		w.report(err)
		return nil
	case err != nil:
		return &handlerError{err}
	}
	switch err := c.acknowledge(ctx, raw.id, body); {
	case is[*BatchExpiredError](err):
		w.report(err)
	case err != nil:
		return err
	default:
		if w.confirmedAt = time.Now(); w.options.OnAcknowledge != nil {
			w.options.OnAcknowledge(len(raw.items))
		}
	}
	return nil
}

// endsWorker tells the errors that another connection would meet too.
func endsWorker(err error) bool {
	if is[*NodesDownError](err) || is[*movedError](err) {
		return false
	}
	e, ok := errors.AsType[*ServerError](err)
	switch {
	case !ok:
		return is[*AnswerError](err) || isCallers(err) || errors.Is(err, ErrClosed)
	case is[*DatabaseMissingError](err), is[*UnsupportedError](err), is[*AuthorizationError](err):
		return true
	case nodeIsDown(e.Status), e.Status == http.StatusGone, e.Status == http.StatusTooEarly, e.Status == http.StatusTooManyRequests:
		return false
	}
	return bySubscriptionClass(e) != nil || e.Status < http.StatusInternalServerError
}
