package docstore

import (
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/version"
)

// Limits. Exceeding one of the first two is an error of kind TooLarge.
const (
	// IDBytesMax limits the length of an ID as given, in UTF-8.
	IDBytesMax = docrow.IDBytesMax
	// CollectionBytesMax limits the length of a collection name, which must fit into an index key
	// together with an etag.
	CollectionBytesMax = version.CollectionBytesMax
	// ClusterTxWritesMax limits the documents in one cluster-wide transaction. Stored change
	// vectors depend on its value, so it must never change.
	ClusterTxWritesMax = 1 << 16
	// hiLoSizeMax limits the size of a HiLo range, and so the numbers that are wasted if a client
	// never returns the unused part.
	hiLoSizeMax = 1 << 20
	// hiLoSizeMin is the initial and minimum size of a HiLo range: one request for 32 documents.
	hiLoSizeMin = 32

	// excerptValueBytesMax is the longest value that is read from a SegmentedBody on its own. An
	// excerpt is parsed and copied several times, so it must be much shorter than the body.
	excerptValueBytesMax = 16 << 10

	// precompressBytesMax is the largest body that Precompress accepts. Each waiting put holds its
	// own compressed copy, whereas the writer reuses one buffer.
	precompressBytesMax = 4 << 20

	// bodyCacheEntriesMax is the number of document versions whose reads bodyCache counts. If reads
	// are spread over many more documents, hardly any is admitted.
	bodyCacheEntriesMax = 64
	// bodyCacheAdmissionReads is the number of misses after which bodyCache admits a version. It
	// spreads the cost of an allocation that no later read uses.
	bodyCacheAdmissionReads = 4
	// bodyCacheBodyBytesMax is the largest body that bodyCache admits. It limits the allocations
	// that the cache adds.
	bodyCacheBodyBytesMax = 4 << 20

	// sampledRowsMax and sampledRowBytesMax end the search for training samples in a collection whose
	// documents are mostly too small or too large for the compact format.
	sampledRowsMax     = 2048
	sampledRowBytesMax = 8 << 20

	// namesMax limits the cached collection names. Further names are allocated each time a document
	// is read.
	namesMax = 1024
	// scratchBytesMax limits the size of a buffer that a store keeps between writes. Larger
	// buffers, needed for huge documents, are released.
	scratchBytesMax = 1 << 20

	// touchedMax limits the collections that TakeTouchedCollections lists. Writing to more at once
	// wakes the readers of all collections.
	touchedMax = 32
)

// outdatedMax limits the result of FindOutdated, which could otherwise list a whole database.
const outdatedMax = 1024
