package query

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/lint"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/storage"
)

// lint passes a condition on the current rows to the linter.
func (pl *planner) lint(c rql.Condition, clause binding.Clause) {
	if pl.err == nil {
		pl.linter.AddCondition(c, lintResolver{pl, clause})
	}
}

func (pl *planner) lintAggregate(kind index.FieldKind, argument *binding.Field) {
	use := lint.Extreme
	if kind == index.Sum || kind == index.Avg {
		use = lint.Sum
	}
	pl.linter.AddUse(use, argument, "")
}

func (pl *planner) lintOrder(order []orderTerm) {
	for _, term := range order {
		path, ok := term.By.(*rql.Path)
		if !ok || term.column != "" || pl.namesIndex {
			continue
		}
		use := lint.Order
		if term.As == rql.OrderLong || term.As == rql.OrderDouble {
			use = lint.NumericOrder
		}
		pl.linter.AddUse(use, new(pl.scope.Bind(path, binding.Search)), "")
	}
}

// lintLoads passes the load clause to the linter. Groups by an array have one of its items each.
func (pl *planner) lintLoads(loads []loadItem) {
	for i := range loads {
		use := lint.LoadFirst
		if loads[i].array || pl.groups != nil && pl.groups.loadsByKey[i] {
			use = lint.LoadAll
		}
		pl.linter.AddUse(use, &loads[i].from.Field, loads[i].alias)
	}
}

type lintResolver struct {
	pl     *planner
	clause binding.Clause
}

func (r lintResolver) Value(v rql.Value) (_ jsondoc.Value, ok bool) {
	if r.pl.isDeclaredCall(v) || rql.IsField(v) {
		return jsondoc.Value{}, false
	}
	return r.pl.evalValue(v), true
}

func (r lintResolver) Field(v rql.Value) (_ binding.Field, kind lint.OperandKind) {
	path, isPath := v.(*rql.Path)
	switch {
	case r.pl.isDeclaredCall(v):
		return binding.Field{}, lint.ScriptOperand
	case r.pl.groups != nil:
		return binding.Field{}, lint.GroupOperand
	case !isPath, r.pl.namesIndex && r.clause == binding.Search:
		return binding.Field{}, lint.OtherOperand
	}
	return r.pl.scope.Bind(path, r.clause), lint.DocumentOperand
}

// HintSource provides what hints need to know about the documents.
type HintSource struct {
	Presence *schema.Presence
	Snapshot *storage.ReadTx // the snapshot of the result if it may be old; otherwise nil
	// ChangesDocuments is set for a delete or a patch. It justifies a scan for archived documents.
	ChangesDocuments bool
}

// AddDataHints adds the hints that depend on the documents: those about unknown names, about types,
// and about archived documents.
func (r *Result) AddDataHints(ctx context.Context, from HintSource) error {
	p := r.plan
	if from.ChangesDocuments && p.lostCondition {
		r.addHints(schema.NewHint(schema.EmptyCondition, "when", "",
			"Every when() of the condition has dropped out, so the operation applies to all documents."))
	}
	if p.index != "" {
		if !from.ChangesDocuments {
			return nil // The definition of the index says what it covers.
		}
		return r.addArchivedHints(ctx, from, r.db.Index.Collections(), nil)
	}
	source := schema.Source{Collection: p.collection, Snapshot: from.Snapshot}
	hints, err := from.Presence.Hints(ctx, source, &p.mentions, r.db.Now)
	if r.addHints(hints...); err != nil {
		return err
	}
	if err := r.addLoadedFieldHints(ctx, from); err != nil {
		return err
	}
	if !p.linter.NeedsSample() && !r.skipsArchived() {
		return nil
	}
	profile, err := from.Presence.Profile(ctx, p.collection, r.source.collection, r.db.Now)
	if err != nil {
		return err
	}
	r.addHints(p.linter.CheckSample(profile.Sample)...)
	return r.addArchivedHints(ctx, from, []string{p.collection}, profile)
}

// skipsArchived reports whether the query leaves out the archived documents of its source.
func (r *Result) skipsArchived() bool {
	p := r.plan
	return (p.NeedsIndex() || p.isScan || p.grouping != nil) && !r.db.Archived.Includes(docstore.Archived)
}

// addArchivedHints adds a hint for each collection with archived documents that the query has left
// out. For a query that only reads, the profile decides, which may be nil.
func (r *Result) addArchivedHints(ctx context.Context, from HintSource, collections []string, profile *schema.Profile) error {
	if !r.skipsArchived() {
		return nil
	}
	for _, collection := range collections {
		hasArchived := profile != nil && profile.HasArchived
		if from.ChangesDocuments {
			var err error
			if hasArchived, err = from.Presence.HasArchived(ctx, collection); err != nil {
				return err
			}
		}
		if hasArchived {
			r.addHints(r.plan.linter.ArchivedHint(collection))
		}
	}
	return nil
}

// addLoadedFieldHints checks the names that the query reads in loaded documents. The first documents of
// the source tell which collections these are in.
func (r *Result) addLoadedFieldHints(ctx context.Context, from HintSource) error {
	p := r.plan
	if !slices.ContainsFunc(p.mentions.fields, func(f binding.Field) bool { return f.Slot > 0 }) {
		return nil
	}
	collections, err := r.probeLoads()
	for i := 0; i < len(collections) && err == nil; i++ {
		if collections[i] == "" {
			continue
		}
		var hints []schema.Hint
		mentions := &Mentions{collection: collections[i], fields: p.mentions.fields, slot: i + 1}
		hints, err = from.Presence.Hints(ctx, schema.Source{Collection: collections[i], Snapshot: from.Snapshot}, mentions, r.db.Now)
		r.addHints(hints...)
	}
	return err
}

// probeLoads returns, for each item of the load clause, the collection of a document that it finds, or
// "" if it finds none for the first documents of the source.
func (r *Result) probeLoads() ([]string, error) {
	plan := &Plan{allDocs: r.plan.allDocs, collection: r.plan.collection, loads: r.plan.documentLoads}
	tx := r.tx
	if readTx, ok := tx.(*storage.ReadTx); ok { // The scan must not release the pages of the result.
		clone := readTx.Clone()
		defer clone.Close()
		tx = clone
	}
	probe := newResult(r.ctx, plan, tx, r.db, Page{})
	collections := make([]string, len(plan.loads))
	probed := 0
	for row, err := range probe.candidates() {
		if err == nil {
			err = probe.projector.moveTo(probe, &row)
		}
		if err != nil {
			return nil, err
		}
		for i := range collections {
			if doc := probe.projector.slots.Document(i + 1); doc != nil && collections[i] == "" {
				collections[i] = strings.Clone(doc.Collection)
			}
		}
		if probed++; probed == probedDocumentsMax || !slices.Contains(collections, "") {
			break
		}
	}
	return collections, nil
}

// addIndexHints adds the hints about documents that the index of r has not searched.
func (r *Result) addIndexHints() error {
	x, l := r.db.Index, r.plan.lookup
	if x.Building != "" {
		r.addHints(schema.NewHint(schema.IndexNotBuilt, x.Name, "",
			"The results are incomplete, because "+x.Building+". To get all of them, wait for non-stale results."))
	}
	for _, name := range l.validatedFields {
		skipped, err := x.Reader.Skipped(r.ctx, name)
		if err != nil {
			return r.wrapIndexError(err)
		}
		if skipped.Rows > 0 {
			r.addHints(schema.NewHint(schema.InvalidValues, name, "", fmt.Sprintf(
				"%s cannot be computed for %s, which this condition treats as having no value. One is %q: %s.",
				name, countDocuments(skipped.Rows), skipped.ID, skipped.Reason)))
		}
	}
	return nil
}

func countDocuments(n int) string {
	if n == 1 {
		return "1 document"
	}
	return fmt.Sprint(n, " documents")
}
