package attachrow

import (
	"bytes"
	"encoding/base64"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/blob/blobrow"
)

// Attachment is a named reference to a blob, which holds the content of an attached file. Hash
// identifies the blob, and Length is its size in bytes. Etag and ChangeVector describe the write of
// the attachment itself, not of its document.
type Attachment struct {
	Name         string // in the client's casing; names are compared case-insensitively
	ContentType  string // as the client sent it; may be empty
	Hash         blobrow.Hash
	Length       int64
	Etag         int64 // 0 for an attachment of a revision
	ChangeVector string
}

// entryBytes is the usual size of an element of an attachment list.
const entryBytes = 128

// AppendList appends the attachments as a JSON array, in the given order: the first element is
// preceded by "[", and each later one by ",". It appends nothing if there are none.
func AppendList(dst []byte, attachments []Attachment) []byte {
	dst = slices.Grow(dst, len(attachments)*entryBytes)
	for i := range attachments {
		dst = attachments[i].AppendEntry(append(dst, "[,"[min(i, 1)]))
	}
	if len(attachments) > 0 {
		dst = append(dst, ']')
	}
	return dst
}

// AppendEntry appends a as one element of an attachment list.
func (a *Attachment) AppendEntry(dst []byte) []byte {
	dst = slices.Grow(dst, entryBytes)
	dst = jsondoc.AppendString(append(dst, `{"Name":`...), a.Name)
	dst = base64.StdEncoding.AppendEncode(append(dst, `,"Hash":"`...), a.Hash[:])
	dst = jsondoc.AppendString(append(dst, `","ContentType":`...), a.ContentType)
	dst = strconv.AppendInt(append(dst, `,"Size":`...), a.Length, 10)
	return append(dst, '}')
}

// ParseList parses an attachment list, and reports whether it is well formed. Empty input means no
// attachments.
func ParseList(list []byte) ([]Attachment, bool) {
	if len(list) == 0 {
		return nil, true
	}
	if out, ok := parsePlainList(list); ok {
		return out, true
	}
	doc, err := jsondoc.Parse(list)
	if err != nil || doc.Root().Kind() != jsondoc.Array {
		return nil, false
	}
	out := make([]Attachment, 0, doc.Root().Len())
	for item := range doc.Root().Items() {
		a, ok := parseEntry(item)
		if !ok {
			return nil, false
		}
		out = append(out, a)
	}
	return out, true
}

// parsePlainList is the fast path of ParseList, which runs for each revision. It accepts only the output
// of AppendList, and only without escape sequences.
func parsePlainList(list []byte) ([]Attachment, bool) {
	rest, ok := list, utf8.Valid(list)
	// field consumes a prefix and the text before the byte end, and returns that text.
	field := func(prefix string, end byte) []byte {
		if ok = ok && bytes.HasPrefix(rest, []byte(prefix)); !ok {
			return nil
		}
		text := rest[len(prefix):]
		n := slices.IndexFunc(text, func(c byte) bool { return c == end || c < ' ' || c == '\\' })
		if ok = n >= 0 && text[n] == end; !ok {
			return nil
		}
		rest = text[n:]
		return text[:n]
	}
	encoding := base64.StdEncoding.Strict()
	var buf [64]byte
	out := make([]Attachment, 0, len(list)/entryBytes+1)
	for prefix := `[{"Name":"`; len(out) == 0 || string(rest) != "}]"; prefix = `},{"Name":"` {
		a := Attachment{Name: string(field(prefix, '"'))}
		hash, err := encoding.AppendDecode(buf[:0], field(`","Hash":"`, '"'))
		if err != nil || len(hash) != len(a.Hash) {
			return nil, false
		}
		a.Hash = blobrow.Hash(hash)
		a.ContentType = string(field(`","ContentType":"`, '"'))
		size := field(`","Size":`, '}')
		a.Length, err = strconv.ParseInt(string(size), 10, 64)
		if err != nil || !bytes.Equal(size, strconv.AppendInt(buf[:0], a.Length, 10)) {
			return nil, false
		}
		out = append(out, a)
	}
	return out, true
}

// parseEntry parses one element of an attachment list. A list holds no etags or change vectors, so
// those fields of a are zero.
func parseEntry(item jsondoc.Value) (a Attachment, ok bool) {
	if item.Kind() != jsondoc.Object {
		return a, false
	}
	name, hasName := item.Field("Name")
	hash, hasHash := item.Field("Hash")
	contentType, hasType := item.Field("ContentType")
	size, hasSize := item.Field("Size")
	if !hasName || !hasHash || !hasType || !hasSize || name.Kind() != jsondoc.String || hash.Kind() != jsondoc.String ||
		contentType.Kind() != jsondoc.String {
		return a, false
	}
	a.Name, a.ContentType = name.Str(), contentType.Str()
	if a.Hash, ok = blobrow.ParseHash(hash.Str()); !ok {
		return a, false
	}
	a.Length, ok = size.Int64()
	return a, ok
}
