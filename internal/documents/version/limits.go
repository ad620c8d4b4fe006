package version

const (
	// CollectionBytesMax limits the length of a collection name, which must fit into an index key
	// together with an etag.
	CollectionBytesMax = 512

	// bufferBytesMax limits the buffers that a Stripper keeps, so that one huge document does not pin
	// large ones.
	bufferBytesMax = 1 << 20
)
