package script

import lib "modernc.org/libquickjs"

// Emitter is a Host that receives many values from a script through $emit(number, value). That is
// cheaper than Host.Call. Calls of $emit do not count toward Limits.HostCalls, so the host must
// enforce its own limit.
type Emitter interface {
	// Emit receives the two arguments of $emit. number is an integer whose meaning the host
	// defines. text is the JSON text of the value, or nil if the value has no JSON form, and is
	// valid only until Emit returns. Input.UndefinedAsNull applies to it. Errors are handled as for
	// Host.Call.
	Emit(number int, text []byte) error
}

// nativeEmit implements $emit(number, value). It prints the value and passes it to the host, which
// must be an Emitter.
func (r *runtime) nativeEmit(args []lib.TJSValue) lib.TJSValue {
	rn := r.run
	host, ok := rn.in.Host.(Emitter)
	if !ok || len(args) != 2 || tagOf(args[0]) != lib.EJS_TAG_INT {
		return rn.throwHostError(&UnavailableFunctionError{Name: "$emit"})
	}
	p := printer{rn: rn, undefinedAsNull: rn.in.UndefinedAsNull, out: r.emitBuf[:0]}
	r.emitBuf = nil // A getter of the value may call $emit too, and must not share the buffer.
	text, err := p.print(args[1])
	if err == nil {
		err = rn.capturePanic(func() error { return host.Emit(int(intOf(args[0])), text) })
	}
	if r.emitBuf = p.out; err != nil {
		return rn.throwHostError(err)
	}
	return jsUndefined()
}
