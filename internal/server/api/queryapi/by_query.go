package queryapi

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/server/api/indexwait"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// byQueryResult is the result of a completed patch or delete by query. Total is the number of
// documents processed. Details is filled only if the request sets the parameter "details". Hints
// points out probable mistakes in the query.
// ShouldPersist is always false; it exists because RavenDB's result has that property.
type byQueryResult struct {
	Total         int64
	ShouldPersist bool
	Details       []documentResult `json:",omitempty"`
	Hints         []schema.Hint    `json:",omitempty"`
}

// documentResult is the outcome for one document.
type documentResult struct {
	ID           string `json:"Id"`
	ChangeVector string
	Status       string
}

// readUpdate reads and plans the query in the body, whose update clause holds the patch script. The
// parameter "ignoreMaxStepsForScript" lifts the limit on the number of steps that the script may
// execute.
func (h *handler) readUpdate(r *web.Request) (update *executor.Update, err error) {
	body, err := r.ReadObject()
	if err != nil {
		return nil, err
	}
	r.ReleaseExpected()
	inner, ok := body.Field("Query")
	if !ok || inner.Kind() != jsondoc.Object {
		return nil, web.FieldError("Query", inner, `an object with a "Query"`)
	}
	req, err := readQuery(inner)
	if err != nil {
		return nil, err
	}
	r.QueryText = req.Text
	if update, err = h.executor.Update(r.HTTP.Context(), executor.Source{DB: r.DB}, req); err != nil {
		return nil, err
	}
	update.IgnoreStepLimit, err = r.BoolParam("ignoreMaxStepsForScript")
	return update, err
}

// withTestParam returns a handler that calls dryRun if the parameter "test" is true, as for the patch
// of one document, and otherwise write.
func withTestParam(write, dryRun func(*web.Request) error) func(*web.Request) error {
	return func(r *web.Request) error {
		isTest, err := r.BoolParam("test")
		if err != nil {
			return err
		}
		if isTest {
			return dryRun(r)
		}
		return write(r)
	}
}

// patchByQuery starts an operation that runs a script on every document that a query matches.
func (h *handler) patchByQuery(r *web.Request) error {
	update, err := h.readUpdate(r)
	if err != nil {
		return err
	}
	return h.startByQuery(r, &update.BulkOperation, "UpdateByQuery")
}

// dryRunPatchByQuery is a dry run of patchByQuery. It returns the number of documents that would be
// patched, and the effect of the script on one document: the document in the parameter "id", or by
// default the first match of the query.
func (h *handler) dryRunPatchByQuery(r *web.Request) error {
	update, err := h.readUpdate(r)
	if err != nil {
		return err
	}
	result, err := update.DryRun(r.HTTP.Context(), r.Params.Get("id"))
	if err != nil {
		return err
	}
	if err := writeMatches(r, &result.Matches); err != nil {
		return err
	}
	if result.ID == "" {
		r.Str(`,"Id":null,"Patched":null}`)
		return nil
	}
	r.Str(`,"Id":`)
	r.Quote(result.ID)
	r.Str(`,"Patched":{"Status":`)
	render.PatchResponse(r.Response, &result.Outcome, true)
	r.Str(`}`)
	return nil
}

// writeMatches appends the matches of a dry run as a JSON object, without the closing brace.
func writeMatches(r *web.Request, matches *executor.Matches) error {
	r.IntField(`{"TotalResults":`, matches.Total)
	r.Str(`,"IndexName":`)
	r.Quote(matches.IndexName)
	r.Str(`,"IsStale":`)
	r.Bool(matches.Stale)
	writeHints(r.Response, matches.Hints)
	if len(matches.RefusedKinds) == 0 {
		return nil
	}
	r.Str(`,"RefusedKinds":`)
	return r.JSON(matches.RefusedKinds)
}

// readDelete reads and plans the query in the body of a delete.
func (h *handler) readDelete(r *web.Request) (*executor.BulkOperation, error) {
	req, err := ReadQueryFromBody(r)
	if err != nil {
		return nil, err
	}
	r.QueryText = req.Text
	return h.executor.Delete(r.HTTP.Context(), executor.Source{DB: r.DB}, req)
}

// deleteByQuery starts an operation that deletes every document that a query matches.
func (h *handler) deleteByQuery(r *web.Request) error {
	change, err := h.readDelete(r)
	if err != nil {
		return err
	}
	return h.startByQuery(r, change, "DeleteByQuery")
}

// dryRunDeleteByQuery is a dry run of deleteByQuery. It returns the number of documents that would
// be deleted, and the hints of the delete.
func (h *handler) dryRunDeleteByQuery(r *web.Request) error {
	change, err := h.readDelete(r)
	if err != nil {
		return err
	}
	matches, err := change.Count(r.HTTP.Context())
	if err != nil {
		return err
	}
	if err := writeMatches(r, &matches); err != nil {
		return err
	}
	r.Str(`}`)
	return nil
}

// startByQuery starts a background operation that runs the given executor.BulkOperation, which is a
// patch or a delete by query. It first configures the Change from the URL parameters that both have
// in common. kind is the kind under which the operation is listed.
func (h *handler) startByQuery(r *web.Request, change *executor.BulkOperation, kind string) (err error) {
	if change.AllowStale, err = r.BoolParam("allowStale"); err != nil {
		return err
	}
	details, err := r.BoolParam("details")
	if err != nil {
		return err
	}
	if change.DocumentsPerSecond, err = r.IntParam("maxOpsPerSec", 0); err != nil {
		return err
	}
	if text := r.Params.Get("staleTimeout"); text != "" {
		if change.StaleTimeout, err = parseTimeout("staleTimeout", text); err != nil {
			return err
		}
	}
	wait, err := indexwait.Read(r, indexwait.Dialect{
		FailParam: "throwOnTimeoutInWaitForIndexes", IndexParam: "waitForSpecificIndexes", Outcome: "the documents were changed",
	})
	if err != nil {
		return err
	}
	if err := change.CheckHints(r.HTTP.Context()); err != nil {
		return err
	}
	return h.env.StartOperation(r, kind, r.QueryText, func(ctx context.Context, report func(any)) (any, error) {
		var result byQueryResult
		if details {
			change.OnChanged = func(d executor.BulkResult) { result.Details = append(result.Details, documentResult(d)) }
		}
		total, err := change.Run(ctx, func(p executor.Progress) { report(p) })
		if stale, ok := errors.AsType[*executor.StaleError](err); ok {
			return nil, &staleError{stale}
		}
		if err != nil {
			return nil, err
		}
		if total > 0 {
			if err := wait.Await(ctx, slices.Collect(maps.Keys(change.Collections))); err != nil {
				return nil, err
			}
		}
		result.Total, result.Hints = total, change.Hints
		return result, nil
	})
}

// staleError adds advice for the client to the message of an executor.StaleError.
type staleError struct{ *executor.StaleError }

func (e *staleError) Error() string {
	return e.StaleError.Error() + ": raise staleTimeout, or set allowStale=true to use the stale results"
}
