//go:build 386 || arm

package script

import (
	"math"

	lib "modernc.org/libquickjs"
)

// On 32-bit systems, an engine value is a NaN-boxed uint64: either a float, or a payload with a tag
// in the upper half, using bit patterns that no float has.

const (
	valueBytes = 8

	// floatAddend is QuickJS's JS_FLOAT64_TAG_ADDEND. It offsets floats so that they do not collide
	// with the tags.
	floatAddend = uint64(0x7ff80000-lib.EJS_TAG_FIRST+1) << 32
	floatNaN    = uint64(0x7ff8000000000000) // the bits of the canonical NaN, before boxFloat is applied
)

func makeValue(tag int32, payload uint32) lib.TJSValue {
	return lib.TJSValue(uint64(uint32(tag))<<32 | uint64(payload))
}

func jsNull() lib.TJSValue       { return makeValue(lib.EJS_TAG_NULL, 0) }
func jsUndefined() lib.TJSValue  { return makeValue(lib.EJS_TAG_UNDEFINED, 0) }
func jsException() lib.TJSValue  { return makeValue(lib.EJS_TAG_EXCEPTION, 0) }
func jsInt(n int32) lib.TJSValue { return makeValue(lib.EJS_TAG_INT, uint32(n)) }

func jsBool(b bool) lib.TJSValue {
	if b {
		return makeValue(lib.EJS_TAG_BOOL, 1)
	}
	return makeValue(lib.EJS_TAG_BOOL, 0)
}

func jsFloat(f float64) lib.TJSValue {
	if math.IsNaN(f) {
		return lib.TJSValue(boxFloat(floatNaN))
	}
	return lib.TJSValue(boxFloat(math.Float64bits(f)))
}

// tracksNumberSources is true if sourceOf recognizes every copy of a long number.
const tracksNumberSources = false

// jsFloatWithSource is the same as jsFloat, because a 32-bit value has no room for the number's
// index in run.numbers, which the version in value64.go stores. sourceOf therefore always returns 0.
func jsFloatWithSource(f float64, _ uint32) lib.TJSValue { return jsFloat(f) }

func sourceOf(lib.TJSValue) uint32 { return 0 }

// boxFloat applies the offset to the bits of a float. It may wrap around, as it does in QuickJS.
func boxFloat(bits uint64) uint64 { return bits - floatAddend }

// tagOf returns the type tag of v. Any upper half outside the range of the other tags belongs to a
// float.
func tagOf(v lib.TJSValue) int32 {
	tag := int32(uint64(v) >> 32)
	if uint32(tag-lib.EJS_TAG_FIRST) >= uint32(lib.EJS_TAG_FLOAT64-lib.EJS_TAG_FIRST) {
		return lib.EJS_TAG_FLOAT64
	}
	return tag
}

func intOf(v lib.TJSValue) int32     { return int32(uint32(v)) }
func floatOf(v lib.TJSValue) float64 { return math.Float64frombits(uint64(v) + floatAddend) }

// pointerOf returns the address of the object or string v. It is the same for all references, as
// long as the value is alive.
func pointerOf(v lib.TJSValue) uintptr { return uintptr(uint32(v)) }
