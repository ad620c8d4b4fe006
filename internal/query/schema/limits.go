package schema

import "time"

const (
	// SampleDefault is how many documents Describe looks at unless told otherwise.
	SampleDefault = 1000
	// SampleMax is the largest sample.
	SampleMax = 10_000
	// FieldsMax bounds the fields of a description, and pathBytesMax the path of one: objects whose names are data have ever new ones.
	FieldsMax    = 2048
	pathBytesMax = 1024
	// namesMax bounds the fields of one nested object, so that one whose names are data leaves room for the rest of the document.
	namesMax = 256
	// DepthMax is how many objects and arrays deep fields are described, and itemsMax how many items of an array are looked at.
	DepthMax = 8
	itemsMax = 128
	// valuesMax bounds the values that are looked at in one document, and sampleBytesMax the documents of a sample together.
	valuesMax      = 8192
	sampleBytesMax = 256 << 20
	// heldBytesMax is how much memory the pages that were read may take before they are given back.
	heldBytesMax = 1 << 20
	// examplesMax is how many different values are shown of a field, and exampleRunesMax how long one is.
	examplesMax     = 3
	exampleRunesMax = 80

	// partsMax is into how many parts of equal size a collection is divided for a sample. Finding a part passes over the keys before it, some milliseconds for a
	// million: passedMax bounds that for all parts together.
	partsMax  = 32
	passedMax = 16_000_000
	// partSampleMin is how many documents a part gives at least, so that small samples have few parts.
	partSampleMin = 32

	// proofsMax and verdictsMax bound what a Presence remembers: fields, and the hints of queries.
	proofsMax   = 4096
	verdictsMax = 4096
	// probeSize is the sample that is tried before a longer scan, and that names are suggested from.
	probeSize = 256
	// HintsMax bounds the hints of a query. For them it reads hintScanMax documents for a field at most, a few milliseconds, and hintScansMax for all fields.
	HintsMax     = 8
	hintScanMax  = 10_000
	hintScansMax = 50_000
	// recheckAfter is for how long the work for a hint is not repeated: a scan that has not ended, a suggestion, and the finding that a query has no mistakes.
	recheckAfter = time.Second
)
