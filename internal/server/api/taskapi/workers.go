package taskapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// This file contains the routes for subscription workers that poll over HTTP. Workers that keep a
// connection open are served in worker_stream.go.

// nextBatch returns the next batch of a subscription. It first acknowledges the previous batch if
// the parameter "ack" contains the ID of that batch. It waits for documents for at most the
// duration in the parameter "wait", and responds with 204 if there are none. Without "wait", it
// sets the option CloseWhenNoDocsLeft, which makes the poll return at once if there is nothing to
// deliver.
func (h *handler) nextBatch(r *web.Request) error {
	options, err := readWorkerOptions(r)
	if err != nil {
		return err
	}
	wait, err := secondsParam(r, "wait")
	if err != nil {
		return err
	}
	failed, err := readFailures(r)
	if err != nil {
		return err
	}
	previousBatchID := r.Params.Get("ack")
	if previousBatchID == "" && len(failed) > 0 {
		return &web.InvalidError{What: "parameter ack", Want: "the ID of the batch whose documents have failed"}
	}
	return h.withHubUntilShutdown(r, func(ctx context.Context, hub *subscription.Hub, name string) error {
		if previousBatchID != "" {
			if err := hub.Ack(r.HTTP.Context(), name, previousBatchID, failed); err != nil {
				return err
			}
		}
		batch, err := hub.Poll(ctx, name, options, min(wait, pollWaitMax))
		if batch == nil {
			r.NoContent()
			return err
		}
		return writePolledBatch(r.Response, batch)
	})
}

func writePolledBatch(r *web.Response, batch *subscription.Batch) error {
	defer batch.ReleaseData()
	r.Str(`{"Batch":`)
	r.Quote(batch.ID)
	r.Str(`,"Items":[`)
	for i := range batch.Items {
		r.Comma(i)
		r.Buf = batch.Items[i].AppendJSON(r.Buf)
		if err := r.FlushIfFull(); err != nil {
			return err
		}
	}
	r.Buf = append(batch.AppendIncludes(append(r.Buf, ']')), '}')
	return nil
}

// ackBatch acknowledges a batch, and responds once the position is saved. A server shutdown waits
// for it, as for any write.
func (h *handler) ackBatch(r *web.Request) error {
	batchID, err := batchIDParam(r)
	if err != nil {
		return err
	}
	failed, err := readFailures(r)
	if err != nil {
		return err
	}
	r.NoContent()
	return h.withHub(r, func(hub *subscription.Hub, name string) error {
		return hub.Ack(r.HTTP.Context(), name, batchID, failed)
	})
}

// extendBatch extends the visibility timeout of a batch: how long the batch may stay unacknowledged
// before it is redelivered.
func (h *handler) extendBatch(r *web.Request) error {
	batchID, err := batchIDParam(r)
	if err != nil {
		return err
	}
	extension, err := secondsParam(r, "by")
	if err != nil {
		return err
	}
	r.NoContent()
	return h.withHub(r, func(hub *subscription.Hub, name string) error { return hub.Extend(name, batchID, extension) })
}

// withHub calls fn with the database's subscription.Hub, which serves the workers of all its
// subscriptions and is unrelated to replication hubs, and with the name of the subscription in the
// request. It redirects the client if another node serves the subscription.
func (h *handler) withHub(r *web.Request, fn func(hub *subscription.Hub, name string) error) error {
	name, err := subscriptionName(r)
	if err != nil {
		return err
	}
	hub, err := h.subscriptions.Hub(r.HTTP.Context(), r.DBName)
	if err == nil {
		err = fn(hub, name)
	}
	return h.redirectToOwner(r, err)
}

// withHubUntilShutdown is like withHub, for calls that may block for a long time. The context
// passed to fn is also canceled when the server begins to shut down, with a
// *subscription.ClosedError as the cause.
func (h *handler) withHubUntilShutdown(r *web.Request, fn func(ctx context.Context, hub *subscription.Hub, name string) error) error {
	return h.withHub(r, func(hub *subscription.Hub, name string) error {
		ctx, cancel := context.WithCancelCause(r.HTTP.Context())
		defer cancel(nil)
		go func() {
			select {
			case <-h.server.Stopping():
				cancel(&subscription.ClosedError{Name: name, Reason: "the server is stopping", CanReconnect: true})
			case <-ctx.Done():
			}
		}()
		err := fn(ctx, hub, name)
		if errors.Is(err, context.Canceled) && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return err
	})
}

// RedirectError reports that a worker must connect to another node, whose address is known.
type RedirectError struct {
	error
	nodeURL  string // base URL of that node
	Location string // URL of the same request on that node
}

func (e *RedirectError) Unwrap() error { return e.error }

// redirectToOwner wraps err in a *RedirectError if err names another node as the owner and that
// node's URL is known. Otherwise it returns err.
func (h *handler) redirectToOwner(r *web.Request, err error) error {
	notOwner, ok := errors.AsType[*subscription.NotOwnerError](err)
	if !ok {
		return err
	}
	owner, ok := h.server.Cluster().State().Node(notOwner.Tag)
	if !ok || owner.URL == "" {
		return err
	}
	return &RedirectError{error: err, nodeURL: owner.URL, Location: strings.TrimSuffix(owner.URL, "/") + r.HTTP.URL.RequestURI()}
}

func readWorkerOptions(r *web.Request) (opts subscription.WorkerOptions, err error) {
	opts = subscription.WorkerOptions{ID: r.Params.Get("workerId"), Protocol: "HTTP", Address: r.HTTP.RemoteAddr}
	strategy := r.Params.Get("strategy")
	for _, known := range []subscription.Strategy{
		subscription.OpenIfFree, subscription.TakeOver, subscription.WaitForFree, subscription.Concurrent,
	} {
		if strings.EqualFold(strategy, string(known)) {
			opts.Strategy = known
		}
	}
	if strategy != "" && opts.Strategy == "" {
		return opts, &web.InvalidError{
			What: "parameter strategy", Value: web.Truncate(strategy), Want: "OpenIfFree, TakeOver, WaitForFree or Concurrent",
		}
	}
	if opts.MaxDocs, err = r.IntParam("maxDocs", 0); err != nil {
		return opts, err
	}
	opts.CloseWhenNoDocsLeft, err = r.BoolParam("closeWhenNoDocsLeft")
	return opts, err
}

// readExplicitAck reads the parameter "ack" of a stream, and reports whether the worker
// acknowledges each batch itself ("explicit"). By default ("sent"), the server acknowledges a batch
// once it has sent it. In nextBatch, the parameter of the same name holds a batch ID instead.
func readExplicitAck(r *web.Request) (bool, error) {
	text := r.Params.Get("ack")
	explicit := strings.EqualFold(text, "explicit")
	if !explicit && text != "" && !strings.EqualFold(text, "sent") {
		return false, &web.InvalidError{What: "parameter ack", Value: text, Want: "sent or explicit"}
	}
	return explicit, nil
}

func subscriptionName(r *web.Request) (string, error) {
	name := r.Params.Get("name")
	if name == "" {
		return "", &web.InvalidError{What: "parameter name", Want: "the name of a subscription"}
	}
	return name, nil
}

func batchIDParam(r *web.Request) (string, error) {
	batch := r.Params.Get("batch")
	if batch == "" {
		return "", &web.InvalidError{What: "parameter batch", Want: "the ID of a batch, from its property Batch"}
	}
	return batch, nil
}

// secondsParam reads a parameter that is an integer number of seconds or a time span. It returns 0
// if the parameter is absent.
func secondsParam(r *web.Request, name string) (time.Duration, error) {
	text := r.Params.Get(name)
	if seconds, err := strconv.ParseUint(text, 10, 63); err == nil {
		return timespan.FromUnits(int64(seconds), time.Second), nil
	}
	span, err := r.TimeSpanParam(name)
	if err != nil {
		return 0, &web.InvalidError{What: "parameter " + name, Value: text, Want: "seconds, or a time span such as 00:00:30"}
	}
	return span, nil
}

// readFailures reads the body of an acknowledgment, which may be empty. It rejects any property
// other than Failed, because a typo would make failed documents count as processed.
func readFailures(r *web.Request) (failed []subscription.Failure, err error) {
	if r.ContentLength == 0 {
		return nil, nil
	}
	err = r.ParseBody(web.DefinitionBody, func(text []byte) error {
		if len(text) == 0 {
			return nil
		}
		body, err := web.ParseObject(text)
		if err != nil {
			return err
		}
		for name, list := range body.Fields() {
			if name != "Failed" {
				return &web.InvalidError{
					What: "a property of the request body", Value: web.Truncate(name), Want: "Failed, or an empty body",
				}
			}
			if list.Kind() != jsondoc.Array && !list.IsNull() {
				return web.FieldError(name, list, "an array of failed documents")
			}
			failed = slices.Grow(failed, list.Len())
			for item := range list.Items() {
				failure, err := readFailure(item)
				if err != nil {
					return fmt.Errorf("entry %d of Failed: %w", len(failed), err)
				}
				failed = append(failed, failure)
			}
		}
		return nil
	})
	return failed, err
}

func readFailure(item jsondoc.Value) (failure subscription.Failure, err error) {
	if item.Kind() != jsondoc.Object {
		return failure, &web.InvalidError{
			What: "it", JSON: web.Truncate(string(item.Raw())), Want: `an object such as {"Id":"orders/1","Error":"out of stock"}`,
		}
	}
	if failure.ID, err = web.StringField(item, "Id"); err != nil {
		return failure, err
	}
	if failure.ID == "" {
		return failure, &web.InvalidError{What: "property Id", Want: "the ID of a document in the batch"}
	}
	if failure.Error, err = web.StringField(item, "Error"); err != nil {
		return failure, err
	}
	retryAfter, err := web.StringField(item, "RetryAfter")
	var ok bool
	if failure.RetryAfter, ok = web.ParseOptionalSpan(retryAfter); !ok {
		return failure, &web.InvalidError{What: "property RetryAfter", Value: web.Truncate(retryAfter), Want: "a time span such as 00:00:30"}
	}
	return failure, err
}
