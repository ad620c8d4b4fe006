package embeddings

import "time"

const (
	// requestChunksMax and requestBytesMax keep a request below the providers' limits. OpenAI accepts
	// 300,000 tokens.
	requestChunksMax = 64
	requestBytesMax  = 256 << 10
	// responseBytesMax allows for a full request of the largest vectors, in indented JSON.
	responseBytesMax = 32 << 20

	// documentChunksMax limits the vectors of a document, which are written in one transaction. With
	// the default chunks, that is about 4 MB of text.
	documentChunksMax = 2000

	// requestTimeoutMin is how long the model may take before it gets fewer or shorter texts.
	// A slow model gets up to requestTimeoutMax.
	requestTimeoutMin, requestTimeoutMax = 20 * time.Second, 4 * time.Minute
	// restartTimeMax is how long after a successful probe a failed one is repeated each second.
	restartTimeMax = 2 * time.Minute
	// After busyCountMax responses with 429, the request itself is suspected. It is repeated after
	// at least busyDelay, so that the rounds for one text outlast a quota for each minute.
	busyCountMax, busyDelay = 3, 25 * time.Second
	// A text is refused after suspicionMax rounds of textAttempts failures. A server that fails half of
	// all requests at random does that to one text in 4,000.
	suspicionMax, textAttempts = 4, 3
	// splitBytesMin is the size of the shortest refused chunk that is split. Length is not what is wrong
	// with a shorter one.
	splitBytesMin = 128
	// providersMax limits the connection strings for which queries keep connections open.
	providersMax = 256
	// idleConnectionsMax limits those connections for one connection string.
	idleConnectionsMax = 32
	// queryTimeout limits the wait for the model, during which a query holds its snapshots.
	queryTimeout       = 30 * time.Second
	queryCacheBytesMax = 8 << 20
)
