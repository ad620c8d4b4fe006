package countrow

import (
	"encoding/binary"
	"math"
)

// A group is a row of the table "counters", whose header has the row kind Kind (see
// table.Schema.Kind). Fixed-size integers are big-endian, so that they sort correctly:
//
//	field  bytes  content
//	    0  2…769  lower-case document ID, then a zero byte
//	    1  0…768  lowest lower-case name that the group covers; empty in a document's first group
//	    2      8  etag of the last change
//	    3      …  change vector of the whole group, as text
//	    4      …  the counters
//
// The last field starts with the replicas that the group refers to, followed by the counters in the
// order of their lower-case names. Numbers are varints (7 bits per byte, least significant first),
// zigzag-encoded if signed. A string is prefixed with its length. The capitalized names below are
// the fields of Part.
//
//	replicas  count, then each ID as a string
//	counter   length of the rest, name as a string, then parts up to the end
//	part      zero-based replica index; First; Last - First; Sum, signed;
//	          Removed - First + 1, or 0 for none; if not 0, RemovedSum, signed
//
// docs/internals/format/counter.md describes the same format.
const (
	Kind = 7

	FieldDocument = 0
	FieldFirst    = 1
	FieldEtag     = 2
	FieldVector   = 3
	FieldCounters = 4
	Fields        = 5
)

// Group is the last field of a group row. Replicas holds the replica IDs, to which parts refer by
// index. Entries holds the counters, which stay encoded until they are needed.
type Group struct {
	Replicas []string
	Entries  []byte
}

// Entry is one counter in a group, with its parts still encoded.
type Entry struct{ Name, Parts []byte }

// AppendGroup appends the encoding of g.
func AppendGroup(dst []byte, g *Group) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(g.Replicas)))
	for _, id := range g.Replicas {
		dst = appendString(dst, id)
	}
	return append(dst, g.Entries...)
}

// Decode decodes field into g, and reports whether the replica list is valid. g.Entries points into
// field. A replica ID that equals internedID reuses that string, which saves an allocation.
func (g *Group) Decode(field []byte, internedID string) bool {
	n, field, ok := uvarint(field)
	g.Replicas = g.Replicas[:0]
	for ; ok && n > 0; n-- {
		var id []byte
		id, field, ok = readString(field)
		if ok && string(id) == internedID {
			g.Replicas = append(g.Replicas, internedID)
		} else {
			g.Replicas = append(g.Replicas, string(id))
		}
	}
	g.Entries = field
	return ok
}

// NextEntry decodes the counter at the start of src.
func NextEntry(src []byte) (e Entry, rest []byte, ok bool) {
	body, rest, ok := readString(src)
	if ok {
		e.Name, e.Parts, ok = readString(body)
	}
	return e, rest, ok
}

// AppendEntry appends the encoding of a counter. It adds any new replicas to g.Replicas.
func (g *Group) AppendEntry(dst []byte, name string, parts Parts) []byte {
	body := appendString(make([]byte, 0, len(name)+16+32*len(parts)), name)
	for i := range parts {
		p := &parts[i]
		body = binary.AppendUvarint(body, uint64(g.replicaIndex(p.Copy)))
		body = binary.AppendUvarint(body, uint64(p.First))
		body = binary.AppendUvarint(body, uint64(p.Last-p.First))
		body = binary.AppendVarint(body, p.Sum)
		if p.Removed == 0 {
			body = append(body, 0)
			continue
		}
		body = binary.AppendUvarint(body, uint64(p.Removed-p.First+1))
		body = binary.AppendVarint(body, p.RemovedSum)
	}
	return appendString(dst, body)
}

// replicaIndex returns the index of id in g.Replicas, after appending id if it is not there yet.
func (g *Group) replicaIndex(id string) int {
	for i, replica := range g.Replicas {
		if replica == id {
			return i
		}
	}
	g.Replicas = append(g.Replicas, id)
	return len(g.Replicas) - 1
}

// DecodeParts decodes the parts of a counter. ok is false if AppendEntry cannot have written src.
func (g *Group) DecodeParts(src []byte) (parts Parts, ok bool) {
	return g.DecodePartsInto(make(Parts, 0, len(g.Replicas)), src)
}

// DecodePartsInto is like DecodeParts, but reuses the memory of buf.
func (g *Group) DecodePartsInto(buf Parts, src []byte) (parts Parts, ok bool) {
	parts = buf[:0]
	for len(src) > 0 {
		p := Part{}
		var replicaIndex, first, lastOffset, removed uint64
		if replicaIndex, src, ok = uvarint(src); !ok || replicaIndex >= uint64(len(g.Replicas)) {
			return nil, false
		}
		if first, src, ok = uvarint(src); !ok || first > math.MaxInt64 {
			return nil, false
		}
		if lastOffset, src, ok = uvarint(src); !ok || lastOffset > math.MaxInt64-first {
			return nil, false
		}
		if p.Sum, src, ok = varint(src); !ok {
			return nil, false
		}
		if removed, src, ok = uvarint(src); !ok || removed > lastOffset+1 {
			return nil, false
		}
		p.Copy, p.First, p.Last = g.Replicas[replicaIndex], int64(first), int64(first+lastOffset)
		if removed > 0 {
			p.Removed = p.First + int64(removed-1)
			if p.RemovedSum, src, ok = varint(src); !ok {
				return nil, false
			}
		}
		parts = append(parts, p)
	}
	return parts, parts.Problem() == ""
}

func appendString[S string | []byte](dst []byte, s S) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(s))), s...)
}

func readString(src []byte) (s, rest []byte, ok bool) {
	n, rest, ok := uvarint(src)
	if !ok || n > uint64(len(rest)) {
		return nil, src, false
	}
	return rest[:n:n], rest[n:], true
}

func uvarint(src []byte) (n uint64, rest []byte, ok bool) {
	n, size := binary.Uvarint(src)
	if size <= 0 {
		return 0, src, false
	}
	return n, src[size:], true
}

func varint(src []byte) (n int64, rest []byte, ok bool) {
	n, size := binary.Varint(src)
	if size <= 0 {
		return 0, src, false
	}
	return n, src[size:], true
}
