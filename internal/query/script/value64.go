//go:build !(386 || arm)

package script

import (
	"math"
	"unsafe"

	lib "modernc.org/libquickjs"
)

// On 64-bit systems, an engine value is an eight-byte union and a separate tag.

const valueBytes = int(unsafe.Sizeof(lib.TJSValue{}))

func makeValue(tag int64, payload uint64) (v lib.TJSValue) {
	*(*uint64)(unsafe.Pointer(&v.Fu)) = payload
	v.Ftag = tag
	return v
}

func jsNull() lib.TJSValue      { return makeValue(lib.EJS_TAG_NULL, 0) }
func jsUndefined() lib.TJSValue { return makeValue(lib.EJS_TAG_UNDEFINED, 0) }
func jsException() lib.TJSValue { return makeValue(lib.EJS_TAG_EXCEPTION, 0) }
func jsInt(n int32) lib.TJSValue {
	return makeValue(lib.EJS_TAG_INT, uint64(uint32(n)))
}

func jsBool(b bool) lib.TJSValue {
	if b {
		return makeValue(lib.EJS_TAG_BOOL, 1)
	}
	return makeValue(lib.EJS_TAG_BOOL, 0)
}

func jsFloat(f float64) lib.TJSValue { return makeValue(lib.EJS_TAG_FLOAT64, math.Float64bits(f)) }

// tracksNumberSources is true if sourceOf recognizes every copy of a long number.
const tracksNumberSources = true

// jsFloatWithSource is like jsFloat, but stores n, the number's index in run.numbers counted from
// 1, in the upper half of the tag. The engine examines only the lower half of a tag and copies
// values whole, so n survives copies, while computed values get a new tag without it.
func jsFloatWithSource(f float64, n uint32) lib.TJSValue {
	return makeValue(int64(n)<<32|lib.EJS_TAG_FLOAT64, math.Float64bits(f))
}

// sourceOf returns the n that was passed to jsFloatWithSource, or 0.
func sourceOf(v lib.TJSValue) uint32 { return uint32(uint64(v.Ftag) >> 32) }

func tagOf(v lib.TJSValue) int32     { return int32(v.Ftag) }
func payload(v lib.TJSValue) uint64  { return *(*uint64)(unsafe.Pointer(&v.Fu)) }
func intOf(v lib.TJSValue) int32     { return int32(payload(v)) }
func floatOf(v lib.TJSValue) float64 { return math.Float64frombits(payload(v)) }

// pointerOf returns the address of the object or string v. It is the same for all references, as
// long as the value is alive.
func pointerOf(v lib.TJSValue) uintptr { return uintptr(payload(v)) }
