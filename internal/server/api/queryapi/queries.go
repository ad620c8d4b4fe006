package queryapi

import (
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/running"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// postQuery runs the query in the body.
func (h *handler) postQuery(r *web.Request) error {
	req, err := ReadQueryFromBody(r)
	if err != nil {
		return err
	}
	return h.runQuery(r, req)
}

// ReadQueryFromBody reads the query of a POST request.
func ReadQueryFromBody(r *web.Request) (req executor.Request, err error) {
	body, err := r.ReadObject()
	if err != nil {
		return req, err
	}
	req, err = readQuery(body)
	r.DiscardBody(len(body.Raw()))
	r.ReleaseExpected()
	return req, err
}

// readQuery reads the query text, its parameters and its options from a request body.
func readQuery(body jsondoc.Value) (req executor.Request, err error) {
	text, err := web.StringField(body, "Query")
	if err != nil {
		return req, err
	}
	if req = executor.NewRequest(text, nil); text == "" {
		return req, &web.InvalidError{What: "property Query of the body", Want: "a query text"}
	}
	if v, ok := body.Field("QueryParameters"); ok && v.Kind() != jsondoc.Null {
		if v.Kind() != jsondoc.Object {
			return req, web.FieldError("QueryParameters", v, "an object that maps names to values")
		}
		req.Parameters = v.Doc()
	}
	if req.Page.Start, err = web.IntField(body, "Start", 0); err != nil {
		return req, err
	}
	if req.Page.Size, err = web.IntField(body, "PageSize", req.Page.Size); err != nil {
		return req, err
	}
	if req.Page.KeepDuplicates, err = web.BoolField(body, "SkipDuplicateChecking"); err != nil {
		return req, err
	}
	if req.SkipStatistics, err = web.BoolField(body, "SkipStatistics"); err != nil {
		return req, err
	}
	if req.Freshness, err = readFreshness(body); err != nil {
		return req, err
	}
	behavior, err := web.StringField(body, "ProjectionBehavior")
	if err == nil && req.Page.FieldSource.UnmarshalText([]byte(behavior)) != nil {
		err = &web.InvalidError{
			What: "property ProjectionBehavior of the body", Value: behavior,
			Want: "Default, FromIndex, FromIndexOrThrow, FromDocument or FromDocumentOrThrow",
		}
	}
	return req, err
}

// getQuery runs the query in the URL, for people with a browser or curl.
func (h *handler) getQuery(r *web.Request) error {
	req, err := ReadQueryFromURL(r)
	if err != nil {
		return err
	}
	return h.runQuery(r, req)
}

// ReadQueryFromURL reads the query of a GET request.
func ReadQueryFromURL(r *web.Request) (req executor.Request, err error) {
	if req = executor.NewRequest(r.Params.Get("query"), nil); req.Text == "" {
		return req, &web.InvalidError{What: "parameter query", Want: "a query text"}
	}
	if text := r.Params.Get("parameters"); text != "" {
		if req.Parameters, err = jsondoc.Parse([]byte(text)); err != nil || req.Parameters.Root().Kind() != jsondoc.Object {
			return req, &web.InvalidError{
				What: "parameter parameters", Value: web.Truncate(text), Want: "a JSON object that maps names to values",
			}
		}
	}
	if req.Page.Start, err = r.IntParam("start", 0); err != nil {
		return req, err
	}
	req.Page.Size, err = r.IntParam("pageSize", req.Page.Size)
	return req, err
}

// querySource returns the database, snapshot and index from which the queries of r read.
func querySource(r *web.Request) executor.Source {
	return executor.Source{DB: r.DB, View: r.View, IsHistorical: r.SnapshotToken != "", Index: r.QueryIndex, Reserver: r.Hold().Reserver}
}

// PlanQuery parses a query and plans its execution. It also stores the query text in r, where
// clients that watch the node's requests can see it.
func PlanQuery(env *web.Env, r *web.Request, req executor.Request) (*executor.Query, error) {
	r.QueryText = req.Text
	allowHints, err := r.BoolParam("allowHints")
	if err != nil {
		return nil, err
	}
	req.AllowHints = req.AllowHints || allowHints
	req.Page.OfficialClient = r.FromOfficialClient()
	return env.Executor.Query(r.HTTP.Context(), querySource(r), req)
}

// withQueryView calls fn with the snapshots that q reads. fn may stream results to the client.
// While fn runs, r.RunningQuery identifies the query, and r.Reread can read a large document again
// from the query's snapshot (see web.Response.AppendRow).
//
// Killing the query interrupts a write that is blocked on the client; withQueryView then allows
// writes again, so that the error can be sent.
func withQueryView(r *web.Request, q *executor.Query, fn func(executor.View) error) error {
	q.Unblock = r.Interrupt
	err := q.View(r.HTTP.Context(), func(v executor.View) error {
		r.RunningQuery, r.Reread = v.Running, web.RereadFrom(v.Tx, r.DB.Store().Documents())
		return fn(v)
	})
	r.RunningQuery, r.Reread = nil, nil
	if web.IsError[*running.KilledError](err) {
		r.Resume()
	}
	return err
}

// runQuery parses and plans a query, runs it, and writes the response. It responds with 304 if the
// client has cached the current result.
//
// With debug=explain, it describes the choice of an index instead of running the query. With
// debug=entries, it returns index entries instead of documents.
func (h *handler) runQuery(r *web.Request, req executor.Request) error {
	metadataOnly, err := r.BoolParam("metadataOnly")
	if err != nil {
		return err
	}
	start := h.now()
	req.Page.SkipTotal = req.SkipStatistics
	q, err := PlanQuery(h.env, r, req)
	if err != nil {
		return err
	}
	switch debug := r.Params.Get("debug"); debug {
	case "":
	case "explain":
		return writeExplanation(r, q)
	case "steps":
		q.Page.RecordsSteps = true
	case "entries":
		if !q.Plan.HasIndexEntries() {
			return &web.InvalidError{
				What: "parameter debug", Value: debug, Want: "a query that uses an index; this one reads the documents directly",
			}
		}
		q.Page.ReturnIndexEntries, q.Page.KeepDuplicates = true, true
	default:
		return &web.UnsupportedError{What: "a query with debug=" + debug}
	}
	stepTime := func() time.Time { // reads the clock only if the response reports the steps
		if q.Plan.WantsTimings() {
			return h.now()
		}
		return start
	}
	times := queryTimes{started: start, planned: stepTime()}
	return withQueryView(r, q, func(v executor.View) error {
		times.opened = stepTime()
		result, err := v.Run()
		if err != nil {
			return err
		}
		if r.NotModified(strconv.Itoa(int(result.Etag))) {
			return nil
		}
		times.searched = stepTime()
		if err := h.writeQueryResult(r, v.Tx, result, metadataOnly, start); err != nil {
			return err
		}
		if r.DB.IsLargeResult(result.Returned) {
			h.server.Alerts().RecordLargeResult(r.DB.Name(), q.Shape().Text, result.Returned)
		}
		if r.Buf, err = result.AppendSearchExtras(r.Buf); err != nil {
			return err
		}
		r.Warnings(v.Warnings())
		writeHints(r.Response, result.Hints)
		if q.Plan.WantsTimings() {
			times.ended = h.now()
			writeTimings(r, &times)
		}
		writeSteps(r, result.Steps())
		r.Str(`}`)
		return nil
	})
}

// writeHints appends the property Hints to an open JSON object, unless list is empty.
func writeHints(r *web.Response, list []schema.Hint) {
	if len(list) == 0 {
		return
	}
	prefix := `,"Hints":[{"Kind":`
	for _, hint := range list {
		r.Str(prefix)
		r.Quote(hint.Kind)
		r.Str(`,"Name":`)
		r.Quote(hint.Name)
		if hint.Suggestion != "" {
			r.Str(`,"Suggestion":`)
			r.Quote(hint.Suggestion)
		}
		r.Str(`,"Message":`)
		r.Quote(hint.Message)
		if hint.Query != "" {
			r.Str(`,"Query":`)
			r.Quote(hint.Query)
		}
		prefix = `},{"Kind":`
	}
	r.Str(`}]`)
}

// queryTimes holds the start time of a query and the times at which its steps ended: planning,
// opening the snapshots, searching the index, and writing the results.
type queryTimes struct{ started, planned, opened, searched, ended time.Time }

// writeTimings appends the property Timings, a tree with the duration of each step. In the
// response, planning is called Optimizer, and opening the snapshots is called Staleness. Query
// consists of Index, which is the search, and Retriever, which loads and writes the results.
func writeTimings(r *web.Request, t *queryTimes) {
	writeStep := func(name string, from, to time.Time) {
		r.Quote(name)
		r.IntField(`:{"DurationInMs":`, to.Sub(from).Milliseconds())
	}
	// Report at least 1 ms, because clients treat 0 as missing.
	r.IntField(`,"Timings":{"DurationInMs":`, max(1, t.ended.Sub(t.started).Milliseconds()))
	r.Str(`,"Timings":{`)
	writeStep("Optimizer", t.started, t.planned)
	r.Str(`,"Timings":null},`)
	writeStep("Staleness", t.planned, t.opened) // includes the wait for the index
	r.Str(`,"Timings":null},`)
	writeStep("Query", t.opened, t.ended)
	r.Str(`,"Timings":{`)
	writeStep("Index", t.opened, t.searched)
	r.Str(`,"Timings":null},`)
	writeStep("Retriever", t.searched, t.ended)
	r.Str(`,"Timings":null}}}}}`)
}

// writeExplanation writes which index would serve the query, and for each auto-index the reason why
// it can or cannot serve the query.
func writeExplanation(r *web.Request, q *executor.Query) error {
	indexName, list, err := q.Explain(r.HTTP.Context())
	if err != nil {
		return err
	}
	r.Str(`{"Results":`)
	if err := r.JSON(list); err != nil {
		return err
	}
	r.Str(`,"IndexName":`)
	if indexName == "" {
		r.Str(`null`)
	} else {
		r.Quote(indexName)
	}
	r.Str(`}`)
	return nil
}

// writeQueryResult appends a query result as a JSON object, without the closing brace. The results
// come first, so that they can be streamed; the totals and includes follow.
//
// start is the time at which the query started. DurationInMs is measured from it, and it is
// reported as LastQueryTime. If result has no indexing time, as for a query that needs no index,
// both IndexTimestamp and LastQueryTime are the zero time.
func (h *handler) writeQueryResult(r *web.Request, tx *storage.ReadTx, result *query.Result, metadataOnly bool, start time.Time) error {
	r.Str(`{"Results":[`)
	if err := writeRows(r.Response, result, metadataOnly); err != nil {
		return err
	}
	r.IntField(`],"TotalResults":`, result.Total)
	r.IntField(`,"LongTotalResults":`, result.Total)
	if result.IsPaged() && r.FromOfficialClient() {
		r.IntField(`,"CappedMaxResults":`, result.MatchesOnPage())
	}
	if result.Scanned > 0 {
		r.IntField(`,"ScannedResults":`, result.Scanned)
	}
	r.IntField(`,"SkippedResults":`, result.Skipped)
	r.IntField(`,"DurationInMs":`, h.now().Sub(start).Milliseconds())
	r.Str(`,"IncludedPaths":null,"IndexName":`)
	r.Quote(result.IndexName)
	r.Str(`,"IndexTimestamp":`)
	writeIndexTime(r.Response, result.IndexedAt)
	r.Str(`,"LastQueryTime":`)
	if result.IndexedAt.IsZero() {
		writeIndexTime(r.Response, time.Time{})
	} else {
		writeIndexTime(r.Response, start)
	}
	r.Str(`,"IsStale":`)
	r.Bool(result.Stale)
	r.IntField(`,"ResultEtag":`, result.Etag)
	r.Str(`,"NodeTag":`)
	r.Quote(h.server.NodeTag())
	r.Str(`,"TimeSeriesFields":[`)
	for i, name := range result.SeriesFields() {
		if i > 0 {
			r.Str(`,`)
		}
		r.Quote(name)
	}
	r.Str(`],`)
	return h.writeIncludes(r, result)
}

// writeIndexTime appends t in the format that clients expect for index timestamps: UTC, without a
// zone designator.
func writeIndexTime(r *web.Response, t time.Time) {
	r.Str(`"`)
	r.Buf = timestamp.Append(r.Buf, t)
	r.Buf[len(r.Buf)-1] = '"' // overwrite the Z
}

// writeRows appends the results of a query, separated by commas, and flushes the response as it
// fills.
func writeRows(r *web.Response, result *query.Result, metadataOnly bool) error {
	result.Output = r
	if !metadataOnly {
		result.SkipUnusedBodies()
	}
	isFirst := true
	// One variable serves all rows. AppendRow takes its address, so a variable declared in the loop
	// could cost a large heap allocation for each row.
	var row query.Row
	for next, err := range result.Rows() {
		if err != nil {
			return err
		}
		if !isFirst {
			r.Str(`,`)
		}
		isFirst = false
		row = next
		if metadataOnly {
			r.Buf = row.AppendMetadataOnly(r.Buf)
		} else if err := r.AppendRow(result, &row, r.Reread); err != nil {
			return err
		}
		if err := r.FlushIfFull(); err != nil {
			return err
		}
	}
	return nil
}

// writeSteps appends the property Steps, with the rows and the time of each clause.
func writeSteps(r *web.Request, steps []query.Step) {
	if steps == nil {
		return
	}
	r.Str(`,"Steps":[`)
	for i, s := range steps {
		if i > 0 {
			r.Str(",")
		}
		r.Str(`{"Name":`)
		r.Quote(s.Name)
		r.Str(`,"Detail":`)
		r.Quote(s.Detail)
		r.IntField(`,"Rows":`, s.Rows)
		r.Str(`,"DurationInMs":` + strconv.FormatFloat(s.Duration.Seconds()*1000, 'f', 3, 64) + "}")
	}
	r.Str("]")
}
