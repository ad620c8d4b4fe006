package docstore

import (
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// Bounds. Passing one of the first two is an error of kind TooLarge.
const (
	// IDBytesMax bounds an id as given, in bytes of UTF-8.
	IDBytesMax = docrow.IDBytesMax
	// CollectionBytesMax bounds the name of a collection, which stands in the key of an index with the etag.
	CollectionBytesMax = 512
	// DecidedWritesMax bounds the documents of one decision of the cluster. Change vectors count by it: it never changes.
	DecidedWritesMax = 1 << 16
	// hiLoSizeMax bounds a range of ids given to one client: what a client that never comes back can waste at once.
	hiLoSizeMax = 1 << 20
	// hiLoSizeMin is the first range and the smallest: one request for 32 documents.
	hiLoSizeMin = 32

	// longBytesMin is the shortest body that is compressed although nobody asked for it. Below it the gain is small, and most documents are.
	longBytesMin = 2 << 10

	// conflictRevisionsKept is how many revisions a document keeps of its conflicts when nothing is configured. Age plays no part: a storm of conflicts would fill the disk within it.
	conflictRevisionsKept = 1024

	// olderRevisionsMax is how many predecessors of a revision are passed in search of it under another text. One that has overtaken more may be stored twice.
	olderRevisionsMax = 32

	// keptVectorBytesMax is the longest change vector that an index of revisions surely takes.
	keptVectorBytesMax = 2000

	// namesMax bounds the names of collections kept in memory. Further ones are made anew for each document read.
	namesMax = 1024
	// scratchBytesMax is how much memory a store keeps from one write to the next. What huge documents need is given back.
	scratchBytesMax = 1 << 20

	// touchedMax is how many collections TakeTouched names; whoever writes more of them at once wakes all who follow any.
	touchedMax = 32
)
