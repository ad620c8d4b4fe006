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
		if loads[i].array || pl.groups != nil && pl.groups.loadsByKey[i] && !pl.groups.readsSlot(i+1) {
			use = lint.LoadAll
		}
		pl.linter.AddUse(use, &loads[i].from.Field, loads[i].alias)
	}
}

// lintKeys passes the keys to the linter. It adds a hint if a key is in documents that the items of an
// array refer to, and an aggregate reads those items, because the two are not paired.
func (g *groupScope) lintKeys() {
	for i := range g.keys {
		key := &g.keys[i]
		if key.Array {
			continue
		}
		g.pl.linter.AddUse(lint.GroupKey, &key.source, "")
		if key.source.Slot == 0 || !g.pl.loads[key.source.Slot-1].array {
			continue
		}
		ids := &g.pl.loads[key.source.Slot-1].from.Field
		for _, a := range g.aggregates {
			if n := a.argument.Path.CommonSteps(ids.Path); a.argument.Slot == ids.Slot && n > 0 && n < len(ids.Path) {
				g.pl.linter.Add(schema.NewHint(schema.SeparateItems, ids.Label, "", fmt.Sprintf(
					"Each loaded document counts all values of %s, and not only that of its own item. "+
						"Group by %s instead, or load the documents in a map-reduce index.", a.argument.Label, ids.Label)))
			}
		}
	}
}

// lintFacet passes a facet to the linter.
func (pl *planner) lintFacet(f *rql.Facet) {
	for _, c := range f.Ranges {
		pl.linter.AddRange(c, lintResolver{pl, binding.Search})
	}
	if pl.namesIndex {
		return
	}
	if f.Field != nil && len(f.Aggregations) > 0 {
		pl.linter.AddUse(lint.FacetKey, new(pl.scope.Bind(f.Field, binding.Search)), "")
	}
	for _, a := range f.Aggregations {
		pl.linter.AddUse(lint.Sum, new(pl.scope.Bind(a.Path, binding.Search)), "")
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
		return r.groupField(v)
	case !isPath:
		return binding.Field{}, lint.OtherOperand
	}
	f := r.pl.scope.Bind(path, r.clause)
	if f.Slot == 0 && r.pl.namesIndex && r.clause == binding.Search {
		return binding.Field{}, lint.OtherOperand
	}
	return f, lint.DocumentOperand
}

func (r lintResolver) groupField(v rql.Value) (binding.Field, lint.OperandKind) {
	g := r.pl.groups
	f, ok := g.bind(v, r.clause)
	if ok && f.Slot > 0 {
		return f, lint.DocumentOperand
	}
	for i := range g.keys {
		if k := &g.keys[i]; ok && k.name == f.Label && !k.Array {
			return k.source, lint.KeyOperand
		}
	}
	for i := range g.aggregates {
		if a := &g.aggregates[i]; a.Kind != index.Min && a.Kind != index.Max && a.Name() == f.Label {
			return binding.Field{}, lint.NumberOperand
		}
	}
	return binding.Field{}, lint.GroupOperand
}

// HintSource provides what hints need to know about the documents.
type HintSource struct {
	Presence *schema.Presence
	Snapshot *storage.ReadTx // the snapshot of the result if it may be old; otherwise nil
	// ChangesDocuments is set for a delete or a patch. It justifies scans for unknown fields and archived
	// documents.
	ChangesDocuments bool
}

func (from HintSource) source(collection string) schema.Source {
	return schema.Source{Collection: collection, Snapshot: from.Snapshot, IsExhaustive: from.ChangesDocuments}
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
		return r.addNamedIndexHints(ctx, from)
	}
	hints, err := from.Presence.Hints(ctx, from.source(p.collection), &p.mentions, r.db.Now)
	if r.addHints(hints...); err != nil {
		return err
	}
	if err := r.addLoadedFieldHints(ctx, from, p.collection); err != nil {
		return err
	}
	if !p.linter.NeedsSample() && !r.skipsArchived() {
		return nil
	}
	profile, err := from.Presence.Profile(ctx, p.collection, r.source.collection, r.db.Now)
	if err != nil {
		return err
	}
	r.addHints(p.linter.CheckSample(0, profile.Sample)...)
	return r.addArchivedHints(ctx, from, []string{p.collection}, profile)
}

// addNamedIndexHints is AddDataHints for a query that names its index. It checks the fields that filter
// and select read from the documents.
func (r *Result) addNamedIndexHints(ctx context.Context, from HintSource) error {
	p, x := r.plan, r.db.Index
	if len(p.mentions.fields) == 0 && !from.ChangesDocuments {
		return nil
	}
	collections := x.Collections()
	if len(collections) == 1 && x.FindReduceResult == nil && !x.IndexesExtensions && r.page.FieldSource == FromIndexOrDocument {
		mentions := &Mentions{collection: collections[0]}
		for i, f := range p.mentions.fields {
			info, err := x.Reader.Field(f.Label)
			if err != nil {
				return r.wrapIndexError(err)
			}
			if isFiltered := i < p.conditionMentions; isFiltered || info == nil || !info.Options.Stored {
				mentions.fields = append(mentions.fields, f)
			}
		}
		hints, err := from.Presence.Hints(ctx, from.source(collections[0]), mentions, r.db.Now)
		for _, hint := range hints {
			if slices.Contains(x.Fields, hint.Name) {
				hint = schema.NewHint(hint.Kind, hint.Name, "", fmt.Sprintf(
					"Only the index has the field %q. filter reads the documents, and so does select unless the index stores the field.", hint.Name))
			}
			if hint.Kind == schema.UnknownField && x.Reader.RowCount() > 0 {
				r.addHints(hint)
			}
		}
		if err == nil {
			err = r.addLoadedFieldHints(ctx, from, collections[0])
		}
		if err != nil {
			return err
		}
	}
	if !from.ChangesDocuments {
		return nil // The definition of the index says which documents it covers.
	}
	return r.addArchivedHints(ctx, from, collections, nil)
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
// the source collection tell which collections these are in.
func (r *Result) addLoadedFieldHints(ctx context.Context, from HintSource, source string) error {
	p := r.plan
	if !slices.ContainsFunc(p.mentions.fields, func(f binding.Field) bool { return f.Slot > 0 }) {
		return nil
	}
	collections, err := r.probeLoads(source)
	if err != nil {
		return err
	}
	for i, collection := range collections {
		if collection == "" {
			continue
		}
		mentions := &Mentions{collection: collection, fields: p.mentions.fields, slot: i + 1}
		hints, err := from.Presence.Hints(ctx, from.source(collection), mentions, r.db.Now)
		if r.addHints(hints...); err != nil {
			return err
		}
		if !p.linter.NeedsSample() {
			continue
		}
		profile, err := from.Presence.LatestProfile(ctx, collection, r.db.Now)
		if err != nil {
			return err
		}
		r.addHints(p.linter.CheckSample(i+1, profile.Sample)...)
	}
	return nil
}

// probeLoads returns, for each item of the load clause, the collection of a document that it finds, or
// "" if it finds none for the first documents of the source.
func (r *Result) probeLoads(source string) ([]string, error) {
	plan := &Plan{allDocs: source == "", collection: source, loads: r.plan.documentLoads}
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
