package client

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
)

// A LazyBatch collects loads and queries and sends them in a single request. Create one with
// [Session.Lazily], add to it with [LazyLoad] and [LazyQuery], and then call [LazyBatch.Send].
type LazyBatch struct {
	session *Session
	pending []*lazyCall
}

// A lazyCall is one request of a LazyBatch, with the function that handles its response.
type lazyCall struct {
	request *call                 // nil if the session already has all the documents
	handle  func(*response) error // called with nil if request is nil
	done    bool
	err     error
}

// A Lazy is a result that becomes available when its [LazyBatch] has been sent.
type Lazy[T any] struct {
	entry *lazyCall
	value T
}

// Value returns the result. It returns a [*UsageError] if it is called before [LazyBatch.Send].
func (l *Lazy[T]) Value() (T, error) {
	if !l.entry.done {
		return l.value, &UsageError{"a lazy value", "Send its batch first"}
	}
	return l.value, l.entry.err
}

// Lazily returns a new, empty [LazyBatch] for the session.
func (s *Session) Lazily() *LazyBatch { return &LazyBatch{session: s} }

// LazyLoad adds a load to b. Its result is the map that [LoadMany] would return.
func LazyLoad[T any](b *LazyBatch, ids []string, options ...LoadOption) *Lazy[map[string]*T] {
	s := b.session
	settings := s.loadSettings(options)
	l := &Lazy[map[string]*T]{entry: &lazyCall{}}
	b.pending = append(b.pending, l.entry)
	toFetch := s.idsToFetch(ids)
	if settings.untracked {
		toFetch = distinct(ids)
	}
	if len(toFetch) > 0 {
		l.entry.request = s.loadCall(toFetch, settings.include)
	}
	l.entry.handle = func(resp *response) error {
		fetched := fetchResult{}
		if resp != nil {
			var err error
			if fetched, err = s.parseLoad(toFetch, resp); err != nil {
				return err
			}
		}
		var err error
		l.value, err = loadResult[T](s, ids, fetched, settings)
		return err
	}
	return l
}

// LazyQuery adds a query to b. Its result holds the values that [Query] would yield.
func LazyQuery[T any](b *LazyBatch, rql string, options ...QueryOption) *Lazy[[]*T] {
	s := b.session
	settings := s.querySettings(context.Background(), rql, options)
	l := &Lazy[[]*T]{}
	c, err := queryCall(settings)
	l.entry = &lazyCall{request: c, err: err, done: err != nil, handle: func(resp *response) error {
		results, err := s.parseQueryResponse(settings, resp)
		if err != nil {
			return err
		}
		for _, d := range results {
			doc, err := resultValue[T](s, d, settings.untracked)
			if err != nil {
				return err
			}
			if doc != nil {
				l.value = append(l.value, doc)
			}
		}
		return nil
	}}
	if err == nil {
		b.pending = append(b.pending, l.entry)
	}
	return l
}

// lazyRequest is one entry in the body of POST /multi_get.
type lazyRequest struct {
	URL     string `json:"Url"`
	Query   string
	Method  string
	Headers map[string]string
	Content json.RawMessage `json:",omitempty"`
}

// Send sends all loads and queries added since the last call in a single request.
//
// Send returns an error only if the request as a whole fails; it may then be called again. The
// errors of individual loads and queries are returned by their [Lazy.Value] methods.
func (b *LazyBatch) Send(ctx context.Context) error {
	var sent []*lazyCall
	for _, l := range b.pending {
		if l.request != nil {
			sent = append(sent, l)
		}
	}
	responses, err := b.session.multiGet(ctx, sent)
	if err != nil {
		return err
	}
	for i, l := range sent {
		l.finish(responses[i])
	}
	for _, l := range b.pending {
		if !l.done {
			l.done, l.err = true, l.handle(nil) // no request was needed
		}
	}
	b.pending = nil
	return nil
}

// lazyResponse is one entry in the response to POST /multi_get.
type lazyResponse struct {
	Result     json.RawMessage
	StatusCode int
	url        string
}

func (l *lazyCall) finish(resp lazyResponse) {
	l.done = true
	if resp.StatusCode >= 400 && (resp.StatusCode != http.StatusNotFound || hasErrorClass(resp.Result)) {
		l.err = serverError(resp.StatusCode, nil, resp.Result, resp.url, "")
		return
	}
	l.err = l.handle(&response{status: resp.StatusCode, body: resp.Result, url: resp.url})
}

// multiGet sends calls in a single request. It sends nothing if calls is empty.
func (s *Session) multiGet(ctx context.Context, calls []*lazyCall) ([]lazyResponse, error) {
	if len(calls) == 0 {
		return nil, nil
	}
	if len(calls) > lazyRequestsMax {
		return nil, &UsageError{fmt.Sprintf("a batch of %d", len(calls)), fmt.Sprintf("send %d at most", lazyRequestsMax)}
	}
	if err := s.countRequest(); err != nil {
		return nil, err
	}
	requests := make([]lazyRequest, len(calls))
	for i, l := range calls {
		requests[i] = lazyRequest{
			URL:   "/databases/" + s.store.config.Database + l.request.path,
			Query: "?" + l.request.query.Encode(), Method: l.request.method, Headers: map[string]string{}, Content: l.request.body,
		}
	}
	body, err := json.Marshal(struct{ Requests []lazyRequest }{requests})
	if err != nil {
		return nil, &UsageError{"a lazy request", err.Error()}
	}
	resp, err := s.read(ctx, &call{method: http.MethodPost, path: "/multi_get", body: body, effect: readOnly})
	if err != nil {
		return nil, err
	}
	return parseMultiGet(resp, len(calls))
}

func parseMultiGet(resp *response, count int) ([]lazyResponse, error) {
	var body struct{ Results []lazyResponse }
	if err := json.NewDecoder(bytes.NewReader(resp.body)).Decode(&body); err != nil {
		return nil, &AnswerError{resp.url, err}
	}
	if len(body.Results) != count {
		return nil, &AnswerError{resp.url, fmt.Errorf("%d results for %d requests", len(body.Results), count)}
	}
	for i := range body.Results {
		body.Results[i].url = resp.url
	}
	return body.Results, nil
}
