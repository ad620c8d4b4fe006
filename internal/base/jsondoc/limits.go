package jsondoc

const (
	// DepthMax is the maximum nesting depth of arrays and objects. Deeper documents would exceed
	// the limits of code that walks them recursively, such as scripts and the encoders of clients.
	DepthMax = 128

	// TextBytesMax limits both the input of Parse and the stored text to 256 MiB.
	TextBytesMax = 256 << 20

	// IndexBytesMax limits the index to 192 MiB. Together, the text and the index must stay below
	// 508 MiB, the largest value that storage accepts. Only texts that consist almost entirely of
	// brackets come close to this limit.
	IndexBytesMax = 192 << 20

	// linearFieldsMax is the largest number of fields for which an object uses fingerprints and a
	// linear search. Larger objects use sorted names and a binary search. Up to this size, the
	// linear search is faster and encoding needs no sort (BenchmarkField_Large). Above it, an
	// attacker could force too many comparisons with names that all have the same fingerprint.
	linearFieldsMax = 128

	// measuredBytesMin is the size from which a text is measured before it is parsed. The extra pass
	// takes time, but saves more than half of the memory.
	measuredBytesMin = 6 << 20

	// excerptBytesMax limits how much of a name or number an error message quotes.
	excerptBytesMax = 64

	// scratchBytesMax limits each scratch buffer that a Parser retains between documents to 1 MiB,
	// so that one huge document does not pin its memory forever.
	scratchBytesMax = 1 << 20
)
