package index

import (
	"context"
	"fmt"
	"iter"
	"runtime/debug"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/storage"
)

// A large batch of a static index reads its documents ahead in blocks, and workers run the maps of the newest
// blocks on other cores. The batch still handles all documents in order, and itself maps the blocks that no worker
// has taken, so it rarely waits. A worker gives up the rest of its block at the first error or large item, so
// failures, limits and retries all take the path of a batch without workers. See ADR 0188.

// changedDocument is a document that a batch has to index.
type changedDocument struct {
	docstore.StoredDocument

	isMapped bool // a worker has run the maps, with the following results
	entries  []entry.Entry
	loaded   []reference
}

// documentBlock is a sequence of documents that at most one worker maps.
type documentBlock struct {
	documents []changedDocument
	entries   entry.Buffer
	mapping   sync.WaitGroup
	// panicText describes a panic of the worker. Read it only after mapping.Wait.
	panicText string
}

// mapPool holds the workers of a batch and the blocks that it has read ahead.
type mapPool struct {
	x           *Index
	workerCount int
	cancel      context.CancelFunc
	running     sync.WaitGroup

	ahead []*documentBlock // in etag order; only the last may be incomplete
	spare *documentBlock

	mu         sync.Mutex       // guards the following fields
	hasOffered sync.Cond        // signals a change to them
	offered    []*documentBlock // the full blocks in p.ahead that neither a worker nor the batch has started to map
	isClosed   bool
}

// changedDocuments returns the documents of a collection after an etag. Each is valid until the next one.
func (b *batch) changedDocuments(ctx context.Context, tx *storage.ReadTx, collection string, afterEtag int64) iter.Seq2[*changedDocument, error] {
	return func(yield func(*changedDocument, error) bool) {
		var pool *mapPool
		defer func() { pool.close() }()
		var current changedDocument
		for d, err := range b.x.set.store.StoredSince(tx, collection, afterEtag) {
			if pool == nil && b.itemCount > 0 && b.itemCount%workerStartItems == 0 {
				pool = b.x.openMapPool(ctx, tx)
			}
			if pool != nil && err == nil && d.ReadBytes() <= workerItemBytesMax {
				if pool.add(&d) && !pool.yieldBlocks(yield, blocksAheadPerWorker*pool.workerCount) {
					return
				}
				continue
			}
			current.StoredDocument = d
			if !pool.yieldBlocks(yield, 0) || !yield(&current, err) {
				return
			}
		}
		pool.yieldBlocks(yield, 0)
	}
}

// openMapPool starts as many workers as there are spare cores and memory for, or returns nil. Auto-indexes have
// none, because their maps cost less than a copy of the result.
func (x *Index) openMapPool(ctx context.Context, tx *storage.ReadTx) *mapPool {
	sp := x.spec.Load()
	isRetry := x.plan.itemsMax > 0
	if sp.static == nil || sp.priority() == PriorityLow || isRetry || !x.guard.IsIdle() ||
		x.program.kind != entry.Documents || x.program.readsCompareExchange {
		return nil
	}
	count := 0
	for x.acquireMapWorker(count) {
		count++
	}
	if count == 0 {
		return nil
	}
	p := &mapPool{x: x, workerCount: count}
	p.hasOffered.L = &p.mu
	ctx, p.cancel = context.WithCancel(ctx)
	for _, w := range x.mapWorkers[:count] {
		p.running.Go(func() {
			defer w.release()
			for block := p.takeNewest(); block != nil; block = p.takeNewest() {
				w.mapBlock(ctx, tx, block)
			}
		})
	}
	return p
}

// acquireMapWorker reserves a core and memory for x.mapWorkers[i], and reports whether that succeeded.
func (x *Index) acquireMapWorker(i int) bool {
	if int64(i+1)*workerBytes > x.workMemory.BytesMax()/workerMemoryDivisor || !x.account.TryAcquireWorker() {
		return false
	}
	if i == len(x.mapWorkers) {
		if p, err := x.set.compile(x.builtSpec()); err == nil { // A compiled map belongs to one goroutine.
			x.mapWorkers = append(x.mapWorkers, &mapWorker{program: p, mapCtx: mapContext{
				store: x.set.store, archived: p.archived, producesCollection: x.mapCtx.producesCollection,
				itemBytesMax: workerItemBytesMax,
			}})
		}
	}
	if i == len(x.mapWorkers) || x.workMemory.IsContended() || x.workMemory.TryGrow(workerBytes) != nil {
		x.account.ReleaseWorkers(1)
		return false
	}
	return true
}

// add reads d ahead, and reports whether that has completed a block.
func (p *mapPool) add(d *docstore.StoredDocument) (isComplete bool) {
	if len(p.ahead) == 0 || len(p.ahead[len(p.ahead)-1].documents) == blockDocuments {
		if p.spare == nil {
			p.spare = &documentBlock{documents: make([]changedDocument, 0, blockDocuments)}
		}
		p.ahead, p.spare = append(p.ahead, p.spare), nil
	}
	block := p.ahead[len(p.ahead)-1]
	if block.documents = append(block.documents, changedDocument{StoredDocument: *d}); len(block.documents) < blockDocuments {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.offered = append(p.offered, block)
	p.hasOffered.Signal()
	return true
}

// takeNewest waits for a block that a worker can map. It returns nil once p is closed.
func (p *mapPool) takeNewest() *documentBlock {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.offered) == 0 && !p.isClosed {
		p.hasOffered.Wait()
	}
	if p.isClosed {
		return nil
	}
	block := p.offered[len(p.offered)-1]
	p.offered = p.offered[:len(p.offered)-1]
	block.mapping.Add(1)
	return block
}

// takeOldest returns the first block of p.ahead, once no worker can use it.
func (p *mapPool) takeOldest() *documentBlock {
	block := p.ahead[0]
	p.mu.Lock()
	if len(p.offered) > 0 && p.offered[0] == block {
		p.offered = slices.Delete(p.offered, 0, 1)
	}
	p.mu.Unlock()
	if block.mapping.Wait(); block.panicText != "" {
		panic("BUG: in a map worker: " + block.panicText)
	}
	return block
}

// yieldBlocks yields the documents of all but the last blocksKept blocks, and reports whether yield wants more.
// p may be nil.
func (p *mapPool) yieldBlocks(yield func(*changedDocument, error) bool, blocksKept int) bool {
	for p != nil && len(p.ahead) > blocksKept {
		block := p.takeOldest()
		for i := range block.documents {
			if !yield(&block.documents[i], nil) {
				return false
			}
		}
		block.documents = block.documents[:0]
		block.entries.Reset()
		p.ahead, p.spare = slices.Delete(p.ahead, 0, 1), block
	}
	return true
}

// close stops the workers, and discards what they have mapped ahead. p may be nil.
func (p *mapPool) close() {
	if p == nil {
		return
	}
	p.cancel()
	p.mu.Lock()
	p.isClosed = true
	p.mu.Unlock()
	p.hasOffered.Broadcast()
	p.running.Wait()
	p.x.workMemory.Shrink(int64(p.workerCount) * workerBytes)
	p.x.account.ReleaseWorkers(p.workerCount)
}

// mapWorker has a copy of everything that the maps of an index change while they run.
type mapWorker struct {
	program *program
	mapCtx  mapContext
	body    docstore.BodyBuffer
	entries []entry.Entry
}

// mapBlock maps the documents of a block, up to the first one that it has to leave to the batch.
func (w *mapWorker) mapBlock(ctx context.Context, tx *storage.ReadTx, block *documentBlock) {
	defer block.mapping.Done()
	defer func() {
		if v := recover(); v != nil {
			block.panicText = fmt.Sprintf("%v\n%s", v, debug.Stack())
		}
	}()
	tx = tx.Clone()
	defer tx.Close()
	tx.SetReserver(workerReadLimit{})
	w.mapCtx.tx = tx
	referenceCount := 0
	for i := range block.documents {
		d := &block.documents[i]
		if !w.program.archived.Includes(d.Flags) {
			continue
		}
		if block.entries.Bytes()+referenceCount*referenceBytes > blockBytesMax || !w.runMaps(ctx, d.StoredDocument) {
			return
		}
		d.entries, d.loaded = block.entries.Copy(w.entries, w.program.hasDynamicFields), slices.Clone(w.mapCtx.loaded)
		d.isMapped = true
		referenceCount += len(d.loaded)
	}
}

// runMaps sets w.entries to the entries of d, and reports whether that succeeded within the limits of a worker.
func (w *mapWorker) runMaps(ctx context.Context, d docstore.StoredDocument) (ok bool) {
	c := &w.mapCtx
	if ctx.Err() != nil || c.store.ReadBodyInto(&w.body, c.tx, &d) != nil {
		return false
	}
	c.reset(d.Document)
	var err error
	w.entries, err = w.program.runMaps(ctx, w.program.collectionMaps(d.Collection), d.Data.Root(), c, w.entries[:0])
	// A map reserves nothing for the values that it takes from a document, but their copies need memory.
	return err == nil && c.err == nil && c.Reserve(entry.CopyBytes(w.entries)) == nil
}

// release frees all but the compiled maps.
func (w *mapWorker) release() {
	w.program.releaseMaps()
	w.mapCtx.release()
	w.mapCtx.tx, w.mapCtx.producesCache, w.body, w.entries = nil, nil, docstore.BodyBuffer{}, nil
}

// errWorkerLimit makes a worker leave an item to its batch.
var errWorkerLimit = fault.Errorf(fault.TooLarge, "the item is too large for a map worker")

// workerReadLimit is the storage.Reserver of a worker, whose memory is reserved in advance.
type workerReadLimit struct{}

func (workerReadLimit) ReserveValue(bytes int64) error {
	return checkWorkerLimit(bytes, workerItemBytesMax)
}

func (workerReadLimit) ReservePages(totalBytes int64) error {
	return checkWorkerLimit(totalBytes, workerPageBytesMax)
}

func checkWorkerLimit(bytes, bytesMax int64) error {
	if bytes > bytesMax {
		return errWorkerLimit
	}
	return nil
}
