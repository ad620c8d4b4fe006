package inverted

// An index consists of these trees, and of one for each compound.
// docs/internals/format/inverted.md describes their encoding.
const (
	fieldsName    = "inverted/fields"    // field name -> field number and options
	idsName       = "inverted/ids"       // document ID -> row numbers
	rowsName      = "inverted/rows"      // row number -> record: document ID, and each field's terms and stored value
	termsName     = "inverted/terms"     // field, term, block number -> block of postings or of counts
	freeName      = "inverted/free"      // row numbers that can be reused
	compoundsName = "inverted/compounds" // field numbers -> position of the backfill
)

// Markers, which are the first byte of a term. Values sort by marker first. Booleans and objects
// are indexed by their JSON text, under markText like strings.
//
// The first five markers form meta terms, which describe a whole field: the marker is followed by
// the field's number, and the term is stored under metaField, so that the keys that every update
// touches are adjacent.
const (
	markPresent     byte = 0x01 // rows with any value in the field; for metaField, all rows
	markMultiValued byte = 0x02 // rows with several values; for metaField, rows of documents with several rows
	markBoosted     byte = 0x03 // rows with a boost in the field; for metaField, rows with any boost
	markLength      byte = 0x04 // each row's length in words, in a full-text field
	markTotalLength byte = 0x05 // the lengthStats of a full-text field: its number of rows and their total length
	markNull        byte = 0x10
	markEmpty       byte = 0x18 // nothing to compare: an empty array, or full text without any words
	markNumber      byte = 0x30
	markText        byte = 0x40
	markPoint       byte = 0x50 // the leaf grid cell of a point, and its coordinates
	markCell        byte = 0x51 // a grid cell that covers part of a shape
	markShape       byte = 0x52 // a shape as WKT; stored only in records
	markVector      byte = 0x60 // the hash of a field's vectors; stored only in records
)

// markUnsupported begins the key of a row that a compound cannot sort.
const markUnsupported byte = 0

// escapedZero follows each zero byte inside a string; see package sortkey.
const escapedZero = 0xFF

const (
	metaField = 0 // the reserved field number for meta terms

	fieldNumberBytes = 2 // size of a field number in a key
	blockNumberBytes = 3 // size of a block number in a key
	rowNumberBytes   = 4

	// countsFlag is set in the number of a block that holds counts rather than postings; see
	// counts.go.
	countsFlag = 1 << 23
)
