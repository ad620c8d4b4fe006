package validation

import (
	"context"
	"runtime"
	"sync"
	"weak"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// A Cache limits the memory of the compiled schemas of all databases on a node. A schema that does not
// fit stays in force, but the garbage collector may drop its compiled form between two checks.
type Cache struct {
	account *memory.Account

	compileMu sync.Mutex // Opening a database must not wait for memory, so only one compiles at a time.
}

// NewCache returns an empty Cache. The budget may be nil.
func NewCache(budget *memory.Budget) *Cache {
	return &Cache{account: budget.Open(memory.Holder{Kind: memory.Cache, Name: "schemas"})}
}

// ParseConfiguration compiles a stored configuration, which may be empty. It reuses the unchanged schemas
// of previous.
func (c *Cache) ParseConfiguration(text []byte, previous Set) (Set, error) {
	return parseConfiguration(text, func(key, source string) (*Schema, error) {
		if s := previous[key]; s != nil && s.text == source {
			return s, nil
		}
		return c.compile(source)
	})
}

func (c *Cache) compile(text string) (*Schema, error) {
	c.compileMu.Lock()
	defer c.compileMu.Unlock()
	s, err := compileStored(text)
	if err != nil {
		return nil, err
	}
	if c.account.HeldBytes()+s.sizeBytes > c.account.BytesMax() {
		s.weakRoot.Store(new(weak.Make(s.root)))
		s.root = nil
		return s, nil
	}
	c.account.ForceGrow(s.sizeBytes) // Schemas take precedence over the caches of indexes.
	// The budget refers to the databases, and thus to s. A strong reference from the cleanup would keep
	// all of them in memory after the server was closed.
	account := weak.Make(c.account)
	runtime.AddCleanup(s, func(n int64) { account.Value().Shrink(n) }, s.sizeBytes)
	return s, nil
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
