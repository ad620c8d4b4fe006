package reduce

import (
	"context"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/numeric"
)

// Aggregates is like Totals, but supports every Operator.
type Aggregates struct {
	Keys       []Key
	CountField string // name of the field with the row count
	Fields     []Aggregate
}

// Aggregate applies an operator to the values at a path, which it resolves as Sum does.
type Aggregate struct {
	Op         Operator
	Name, Path string
}

// These fields follow the aggregates of a row or result, so that partial results can be combined
// exactly. Each is left out unless it is needed.
const (
	// averagesName names an array with the sum and the count of each average.
	averagesName = "@averages"
	// exactName names an array with an item for each aggregate: its number as a string if a JSON number
	// would be rounded, and otherwise null. The number of an average is its sum.
	exactName = "@exact"
)

// AggregatesWriter maintains Aggregates over documents. A minimum or maximum cannot be undone by
// subtraction, so it stores rows, as a RowWriter with a built-in map and reduce function.
type AggregatesWriter struct {
	*RowWriter
	expander *rowExpander
	function *aggregatesFunction
}

// NewAggregatesWriter returns an AggregatesWriter for def.
func NewAggregatesWriter(def Aggregates) *AggregatesWriter {
	f := &aggregatesFunction{def: def, accumulators: make([]Accumulator, len(def.Fields))}
	w := &AggregatesWriter{RowWriter: NewRowWriter(f), function: f}
	var paths []string
	for _, field := range def.Fields {
		paths = append(paths, field.Path)
	}
	w.expander = newDocumentExpander(def.Keys, paths, w.emitRow)
	return w
}

// PutDocument is like TotalsWriter.Put.
func (w *AggregatesWriter) PutDocument(ctx context.Context, id string, doc, meta jsondoc.Value) (rows int, err error) {
	err = w.replaceDocumentRows(ctx, id, func() (err error) {
		rows, err = w.expander.runDocument(doc, meta)
		return err
	})
	return rows, err
}

// emitRow adds the expander's current row, in the form of the result of a group with only that row.
func (w *AggregatesWriter) emitRow(key []byte) error {
	if err := w.reserveRows(keyCopies * len(key)); err != nil {
		return err
	}
	f := w.function
	f.reset()
	for i := range f.accumulators {
		w.expander.walk(w.expander.fieldSources[i], f.accumulators[i].Add)
	}
	data, err := f.appendResult(w.data.reserve(2*len(f.text)), key, 1)
	if err != nil {
		return err
	}
	w.addRow(key, w.data.commit(data))
	return nil
}

// aggregatesFunction is the Function for Aggregates. Its rows and results have the same fields, in
// this order: the keys, the count, the aggregates, averagesName and exactName.
type aggregatesFunction struct {
	def          Aggregates
	accumulators []Accumulator // parallel to def.Fields
	parser       jsondoc.Parser
	key, text    []byte
}

func (f *aggregatesFunction) reset() {
	for i, field := range f.def.Fields {
		f.accumulators[i] = Accumulator{Op: field.Op}
	}
}

func (f *aggregatesFunction) AppendKey(dst []jsondoc.Value, row jsondoc.Value) ([]jsondoc.Value, error) {
	for i := range f.def.Keys {
		dst = append(dst, row.At(i))
	}
	return dst, nil
}

func (f *aggregatesFunction) Reduce(_ context.Context, dst []byte, rows []jsondoc.Value) ([]byte, error) {
	f.reset()
	var total int64
	for _, row := range rows {
		count, _ := row.At(len(f.def.Keys)).Int64()
		total += count
		f.accumulate(row)
	}
	f.key = f.key[:0]
	for i := range f.def.Keys {
		f.key = AppendKey(f.key, rows[0].At(i))
	}
	return f.appendResult(dst, f.key, total)
}

// accumulate adds the aggregates of a row or a partial result.
func (f *aggregatesFunction) accumulate(row jsondoc.Value) {
	averages, _ := row.Field(averagesName)
	// A key can be named exactName too, but is never the last field.
	lastName, exact := row.Entry(row.Len() - 1)
	hasExact := exact.Len() == len(f.accumulators) && string(lastName.Bytes(nil)) == exactName
	next := 0
	for i := range f.accumulators {
		a := &f.accumulators[i]
		var number numeric.Decimal
		isExact := hasExact && exact.At(i).Kind() == jsondoc.String
		if isExact {
			number, isExact = numeric.ParseExact(string(exact.At(i).Bytes(nil)))
		}
		switch {
		case a.Op == OpAvg:
			if !isExact {
				number = numeric.Parse(averages.At(next).Raw())
			}
			count, _ := averages.At(next + 1).Int64()
			a.AddPartialSum(number, count)
			next += 2
		case !isExact:
			a.Add(row.At(len(f.def.Keys) + 1 + i))
		case a.Op == OpSum:
			a.AddPartialSum(number, 1)
		default:
			a.offerNumber(number, nil)
		}
	}
}

// appendResult appends a document with the encoded group key, the row count and the accumulators.
func (f *aggregatesFunction) appendResult(dst, key []byte, count int64) (result []byte, err error) {
	text := append(f.text[:0], '{')
	for _, k := range f.def.Keys {
		if text, key, err = AppendKeyText(appendFieldName(text, k.Name), key); err != nil {
			return dst, err
		}
	}
	text = strconv.AppendInt(appendFieldName(text, f.def.CountField), count, 10)
	for i, field := range f.def.Fields {
		text = f.accumulators[i].AppendJSON(appendFieldName(text, field.Name))
	}
	f.text = append(f.appendExact(f.appendAverages(text)), '}')
	return f.parser.Append(dst, f.text)
}

// appendAverages appends the field averagesName if there are any averages.
func (f *aggregatesFunction) appendAverages(text []byte) []byte {
	start := len(text)
	for i := range f.accumulators {
		a := &f.accumulators[i]
		if a.Op != OpAvg {
			continue
		}
		if len(text) == start {
			text = append(appendFieldName(text, averagesName), '[')
		}
		text = append(a.number.Append(text), ',')
		text = append(strconv.AppendInt(text, a.count, 10), ',')
	}
	if len(text) > start {
		text[len(text)-1] = ']'
	}
	return text
}

// appendExact appends the field exactName if the text of any number is rounded.
func (f *aggregatesFunction) appendExact(text []byte) []byte {
	isRounded := func(a Accumulator) bool { return !a.isString && a.number.IsRoundedInText() }
	if !slices.ContainsFunc(f.accumulators, isRounded) {
		return text
	}
	text = append(appendFieldName(text, exactName), '[')
	for _, a := range f.accumulators {
		if isRounded(a) {
			text = append(a.number.AppendExact(append(text, '"')), `",`...)
		} else {
			text = append(text, "null,"...)
		}
	}
	text[len(text)-1] = ']'
	return text
}

// appendFieldName starts the next field of the unfinished JSON object in text.
func appendFieldName(text []byte, name string) []byte {
	if len(text) > len("{") {
		text = append(text, ',')
	}
	return append(jsondoc.AppendString(text, name), ':')
}
