package taskapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/deploy"
)

// deployment reads and changes the definitions of a database on behalf of one request. A definition
// is an index, a task, an analyzer, a sorter or a policy, which is a setting in the database
// record, such as expiration. Package deploy represents each as a JSON file, so that users can keep
// them in version control and apply them to other databases.
//
// The changes of a deployment carry no Raft request ID, because an ID identifies a single command
// and a deployment may issue many. A retry is safe without one, because applying the same files
// again changes only what still differs.
type deployment struct {
	*handler
	r      *web.Request
	record *state.Database
}

// definitionKinds returns the kinds of definitions in the order in which they are applied: each
// kind comes before the kinds that depend on it.
func (h *handler) definitionKinds(r *web.Request) ([]*deploy.Kind, error) {
	record, err := h.server.Record(r.HTTP.Context(), r.DBName)
	if err != nil {
		return nil, err
	}
	d := deployment{h, r, record}
	return slices.Concat([]*deploy.Kind{
		d.policyKind(), d.uniqueConstraintKind(), d.analyzerKind(), d.sorterKind(), d.indexKind(),
		d.subscriptionKind(), d.backupKind(),
	},
		d.ongoingKinds()), nil
}

func (h *handler) getDefinitions(r *web.Request) error {
	kinds, err := h.definitionKinds(r)
	if err != nil {
		return err
	}
	files, err := deploy.Export(kinds)
	if err != nil {
		return err
	}
	return r.JSON(struct{ Definitions []deploy.File }{files})
}

// postDefinitions compares the files in the body with the database's definitions, and applies the
// differences. With the parameter "prune", it also deletes the definitions that have no file. It
// applies nothing in a dry run, or if any change is rejected. The parameter "plan" can hold the
// plan ID from an earlier dry run; the request then fails if the differences are no longer the
// same.
func (h *handler) postDefinitions(r *web.Request) error {
	dryRun, dryErr := r.BoolParam("dryRun")
	prune, pruneErr := r.BoolParam("prune")
	_, forceErr := r.BoolParam("force")
	text, err := r.ReadBody()
	if err = cmp.Or(err, dryErr, pruneErr, forceErr); err != nil {
		return err
	}
	var request struct{ Definitions []deploy.File }
	switch {
	case json.Unmarshal(text, &request) != nil || request.Definitions == nil:
		// The error does not quote the body, because a file may contain a secret by mistake.
		return &web.InvalidError{What: "the request body", Want: "an object with Definitions, an array of objects with File and Definition"}
	case len(request.Definitions) > deploy.FilesMax:
		return &web.InvalidError{
			What: "the length of Definitions", Value: strconv.Itoa(len(request.Definitions)), Want: "at most " + strconv.Itoa(deploy.FilesMax),
		}
	case prune && len(request.Definitions) == 0:
		return &web.InvalidError{
			What: "the length of Definitions", Value: "0", Want: "at least one with prune, which would delete all others",
		}
	}
	kinds, err := h.definitionKinds(r)
	if err != nil {
		return err
	}
	plan, err := deploy.NewPlan(kinds, request.Definitions, prune)
	if err != nil {
		return err
	}
	if approved := r.Params.Get("plan"); approved != "" && approved != plan.ID() {
		return fault.Errorf(fault.Conflict,
			"nothing was applied, as the definitions of the database have changed since they were compared: "+
				"compare them again")
	}
	warnings, err := plan.Warnings(request.Definitions, func(kind string) ([]byte, error) {
		schema := web.ReportRequest{Route: "/definition-schema?kind=" + kind, Caller: r.Caller}
		return h.env.Dispatcher.Report(r.HTTP.Context(), schema)
	})
	if err != nil {
		return err
	}
	apply := !dryRun && !plan.IsRefused()
	if apply {
		auditPlan(r, plan)
		if err := plan.Apply(); err != nil {
			return err
		}
	}
	return r.JSON(struct {
		Changes  deploy.Plan
		Plan     string
		Applied  bool
		Warnings []string `json:",omitempty"`
	}{plan, plan.ID(), apply, warnings})
}

// auditPlan adds the changes of plan to the audit entry, as the routes for the individual
// definitions would. It leaves out the actions deploy.Keep and deploy.Locked, which leave a
// definition as it is.
func auditPlan(r *web.Request, plan deploy.Plan) {
	if r.Audit == nil {
		return
	}
	var summary strings.Builder
	for _, c := range plan {
		if c.Action != deploy.Keep && c.Action != deploy.Locked {
			fmt.Fprintf(&summary, " %s%s=%q", c.Action, c.Kind, web.Truncate(c.Name))
		}
	}
	r.Audit.Target += summary.String()
}
