package script

import (
	"math"

	lib "modernc.org/libquickjs"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// buildRoot converts a whole document to an engine value, which the caller owns. An empty doc
// becomes {}. A non-empty id marks the value as a document for functions such as id().
func (rn *run) buildRoot(doc jsondoc.Doc, id string) lib.TJSValue {
	if len(doc) == 0 {
		return rn.newLazy(jsondoc.Value{}, id)
	}
	if doc.Root().Kind() == jsondoc.Object {
		return rn.newLazy(doc.Root(), id)
	}
	return rn.build(doc.Root())
}

// build converts v to an engine value, which the caller owns. The result is an exception if the
// engine is out of memory.
func (rn *run) build(v jsondoc.Value) lib.TJSValue {
	switch v.Kind() {
	case jsondoc.Bool:
		b, _ := v.Bool()
		return jsBool(b)
	case jsondoc.Number:
		return rn.buildNumber(v)
	case jsondoc.String:
		return newString(rn.runtime, v.Bytes(nil))
	case jsondoc.Array:
		return rn.buildArray(v)
	case jsondoc.Object:
		return rn.newLazy(v, "")
	default:
		return jsNull()
	}
}

// newLazy returns a lazy object backed by v. For an empty object without an ID, it returns an
// ordinary object.
func (rn *run) newLazy(v jsondoc.Value, id string) lib.TJSValue {
	r := rn.runtime
	if v.Len() == 0 && id == "" {
		return lib.XJS_NewObject(r.tls, r.ctx)
	}
	obj := lib.XJS_NewObjectClass(r.tls, r.ctx, int32(r.classID))
	if isException(obj) {
		return obj
	}
	lib.XJS_SetOpaque(r.tls, obj, r.objectBase+uintptr(len(rn.objects)))
	rn.objects = append(rn.objects, lazyObject{value: v, id: id, materialized: v.Len() == 0})
	return obj
}

// buildArray converts v to a real array, because some parts of the language, such as Array.isArray,
// would not treat a lazy object as an array. Objects inside the array are lazy. The run remembers v
// as the array's origin, for printing.
func (rn *run) buildArray(v jsondoc.Value) lib.TJSValue {
	r := rn.runtime
	array := lib.XJS_NewArray(r.tls, r.ctx)
	if isException(array) {
		return array
	}
	i := uint32(0)
	for item := range v.Items() {
		element := rn.build(item)
		if isException(element) || lib.XJS_DefinePropertyValueUint32(r.tls, r.ctx, array, i, element, lib.MJS_PROP_C_W_E) < 0 {
			r.free(array)
			return jsException()
		}
		i++
	}
	if rn.arrays == nil {
		rn.arrays = map[uintptr]jsondoc.Value{}
	}
	rn.arrays[pointerOf(array)] = v
	return rn.retain(array)
}

// exactDigitsMax is the number of digits up to which distinct decimal numbers convert to distinct
// float64 values.
const exactDigitsMax = 15

// buildNumber converts a number. If its text must be preserved, because it is long or
// Input.PreserveNumberText is set, the result also carries its position in rn.numbers, counted from 1.
func (rn *run) buildNumber(v jsondoc.Value) lib.TJSValue {
	if n, ok := v.Int64(); ok && n >= math.MinInt32 && n <= math.MaxInt32 && string(v.Raw()) != "-0" {
		return jsInt(int32(n))
	}
	f, _ := v.Float64()
	raw := v.Raw()
	if len(raw) > exactDigitsMax {
		rn.rememberExactText(f, string(raw))
	} else if !rn.in.PreserveNumberText {
		return jsFloat(f)
	}
	rn.numbers = append(rn.numbers, v)
	return jsFloatWithSource(f, uint32(len(rn.numbers)))
}

// rememberExactText records the text of a number that may have more digits than a float64 holds, so
// that a script can move and copy the number without loss. It also records long numbers that a
// float64 holds exactly: otherwise such a number would be printed with the text of another number
// that rounds to the same float64.
func (rn *run) rememberExactText(f float64, raw string) {
	if rn.exactText == nil {
		rn.exactText = map[float64]string{}
	}
	if previous, ok := rn.exactText[f]; ok && previous != raw {
		raw = "" // Two numbers round to the same float64, so it is unknown which one the script means.
	}
	rn.exactText[f] = raw
}
