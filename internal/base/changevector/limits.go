package changevector

const (
	// TagBytesMax is the length of the longest tag.
	TagBytesMax = 4

	// DatabaseIDBytes is the length of a database ID: 16 bytes in standard base64, without padding.
	DatabaseIDBytes = 22

	// EpochsMax is how many epochs of one replica a vector lists. A replica gets its lost writes
	// back only if it reaches a peer before it has written in that many new epochs; after that, its
	// vector implies the epoch of the lost writes. All nodes must agree on the value, so it never
	// changes.
	EpochsMax = 4

	// EntriesMax limits the number of entries that Parse accepts. A real vector has about as many
	// entries as its database has had replicas. Merging takes linear time, so much larger vectors
	// would slow down every write.
	EntriesMax = 4096
)
