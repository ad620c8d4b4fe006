package script

import (
	lib "modernc.org/libquickjs"

	"github.com/rookerydb/rookery/internal/query/linq"
)

// nativeIsDotNet returns 1 if Input.DotNet is set, and undefined otherwise.
func (r *runtime) nativeIsDotNet([]lib.TJSValue) lib.TJSValue {
	if !r.run.in.DotNet {
		return jsUndefined()
	}
	return jsFloat(1)
}

// nativeFormat calls linq.ToString with a value, a layout and the name of a culture.
func (r *runtime) nativeFormat(args []lib.TJSValue) lib.TJSValue {
	values, err := r.run.hostValues("toStringWithFormat", args)
	if err != nil {
		return r.run.throwHostError(err)
	}
	text, err := linq.ToString(values[0].Doc.Root(), values[1].Doc.Root().Str(), values[2].Doc.Root().Str())
	if err != nil {
		return r.throw("TypeError", "toStringWithFormat(): "+err.Error())
	}
	return newString(r, text)
}

// nativeSubtractDates returns the result of linq.SubtractTimes, or undefined if there is none.
func (r *runtime) nativeSubtractDates(args []lib.TJSValue) lib.TJSValue {
	a, _ := r.toString(args[0])
	b, _ := r.toString(args[1])
	if difference, ok := linq.SubtractTimes(a, b); ok {
		return newString(r, difference)
	}
	return jsUndefined()
}
