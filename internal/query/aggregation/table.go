package aggregation

import (
	"bytes"
	"cmp"
	"context"
	"iter"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
)

// Spec describes the results of a Table. Their fields are the keys, the count and the aggregates.
type Spec struct {
	Keys       []string
	CountField string
	Aggregates []Aggregate
}

// Table holds groups. All spellings of a temporal string are one key, which the results spell in the
// least of the ways that occurred. Keys are encoded by reduce.AppendKey. After an error, the table must
// not be used.
type Table struct {
	spec    Spec
	reserve ReserveFunc
	keys    KeySet  // spelled and canonical ones
	groupOf []int32 // parallel to keys
	groups  []group
	columns []column // parallel to spec.Aggregates
	order   []int32  // the groups by first appearance; nil unless tables were merged
}

type group struct {
	count               int64
	position            uint64 // orders the groups by their first rows
	spelling, canonical int32  // numbers in Table.keys
}

// NewTable returns an empty table.
func NewTable(spec Spec, reserve ReserveFunc) *Table {
	t := &Table{spec: spec, reserve: reserve, keys: KeySet{Reserve: reserve}}
	for i := range spec.Aggregates {
		t.columns = append(t.columns, newColumn(&spec.Aggregates[i], reserve))
	}
	return t
}

// Len returns the number of groups.
func (t *Table) Len() int { return len(t.groups) }

// Find returns the group for a key, or -1 if the caller must call Insert.
func (t *Table) Find(key []byte) int {
	number := t.keys.Find(key)
	if number < 0 {
		return -1
	}
	if t.keys.Len() == len(t.groups) { // All keys are canonical.
		return number
	}
	t.noteSpelling(number)
	return int(t.groupOf[number])
}

func (t *Table) noteSpelling(number int) {
	g := &t.groups[t.groupOf[number]]
	if g.spelling < 0 || int(g.spelling) != number && bytes.Compare(t.keys.Key(number), t.keys.Key(int(g.spelling))) < 0 {
		g.spelling = int32(number)
	}
}

// Insert returns the group for a key and its reduce.AppendCanonicalKey, and adds it if necessary. block
// numbers the part of the source that the row is from. A table must get its blocks in ascending order.
func (t *Table) Insert(key, canonical []byte, block uint32) (int, error) {
	return t.insert(key, canonical, uint64(block)<<32|uint64(len(t.groups)))
}

func (t *Table) insert(key, canonical []byte, position uint64) (int, error) {
	number, isNew, err := t.keys.Add(canonical)
	if isNew {
		err = t.addGroup(group{position: position, spelling: -1, canonical: int32(number)})
	}
	if err != nil {
		return 0, err
	}
	g := t.groupOf[number]
	if !bytes.Equal(key, canonical) {
		if number, isNew, err = t.keys.Add(key); isNew {
			err = Push(&t.groupOf, g, t.reserve)
		}
		if err != nil {
			return 0, err
		}
	}
	t.noteSpelling(number)
	t.groups[g].position = min(t.groups[g].position, position)
	return int(g), nil
}

func (t *Table) addGroup(g group) error {
	for _, c := range t.columns {
		if err := c.addGroup(); err != nil {
			return err
		}
	}
	if err := Push(&t.groupOf, int32(len(t.groups)), t.reserve); err != nil {
		return err
	}
	return Push(&t.groups, g, t.reserve)
}

// Add adds a row to a group. It records any error in the row.
func (t *Table) Add(group int, r *binding.Row) {
	t.groups[group].count++
	for _, c := range t.columns {
		c.add(group, r)
	}
}

// AddCount is like n calls of Add, for a table without aggregates.
func (t *Table) AddCount(group int, n int64) { t.groups[group].count += n }

// Merge adds the rows of other tables with the same Spec. It must be called once, after all rows
// have been added, even if there are no others.
func (t *Table) Merge(ctx context.Context, others []*Table) (err error) {
	for _, other := range others {
		if err := t.merge(ctx, other); err != nil {
			return err
		}
	}
	for _, c := range t.columns {
		if err := c.flush(); err != nil {
			return err
		}
	}
	if len(others) == 0 {
		return nil
	}
	if t.order, err = Grow(t.order, len(t.groups), t.reserve); err != nil {
		return err
	}
	for g := range t.groups {
		t.order = append(t.order, int32(g))
	}
	slices.SortFunc(t.order, func(a, b int32) int { return cmp.Compare(t.groups[a].position, t.groups[b].position) })
	return nil
}

func (t *Table) merge(ctx context.Context, other *Table) error {
	targets := other.groupOf[:len(other.groups)] // reuses the memory
	for i, from := range other.groups {
		if i%batchKeys == 0 {
			t.keys.prefetch(min(batchKeys, len(targets)-i), func(k int) []byte { return other.keys.Key(int(other.groups[i+k].canonical)) })
		}
		g, err := t.insert(other.keys.Key(int(from.spelling)), other.keys.Key(int(from.canonical)), from.position)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		t.groups[g].count += from.count
		targets[i] = int32(g)
	}
	for i, c := range t.columns {
		if err := c.merge(ctx, other.columns[i], targets); err != nil {
			return err
		}
	}
	return nil
}

// Results yields the results of up to n groups in order of first appearance, after skipping some. A result is
// valid until the next one is requested. Goroutines may read different groups concurrently.
func (t *Table) Results(skip, n int) iter.Seq2[jsondoc.Doc, error] {
	return func(yield func(jsondoc.Doc, error) bool) {
		var parser jsondoc.Parser
		var text, result []byte
		var err error
		for i := skip; i < min(skip+n, len(t.groups)); i++ {
			g := i
			if t.order != nil {
				g = int(t.order[i])
			}
			if text, err = t.appendResult(text[:0], g); err == nil {
				result, err = parser.Append(result[:0], text)
			}
			if !yield(result, err) || err != nil {
				return
			}
		}
	}
}

func (t *Table) appendResult(dst []byte, g int) (_ []byte, err error) {
	dst = append(dst, '{')
	key := t.keys.Key(int(t.groups[g].spelling))
	for _, name := range t.spec.Keys {
		if dst, key, err = reduce.AppendKeyText(append(jsondoc.AppendString(dst, name), ':'), key); err != nil {
			return dst, err
		}
		dst = append(dst, ',')
	}
	dst = strconv.AppendInt(append(jsondoc.AppendString(dst, t.spec.CountField), ':'), t.groups[g].count, 10)
	for i, c := range t.columns {
		dst = jsondoc.AppendString(append(dst, ','), t.spec.Aggregates[i].Name)
		dst = c.appendJSON(append(dst, ':'), g)
	}
	return append(dst, '}'), nil
}
