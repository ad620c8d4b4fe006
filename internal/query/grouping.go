package query

import (
	"fmt"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// grouping computes the groups of a query while it runs. Its results have the form of those in an auto
// map-reduce index, so the later steps treat both alike.
type grouping struct {
	input *Plan // finds the documents
	// itemFilter holds the conditions on paths that start like a key. A key through an array makes a row
	// of each item, and these conditions test that item.
	itemFilter *filter
	table      reduce.TableOptions
	roots      []groupRoot
}

// groupRoot is a value from which the paths of a grouping start.
type groupRoot struct {
	kind  rootKind
	slot  int
	field *binding.Field // for fieldRoot
}

type rootKind uint8

const (
	bodyRoot     rootKind = iota // the document in the slot
	metadataRoot                 // an object with its metadata
	fieldRoot                    // an object whose field wrapperName has the value of a binding.Field
)

const wrapperName = "value"

// planGrouping plans the grouping of the documents that satisfy the terms of where and filter.
func (pl *planner) planGrouping(g *groupScope, q *rql.Query, where, filter []rql.Condition, filterLimit rql.Value) *grouping {
	if hasSummaries(q.Select) {
		pl.reject(q.GroupBy[0].Pos, "facets and suggestions do not support group by", "remove group by")
	}
	plan := &grouping{input: &Plan{params: pl.params.doc, loads: pl.loads, limit: limitClause{size: allRows}}}
	plan.addKeysAndAggregates(g)
	pl.lint(rql.Conjoin(where), binding.Search)
	pl.lint(rql.Conjoin(filter), binding.Filter)

	var itemTerms []rql.Condition
	takeItemTerm := func(term rql.Condition) bool {
		isItemTerm := g.startsLikeKey(term) && !requiresIndex(term)
		if isItemTerm {
			itemTerms = append(itemTerms, term)
		}
		return isItemTerm
	}
	where, filter = slices.DeleteFunc(where, takeItemTerm), slices.DeleteFunc(filter, takeItemTerm)
	pl.planFrom(&q.From, plan.input)
	pl.planMatches(plan.input, q, rql.Conjoin(where), nil)
	plan.input.isScan = plan.input.lookup == nil
	plan.input.filter = pl.planFilter(rql.Conjoin(filter), binding.Filter, filterLimit)
	if plan.input.lookup != nil && plan.input.lookup.hasVectorSearch {
		pl.reject(q.GroupBy[0].Pos, "vector.search() cannot be combined with group by", "use a facet to count its results")
	}
	if itemTerms != nil {
		pl.checkResidual(q, plan.input, rql.Conjoin(itemTerms))
		plan.itemFilter = pl.compileFilter(rql.Conjoin(itemTerms), func(v rql.Value) (condition.Operand, error) {
			f, err := pl.bindOperand(v, binding.Search)
			if err != nil || f.IsID || f.IsWholeDocument() {
				return f, err
			}
			plan.table.Fields = append(plan.table.Fields, plan.source(f))
			return itemOperand(len(plan.table.Fields) - 1), nil
		})
	}
	plan.input.series = pl.series
	plan.table.Roots = len(plan.roots)
	return plan
}

// startsLikeKey reports whether c has a path whose first name is that of a key.
func (g *groupScope) startsLikeKey(c rql.Condition) (found bool) {
	rql.InspectOperands(c, g.pl.isDeclared, func(v rql.Value) {
		if path, ok := v.(*rql.Path); ok {
			f := g.pl.scope.Bind(path, binding.Search)
			found = found || slices.ContainsFunc(g.keys, func(k groupKey) bool {
				isArraySlot := f.Slot > 0 && g.pl.loads[f.Slot-1].array
				return k.source.Slot == f.Slot && !k.Array && (isArraySlot || k.source.Path.CommonSteps(f.Path) > 0)
			})
		}
	})
	return found
}

func (plan *grouping) addKeysAndAggregates(g *groupScope) {
	def := &plan.table.Aggregates
	def.CountField = index.RequiredField{Kind: index.Count}.Name()
	for i := range g.keys {
		k := &g.keys[i]
		def.Keys = append(def.Keys, reduce.Key{Name: k.name, WholeArray: k.Array})
		plan.table.Keys = append(plan.table.Keys, plan.source(&k.source))
	}
	for i := range g.aggregates {
		if a := &g.aggregates[i]; a.Kind != index.Count {
			def.Fields = append(def.Fields, reduce.Aggregate{Op: a.Kind.Operator(), Name: a.Name()})
			plan.table.Fields = append(plan.table.Fields, plan.source(&a.argument))
		}
	}
}

// source returns f as a path from a root, which it adds if necessary. Fields in the same documents
// share their root, so that paths through one array are paired by item.
func (plan *grouping) source(f *binding.Field) reduce.Source {
	root, path := groupRoot{slot: f.Slot}, f.Path
	switch wrapper := (fieldpath.Path{{Name: wrapperName}}); {
	case f.BindsSizeLate():
		root.kind, root.field, path = fieldRoot, f, wrapper
	case f.Slot > 0 && plan.input.loads[f.Slot-1].array:
		root.kind, path = fieldRoot, append(wrapper, f.Path...)
	case f.IsMetadata():
		root.kind = metadataRoot
	}
	i := slices.Index(plan.roots, root)
	if i < 0 {
		i, plan.roots = len(plan.roots), append(plan.roots, root)
	}
	return reduce.Source{Root: i, Path: path}
}

// read returns the value of the root in a row, or null if there is none.
func (root *groupRoot) read(row *binding.Row) (jsondoc.Value, error) {
	doc := row.Document(root.slot)
	switch {
	case root.kind == fieldRoot:
	case doc == nil:
		return jsondoc.Value{}, nil
	case root.kind == metadataRoot:
		return row.Metadata(doc), nil
	default:
		return doc.Data.Root(), nil
	}
	f := root.field
	if f == nil {
		f = &binding.Field{Slot: root.slot}
	}
	text, found := f.AppendJSON([]byte(`{"`+wrapperName+`":`), row)
	if !found {
		return jsondoc.Value{}, nil
	}
	wrapper, err := jsondoc.Parse(append(text, '}'))
	return wrapper.Root(), err
}

// itemOperand is an element of reduce.TableOptions.Fields, in the row that a table is testing.
type itemOperand int

func (i itemOperand) Any(r *binding.Row, fn func(jsondoc.Value) bool) bool {
	return !r.Items.Visit(int(i), func(found jsondoc.Value) bool {
		return found.Flatten(func(v jsondoc.Value) bool { return !fn(v) })
	})
}

func (i itemOperand) Exists(r *binding.Row) bool {
	return !r.Items.Visit(int(i), func(jsondoc.Value) bool { return false })
}

// computeGroups groups the documents of the input, and returns the number of groups.
func (r *Result) computeGroups() (int64, error) {
	plan := r.plan.grouping
	in := newResult(r.ctx, plan.input, r.tx, r.db, Page{Size: allRows, OfficialClient: r.page.OfficialClient})
	defer in.Close()
	options := plan.table
	options.Reserve = in.reserve
	table := reduce.NewTable(options)
	if err := in.addToTable(plan, table); err != nil {
		return 0, err
	}
	r.IndexName, r.IndexedAt, r.Stale, r.Scanned = in.IndexName, in.IndexedAt, in.Stale, in.Scanned
	r.addHints(in.Hints...)
	for result, err := range table.Results() {
		if err == nil {
			result, err = r.plan.trimResult(result)
		}
		if err != nil {
			return 0, fmt.Errorf("compute a group: %w", err)
		}
		size := int64(cap(result) + mapEntryBytes) // The table has reserved it.
		r.memory.ForceGrow(size)
		in.memory.Shrink(size)
		r.groups = append(r.groups, result)
	}
	return int64(len(r.groups)), nil
}

// addToTable adds the matches of r, which runs the input of plan, in one pass.
func (r *Result) addToTable(plan *grouping, table *reduce.Table) error {
	if r.plan.lookup != nil || r.plan.access.kind == accessIDs {
		if _, err := r.count(0); err != nil {
			return err
		}
	}
	items, err := r.newFilterRun(plan.itemFilter)
	if err != nil {
		return err
	}
	var accept func() (bool, error)
	if items != nil {
		accept, r.projector.slots.Items = items.testCurrentRow, table
	}
	roots := make([]jsondoc.Value, len(plan.roots))
	return r.forEachPassingMatch(func(_ int, row *Row) (err error) {
		err = r.projector.moveTo(r, row)
		for i := 0; i < len(roots) && err == nil; i++ {
			roots[i], err = plan.roots[i].read(&r.projector.slots)
		}
		if err == nil {
			err = table.Add(roots, accept)
		}
		if err != nil {
			return fmt.Errorf("group %s: %w", row.Document.ID, err)
		}
		return nil
	})
}

// groupRows yields the results of computeGroups.
func (r *Result) groupRows() iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		for _, result := range r.groups {
			row, err := Row{Document: docstore.Document{Data: result}, officialClient: r.page.OfficialClient}, r.ctx.Err()
			if !yield(row, err) || err != nil {
				return
			}
		}
	}
}
