package bundle

const (
	// ConsumerNameBytesMax bounds the name of a consumer of the change feed, which is a key of a tree.
	ConsumerNameBytesMax = 1024

	// copyEntriesMax is how many entries of a time series are held in memory while it is copied: some megabytes.
	copyEntriesMax = 1 << 16
)

// Of what comes from outside the group.
const (
	// ForeignVectorBytesMax bounds the change vector of a document: some 40 replicas that have written it. Revisions are found by it, and a key of an index must have room for this group's entries, too.
	ForeignVectorBytesMax = 1536
	// ForeignEntriesMax bounds that of counters and time series, in which each database that writes takes two entries. Merges within the group stay far below changevector.EntriesMax.
	ForeignEntriesMax = 1000
	// foreignEtagMax is more than any replica counts, and so many of them can be added up.
	foreignEtagMax = 1 << 52
	// holdersMax is how many groups a vector names as holders. In a longer ring a change may come back once.
	holdersMax = 8
)
