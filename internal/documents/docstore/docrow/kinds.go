package docrow

// extensionKinds describes the row kinds that hold a document's extensions or its other versions.
// They are listed in one place so that no two tables use the same number, and so that salvage can
// report what it found.
//
// The kinds that appear as plain numbers are declared in packages that docrow does not import: 4 in
// blobrow, 5 in blob, 6 in attachment, 7 in countrow, and 20 and 21 in seriesrow.
var extensionKinds = map[uint8]string{
	RevisionKind: "revisions",
	4:            "chunks of attachments",
	5:            "contents of attachments",
	6:            "attachments",
	7:            "groups of counters",
	ConflictKind: "versions of documents in conflict",
	20:           "segments of time series",
	21:           "deleted ranges of time series",
}

// DescribeExtensionKind describes what rows of the given kind hold. ok is false for DocumentKind,
// TombstoneKind, RemovalRecordKind and unknown kinds.
func DescribeExtensionKind(kind uint8) (description string, ok bool) {
	description, ok = extensionKinds[kind]
	return description, ok
}
