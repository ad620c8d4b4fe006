package api

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// changedByQuery is what is told of a change by query when it is done.
type changedByQuery struct {
	Total         int64
	ShouldPersist bool
	Details       []changedDocument `json:",omitempty"`
	Hints         []schema.Hint     `json:",omitempty"`
}

// changedDocument is what is told of one document.
type changedDocument struct {
	ID           string `json:"Id"`
	ChangeVector string
	Status       string
}

// readUpdate reads the query, and how far its script may go.
func (h *handler) readUpdate(r *request) (u *executor.Update, err error) {
	body, err := r.readObject()
	if err != nil {
		return nil, err
	}
	inner, ok := body.Field("Query")
	if !ok || inner.Kind() != jsondoc.Object {
		return nil, memberError("Query", inner, `an object with a "Query"`)
	}
	in, err := readQuery(inner)
	if err != nil {
		return nil, err
	}
	r.asks = in.Text
	if u, err = h.executor.Update(executor.Source{DB: r.db}, in); err != nil {
		return nil, err
	}
	u.AnySteps, err = r.boolParam("ignoreMaxStepsForScript")
	return u, err
}

// patchByQuery begins to run a script on all documents that a query finds.
func (h *handler) patchByQuery(r *request) error {
	u, err := h.readUpdate(r)
	if err != nil {
		return err
	}
	return h.startByQuery(r, &u.Change, "UpdateByQuery")
}

// testByQuery tells how many documents a script would be run on, and what it would do to one of them.
func (h *handler) testByQuery(r *request) error {
	u, err := h.readUpdate(r)
	if err != nil {
		return err
	}
	t, err := u.Test(r.http.Context(), r.params.get("id"))
	if err != nil {
		return err
	}
	r.member(`{"TotalResults":`, t.Total)
	r.str(`,"IndexName":`)
	r.quote(t.IndexName)
	r.str(`,"IsStale":`)
	r.bool(t.Stale)
	r.hints(t.Hints)
	if t.ID == "" {
		r.str(`,"Id":null,"Patched":null}`)
		return nil
	}
	r.str(`,"Id":`)
	r.quote(t.ID)
	r.str(`,"Patched":{"Status":`)
	r.patched(&t.Outcome, true)
	r.str(`}`)
	return nil
}

// deleteByQuery begins to delete all documents that a query finds.
func (h *handler) deleteByQuery(r *request) error {
	in, err := r.queryInBody()
	if err != nil {
		return err
	}
	r.asks = in.Text
	c, err := h.executor.Delete(executor.Source{DB: r.db}, in)
	if err != nil {
		return err
	}
	return h.startByQuery(r, c, "DeleteByQuery")
}

// startByQuery reads how the documents are to be changed, and begins.
func (h *handler) startByQuery(r *request, c *executor.Change, kind string) (err error) {
	if c.AllowStale, err = r.boolParam("allowStale"); err != nil {
		return err
	}
	details, err := r.boolParam("details")
	if err != nil {
		return err
	}
	if c.PerSecond, err = r.intParam("maxOpsPerSec", 0); err != nil {
		return err
	}
	if text := r.params.get("staleTimeout"); text != "" {
		if c.Within, err = spanText("staleTimeout", text); err != nil {
			return err
		}
	}
	return h.startOnDatabase(r, kind, r.asks, func(ctx context.Context, report func(any)) (any, error) {
		var done changedByQuery
		if details {
			c.Tell = func(d executor.Changed) { done.Details = append(done.Details, changedDocument(d)) }
		}
		total, err := c.Run(ctx, func(p executor.Progress) { report(p) })
		if stale, ok := errors.AsType[*executor.StaleError](err); ok {
			return nil, &staleError{stale}
		}
		if err != nil {
			return nil, err
		}
		done.Total, done.Hints = total, c.Hints
		return done, nil
	})
}

// staleError adds what the client can do.
type staleError struct{ *executor.StaleError }

func (e *staleError) Error() string {
	return e.StaleError.Error() + ": raise staleTimeout, or set allowStale=true to use the stale results"
}
