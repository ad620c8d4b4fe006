package httpcache

import (
	"container/list"
	"sync"
)

// entryOverheadBytes approximates the memory that an entry uses on a 64-bit machine in addition to
// its data: the list element, the map slot, and the string and slice headers.
const entryOverheadBytes = 256

// An entry may use at most 1/entryFraction of the cache. A larger one would evict too many others.
const entryFraction = 8

// An Entry is a cached response. Body must not be modified.
type Entry struct {
	ETag string // as sent by the server, including the quotes
	Body []byte
}

// A Cache stores entries by key. It is safe for concurrent use. The zero value caches nothing.
type Cache struct {
	bytesMax int64

	mu    sync.Mutex // guards the fields below
	bytes int64
	byKey map[string]*list.Element
	lru   *list.List // of *item, most recently used first
}

type item struct {
	key   string
	entry Entry
}

func (i *item) size() int64 {
	return int64(len(i.key)+len(i.entry.ETag)+len(i.entry.Body)) + entryOverheadBytes
}

// New returns a cache that holds at most bytesMax bytes. If bytesMax is not positive, it caches
// nothing.
func New(bytesMax int64) *Cache {
	return &Cache{bytesMax: bytesMax, byKey: map[string]*list.Element{}, lru: list.New()}
}

// Get returns the entry for key, and marks it as recently used.
func (c *Cache) Get(key string) (Entry, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.byKey[key]
	if !ok {
		return Entry{}, false
	}
	c.lru.MoveToFront(e)
	return e.Value.(*item).entry, true
}

// Put stores entry under key, replacing any previous entry. An entry larger than an eighth of the
// cache is not stored, but the previous entry is still removed. The caller must not modify Body
// afterwards.
func (c *Cache) Put(key string, entry Entry) {
	if c.bytesMax <= 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if old, ok := c.byKey[key]; ok {
		c.removeLocked(old)
	}
	it := &item{key: key, entry: entry}
	if it.size() > c.bytesMax/entryFraction {
		return
	}
	c.byKey[key] = c.lru.PushFront(it)
	c.bytes += it.size()
	for c.bytes > c.bytesMax {
		c.removeLocked(c.lru.Back())
	}
}

// Stats describes the contents of a cache.
type Stats struct {
	Entries int
	Bytes   int64 // never more than the limit passed to New
}

// Stats returns the current number and total size of the entries.
func (c *Cache) Stats() Stats {
	c.mu.Lock()
	defer c.mu.Unlock()
	return Stats{Entries: len(c.byKey), Bytes: c.bytes}
}

func (c *Cache) removeLocked(e *list.Element) {
	it := e.Value.(*item)
	c.lru.Remove(e)
	delete(c.byKey, it.key)
	c.bytes -= it.size()
}
