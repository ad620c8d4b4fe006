package script

import lib "modernc.org/libquickjs"

// Emitter is a Host to which a script hands many values, by $emit(number, value). That costs less than a Call, and is not among Limits.HostCalls: the host has to bound it.
type Emitter interface {
	// Emit takes the JSON text of a value, which is valid until it returns; nil if the value has none. Input.Nulls holds for it. Errors are as those of Call.
	Emit(number int, text []byte) error
}

func (r *runtime) nativeEmit(args []lib.TJSValue) lib.TJSValue {
	u := r.run
	host, ok := u.in.Host.(Emitter)
	if !ok || len(args) != 2 || tagOf(args[0]) != lib.EJS_TAG_INT {
		return u.throwHostError(&NotOfferedError{Name: "$emit"})
	}
	p := printer{u: u, nulls: u.in.Nulls, out: r.emitted[:0]}
	r.emitted = nil // a getter of the value may emit, too
	text, err := p.whole(args[1])
	if err == nil {
		err = u.guarded(func() error { return host.Emit(int(intOf(args[0])), text) })
	}
	if r.emitted = p.out; err != nil {
		return u.throwHostError(err)
	}
	return jsUndefined()
}
