package dump

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// envelope describes an object that another database wraps around a list of documents.
type envelope struct {
	origin       Origin
	listMember   string   // the member that holds the documents
	otherMembers []string // all other members that the object may have
	emptyMarker  string   // the member in otherMembers that identifies the origin when the list is empty
	// identifiesOrigin reports whether the first element of the list identifies the origin. The
	// element may be truncated.
	identifiesOrigin func(first []byte) bool
}

// envelopes lists the known envelopes, each with its fields in the order origin, listMember,
// otherMembers, emptyMarker, identifiesOrigin:
//   - CouchDB's response to _all_docs ("rows").
//   - CouchDB's response to _changes ("results").
//   - The body of CouchDB's _bulk_docs, and its response to _find ("docs").
//   - DynamoDB's response to a scan or a query ("Items").
var envelopes = []envelope{
	{CouchDB, "rows", []string{"total_rows", "offset", "update_seq"}, "total_rows", isCouchRow},
	{CouchDB, "results", []string{"last_seq", "pending"}, "last_seq", func(first []byte) bool {
		return member(first, "seq") != nil && member(member(first, "doc"), "_rev") != nil ||
			member(firstElement(member(first, "changes")), "rev") != nil
	}},
	{CouchDB, "docs", []string{"new_edits", "bookmark", "warning", "execution_stats"}, "bookmark", func(first []byte) bool {
		return hasPrefix(member(first, "_id"), []byte(`"`))
	}},
	{DynamoDB, "Items", []string{
		"Count", "ScannedCount", "ConsumedCapacity", "LastEvaluatedKey", "NextToken",
	}, "ScannedCount", func(first []byte) bool {
		item, err := jsondoc.Parse(first)
		return err == nil && foreign.IsDynamoItem(item.Root())
	}},
}

// isCouchRow reports whether row looks like a row of CouchDB's _all_docs: it has a key, and either
// a revision or the error for a key that was not found.
func isCouchRow(row []byte) bool {
	return member(row, "key") != nil &&
		(member(member(row, "value"), "rev") != nil || member(member(row, "doc"), "_rev") != nil ||
			string(member(row, "error")) == `"not_found"`)
}

// detectEnvelope detects an envelope at the start of b, which may be truncated. Unless origin is
// AnyOrigin, only the envelopes of that origin are tried, and the content of the list need not
// confirm the origin.
func detectEnvelope(b []byte, origin Origin) (envelope, bool) {
	for _, e := range envelopes {
		if (origin == AnyOrigin || origin == e.origin) && e.matches(b, origin == e.origin) {
			return e, true
		}
	}
	return envelope{}, false
}

// matches reports whether the object at the start of b is this envelope: it has the list and no
// unknown members, and its first element, or emptyMarker for an empty list, identifies the origin.
// If originGiven is true, the origin need not be identified.
func (e *envelope) matches(b []byte, originGiven bool) bool {
	var list []byte
	for name, value := range members(b) {
		if name == e.listMember {
			list = value
		} else if !slices.Contains(e.otherMembers, name) {
			return false // this includes @metadata, so Rookery's own documents are never unwrapped
		}
	}
	if !hasPrefix(list, []byte("[")) {
		return false
	}
	if first := firstElement(list); hasPrefix(first, []byte("{")) {
		return originGiven || e.identifiesOrigin(first)
	}
	return hasPrefix(bytes.TrimLeft(list[1:], blanks), []byte("]")) && (originGiven || member(b, e.emptyMarker) != nil)
}

// member returns the text of a member of a possibly truncated object, or nil if there is none.
func member(object []byte, name string) []byte {
	for found, value := range members(object) {
		if found == name {
			return value
		}
	}
	return nil
}

// firstElement returns the first element of a possibly truncated array.
func firstElement(array []byte) []byte {
	first, _, _ := cutValue(bytes.TrimLeft(bytes.TrimPrefix(array, []byte("[")), blanks))
	return first
}
