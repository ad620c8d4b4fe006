package counter

import "github.com/rookerydb/rookery/internal/documents/counter/countrow"

// MergeParts merges two versions of a counter.
func MergeParts(a, b Parts) Parts { return a.Merge(b) }

// ReencodeGroup decodes the last field of a group row and encodes it again. It also computes each
// total, so that fuzzing covers Parts.Total. ok is false if the field is invalid.
func ReencodeGroup(field []byte) (encoded []byte, ok bool) {
	var g countrow.Group
	if !g.Decode(field, "") {
		return nil, false
	}
	out := countrow.Group{Replicas: g.Replicas}
	for rest := g.Entries; len(rest) > 0; {
		var e countrow.Entry
		if e, rest, ok = countrow.NextEntry(rest); !ok {
			return nil, false
		}
		parts, ok := g.DecodeParts(e.Parts)
		if !ok {
			return nil, false
		}
		parts.Total()
		out.Entries = out.AppendEntry(out.Entries, string(e.Name), parts)
	}
	return countrow.AppendGroup(nil, &out), true
}
