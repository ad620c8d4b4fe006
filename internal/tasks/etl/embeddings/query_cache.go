package embeddings

import (
	"context"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/chunking"
)

// A QueryCache embeds the text of queries, and remembers recent vectors. The zero value is ready to
// use, and it is safe for concurrent use.
type QueryCache struct {
	mu sync.Mutex
	// When recent is full, it replaces older. A hit in older is copied to recent.
	recent, older map[string]embedding.Vector
	recentBytes   int
}

// A Query holds the texts to embed, and the settings of their task.
type Query struct {
	Scope      string // queries share cached vectors only within a scope
	Connection connection.String
	Node       connection.Node
	Chunking   chunking.Options
	Texts      []string
}

// Embed returns a vector for each chunk of the texts, in any order.
func (c *QueryCache) Embed(ctx context.Context, q Query) (vectors []embedding.Vector, err error) {
	p, err := newProvider(q.Connection, q.Node)
	if err != nil {
		return nil, err
	}
	defer p.Close()
	key := func(chunk string) string {
		return p.vectorName(embedding.Single, q.Scope+p.EmbeddingsURL()+" "+chunk)
	}

	var missing []string
	for _, text := range q.Texts {
		for chunk := range q.Chunking.Split(text) {
			if len(vectors)+len(missing) == requestChunksMax {
				return nil, fault.Errorf(fault.Invalid, "the text of a query can have at most %d chunks", requestChunksMax)
			}
			if v, ok := c.get(key(chunk)); ok {
				vectors = append(vectors, v)
			} else {
				missing = append(missing, chunk)
			}
		}
	}
	if len(missing) == 0 {
		return vectors, nil
	}

	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	fetched, err := p.embed(ctx, missing)
	if err != nil {
		// The kind is not Unavailable, which would make clients fail over as if this node were down.
		return nil, fault.Errorf(fault.Invalid, "the text of the query could not be embedded: %v", p.Redact(err))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, v := range fetched {
		c.putLocked(key(missing[i]), v)
	}
	return append(vectors, fetched...), nil
}

func (c *QueryCache) get(key string) (embedding.Vector, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	v, ok := c.recent[key]
	if !ok {
		if v, ok = c.older[key]; ok {
			c.putLocked(key, v)
		}
	}
	return v, ok
}

func (c *QueryCache) putLocked(key string, v embedding.Vector) {
	if c.recent == nil || c.recentBytes > queryCacheBytesMax/2 {
		c.older = c.recent
		c.recent = map[string]embedding.Vector{}
		c.recentBytes = 0
	}
	const entryBytes = 128
	c.recent[key] = v
	c.recentBytes += len(v.Data) + entryBytes
}
