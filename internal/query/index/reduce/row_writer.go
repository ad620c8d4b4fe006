package reduce

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// RowWriter stores the map results of documents, and the result of a reduce function for each
// group.
type RowWriter struct {
	Writer
	// trees is the aggregator, which maintains the tree of each group.
	trees      treeAggregator
	keyValues  []jsondoc.Value
	encodedKey []byte
	text       []byte
}

// NewRowWriter returns a RowWriter that reduces with f.
func NewRowWriter(f Function) *RowWriter {
	w := &RowWriter{trees: treeAggregator{function: f}}
	w.trees.general, _ = f.(GeneralFunction)
	w.aggregator = &w.trees
	w.groups.reset()
	return w
}

// Put replaces the previous rows of a document with rows, using only the names and values of their
// fields. id must be lowercase. Put retains id, but not rows.
//
// Rows of one document with the same key are reduced immediately. If the reduce function fails, Put
// returns its error, and the document keeps its previous rows.
func (w *RowWriter) Put(ctx context.Context, id string, rows []entry.Entry) error {
	return w.replaceDocumentRows(ctx, id, func() error { return w.putRows(ctx, rows) })
}

// replaceDocumentRows replaces the rows of a document with the rows that addRows buffers.
func (w *RowWriter) replaceDocumentRows(ctx context.Context, id string, addRows func() error) error {
	firstRow := len(w.rows)
	err := addRows()
	if err == nil && len(w.rows) > firstRow+1 {
		err = w.combineRows(ctx, firstRow)
	}
	if err != nil {
		w.rows = w.rows[:firstRow]
		return err
	}
	w.addDocument(id, firstRow)
	return nil
}

// putRows encodes rows, finds their groups, and appends them to w.rows.
func (w *RowWriter) putRows(ctx context.Context, rows []entry.Entry) error {
	for _, e := range rows {
		data, err := w.encodeEntry(e)
		expanded := []jsondoc.Doc{data}
		if err == nil && w.trees.general != nil {
			expanded, err = w.trees.general.Expand(ctx, data)
		}
		for i := 0; i < len(expanded) && err == nil; i++ {
			err = w.putRow(expanded[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *RowWriter) putRow(data jsondoc.Doc) (err error) {
	if w.keyValues, err = w.trees.function.AppendKey(w.keyValues[:0], data.Root()); err != nil {
		return err
	}
	w.encodedKey = w.encodedKey[:0]
	for _, v := range w.keyValues {
		w.encodedKey = AppendKey(w.encodedKey, v)
	}
	w.addRow(w.encodedKey, data)
	return nil
}

// encodeEntry encodes an entry as an object, which is stored in w.data.
func (w *RowWriter) encodeEntry(e entry.Entry) (jsondoc.Doc, error) {
	text := append(w.text[:0], '{')
	for i, f := range e.Fields {
		if err := w.reserveRows(2 * (len(text) + len(f.Value.Raw()))); err != nil {
			return nil, err
		}
		if i > 0 {
			text = append(text, ',')
		}
		text = append(jsondoc.AppendString(text, f.Name), ':')
		text = f.Value.AppendJSON(text)
	}
	text = append(text, '}')
	w.text = text
	doc, err := w.trees.parser.Append(w.data.reserve(2*len(text)), text)
	return w.data.commit(doc), err
}

// combineRows combines the rows that a document has for the same group into one; see multi_row.go.
func (w *RowWriter) combineRows(ctx context.Context, firstRow int) error {
	rows := w.rows[firstRow:]
	slices.SortStableFunc(rows, func(a, b row) int { return a.group - b.group })
	kept := rows[:0]
	for len(rows) > 0 {
		n := 1
		for n < len(rows) && rows[n].group == rows[0].group {
			n++
		}
		combined := rows[0]
		if n > 1 {
			w.trees.reduceInput = w.trees.reduceInput[:0]
			for _, r := range rows[:n] {
				w.trees.reduceInput = append(w.trees.reduceInput, jsondoc.Doc(r.data).Root())
			}
			w.trees.memory.reset()
			result, err := w.trees.reduce(ctx, &w.trees.memory)
			if err != nil {
				return err
			}
			combined.data = w.data.commit(appendMultiRow(w.data.reserve(len(result)+nodeBytesMax), result, rows[:n]))
			w.batchBytes += len(combined.data)
		}
		kept, rows = append(kept, combined), rows[n:]
	}
	w.rows = w.rows[:firstRow+len(kept)]
	return nil
}
