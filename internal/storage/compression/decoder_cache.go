package compression

import (
	"maps"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// decoderCache caches the decoders of committed dictionaries by ID. The map is copied on write, so
// readers take no lock.
//
// When the cache is full, it evicts with the second-chance algorithm (Corbató, "A Paging Experiment
// with the Multics System", 1968). An evicted decoder remains usable by callers that already have
// it.
type decoderCache struct {
	byID atomic.Pointer[map[uint32]*cachedDecoder]
	mu   sync.Mutex // held to replace the map
}

type cachedDecoder struct {
	decoder *zdict.Decoder
	// transaction that registered the dictionary; 0 if it is unknown, as for a dictionary read from
	// the files dictionaries.one and dictionaries.two
	registeredTx storage.TxID
	// set by each lookup, and cleared by evict
	recentlyUsed atomic.Bool
}

// init initializes the cache with the decoder for values without a dictionary, which is never
// evicted.
func (c *decoderCache) init(noDictionary *zdict.Decoder) {
	c.byID.Store(&map[uint32]*cachedDecoder{0: {decoder: noDictionary}})
}

// get returns the decoder for id, or nil if it is not cached.
func (c *decoderCache) get(id uint32) *cachedDecoder {
	cached := (*c.byID.Load())[id]
	if cached != nil && !cached.recentlyUsed.Load() { // load first, to avoid contended writes to the cache line
		cached.recentlyUsed.Store(true)
	}
	return cached
}

// add caches a decoder, unless another goroutine has already added one for id.
func (c *decoderCache) add(id uint32, d *cachedDecoder) {
	c.mu.Lock()
	defer c.mu.Unlock()
	next := maps.Clone(*c.byID.Load())
	if next[id] != nil {
		return
	}
	d.recentlyUsed.Store(true)
	for isOverfull(next) {
		evict(next)
	}
	next[id] = d
	c.byID.Store(&next)
}

// reset evicts all decoders that have a dictionary.
func (c *decoderCache) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.init(c.get(0).decoder)
}

func isOverfull(decoders map[uint32]*cachedDecoder) bool {
	compact := 0
	for _, d := range decoders {
		if d.decoder.IsCompact() {
			compact++
		}
	}
	return len(decoders)-compact > decodersCachedMax || compact >= compactDictionariesMax
}

// evict removes the first decoder whose recentlyUsed flag is not set, and clears the flags of the
// ones before it. If all flags were set, it removes nothing, and the caller must call it again.
func evict(decoders map[uint32]*cachedDecoder) {
	for id, d := range decoders {
		if id != 0 && !d.recentlyUsed.Swap(false) {
			delete(decoders, id)
			return
		}
	}
}
