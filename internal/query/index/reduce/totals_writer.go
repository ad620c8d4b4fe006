package reduce

import (
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// TotalsWriter maintains Totals over documents.
type TotalsWriter struct {
	Writer
	totals totalsAggregator
	steps  []step          // the path segments of all keys, parents first
	bound  []jsondoc.Value // the document, followed by the current value of each step
	meta   jsondoc.Value
	keys   []valueSource
	sums   []valueSource
	key    []byte
}

// step is one segment of the path to a key. Several keys may share it.
type step struct {
	parent int // index of the parent's value in boundValues
	name   string
}

// valueSource locates values by a path relative to an element of TotalsWriter.boundValues. For a
// key that is not Whole, the path is empty.
type valueSource struct {
	from int
	path string
}

// metadataName is the field whose full value is not in the body of a document.
const metadataName = "@metadata"

// NewTotalsWriter returns a TotalsWriter for def.
func NewTotalsWriter(def Totals) *TotalsWriter {
	w := &TotalsWriter{totals: totalsAggregator{def: def}}
	w.aggregator = &w.totals
	w.groups.reset()
	for _, k := range def.Keys {
		source := w.pathRoot(k.Path)
		for name := ""; source.path != "" && !k.Whole; {
			name, source.path = jsondoc.CutPath(source.path)
			source.from = w.step(source.from, name)
		}
		w.keys = append(w.keys, source)
	}
	for _, s := range def.Sums {
		w.sums = append(w.sums, w.followKeySteps(w.pathRoot(s.Path)))
	}
	w.bound = make([]jsondoc.Value, len(w.steps)+1)
	return w
}

// addStep returns the index in boundValues of the named step under parent, adding the step if
// necessary.
func (w *TotalsWriter) step(parent int, name string) int {
	i := slices.Index(w.steps, step{parent, name})
	if i < 0 {
		i = len(w.steps)
		w.steps = append(w.steps, step{parent, name})
	}
	return i + 1
}

// pathRoot returns the start of a path: the document or its metadata.
func (w *TotalsWriter) pathRoot(path string) valueSource {
	if name, rest := jsondoc.CutPath(path); name == metadataName {
		return valueSource{from: w.step(0, name), path: rest}
	}
	return valueSource{path: path}
}

// followKeySteps advances source along its path for as long as it shares steps with the keys.
func (w *TotalsWriter) followKeySteps(p valueSource) valueSource {
	for p.path != "" {
		name, rest := jsondoc.CutPath(p.path)
		i := slices.Index(w.steps, step{p.from, name})
		if i < 0 {
			break
		}
		p.from, p.path = i+1, rest
	}
	return p
}

// Put replaces the previous contributions of a document, and returns the number of rows that it now
// produces: one, unless a key path passes through an array. id must be lowercase. Put retains id,
// but not doc. meta is the document's full metadata, or the zero Value if no path refers to the
// metadata.
//
// Put returns a fault.TooLarge error if the document's arrays produce more than rowsMax rows. The
// document then keeps its previous contributions.
func (w *TotalsWriter) Put(id string, doc, meta jsondoc.Value) (rows int, err error) {
	from := len(w.rows)
	w.bound[0], w.meta = doc, meta
	if err := w.expand(0, from); err != nil {
		w.rows = w.rows[:from]
		return 0, err
	}
	if rows = len(w.rows) - from; rows > 1 {
		w.combineRows(from)
	}
	w.add(id, from)
	return rows, nil
}

// expand emits the rows for every combination of values of the steps from i on, with the earlier
// steps bound. The rows of the document start at index firstRow.
func (w *TotalsWriter) expand(i, from int) error {
	if i == len(w.steps) {
		return w.emitRow(from)
	}
	s := &w.steps[i]
	field := w.meta
	if s.parent != 0 || s.name != metadataName || field.IsNull() {
		field, _ = w.bound[s.parent].Member(s.name)
	}
	found, err := w.bindEach(i, field, from)
	if err != nil || found {
		return err
	}
	w.bound[i+1] = jsondoc.Value{}
	return w.expand(i+1, from)
}

// bindEach binds step i to v, or to each of its items in turn, and expands the remaining steps. It
// reports whether there was any value.
func (w *TotalsWriter) bindEach(i int, v jsondoc.Value, from int) (found bool, err error) {
	if v.Kind() != jsondoc.Array {
		w.bound[i+1] = v
		return true, w.expand(i+1, from)
	}
	for item := range v.Items() {
		itemFound, err := w.bindEach(i, item, from)
		if err != nil {
			return true, err
		}
		found = found || itemFound
	}
	return found, nil
}

// emitRow adds a row for the current values of the steps.
func (w *TotalsWriter) emitRow(from int) error {
	if len(w.rows)-from == rowsMax {
		return fault.Errorf(fault.TooLarge, "more than %d rows of one document", rowsMax)
	}
	w.key = w.key[:0]
	for i, k := range w.totals.def.Keys {
		if k.Whole {
			w.key = appendWhole(w.key, w.bound[w.keys[i].from], w.keys[i].path)
		} else {
			w.key = AppendKey(w.key, w.bound[w.keys[i].from])
		}
	}
	data := appendUint(w.data.reserve(16*(len(w.sums)+1)), 1)
	for _, s := range w.sums {
		data = appendEncodedDecimal(data, sum(w.bound[s.from], s.path))
	}
	w.bytes += len(data) + 32
	w.rows = append(w.rows, row{group: w.groups.indexByKey(w.key), data: w.data.commit(data)})
	return nil
}

// appendWholeArrayKey appends all values at path as one array, or null if there are none.
func appendWhole(dst []byte, doc jsondoc.Value, path string) []byte {
	n := 0
	doc.Walk(path, func(jsondoc.Value) bool { n++; return true })
	if n == 0 {
		return AppendKey(dst, jsondoc.Value{})
	}
	dst = appendArray(dst, n)
	doc.Walk(path, func(v jsondoc.Value) bool { dst = AppendKey(dst, v); return true })
	return dst
}

func sum(v jsondoc.Value, path string) (total decimal) {
	v.Walk(path, func(v jsondoc.Value) bool {
		if v.Kind() == jsondoc.Number {
			total = total.add(parseDecimal(v.Raw()))
		}
		return true
	})
	return total
}

// combineRows sums the rows that a document has for the same group into one.
func (w *TotalsWriter) combineRows(from int) {
	rows := w.rows[from:]
	slices.SortFunc(rows, func(a, b row) int { return cmp.Compare(a.group, b.group) })
	kept := rows[:1]
	for _, r := range rows[1:] {
		last := &kept[len(kept)-1]
		if r.group != last.group {
			kept = append(kept, r)
			continue
		}
		a, b := decoder{src: last.data}, decoder{src: r.data}
		data := appendUint(w.data.reserve(16*(len(w.sums)+1)), a.uint()+b.uint())
		for range w.sums {
			data = appendEncodedDecimal(data, a.decimal().add(b.decimal()))
		}
		last.data = w.data.commit(data)
	}
	w.rows = w.rows[:from+len(kept)]
}
