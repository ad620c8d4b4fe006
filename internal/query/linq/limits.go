package linq

const (
	// TextBytesMax limits the text of one map or reduce to 256 KiB. Real definitions have a few
	// hundred bytes, and the longest a few KiB.
	TextBytesMax = 256 << 10

	// DepthMax limits the nesting of expressions. Parsing, compiling and evaluation recurse to this
	// depth.
	DepthMax = 100

	// ChainMax limits the length of a chain such as a + b + c or a.b.c. Each link adds a level of
	// recursion at run time.
	ChainMax = 500

	// StepsMax limits the loop iterations for one document, across all loops. For comparison, the
	// cross product of three arrays of 100 items has a million. With more, a single document would
	// stall its index for seconds.
	StepsMax = 1 << 20
	// valueBytes is the memory that a map reserves for each iteration, which may keep a value.
	valueBytes = 128

	// StringAllocBytesMax limits the total size of the strings created for one document, so that
	// repeatedly doubling a string cannot exhaust the memory.
	StringAllocBytesMax = 16 << 20

	// ResultBytesMax limits the JSON size of the results for one document. Typical documents have a
	// few KiB.
	ResultBytesMax = 16 << 20
)

// layoutBytesMax limits a format string, whose result is built before its memory is reserved.
const layoutBytesMax = 64 << 10
