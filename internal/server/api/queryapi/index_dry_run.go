package queryapi

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// dryRunRequest is a request to test an index definition on a sample of documents.
type dryRunRequest struct {
	definition *index.Definition
	sample     index.Sample
	query      *executor.Query // nil if the request has no query
}

// postIndexDryRun tests an index definition: it builds a temporary index from a sample of documents
// and returns its contents. Nothing is stored.
func (h *handler) postIndexDryRun(r *web.Request) error {
	request, err := h.readDryRunRequest(r)
	if err != nil {
		return err
	}
	indexes := r.DB.Indexes()
	if err := indexes.Check(request.definition); err != nil {
		return &dbdef.CompileError{Name: request.definition.Name, Cause: err}
	}
	return indexes.DryRun(r.HTTP.Context(), request.definition, request.sample, func(dryRun *index.DryRun) error {
		if err := writeDryRun(r, dryRun); err != nil || request.query == nil {
			r.Str(`,"QueryResults":null}`)
			return err
		}
		r.Str(`,"QueryResults":`)
		if err := h.writeDryRunQueryResult(r, dryRun, request.query); err != nil {
			return err
		}
		r.Str(`}`)
		return nil
	})
}

// readDryRunRequest decodes the body of a dry run. If the body has a query, it also plans the
// query, which must select from the tested index by name.
func (h *handler) readDryRunRequest(r *web.Request) (request dryRunRequest, err error) {
	body, err := r.ReadObject()
	if err != nil {
		return request, err
	}
	definition, _ := body.Field("Definition")
	if definition.Kind() != jsondoc.Object {
		return request, web.FieldError("Definition", definition, "the definition of an index")
	}
	if request.definition, err = index.ParseDefinition(definition.AppendJSON(nil)); err != nil {
		return request, err
	}
	if request.sample.Count, err = web.IntField(body, "Documents", dryRunDocumentsDefault); err != nil {
		return request, err
	}
	if request.sample.IDs, err = web.StringsField(body, "Ids"); err != nil {
		return request, err
	}
	if queryText, err := web.StringField(body, "Query"); queryText == "" || err != nil {
		return request, err
	}
	queryRequest, err := readQuery(body)
	if err != nil {
		return request, err
	}
	queryRequest.SkipStats, queryRequest.AllowHints = true, true
	if request.query, err = PlanQuery(h.env, r, queryRequest); err == nil && !strings.EqualFold(request.query.Plan.Index(), request.definition.Name) {
		err = &web.InvalidError{
			What: "property Query", Value: queryRequest.Text, Want: "a query of the index that is tested: from index '" + request.definition.Name + "'",
		}
	}
	return request, err
}

// writeDryRun appends the results of the maps and the reduce as a JSON object, without the closing
// brace. EndedBy is "Done" if the whole sample was mapped, or else names the limit that stopped the
// mapping. AllReduceResults is false if the list of reduce results was truncated.
func writeDryRun(r *web.Request, dryRun *index.DryRun) error {
	r.IntField(`{"Documents":`, int64(dryRun.Documents))
	r.Str(`,"EndedBy":`)
	r.Quote(dryRun.EndReason.String())
	r.Str(`,"Fields":`)
	if err := r.JSON(dryRun.FieldNames); err != nil {
		return err
	}
	r.Str(`,"MapResults":[`)
	for i, d := range dryRun.MapResults {
		r.Comma(i)
		r.Str(`{"Document":`)
		r.Quote(d.ID)
		r.Str(`,"Rows":`)
		writeRawArray(r.Response, d.Entries)
		r.Str(`}`)
	}
	r.Str(`],"ReduceResults":`)
	if dryRun.IsMapReduce() {
		writeRawArray(r.Response, dryRun.ReduceResults)
	} else {
		r.Str(`null`)
	}
	r.Str(`,"AllReduceResults":`)
	r.Bool(dryRun.ReduceResultsComplete)
	r.Str(`,"Errors":`)
	writeFailures(r.Response, dryRun.Failures)
	return nil
}

// writeRawArray appends a JSON array of already encoded values.
func writeRawArray(r *web.Response, texts [][]byte) {
	r.Str(`[`)
	for i, text := range texts {
		r.Comma(i)
		r.Raw(text)
	}
	r.Str(`]`)
}

// writeDryRunQueryResult runs q, the query of a dryRunRequest, against the temporary index, and
// appends its result.
func (h *handler) writeDryRunQueryResult(r *web.Request, dryRun *index.DryRun, q *executor.Query) error {
	start := h.now()
	q.Source.Index = executor.BorrowIndexSnapshot(dryRun.Snapshot)
	return withQueryView(r, q, func(v executor.View) error {
		result, err := v.Run()
		if err != nil {
			return err
		}
		if err := h.writeQueryResult(r, v.Tx, result, false, start); err != nil {
			return err
		}
		if r.Buf, err = result.AppendSearchExtras(r.Buf); err != nil {
			return err
		}
		r.Str(`}`)
		return nil
	})
}
