package timeseries

import "math"

const (
	// ValuesMax limits the values of an entry. Each column adds 44 bytes to a segment, and with
	// more columns a single entry might not fit.
	ValuesMax = 32
	// SegmentBytesMax limits the size of a segment, so that several fit into a page, and rewriting
	// one for an out-of-order entry stays cheap.
	SegmentBytesMax = 2048
	// EntriesMax limits the entries of a segment. The size limit is reached first, because an entry
	// takes at least two bits.
	EntriesMax = 1<<15 - 1
	// SpanMax limits the milliseconds between the first and last entry of a segment to almost 25
	// days, so that a delta of deltas fits into 32 bits.
	SpanMax = math.MaxInt32
	// TagsMax limits the distinct tags of a segment. An entry refers to its tag in seven bits, and
	// zero means no tag.
	TagsMax = 127
	// TagBytesMax limits the length of a tag, because a segment stores that length in one byte.
	TagBytesMax = 255
	// NameBytesMax limits the name of a series. It equals the limit for a document ID. The name and
	// the ID must fit together into the key of a table row.
	NameBytesMax = 512

	// RollupValuesMax is how many of an entry's values are rolled up. Each becomes six values, and
	// an entry holds at most ValuesMax.
	RollupValuesMax = ValuesMax / rollupFields
	// PoliciesMax limits the policies of a collection, all of which are scanned whenever policies
	// are applied.
	PoliciesMax = 64
	// rollupBatchMax is how many rollup entries, of about 300 bytes each, are buffered before they
	// are written.
	rollupBatchMax = 4096
	// rollupReadEntriesMax is how many entries a rollup reads before it lets other writes run.
	// Reading them takes a few milliseconds. A frame is never split, so a rollup may read more.
	rollupReadEntriesMax = 1 << 17
	// PolicyNameBytesMax limits the name of a policy, which becomes part of the name of a rollup
	// series. It must fit into the key of a table row together with a series name and a document
	// ID.
	PolicyNameBytesMax = 128
	// BucketsMax limits the buckets that interpolation creates for one gap. It rules out, for
	// example, filling a year with seconds.
	BucketsMax = 100_000
	// SamplesMax limits the values that one bucket keeps for a percentile, which needs all of them.
	// That is 8 MiB per column.
	SamplesMax = 1 << 20
	// GroupsMax limits the distinct tags in one frame of a query that groups by tag. Each tag needs
	// its own accumulator in memory.
	GroupsMax = 1 << 14
)
