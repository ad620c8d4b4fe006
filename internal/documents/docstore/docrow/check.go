package docrow

import (
	"bytes"
	"fmt"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// Problem validates the row of a document, tombstone, revision or conflicting version. It returns
// the reason why no Put or Delete could have written the row, or "" if the row is valid. It checks
// neither the checksum nor the body.
func Problem(r *row.Row) string {
	if n := r.Fields(); n != TombstoneFields && n != DocumentFields {
		return fmt.Sprintf("it has %d fields", n)
	}
	if reason := LengthProblem(r); reason != "" {
		return reason
	}
	id, collection := r.Field(FieldID), r.Field(FieldCollection)
	key := AppendFolded(nil, id)
	if r.Kind() == RevisionKind || r.Kind() == ConflictKind {
		key = append(key, 0)
	}
	if !bytes.Equal(key, r.Field(FieldKey)) {
		return "its key does not match its lowercase ID"
	}
	if len(id) == 0 || len(id) > IDBytesMax || IDProblem(string(id)) != "" {
		return "invalid document ID"
	}
	if !bytes.Equal(append(AppendFolded(nil, collection), 0), r.Field(FieldCollectionKey)) {
		return "its collection key does not match the lowercase collection name"
	}
	if etag := Etag(r); etag <= 0 {
		return fmt.Sprintf("etag %d was never assigned", etag)
	}
	if _, err := changevector.Parse(string(r.Field(FieldVector))); err != nil {
		return fmt.Sprintf("invalid change vector: %v", err)
	}
	if _, err := changevector.Parse(ReadOrigin(r.Field(FieldFlags)).Vector); err != nil {
		return fmt.Sprintf("its origin has an invalid change vector: %v", err)
	}
	return ""
}

// LengthProblem checks that the etag, time and flags fields can be decoded. It returns a
// description of the problem, or "".
func LengthProblem(r *row.Row) string {
	etag, ticks := len(r.Field(FieldEtag)), len(r.Field(FieldTime))
	if etag != 8 || ticks != 8 {
		return fmt.Sprintf("etag and time have %d and %d bytes", etag, ticks)
	}
	if string(r.Field(FieldFlags)) == "\x00\x00\x00\x00" { // Most documents have no flags.
		return ""
	}
	if _, _, ok := DecodeFlags(r.Field(FieldFlags)); !ok {
		return fmt.Sprintf("invalid flags and lists (%d bytes)", len(r.Field(FieldFlags)))
	}
	return ""
}

// BodyProblem returns the reason why a body that has passed jsondoc.Check is not a valid document,
// or "".
func BodyProblem(d jsondoc.Doc) string {
	root := d.Root()
	if root.Kind() != jsondoc.Object {
		return "a document must be a JSON object, not a JSON " + root.Kind().String()
	}
	if meta, ok := root.Field(MetadataName); ok && meta.Kind() != jsondoc.Object {
		return "@metadata must be an object, not a JSON " + meta.Kind().String()
	}
	return ""
}

// IDProblem returns the reason why id has invalid characters, or "". Control characters are
// rejected because IDs appear in URLs, headers, logs and lists, where such characters are either
// mistakes or injection attempts. The backslash is rejected because clients and proxies turn it
// into a slash.
func IDProblem(id string) string {
	for i := range len(id) {
		switch c := id[i]; {
		case c < ' ' || c == 0x7f:
			return "it has a control character"
		case c == '\\':
			return "it has a backslash"
		}
	}
	if !utf8.ValidString(id) {
		return "it is not UTF-8"
	}
	return ""
}

// KeyProblem validates the start of the key of an extension row, which must be a lowercase document
// ID followed by a zero byte. The lowercase form may be 50% longer than IDBytesMax. It returns a
// description of the problem, or "".
func KeyProblem(key []byte) string {
	id, _, terminated := bytes.Cut(key, []byte{0})
	if !terminated || len(id) == 0 || len(id) > 3*IDBytesMax/2 || !utf8.Valid(id) || IDProblem(string(id)) != "" ||
		!bytes.Equal(AppendFolded(nil, id), id) {
		return "invalid document key"
	}
	return ""
}
