package reduce

import (
	"context"
	"fmt"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/numeric"
)

// Totals defines a reduce that counts and sums by key. Each result is an object with one field for
// each Key, one for CountField and one for each Sum, so all their names must be distinct.
type Totals struct {
	Keys       []Key  // at least one
	CountField string // name of the field with the row count; empty for none
	Sums       []Sum
}

// Key is a path by whose values documents are grouped, in the syntax of fieldpath.Parse.
//
// An array on the path produces one row per item. Keys that pass through the same array take their
// values from the same item. A missing value gives a null key. If WholeArray is set, all values at
// the path form one array, which is the key.
type Key struct {
	Name, Path string
	WholeArray bool
}

// Sum adds the numbers and time spans at a path, and ignores other values. If a key produces one row
// per array item, a path through that array sums only the row's item.
type Sum struct{ Name, Path string }

// The state in a group's record is the row count followed by one decimal for each Sum. The
// contribution of a document has the same encoding.

// totalsAggregator is the aggregator for groups that store only totals.
type totalsAggregator struct {
	def    Totals
	counts []int64           // pending change of the row count, by index in Writer.groups
	sums   []numeric.Decimal // pending changes of the sums: len(def.Sums) for each group, in the same order
	parser jsondoc.Parser
	text   []byte
	result []byte
	state  []byte
}

func (*totalsAggregator) needsOldData() bool { return true }

func (t *totalsAggregator) reset() {
	t.counts, t.sums = resetSlice(t.counts), resetSlice(t.sums)
}

// replace subtracts a document's old contribution from the pending totals of a group, and adds its
// new contribution, data.
func (t *totalsAggregator) replace(group int, _ uint64, old, data []byte) error {
	for group >= len(t.counts) {
		t.counts = append(t.counts, 0)
		t.sums = append(t.sums, make([]numeric.Decimal, len(t.def.Sums))...)
	}
	for i, contribution := range [...][]byte{old, data} {
		if len(contribution) == 0 {
			continue
		}
		d := decoder{src: contribution}
		t.add(group, &d, i == 0)
		if d.truncated {
			return d.err(documentsTree)
		}
	}
	return nil
}

// add adds the totals in d to the pending totals of a group, or subtracts them.
func (t *totalsAggregator) add(group int, d *decoder, subtract bool) {
	n := int64(d.uint())
	if subtract {
		n = -n
	}
	t.counts[group] += n
	sums := t.sums[group*len(t.def.Sums):][:len(t.def.Sums)]
	for i := range sums {
		amount := d.decimal()
		if subtract {
			amount = amount.Neg()
		}
		sums[i] = sums[i].Add(amount)
	}
}

// finish adds the group's pending changes to the totals that are stored in r, and sets r.state and
// r.result from the new totals.
func (t *totalsAggregator) finish(_ context.Context, _ *store, group int, _ GroupID, r *record) (hasRows bool, reduceErr, err error) {
	if len(r.state) > 0 {
		d := decoder{src: r.state}
		if t.add(group, &d, false); d.truncated {
			return false, nil, d.err(groupsTree)
		}
	}
	count, sums := t.counts[group], t.sums[group*len(t.def.Sums):][:len(t.def.Sums)]
	if count < 0 {
		return false, nil, &CorruptError{Tree: groupsTree, Reason: "a group has a negative row count"}
	}
	if count == 0 {
		return false, nil, nil
	}
	t.state = appendTotals(t.state[:0], count, sums)
	r.state = t.state
	r.result, err = t.render(r.key, count, sums)
	return true, nil, err
}

func appendTotals(dst []byte, count int64, sums []numeric.Decimal) []byte {
	dst = appendUint(dst, uint64(count))
	for _, sum := range sums {
		dst = appendEncodedDecimal(dst, sum)
	}
	return dst
}

// render builds the result of a group. The result is valid until the next call.
func (t *totalsAggregator) render(key []byte, count int64, sums []numeric.Decimal) (jsondoc.Doc, error) {
	text := append(t.text[:0], '{')
	for _, k := range t.def.Keys {
		text = appendFieldName(text, k.Name)
		var err error
		if text, key, err = AppendKeyText(text, key); err != nil {
			return nil, err
		}
	}
	if t.def.CountField != "" {
		text = appendFieldName(text, t.def.CountField)
		text = strconv.AppendInt(text, count, 10)
	}
	for i, s := range t.def.Sums {
		text = appendFieldName(text, s.Name)
		text = sums[i].Append(text)
	}
	t.text = append(text, '}')
	result, err := t.parser.Append(t.result[:0], t.text)
	if err != nil {
		return nil, fmt.Errorf("totals of a group: %w", err)
	}
	t.result = result
	return result, nil
}
