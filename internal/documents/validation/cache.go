package validation

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"sync"
	"weak"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// A Cache limits the memory of the compiled schemas of all databases on a node. A schema that does not
// fit stays in force, but the garbage collector may drop its compiled form between two checks.
type Cache struct {
	account *memory.Account

	compileMu sync.Mutex // Opening a database must not wait for memory, so only one compiles at a time.

	mu       sync.Mutex // also makes testing for room and taking it one step
	prepared []*PreparedConfiguration
}

// A PreparedConfiguration holds the schemas of a configuration from its check until it has been applied.
type PreparedConfiguration struct {
	cache   *Cache
	schemas Set // includes the disabled ones
}

// NewCache returns an empty Cache. The budget may be nil.
func NewCache(budget *memory.Budget) *Cache {
	return &Cache{account: budget.Open(memory.Holder{Kind: memory.Cache, Name: "schemas"})}
}

// Prepare is like CheckConfiguration, but trusts the unchanged schemas of previous. ParseConfiguration
// reuses the others until the caller closes the result. It compiles only one schema at a time, and
// would otherwise fall behind the checks when many databases get schemas at once.
func (c *Cache) Prepare(ctx context.Context, text []byte, previous Set) (*PreparedConfiguration, error) {
	p := &PreparedConfiguration{cache: c, schemas: Set{}}
	var releases []func()
	err := checkConfiguration(ctx, text, previous, func(key string, s *Schema) {
		p.schemas[key] = s
		releases = append(releases, c.admit(s))
	})
	if err != nil {
		// A corrected configuration may need the room before the next garbage collection.
		for _, release := range releases {
			release()
		}
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.prepared = append(c.prepared, p)
	return p, nil
}

// Close ends the reuse of the schemas. Those that are in use stay valid.
func (p *PreparedConfiguration) Close() {
	c := p.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	c.prepared = slices.DeleteFunc(c.prepared, func(other *PreparedConfiguration) bool { return other == p })
}

// ParseConfiguration compiles a stored configuration, which may be empty. It reuses the unchanged schemas
// of previous, and those of Prepare.
func (c *Cache) ParseConfiguration(text []byte, previous Set) (Set, error) {
	return parseConfiguration(text, func(key, source string) (*Schema, error) {
		if s := cmp.Or(previous.find(key, source), c.findPrepared(key, source)); s != nil {
			return s, nil
		}
		return c.compile(source)
	})
}

func (c *Cache) findPrepared(key, source string) *Schema {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.prepared {
		if s := p.schemas.find(key, source); s != nil {
			return s
		}
	}
	return nil
}

func (c *Cache) compile(text string) (*Schema, error) {
	c.compileMu.Lock()
	defer c.compileMu.Unlock()
	s, err := compileStored(text)
	if err != nil {
		return nil, err
	}
	c.admit(s)
	return s, nil
}

// admit reserves the memory of a new schema until it is collected, or until the caller discards it with
// release. If the schema does not fit, admit leaves it only a weak reference to its compiled form.
func (c *Cache) admit(s *Schema) (release func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.account.HeldBytes()+s.sizeBytes > c.account.BytesMax() {
		s.weakRoot.Store(new(weak.Make(s.root)))
		s.root = nil
		return func() {}
	}
	c.account.ForceGrow(s.sizeBytes) // Schemas take precedence over the caches of indexes.
	// The budget refers to the databases, and thus to s. A strong reference from the cleanup would keep
	// all of them in memory after the server was closed.
	account := weak.Make(c.account)
	cleanup := runtime.AddCleanup(s, func(n int64) { account.Value().Shrink(n) }, s.sizeBytes)
	return func() {
		cleanup.Stop()
		c.account.Shrink(s.sizeBytes)
	}
}

// loadRoot returns the compiled form of s. If its Cache has no room for that, the memory goes to r.
func (s *Schema) loadRoot(ctx context.Context, r *memory.Reservation) (*node, error) {
	if s.root != nil {
		return s.root, nil
	}
	account := memory.FromContext(ctx)
	*r = account.NewReservation()
	if err := r.Grow(ctx, max(min(s.compileBytes, account.EstimateMax()-account.HeldBytes()), 0)); err != nil {
		return nil, err
	}
	if root := s.weakRoot.Load().Value(); root != nil {
		return root, nil
	}
	compiled, err := compileStored(s.text)
	if err != nil {
		return nil, err
	}
	s.weakRoot.Store(new(weak.Make(compiled.root)))
	return compiled.root, nil
}
