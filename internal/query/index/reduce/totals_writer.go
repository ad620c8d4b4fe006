package reduce

import (
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// TotalsWriter maintains Totals over documents.
//
// To produce the rows of a document, it splits the paths of the keys into segments, and binds each
// segment to one value at a time, like the variables of nested loops. A segment that names an array
// is bound to each item in turn. Every combination of bound values is one row.
type TotalsWriter struct {
	Writer
	totals      totalsAggregator
	segments    []pathSegment   // the path segments of all keys, parents first
	boundValues []jsondoc.Value // the document, followed by the current value of each segment
	// meta is the metadata of the document that is being put.
	meta       jsondoc.Value
	keySources []valueSource
	sumSources []valueSource
	encodedKey []byte
}

// pathSegment is one segment of the path to a key. Several keys may share it.
type pathSegment struct {
	parent int // index of the parent's value in boundValues
	name   string
}

// valueSource locates values by a path relative to an element of TotalsWriter.boundValues. For a
// key that is not Whole, the path is empty.
type valueSource struct {
	valueIndex int
	path       string
}

// metadataName is the name of the metadata field. The body of a document has only part of the
// metadata, so paths through this field read the meta argument of Put instead.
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
			source.valueIndex = w.addSegment(source.valueIndex, name)
		}
		w.keySources = append(w.keySources, source)
	}
	for _, s := range def.Sums {
		w.sumSources = append(w.sumSources, w.followKeySegments(w.pathRoot(s.Path)))
	}
	w.boundValues = make([]jsondoc.Value, len(w.segments)+1)
	return w
}

// addSegment returns the index in boundValues of the named segment under parent, adding the segment
// if necessary.
func (w *TotalsWriter) addSegment(parent int, name string) int {
	i := slices.Index(w.segments, pathSegment{parent, name})
	if i < 0 {
		i = len(w.segments)
		w.segments = append(w.segments, pathSegment{parent, name})
	}
	return i + 1
}

// pathRoot returns the start of a path: the document or its metadata.
func (w *TotalsWriter) pathRoot(path string) valueSource {
	if name, rest := jsondoc.CutPath(path); name == metadataName {
		return valueSource{valueIndex: w.addSegment(0, name), path: rest}
	}
	return valueSource{path: path}
}

// followKeySegments advances source along its path for as long as it shares segments with the keys.
// A sum through an array that a key expands thus sees only the current item.
func (w *TotalsWriter) followKeySegments(source valueSource) valueSource {
	for source.path != "" {
		name, rest := jsondoc.CutPath(source.path)
		i := slices.Index(w.segments, pathSegment{source.valueIndex, name})
		if i < 0 {
			break
		}
		source.valueIndex, source.path = i+1, rest
	}
	return source
}

// Put replaces the previous contributions of a document, and returns the number of rows that it now
// produces: one, unless a key path passes through an array. id must be lowercase. Put retains id,
// but not doc. meta is the document's full metadata, or the zero Value if no path refers to the
// metadata.
//
// Put returns a fault.TooLarge error if the document's arrays produce more than rowsMax rows. The
// document then keeps its previous contributions.
func (w *TotalsWriter) Put(id string, doc, meta jsondoc.Value) (rows int, err error) {
	firstRow := len(w.rows)
	w.boundValues[0], w.meta = doc, meta
	if err := w.expand(0, firstRow); err != nil {
		w.rows = w.rows[:firstRow]
		return 0, err
	}
	if rows = len(w.rows) - firstRow; rows > 1 {
		w.combineRows(firstRow)
	}
	w.addDocument(id, firstRow)
	return rows, nil
}

// expand emits the rows for every combination of values of the segments from i on, with the earlier
// segments bound. A missing value or an empty array counts as one null. The top-level segment
// metadataName takes its value from w.meta, unless that is null. The rows of the document start at
// index firstRow of w.rows.
func (w *TotalsWriter) expand(i, firstRow int) error {
	if i == len(w.segments) {
		return w.emitRow(firstRow)
	}
	s := &w.segments[i]
	field := w.meta
	if s.parent != 0 || s.name != metadataName || field.IsNull() {
		field, _ = w.boundValues[s.parent].Member(s.name)
	}
	found, err := w.bindEach(i, field, firstRow)
	if err != nil || found {
		return err
	}
	w.boundValues[i+1] = jsondoc.Value{}
	return w.expand(i+1, firstRow)
}

// bindEach binds segment i to v, or to each of its items in turn, and expands the remaining
// segments. It reports whether there was any value.
func (w *TotalsWriter) bindEach(i int, v jsondoc.Value, firstRow int) (found bool, err error) {
	if v.Kind() != jsondoc.Array {
		w.boundValues[i+1] = v
		return true, w.expand(i+1, firstRow)
	}
	for item := range v.Items() {
		itemFound, err := w.bindEach(i, item, firstRow)
		if err != nil {
			return true, err
		}
		found = found || itemFound
	}
	return found, nil
}

// emitRow adds a row for the current values of the segments. The row's data is a count of 1
// followed by its sums, and 16 bytes are reserved for each of these numbers as an estimate. For the
// size of the batch, emitRow estimates an overhead of 32 bytes per row.
func (w *TotalsWriter) emitRow(firstRow int) error {
	if len(w.rows)-firstRow == rowsMax {
		return fault.Errorf(fault.TooLarge, "more than %d rows from one document", rowsMax)
	}
	w.encodedKey = w.encodedKey[:0]
	for i, k := range w.totals.def.Keys {
		if k.Whole {
			w.encodedKey = appendWholeArrayKey(w.encodedKey, w.boundValues[w.keySources[i].valueIndex], w.keySources[i].path)
		} else {
			w.encodedKey = AppendKey(w.encodedKey, w.boundValues[w.keySources[i].valueIndex])
		}
	}
	data := appendUint(w.data.reserve(16*(len(w.sumSources)+1)), 1)
	for _, s := range w.sumSources {
		data = appendEncodedDecimal(data, sumAtPath(w.boundValues[s.valueIndex], s.path))
	}
	w.batchBytes += len(data) + 32
	w.rows = append(w.rows, row{group: w.groups.indexByKey(w.encodedKey), data: w.data.commit(data)})
	return nil
}

// appendWholeArrayKey appends all values at path as one array, or null if there are none.
func appendWholeArrayKey(dst []byte, doc jsondoc.Value, path string) []byte {
	n := 0
	doc.Walk(path, func(jsondoc.Value) bool { n++; return true })
	if n == 0 {
		return AppendKey(dst, jsondoc.Value{})
	}
	dst = appendArrayHeader(dst, n)
	doc.Walk(path, func(v jsondoc.Value) bool { dst = AppendKey(dst, v); return true })
	return dst
}

func sumAtPath(v jsondoc.Value, path string) (total decimal) {
	v.Walk(path, func(v jsondoc.Value) bool {
		if v.Kind() == jsondoc.Number {
			total = total.add(parseDecimal(v.Raw()))
		}
		return true
	})
	return total
}

// combineRows sums the rows that a document has for the same group into one.
func (w *TotalsWriter) combineRows(firstRow int) {
	rows := w.rows[firstRow:]
	slices.SortFunc(rows, func(a, b row) int { return cmp.Compare(a.group, b.group) })
	kept := rows[:1]
	for _, r := range rows[1:] {
		last := &kept[len(kept)-1]
		if r.group != last.group {
			kept = append(kept, r)
			continue
		}
		a, b := decoder{src: last.data}, decoder{src: r.data}
		data := appendUint(w.data.reserve(16*(len(w.sumSources)+1)), a.uint()+b.uint())
		for range w.sumSources {
			data = appendEncodedDecimal(data, a.decimal().add(b.decimal()))
		}
		last.data = w.data.commit(data)
	}
	w.rows = w.rows[:firstRow+len(kept)]
}
