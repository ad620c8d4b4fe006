package script

import (
	"unsafe"

	"modernc.org/libc"
	lib "modernc.org/libquickjs"
)

// The engine's allocator is that of libc. For each power of two, it keeps at least one freed block
// resident, and neither the budget nor the garbage collector knows of that memory. The functions of
// this file therefore trim the allocator after they have freed a large block.

// wrapAllocator makes the engine call beforeAllocation, and trimAllocator after a large block.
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
		if isLargeBlock(state, p) {
			defer trimAllocator()
		}
		free(tls, state, p)
	})
	functions.Fjs_realloc = r.callback(func(tls *libc.TLS, state, p uintptr, n lib.Tsize_t) uintptr {
		if n > 0 && !r.beforeAllocation(n) { // The old block exists until it has been copied.
			return 0
		}
		wasLarge := isLargeBlock(state, p)
		moved := realloc(tls, state, p, n)
		if wasLarge && moved != p {
			trimAllocator()
		}
		return moved
	})
}

// isLargeBlock reports whether the block at p has more than retainedBlockBytesMax.
func isLargeBlock(state, p uintptr) bool {
	heapBytes := (*lib.TJSMallocState)(pointerAt(state)).Fmalloc_size // Most heaps are too small for one.
	return p != 0 && heapBytes > retainedBlockBytesMax && libc.UsableSize(p) > retainedBlockBytesMax
}

// trimAllocator returns the freed blocks to the operating system. After a failure, they stay resident.
func trimAllocator() { _ = libc.MemTrim() }

// freeScratch frees the scratch memory, if there is any.
func (r *runtime) freeScratch() {
	if r.scratchBytes > retainedBlockBytesMax {
		defer trimAllocator()
	}
	libc.Xfree(r.tls, r.scratch)
	r.scratch, r.scratchBytes = 0, 0
}
