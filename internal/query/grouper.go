package query

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/aggregation"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
)

// computeGroups groups the matches of the input, and returns the number of groups.
func (r *Result) computeGroups() (_ int64, err error) {
	page := r.page
	page.Start, page.Size, page.SkipTotal = 0, allRows, false
	in := newResult(r.ctx, r.plan.grouping.input, r.tx, r.db, page)
	in.report, in.profile = r.reportMemory(), r.profile.fork()
	defer func() {
		in.report = nil // The groups outlive their input.
		in.Close()
	}()
	if err := in.checkAgainstIndex(); err != nil {
		return 0, err
	}
	if in.Total, err = in.count(r.source.documentCount); err != nil {
		return 0, err
	}
	in.profile.lap(sourceStep, false)
	if r.groups, err = in.groupMatches(r.plan.grouping); err != nil {
		return 0, err
	}
	r.IndexName, r.IndexedAt, r.Stale, r.Scanned = in.IndexName, in.IndexedAt, in.Stale, in.Scanned
	r.addHints(in.Hints...)
	r.endInputProfile(in)
	return int64(r.groups.Len()), nil
}

// groupMatches groups the matches of r, which runs the input of plan, in one pass.
func (r *Result) groupMatches(plan *grouping) (*aggregation.Table, error) {
	spec, err := r.withCollations(plan.spec)
	if err != nil {
		return nil, err
	}
	var tables []*aggregation.Table
	addTable := func() (t *aggregation.Table, err error) {
		t = aggregation.NewTable(spec, r.report.reserve)
		if tables = append(tables, t); len(spec.Keys) == 0 { // Totals have their group even without any rows.
			_, err = t.Insert(nil, nil, 0)
		}
		return t, err
	}
	// In a static index, Total counts entries, of which a document can have several.
	if len(spec.Keys)+len(spec.Aggregates) == 0 && !r.plan.testsRows() && r.plan.index == "" {
		t, err := addTable()
		if err == nil {
			t.AddCount(0, r.Total)
		}
		return t, err
	}
	if err := r.buildJoinTables(); err != nil {
		return nil, err
	}
	if err := r.scanMatches(r.plan.filter, func(w *Result) (_ func(*Row) error, err error) {
		g := &grouper{grouping: plan, r: w}
		if g.table, err = addTable(); err == nil {
			g.items, err = w.newFilterRun(plan.itemFilter)
		}
		return g.add, err
	}); err != nil {
		return nil, err
	}
	return tables[0], tables[0].Merge(r.ctx, tables[1:])
}

// withCollations makes min and max order the strings of a field as the named index does.
func (r *Result) withCollations(spec aggregation.Spec) (aggregation.Spec, error) {
	if r.plan.index == "" {
		return spec, nil
	}
	spec.Aggregates = slices.Clone(spec.Aggregates)
	for i := range spec.Aggregates {
		if f, ok := spec.Aggregates[i].Argument.(*binding.Field); ok && f.Slot == 0 {
			info, err := r.db.Index.Reader.Field(f.Label)
			if err != nil {
				return spec, r.wrapIndexError(err)
			}
			spec.Aggregates[i].Initial.StringKey = info.NewStringKey()
		}
	}
	return spec, nil
}

// groupRows yields up to n results of computeGroups, after skipping some.
func (r *Result) groupRows(skip, n int) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		for result, err := range r.groups.Results(skip, n) {
			err = cmp.Or(err, r.ctx.Err())
			if !yield(Row{Document: docstore.Document{Data: result}, officialClient: r.page.OfficialClient}, err) || err != nil {
				return
			}
		}
	}
}

// grouper adds the rows of one worker to its table.
type grouper struct {
	*grouping
	r     *Result
	table *aggregation.Table
	items *filterRun

	values         []jsondoc.Value // of the keys that no expander has encoded
	key, canonical []byte

	// These fields are set when the first array is found at a key.
	expander   *reduce.Expander
	roots      []groupRoot
	rootValues []jsondoc.Value
}

// add adds the current row of the projector.
func (g *grouper) add(*Row) (err error) {
	slots := &g.r.projector.slots
	slots.Projected = g.r.projector.projected
	if g.readPathKeys(slots) {
		err = g.addItem(nil)
	} else {
		err = g.addItems(slots)
	}
	slots.Projected = nil
	return err
}

// readPathKeys starts g.values, and reports whether each path has one value.
func (g *grouper) readPathKeys(slots *binding.Row) bool {
	g.values = g.values[:0]
	for _, k := range g.pathKeys {
		v, isSingle := k.source.Lookup(slots)
		if !isSingle || k.Array || v.Kind() == jsondoc.Array {
			return false
		}
		g.values = append(g.values, v)
	}
	return true
}

// addItem adds one row. expandedKey holds the path keys if the row is from the expander.
func (g *grouper) addItem(expandedKey []byte) (err error) {
	if ok, err := g.items.testCurrentRow(); !ok {
		return err
	}
	slots, group := &g.r.projector.slots, 0
	mark := slots.Mark()
	if len(g.spec.Keys) > 0 {
		if group, err = g.findGroup(slots, expandedKey); err != nil {
			return err
		}
	}
	g.table.Add(group, slots)
	return slots.Finish(mark)
}

func (g *grouper) findGroup(slots *binding.Row, expandedKey []byte) (int, error) {
	if expandedKey != nil {
		g.values = g.values[:0]
		slots.Step()
	}
	for _, e := range g.computedKeys {
		g.values = append(g.values, e.Value(slots))
	}
	g.key = append(g.key[:0], expandedKey...)
	for _, v := range g.values {
		// This also covers the copies of the key in a result.
		if n := len(g.key) + len(v.Raw()); n > outputChunkBytes && !slots.Expect(2*n) {
			return 0, slots.Finish(0)
		}
		g.key = reduce.AppendKey(g.key, v)
	}
	if group := g.table.Find(g.key); group >= 0 {
		return group, nil
	}
	if g.canonical = g.canonical[:0]; expandedKey != nil {
		g.canonical = g.expander.AppendCanonicalKey(g.canonical)
	}
	for _, v := range g.values {
		g.canonical = reduce.AppendCanonicalKey(g.canonical, v)
	}
	return g.table.Insert(g.key, g.canonical, g.r.block)
}

// addItems adds a row for each combination of the items that the keys select.
func (g *grouper) addItems(slots *binding.Row) error {
	if g.expander == nil {
		o := reduce.ExpanderOptions{Emit: g.addItem}
		for _, k := range g.pathKeys {
			o.Keys, o.KeySources = append(o.Keys, reduce.Key{WholeArray: k.Array}), append(o.KeySources, g.source(&k.source))
		}
		for _, f := range g.itemFields {
			o.Fields = append(o.Fields, g.source(f))
		}
		o.Roots = len(g.roots)
		g.expander, g.rootValues = reduce.NewExpander(o), make([]jsondoc.Value, o.Roots)
	}
	for i := range g.roots {
		g.rootValues[i] = g.roots[i].read(slots)
	}
	slots.Items = g.expander
	err := g.expander.Expand(g.rootValues)
	if slots.Items = nil; err != nil {
		return fmt.Errorf("group %s: %w", slots.Source.ID, err)
	}
	return nil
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

// source returns f as a path from a root, which it adds if necessary. Fields in the same documents
// share their root, so that paths through one array are paired by item.
func (g *grouper) source(f *binding.Field) reduce.Source {
	root, path := groupRoot{slot: f.Slot}, f.Path
	switch wrapper := (fieldpath.Path{{Name: wrapperName}}); {
	case f.BindsSizeLate(), f.Slot == 0 && slices.Contains(g.r.projectedFields, f.Label):
		root.kind, root.field, path = fieldRoot, f, wrapper
	case f.Slot > 0 && g.input.loads[f.Slot-1].array:
		root.kind, path = fieldRoot, append(wrapper, f.Path...)
	case f.IsMetadata():
		root.kind = metadataRoot
	}
	i := slices.Index(g.roots, root)
	if i < 0 {
		i, g.roots = len(g.roots), append(g.roots, root)
	}
	return reduce.Source{Root: i, Path: path}
}

// read returns the value of the root in a row, or null if there is none.
func (root *groupRoot) read(row *binding.Row) jsondoc.Value {
	if doc := row.Document(root.slot); doc != nil && root.kind == metadataRoot {
		return row.Metadata(doc)
	}
	v := cmp.Or(root.field, &binding.Field{Slot: root.slot}).Value(row)
	if root.kind != fieldRoot || len(v.Raw()) == 0 {
		return v
	}
	return row.Parse(append(v.AppendJSON([]byte(`{"`+wrapperName+`":`)), '}'))
}
