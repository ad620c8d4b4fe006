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
	return db.collectionSignals.next(string(docstore.FoldCase(collection)))
}

// collectionSignals wakes the goroutines that wait for the next commit to a collection.
type collectionSignals struct {
	used atomic.Bool // set by the first waiter; until then, commits take no lock

	mu sync.Mutex // guards channels
	// channels is keyed by the collection's name as docstore.FoldCase returns it. The channel for
	// "" is closed by a write to any collection.
	channels map[string]chan struct{}
}

func (s *collectionSignals) next(foldedName string) <-chan struct{} {
	s.used.Store(true)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.channels == nil {
		s.channels = map[string]chan struct{}{}
	}
	c := s.channels[foldedName]
	if c == nil {
		c = make(chan struct{})
		s.channels[foldedName] = c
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
	s.closeLocked("")
	for _, name := range touched {
		if name == "" {
			for collection := range s.channels {
				s.closeLocked(collection)
			}
		}
		s.closeLocked(name)
	}
}

func (s *collectionSignals) closeLocked(foldedName string) {
	if c := s.channels[foldedName]; c != nil {
		close(c)
		delete(s.channels, foldedName)
	}
}
