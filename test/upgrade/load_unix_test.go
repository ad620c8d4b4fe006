//go:build unix

package upgrade_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/test/nodes"
)

// writeInterval is the pause between two writes of a writer.
const writeInterval = 5 * time.Millisecond

// load is a set of clients that write continuously, with the writes that were acknowledged.
type load struct {
	store   *client.Store
	stop    func()
	writers []*writer

	mu        sync.Mutex     // guards the fields below, and the statistics of the writers
	documents map[string]int // the acknowledged Value of each new document, by ID
	values    map[string]int // the acknowledged compare-exchange values, by key
}

// writer is one client that writes in a loop. writer.write receives the call number, starting at 1.
type writer struct {
	name         string
	write        func(ctx context.Context, n int) error
	lastAck      time.Time // time of the last acknowledgment
	acknowledged int
	longestGap   time.Duration // longest time between two acknowledgments since the last takeStats
	errs         []error       // errors since the last takeStats
}

// entry is the document that the clients store.
type entry struct{ Value int }

func startLoad(t *testing.T, c *nodes.Cluster) *load {
	t.Helper()
	store, err := client.Open(t.Context(), client.Config{URLs: c.PublicURLs(), Database: nodes.Database})
	if err != nil {
		t.Fatal(err)
	}
	l := &load{store: store, documents: map[string]int{}, values: map[string]int{}}
	l.writers = []*writer{{name: "compare-exchange", write: l.putValue}, l.newDocumentWriter("cluster-wide", client.SessionOptions{ClusterWide: true})}
	for i := range 4 { // their routing keys spread them over the nodes
		name := fmt.Sprint("documents-", i)
		l.writers = append(l.writers, l.newDocumentWriter(name, client.SessionOptions{RoutingKey: name, LastWriteWins: true}))
	}
	var wg sync.WaitGroup
	done := make(chan struct{})
	for _, w := range l.writers {
		w.lastAck = time.Now()
		wg.Go(func() { l.run(t.Context(), w, done) })
	}
	l.stop = sync.OnceFunc(func() { close(done); wg.Wait() })
	t.Cleanup(func() { l.stop(); _ = store.Close(context.Background()) })
	return l
}

func (l *load) run(ctx context.Context, w *writer, done <-chan struct{}) {
	for n := 1; ; n++ {
		select {
		case <-done:
			return
		case <-time.After(writeInterval):
		}
		err := w.write(ctx, n)
		l.mu.Lock()
		if err == nil {
			w.longestGap, w.lastAck = max(w.longestGap, time.Since(w.lastAck)), time.Now()
			w.acknowledged++
		} else {
			w.errs = append(w.errs, err)
		}
		l.mu.Unlock()
	}
}

// newDocumentWriter returns a writer that stores a new document with each write. Unless its session
// is cluster-wide, it also overwrites one document, so that a failover causes conflicts.
func (l *load) newDocumentWriter(name string, options client.SessionOptions) *writer {
	return &writer{name: name, write: func(ctx context.Context, n int) error {
		s, id := l.store.SessionWith(options), fmt.Sprintf("load/%s/%d", name, n)
		err := s.Store(ctx, &entry{n}, id)
		if !options.ClusterWide {
			err = errors.Join(err, s.Store(ctx, &entry{n}, "load/"+name+"/last"))
		}
		if err == nil {
			err = s.SaveChanges(ctx)
		}
		if err == nil {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.documents[id] = n
		}
		return err
	}}
}

func (l *load) putValue(ctx context.Context, n int) error {
	key := fmt.Sprint("load/", n)
	_, ok, err := client.PutValue(ctx, l.store, client.Value[int]{Key: key, Value: n})
	if err != nil {
		return err
	}
	if !ok {
		return fmt.Errorf("the new value %s already exists", key)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.values[key] = n
	return nil
}

// awaitProgress waits until each writer has had some more writes acknowledged.
func (l *load) awaitProgress(c *nodes.Cluster) {
	const writesMin = 40
	before := map[*writer]int{}
	c.WaitUntil("all clients write", func() error {
		l.mu.Lock()
		defer l.mu.Unlock()
		var noProgressErr error
		for _, w := range l.writers {
			if _, ok := before[w]; !ok {
				before[w] = w.acknowledged
			}
			if w.acknowledged < before[w]+writesMin {
				noProgressErr = fmt.Errorf("the writer %s makes no progress; last error: %v", w.name, w.errs[max(0, len(w.errs)-1):])
			}
		}
		return noProgressErr
	})
}

// takeStats describes the longest gap and the failed writes since the last call, and resets both.
func (l *load) takeStats() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	worst := slices.MaxFunc(l.writers, func(a, b *writer) int { return int(a.longestGap - b.longestGap) })
	text := fmt.Sprintf("longest gap %5d ms (%s)", worst.longestGap.Milliseconds(), worst.name)
	var errs []error
	for _, w := range l.writers {
		errs, w.longestGap, w.errs = append(errs, w.errs...), 0, nil
	}
	// Failed writes are only logged: a client that connected while the cluster ran one of the
	// earliest builds does not retry its writes.
	if len(errs) > 0 {
		text += fmt.Sprintf("; %d writes failed, such as: %.70v", len(errs), errs[0])
	}
	return text
}

// check waits until every node has all acknowledged writes, and all nodes are equal. The writers
// must have been stopped.
func (l *load) check(t *testing.T, c *nodes.Cluster) {
	t.Helper()
	digests := map[string]bool{}
	c.WaitUntil("all nodes have all writes", func() error {
		clear(digests)
		for node := range nodes.Count {
			digest, err := l.digest(t.Context(), c, node)
			if err != nil {
				return fmt.Errorf("node %s: %w", nodes.Tag(node), err)
			}
			digests[digest] = true
		}
		if len(digests) > 1 {
			return fmt.Errorf("the nodes' digests differ: %v", digests)
		}
		return nil
	})
	t.Logf("all nodes have the %d documents and %d values that were acknowledged, and the digest %s", len(l.documents),
		len(l.values), slices.Collect(maps.Keys(digests))[0])
}

// digest returns a hash of a node's data. It returns an error if the node lacks an acknowledged
// write.
func (l *load) digest(ctx context.Context, c *nodes.Cluster, node int) (string, error) {
	var documents struct {
		Results []struct {
			Value    int
			Metadata struct {
				ID           string `json:"@id"`
				ChangeVector string `json:"@change-vector"`
			} `json:"@metadata"`
		}
	}
	var values struct {
		Results []struct {
			Key   string
			Index int64
			Value struct{ Object int }
		}
	}
	const query = "?startsWith=load/&pageSize=10000000"
	if err := errors.Join(c.Do(ctx, node, "GET docs"+query, nil, &documents), c.Do(ctx, node, "GET cmpxchg"+query, nil, &values)); err != nil {
		return "", err
	}
	storedDocuments, storedValues := map[string]int{}, map[string]int{}
	for _, d := range documents.Results {
		storedDocuments[d.Metadata.ID] = d.Value
	}
	for _, v := range values.Results {
		storedValues[v.Key] = v.Value.Object
	}
	digest := sha256.Sum256(fmt.Append(nil, documents, values))
	return fmt.Sprintf("%x", digest[:8]), errors.Join(checkAcknowledged(storedDocuments, l.documents), checkAcknowledged(storedValues, l.values))
}

func checkAcknowledged(stored, acknowledged map[string]int) error {
	for id, want := range acknowledged {
		if stored[id] != want {
			return fmt.Errorf("%s = %d, want the acknowledged value %d", id, stored[id], want)
		}
	}
	return nil
}
