package docapi

import (
	"errors"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/unique"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/constraint"
	"github.com/rookerydb/rookery/internal/storage"
)

func (h *handler) getUniqueConstraints(r *web.Request) error {
	constraints, err := h.server.Constraints(r.HTTP.Context(), r.DBName)
	if err != nil {
		return err
	}
	type result struct {
		state.UniqueDefinition
		State           state.UniqueState
		TotalDuplicates int64
	}
	results := []result{}
	for _, c := range constraints.List() {
		duplicates, err := constraints.CountDuplicates(c.UniqueDefinition)
		if err != nil {
			return err
		}
		results = append(results, result{c.UniqueDefinition, c.State, duplicates})
	}
	return r.JSON(struct{ Results []result }{results})
}

func (h *handler) putUniqueConstraint(r *web.Request) error {
	isDryRun, err := r.BoolParam("dryRun")
	if err != nil {
		return err
	}
	text, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	definition, err := constraint.ParseDefinition(text)
	if err != nil {
		return err
	}
	constraints, err := h.server.Constraints(r.HTTP.Context(), r.DBName)
	if err != nil {
		return err
	}
	hints, err := constraints.Hints(r.HTTP.Context(), definition)
	if err != nil {
		return err
	}
	run := constraints.Declare
	if isDryRun {
		run = constraints.DryRun
	}
	if err := run(r.HTTP.Context(), definition); err != nil {
		return err
	}
	return r.JSON(struct {
		state.UniqueDefinition
		Hints []schema.Hint `json:",omitempty"`
	}{definition, hints})
}

func (h *handler) deleteUniqueConstraint(r *web.Request) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the name of a unique constraint"}
	}
	constraints, err := h.server.Constraints(r.HTTP.Context(), r.DBName)
	if err != nil {
		return err
	}
	if err := constraints.Remove(r.HTTP.Context(), name); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// IsUniqueViolation reports whether err is about documents that have the same unique value.
func IsUniqueViolation(err error) bool {
	violation, ok := errors.AsType[*unique.ViolationError](err)
	return ok && violation.OtherID != "" || web.IsError[*constraint.DuplicatesError](err)
}

// WriteUniqueViolation adds the details of err to an error response, if it concerns a constraint.
func WriteUniqueViolation(r *web.Request, err error) {
	if violation, ok := errors.AsType[*unique.ViolationError](err); ok {
		r.Str(`,"Constraint":`)
		r.Raw(state.MustMarshal(violation.Constraint))
		r.Str(`,"Id":`)
		r.Quote(violation.ID)
		r.Str(`,"OtherId":`)
		r.Quote(violation.OtherID)
	}
	if duplicates, ok := errors.AsType[*constraint.DuplicatesError](err); ok {
		r.Str(`,"Constraint":`)
		r.Raw(state.MustMarshal(duplicates.Constraint))
		r.IntField(`,"TotalDuplicates":`, duplicates.TotalDuplicates)
		r.Str(`,"Duplicates":`)
		r.Raw(state.MustMarshal(duplicates.Duplicates))
	}
}

// insertBatchCommandLimit returns the number of commands in a full batch of the bulk insert r.
func insertBatchCommandLimit(r *web.Request) int {
	var indexes []*unique.Index
	_ = r.View(func(tx *storage.ReadTx) (err error) { // The insert itself reports an unreadable database.
		indexes, err = unique.List(tx)
		return err
	})
	limit := insertBatchCommandsMax
	counts := map[string]int{}
	for _, x := range indexes {
		counts[x.Collection]++
		limit = min(limit, insertBatchUniqueKeysMax/counts[x.Collection])
	}
	return max(limit, 1)
}
