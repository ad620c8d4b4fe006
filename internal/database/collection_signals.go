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

func (w *collectionSignals) next(folded string) <-chan struct{} {
	w.used.Store(true)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.channels == nil {
		w.channels = map[string]chan struct{}{}
	}
	c := w.channels[folded]
	if c == nil {
		c = make(chan struct{})
		w.channels[folded] = c
	}
	return c
}

// wake wakes the waiters of the touched collections. It is called when a commit has become
// readable. An empty name in touched means all collections.
func (w *collectionSignals) wake(touched []string) {
	if len(touched) == 0 || !w.used.Load() {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.close("")
	for _, name := range touched {
		if name == "" {
			for each := range w.channels {
				w.close(each)
			}
		}
		w.close(name)
	}
}

func (w *collectionSignals) close(folded string) {
	if c := w.channels[folded]; c != nil {
		close(c)
		delete(w.channels, folded)
	}
}
