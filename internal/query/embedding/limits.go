package embedding

const (
	// DimensionsMax is twice the size of the largest embeddings that common models produce.
	DimensionsMax = 8192
	// VectorsMax limits the vectors in one field of an index entry, or in one query value. A book
	// that is split into paragraphs has fewer.
	VectorsMax = 10_000
	// CandidatesMax limits the results for one query vector, which a search holds in memory.
	CandidatesMax = 10_000
)
