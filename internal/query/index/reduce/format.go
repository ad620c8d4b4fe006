package reduce

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// The storage format, which docs/internals/format/reduce.md also describes. It consists of three
// B+trees. Numbers without a stated size are uvarints, and "bytes" are prefixed with their length.
//
// The tree reduce-documents maps a document ID to:
//
//	document number, starting at 1; 0 if only totals are stored
//	for each group that the document contributes to, in group ID order:
//	  group ID
//	  bytes: the contribution to the group's totals; empty if rows are stored
//
// The tree reduce-keys maps the key of a group, or its prefix and hash (key.go), to the group ID in
// 8 bytes, big-endian.
//
// The tree reduce-groups maps a group ID in 8 bytes, big-endian, to the group's record:
//
//	bytes: the key
//	bytes: the result as a document; empty if the reduce function failed
//	the totals (totals.go), or the root of the row tree: its level in one byte, then its items
//
// In the same tree, a group ID followed by a node ID in 8 bytes, big-endian, maps to the items of a
// node below the root of that group's row tree. The items at level 0 are rows, and the items at
// higher levels are the results of child nodes. An item consists of:
//
//	document number; for a child node, a lower bound of the document numbers
//	  in that child, which exceeds all document numbers in the previous child
//	node ID; omitted at level 0
//	bytes: the row or result as a document; empty if the reduce function failed.
//	  For several rows of one document (multi_row.go): the byte 1, then their
//	  result and each row, all as bytes
//
// No group has the ID 0. In reduce-groups, that ID maps to the last document number, group ID and
// node ID that were assigned (idCounters).
const (
	documentsTree = "reduce-documents"
	keysTree      = "reduce-keys"
	groupsTree    = "reduce-groups"

	groupIDBytes = 8
)

// appendGroupID appends the stored form of a group ID, which is the key of the group's record in
// groupsTree and the value in keysTree.
func appendGroupID(dst []byte, g GroupID) []byte {
	return binary.BigEndian.AppendUint64(dst, uint64(g))
}

// appendNodeKey appends the key under which groupsTree stores a node.
func appendNodeKey(dst []byte, g GroupID, node uint64) []byte {
	return binary.BigEndian.AppendUint64(appendGroupID(dst, g), node)
}

func appendBytes(dst, b []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(b))), b...)
}

// record is the value of a group in groupsTree.
type record struct {
	key    []byte
	result jsondoc.Doc
	state  []byte // the totals or the root of the row tree; only the aggregator interprets it
}

func appendRecord(dst []byte, r record) []byte {
	return append(appendBytes(appendBytes(dst, r.key), r.result), r.state...)
}

func decodeRecord(src []byte) (record, error) {
	d := decoder{src: src}
	r := record{key: d.bytes()}
	if result := d.bytes(); len(result) > 0 {
		r.result = result
	}
	r.state = d.src
	return r, d.err(groupsTree)
}

// decoder reads the fields of a value in order. The first field that is truncated or out of range
// sets truncated, and all later reads return zero.
type decoder struct {
	src       []byte
	truncated bool
}

func (d *decoder) uint() uint64 {
	x, n := binary.Uvarint(d.src)
	if n <= 0 {
		d.fail()
		return 0
	}
	d.src = d.src[n:]
	return x
}

func (d *decoder) int() int64 {
	x, n := binary.Varint(d.src)
	if n <= 0 {
		d.fail()
		return 0
	}
	d.src = d.src[n:]
	return x
}

func (d *decoder) bytes() []byte {
	n := d.uint()
	if n > uint64(len(d.src)) {
		d.fail()
		return nil
	}
	b := d.src[:n:n]
	d.src = d.src[n:]
	return b
}

func (d *decoder) hasMore() bool { return len(d.src) > 0 }

func (d *decoder) fail() { d.src, d.truncated = nil, true }

// err returns an error if a value of the named tree was truncated.
func (d *decoder) err(tree string) error {
	if d.truncated {
		return &CorruptError{Tree: tree, Reason: "truncated value"}
	}
	return nil
}

func appendUint(dst []byte, x uint64) []byte { return binary.AppendUvarint(dst, x) }

// idCounters holds the last assigned document number, group ID and node ID.
type idCounters struct{ document, group, node uint64 }

func appendIDCounters(dst []byte, counters idCounters) []byte {
	return appendUint(appendUint(appendUint(dst, counters.document), counters.group), counters.node)
}

func decodeIDCounters(src []byte) (idCounters, error) {
	d := decoder{src: src}
	counters := idCounters{document: d.uint(), group: d.uint(), node: d.uint()}
	return counters, d.err(groupsTree)
}
