package reduce

import "github.com/rookerydb/rookery/internal/base/jsondoc"

// A document can contribute several rows to one group. They are reduced immediately, and their
// result takes their place. While the group is small enough to fit in its root node, the original
// rows are stored next to that result, and the group is reduced from them. The reduce function then
// sees all rows of the group together, rather than a mix of rows and partial results. This makes
// many functions that cannot re-reduce their own output, such as a plain average, correct for small
// groups.

// multiRowMark is the first byte of the data of an item (node.go) that holds several rows. The data
// of an item with one row is just that row, a jsondoc.Doc, which never starts with this byte.
const multiRowMark = 0x01

// appendMultiRow appends a result with the rows that it was reduced from. It omits the rows if they
// are too large to store.
func appendMultiRow(dst []byte, result jsondoc.Doc, rows []row) []byte {
	dst = appendBytes(append(dst, multiRowMark), result)
	length := len(result)
	for _, r := range rows {
		length += len(r.data)
	}
	if length > nodeBytesMax {
		return dst
	}
	for _, r := range rows {
		dst = appendBytes(dst, r.data)
	}
	return dst
}

// splitMultiRow splits the data of an item. value is the single row or, if isResult is set, the
// result of several rows. In the latter case, rows holds the original rows if they are stored.
func splitMultiRow(data []byte) (value jsondoc.Doc, rows decoder, isResult bool) {
	if len(data) == 0 || data[0] != multiRowMark {
		return data, decoder{}, false
	}
	rows = decoder{src: data[1:]}
	value = rows.bytes()
	return value, rows, true
}

// stripRows removes the original rows from multi-row items, leaving their results. It is called
// once a group has outgrown its root node. It modifies items in place.
func stripRows(items []item) {
	for i, it := range items {
		if _, rows, _ := splitMultiRow(it.data); rows.hasMore() {
			items[i].data = it.data[:len(it.data)-len(rows.src)]
		}
	}
}
