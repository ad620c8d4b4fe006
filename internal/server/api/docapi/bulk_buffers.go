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
	start := len(b.documents)
	// The buffer for a large batch is allocated at once, because growing it step by step would copy
	// the documents several times. The index of a document is rarely larger than its text.
	if start == 0 && len(b.body) > web.PooledBytesMax {
		b.documents = make([]byte, 0, min(len(b.body), 2*b.putCommandsBytes()))
	}
	// If this reallocates, earlier documents stay valid in the old array.
	b.documents = b.parser.AppendValue(b.documents, v)
	return b.documents[start:len(b.documents):len(b.documents)]
}

// putCommandsBytes returns the size of the text of the commands in b.body that have a document.
func (b *bulkBuffers) putCommandsBytes() (size int) {
	commands, _ := jsondoc.Doc(b.body).Root().Field("Commands")
	for command := range commands.Items() {
		if document, _ := command.Field("Document"); document.Kind() == jsondoc.Object {
			size += len(command.Raw())
		}
	}
	return size
}

// isLarge reports whether the buffers are too large for the pool.
func (b *bulkBuffers) isLarge() bool {
	return cap(b.body) > web.PooledBytesMax || cap(b.documents) > web.PooledBytesMax
}

// release returns b, which must not be large, to the pool. Nothing parsed from the request may be
// used afterwards.
func (b *bulkBuffers) release() {
	if invariant.Enabled { // Make any use after release fail visibly.
		clear(b.body)
		clear(b.documents)
	}
	b.documents = b.documents[:0]
	bulkBufferPool.Put(b)
}
