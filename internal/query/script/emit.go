package script

import lib "modernc.org/libquickjs"

// Emitter is a Host that receives many values from a script through $emit(number, value). That is
// cheaper than Call. It does not count toward Limits.HostCalls, so the host must enforce its own
// limit.
type Emitter interface {
	// Emit receives the JSON text of a value, or nil if the value has no JSON form. text is valid
	// only until Emit returns. Input.UndefinedAsNull applies to it. Errors are handled as for
	// Host.Call.
	Emit(number int, text []byte) error
}

func (r *runtime) nativeEmit(args []lib.TJSValue) lib.TJSValue {
	u := r.run
	host, ok := u.in.Host.(Emitter)
	if !ok || len(args) != 2 || tagOf(args[0]) != lib.EJS_TAG_INT {
		return u.throwHostError(&NotOfferedError{Name: "$emit"})
	}
	p := printer{u: u, nulls: u.in.Nulls, out: r.emitted[:0]}
	r.emitted = nil // A getter of the value may call $emit too, and must not share the buffer.
	text, err := p.whole(args[1])
	if err == nil {
		err = u.guarded(func() error { return host.Emit(int(intOf(args[0])), text) })
	}
	if r.emitted = p.out; err != nil {
		return u.throwHostError(err)
	}
	return jsUndefined()
}
