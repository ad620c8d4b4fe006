package query

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/storage"
)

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
// and about archived documents. It adds none if it fails.
func (r *Result) AddDataHints(ctx context.Context, from HintSource) (err error) {
	known, etag := len(r.Hints), r.Etag
	defer func() {
		if err != nil {
			r.Hints, r.Etag = r.Hints[:known], etag
		}
	}()
	err = r.addDataHints(ctx, from)
	if err != nil || len(r.Hints) == known || r.pendingSearch == nil || r.pendingSearch.Total != inverted.UnknownTotal {
		return err
	}
	// Some hints apply only to an empty result, and one without a total looks empty until it is read.
	matches := r.pendingSearch
	r.pendingSearch = nil
	for _, err := range matches.Hits() {
		if err != nil {
			return r.wrapIndexError(err)
		}
		r.Hints, r.Etag, r.Total = r.Hints[:known], etag, 1
		break
	}
	if r.Total > 0 {
		err = r.addDataHints(ctx, from)
		r.Total = 0
	}
	return err
}

func (r *Result) addDataHints(ctx context.Context, from HintSource) error {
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
	r.addHints(p.linter.CheckSample(0, profile.Sample, r.Total > 0 && !p.isTotals() && !hasSummaries(p.query.Select))...)
	return r.addArchivedHints(ctx, from, []string{p.collection}, profile)
}

// addNamedIndexHints is AddDataHints for a query that names its index.
func (r *Result) addNamedIndexHints(ctx context.Context, from HintSource) error {
	p, x := r.plan, r.db.Index
	isThorough := from.ChangesDocuments || r.Total == 0 || p.isTotals()
	hints, err := p.linter.CheckIndex(isThorough, func(field string) (schema.Values, error) {
		hasNumbers, texts, err := x.Reader.FirstValues(ctx, field)
		return schema.IndexedValues(hasNumbers, texts), err
	})
	if err != nil {
		return r.wrapIndexError(err)
	}
	r.addHints(hints...)
	switch {
	case len(p.mentions.fields) == 0, x.IndexesExtensions, x.Reader.RowCount() == 0:
	case x.FindReduceResult != nil:
		r.addReduceFieldHints()
	case r.page.FieldSource == FromIndexOrDocument:
		err = r.addDocumentFieldHints(ctx, from)
	}
	if err != nil || !from.ChangesDocuments {
		return err // The definition of the index says which documents it covers.
	}
	return r.addArchivedHints(ctx, from, x.Collections(), nil)
}

// addReduceFieldHints checks the fields that a query reads from the results of a map-reduce index.
func (r *Result) addReduceFieldHints() {
	x := r.db.Index
	if x.Fields == nil || strings.HasPrefix(x.Name, "Auto/") {
		return
	}
	for _, f := range r.plan.mentions.fields {
		if name := f.Path[0].Name; f.Slot == 0 && !f.IsMetadata() && !slices.Contains(x.Fields, name) && !slices.Contains(x.Fields, f.Label) {
			r.addHints(x.unknownFieldHint(name))
		}
	}
}

// addDocumentFieldHints checks the fields that filter and select read from the documents of an index on
// one collection.
func (r *Result) addDocumentFieldHints(ctx context.Context, from HintSource) error {
	p, x := r.plan, r.db.Index
	collections := x.Collections()
	if len(collections) != 1 {
		return nil
	}
	mentions := &Mentions{collection: collections[0]}
	for i, f := range p.mentions.fields {
		info, err := x.Reader.Field(f.Label)
		if err != nil {
			return r.wrapIndexError(err)
		}
		if isFiltered := p.conditionMentions[0] <= i && i < p.conditionMentions[1]; isFiltered || info == nil || !info.Options.Stored {
			mentions.fields = append(mentions.fields, f)
		}
	}
	hints, err := from.Presence.Hints(ctx, from.source(collections[0]), mentions, r.db.Now)
	if err != nil {
		return err
	}
	for _, hint := range hints {
		if slices.Contains(x.Fields, hint.Name) {
			hint = schema.NewHint(hint.Kind, hint.Name, "", fmt.Sprintf(
				"Only the index has the field %q. Test it in where, not in filter or in an expression. "+
					"To select it, let the index store it.", hint.Name))
		}
		if hint.Kind == schema.UnknownField {
			r.addHints(hint)
		}
	}
	return r.addLoadedFieldHints(ctx, from, collections[0])
}

// skipsArchived reports whether the query leaves out the archived documents of its source.
func (r *Result) skipsArchived() bool {
	p := r.plan
	return (p.NeedsIndex() || p.isScan || p.grouping != nil && p.grouping.input.isScan) && !r.db.Archived.Includes(docstore.Archived)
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
	if !slices.ContainsFunc(p.mentions.fields, func(f binding.Field) bool { return f.Slot > 0 }) && p.query.FirstJoin() == nil {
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
		r.addHints(p.linter.CheckSample(i+1, profile.Sample, false)...)
	}
	return nil
}

// probeLoads returns, for each item of the load clause, the collection of a document that it finds, or
// "" if it finds none for the first documents of the source.
func (r *Result) probeLoads(source string) ([]string, error) {
	plan := &Plan{allDocs: source == "", collection: source, loads: slices.Clone(r.plan.documentLoads)}
	collections := make([]string, len(plan.loads))
	for i := range plan.loads {
		item := &plan.loads[i]
		if item.kind != rql.Load {
			item.ids = &jsondoc.Value{} // loads nothing
		}
		if item.join != nil {
			collections[i] = item.join.collection
		}
	}
	tx := r.tx
	if readTx, ok := tx.(*storage.ReadTx); ok { // The scan must not release the pages of the result.
		clone := readTx.Clone()
		defer clone.Close()
		tx = clone
	}
	probe := newResult(r.ctx, plan, tx, r.db, Page{})
	defer probe.Close()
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
