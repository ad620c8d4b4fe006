package database

import (
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// NextWrite returns a channel that is closed when the next commit that writes to a collection
// becomes readable. The name is case-insensitive, and an empty name means any collection. Call it
// before reading a snapshot, so that no commit is missed.
func (db *DB) NextWrite(collection string) <-chan struct{} {
	return db.collectionSignals.next(string(docstore.Folded(collection)))
}

// collectionSignals wakes the goroutines that wait for the next commit to a collection.
type collectionSignals struct {
	used atomic.Bool // set by the first waiter; until then, commits take no lock

	mu       sync.Mutex // guards channels
	channels map[string]chan struct{}
}

func (s *collectionSignals) next(folded string) <-chan struct{} {
	s.used.Store(true)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.channels == nil {
		s.channels = map[string]chan struct{}{}
	}
	c := s.channels[folded]
	if c == nil {
		c = make(chan struct{})
		s.channels[folded] = c
	}
	return c
}

// wake wakes the waiters of the touched collections. It is called when a commit has become
// readable. An empty name in touched means all collections.
func (s *collectionSignals) wake(touched []string) {
	if len(touched) == 0 || !s.used.Load() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.close("")
	for _, name := range touched {
		if name == "" {
			for each := range s.channels {
				s.close(each)
			}
		}
		s.close(name)
	}
}

func (s *collectionSignals) close(folded string) {
	if c := s.channels[folded]; c != nil {
		close(c)
		delete(s.channels, folded)
	}
}
