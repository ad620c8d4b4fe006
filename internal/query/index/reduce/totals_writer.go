package reduce

import (
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/numeric"
)

// TotalsWriter maintains Totals over documents.
type TotalsWriter struct {
	Writer
	totals   totalsAggregator
	expander *rowExpander
}

// NewTotalsWriter returns a TotalsWriter for def.
func NewTotalsWriter(def Totals) *TotalsWriter {
	w := &TotalsWriter{totals: totalsAggregator{def: def}}
	w.aggregator = &w.totals
	w.groups.reset()
	var paths []string
	for _, s := range def.Sums {
		paths = append(paths, s.Path)
	}
	w.expander = newDocumentExpander(def.Keys, paths, w.emitRow)
	return w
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
	if rows, err = w.expander.runDocument(doc, meta); err != nil {
		w.rows = w.rows[:firstRow]
		return 0, err
	}
	if rows > 1 {
		w.combineRows(firstRow)
	}
	w.addDocument(id, firstRow)
	return rows, nil
}

// emitRow adds the expander's current row. Its data is a count of 1 followed by its sums, for each
// of which an estimated 16 bytes are reserved.
func (w *TotalsWriter) emitRow(key []byte) error {
	if err := w.reserveRows(keyCopies * len(key)); err != nil {
		return err
	}
	data := appendUint(w.data.reserve(16*(len(w.totals.def.Sums)+1)), 1)
	for i := range w.totals.def.Sums {
		data = appendEncodedDecimal(data, w.sumField(i))
	}
	w.addRow(key, w.data.commit(data))
	return nil
}

func (w *TotalsWriter) sumField(i int) (total numeric.Decimal) {
	w.expander.walk(w.expander.fieldSources[i], func(v jsondoc.Value) {
		if n, ok := Summand(v); ok {
			total = total.Add(n)
		}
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
		data := appendUint(w.data.reserve(16*(len(w.totals.def.Sums)+1)), a.uint()+b.uint())
		for range w.totals.def.Sums {
			data = appendEncodedDecimal(data, a.decimal().Add(b.decimal()))
		}
		last.data = w.data.commit(data)
	}
	w.rows = w.rows[:firstRow+len(kept)]
}
