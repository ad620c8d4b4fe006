package docstore

import (
	"sync"
	"weak"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// bodyCache shares the decompressed bodies of large documents that are read often. It holds them
// only through weak pointers, so the next garbage collection can free them, and the cache needs no
// memory budget. The zero value is ready to use.
//
// A shared body cannot return to bufpool, so caching one costs an allocation. The cache therefore
// admits a version only after bodyCacheAdmissionReads misses, also after it has lost that version.
type bodyCache struct {
	mu      sync.Mutex
	entries map[bodyVersion]bodyCacheEntry
}

// bodyVersion identifies a committed version of a document. Every write has a new etag, so entries
// never become wrong.
type bodyVersion struct {
	id   string
	etag int64
}

type bodyCacheEntry struct {
	body   weak.Pointer[jsondoc.Doc]
	misses int // since body was last set
}

// get returns the cached body, or nil. In the second case, admit reports whether the caller should
// add the body.
func (c *bodyCache) get(version bodyVersion) (body jsondoc.Doc, admit bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[version]
	if cached := e.body.Value(); cached != nil {
		return *cached, false
	}
	e.misses = (e.misses + 1) % bodyCacheAdmissionReads
	c.setLocked(version, e)
	return nil, e.misses == 0
}

func (c *bodyCache) add(version bodyVersion, body jsondoc.Doc) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.setLocked(version, bodyCacheEntry{body: weak.Make(&body)})
}

// setLocked stores an entry. A full cache starts again empty, which also removes outdated versions.
func (c *bodyCache) setLocked(version bodyVersion, e bodyCacheEntry) {
	if _, exists := c.entries[version]; c.entries == nil || !exists && len(c.entries) == bodyCacheEntriesMax {
		c.entries = map[bodyVersion]bodyCacheEntry{}
	}
	c.entries[version] = e
}

// DecompressCached is like d.Decompress, but readers of a frequently read document share one copy
// of its body. d.Buffer is then nil. d must come from a read transaction, because the etag of a
// write that is rolled back is used again.
func (s *Store) DecompressCached(d *BorrowedDocument) error {
	if d.Segmented == nil || d.Segmented.Len() > bodyCacheBodyBytesMax {
		return d.Decompress()
	}
	version := bodyVersion{id: d.ID, etag: d.Etag}
	body, admit := s.bodies.get(version)
	if admit {
		var err error
		if body, err = zdict.DecodeFast(nil, d.stored); err != nil {
			return wrapDecompressError(err)
		}
		s.bodies.add(version, body)
	}
	if body == nil {
		return d.Decompress()
	}
	d.Data, d.Segmented = body, nil
	return nil
}
