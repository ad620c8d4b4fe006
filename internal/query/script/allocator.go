package script

import (
	"unsafe"

	"modernc.org/libc"
	lib "modernc.org/libquickjs"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// The engine's allocator is that of libc. For each power of two, it keeps at least one freed block
// resident for as long as the process runs, and neither the budget nor the garbage collector knows of
// that memory. The functions of this file therefore decommit a large block before they free it.

// wrapAllocator makes the engine call beforeAllocation, and decommit the large blocks that it frees.
// It allocates small values in arenas, so those calls are rare.
func (r *runtime) wrapAllocator() {
	functions := &engineRuntime(r.rt).Fmalloc_ctx.Fmf
	malloc := *(*func(*libc.TLS, uintptr, lib.Tsize_t) uintptr)(unsafe.Pointer(&functions.Fjs_malloc))
	realloc := *(*func(*libc.TLS, uintptr, uintptr, lib.Tsize_t) uintptr)(unsafe.Pointer(&functions.Fjs_realloc))
	free := *(*func(*libc.TLS, uintptr, uintptr))(unsafe.Pointer(&functions.Fjs_free))
	functions.Fjs_malloc = r.callback(func(tls *libc.TLS, state uintptr, n lib.Tsize_t) uintptr {
		if !r.beforeAllocation(n) {
			return 0
		}
		return malloc(tls, state, n)
	})
	functions.Fjs_free = r.callback(func(tls *libc.TLS, state, p uintptr) {
		memory.Decommit(largeBlock(state, p))
		free(tls, state, p)
	})
	functions.Fjs_realloc = r.callback(func(tls *libc.TLS, state, p uintptr, n lib.Tsize_t) uintptr {
		if n > 0 && !r.beforeAllocation(n) { // The old block exists until it has been copied.
			return 0
		}
		old := largeBlock(state, p)
		if old == nil || 0 < n && n <= lib.Tsize_t(len(old)) {
			return realloc(tls, state, p, n)
		}
		var moved uintptr
		if n > 0 {
			// As in realloc, the old block does not count against the limit.
			engineHeap(state).Fmalloc_size -= lib.Tsize_t(len(old))
			moved = malloc(tls, state, n)
			engineHeap(state).Fmalloc_size += lib.Tsize_t(len(old))
			if moved == 0 {
				return 0
			}
			memory.Copy(bytesAt(moved, len(old)), old)
		}
		memory.Decommit(old)
		free(tls, state, p)
		return moved
	})
}

// largeBlock returns the block at p if it has more than retainedBlockBytesMax, and otherwise nil.
func largeBlock(state, p uintptr) []byte {
	// The first conditions save the allocator's lock.
	if p == 0 || engineHeap(state).Fmalloc_size <= retainedBlockBytesMax {
		return nil
	}
	if n := int(libc.UsableSize(p)); n > retainedBlockBytesMax {
		return bytesAt(p, n)
	}
	return nil
}

func engineHeap(p uintptr) *lib.TJSMallocState { return (*lib.TJSMallocState)(pointerAt(p)) }

// freeScratch frees the scratch memory, if there is any.
func (r *runtime) freeScratch() {
	if r.scratchBytes > retainedBlockBytesMax {
		memory.Decommit(bytesAt(r.scratch, r.scratchBytes))
	}
	libc.Xfree(r.tls, r.scratch)
	r.scratch, r.scratchBytes = 0, 0
}
