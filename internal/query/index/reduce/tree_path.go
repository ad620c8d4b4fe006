package reduce

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/numeric"
)

// TreePath shows how the result of a group derives from its rows, for debugging. Its data points
// into pages and is valid until the transaction ends.
type TreePath struct {
	Key       []byte      // the group key as a JSON array
	Result    jsondoc.Doc // nil if the reduce function failed
	MapResult []byte      // the row of the requested document as JSON; nil if no document was requested
	Nodes     []Node      // from the root down; empty if only totals are stored

	// the group key in its encoded form
	key []byte
}

// Node is a node in the tree of a group.
type Node struct {
	Level  int // level 0 holds rows; higher levels hold the results of their children
	Items  []NodeItem
	Chosen int // index of the item through which the path continues; -1 if it ends here
}

// NodeItem is a row, or the result of a child node.
type NodeItem struct {
	// Number is the document number of a row. For a child node, it is a document number that leads
	// into that child. It can be passed to Inspector.PathToGroup.
	Number   uint64
	Document string // lowercase ID of the row's document; empty for a child node or if too costly to find
	// the row, or the result of a child or multi-row item; nil if the function failed
	Value jsondoc.Doc
	// number of level-0 items under this item, or 1 at level 0, so that several rows of one
	// document count once; 0 if too costly to count
	Rows int
}

// Inspector computes TreePaths. It is meant to be short-lived and is not safe for concurrent use.
type Inspector struct {
	View   View
	Totals *Totals // set if the groups store only totals

	nodesRead  int
	unresolved map[uint64][]*NodeItem // items whose document IDs are still needed, by document number
}

const (
	// countedNodesMax limits the nodes that one Inspector reads to count rows, which takes a few
	// milliseconds.
	countedNodesMax = 2000
	// scannedDocumentsMax limits the documents that are scanned to find the IDs of rows. IDs map to
	// document numbers, but there is no reverse mapping.
	scannedDocumentsMax = 200_000
)

// PathsFromDocument returns the paths from a document to the results that it contributes to, at
// most pathsMax. id must be lowercase.
func (in *Inspector) PathsFromDocument(id string) (paths []TreePath, err error) {
	c := in.View.documents.Cursor()
	// Visit the key of the document and the keys of its extension items; see documentIDFromKey.
	for ok := c.Seek([]byte(id)); ok && documentIDFromKey(c.Key()) == id; ok = c.Next() {
		d := decoder{src: c.Value()}
		for number := d.uint(); d.hasMore() && len(paths) < pathsMax; {
			group, data := GroupID(d.uint()), d.bytes()
			treePath, ok, err := in.buildPath(group, number)
			if err == nil && !ok {
				err = &CorruptError{Tree: groupsTree, Group: group, Reason: "a document has rows in a missing group"}
			}
			if err == nil {
				err = in.setMapResult(&treePath, number, data)
			}
			if err != nil {
				return nil, err
			}
			paths = append(paths, treePath)
		}
		if err := d.err(documentsTree); err != nil {
			return nil, err
		}
	}
	if err := c.Err(); err != nil {
		return nil, err
	}
	return paths, in.resolveDocumentIDs()
}

// documentIDFromKey returns the document ID in a key of documentsTree. The key is usually just that
// ID. An index of counters or time series, however, calls Put once for each extension item of a
// document, such as one counter. The key of an item is the document ID followed by a zero byte and
// a hash.
func documentIDFromKey(key []byte) string {
	id, _, _ := bytes.Cut(key, []byte{0})
	return string(id)
}

// pathsMax limits the paths that PathsFromDocument returns. A document can have rows in a million
// groups.
const pathsMax = 64

// setMapResult sets treePath.MapResult to the contribution of the document with the given number.
// If the groups store only totals, data is that contribution as documentsTree stores it. Otherwise
// the document's row is taken from the last node of the path.
func (in *Inspector) setMapResult(treePath *TreePath, number uint64, data []byte) (err error) {
	if in.Totals != nil {
		treePath.MapResult, err = in.Totals.contributionJSON(treePath.key, data)
		return err
	}
	leaf := treePath.Nodes[len(treePath.Nodes)-1]
	i := slices.IndexFunc(leaf.Items, func(it NodeItem) bool { return it.Number == number })
	if i < 0 {
		return &CorruptError{Tree: groupsTree, Reason: "a row is missing from its expected position"}
	}
	treePath.MapResult = leaf.Items[i].Value.AppendJSON(nil)
	return nil
}

// PathToGroup returns the path to the result of the group with the given key, or false if there is
// no such group. If itemNumber is the Number of an item, the path leads through that item; if it is
// 0, the path has only the root.
func (in *Inspector) PathToGroup(key []jsondoc.Value, itemNumber uint64) (treePath TreePath, ok bool, err error) {
	var k []byte
	for _, v := range key {
		k = AppendKey(k, v)
	}
	value, ok, err := in.View.keys.Get(toStoredKey(nil, k))
	if err != nil || !ok {
		return treePath, false, err
	}
	group, _ := decodeGroupID(value)
	if treePath, ok, err = in.buildPath(group, itemNumber); err == nil {
		err = in.resolveDocumentIDs()
	}
	return treePath, ok, err
}

// FirstGroups returns the keys and results of the first count groups, without nodes.
func (in *Inspector) FirstGroups(count int) (paths []TreePath, err error) {
	if count == 0 {
		return nil, nil
	}
	for r, err := range in.View.records(0) {
		if err != nil {
			return nil, err
		}
		key, err := keyText(r.key)
		if err != nil {
			return nil, err
		}
		if paths = append(paths, TreePath{Key: key, Result: entry.PlainNumbers.ReplaceMarksIn(r.result)}); len(paths) == count {
			break
		}
	}
	return paths, nil
}

// keyText returns the components of a key as a JSON array.
func keyText(key []byte) (text []byte, err error) {
	text = []byte{'['}
	for len(key) > 0 {
		if len(text) > 1 {
			text = append(text, ',')
		}
		if text, key, err = AppendKeyText(text, key); err != nil {
			return nil, err
		}
	}
	return append(text, ']'), nil
}

// buildPath returns the path from the root of a group to the leaf for documentNumber, or only the
// root if documentNumber is 0.
func (in *Inspector) buildPath(group GroupID, documentNumber uint64) (treePath TreePath, ok bool, err error) {
	value, ok, err := in.View.groups.Get(appendGroupID(nil, group))
	if err != nil || !ok {
		return treePath, false, err
	}
	r, err := decodeRecord(value)
	if err != nil {
		return treePath, false, err
	}
	treePath.Result, treePath.key = entry.PlainNumbers.ReplaceMarksIn(r.result), r.key
	if treePath.Key, err = keyText(r.key); err != nil || in.Totals != nil || len(r.state) == 0 {
		return treePath, err == nil, err
	}
	level, encodedItems := r.state[0], r.state[1:]
	for {
		items, err := decodeItems(level, encodedItems)
		if err != nil {
			return treePath, false, err
		}
		node, err := in.describeNode(group, level, items)
		if err != nil {
			return treePath, false, err
		}
		if documentNumber == 0 || level == 0 {
			treePath.Nodes = append(treePath.Nodes, node)
			return treePath, true, nil
		}
		node.Chosen = 0
		for node.Chosen+1 < len(items) && items[node.Chosen+1].number <= documentNumber {
			node.Chosen++
		}
		treePath.Nodes = append(treePath.Nodes, node)
		if encodedItems, err = in.loadNode(group, items[node.Chosen].node); err != nil {
			return treePath, false, err
		}
		level--
	}
}

func (in *Inspector) loadNode(group GroupID, node uint64) ([]byte, error) {
	value, ok, err := in.View.groups.Get(appendNodeKey(nil, group, node))
	if err == nil && !ok {
		err = &CorruptError{Tree: groupsTree, Group: group, Reason: "missing node"}
	}
	return value, err
}

func (in *Inspector) describeNode(group GroupID, level uint8, items []item) (Node, error) {
	n := Node{Level: int(level), Chosen: -1, Items: make([]NodeItem, len(items))}
	for i, it := range items {
		n.Items[i] = NodeItem{Number: it.number, Rows: 1}
		if len(it.data) > 0 {
			value, _, _ := splitMultiRow(it.data)
			n.Items[i].Value = entry.PlainNumbers.ReplaceMarksIn(value)
		}
		if level > 0 {
			rows, err := in.countRows(group, level-1, it.node)
			if err != nil {
				return n, err
			}
			n.Items[i].Rows = rows
			continue
		}
		if in.unresolved == nil {
			in.unresolved = map[uint64][]*NodeItem{}
		}
		in.unresolved[it.number] = append(in.unresolved[it.number], &n.Items[i])
	}
	return n, nil
}

// countRows returns the number of rows under a node, or 0 if counting would exceed countedNodesMax.
func (in *Inspector) countRows(group GroupID, level uint8, node uint64) (rows int, err error) {
	if in.nodesRead++; in.nodesRead > countedNodesMax {
		return 0, nil
	}
	encodedItems, err := in.loadNode(group, node)
	if err != nil {
		return 0, err
	}
	items, err := decodeItems(level, encodedItems)
	if err != nil || level == 0 {
		return len(items), err
	}
	for _, it := range items {
		childRows, err := in.countRows(group, level-1, it.node)
		if err != nil || childRows == 0 {
			return 0, err
		}
		rows += childRows
	}
	return rows, nil
}

// resolveDocumentIDs fills in the document IDs of the items in in.unresolved.
func (in *Inspector) resolveDocumentIDs() error {
	c := in.View.documents.Cursor()
	scanned := 0
	for ok := c.First(); ok && len(in.unresolved) > 0 && scanned < scannedDocumentsMax; ok = c.Next() {
		scanned++
		d := decoder{src: c.Value()}
		number := d.uint()
		for _, row := range in.unresolved[number] {
			row.Document = documentIDFromKey(c.Key())
		}
		delete(in.unresolved, number)
	}
	clear(in.unresolved)
	return c.Err()
}

// contributionJSON returns a document's encoded contribution, data, to the group with the given
// key. The JSON has the same fields as a result of t.
func (t *Totals) contributionJSON(key, data []byte) ([]byte, error) {
	d := decoder{src: data}
	count, sums := int64(d.uint()), make([]numeric.Decimal, len(t.Sums))
	for i := range sums {
		sums[i] = d.decimal()
	}
	if err := d.err(documentsTree); err != nil {
		return nil, err
	}
	aggregator := totalsAggregator{def: *t}
	row, err := aggregator.render(key, count, sums)
	if err != nil {
		return nil, err
	}
	return row.AppendJSON(nil), nil
}
