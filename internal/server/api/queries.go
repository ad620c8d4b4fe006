package api

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/running"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// postQuery runs the query in the body.
func (h *handler) postQuery(r *request) error {
	in, err := r.queryInBody()
	if err != nil {
		return err
	}
	return h.runQuery(r, in)
}

func (r *request) queryInBody() (in executor.Question, err error) {
	body, err := r.readObject()
	if err != nil {
		return in, err
	}
	return readQuery(body)
}

// readQuery reads a query and what is sent with it.
func readQuery(body jsondoc.Value) (in executor.Question, err error) {
	text, err := stringMember(body, "Query")
	if err != nil {
		return in, err
	}
	if in = executor.Ask(text, nil); text == "" {
		return in, &invalidError{what: "property Query of the body", want: "a query text"}
	}
	if v, ok := body.Field("QueryParameters"); ok && v.Kind() != jsondoc.Null {
		if v.Kind() != jsondoc.Object {
			return in, memberError("QueryParameters", v, "an object from names to values")
		}
		in.Parameters = v.Doc()
	}
	if in.Page.Start, err = wholeMember(body, "Start", 0); err != nil {
		return in, err
	}
	if in.Page.Size, err = wholeMember(body, "PageSize", in.Page.Size); err != nil {
		return in, err
	}
	if in.Page.Repeated, err = boolMember(body, "SkipDuplicateChecking"); err != nil {
		return in, err
	}
	if in.Fresh, err = freshnessMember(body); err != nil {
		return in, err
	}
	behavior, err := stringMember(body, "ProjectionBehavior")
	if err == nil && in.Page.Fields.UnmarshalText([]byte(behavior)) != nil {
		err = &invalidError{what: "property ProjectionBehavior of the body", value: behavior, want: "Default, FromIndex, FromIndexOrThrow, FromDocument or FromDocumentOrThrow"}
	}
	return in, err
}

// getQuery runs the query in the URL, for people with a browser or curl.
func (h *handler) getQuery(r *request) error {
	in, err := r.queryInURL()
	if err != nil {
		return err
	}
	return h.runQuery(r, in)
}

func (r *request) queryInURL() (in executor.Question, err error) {
	if in = executor.Ask(r.params.get("query"), nil); in.Text == "" {
		return in, &invalidError{what: "parameter query", want: "a query text"}
	}
	if text := r.params.get("parameters"); text != "" {
		if in.Parameters, err = jsondoc.Parse([]byte(text)); err != nil || in.Parameters.Root().Kind() != jsondoc.Object {
			return in, &invalidError{what: "parameter parameters", value: clip(text), want: "a JSON object from names to values"}
		}
	}
	if in.Page.Start, err = r.intParam("start", 0); err != nil {
		return in, err
	}
	in.Page.Size, err = r.intParam("pageSize", in.Page.Size)
	return in, err
}

// reads is what the queries of a request read.
func (r *request) reads() executor.Source {
	return executor.Source{DB: r.db, View: r.view, Past: r.lease != "", Index: r.opened}
}

// plan decides how the query is answered.
func (h *handler) plan(r *request, in executor.Question) (*executor.Query, error) {
	r.asks = in.Text
	return h.executor.Query(r.reads(), in)
}

// viewQueried runs fn on what a query reads. Its rows may go out while it runs, until somebody kills it.
func (r *request) viewQueried(q *executor.Query, fn func(executor.View) error) error {
	q.Unblock = r.interrupt
	err := q.View(r.http.Context(), func(v executor.View) error {
		r.running, r.again = v.Running, readAgainIn(v.Tx, r.db.Store().Documents())
		return fn(v)
	})
	r.running, r.again = nil, nil
	if is[*running.KilledError](err) {
		r.resume()
	}
	return err
}

// runQuery parses, plans and runs on one snapshot.
func (h *handler) runQuery(r *request, in executor.Question) error {
	metadataOnly, err := r.boolParam("metadataOnly")
	if err != nil {
		return err
	}
	begun := h.now()
	q, err := h.plan(r, in)
	if err != nil {
		return err
	}
	switch form := r.params.get("debug"); form {
	case "":
	case "explain":
		return r.explain(q)
	case "entries":
		if !q.Plan.NeedsIndex() {
			return &invalidError{what: "parameter debug", value: form, want: "a query that uses an index; this one reads the documents directly"}
		}
		q.Page.Entries, q.Page.Repeated = true, true
	default:
		return &unsupportedError{what: "a query with debug=" + form}
	}
	times := queryTimes{begun: begun, planned: h.now()}
	return r.viewQueried(q, func(v executor.View) error {
		times.opened = h.now()
		result, err := v.Run()
		if err != nil {
			return err
		}
		if r.notModified(itoa(int(result.Etag))) {
			return nil
		}
		times.searched = h.now()
		if err := h.queryResult(r, v.Tx, result, metadataOnly, begun); err != nil {
			return err
		}
		r.body = result.AppendTold(r.body)
		r.warnings(v.Warnings())
		r.hints(result.Hints)
		if q.Plan.Timed() {
			times.ended = h.now()
			r.timings(&times)
		}
		r.str(`}`)
		return nil
	})
}

// warnings appends the property Warnings to an open object, if there are any.
func (r *reply) warnings(list []string) {
	if len(list) == 0 {
		return
	}
	before := `,"Warnings":[`
	for _, text := range list {
		r.str(before)
		r.quote(text)
		before = `,`
	}
	r.str(`]`)
}

// hints appends the property Hints to an open object, if there are any.
func (r *reply) hints(list []schema.Hint) {
	if len(list) == 0 {
		return
	}
	before := `,"Hints":[{"Kind":`
	for _, hint := range list {
		r.str(before)
		r.quote(hint.Kind)
		r.str(`,"Name":`)
		r.quote(hint.Name)
		if hint.Suggestion != "" {
			r.str(`,"Suggestion":`)
			r.quote(hint.Suggestion)
		}
		r.str(`,"Message":`)
		r.quote(hint.Message)
		before = `},{"Kind":`
	}
	r.str(`}]`)
}

// queryTimes are when the steps of a query ended.
type queryTimes struct{ begun, planned, opened, searched, ended time.Time }

// timings appends how long the steps took, as a tree.
func (r *request) timings(t *queryTimes) {
	took := func(name string, from, to time.Time) {
		r.quote(name)
		r.member(`:{"DurationInMs":`, to.Sub(from).Milliseconds())
	}
	r.member(`,"Timings":{"DurationInMs":`, max(1, t.ended.Sub(t.begun).Milliseconds())) // clients take 0 for nothing
	r.str(`,"Timings":{`)
	took("Optimizer", t.begun, t.planned)
	r.str(`,"Timings":null},`)
	took("Staleness", t.planned, t.opened) // waiting for an index is part of it
	r.str(`,"Timings":null},`)
	took("Query", t.opened, t.ended)
	r.str(`,"Timings":{`)
	took("Index", t.opened, t.searched)
	r.str(`,"Timings":null},`)
	took("Retriever", t.searched, t.ended)
	r.str(`,"Timings":null}}}}}`)
}

// explain tells what answers the query, and of each automatic index why it does not, or that it does.
func (r *request) explain(q *executor.Query) error {
	answers, list, err := q.Explain(r.http.Context())
	if err != nil {
		return err
	}
	r.str(`{"Results":`)
	if err := r.json(list); err != nil {
		return err
	}
	r.str(`,"IndexName":`)
	if answers == "" {
		r.str(`null`)
	} else {
		r.quote(answers)
	}
	r.str(`}`)
	return nil
}

// queryResult appends the rows first, so that they can flow, and what is known of all of them after. The object stays open.
func (h *handler) queryResult(r *request, tx *storage.ReadTx, result *query.Result, metadataOnly bool, begun time.Time) error {
	r.str(`{"Results":[`)
	if err := r.rows(result, metadataOnly); err != nil {
		return err
	}
	r.member(`],"TotalResults":`, result.Total)
	r.member(`,"LongTotalResults":`, result.Total)
	if result.Scanned > 0 {
		r.member(`,"ScannedResults":`, result.Scanned)
	}
	r.member(`,"SkippedResults":`, result.Skipped)
	r.member(`,"DurationInMs":`, h.now().Sub(begun).Milliseconds())
	r.str(`,"IncludedPaths":null,"IndexName":`)
	r.quote(result.IndexName)
	r.str(`,"IndexTimestamp":`)
	r.indexTime(result.IndexedAt)
	r.str(`,"LastQueryTime":`)
	if result.IndexedAt.IsZero() {
		r.indexTime(time.Time{})
	} else {
		r.indexTime(begun)
	}
	r.str(`,"IsStale":`)
	r.bool(result.Stale)
	r.member(`,"ResultEtag":`, result.Etag)
	r.str(`,"NodeTag":`)
	r.quote(h.server.NodeTag())
	r.str(`,"TimeSeriesFields":[`)
	for i, name := range result.SeriesFields() {
		if i > 0 {
			r.str(`,`)
		}
		r.quote(name)
	}
	r.str(`],`)
	return h.queryIncludes(r, result)
}

// indexTime appends a time as clients read it of an index: in UTC, without saying so.
func (r *reply) indexTime(t time.Time) {
	r.str(`"`)
	r.body = instant.Append(r.body, t)
	r.body[len(r.body)-1] = '"' // in place of the Z
}

// rows appends the rows of a query with commas between, and lets what is there flow.
func (r *reply) rows(result *query.Result, metadataOnly bool) error {
	first := true
	var row query.Row // one for all: a row is large, and AppendRow takes its address
	for next, err := range result.Rows() {
		if err != nil {
			return err
		}
		if !first {
			r.str(`,`)
		}
		first = false
		row = next
		if metadataOnly {
			r.body = row.AppendMetadataOnly(r.body)
		} else if err := r.row(result, &row, r.again); err != nil {
			return err
		}
		if err := r.spill(); err != nil {
			return err
		}
	}
	return nil
}
