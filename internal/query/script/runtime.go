package script

import (
	"errors"
	"unsafe"

	"modernc.org/libc"
	lib "modernc.org/libquickjs"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// errNoMemory reports that there is not enough memory to create an empty runtime.
var errNoMemory = errors.New("script engine: no memory for a runtime")

// runtime is one instance of the engine with a single realm: a heap, the built-ins and an interrupt
// handler. It must be used by one goroutine at a time.
//
// The engine is C translated to Go. Its memory is outside the Go heap, and it refers to functions
// by address. The fields below therefore keep alive every Go callback that is passed to it, and all
// bytes are passed through scratch memory outside the Go heap.
type runtime struct {
	// tls is the thread-local state of the translated C code, including a stack for temporary
	// allocations.
	tls *libc.TLS
	// rt and ctx are the addresses of the engine's JSRuntime and JSContext.
	rt, ctx uintptr

	scratch      uintptr // for passing strings to the engine, and for results returned by pointer
	scratchBytes int
	callbacks    []any // Go functions whose addresses the engine holds
	// lazyClassDef is the address of the class definition of lazy objects, and classID is the ID of
	// that class; see defineLazyClass.
	lazyClassDef uintptr
	classID      uint32

	atoms map[string]lib.TJSAtom // cache of atoms by name; it owns a reference to each
	// names is the inverse of atoms.
	names map[lib.TJSAtom]string
	// loadedPrograms holds the function of each program whose bytecode has been evaluated here; see
	// runtime.load.
	loadedPrograms map[*Program]lib.TJSValue
	instances      map[*Program]lib.TJSValue // the functions that Factory programs returned
	visit          lib.TJSValue              // nativeVisit as a JavaScript function

	run            *run         // the current run, or nil
	emitBuf        []byte       // reusable buffer for the text passed to an Emitter
	lazyObjectsBuf []lazyObject // backing array of run.objects, reused by the next run
	// objectBase is the number of lazy objects in all earlier runs. Numbering continues across
	// runs, so an object that a Factory function kept from an earlier run is recognized as stale:
	// its document is gone, and it no longer serves that document's fields.
	objectBase uintptr

	reportedBytes int                // see reportHeap
	memory        memory.Reservation // for a run without a Workspace
}

// newRuntime returns a runtime with only the core language: no eval, no Function constructor for
// source text, no modules and no std library.
func newRuntime() (*runtime, error) {
	r := &runtime{
		tls:            libc.NewTLS(),
		atoms:          map[string]lib.TJSAtom{},
		names:          map[lib.TJSAtom]string{},
		loadedPrograms: map[*Program]lib.TJSValue{},
		instances:      map[*Program]lib.TJSValue{},
		visit:          jsUndefined(),
	}
	r.rt = lib.XJS_NewRuntime(r.tls)
	if r.rt == 0 {
		r.tls.Close()
		return nil, errNoMemory
	}
	lib.XJS_SetMemoryLimit(r.tls, r.rt, runtimeBytesMax)
	r.wrapAllocator()
	lib.XJS_SetMaxStackSize(r.tls, r.rt, depthMax)
	lib.XJS_SetCanBlock(r.tls, r.rt, 0)
	r.ctx = lib.XJS_NewContextRaw(r.tls, r.rt)
	if r.ctx == 0 || !r.addIntrinsics() {
		r.close()
		return nil, errNoMemory
	}
	onInterrupt := func(_ *libc.TLS, _, _ uintptr) int32 { return r.interrupt() }
	lib.XJS_SetInterruptHandler(r.tls, r.rt, r.callback(onInterrupt), 0)
	return r, nil
}

func (r *runtime) limitBytes() lib.Tsize_t {
	return engineRuntime(r.rt).Fmalloc_ctx.Fmalloc_state.Fmalloc_limit
}

func (r *runtime) addIntrinsics() bool {
	for _, add := range []func(*libc.TLS, uintptr) int32{
		lib.XJS_AddIntrinsicBaseObjects,
		lib.XJS_AddIntrinsicDate,
		lib.XJS_AddIntrinsicStringNormalize,
		lib.XJS_AddIntrinsicRegExp,
		lib.XJS_AddIntrinsicJSON,
		lib.XJS_AddIntrinsicProxy,
		lib.XJS_AddIntrinsicMapSet,
		lib.XJS_AddIntrinsicTypedArrays,
		lib.XJS_AddIntrinsicPromise, // required by async functions, even though their jobs are never run
	} {
		if add(r.tls, r.ctx) != 0 {
			return false
		}
	}
	return true
}

// callback returns the address of the function f in the form that the engine expects, and keeps f
// alive. In the translated C code, a function pointer is a Go func value stored as a uintptr.
// callback obtains that value by reading the data word of the interface f.
func (r *runtime) callback(f any) uintptr {
	r.callbacks = append(r.callbacks, f)
	type iface struct{ typ, data uintptr }
	return (*iface)(unsafe.Pointer(&f)).data
}

// close frees all memory of the runtime. It must not be called on an abandoned runtime.
func (r *runtime) close() {
	if r.ctx != 0 {
		r.free(r.visit)
		r.unloadPrograms()
		for _, atom := range r.atoms {
			lib.XJS_FreeAtom(r.tls, r.ctx, atom)
		}
		lib.XJS_FreeContext(r.tls, r.ctx)
	}
	lib.XJS_FreeRuntime(r.tls, r.rt)
	r.freeScratch()
	libc.Xfree(r.tls, r.lazyClassDef)
	r.tls.Close()
	r.callbacks = nil
	r.reportHeap(0)
}

func (r *runtime) unloadPrograms() {
	for _, functions := range []map[*Program]lib.TJSValue{r.loadedPrograms, r.instances} {
		for _, f := range functions {
			r.free(f)
		}
		clear(functions)
	}
}

// free releases a reference to v, and dup adds one. The engine counts references, so the owner of a
// value must free it.
func (r *runtime) free(v lib.TJSValue)             { lib.XFreeValue(r.tls, r.ctx, v) }
func (r *runtime) dup(v lib.TJSValue) lib.TJSValue { return lib.XDupValue(r.tls, r.ctx, v) }
func (r *runtime) usedBytes() int {
	return int(engineRuntime(r.rt).Fmalloc_ctx.Fmalloc_state.Fmalloc_size)
}
func (r *runtime) jobsPending() bool { return lib.XJS_IsJobPending(r.tls, r.rt) != 0 }
func (r *runtime) runGC()            { lib.XJS_RunGC(r.tls, r.rt) }
func (r *runtime) limitMemory(n int) { lib.XJS_SetMemoryLimit(r.tls, r.rt, lib.Tsize_t(n)) }

func (r *runtime) limitDepth(n int)           { lib.XJS_SetMaxStackSize(r.tls, r.rt, lib.Tsize_t(n)) }
func (r *runtime) stepCounter() *int32        { return &engineContext(r.ctx).Finterrupt_counter }
func engineRuntime(p uintptr) *lib.TJSRuntime { return (*lib.TJSRuntime)(pointerAt(p)) }
func engineContext(p uintptr) *lib.TJSContext { return (*lib.TJSContext)(pointerAt(p)) }
func isException(v lib.TJSValue) bool         { return tagOf(v) == lib.EJS_TAG_EXCEPTION }
func isObject(v lib.TJSValue) bool            { return tagOf(v) == lib.EJS_TAG_OBJECT }
func isUndefined(v lib.TJSValue) bool         { return tagOf(v) == lib.EJS_TAG_UNDEFINED }

// pointerAt converts an address in the engine's memory, which the Go garbage collector does not
// manage, to a pointer.
func pointerAt(p uintptr) unsafe.Pointer { return *(*unsafe.Pointer)(unsafe.Pointer(&p)) }

// bytesAt returns the n bytes at p without copying them.
func bytesAt(p uintptr, n int) []byte { return unsafe.Slice((*byte)(pointerAt(p)), n) }

// scratchSpace returns at least n bytes of scratch memory, which are valid until the next call.
func (r *runtime) scratchSpace(n int) uintptr {
	if n > r.scratchBytes {
		n = max(n, 2*r.scratchBytes, 4096)
		r.freeScratch()
		r.scratch, r.scratchBytes = libc.Xmalloc(r.tls, lib.Tsize_t(n)), n
		if r.scratch == 0 {
			panic("BUG: script: no scratch memory")
		}
	}
	return r.scratch
}

// shrink frees scratch buffers that have grown large.
func (r *runtime) shrink() {
	if cap(r.emitBuf) > 1<<20 {
		r.emitBuf = nil
	}
	if r.scratchBytes > 1<<20 {
		r.freeScratch()
	}
}

// copyToScratch copies text to scratch memory and adds the terminating NUL that the engine's
// parsers require.
func copyToScratch[T string | []byte](r *runtime, text T) (p uintptr) {
	p = r.scratchSpace(len(text) + 1)
	b := bytesAt(p, len(text)+1)
	copy(b, text)
	b[len(text)] = 0
	return p
}

// newString converts text to an engine string. text is UTF-8 or WTF-8, which is UTF-8 that may also
// encode unpaired surrogates. The result may be an exception.
func newString[T string | []byte](r *runtime, text T) lib.TJSValue {
	return lib.XJS_NewStringLen(r.tls, r.ctx, copyToScratch(r, text), lib.Tsize_t(len(text)))
}

// atom returns the atom for name: the engine's interned ID of a property name. The caller owns a
// reference to it. A result of 0 means that an exception is pending.
func (r *runtime) atom(name string) lib.TJSAtom {
	if a, ok := r.atoms[name]; ok {
		return lib.XJS_DupAtom(r.tls, r.ctx, a)
	}
	a := lib.XJS_NewAtomLen(r.tls, r.ctx, copyToScratch(r, name), lib.Tsize_t(len(name)))
	r.cacheAtom(a, name)
	return a
}

// atomFromBytes is like atom, for a name in a document. It does not allocate if the name is cached.
func (r *runtime) atomFromBytes(name []byte) lib.TJSAtom {
	if a, ok := r.atoms[string(name)]; ok {
		return lib.XJS_DupAtom(r.tls, r.ctx, a)
	}
	return r.atom(string(name))
}

// cacheAtom adds an atom to the cache, if there is room.
func (r *runtime) cacheAtom(a lib.TJSAtom, name string) {
	if a == 0 || len(name) > atomBytesMax || len(r.atoms) >= atomsMax {
		return
	}
	if _, ok := r.atoms[name]; ok {
		return
	}
	r.atoms[name] = lib.XJS_DupAtom(r.tls, r.ctx, a)
	r.names[a] = name
}

// atomName returns the name of an atom. ok is false for symbols, and if the engine is out of
// memory.
func (r *runtime) atomName(a lib.TJSAtom) (name string, ok bool) {
	if name, ok := r.names[a]; ok {
		return name, true
	}
	v := lib.XJS_AtomToValue(r.tls, r.ctx, a)
	defer r.free(v)
	if tagOf(v) != lib.EJS_TAG_STRING {
		return "", false
	}
	text, ok := r.toString(v)
	if ok {
		r.cacheAtom(a, text)
	}
	return text, ok
}

// toString returns the content of a string as WTF-8 (see newString). Any other value is first
// converted to a string by JavaScript's rules, which may call a toString method of the script. If
// the conversion throws, ok is false and the exception is discarded.
func (r *runtime) toString(v lib.TJSValue) (s string, ok bool) {
	n := r.tls.Alloc(8)
	defer r.tls.Free(8)
	p := lib.XJS_ToCStringLen2(r.tls, r.ctx, n, v, 0)
	if p == 0 {
		r.free(lib.XJS_GetException(r.tls, r.ctx))
		return "", false
	}
	defer lib.XJS_FreeCString(r.tls, r.ctx, p)
	return string(bytesAt(p, int(*(*lib.Tsize_t)(pointerAt(n))))), true
}

// property returns v[name]; the caller owns it. It may run getters.
func (r *runtime) property(v lib.TJSValue, name string) lib.TJSValue {
	a := r.atom(name)
	defer lib.XJS_FreeAtom(r.tls, r.ctx, a)
	return lib.XJS_GetPropertyInternal(r.tls, r.ctx, v, a, v, 0)
}

// throw throws an error created by the named global constructor, and returns the exception value.
func (r *runtime) throw(constructor, msg string) lib.TJSValue {
	global := lib.XJS_GetGlobalObject(r.tls, r.ctx)
	defer r.free(global)
	class := r.property(global, constructor)
	defer r.free(class)
	text := newString(r, msg)
	defer r.free(text)
	e := r.construct(class, text)
	if isException(e) {
		return e
	}
	return lib.XJS_Throw(r.tls, r.ctx, e)
}

// throwFatal throws an error that bypasses the script's catch and finally blocks.
func (r *runtime) throwFatal(msg string) lib.TJSValue {
	v := r.throw("Error", msg)
	lib.XJS_SetUncatchableException(r.tls, r.ctx, 1)
	return v
}

func (r *runtime) construct(class lib.TJSValue, args ...lib.TJSValue) lib.TJSValue {
	argv, free := r.arguments(args)
	defer free()
	return lib.XJS_CallConstructor(r.tls, r.ctx, class, int32(len(args)), argv)
}

// call calls f. The caller retains ownership of args, and owns the result.
func (r *runtime) call(f, this lib.TJSValue, args ...lib.TJSValue) lib.TJSValue {
	argv, free := r.arguments(args)
	defer free()
	return lib.XJS_Call(r.tls, r.ctx, f, this, int32(len(args)), argv)
}

// arguments copies args to the C stack, and returns the address of that array and a function that
// pops it.
func (r *runtime) arguments(args []lib.TJSValue) (argv uintptr, free func()) {
	n := valueBytes * len(args)
	argv = r.tls.Alloc(n)
	copy(unsafe.Slice((*lib.TJSValue)(pointerAt(argv)), len(args)), args)
	return argv, func() { r.tls.Free(n) }
}
