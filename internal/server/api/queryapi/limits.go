package queryapi

// Limits of the route that tests an analyzer (postAnalyzerTest).
const (
	// analyzedBytesMax limits the text on which an analyzer is tested, and analyzedTermsMax limits
	// the terms in the response. Both are small because the output is for people to read.
	analyzedBytesMax = 64 << 10
	analyzedTermsMax = 1000
)

// dryRunDocumentsDefault is the number of documents on which an index definition is tested, unless
// the request specifies a number.
const dryRunDocumentsDefault = 100

// mapReduceResultsMax limits the reduce results in one response of getMapReduce, and
// mapReduceBytesMax limits the size of each value in that response. Both are small because the
// output is for people to read.
const (
	mapReduceResultsMax = 100
	mapReduceBytesMax   = 4 << 10
)

// termsMax limits the terms of a field in one response.
const termsMax = 65_536

// csvDraftBytesMax limits the temporary storage of one CSV export. A larger file takes a second pass.
const csvDraftBytesMax = 1 << 30
