package linq

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// GeneralReduce runs a reduce that has a where clause or a second from clause. It implements
// reduce.GeneralFunction, so that the results do not depend on how a group is divided into steps:
//
//   - The clauses before the grouping apply only to the results of maps.
//   - A where clause after the grouping applies only to a whole group.
//   - The output of a reduce with a from clause cannot take the place of its input. Its partial result
//     is therefore an array of its rows. So is a partial result that fails, which may be what a where
//     clause guards against, and one that a where clause would judge differently (see whereNeedsRows).
type GeneralReduce struct{ Plain *Reduce }

// If a from clause precedes the grouping, each row is an object with these two properties: the parts
// of the key, and the element of the group.
const expandedKey, expandedItem = 0, 1

// IsGeneral reports whether red must be run as a GeneralReduce.
func (red *Reduce) IsGeneral() bool { return red.hasWhere || red.hasFrom }

// AppendKey is like Reduce.AppendKey, for a row that Expand has returned.
func (g GeneralReduce) AppendKey(dst []jsondoc.Value, row jsondoc.Value) ([]jsondoc.Value, error) {
	return g.Plain.AppendKey(dst, row)
}

// Expand applies the clauses before the grouping to the result of a map.
func (g GeneralReduce) Expand(ctx context.Context, row jsondoc.Doc) (rows []jsondoc.Doc, err error) {
	red, size := g.Plain, 0
	red.run.reset(ctx, nil)
	red.run.vars[0] = value{kind: object, json: row.Root()}
	g.runWithWhere(red.beforeGrouping, func(r *run) {
		if red.expandsRows {
			row, r.err = g.expandedRow()
			size += len(row)
			r.checkResultSize(size)
		}
		rows = append(rows, row)
	})
	return rows, red.run.err
}

// expandedRow returns the row for the current values of the variables.
func (g GeneralReduce) expandedRow() (jsondoc.Doc, error) {
	red, r := g.Plain, &g.Plain.run
	key, err := red.appendBoundKey(nil)
	if err != nil {
		return nil, err
	}
	item := r.vars[0]
	if red.item != nil {
		item = red.item(r)
	}
	text := append(appendArray([]byte(`{"Key":`), key), `,"Item":`...)
	return red.appendResult(nil, append(appendMarkedJSON(text, item, r.builder.options), '}'))
}

// Reduce appends the partial result of some rows of a group.
func (g GeneralReduce) Reduce(ctx context.Context, dst []byte, rows []jsondoc.Value) ([]byte, error) {
	rows = flattenRows(rows)
	if !g.Plain.keepsRows {
		if result, err := g.Plain.Reduce(ctx, dst, rows); err == nil {
			return result, nil
		}
	}
	g.Plain.run.reset(ctx, nil)
	return g.Plain.appendResult(dst, appendArray(nil, rows))
}

// Finish appends the outputs of a whole group: an object if there is one, and otherwise an array.
func (g GeneralReduce) Finish(ctx context.Context, dst []byte, rows []jsondoc.Value) ([]byte, error) {
	red, count := g.Plain, 0
	red.bindGroup(ctx, flattenRows(rows))
	red.resultJSON = append(red.resultJSON, '[')
	g.runWithWhere(red.afterGrouping, func(r *run) {
		if count++; count > 1 {
			red.resultJSON = append(red.resultJSON, ',')
		}
		red.writeResult(r)
	})
	if count == 1 {
		return red.appendResult(dst, red.resultJSON[1:])
	}
	return red.appendResult(dst, append(red.resultJSON, ']'))
}

func (g GeneralReduce) runWithWhere(p *pipeline, emit func(*run)) {
	g.Plain.appliesWhere = true
	p.run(&g.Plain.run, emit)
	g.Plain.appliesWhere = false
}

// flattenRows replaces each array among rows with its items.
func flattenRows(rows []jsondoc.Value) []jsondoc.Value {
	flat := make([]jsondoc.Value, 0, len(rows))
	for _, row := range rows {
		if row.Kind() == jsondoc.Array {
			flat = slices.AppendSeq(flat, row.Items())
		} else {
			flat = append(flat, row)
		}
	}
	return flat
}

func appendArray(dst []byte, items []jsondoc.Value) []byte {
	dst = append(dst, '[')
	for i, item := range items {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = item.AppendJSON(dst)
	}
	return append(dst, ']')
}
