package trie

import "encoding/binary"

// The buffer starts with the link to the root, followed by nodes in any order. A link is the offset
// of a node, in 4 bytes. Integers are little-endian. A node is encoded as:
//
//	bytes  content
//	2      e, the length of the edge
//	2      c, the number of children; the highest bit is set if the node has a value
//	4*c    a link to each child
//	c      the label of each child, which is the first byte of its edge, in ascending order
//	e      the edge
//	0, 8   the value
//
// The key of a node is the concatenation of the edges from the root to the node. The root has an
// empty edge. Every other node has a non-empty edge, and a value or at least two children, so a set
// of keys has exactly one shape.
const (
	rootLink link = 0

	headerBytes  = 4
	linkBytes    = 4
	valueBytes   = 8
	hasValueFlag = 1 << 15
)

// A link is a position in the buffer that holds the offset of a node. Code passes links instead of
// offsets, because replacing a node means overwriting the link to it.
type link int

// target returns the offset of the node that l refers to.
func (l link) target(buf []byte) int { return int(binary.LittleEndian.Uint32(buf[l:])) }

func (l link) setTarget(buf []byte, offset int) {
	binary.LittleEndian.PutUint32(buf[l:], uint32(offset))
}

// child returns the link to child i of the node that l refers to.
func (l link) child(buf []byte, i int) link { return link(l.target(buf) + headerBytes + i*linkBytes) }

// A node holds the parts of an encoded node.
type node struct {
	links  []byte
	labels []byte
	edge   []byte
	value  []byte // empty if no key ends at the node
}

func (n *node) hasValue() bool { return len(n.value) > 0 }

func (n *node) encodedBytes() int {
	return headerBytes + len(n.links) + len(n.labels) + len(n.edge) + len(n.value)
}

// decode sets n to the node that l refers to. The parts of n point into buf.
func (n *node) decode(buf []byte, l link) {
	src := buf[l.target(buf):]
	edgeBytes := int(binary.LittleEndian.Uint16(src))
	countAndFlag := int(binary.LittleEndian.Uint16(src[2:]))
	children := countAndFlag &^ hasValueFlag
	src = src[headerBytes:]

	n.links, src = src[:children*linkBytes], src[children*linkBytes:]
	n.labels, src = src[:children], src[children:]
	n.edge, src = src[:edgeBytes], src[edgeBytes:]
	n.value = nil
	if countAndFlag&hasValueFlag != 0 {
		n.value = src[:valueBytes]
	}
}

// appendNode appends the encoding of n to dst. The parts of n may point into dst.
func appendNode(dst []byte, n node) []byte {
	countAndFlag := uint16(len(n.labels))
	if n.hasValue() {
		countAndFlag |= hasValueFlag
	}
	dst = binary.LittleEndian.AppendUint16(dst, uint16(len(n.edge)))
	dst = binary.LittleEndian.AppendUint16(dst, countAndFlag)
	dst = append(dst, n.links...)
	dst = append(dst, n.labels...)
	dst = append(dst, n.edge...)
	return append(dst, n.value...)
}
