package api

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// Workers over HTTP. One that keeps a connection is in worker_stream.go.

// nextBatch answers with one batch, after acknowledging the one before.
func (h *handler) nextBatch(r *request) error {
	options, err := r.workerOptions()
	if err != nil {
		return err
	}
	wait, err := r.secondsParam("wait")
	if err != nil {
		return err
	}
	failed, err := r.readFailures()
	if err != nil {
		return err
	}
	last := r.params.get("ack")
	if last == "" && len(failed) > 0 {
		return &invalidError{what: "parameter ack", want: "the ID of the batch whose documents have failed"}
	}
	options.CloseWhenNoDocsLeft = wait == 0
	return h.atOwner(r, func(ctx context.Context, hub *subscription.Hub, name string) error {
		if last != "" {
			if err := hub.Ack(r.http.Context(), name, last, failed); err != nil {
				return err
			}
		}
		if wait > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, min(wait, pollWaitMax))
			defer cancel()
		}
		batch, err := hub.Poll(ctx, name, options)
		if batch == nil {
			r.noContent()
			return err
		}
		return r.wholeBatch(batch)
	})
}

func (r *reply) wholeBatch(batch *subscription.Batch) error {
	r.str(`{"Batch":`)
	r.quote(batch.ID)
	r.str(`,"Items":[`)
	for i := range batch.Items {
		r.comma(i)
		r.body = batch.Items[i].AppendJSON(r.body)
		if err := r.spill(); err != nil {
			return err
		}
	}
	r.body = append(batch.AppendIncludes(append(r.body, ']')), '}')
	return nil
}

// ackBatch answers when the position is saved. A stop waits for it, like for any write.
func (h *handler) ackBatch(r *request) error {
	batch, err := r.batchParam()
	if err != nil {
		return err
	}
	failed, err := r.readFailures()
	if err != nil {
		return err
	}
	r.noContent()
	return h.withHub(r, func(hub *subscription.Hub, name string) error { return hub.Ack(r.http.Context(), name, batch, failed) })
}

func (h *handler) extendBatch(r *request) error {
	batch, err := r.batchParam()
	if err != nil {
		return err
	}
	by, err := r.secondsParam("by")
	if err != nil {
		return err
	}
	r.noContent()
	return h.withHub(r, func(hub *subscription.Hub, name string) error { return hub.Extend(name, batch, by) })
}

// withHub calls do for the subscription that the request names, and sends the caller on if another node serves it.
func (h *handler) withHub(r *request, do func(hub *subscription.Hub, name string) error) error {
	name, err := r.subscriptionName()
	if err != nil {
		return err
	}
	hub, err := h.server.Subscriptions(r.http.Context(), r.dbName)
	if err == nil {
		err = do(hub, name)
	}
	return h.withOwner(r, err)
}

// atOwner is withHub for what may wait for long: its context also ends when the server begins to stop, with a *subscription.ClosedError as the cause.
func (h *handler) atOwner(r *request, do func(ctx context.Context, hub *subscription.Hub, name string) error) error {
	return h.withHub(r, func(hub *subscription.Hub, name string) error {
		ctx, cancel := context.WithCancelCause(r.http.Context())
		defer cancel(nil)
		go func() {
			select {
			case <-h.server.Stopping():
				cancel(&subscription.ClosedError{Name: name, Reason: "the server is stopping", CanReconnect: true})
			case <-ctx.Done():
			}
		}()
		err := do(ctx, hub, name)
		if errors.Is(err, context.Canceled) && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return err
	})
}

// otherOwnerError reports a request of a worker that belongs to a node whose address is known.
type otherOwnerError struct {
	error
	node     string // its URL
	location string // of the same request there
}

func (e *otherOwnerError) Unwrap() error { return e.error }

// withOwner adds the owner's address to an error that names the owner.
func (h *handler) withOwner(r *request, err error) error {
	elsewhere, ok := errors.AsType[*subscription.ElsewhereError](err)
	if !ok {
		return err
	}
	owner, ok := h.server.Cluster().State().Node(elsewhere.Tag)
	if !ok || owner.URL == "" {
		return err
	}
	return &otherOwnerError{error: err, node: owner.URL, location: strings.TrimSuffix(owner.URL, "/") + r.http.URL.RequestURI()}
}

func (r *request) workerOptions() (o subscription.WorkerOptions, err error) {
	o = subscription.WorkerOptions{ID: r.params.get("workerId"), Protocol: "HTTP", Address: r.http.RemoteAddr}
	strategy := r.params.get("strategy")
	for _, known := range []subscription.Strategy{subscription.OpenIfFree, subscription.TakeOver, subscription.WaitForFree, subscription.Concurrent} {
		if strings.EqualFold(strategy, string(known)) {
			o.Strategy = known
		}
	}
	if strategy != "" && o.Strategy == "" {
		return o, &invalidError{what: "parameter strategy", value: clip(strategy), want: "OpenIfFree, TakeOver, WaitForFree or Concurrent"}
	}
	if o.MaxDocs, err = r.intParam("maxDocs", 0); err != nil {
		return o, err
	}
	o.CloseWhenNoDocsLeft, err = r.boolParam("closeWhenNoDocsLeft")
	return o, err
}

func (r *request) acksExplicitly() (bool, error) {
	text := r.params.get("ack")
	explicit := strings.EqualFold(text, "explicit")
	if !explicit && text != "" && !strings.EqualFold(text, "sent") {
		return false, &invalidError{what: "parameter ack", value: text, want: "sent or explicit"}
	}
	return explicit, nil
}

func (r *request) subscriptionName() (string, error) {
	name := r.params.get("name")
	if name == "" {
		return "", &invalidError{what: "parameter name", want: "the name of a subscription"}
	}
	return name, nil
}

func (r *request) batchParam() (string, error) {
	batch := r.params.get("batch")
	if batch == "" {
		return "", &invalidError{what: "parameter batch", want: "the ID of a batch, as its member Batch has it"}
	}
	return batch, nil
}

// secondsParam reads whole seconds or a time span; 0 when it is absent.
func (r *request) secondsParam(name string) (time.Duration, error) {
	text := r.params.get(name)
	if seconds, err := strconv.ParseUint(text, 10, 63); err == nil {
		return timespan.Of(int64(seconds), time.Second), nil
	}
	span, err := r.timeSpanParam(name)
	if err != nil {
		return 0, &invalidError{what: "parameter " + name, value: text, want: "seconds, or a time span such as 00:00:30"}
	}
	return span, nil
}

// readFailures reads the body of an acknowledgement, which may be empty. Any other member than Failed is refused: with a typo, failed documents would count as handled.
func (r *request) readFailures() (failed []subscription.Failure, err error) {
	if r.length == 0 {
		return nil, nil
	}
	err = r.parseBody(func(text []byte) error {
		if len(text) == 0 {
			return nil
		}
		body, err := parseObject(text)
		if err != nil {
			return err
		}
		for name, list := range body.Fields() {
			if name != "Failed" {
				return &invalidError{what: "a property of the request body", value: clip(name), want: "Failed, or an empty body"}
			}
			if list.Kind() != jsondoc.Array && !list.IsNull() {
				return memberError(name, list, "an array of failed documents")
			}
			for item := range list.Items() {
				one, err := readFailure(item)
				if err != nil {
					return fmt.Errorf("entry %d of Failed: %w", len(failed), err)
				}
				failed = append(failed, one)
			}
		}
		return nil
	})
	return failed, err
}

func readFailure(item jsondoc.Value) (f subscription.Failure, err error) {
	if item.Kind() != jsondoc.Object {
		return f, &invalidError{what: "it", json: clip(string(item.Raw())), want: `an object such as {"Id":"orders/1","Error":"out of stock"}`}
	}
	if f.ID, err = stringMember(item, "Id"); err != nil {
		return f, err
	}
	if f.ID == "" {
		return f, &invalidError{what: "property Id", want: "the ID of a document in the batch"}
	}
	if f.Error, err = stringMember(item, "Error"); err != nil {
		return f, err
	}
	after, err := stringMember(item, "RetryAfter")
	var ok bool
	if f.RetryAfter, ok = parseOptionalSpan(after); !ok {
		return f, &invalidError{what: "property RetryAfter", value: clip(after), want: "a time span such as 00:00:30"}
	}
	return f, err
}
