package queryapi

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// byQueryResult is the result of a completed patch or delete by query.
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

// readUpdate reads and plans the update query in the body, and applies the parameter that lifts the
// step limit of its script.
func (h *handler) readUpdate(r *web.Request) (u *executor.Update, err error) {
	body, err := r.ReadObject()
	if err != nil {
		return nil, err
	}
	inner, ok := body.Field("Query")
	if !ok || inner.Kind() != jsondoc.Object {
		return nil, web.FieldError("Query", inner, `an object with a "Query"`)
	}
	in, err := readQuery(inner)
	if err != nil {
		return nil, err
	}
	r.QueryText = in.Text
	if u, err = h.executor.Update(executor.Source{DB: r.DB}, in); err != nil {
		return nil, err
	}
	u.AnySteps, err = r.BoolParam("ignoreMaxStepsForScript")
	return u, err
}

// patchByQuery starts an operation that runs a script on every document that a query matches.
func (h *handler) patchByQuery(r *web.Request) error {
	u, err := h.readUpdate(r)
	if err != nil {
		return err
	}
	return h.startByQuery(r, &u.Change, "UpdateByQuery")
}

// dryRunPatchByQuery is a dry run of patchByQuery. It returns the number of documents that would be
// patched, and the effect of the script on one of them.
func (h *handler) testByQuery(r *web.Request) error {
	u, err := h.readUpdate(r)
	if err != nil {
		return err
	}
	t, err := u.DryRun(r.HTTP.Context(), r.Params.Get("id"))
	if err != nil {
		return err
	}
	r.IntField(`{"TotalResults":`, t.Total)
	r.Str(`,"IndexName":`)
	r.Quote(t.IndexName)
	r.Str(`,"IsStale":`)
	r.Bool(t.Stale)
	writeHints(r.Response, t.Hints)
	if t.ID == "" {
		r.Str(`,"Id":null,"Patched":null}`)
		return nil
	}
	r.Str(`,"Id":`)
	r.Quote(t.ID)
	r.Str(`,"Patched":{"Status":`)
	render.PatchResponse(r.Response, &t.Outcome, true)
	r.Str(`}`)
	return nil
}

// deleteByQuery starts an operation that deletes every document that a query matches.
func (h *handler) deleteByQuery(r *web.Request) error {
	in, err := ReadQueryFromBody(r)
	if err != nil {
		return err
	}
	r.QueryText = in.Text
	c, err := h.executor.Delete(executor.Source{DB: r.DB}, in)
	if err != nil {
		return err
	}
	return h.startByQuery(r, c, "DeleteByQuery")
}

// startByQuery reads the options that patches and deletes by query share into change, and starts
// the operation.
func (h *handler) startByQuery(r *web.Request, c *executor.Change, kind string) (err error) {
	if c.AllowStale, err = r.BoolParam("allowStale"); err != nil {
		return err
	}
	details, err := r.BoolParam("details")
	if err != nil {
		return err
	}
	if c.DocumentsPerSecond, err = r.IntParam("maxOpsPerSec", 0); err != nil {
		return err
	}
	if text := r.Params.Get("staleTimeout"); text != "" {
		if c.StaleTimeout, err = parseTimeout("staleTimeout", text); err != nil {
			return err
		}
	}
	return h.env.StartOperation(r, kind, r.QueryText, func(ctx context.Context, report func(any)) (any, error) {
		var result byQueryResult
		if details {
			c.OnChanged = func(d executor.ChangeResult) { result.Details = append(result.Details, documentResult(d)) }
		}
		total, err := c.Run(ctx, func(p executor.Progress) { report(p) })
		if stale, ok := errors.AsType[*executor.StaleError](err); ok {
			return nil, &staleError{stale}
		}
		if err != nil {
			return nil, err
		}
		result.Total, result.Hints = total, c.Hints
		return result, nil
	})
}

// staleError adds advice for the client to the message of an executor.StaleError.
type staleError struct{ *executor.StaleError }

func (e *staleError) Error() string {
	return e.StaleError.Error() + ": raise staleTimeout, or set allowStale=true to use the stale results"
}
