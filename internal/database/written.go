package database

import (
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// Written returns a channel that is closed when the next commit can be read that has written to a collection, in any casing; without a collection, to any. Take it before
// looking at a snapshot, so that no commit is missed.
func (db *DB) Written(collection string) <-chan struct{} {
	return db.written.next(string(docstore.Folded(collection)))
}

// awaitedCollections is the next commit to each collection that somebody waits for.
type awaitedCollections struct {
	used atomic.Bool // until then, a commit takes no lock

	mu       sync.Mutex // guards channels
	channels map[string]chan struct{}
}

func (w *awaitedCollections) next(folded string) <-chan struct{} {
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

// wake is called when a commit can be read. The empty name among touched stands for all.
func (w *awaitedCollections) wake(touched []string) {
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

func (w *awaitedCollections) close(folded string) {
	if c := w.channels[folded]; c != nil {
		close(c)
		delete(w.channels, folded)
	}
}
