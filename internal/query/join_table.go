package query

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/sortkey"
	"github.com/rookerydb/rookery/internal/query/aggregation"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
)

// joinTable finds the IDs of the documents that have a key. It is read-only once it is built.
type joinTable struct {
	keys     aggregation.KeySet
	ids      aggregation.KeySet // in the order of the collection
	lastLink []int32            // parallel to keys
	links    []joinLink
}

// joinLink is an element of the list of documents for one key.
type joinLink struct {
	document int32 // a number in joinTable.ids
	previous int32 // -1 at the end of the list
}

// buildJoinTables reads each collection that is joined by other fields than its IDs.
func (r *Result) buildJoinTables() error {
	for i := range r.plan.stages {
		if j := r.plan.loads[i].join; j != nil && j.ids == nil {
			table, err := r.buildJoinTable(i)
			if err != nil {
				return fmt.Errorf("join %s: %w", j.collection, err)
			}
			if r.joinTables == nil {
				r.joinTables = make([]*joinTable, len(r.plan.loads))
			}
			r.joinTables[i] = table
			r.profile.lap(&r.plan.loads[i], false)
		}
	}
	return nil
}

func (r *Result) buildJoinTable(item int) (*joinTable, error) {
	j, p := r.plan.loads[item].join, &r.projector
	t := &joinTable{}
	t.keys.Reserve = r.reportMemory().reserve
	t.ids.Reserve = t.keys.Reserve
	p.setSource(r, &Row{})
	slot := &p.slots.Loaded[item]
	for doc, err := range r.store.ScanCollection(r.tx, j.collection, r.scanPins()) {
		slot.Documents = append(slot.Documents[:0], doc)
		ok := err == nil
		if ok && j.own != nil {
			ok, err = j.own.cond.Matches(&p.slots, nil)
		}
		if ok {
			anyJoinKey(&p.slots, nil, j.inner, func(key []byte) bool {
				p.slots.Fail(t.add(key, doc.ID))
				return false
			})
		}
		if err := cmp.Or(err, p.slots.Finish(0), r.ctx.Err()); err != nil {
			return nil, err
		}
	}
	return t, nil
}

func (t *joinTable) add(key []byte, id string) error {
	document, _, err := t.ids.Add([]byte(id))
	if err != nil {
		return err
	}
	number, isNew, err := t.keys.Add(key)
	if isNew {
		err = aggregation.Push(&t.lastLink, -1, t.keys.Reserve)
	}
	if err != nil {
		return err
	}
	link := joinLink{int32(document), t.lastLink[number]}
	if link.previous >= 0 && t.links[link.previous].document == link.document {
		return nil
	}
	t.lastLink[number] = int32(len(t.links))
	return aggregation.Push(&t.links, link, t.keys.Reserve)
}

// find replaces documents with those that have any key of the row, in order and each once.
func (t *joinTable) find(documents *[]int32, row *binding.Row, outer []joinKey) {
	*documents = (*documents)[:0]
	compact := func() {
		slices.Sort(*documents)
		*documents = slices.Compact(*documents)
	}
	defer compact()
	anyJoinKey(row, nil, outer, func(key []byte) bool {
		number := t.keys.Find(key)
		if number < 0 {
			return false
		}
		for at := t.lastLink[number]; at >= 0 && row.Step(); at = t.links[at].previous {
			row.Fail(aggregation.Push(documents, t.links[at].document, t.keys.Reserve))
		}
		if len(*documents) > 2*t.ids.Len() {
			compact()
		}
		return false
	})
}

// anyJoinKey calls fn with prefix and each combination of the values of the operands, until fn returns
// true or the row has an error. It reports whether either has happened. Null is not a value.
func anyJoinKey(row *binding.Row, prefix []byte, operands []joinKey, fn func(key []byte) bool) bool {
	if len(operands) == 0 {
		return fn(prefix) || !row.Step()
	}
	defer row.Rewind(row.Mark())
	return !operands[0].Value(row).Flatten(func(v jsondoc.Value) bool {
		if v.IsNull() {
			return row.Step()
		}
		return !anyJoinKey(row, operands[0].appendValue(slices.Grow(prefix, 64), v), operands[1:], fn)
	})
}

func (k joinKey) appendValue(dst []byte, v jsondoc.Value) []byte {
	if v.Kind() != jsondoc.String || k.isExact {
		return reduce.AppendCanonicalKey(dst, v)
	}
	text, isTemporal := scalar.AppendCanonical(make([]byte, 0, 64), v.Bytes(nil))
	if !isTemporal {
		text = scalar.AppendFolded(text, v.Bytes(nil))
	}
	return sortkey.AppendString(sortkey.AppendKind(dst, sortkey.String), text)
}
