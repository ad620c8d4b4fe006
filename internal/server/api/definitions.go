package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/deploy"
)

// deployment is the definitions of a database, as one request reads and changes them. Its changes have no request ID, which stands for one decision: the whole is idempotent.
type deployment struct {
	*handler
	r      *request
	record *state.Database
}

// definitionKinds returns the kinds in the order in which they are applied: what others rely on comes first.
func (h *handler) definitionKinds(r *request) ([]*deploy.Kind, error) {
	record, err := h.server.Record(r.http.Context(), r.dbName)
	if err != nil {
		return nil, err
	}
	d := deployment{h, r, record}
	return slices.Concat([]*deploy.Kind{d.policies(), d.analyzers(), d.sorters(), d.indexes(), d.subscriptions(), d.backups()}, d.ongoingKinds()), nil
}

func (h *handler) getDefinitions(r *request) error {
	kinds, err := h.definitionKinds(r)
	if err != nil {
		return err
	}
	files, err := deploy.Export(kinds)
	if err != nil {
		return err
	}
	return r.json(struct{ Definitions []deploy.File }{files})
}

func (h *handler) postDefinitions(r *request) error {
	dryRun, dryErr := r.boolParam("dryRun")
	prune, pruneErr := r.boolParam("prune")
	text, err := r.readBody()
	if err = cmp.Or(err, dryErr, pruneErr); err != nil {
		return err
	}
	var in struct{ Definitions []deploy.File }
	switch {
	case json.Unmarshal(text, &in) != nil || in.Definitions == nil: // not quoted, as a file may have a secret by mistake
		return &invalidError{what: "the request body", want: "an object with Definitions, an array of objects with File and Definition"}
	case len(in.Definitions) > deploy.FilesMax:
		return &invalidError{what: "the length of Definitions", value: itoa(len(in.Definitions)), want: "at most " + itoa(deploy.FilesMax)}
	case prune && len(in.Definitions) == 0:
		return &invalidError{what: "the length of Definitions", value: "0", want: "at least one with prune, which would delete all others"}
	}
	kinds, err := h.definitionKinds(r)
	if err != nil {
		return err
	}
	plan, err := deploy.NewPlan(kinds, in.Definitions, prune)
	if err != nil {
		return err
	}
	if approved := r.params.get("plan"); approved != "" && approved != plan.ID() {
		return &deploy.OutdatedError{}
	}
	applies := !dryRun && !plan.IsRefused()
	if applies {
		r.auditPlan(plan)
		if err := plan.Apply(); err != nil {
			return err
		}
	}
	return r.json(struct {
		Changes deploy.Plan
		Plan    string
		Applied bool
	}{plan, plan.ID(), applies})
}

// auditPlan says in the audit log what changes, as the routes of the single definitions would.
func (r *request) auditPlan(plan deploy.Plan) {
	if r.audit == nil {
		return
	}
	var told strings.Builder
	for _, c := range plan {
		if c.Action != deploy.Keep && c.Action != deploy.Locked {
			fmt.Fprintf(&told, " %s%s=%q", c.Action, c.Kind, clip(c.Name))
		}
	}
	r.audit.Target += told.String()
}
