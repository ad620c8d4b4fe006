package elasticsearch

import "time"

const (
	// requestBytes is where a batch is cut into several requests. Servers work best with a few megabytes, and refuse more than 100.
	requestBytes = 8 << 20
	// responseBytesMax bounds what is read of a response.
	responseBytesMax = 64 << 20
	// idBytesMax is the server's limit for the ID of an entry.
	idBytesMax = 512
	// hitsMax is the server's default limit for the results of a search. It also bounds the lists in a query, which servers limit likewise.
	hitsMax = 10_000
	// reasonBytesMax bounds what an error quotes.
	reasonBytesMax = 500
	// requestTimeout is longer than the minute for which a server waits for a shard.
	requestTimeout = 2 * time.Minute
)
