package docapi

import (
	"sync"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// bulkMemory is what the documents of one batch lie in until it is stored. The next batch uses it again: fresh memory for each would cost as much as
// reading them.
type bulkMemory struct {
	parser    jsondoc.Parser
	body      []byte // the whole request
	documents []byte // those of its PUT commands
}

var bulkMemories = sync.Pool{New: func() any { return new(bulkMemory) }}

// parseObject parses a text that is a JSON object.
func (m *bulkMemory) parseObject(text []byte) (jsondoc.Value, error) {
	body, err := m.parser.Append(m.body[:0], text)
	if err != nil {
		return jsondoc.Value{}, err
	}
	m.body = body
	return web.RootObject(body)
}

// document returns v, a part of the request, as a document.
func (m *bulkMemory) document(v jsondoc.Value) jsondoc.Doc {
	start := len(m.documents)
	if start == 0 && len(m.body) > web.PooledBytesMax { // to grow by steps would copy a large batch several times
		m.documents = make([]byte, 0, len(m.body))
	}
	m.documents = m.parser.AppendValue(m.documents, v) // those before may stay in older memory
	return m.documents[start:len(m.documents):len(m.documents)]
}

// release gives the memory to the next batch. Nobody may look at the request any more.
func (m *bulkMemory) release() {
	if cap(m.body) > web.PooledBytesMax || cap(m.documents) > web.PooledBytesMax {
		return
	}
	if invariant.Enabled { // who does all the same shall fail loudly
		clear(m.body)
		clear(m.documents)
	}
	m.documents = m.documents[:0]
	bulkMemories.Put(m)
}
