package script

import (
	_ "embed"

	lib "modernc.org/libquickjs"
)

//go:embed prelude.js
var preludeSource string

// prepare readies r for running scripts. It registers the class of lazy objects and runs prelude,
// the bytecode of prelude.js, passing it the native functions and the limits that it enforces. The
// prelude returns nativeVisit as a JavaScript function, which is kept in r.visit.
func (r *runtime) prepare(prelude []byte) error {
	r.defineLazyClass()
	f := r.evaluate(prelude)
	defer r.free(f)
	var args []lib.TJSValue
	for _, native := range r.natives() {
		args = append(args, r.newFunction(native))
	}
	for _, limit := range []int32{elementsMax, textWorkMax, textUncheckedMax} {
		args = append(args, jsInt(limit))
	}
	result := jsException()
	if !isException(f) {
		result = r.call(f, jsUndefined(), args...)
	}
	for _, arg := range args {
		r.free(arg)
	}
	if isException(result) {
		thrown := lib.XJS_GetException(r.tls, r.ctx)
		defer r.free(thrown)
		return &EngineError{Msg: "prelude: " + r.toScriptError(thrown, &RewrittenSource{}).Error()}
	}
	r.visit = result
	r.runGC()
	return nil
}
