package embeddings

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/chunking"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// A QueryCache embeds the text of queries, and remembers recent vectors. The zero value is ready to
// use, and it is safe for concurrent use.
type QueryCache struct {
	mu sync.Mutex
	// When recent is full, it replaces older. A hit in older is copied to recent.
	recent, older map[string]embedding.Vector
	recentBytes   int
	providers     map[providerKey]*provider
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
	p, err := c.provider(q)
	if err != nil {
		return nil, err
	}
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

	fetched, err := embedWithRetries(ctx, p, missing)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, v := range fetched {
		c.putLocked(key(missing[i]), v)
	}
	return append(vectors, fetched...), nil
}

// RateLimitError reports that the model has limited the rate of requests for as long as a query can wait.
type RateLimitError struct{ reason string }

func (*RateLimitError) Kind() fault.Kind { return fault.Unavailable }

func (e *RateLimitError) Error() string {
	return "the text of the query could not be embedded: " + e.reason
}

// embedWithRetries repeats a request while the model limits the rate, within queryTimeout.
func embedWithRetries(ctx context.Context, p *provider, texts []string) ([]embedding.Vector, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	deadline, _ := ctx.Deadline()
	for backoff := 100 * time.Millisecond; ; backoff *= 2 {
		vectors, err := p.embed(ctx, texts)
		if err == nil {
			return vectors, nil
		}
		busy, isBusy := errors.AsType[*load.BusyError](err)
		if !isBusy {
			// The kind is not Unavailable, which would make clients fail over as if this node were down.
			return nil, fault.Errorf(fault.Invalid, "the text of the query could not be embedded: %v", p.Redact(err))
		}
		delay := max(busy.RetryAfter, backoff)
		if delay+time.Second > time.Until(deadline) || retry.Sleep(ctx, delay) != nil {
			return nil, &RateLimitError{p.Redact(err).Error()}
		}
	}
}

type providerKey struct {
	scope, connection string
	requiresTLS       bool
}

// provider returns the client that the queries with the same connection string share. The connections of
// an outdated one end with their idle timeout.
func (c *QueryCache) provider(q Query) (*provider, error) {
	key := providerKey{q.Scope, q.Connection.Name, q.Node.RequireTLS}
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.providers[key]; p != nil {
		return &provider{q.Connection, p.client}, nil // Its secrets may have changed.
	}
	p, err := newProvider(q.Connection, q.Node)
	if err != nil {
		return nil, err
	}
	if c.providers == nil || len(c.providers) == providersMax {
		c.providers = map[providerKey]*provider{}
	}
	c.providers[key] = p
	return p, nil
}

// Close closes the idle connections to models.
func (c *QueryCache) Close() {
	c.mu.Lock()
	providers := c.providers
	c.providers = nil
	c.mu.Unlock()
	for _, p := range providers {
		p.Close()
	}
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
