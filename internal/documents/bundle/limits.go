package bundle

const (
	// ConsumerNameBytesMax limits the name of a change feed consumer, which is used as a tree key.
	ConsumerNameBytesMax = 1024

	// copyEntriesMax limits the time series entries held in memory during a copy to a few
	// megabytes.
	copyEntriesMax = 1 << 16
)

// Limits on changes from outside the group.
const (
	// ExternalVectorBytesMax limits the change vector of a document to about 40 writing replicas.
	// Revisions are indexed by their change vector, and the index key must also have space for this
	// group's entries.
	ExternalVectorBytesMax = 1536
	// ExternalEntriesMax limits the entries in the change vector of a counter or time series row,
	// in which each writing database takes two entries. Merges within the group stay far below
	// changevector.EntriesMax.
	ExternalEntriesMax = 1000
	// externalEtagMax is higher than any real etag, yet low enough that the etags of a vector can
	// be summed without overflow.
	externalEtagMax = 1 << 52
	// holdersMax limits the groups that a vector names as holders. In a longer replication ring, a
	// change may come back once.
	holdersMax = 8
)
