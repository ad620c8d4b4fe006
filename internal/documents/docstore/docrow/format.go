package docrow

// Document and tombstone rows share their first eight fields. Integers are big-endian, so that they
// sort correctly.
//
//	field  bytes  content
//	    0  1…768  lowercase ID: the primary key
//	    1  1…512  ID as given
//	    2      8  etag
//	    3      …  change vector as text
//	    4      8  time of the write, in 100 ns since 1970, signed
//	    5     4…  flags; then, for each of HasAttachments, HasCounters and HasTimeSeries that
//	              is set, the length of its list as a varint, and the list; then, if
//	              HasOrigin is set, an Origin
//	    6  2…769  lowercase collection name, then a zero byte
//	    7  1…512  collection name as first written
//	    8      …  documents only: the body, encoded by jsondoc and possibly compressed
//	              (see package zdict)
//
// Revision rows have the same fields as document rows. Their first field ends in a zero byte,
// because the etag follows it in the primary key.
//
// A row of RemovalRecordKind records that a revision was explicitly removed, so that the other
// replicas remove it too (see package revision, also for retention records). In its first field, the zero
// byte is followed by 16 bytes of the SHA-256 hash of the revision's change vector. Its body holds
// that vector, a zero byte, an 8-byte time and a second change vector. The time belongs to the
// document's oldest revision on the removing replica, and the second vector merges all versions of
// the document that this replica had. Other replicas also remove the revisions from before that
// time whose version the second vector contains, because the removing replica had already dropped
// them.
//
// See also docs/internals/format/document.md.
const (
	FieldKey           = 0
	FieldID            = 1
	FieldEtag          = 2
	FieldVector        = 3
	FieldTime          = 4
	FieldFlags         = 5
	FieldCollectionKey = 6
	FieldCollection    = 7
	FieldData          = 8

	TombstoneFields = 8
	DocumentFields  = 9
)

// flagsBytes is the size of the flags. The lists follow them in the same field.
const flagsBytes = 4

// The row kinds. Every row has its kind in its header, where it identifies the row's table.
// ConflictKind is for conflicting versions, and RemovalRecordKind for the records of removed
// revisions. kinds.go lists the kinds of the extensions' rows.
const (
	DocumentKind      = 1
	TombstoneKind     = 2
	RevisionKind      = 3
	ConflictKind      = 10
	RemovalRecordKind = 11
)

// Names of the document properties that the server interprets.
const (
	MetadataName   = "@metadata"
	CollectionName = "@collection"
)

// EmptyCollection is the collection of documents that do not name one.
const EmptyCollection = "@empty"

// IDBytesMax limits the UTF-8 length of an ID as given, and is the limit that clients expect. The
// lowercase form can be 50% longer (Ⱥ has two bytes, ⱥ has three), and must fit into an index key
// together with a collection name and an etag.
const IDBytesMax = 512
