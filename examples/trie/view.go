package trie

import (
	"bytes"
	"encoding/binary"
	"iter"
)

// A View reads a trie. Its methods never write to the buffer, so any number of goroutines may share
// the View that [Trie.Snapshot] returns.
type View struct {
	buf  []byte
	keys int

	onDescent func() // if not nil, Find calls it; tests use it to count descents
}

// A Status is the reason why a search ended. The examples assume the keys "team" and "test".
type Status int

// Every status but Found means that the key is absent.
const (
	Found          Status = iota // The key ends at a node with a value: "team".
	NoValue                      // The key ends at a node without a value: "te".
	NoChild                      // No child starts with the next byte of the key: "ten".
	EndsInEdge                   // The key ends inside an edge: "tea".
	DivergesInEdge               // The key differs from an edge after its first byte: "tear".
)

// A Match is the result of a search. It identifies the closest node even if the key is absent, so
// that an insert can continue there.
type Match struct {
	Status    Status
	KeyBytes  int // length of the longest prefix that the key shares with any stored key
	EdgeBytes int // number of those bytes that are on the edge of the closest node

	closest link
	parent  link // undefined if the closest node is the root
}

// Find follows key from the root as far as possible. Reads and writes share this search.
func (v *View) Find(key []byte) Match {
	if v.onDescent != nil {
		v.onDescent()
	}
	m := Match{closest: rootLink}
	var n node
	for {
		n.decode(v.buf, m.closest)
		m.EdgeBytes = commonPrefixLen(n.edge, key[m.KeyBytes:])
		m.KeyBytes += m.EdgeBytes
		inEdge := m.EdgeBytes < len(n.edge)
		keyEnded := m.KeyBytes == len(key)
		switch {
		case inEdge && keyEnded:
			m.Status = EndsInEdge
		case inEdge:
			m.Status = DivergesInEdge
		case keyEnded && n.hasValue():
			m.Status = Found
		case keyEnded:
			m.Status = NoValue
		default:
			if i := bytes.IndexByte(n.labels, key[m.KeyBytes]); i >= 0 {
				m.parent = m.closest
				m.closest = m.closest.child(v.buf, i)
				continue
			}
			m.Status = NoChild
		}
		return m
	}
}

// Len returns the number of keys.
func (v *View) Len() int { return v.keys }

// Get returns the value of key, and reports whether the key exists.
func (v *View) Get(key []byte) (value uint64, ok bool) {
	m := v.Find(key)
	if m.Status != Found {
		return 0, false
	}
	return binary.LittleEndian.Uint64(v.node(m.closest).value), true
}

// WithPrefix returns the keys that start with prefix, and their values, in ascending order. A key
// is valid until the next iteration. The caller must not modify the key or the trie meanwhile.
func (v *View) WithPrefix(prefix []byte) iter.Seq2[[]byte, uint64] {
	return func(yield func([]byte, uint64) bool) {
		m := v.Find(prefix)
		if m.KeyBytes < len(prefix) {
			return
		}
		parentKey := append(make([]byte, 0, KeyBytesMax), prefix[:m.KeyBytes-m.EdgeBytes]...)
		v.walk(m.closest, parentKey, yield)
	}
}

// walk yields the keys of the subtree at l, and reports whether the iteration should continue.
func (v *View) walk(l link, key []byte, yield func([]byte, uint64) bool) bool {
	n := v.node(l)
	key = append(key, n.edge...)
	if n.hasValue() && !yield(key, binary.LittleEndian.Uint64(n.value)) {
		return false
	}
	for i := range n.labels {
		if !v.walk(l.child(v.buf, i), key, yield) {
			return false
		}
	}
	return true
}

func (v *View) node(l link) (n node) {
	n.decode(v.buf, l)
	return n
}

func commonPrefixLen(a, b []byte) int {
	n := 0
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}
