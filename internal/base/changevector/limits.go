package changevector

const (
	// TagBytesMax is the length of the longest tag.
	TagBytesMax = 4

	// DatabaseIDBytes is the length of a database id: 16 bytes in base64 of the standard alphabet, without padding.
	DatabaseIDBytes = 22

	// EpochsMax is how many epochs of one replica a vector lists. A replica gets its lost writes
	// back only if it reaches a peer before it has written in that many epochs. All nodes must
	// agree on the value, so it never changes.
	EpochsMax = 4

	// EntriesMax is how many entries a text may have. A real one has about as many as the cluster has had databases; above
	// it merging, which is linear, would be felt in every write.
	EntriesMax = 4096
)
