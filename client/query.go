package client

import (
	"context"
	"encoding/json"
	"errors"
	"iter"
	"net/http"
	"slices"
	"strconv"
	"time"
)

// A QueryOption configures a query.
type QueryOption interface{ applyQuery(*querySettings) }

type querySettings struct {
	body        queryBody
	untracked   bool
	failIfStale bool
	stats       *QueryStats
	warnings    *[]string
}

// queryBody is the request body of POST /queries.
type queryBody struct {
	Query                         string
	QueryParameters               map[string]any `json:",omitempty"`
	Start                         int            `json:",omitempty"`
	PageSize                      *int           `json:",omitempty"`
	WaitForNonStaleResults        bool           `json:",omitempty"`
	WaitForNonStaleResultsTimeout int64          `json:",omitempty"` // milliseconds
}

type queryOptionFunc func(*querySettings)

func (f queryOptionFunc) applyQuery(s *querySettings) { f(s) }

// A Parameter is a named value for a query or a patch. It is both a [QueryOption] and a
// [PatchOption].
type Parameter struct {
	name  string
	value any
}

// Param returns an option that sets the parameter $name of a query, or args.name of a patch, to the
// JSON encoding of value. Always pass values as parameters; never format them into the text of a
// query or script.
func Param(name string, value any) Parameter { return Parameter{name, value} }

func (p Parameter) applyQuery(s *querySettings) {
	if s.body.QueryParameters == nil {
		s.body.QueryParameters = map[string]any{}
	}
	s.body.QueryParameters[p.name] = p.value
}

func (p Parameter) applyPatch(dst *patch) { dst.Patch.Values[p.name] = p.value }

// Page returns an option that skips the first start results and returns at most size of the rest. A
// limit clause in the query applies as well.
func Page(start, size int) QueryOption {
	return queryOptionFunc(func(s *querySettings) { s.body.Start, s.body.PageSize = start, &size })
}

// WaitForNonStale returns an option that makes the server wait, for at most timeout, until the
// index has processed all earlier writes. If the results are still stale after that time, the query
// returns a [*StaleError].
func WaitForNonStale(timeout time.Duration) QueryOption {
	return queryOptionFunc(func(s *querySettings) {
		s.body.waitForIndex(max(timeout, time.Millisecond))
		s.failIfStale = true
	})
}

// AllowStale returns an option that makes a query use the index immediately, even if the index has
// not processed the session's own writes yet.
func AllowStale() QueryOption {
	return queryOptionFunc(func(s *querySettings) {
		s.body.waitForIndex(0)
		s.failIfStale = false
	})
}

// waitForIndex sets how long the server waits for a stale index. Zero means that it does not wait.
func (b *queryBody) waitForIndex(timeout time.Duration) {
	b.WaitForNonStaleResults = timeout > 0
	b.WaitForNonStaleResultsTimeout = timeout.Milliseconds()
}

// QueryStats holds information about the execution of a query. See [Statistics]. SkippedResults is
// the number of matches within the page that produced no result.
type QueryStats struct {
	TotalResults   int64 // number of results before paging
	SkippedResults int64
	IndexName      string
	IsStale        bool
	DurationInMs   int64
	NodeTag        string

	hints *[]QueryHint // a pointer, so that QueryStats is comparable
}

// A QueryHint reports a part of a query that is probably a mistake, such as a misspelled field. The
// query still succeeds, unless the database's setting Query.FailOnHints names the kind.
type QueryHint struct {
	Kind       string // such as "UnknownField" or "OpenRange"; see docs/reference/query-hints.md
	Name       string // the collection, field or index that the hint is about
	Suggestion string // the most similar existing name; empty if none is similar
	Message    string
	// Query is the whole query as it was probably meant, or empty if that is not known. It takes the
	// same parameters.
	Query string
}

// Hints returns a hint for each probable mistake in the query. It usually returns nil.
func (s QueryStats) Hints() []QueryHint {
	if s.hints == nil {
		return nil
	}
	return *s.hints
}

// Warnings returns an option that stores the node's warnings about the query in *dst. For example,
// a node that is cut off from its cluster warns that it had to scan the documents.
func Warnings(dst *[]string) QueryOption {
	return queryOptionFunc(func(s *querySettings) { s.warnings = dst })
}

// Statistics returns an option that stores the statistics of the query in *dst before the first
// result is yielded. [Stream] stores them after the last result.
func Statistics(dst *QueryStats) QueryOption {
	return queryOptionFunc(func(s *querySettings) { s.stats = dst })
}

// A StaleError reports that the index was still stale when the timeout of [WaitForNonStale]
// expired.
type StaleError struct {
	Index  string
	Waited time.Duration
}

func (e *StaleError) Error() string {
	return "index " + strconv.Quote(e.Index) + " is stale after " + e.Waited.String()
}

// Query returns an iterator over the results of an RQL query:
//
//	users := client.Query[User](ctx, s, "from Users where id() = $id", client.Param("id", id))
//	for user, err := range users {
//		...
//	}
//
// The query runs each time the iterator is used. All results come from one snapshot and are fetched
// in one request; use [Stream] for large results. The session tracks the documents, but not
// projections. The iteration ends after the first error.
//
// Indexes are updated in the background, so a query can miss recent writes of other sessions; see
// [WaitForNonStale]. Once the session has saved something, its queries wait up to five seconds for
// the index to process that. If the index needs longer, they return stale results, and
// [QueryStats.IsStale] is true.
func Query[T any](ctx context.Context, s *Session, rql string, options ...QueryOption) iter.Seq2[*T, error] {
	return func(yield func(*T, error) bool) {
		settings := s.querySettings(ctx, rql, options)
		results, err := s.query(ctx, settings)
		if err != nil {
			yield(nil, err)
			return
		}
		for _, d := range results {
			doc, err := resultValue[T](s, d, settings.untracked)
			if err == nil && doc == nil {
				continue // marked for deletion in this session
			}
			if !yield(doc, err) || err != nil {
				return
			}
		}
	}
}

// resultValue returns the Go value for one query result. It returns the tracked value if there is
// one, and nil if that is marked for deletion.
func resultValue[T any](s *Session, d *rawDocument, untracked bool) (*T, error) {
	if untracked || d.projection || d.id == "" {
		return decode[T](s, d)
	}
	if e, ok := s.byID[idKey(d.id)]; ok {
		return trackedValue[T](e)
	}
	return decodeAndTrack[T](s, d)
}

func (s *Session) querySettings(ctx context.Context, rql string, options []QueryOption) querySettings {
	settings := querySettings{body: queryBody{Query: rql}, untracked: s.options.Untracked}
	if s.hasWritten || s.options.After != "" {
		settings.body.waitForIndex(ownWritesWait(ctx))
	}
	for _, o := range options {
		o.applyQuery(&settings)
	}
	return settings
}

// ownWritesWait returns how long a query waits for the index to process the session's writes. It
// uses at most half of the time that ctx has left, so that a slow index cannot fail the query.
func ownWritesWait(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		// Halving yields few distinct values, which keeps the cache key of the request stable.
		wait := ownWritesWaitMax
		for wait > time.Millisecond && wait > time.Until(deadline)/2 {
			wait /= 2
		}
		return max(wait, time.Millisecond)
	}
	return ownWritesWaitMax
}

// query sends a query and returns its undecoded results.
func (s *Session) query(ctx context.Context, settings querySettings) ([]*rawDocument, error) {
	if err := s.countRequest(); err != nil {
		return nil, err
	}
	c, err := queryCall(settings)
	if err != nil {
		return nil, err
	}
	resp, err := s.read(ctx, c)
	if err != nil {
		return nil, err
	}
	return s.parseQueryResponse(settings, resp)
}

// queryCall returns the request for a query. It is read-only although its method is POST.
func queryCall(settings querySettings) (*call, error) {
	body, err := json.Marshal(settings.body)
	if err != nil {
		return nil, &UsageError{"a parameter of the query", err.Error()}
	}
	return &call{method: http.MethodPost, path: "/queries", body: body, effect: readOnly, cacheable: true, rql: settings.body.Query}, nil
}

// storeStats parses the statistics and warnings in the response to a query, and stores them in the
// variables passed to Statistics and Warnings.
func (q *querySettings) storeStats(url string, body []byte) (QueryStats, error) {
	var parsed struct {
		QueryStats
		Warnings []string
		Hints    *[]QueryHint
	}
	if err := json.Unmarshal(body, &parsed); err != nil {
		return QueryStats{}, &AnswerError{url, err}
	}
	parsed.hints = parsed.Hints
	if q.stats != nil {
		*q.stats = parsed.QueryStats
	}
	if q.warnings != nil {
		*q.warnings = parsed.Warnings
	}
	return parsed.QueryStats, nil
}

// parseQueryResponse parses the response to queryCall. It fills in the statistics and warnings,
// updates the read set, and caches the included documents in the session.
func (s *Session) parseQueryResponse(settings querySettings, resp *response) ([]*rawDocument, error) {
	if !resp.found() {
		return nil, &IndexMissingError{&ServerError{Status: resp.status, Message: "the query names an index that does not exist", URL: resp.url}}
	}
	stats, err := settings.storeStats(resp.url, resp.body)
	if err != nil {
		return nil, err
	}
	if wait := settings.body.WaitForNonStaleResultsTimeout; settings.failIfStale && stats.IsStale {
		return nil, &StaleError{Index: stats.IndexName, Waited: time.Duration(wait) * time.Millisecond}
	}
	results, includes, err := parseResults(resp)
	if err != nil {
		return nil, err
	}
	for _, d := range results {
		if d == nil {
			return nil, &AnswerError{resp.url, errors.New("a result is null")}
		}
	}
	if err := s.recordQuery(settings.body.Query, stats.IndexName); err != nil {
		return nil, err
	}
	s.recordReads(results)
	s.recordReads(includes)
	if !settings.untracked {
		s.cacheIncludes(includes)
	}
	return results, nil
}

// All collects the values of an iterator, such as one returned by [Query] or [Stream], into a
// slice. If the iterator yields an error, All returns it together with the preceding values.
func All[T any](results iter.Seq2[T, error]) ([]T, error) {
	var all []T
	for item, err := range results {
		if err != nil {
			return all, err
		}
		all = append(all, item)
	}
	return all, nil
}

// First returns the first value of an iterator. If the iterator is empty, ok is false.
//
// Pass Page(0, 1) to the query so that the server sends only that result.
func First[T any](results iter.Seq2[*T, error]) (doc *T, ok bool, err error) {
	for doc, err := range results {
		return doc, err == nil, err
	}
	return nil, false, nil
}

// Count returns the number of results of a query, without fetching them.
func Count(ctx context.Context, s *Session, rql string, options ...QueryOption) (int64, error) {
	var stats QueryStats
	settings := s.querySettings(ctx, rql, append(slices.Clip(options), Page(0, 0), Statistics(&stats)))
	_, err := s.query(ctx, settings)
	return stats.TotalResults, err
}
