package deadletter

import (
	"sync"

	"github.com/rookerydb/rookery/internal/storage"
)

// Counts holds the number of a task's entries in each state.
type Counts struct{ Retrying, Dead int }

// Count counts the entries by reading each of them. For repeated counts, use a Counter.
func (l List) Count(tx storage.Tx) (c Counts, err error) {
	for d, err := range l.documents(tx) {
		if err != nil {
			return Counts{}, err
		}
		switch peekState(&d) {
		case Retrying:
			c.Retrying++
		case Dead:
			c.Dead++
		case AnyState:
		}
	}
	return c, nil
}

// Counter caches counts until the entries change. The zero value is ready to use, and it is safe
// for concurrent use.
type Counter struct {
	mu     sync.Mutex // guards cached
	cached cachedCounts
}

// cachedCounts holds the counts of a list. They were correct when the last etag of the database was
// etag.
type cachedCounts struct {
	list   List
	etag   int64
	counts Counts
}

// Count is like List.Count on the latest snapshot.
func (c *Counter) Count(l List) (Counts, error) {
	c.mu.Lock()
	cached := c.cached
	c.mu.Unlock()
	err := l.DB.View(func(tx *storage.ReadTx) (err error) {
		changed := cached.list != l
		if !changed {
			changed, err = l.mayHaveChanged(tx, cached.etag)
		}
		if changed && err == nil {
			cached.counts, err = l.Count(tx)
		}
		if cached.list = l; err == nil {
			cached.etag, err = l.DB.Store().LastEtag(tx)
		}
		return err
	})
	if err != nil {
		return Counts{}, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cached = cached
	return cached.counts, nil
}
