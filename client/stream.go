package client

import (
	"context"
	"encoding/json"
	"errors"
	"iter"
	"math"
	"net/http"
	"net/url"
	"strconv"

	"github.com/rookerydb/rookery/client/internal/jsonstream"
)

// Stream is like [Query] but is meant for large results. It decodes the results one at a time as
// they arrive, and the session neither tracks nor retains them. Breaking out of the loop cancels
// the request.
//
// The results come from a single node. If that node fails partway through, the iteration ends with
// an error.
func Stream[T any](ctx context.Context, s *Session, rql string, options ...QueryOption) iter.Seq2[*T, error] {
	return func(yield func(*T, error) bool) {
		if s.snapshot != nil {
			yield(nil, &UsageError{"Stream in a SnapshotSession", "use Query, or StreamStartingWith: a save checks what was read"})
			return
		}
		settings := s.querySettings(ctx, rql, options)
		c, err := queryCall(settings)
		if err != nil {
			yield(nil, err)
			return
		}
		if resp := stream(ctx, s, c, yield); resp != nil {
			if _, err := settings.storeStats(resp.url, resp.body); err != nil {
				yield(nil, err)
			}
		}
	}
}

// A PrefixQuery selects documents by ID for [LoadStartingWith] and [StreamStartingWith]. Prefix is
// required.
type PrefixQuery struct {
	Prefix string // case-insensitive ID prefix
	// Matches restricts the rest of the ID to a pattern, with * and ? as wildcards and | between
	// alternatives. If it is empty, all IDs match.
	Matches    string
	Exclude    string // pattern, as in Matches, for the IDs to omit
	StartAfter string // return only IDs that sort after this one
	Start      int    // number of documents to skip
	PageSize   int    // maximum number of documents; 0 means no limit
	Untracked  bool   // the session does not track the results
}

// LoadStartingWith returns an iterator over the documents that q selects, ordered by ID. It fetches
// all of them in one request. For large results, use [StreamStartingWith].
func LoadStartingWith[T any](ctx context.Context, s *Session, q PrefixQuery) iter.Seq2[*T, error] {
	return func(yield func(*T, error) bool) {
		results, err := s.fetchByPrefix(ctx, q)
		if err != nil {
			yield(nil, err)
			return
		}
		for _, d := range results {
			doc, err := resultValue[T](s, d, q.Untracked || s.options.Untracked)
			if err == nil && doc == nil {
				continue // marked for deletion in this session
			}
			if !yield(doc, err) || err != nil {
				return
			}
		}
	}
}

// StreamStartingWith is like [LoadStartingWith] but decodes the documents one at a time as they
// arrive, and does not track them.
func StreamStartingWith[T any](ctx context.Context, s *Session, q PrefixQuery) iter.Seq2[*T, error] {
	return func(yield func(*T, error) bool) {
		c, err := q.call()
		if err != nil {
			yield(nil, err)
			return
		}
		s.recordPrefix(q.Prefix)
		stream(ctx, s, c, yield)
	}
}

func (s *Session) fetchByPrefix(ctx context.Context, q PrefixQuery) ([]*rawDocument, error) {
	c, err := q.call()
	if err != nil {
		return nil, err
	}
	if err := s.countRequest(); err != nil {
		return nil, err
	}
	c.cacheable = true
	resp, err := s.read(ctx, c)
	if err != nil {
		return nil, err
	}
	s.recordPrefix(q.Prefix)
	results, _, err := parseResults(resp)
	for _, d := range results {
		if d == nil {
			return nil, &AnswerError{resp.url, errors.New("a result is null")}
		}
	}
	return results, err
}

// call returns the request for the documents that q selects.
func (q PrefixQuery) call() (*call, error) {
	if q.Prefix == "" || q.Start < 0 || q.PageSize < 0 {
		return nil, &UsageError{"PrefixQuery", "Prefix must not be empty, and Start and PageSize must not be negative"}
	}
	size := q.PageSize
	if size == 0 {
		size = math.MaxInt32
	}
	v := url.Values{"startsWith": {q.Prefix}, "pageSize": {strconv.Itoa(size)}}
	for name, value := range map[string]string{"matches": q.Matches, "exclude": q.Exclude, "startAfter": q.StartAfter} {
		if value != "" {
			v.Set(name, value)
		}
	}
	if q.Start > 0 {
		v.Set("start", strconv.Itoa(q.Start))
	}
	return &call{method: http.MethodGet, path: "/docs", query: v, effect: readOnly}, nil
}

// stream sends c and yields the documents of the response as they arrive. It returns the response,
// or nil if the iteration has ended early.
func stream[T any](ctx context.Context, s *Session, c *call, yield func(*T, error) bool) *response {
	if err := s.countRequest(); err != nil {
		yield(nil, err)
		return nil
	}
	c.stream, c.cacheable = true, false
	resp, err := s.read(ctx, c)
	if err != nil {
		yield(nil, err)
		return nil
	}
	defer func() { _ = resp.stream.Close() }()
	if !resp.found() {
		yield(nil, &IndexMissingError{&ServerError{Status: resp.status, Message: "the query names an index that does not exist", URL: resp.url}})
		return nil
	}
	for d, err := range streamArray(resp, "Results", parseDocument) {
		if err != nil {
			yield(nil, err)
			return nil
		}
		doc, err := decode[T](s, &d)
		if !yield(doc, err) || err != nil {
			return nil
		}
	}
	return resp
}

// streamArray yields the parsed elements of the array in the named property of a streamed response.
// It reads the rest of the response too, in order to detect truncation, and leaves the other
// properties in resp.body.
func streamArray[T any](resp *response, property string, parse func(json.RawMessage) (T, error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var err error
		resp.body, err = jsonstream.ForEachInProperty(resp.stream, property, func(text json.RawMessage) error {
			item, err := parse(text)
			if err == nil && !yield(item, nil) {
				err = errStopped
			}
			return err
		})
		if err != nil && !errors.Is(err, errStopped) {
			var none T
			yield(none, &AnswerError{resp.url, err})
		}
	}
}

// errStopped signals that the caller has stopped the iteration.
var errStopped = errors.New("stopped")
