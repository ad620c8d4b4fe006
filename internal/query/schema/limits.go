package schema

import "time"

const (
	// SampleDefault is the default number of documents that Describe samples.
	SampleDefault = 1000
	// SampleMax is the maximum sample size.
	SampleMax = 10_000
	// FieldsMax limits the number of fields in a description, and pathBytesMax the length of a
	// path. Objects that use data as keys would otherwise add fields without bound.
	FieldsMax    = 2048
	pathBytesMax = 1024
	// objectFieldsMax limits the fields of one nested object, so that an object with data as keys
	// leaves room for the rest of the document.
	objectFieldsMax = 256
	// DepthMax is the maximum nesting depth of described fields. itemsMax is the number of items of
	// an array that are examined.
	DepthMax = 8
	itemsMax = 128
	// valuesMax limits the values examined in one document, and sampleBytesMax the total size of
	// the sampled documents.
	valuesMax      = 8192
	sampleBytesMax = 256 << 20
	// heldBytesMax is the amount of page memory that a scan may hold before it releases the pages.
	heldBytesMax = 1 << 20
	// examplesMax is the number of distinct example values per field, and exampleRunesMax the
	// maximum length of one.
	examplesMax     = 3
	exampleRunesMax = 80

	// partsMax is the maximum number of equal parts into which a collection is divided for
	// sampling. Finding a part skips over the preceding keys, which takes a few milliseconds per
	// million. skippedKeysMax limits the keys skipped for all parts together.
	partsMax       = 32
	skippedKeysMax = 16_000_000
	// partSampleMin is the minimum number of documents sampled from each part, so that small
	// samples use few parts.
	partSampleMin = 32

	// fieldStatesMax and cachedHintsMax limit the number of fields and of queries that a Presence
	// caches.
	fieldStatesMax = 4096
	cachedHintsMax = 4096
	// probeSize is the size of the sample that is tried before a long scan. Suggestions come from a
	// sample of the same size.
	probeSize = 256
	// HintsMax limits the hints of a query. To compute them, at most fieldScanMax documents are
	// read for one field, which takes a few milliseconds, and at most queryScanMax for all fields
	// together.
	HintsMax     = 8
	fieldScanMax = 10_000
	// partialScanMax is the number of documents that a profile scans in a larger collection.
	partialScanMax = 2_000
	queryScanMax   = 50_000
	// recheckInterval is the minimum interval between repetitions of the work for a hint: resuming
	// an unfinished scan, computing a suggestion, and rechecking a query that had no mistakes.
	recheckInterval = time.Second
	// A profile is rebuilt after every change of a collection with up to tinyDocumentsMax documents. It
	// lasts for largeProfileInterval if there are more than fieldScanMax. A Presence keeps profilesMax.
	tinyDocumentsMax     = 32
	largeProfileInterval = 30 * time.Second
	profilesMax          = 256
)
