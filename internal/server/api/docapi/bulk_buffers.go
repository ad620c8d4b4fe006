package docapi

import (
	"sync"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// bulkBuffers holds the parsed request and the documents of one batch until the batch is stored.
// The buffers are pooled, because allocating new ones for each batch would cost as much as parsing
// the batch.
type bulkBuffers struct {
	parser    jsondoc.Parser
	body      []byte // the parsed request body
	documents []byte // the documents of the PUT commands
}

var bulkBufferPool = sync.Pool{New: func() any { return new(bulkBuffers) }}

// parseObject parses text, which must be a JSON object, into b.body.
func (b *bulkBuffers) parseObject(text []byte) (jsondoc.Value, error) {
	body, err := b.parser.Append(b.body[:0], text)
	if err != nil {
		return jsondoc.Value{}, err
	}
	b.body = body
	return web.RootObject(body)
}

// document copies v, a value in the request body, into b.documents and returns it as a document.
func (b *bulkBuffers) document(v jsondoc.Value) jsondoc.Doc {
	// The buffer for many or large documents is allocated at once, because growing it step by step
	// would copy them several times. A large batch of other commands does not need it.
	if cap(b.documents) < len(b.body) && len(b.documents)+len(v.Raw()) > web.PooledBytesMax {
		b.documents = make([]byte, 0, len(b.body))
	}
	start := len(b.documents)
	// If this reallocates, earlier documents stay valid in the old array.
	b.documents = b.parser.AppendValue(b.documents, v)
	return b.documents[start:len(b.documents):len(b.documents)]
}

// release returns b to the pool, unless its buffers are too large. Nothing parsed from the request
// may be used afterwards.
func (b *bulkBuffers) release() {
	if cap(b.body) > web.PooledBytesMax || cap(b.documents) > web.PooledBytesMax {
		return
	}
	if invariant.Enabled { // Make any use after release fail visibly.
		clear(b.body)
		clear(b.documents)
	}
	b.documents = b.documents[:0]
	bulkBufferPool.Put(b)
}
