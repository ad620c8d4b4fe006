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
type trialRequest struct {
	definition *index.Definition
	of         index.Sample
	query      *executor.Query // nil if the request has no query
}

// postIndexTest builds a temporary index from a sample of documents and returns its contents.
// Nothing is stored.
func (h *handler) postIndexTest(r *web.Request) error {
	in, err := h.trialInBody(r)
	if err != nil {
		return err
	}
	set := r.DB.Indexes()
	if err := set.Check(in.definition); err != nil {
		return &dbdef.CompileError{Name: in.definition.Name, Cause: err}
	}
	return set.Try(r.HTTP.Context(), in.definition, in.of, func(t *index.Trial) error {
		if err := writeTrial(r, t); err != nil || in.query == nil {
			r.Str(`,"QueryResults":null}`)
			return err
		}
		r.Str(`,"QueryResults":`)
		if err := h.queryTrial(r, t, in.query); err != nil {
			return err
		}
		r.Str(`}`)
		return nil
	})
}

func (h *handler) trialInBody(r *web.Request) (in trialRequest, err error) {
	body, err := r.ReadObject()
	if err != nil {
		return in, err
	}
	definition, _ := body.Field("Definition")
	if definition.Kind() != jsondoc.Object {
		return in, web.FieldError("Definition", definition, "the definition of an index")
	}
	if in.definition, err = index.ParseDefinition(definition.AppendJSON(nil)); err != nil {
		return in, err
	}
	if in.of.Count, err = web.IntField(body, "Documents", trialDocuments); err != nil {
		return in, err
	}
	if in.of.IDs, err = web.StringsField(body, "Ids"); err != nil {
		return in, err
	}
	if asked, err := web.StringField(body, "Query"); asked == "" || err != nil {
		return in, err
	}
	asked, err := readQuery(body)
	if err != nil {
		return in, err
	}
	if in.query, err = PlanQuery(h.env, r, asked); err == nil && !strings.EqualFold(in.query.Plan.Index(), in.definition.Name) {
		err = &web.InvalidError{What: "property Query", Value: asked.Text, Want: "a query of the index that is tested: from index '" + in.definition.Name + "'"}
	}
	return in, err
}

// writeDryRun appends the results of the maps and the reduce as a JSON object, without the closing
// brace.
func writeTrial(r *web.Request, t *index.Trial) error {
	r.IntField(`{"Documents":`, int64(t.Documents))
	r.Str(`,"EndedBy":`)
	r.Quote(t.End.String())
	r.Str(`,"Fields":`)
	if err := r.JSON(t.Names); err != nil {
		return err
	}
	r.Str(`,"MapResults":[`)
	for i, d := range t.Mapped {
		r.Comma(i)
		r.Str(`{"Document":`)
		r.Quote(d.ID)
		r.Str(`,"Rows":`)
		writeList(r.Response, d.Rows)
		r.Str(`}`)
	}
	r.Str(`],"ReduceResults":`)
	if t.HasGroups() {
		writeList(r.Response, t.Reduced)
	} else {
		r.Str(`null`)
	}
	r.Str(`,"AllReduceResults":`)
	r.Bool(t.AllShown)
	r.Str(`,"Errors":`)
	writeFailures(r.Response, t.Failures)
	return nil
}

// writeRawArray appends a JSON array of already encoded values.
func writeList(r *web.Response, texts [][]byte) {
	r.Str(`[`)
	for i, text := range texts {
		r.Comma(i)
		r.Raw(text)
	}
	r.Str(`]`)
}

// queryDryRun runs the query of a dryRunRequest against the temporary index, and appends its
// result.
func (h *handler) queryTrial(r *web.Request, t *index.Trial, q *executor.Query) error {
	begun := h.now()
	q.Source.Index = executor.Given(t.Reading)
	return viewQueried(r, q, func(v executor.View) error {
		result, err := v.Run()
		if err != nil {
			return err
		}
		if err := h.queryResult(r, v.Tx, result, false, begun); err != nil {
			return err
		}
		r.Buf = result.AppendTold(r.Buf)
		r.Str(`}`)
		return nil
	})
}
