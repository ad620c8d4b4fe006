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

	// queryTimeout limits the wait for the model, during which a query holds its snapshots.
	queryTimeout       = 30 * time.Second
	queryCacheBytesMax = 8 << 20
)
