package executor

import (
	"context"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// HintError reports a query that is refused because of Options.FailOnHints.
type HintError struct {
	Hints []schema.Hint // the hints of the refused kinds; at least one
}

func (*HintError) Kind() fault.Kind { return fault.Invalid }

func (e *HintError) Error() string {
	var text strings.Builder
	text.WriteString("the setting Query.FailOnHints refuses this query:")
	proposal := ""
	for _, hint := range e.Hints {
		text.WriteString("\n" + hint.Kind + ": " + hint.Message)
		if hint.Query != "" && hint.Query != proposal {
			proposal = hint.Query
			text.WriteString("\nProposed query: " + proposal)
		}
	}
	return text.String()
}

// refusedKinds returns the kinds of hints that the query's database refuses. It reads the current
// record, so that a change of the setting needs no reload.
func (q *Query) refusedKinds() []string {
	e := q.executor
	if e.failOnHints == nil {
		return nil
	}
	record, ok := e.node.Cluster().State().Database(q.Source.DB.Name())
	if !ok {
		return e.failOnHints(nil)
	}
	return e.failOnHints(record.Settings)
}

// requiresHints reports whether the query must fail if there is no memory to compute its hints. That
// is so if it changes documents, or if a hint could get it refused.
func (q *Query) requiresHints() bool {
	return q.changesDocuments || !q.AllowHints && len(q.refusedKinds()) > 0
}

// refusedHints returns the hints that the query's database refuses, in a new slice.
func (q *Query) refusedHints(hints []schema.Hint) (refused []schema.Hint) {
	if len(hints) == 0 {
		return nil
	}
	kinds := q.refusedKinds()
	for _, hint := range hints {
		if slices.Contains(kinds, hint.Kind) {
			refused = append(refused, hint)
		}
	}
	return refused
}

// checkHints returns a *HintError if the query must be refused for one of its hints.
func (q *Query) checkHints(hints []schema.Hint) error {
	if q.AllowHints {
		return nil
	}
	if refused := q.refusedHints(hints); refused != nil {
		return &HintError{Hints: refused}
	}
	return nil
}

// CheckHints returns a *HintError if it is already known that Run would return one, so that the
// caller need not start the operation. If the database refuses any hints, CheckHints runs the query
// without reading its rows or waiting for a stale index. It leaves all other errors to Run.
func (c *BulkOperation) CheckHints(ctx context.Context) error {
	if len(c.query.refusedKinds()) == 0 {
		return nil
	}
	q := c.trialQuery()
	q.Freshness = Freshness{}
	var hints []schema.Hint
	_ = q.Run(ctx, func(result *query.Result) error {
		hints = slices.Clone(result.Hints)
		if result.Stale && !c.AllowStale {
			hints = slices.DeleteFunc(hints, dependsOnIndex)
		}
		return nil
	})
	refusal := c.query.checkHints(hints)
	if refusal == nil {
		return nil
	}
	return c.query.observe(ctx, c.kind, func(context.Context) error {
		c.query.execution.HintKinds = hintKinds(hints)
		return refusal
	})
}

// dependsOnIndex reports whether a hint may disappear when a stale index catches up.
func dependsOnIndex(hint schema.Hint) bool {
	return hint.Kind == schema.IndexNotBuilt || hint.Kind == schema.InvalidValues || hint.Kind == schema.FewCandidates
}

// hintKinds returns the distinct kinds of hints.
func hintKinds(hints []schema.Hint) (kinds []string) {
	for _, hint := range hints {
		if !slices.Contains(kinds, hint.Kind) {
			kinds = append(kinds, hint.Kind)
		}
	}
	return kinds
}
