package storage

import (
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

const pageBytes = page.SizeBytes

// A buffer is one in-memory version of a page or an overflow run. Once its transaction has
// committed, its bytes are immutable until the buffer is released. The MAC field of its header,
// which holds the checksum or the authentication tag, is zero; only the data file's copy has it.
type buffer struct {
	no            page.No
	data          []byte  // a whole number of pages
	tx            TxID    // transaction that wrote this version
	createdTx     TxID    // transaction that created the page; 0 if the page came from the data file
	firstSnapshot uint64  // number of the first snapshot that contains this version
	owner         ownerID // the transaction that may modify the buffer in place

	prevData   []byte // until commit: the previous version, or nil for a new page
	hash       uint64 // during recovery: the page hash from its last journal record
	preEncoded span   // until commit: its change in changeSet.preEncoded; empty if none or outdated
	freed      bool   // until commit: the same transaction has since freed the page
	isOnHeap   bool   // data comes from secret.AllocOnHeap
}

func (b *buffer) pages() int { return len(b.data) / pageBytes }

// bufferPool keeps released single-page buffers for reuse, and counts the memory of all buffers in
// use.
type bufferPool struct {
	inUseBytes atomic.Int64
	bytesMax   atomic.Int64 // limit on the total size of the free list
	secret     pageMemory   // if encrypted, the source of all page memory, which is then never pooled; otherwise nil

	mu   sync.Mutex
	free []*buffer
}

// poisonByte overwrites released buffers in builds with invariants, so that a use after release
// fails visibly.
const poisonByte = 0xDB

func poison(data []byte) {
	if invariant.Enabled {
		for i := range data {
			data[i] = poisonByte
		}
	}
}

// get returns a buffer for page no with undefined contents. It fails only in an encrypted
// environment, if p.secret cannot allocate the memory.
func (p *bufferPool) get(no page.No, pages int) (*buffer, error) {
	b, _, err := p.alloc(no, pages)
	return b, err
}

// getZeroed is like get, but zeroes the buffer.
func (p *bufferPool) getZeroed(no page.No, pages int) (*buffer, error) {
	b, fresh, err := p.alloc(no, pages)
	if err == nil && !fresh {
		clear(b.data)
	}
	return b, err
}

// getOnHeap is like getZeroed, for an encrypted environment, but the memory need not be released.
func (p *bufferPool) getOnHeap(no page.No, pages int) *buffer {
	p.inUseBytes.Add(int64(pages) * pageBytes)
	return &buffer{no: no, data: secret.AllocOnHeap(pages * pageBytes), isOnHeap: true}
}

// alloc is like get, and also reports whether the memory is freshly allocated and therefore zero.
func (p *bufferPool) alloc(no page.No, pages int) (b *buffer, fresh bool, err error) {
	switch {
	case p.secret != nil:
		var data []byte
		if data, err = p.secret.alloc(pages * pageBytes); err != nil {
			return nil, false, err
		}
		b = &buffer{data: data}
	case pages == 1:
		b = p.popFree()
	}
	if b == nil {
		memory.CollectBefore(int64(pages) * pageBytes)
		b, fresh = &buffer{data: make([]byte, pages*pageBytes)}, true
	}
	b.no = no
	p.inUseBytes.Add(int64(pages) * pageBytes)
	return b, fresh, nil
}

func (p *bufferPool) popFree() *buffer {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := len(p.free)
	if n == 0 {
		return nil
	}
	b := p.free[n-1]
	p.free[n-1] = nil
	p.free = p.free[:n-1]
	return b
}

// release returns buffers to the pool. They must be unreachable from every transaction.
func (p *bufferPool) release(buffers []*buffer) {
	if len(buffers) == 0 {
		return
	}
	var bytes int64
	for _, b := range buffers {
		bytes += int64(len(b.data))
		poison(b.data)
	}
	p.inUseBytes.Add(-bytes)
	if p.secret != nil {
		for _, b := range buffers {
			if !b.isOnHeap {
				p.secret.free(b.data)
			} else if b.data != nil {
				secret.FreeOnHeap(b.data)
			}
			b.data = nil
		}
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, b := range buffers {
		if b.pages() == 1 && int64(len(p.free)) < p.bytesMax.Load()/pageBytes {
			*b = buffer{data: b.data}
			p.free = append(p.free, b)
		}
	}
}

// shrink leaves half of the free buffers to the garbage collector. The flusher calls it while the
// environment is idle.
func (p *bufferPool) shrink() {
	p.mu.Lock()
	defer p.mu.Unlock()
	keep := len(p.free) / 2
	clear(p.free[keep:])
	p.free = p.free[:keep]
}
