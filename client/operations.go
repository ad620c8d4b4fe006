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

// Operation is work that a node goes on with after the request that began it has its answer.
type Operation struct {
	store *Store
	node  string // its address: others do not know the operation
	id    int64

	serverWide bool // it does not belong to the store's database
}

// OperationState is how far an operation is.
type OperationState struct {
	Status   string          // InProgress, Completed, Canceled or Faulted
	Progress json.RawMessage // what the operation tells of its progress; its kind says what that is
	Result   json.RawMessage // when it is Completed
}

// States yields how far the operation is, now and whenever that has changed, until it ends. A last state that is Completed is no error; others are, such as
// *KilledError. Leaving the loop does not end the operation.
func (o *Operation) States(ctx context.Context) iter.Seq2[OperationState, error] {
	return func(yield func(OperationState, error) bool) {
		var last []byte
		for wait := operationAskFirst; ; wait = min(2*wait, operationAskLast) {
			state, text, err := o.state(ctx)
			changed := !bytes.Equal(text, last)
			last = text
			if (changed || err != nil) && !yield(state, err) || err != nil || state.Status != "InProgress" {
				return
			}
			if err := sleep(ctx, wait); err != nil {
				yield(state, err)
				return
			}
		}
	}
}

// Wait waits until the operation has ended, and returns its result.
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

// Kill asks the operation to end. It may still complete before it notices.
func (o *Operation) Kill(ctx context.Context) error {
	path := "/operations/kill"
	if o.serverWide {
		path = "/admin" + path
	}
	_, err := o.store.do(ctx, o.call(http.MethodPost, path, repeatable))
	return err
}

func (o *Operation) call(method, path string, e effect) *call {
	return &call{method: method, path: path, query: url.Values{"id": {strconv.FormatInt(o.id, 10)}}, effect: e, serverWide: o.serverWide, node: o.node}
}

// state asks once; text is the whole answer.
func (o *Operation) state(ctx context.Context) (state OperationState, text []byte, err error) {
	a, err := o.store.do(ctx, o.call(http.MethodGet, "/operations/state", reads))
	if err != nil {
		return state, nil, err
	}
	if err := json.Unmarshal(a.body, &state); err != nil {
		return state, nil, &AnswerError{a.url, err}
	}
	switch state.Status {
	case "Canceled":
		return state, a.body, &KilledError{&ServerError{Message: "the operation was ended from outside", URL: a.url}}
	case "Faulted":
		var failed struct{ StatusCode int }
		_ = json.Unmarshal(state.Result, &failed) // serverError reads the rest, and takes what is there
		return state, a.body, serverError(failed.StatusCode, nil, state.Result, a.url, "")
	}
	return state, a.body, nil
}

// Compact begins to rewrite the files of a database on one node, so that they hold nothing but what is live. Meanwhile the database does not serve there.
func (s *Store) Compact(ctx context.Context, database string) (*Operation, error) {
	body := mustJSON(struct {
		DatabaseName string
		Documents    bool
		Indexes      []string
	}{database, true, []string{}})
	return s.begin(ctx, &call{method: http.MethodPost, path: "/admin/compact", body: body, serverWide: true})
}

// begin sends a request that starts an operation.
func (s *Store) begin(ctx context.Context, c *call) (*Operation, error) {
	c.effect = once
	var begun struct{ OperationID int64 }
	node, err := s.decode(ctx, c, &begun)
	if err != nil {
		return nil, err
	}
	return &Operation{store: s, node: node, id: begun.OperationID, serverWide: c.serverWide}, nil
}

// decode sends c, decodes the response, and returns the address of the node that gave it. What is not found is an error.
func (s *Store) decode(ctx context.Context, c *call, into any) (node string, err error) {
	a, err := s.do(ctx, c)
	switch {
	case err != nil:
		return "", err
	case !a.found():
		return "", serverError(a.status, a.header, a.body, a.url, "")
	}
	if err := json.Unmarshal(a.body, into); err != nil {
		return "", &AnswerError{a.url, err}
	}
	return a.node, nil
}
