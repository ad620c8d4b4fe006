package countrow

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// Position is the byte range of a counter in Group.Entries, or the offset at which it would be
// inserted. The embedded Entry is the counter, and is zero if the counter does not exist.
type Position struct {
	Start, End int // equal if the counter does not exist
	Entry
}

// Find returns the position of the counter with the given lower-case name. It returns false if the
// entries are corrupt.
func (g *Group) Find(key []byte) (Position, bool) {
	var buf [128]byte // longer names are allocated on the heap
	for rest := g.Entries; len(rest) > 0; {
		start := len(g.Entries) - len(rest)
		e, after, ok := NextEntry(rest)
		if !ok {
			return Position{}, false
		}
		switch bytes.Compare(docrow.AppendFolded(buf[:0], e.Name), key) {
		case 0:
			return Position{Start: start, End: len(g.Entries) - len(after), Entry: e}, true
		case 1:
			return Position{Start: start, End: start}, true
		}
		rest = after
	}
	return Position{Start: len(g.Entries), End: len(g.Entries)}, true
}

// Put inserts or replaces a counter at the given position.
func (g *Group) Put(pos Position, name string, parts Parts) {
	g.Entries = slices.Replace(g.Entries, pos.Start, pos.End, g.AppendEntry(nil, name, parts)...)
}

// Middle returns the offset in g.Entries at which to split them into two halves of about the same
// number of bytes. The offset is the start of an entry, and is 0 if there is only one entry.
func (g *Group) Middle() int {
	for rest := g.Entries; len(rest) > 0; {
		offset := len(g.Entries) - len(rest)
		_, after, ok := NextEntry(rest)
		if !ok || offset > 0 && 2*(len(g.Entries)-len(after)) > len(g.Entries) {
			return offset
		}
		rest = after
	}
	return 0
}
