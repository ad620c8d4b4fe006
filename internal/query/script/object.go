package script

import (
	"unsafe"

	"modernc.org/libc"
	lib "modernc.org/libquickjs"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// lazyObject is the state of a script object that is backed by an object in a document. While the
// script only reads it, it has no properties of its own, and each read is served from the document.
// The first modification materializes it: all fields are defined as ordinary properties. From then
// on it behaves as an ordinary object, and lazyObject.value, the object in the document, serves
// only to preserve the order of fields and the text of numbers when the object is printed.
type lazyObject struct {
	value         jsondoc.Value
	id            string // the document ID, if this is the root of a document
	materialized  bool
	nonExtensible bool // Object.preventExtensions was called
	// nested arrays and objects read before materialization, cached to preserve their identity
	children []child
}

// child is an array or object nested in a lazy object. The run holds a reference to it.
type child struct {
	start int // offset of its text in the document
	v     lib.TJSValue
}

// defineLazyClass registers the class of lazy objects, which is an exotic class in QuickJS terms:
// one whose property operations are callbacks. One allocation holds the class definition, the table
// of callbacks and the name of the class.
//
// The engine invokes the callbacks only for properties that the object does not have as ordinary
// ones. The callbacks that read must not materialize the object, because the engine may be counting
// its properties. A callback returns -1 if an exception is pending; if its result is a boolean, it
// returns 1 for true and 0 for false.
func (r *runtime) defineLazyClass() {
	type def = lib.TJSClassDef
	type methods = lib.TJSClassExoticMethods
	name := "Object\x00"
	n := int(unsafe.Sizeof(def{}) + unsafe.Sizeof(methods{}))
	r.lazyClassDef = libc.Xcalloc(r.tls, 1, lib.Tsize_t(n+len(name)))
	if r.lazyClassDef == 0 {
		panic("BUG: script: no memory for a class")
	}
	class := (*def)(pointerAt(r.lazyClassDef))
	m := (*methods)(pointerAt(r.lazyClassDef + unsafe.Sizeof(def{})))
	copy(bytesAt(r.lazyClassDef+uintptr(n), len(name)), name)
	class.Fclass_name = r.lazyClassDef + uintptr(n)
	class.Fexotic = r.lazyClassDef + unsafe.Sizeof(def{})
	m.Fget_own_property = r.callback(r.getOwnProperty)
	m.Fget_own_property_names = r.callback(r.getOwnPropertyNames)
	m.Fdelete_property = r.callback(r.deleteProperty)
	m.Fdefine_own_property = r.callback(func(
		_ *libc.TLS, _ uintptr, obj lib.TJSValue, prop lib.TJSAtom, v, getter, setter lib.TJSValue, flags int32,
	) int32 {
		return r.defineOwnProperty(obj, prop, v, getter, setter, flags)
	})
	m.Fis_extensible = r.callback(r.isExtensible)
	m.Fprevent_extensions = r.callback(r.preventExtensions)

	id := r.tls.Alloc(4)
	defer r.tls.Free(4)
	*(*uint32)(pointerAt(id)) = 0
	r.classID = lib.XJS_NewClassID(r.tls, id)
	lib.XJS_NewClass(r.tls, r.rt, r.classID, r.lazyClassDef)
	lib.XJS_SetClassProto(r.tls, r.ctx, r.classID, lib.XJS_GetClassProto(r.tls, r.ctx, lib.EJS_CLASS_OBJECT))
}

// lookupLazy returns the state of the lazy object v. It returns nil if v is not a lazy object or
// was created by another run. QuickJS lets an object carry one word of private data, its opaque
// value. For a lazy object that word is its index in run.objects plus r.objectBase, so an object of
// an earlier run gives an index that is out of range.
func (r *runtime) lookupLazy(v lib.TJSValue) *lazyObject {
	n := lib.XJS_GetOpaque(r.tls, v, r.classID)
	i := n - r.objectBase
	if n == 0 || i == 0 || r.run == nil || i >= uintptr(len(r.run.objects)) {
		return nil
	}
	return &r.run.objects[i]
}

// materialize defines the properties of the lazy object obj, if that has not been done, and returns
// its state. For an object of an earlier run, whose document is gone, it returns a temporary state
// that counts as materialized. If memory runs out, it returns nil and raises an uncatchable
// exception, because the script must not continue with an incomplete object.
func (r *runtime) materialize(obj lib.TJSValue) *lazyObject {
	o := r.lookupLazy(obj)
	if o == nil {
		return &lazyObject{materialized: true}
	}
	if o.materialized {
		return o
	}
	o.materialized = true
	if !r.run.defineProperties(obj, o) {
		r.run.stopErr = r.run.limitError(Memory)
		lib.XJS_SetUncatchableException(r.tls, r.ctx, 1)
		return nil
	}
	return r.lookupLazy(obj) // Materializing created other objects, so run.objects may have been reallocated.
}

// defineProperties defines the fields of o as properties of obj. It returns false if the engine
// runs out of memory.
func (rn *run) defineProperties(obj lib.TJSValue, o *lazyObject) bool {
	r := rn.runtime
	value, children := o.value, o.children
	o.children = nil
	var buf [atomBytesMax]byte
	for i := range value.Len() {
		name, field := value.Entry(i)
		atom := r.atomFromBytes(name.Bytes(buf[:0]))
		if atom == 0 {
			return false
		}
		v := rn.childOrBuild(children, field)
		ok := !isException(v) && lib.XJS_DefinePropertyValue(r.tls, r.ctx, obj, atom, v, lib.MJS_PROP_C_W_E|lib.MJS_PROP_NO_EXOTIC) >= 0
		lib.XJS_FreeAtom(r.tls, r.ctx, atom)
		if !ok {
			return false
		}
	}
	return true
}

// childOrBuild returns the child that was built from field, or builds a new value.
func (rn *run) childOrBuild(children []child, field jsondoc.Value) lib.TJSValue {
	if len(children) > 0 {
		start, _ := field.Span()
		for _, c := range children {
			if c.start == start {
				return rn.runtime.dup(c.v)
			}
		}
	}
	return rn.build(field)
}

// readField returns the value of a field of rn.objects[i]. It caches arrays and objects as
// children, so that every read returns the same object.
func (rn *run) readField(i uintptr, field jsondoc.Value) lib.TJSValue {
	v := rn.childOrBuild(rn.objects[i].children, field)
	if isObject(v) {
		start, _ := field.Span()
		for _, c := range rn.objects[i].children {
			if c.start == start {
				return v
			}
		}
		rn.objects[i].children = append(rn.objects[i].children, child{start, rn.retain(v)})
	}
	return v
}

// retain keeps a reference to v until the run ends.
func (rn *run) retain(v lib.TJSValue) lib.TJSValue {
	rn.retained = append(rn.retained, rn.runtime.dup(v))
	return v
}

// getOwnProperty serves a read from the document. It returns 1 if the property exists, 0 if it does
// not, and -1 if an exception is pending. The engine passes a desc of 0 if it only tests for
// existence.
func (r *runtime) getOwnProperty(_ *libc.TLS, _, desc uintptr, obj lib.TJSValue, prop lib.TJSAtom) int32 {
	o := r.lookupLazy(obj)
	if o == nil || o.materialized {
		return 0
	}
	name, ok := r.atomName(prop)
	if !ok {
		return 0
	}
	field, ok := o.value.Field(name)
	if !ok {
		return 0
	}
	if desc == 0 {
		return 1
	}
	v := r.run.readField(lib.XJS_GetOpaque(r.tls, obj, r.classID)-r.objectBase, field)
	if isException(v) {
		return -1
	}
	*(*lib.TJSPropertyDescriptor)(pointerAt(desc)) = lib.TJSPropertyDescriptor{
		Fflags: lib.MJS_PROP_C_W_E, Fvalue: v, Fgetter: jsUndefined(), Fsetter: jsUndefined(),
	}
	return 1
}

// getOwnPropertyNames lists the fields of an object that has not been materialized. It stores the
// address of a table of their atoms at tab, and its length at count. The engine frees the table.
func (r *runtime) getOwnPropertyNames(_ *libc.TLS, _, tab, count uintptr, obj lib.TJSValue) int32 {
	*(*uintptr)(pointerAt(tab)) = 0
	*(*uint32)(pointerAt(count)) = 0
	o := r.lookupLazy(obj)
	if o == nil || o.materialized {
		return 0
	}
	n := o.value.Len()
	p := lib.Xjs_malloc(r.tls, r.ctx, lib.Tsize_t(n*int(unsafe.Sizeof(lib.TJSPropertyEnum{}))))
	if p == 0 {
		return -1
	}
	names := unsafe.Slice((*lib.TJSPropertyEnum)(pointerAt(p)), n)
	for i := range names {
		name, _ := o.value.Entry(i)
		names[i] = lib.TJSPropertyEnum{Fis_enumerable: 1, Fatom: r.atomFromBytes(name.Bytes(nil))}
		if names[i].Fatom == 0 {
			lib.XJS_FreePropertyEnum(r.tls, r.ctx, p, uint32(i))
			return -1
		}
	}
	*(*uintptr)(pointerAt(tab)) = p
	*(*uint32)(pointerAt(count)) = uint32(n)
	return 0
}

func (r *runtime) deleteProperty(_ *libc.TLS, _ uintptr, obj lib.TJSValue, prop lib.TJSAtom) int32 {
	if o := r.lookupLazy(obj); o == nil || o.materialized {
		// The engine found no such ordinary property, so there is nothing to delete, which counts
		// as success.
		return 1
	}
	if r.materialize(obj) == nil {
		return -1
	}
	return lib.XJS_DeleteProperty(r.tls, r.ctx, obj, prop, 0)
}

func (r *runtime) defineOwnProperty(obj lib.TJSValue, prop lib.TJSAtom, v, getter, setter lib.TJSValue, flags int32) int32 {
	o := r.materialize(obj)
	if o == nil {
		return -1
	}
	if o.nonExtensible && lib.XJS_GetOwnProperty(r.tls, r.ctx, 0, obj, prop) == 0 {
		r.throw("TypeError", "object is not extensible")
		return -1
	}
	return lib.XJS_DefineProperty(r.tls, r.ctx, obj, prop, v, getter, setter, flags|lib.MJS_PROP_NO_EXOTIC)
}

func (r *runtime) isExtensible(_ *libc.TLS, _ uintptr, obj lib.TJSValue) int32 {
	if o := r.lookupLazy(obj); o != nil && o.nonExtensible {
		return 0
	}
	return 1
}

func (r *runtime) preventExtensions(_ *libc.TLS, _ uintptr, obj lib.TJSValue) int32 {
	o := r.materialize(obj)
	if o == nil {
		return -1
	}
	o.nonExtensible = true
	return 1
}
