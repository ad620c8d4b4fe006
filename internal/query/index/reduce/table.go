package reduce

import (
	"bytes"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// TableOptions configures a Table.
type TableOptions struct {
	// Aggregates names the fields of the results. Its paths are ignored in favor of the sources.
	Aggregates Aggregates
	Roots      int      // the number of roots of each document
	Keys       []Source // parallel to Aggregates.Keys
	// Fields is parallel to Aggregates.Fields. Any further elements are for Table.Visit.
	Fields []Source
	// Reserve is called whenever the groups need n more bytes. Table.Add returns its error.
	Reserve func(n int) error
}

// Table groups documents in memory. Its results are those of an AggregatesWriter, except that all
// spellings of a temporal string are one key. It is not safe for concurrent use.
type Table struct {
	options  TableOptions
	expander *rowExpander
	accept   func() (bool, error) // the argument of the current Add

	byKey  map[string]*tableGroup // by canonical key
	groups []*tableGroup          // in order of first appearance
	key    []byte
}

type tableGroup struct {
	key          []byte // the least of its spellings, so that it does not depend on the order of the rows
	count        int64
	accumulators []Accumulator
}

// The estimated memory of a group apart from its keys, and of each of its aggregates. Both include
// the result.
const (
	tableGroupBytes     = 192
	tableAggregateBytes = 192
)

// NewTable returns an empty Table.
func NewTable(o TableOptions) *Table {
	t := &Table{options: o, byKey: map[string]*tableGroup{}}
	t.expander = &rowExpander{keys: o.Aggregates.Keys, rootCount: o.Roots, emit: t.addRow}
	t.expander.plan(o.Keys, o.Fields)
	return t
}

// Add adds the rows of a document for which accept returns true, or all of them if accept is nil. It
// does not retain the roots. It returns the error of accept, or a fault.TooLarge error.
func (t *Table) Add(roots []jsondoc.Value, accept func() (bool, error)) error {
	t.accept = accept
	_, err := t.expander.run(roots)
	return err
}

// Visit is like fieldpath.Path.Visit for an element of TableOptions.Fields, in the row that accept is
// testing. In an array that a key expands, it visits only the item of that row.
func (t *Table) Visit(field int, fn func(jsondoc.Value) bool) bool {
	return t.expander.visit(t.expander.fieldSources[field], fn)
}

func (t *Table) addRow(spelledKey []byte) error {
	if t.accept != nil {
		if ok, err := t.accept(); !ok || err != nil {
			return err
		}
	}
	g, err := t.ensureGroup(spelledKey)
	if err != nil {
		return err
	}
	g.count++
	for i := range g.accumulators {
		a := &g.accumulators[i]
		before := cap(a.text)
		t.expander.walk(t.expander.fieldSources[i], a.Add)
		if grown := cap(a.text) - before; grown > 0 { // An extreme string is also in its sort key and in the result.
			if err := t.options.Reserve(3 * grown); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *Table) ensureGroup(spelledKey []byte) (*tableGroup, error) {
	t.key = t.expander.appendKey(t.key[:0], AppendCanonicalKey)
	if g := t.byKey[string(t.key)]; g != nil {
		if bytes.Compare(spelledKey, g.key) < 0 {
			g.key = append(g.key[:0], spelledKey...)
		}
		return g, nil
	}
	fields := t.options.Aggregates.Fields
	if err := t.options.Reserve(3*len(t.key) + tableGroupBytes + len(fields)*tableAggregateBytes); err != nil {
		return nil, err
	}
	g := &tableGroup{key: slices.Clone(spelledKey), accumulators: make([]Accumulator, len(fields))}
	for i := range fields {
		g.accumulators[i].Op = fields[i].Op
	}
	t.byKey[string(t.key)] = g
	t.groups = append(t.groups, g)
	return g, nil
}

// Results yields a newly allocated result for each group, in order of first appearance.
func (t *Table) Results() iter.Seq2[jsondoc.Doc, error] {
	return func(yield func(jsondoc.Doc, error) bool) {
		f := aggregatesFunction{def: t.options.Aggregates}
		for _, g := range t.groups {
			f.accumulators = g.accumulators
			if result, err := f.appendResult(nil, g.key, g.count); !yield(result, err) || err != nil {
				return
			}
		}
	}
}
