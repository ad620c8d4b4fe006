package client

import (
	"bytes"
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
	"strconv"
)

// An Operation is a long-running job, such as a backup or a compaction. It continues to run on a
// node after the request that started it has returned.
type Operation struct {
	store *Store
	node  string // URL of the node that runs it; no other node knows the operation
	id    int64

	serverWide bool // the operation does not belong to the store's database
}

// OperationState describes the progress or the outcome of an [Operation].
type OperationState struct {
	Status   string          // "InProgress", "Completed", "Canceled" or "Faulted"
	Progress json.RawMessage // format depends on the kind of operation
	Result   json.RawMessage // the result if Status is "Completed", or the error if it is "Faulted"
}

// States returns an iterator that yields the current state of the operation, and then each new
// state until the operation ends. If the operation does not complete successfully, its final state
// is yielded together with an error, such as a [*KilledError].
//
// Breaking out of the loop does not cancel the operation.
func (o *Operation) States(ctx context.Context) iter.Seq2[OperationState, error] {
	return func(yield func(OperationState, error) bool) {
		var last []byte
		for interval := operationPollMin; ; interval = min(2*interval, operationPollMax) {
			state, text, err := o.state(ctx)
			changed := !bytes.Equal(text, last)
			last = text
			if (changed || err != nil) && !yield(state, err) || err != nil || state.Status != "InProgress" {
				return
			}
			if err := sleep(ctx, interval); err != nil {
				yield(state, err)
				return
			}
		}
	}
}

// Wait blocks until the operation has ended or ctx is done, and returns the result of the
// operation.
func (o *Operation) Wait(ctx context.Context) (json.RawMessage, error) {
	var last OperationState
	for state, err := range o.States(ctx) {
		if err != nil {
			return nil, err
		}
		last = state
	}
	return last.Result, nil
}

// Kill requests the cancellation of the operation. The operation may still complete before it
// notices the request.
func (o *Operation) Kill(ctx context.Context) error {
	path := "/operations/kill"
	if o.serverWide {
		path = "/admin" + path
	}
	_, err := o.store.do(ctx, o.call(http.MethodPost, path, idempotent))
	return err
}

func (o *Operation) call(method, path string, e effect) *call {
	return &call{
		method: method, path: path, query: url.Values{"id": {strconv.FormatInt(o.id, 10)}}, effect: e,
		serverWide: o.serverWide, node: o.node,
	}
}

// state fetches the current state. text is the whole response body.
func (o *Operation) state(ctx context.Context) (state OperationState, text []byte, err error) {
	resp, err := o.store.do(ctx, o.call(http.MethodGet, "/operations/state", readOnly))
	if err != nil {
		return state, nil, err
	}
	if err := json.Unmarshal(resp.body, &state); err != nil {
		return state, nil, &AnswerError{resp.url, err}
	}
	switch state.Status {
	case "Canceled":
		return state, resp.body, &KilledError{&ServerError{Message: "the operation was canceled", URL: resp.url}}
	case "Faulted":
		var failed struct{ StatusCode int }
		_ = json.Unmarshal(state.Result, &failed) // best effort; serverError parses the rest
		return state, resp.body, serverError(failed.StatusCode, nil, state.Result, resp.url, "")
	}
	return state, resp.body, nil
}

// Compact starts compacting the named database on one node, which rewrites its files so that they
// contain only live data. The database is unavailable on that node until the operation ends.
func (s *Store) Compact(ctx context.Context, database string) (*Operation, error) {
	body := mustJSON(struct {
		DatabaseName string
		Documents    bool
		Indexes      []string
	}{database, true, []string{}})
	return s.startOperation(ctx, &call{method: http.MethodPost, path: "/admin/compact", body: body, serverWide: true})
}

// startOperation sends a request that starts an operation.
func (s *Store) startOperation(ctx context.Context, c *call) (*Operation, error) {
	c.effect = nonIdempotent
	var started struct{ OperationID int64 }
	node, err := s.doJSON(ctx, c, &started)
	if err != nil {
		return nil, err
	}
	return &Operation{store: s, node: node, id: started.OperationID, serverWide: c.serverWide}, nil
}

// doJSON sends c, decodes the response into dst, and returns the URL of the node that responded. It
// treats status 404 as an error.
func (s *Store) doJSON(ctx context.Context, c *call, dst any) (node string, err error) {
	resp, err := s.do(ctx, c)
	switch {
	case err != nil:
		return "", err
	case !resp.found():
		return "", serverError(resp.status, resp.header, resp.body, resp.url, "")
	}
	if err := json.Unmarshal(resp.body, dst); err != nil {
		return "", &AnswerError{resp.url, err}
	}
	return resp.node, nil
}
