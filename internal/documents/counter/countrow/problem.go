package countrow

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// NameBytesMax limits the length of a name in UTF-8. The lower-case form can be 50% longer, and
// must fit into a key together with the document ID.
const NameBytesMax = 512

// Problem describes why r is not a valid group row, or returns "" if it is valid. It does not
// verify the checksum. The lower-case counter names must be strictly ascending and not below
// FieldFirst, so only the first of them may equal that field.
func Problem(r *row.Row) string {
	if r.Kind() != Kind || r.Fields() != Fields {
		return fmt.Sprintf("a row of kind %d with %d fields is not a counter group", r.Kind(), r.Fields())
	}
	document := r.Field(FieldDocument)
	if reason := docrow.KeyProblem(document); reason != "" || bytes.IndexByte(document, 0) != len(document)-1 {
		return "invalid document key"
	}
	if etag := r.Field(FieldEtag); len(etag) != 8 || int64(binary.BigEndian.Uint64(etag)) <= 0 {
		return fmt.Sprintf("etag %x was never assigned", etag)
	}
	if _, err := changevector.Parse(string(r.Field(FieldVector))); err != nil {
		return fmt.Sprintf("invalid change vector: %v", err)
	}
	var g Group
	if !g.Decode(r.Field(FieldCounters), "") {
		return "the replica list cannot be decoded"
	}
	if len(g.Entries) == 0 {
		return "a group without counters"
	}
	previousKey := r.Field(FieldFirst)
	for rest := g.Entries; len(rest) > 0; {
		e, after, ok := NextEntry(rest)
		if !ok {
			return "a counter cannot be read"
		}
		if len(e.Name) == 0 || len(e.Name) > NameBytesMax || !utf8.Valid(e.Name) {
			return "invalid counter name"
		}
		key := docrow.AppendFolded(nil, e.Name)
		if c := bytes.Compare(previousKey, key); c > 0 || c == 0 && len(rest) != len(g.Entries) {
			return fmt.Sprintf("the counter %q is out of order", e.Name)
		}
		if _, ok := g.DecodeParts(e.Parts); !ok {
			return fmt.Sprintf("counter %q has invalid parts", e.Name)
		}
		previousKey, rest = key, after
	}
	return ""
}
