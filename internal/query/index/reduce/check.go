package reduce

import (
	"bytes"
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/query/numeric"
)

// Check reads all data and yields every inconsistency. It verifies that each row of a document is
// in its group exactly once, that totals match the documents, and that all nodes are in order and
// reachable. It does not verify the results themselves, which would require the reduce function.
func (v View) Check() iter.Seq[error] {
	return func(yield func(error) bool) {
		c := checker{view: v, yield: yield, expected: map[GroupID]*contributions{}}
		c.checkDocuments()
		c.checkGroups()
		for group := range c.expected {
			c.report(documentsTree, group, "documents have rows in a missing group")
		}
		if c.reachedEntries > 0 || v.groups.Entries() > 0 {
			c.reachedEntries++ // unless groupsTree is empty, it also has the entry at idCountersKey
		}
		if c.reachedEntries != v.groups.Entries() {
			c.report(groupsTree, 0, fmt.Sprintf("%d entries, of which %d are reachable from groups", v.groups.Entries(), c.reachedEntries))
		}
	}
}

// checker holds the state of one Check.
type checker struct {
	view           View
	yield          func(error) bool
	stopped        bool
	expected       map[GroupID]*contributions // what documentsTree says about each group that is not checked yet
	reachedEntries uint64                     // the records and nodes in groupsTree that the check has visited
}

// contributions sums up what the documents have contributed to one group.
type contributions struct {
	// number of documents that contribute to the group
	documents int
	digest    uint64 // order-independent hash of the document numbers
	totals    []numeric.Decimal
	// rows summed into totals; 0 if the group stores its rows (RowWriter)
	totaledRows int64
}

func (c *checker) report(tree string, group GroupID, reason string) {
	c.yieldError(&CorruptError{Tree: tree, Group: group, Reason: reason})
}

func (c *checker) yieldError(err error) {
	if err != nil && !c.stopped {
		c.stopped = !c.yield(err)
	}
}

// hashDocumentNumber is the finalizer of SplitMix64. A sum of such hashes identifies a set of
// documents.
func hashDocumentNumber(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

func (c *checker) checkDocuments() {
	cursor := c.view.documents.Cursor()
	for ok := cursor.First(); ok && !c.stopped; ok = cursor.Next() {
		d := decoder{src: cursor.Value()}
		number, last := d.uint(), GroupID(0)
		for d.hasMore() {
			group, data := GroupID(d.uint()), d.bytes()
			if group <= last {
				c.report(documentsTree, group, fmt.Sprintf("document %q has its groups out of order", cursor.Key()))
			}
			last = group
			if c.expected[group] == nil {
				c.expected[group] = &contributions{}
			}
			c.expected[group].add(number, data)
		}
		c.yieldError(d.err(documentsTree))
		if last == 0 {
			c.report(documentsTree, 0, fmt.Sprintf("document %q has no rows", cursor.Key()))
		}
	}
	c.yieldError(cursor.Err())
}

// add records that the document with the given number contributes to the group. data is its encoded
// contribution to the totals, and is empty if the group stores its rows.
func (c *contributions) add(document uint64, data []byte) {
	c.documents++
	c.digest += hashDocumentNumber(document)
	if len(data) == 0 {
		return
	}
	d := decoder{src: data}
	c.totaledRows += int64(d.uint())
	for i := 0; d.hasMore(); i++ {
		if i == len(c.totals) {
			c.totals = append(c.totals, numeric.Decimal{})
		}
		c.totals[i] = c.totals[i].Add(d.decimal())
	}
}

func (c *checker) checkGroups() {
	groups := 0
	for r, err := range c.view.records(0) {
		if c.yieldError(err); err != nil || c.stopped {
			return
		}
		groups++
		c.reachedEntries++
		value, ok, err := c.view.keys.Get(toStoredKey(nil, r.key))
		c.yieldError(err)
		if g, _ := decodeGroupID(value); err == nil && (!ok || g != r.group) {
			c.report(keysTree, r.group, "its key does not map to it")
		}
		want := c.expected[r.group]
		delete(c.expected, r.group)
		if want == nil {
			c.report(groupsTree, r.group, "no document has rows in it")
			continue
		}
		if want.totaledRows > 0 {
			c.checkTotals(r, want)
		} else {
			c.checkRows(r, want)
		}
	}
	if entries := int(c.view.keys.Entries()); entries != groups {
		c.report(keysTree, 0, fmt.Sprintf("%d keys for %d groups", entries, groups))
	}
}

func (c *checker) checkTotals(r groupRecord, want *contributions) {
	d := decoder{src: r.state}
	equal := int64(d.uint()) == want.totaledRows
	for _, total := range want.totals {
		equal = equal && bytes.Equal(d.decimal().Append(nil), total.Append(nil))
	}
	if !equal || d.truncated || d.hasMore() {
		c.report(groupsTree, r.group, "its totals do not match its documents")
	}
}

// checkRows checks that the tree of a group contains rows from exactly the documents in want. The
// state of the record is the level of the root in one byte, followed by the root's items.
func (c *checker) checkRows(r groupRecord, want *contributions) {
	found := contributions{}
	if len(r.state) == 0 {
		c.report(groupsTree, r.group, "it has no root")
		return
	}
	c.checkNode(r.group, r.state[0], r.state[1:], &found, 0)
	if found.documents != want.documents || found.digest != want.digest {
		c.report(groupsTree, r.group, fmt.Sprintf("its %d rows do not match the %d contributing documents", found.documents, want.documents))
	}
}

// checkNode adds the rows under a node to found, and returns the highest document number in the
// node. previous is the highest document number before the node.
func (c *checker) checkNode(group GroupID, level uint8, src []byte, found *contributions, previous uint64) uint64 {
	items, err := decodeItems(level, src)
	if c.yieldError(err); err != nil || c.stopped {
		return previous
	}
	for _, it := range items {
		if it.number <= previous {
			c.report(groupsTree, group, fmt.Sprintf("item %d of level %d is out of order", it.number, level))
		}
		if level == 0 {
			found.add(it.number, nil)
			previous = it.number
			continue
		}
		value, ok, err := c.view.groups.Get(appendNodeKey(nil, group, it.node))
		c.yieldError(err)
		if err == nil && !ok {
			c.report(groupsTree, group, "missing node")
		}
		c.reachedEntries++
		previous = max(c.checkNode(group, level-1, value, found, previous), it.number)
	}
	return previous
}
