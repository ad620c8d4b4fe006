package trace

import (
	"slices"
	"sort"
	"sync"
	"time"
)

// Commits maps the etags of one replica's recent sampled commits to their spans. It lets readers of
// the change feed continue a trace although documents do not store one. It is safe for concurrent
// use.
type Commits struct {
	tracer   *Tracer
	database string

	mu      sync.RWMutex // guards commits
	commits []commit     // ascending and disjoint
}

// commit is a sampled write of the etags in (after, last].
type commit struct {
	after, last int64
	span        SpanContext
	at          time.Time
}

// NewCommits returns an empty Commits for a database, or nil if t is nil.
func NewCommits(t *Tracer, database string) *Commits {
	if t == nil {
		return nil
	}
	return &Commits{tracer: t, database: database}
}

// Add records that s wrote the etags in (after, last]. Calls must be in commit order. Add forgets
// earlier commits with the same or higher etags, because they must have failed.
func (c *Commits) Add(s *Span, after, last int64) {
	if c == nil || s == nil || last <= after {
		return
	}
	added := commit{after: after, last: last, span: s.context, at: c.tracer.now()}
	c.mu.Lock()
	defer c.mu.Unlock()
	end := c.searchLocked(after + 1)
	c.commits = append(c.commits[max(0, end+1-CommitsMax):end], added)
}

// Remove forgets the etags of s. The caller uses it if the commit failed, since other writes will
// get the same etags.
func (c *Commits) Remove(s *Span) {
	if c == nil || s == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.commits = slices.DeleteFunc(c.commits, func(entry commit) bool { return entry.span == s.context })
}

// searchLocked returns the index of the first commit that ends at or after etag.
func (c *Commits) searchLocked(etag int64) int {
	return sort.Search(len(c.commits), func(i int) bool { return c.commits[i].last >= etag })
}

// Find returns the span that wrote etag, or the zero value if it was not sampled or is too old.
func (c *Commits) Find(etag int64) SpanContext {
	if c == nil {
		return SpanContext{}
	}
	var found commit
	c.mu.RLock()
	if i := c.searchLocked(etag); i < len(c.commits) && c.commits[i].after < etag {
		found = c.commits[i]
	}
	c.mu.RUnlock()
	if !found.span.Sampled || c.tracer.now().Sub(found.at) > commitAgeMax {
		return SpanContext{}
	}
	return found.span
}

// Start starts a span of the database. It returns nil unless parent is sampled.
func (c *Commits) Start(parent SpanContext, name string, kind Kind) *Span {
	if c == nil || !parent.Sampled {
		return nil
	}
	s := c.tracer.start(parent, name, kind)
	s.SetString(DatabaseKey, c.database)
	return s
}

// Batch holds the spans of one batch that is read from the change feed: one span for each sampled
// commit that has a change in the batch. The zero value records nothing. A Batch is not safe for
// concurrent use.
type Batch struct {
	commits *Commits
	name    string
	kind    Kind
	spans   map[SpanContext]*Span // by parent
}

// NewBatch returns an empty Batch whose spans will have the given name and kind.
func (c *Commits) NewBatch(name string, kind Kind) Batch {
	return Batch{commits: c, name: name, kind: kind}
}

// Add returns the span for the change with the given etag, or nil if its commit was not sampled. The
// first change of a commit starts the span.
func (b *Batch) Add(etag int64) *Span {
	parent := b.commits.Find(etag)
	if !parent.Sampled {
		return nil
	}
	if b.spans == nil {
		b.spans = map[SpanContext]*Span{}
	}
	if b.spans[parent] == nil {
		b.spans[parent] = b.commits.Start(parent, b.name, b.kind)
	}
	return b.spans[parent]
}

// SetString adds an attribute to the spans that have been started.
func (b *Batch) SetString(key, value string) {
	for _, s := range b.spans {
		s.SetString(key, value)
	}
}

// End ends all spans; see Span.End.
func (b *Batch) End(err error) {
	for _, s := range b.spans {
		s.End(err)
	}
	b.spans = nil
}
