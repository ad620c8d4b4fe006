package storage

import (
	"cmp"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/readahead"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// A frameCache holds the pages that one transaction has read from the data file into its own
// memory. It is used if the file is not mapped or is encrypted, and is emptied when the transaction
// ends.
//
// A page that has been returned to a caller is pinned, so its bytes remain valid. Pinned pages form
// a stack, which lets a tree walk unpin everything that it visited below a node; see release.
// Unpinned pages stay in an LRU cache. Pages that may not be pinned become weakFrames.
type frameCache struct {
	evictionSampler readahead.Sampler
	reserver        Reserver      // of a read transaction; may be nil
	lastVerified    atomic.Uint64 // see VerifyOnce
	salvagesRows    bool          // see ReadTx.SalvageRows
	skipsLargeRows  bool          // see ReadTx.SkipLargeRowChecks

	// The other fields are unused if the file is mapped.
	source    *frameSource
	exemption limitExemption // see WriteTx.LiftLimits; only the writer changes it
	mayWait   bool           // it belongs to a read transaction

	mu     sync.Mutex // guards the fields below
	byPage map[PageNo]*frame
	stack  []*frame // pinned frames, in the order in which they were requested
	bytes  int64    // total size of all frames, pinned or not
	// lru is the sentinel of a circular list of the unpinned frames. lru.next is the most recently
	// used frame, and lru.prev the least recently used.
	lru           frame
	unpinnedBytes int64
	largeBytes    int64 // the part of bytes in large frames; see large_frames.go
	weak          weakFrames
	account       *memory.Account // see reserveLarge; may be nil
	keys          *crypt.Keys     // acquired with the first page and released by reset; nil if not encrypted
}

// A frame holds one page or one overflow run.
type frame struct {
	no         PageNo
	data       []byte
	pinned     bool
	isWeak     bool // data comes from secret.AllocOnHeap
	next, prev *frame
}

// frameSource holds the state shared by all frame caches of an environment.
type frameSource struct {
	memory         pageMemory
	keyCache       *keyCache       // nil unless encrypted
	pinnedBytesMax int64           // limit on pinned bytes per transaction
	cachedBytesMax int64           // limit on unpinned, cached bytes per transaction
	extraBytesMax  int64           // limit on the large and weak frames of a transaction
	account        *memory.Account // of the environment; may be nil
	counts         *counters
}

// PinLimitError reports that a transaction refers to more pages than it may keep in memory.
type PinLimitError struct{ LimitBytes int64 }

func (*PinLimitError) Kind() fault.Kind { return fault.TooLarge }

func (e *PinLimitError) Error() string {
	return fmt.Sprintf("the transaction would hold more than %d MiB of pages, which is the limit: "+
		"read fewer documents at a time, or give the node more memory (Memory.LimitInMb)", e.LimitBytes>>20)
}

// page returns page no of v, or the overflow run that starts there; see fileView.page.
func (f *frameCache) page(v *fileView, no PageNo, newest TxID) ([]byte, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if fr := f.byPage[no]; fr != nil {
		f.pin(fr)
		return fr.data, nil
	}
	if data := f.weak.byPage[no].Bytes(); data != nil {
		return data, nil
	}
	fr := &frame{no: no}
	if err := f.read(fr, v, newest); err != nil {
		f.free(fr)
		return nil, err
	}
	f.source.counts.framesRead.Add(1)
	f.add(fr)
	return fr.data, nil
}

// add adds a frame that has just been read, and pins it unless it is weak.
func (f *frameCache) add(fr *frame) {
	if fr.isWeak {
		f.weak.add(fr.no, fr.data)
		return
	}
	if f.byPage == nil {
		f.byPage = map[PageNo]*frame{}
	}
	f.byPage[fr.no] = fr
	f.bytes += int64(len(fr.data))
	if len(fr.data) >= largeFrameBytes {
		f.largeBytes += int64(len(fr.data))
	}
	f.pin(fr)
}

// read reads and verifies the page of fr. After an error, the caller must free fr.
func (f *frameCache) read(fr *frame, v *fileView, newest TxID) error {
	if err := f.fill(fr, v); err != nil {
		return err
	}
	if err := f.verify(fr.data, fr.no); err != nil {
		return corruptPage(fr.no, err)
	}
	return cmp.Or(checkNotNewer(fr.data, fr.no, newest), v.states.checkVersion(fr.data, fr.no))
}

// verify checks that data is an intact copy of page no, and decrypts it in place if it is
// encrypted.
func (f *frameCache) verify(data []byte, no PageNo) error {
	keyCache := f.source.keyCache
	if keyCache == nil {
		return page.Verify(data, no)
	}
	if f.keys == nil {
		f.keys = keyCache.acquire()
	}
	return f.keys.OpenPage(data, data, no)
}

// fill allocates the memory of fr, and reads its page or overflow run.
func (f *frameCache) fill(fr *frame, v *fileView) error {
	if err := f.alloc(fr, pageBytes); err != nil {
		return err
	}
	if err := v.read(fr.data, fr.no); err != nil {
		return err
	}
	if size := page.OverflowBytes(fr.data); size > page.OverflowBytesMax {
		return corruptPage(fr.no, fmt.Errorf("a run of %d bytes", size))
	}
	n := page.RunLen(fr.data)
	if n == 1 {
		return nil
	}
	if int64(n) > v.pages-int64(fr.no) {
		return corruptPage(fr.no, fmt.Errorf("a run of %d pages, the file has %d", n, v.pages))
	}
	first := *fr
	defer f.free(&first)
	if err := f.alloc(fr, n*pageBytes); err != nil {
		return err
	}
	copy(fr.data, first.data)
	return v.read(fr.data[pageBytes:], fr.no+1)
}

// alloc sets fr.data to n bytes of memory, after evicting cached pages to make space for them. After an
// error, fr.data is nil.
func (f *frameCache) alloc(fr *frame, n int) (err error) {
	fr.data = nil
	fr.isWeak = !f.mayPin(int64(n))
	if fr.isWeak {
		if err := f.checkWeakLimit(int64(n)); err != nil {
			return err
		}
	}
	if err := f.reserveLarge(int64(n)); err != nil {
		return err
	}
	f.evict(f.source.cachedBytesMax - int64(n))
	held := f.bytes + f.weak.bytes
	if total := held + int64(n); f.reserver != nil && total/reservedBytesMin != held/reservedBytesMin {
		if err := f.reserver.ReservePages(total); err != nil {
			return err
		}
	}
	if fr.isWeak {
		fr.data = secret.AllocOnHeap(n)
		return nil
	}
	fr.data, err = f.source.memory.alloc(n)
	return err
}

// free undoes alloc.
func (f *frameCache) free(fr *frame) {
	switch {
	case fr.data == nil:
	case fr.isWeak:
		secret.FreeOnHeap(fr.data)
	default:
		f.source.memory.free(fr.data)
	}
}

// pin pushes fr onto the stack, unless it is already pinned.
func (f *frameCache) pin(fr *frame) {
	if fr.pinned {
		return
	}
	if fr.next != nil {
		f.removeFromLRU(fr)
	}
	fr.pinned = true
	f.stack = append(f.stack, fr)
}

// mark returns the height of the stack of pinned pages, for a later call to release.
func (f *frameCache) mark() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.stack)
}

// release unpins the pages that were pinned since mark was taken. Their bytes become invalid.
func (f *frameCache) release(mark int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	invariant.Assert(mark <= len(f.stack), "release mark is above the stack of pinned pages")
	for i, fr := range f.stack[mark:] {
		fr.pinned = false
		if len(fr.data) >= largeFrameBytes {
			f.freeLarge(fr)
		} else {
			f.addToLRU(fr)
		}
		f.stack[mark+i] = nil
	}
	f.stack = f.stack[:mark]
	f.evict(f.source.cachedBytesMax)
}

func (f *frameCache) pinnedBytes() int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.bytes - f.unpinnedBytes
}

// evict frees unpinned pages, least recently used first, until at most budget bytes of them remain.
func (f *frameCache) evict(budget int64) {
	for f.unpinnedBytes > max(budget, 0) {
		last := f.lru.prev
		f.removeFromLRU(last)
		delete(f.byPage, last.no)
		f.bytes -= int64(len(last.data))
		f.source.memory.free(last.data)
	}
}

func (f *frameCache) addToLRU(fr *frame) {
	head := &f.lru
	if head.next == nil {
		head.next, head.prev = head, head
	}
	fr.prev, fr.next = head, head.next
	fr.prev.next, fr.next.prev = fr, fr
	f.unpinnedBytes += int64(len(fr.data))
}

func (f *frameCache) removeFromLRU(fr *frame) {
	fr.prev.next, fr.next.prev = fr.next, fr.prev
	fr.next, fr.prev = nil, nil
	f.unpinnedBytes -= int64(len(fr.data))
}

// reset frees all frames, which invalidates their bytes. The cache can then be reused.
func (f *frameCache) reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.keys != nil {
		f.keys = nil
		f.source.keyCache.release()
	}
	defer f.account.Close()
	f.account = nil
	f.largeBytes = 0
	f.weak.reset()
	if f.bytes == 0 {
		return
	}
	for _, fr := range f.byPage {
		f.source.memory.free(fr.data)
	}
	clear(f.byPage)
	clear(f.stack)
	f.stack, f.bytes, f.unpinnedBytes = f.stack[:0], 0, 0
	f.lru = frame{}
	if cap(f.stack) > framesKeptMax {
		f.stack, f.byPage = nil, nil
	}
}
