package script

import (
	"context"
	"slices"

	"modernc.org/libc"
	lib "modernc.org/libquickjs"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Host provides the functions through which a script accesses the outside world. Each run has its
// own.
//
// Call runs on the goroutine that called Run. It receives the function's name as scripts write it
// ("load", "put", "timeseries.append") and its arguments. Where a script may pass either a document
// or its ID, Call receives the ID. For a function that it does not provide, Call returns an
// *UnavailableFunctionError.
//
// Errors of kind Invalid, NotFound and Conflict are thrown in the script, which can catch them. Any
// other error ends the run, and Run returns it.
type Host interface {
	Call(ctx context.Context, name string, args []Value) (Value, error)
}

// Value is a value passed between a script and its host: a JSON value or undefined.
type Value struct {
	Doc jsondoc.Doc // nil means undefined; must stay valid until Run returns
	ID  string      // the document ID if the host returns a document; otherwise empty
}

// Action is a call of a host function that writes.
type Action struct {
	Name string
	Args []Value
}

// isWriteFunction reports whether the named host function writes, so that its calls are recorded as
// actions.
func isWriteFunction(name string) bool {
	return slices.Contains([]string{
		"put", "del", "incrementCounter", "deleteCounter", "timeseries.append", "timeseries.delete", "timeseries.increment",
		"attachments.delete", "attachments.copyFrom", "attachments.remote", "archived.archiveAt", "archived.unarchive",
	}, name)
}

// natives returns the Go functions that are passed to the prelude, in the order of its parameters.
// Scripts cannot access them directly.
func (r *runtime) natives() []func(args []lib.TJSValue) lib.TJSValue {
	return []func(args []lib.TJSValue) lib.TJSValue{
		r.nativeID, r.nativeHost, r.nativeOutput, r.nativeNow, r.nativeRandom, r.nativeRaw, r.nativeClass, r.nativeVisit, r.nativeEmit,
		r.nativeHasHost, r.nativeReferences, r.nativeFormat, r.nativeSubtractDates, r.nativeIsDotNet,
	}
}

// newFunction wraps f as a JavaScript function.
func (r *runtime) newFunction(f func(args []lib.TJSValue) lib.TJSValue) lib.TJSValue {
	trampoline := func(_ *libc.TLS, _ uintptr, _ lib.TJSValue, argc int32, argv uintptr) lib.TJSValue {
		if r.run == nil {
			return jsUndefined()
		}
		args := make([]lib.TJSValue, argc)
		for i := range args {
			args[i] = *(*lib.TJSValue)(pointerAt(argv + uintptr(i*valueBytes)))
		}
		return f(args)
	}
	return lib.XJS_NewCFunction2(r.tls, r.ctx, r.callback(trampoline), copyToScratch(r, ""), 0, lib.EJS_CFUNC_generic, 0)
}

// nativeID returns the document ID if its argument is the root object of a document, and undefined
// otherwise.
func (r *runtime) nativeID(args []lib.TJSValue) lib.TJSValue {
	if len(args) == 0 || !isObject(args[0]) {
		return jsUndefined()
	}
	if o := r.lookupLazy(args[0]); o != nil && o.id != "" {
		return newString(r, o.id)
	}
	return jsUndefined()
}

// nativeHasHost returns 1 if the run has a Host, and undefined otherwise.
func (r *runtime) nativeHasHost([]lib.TJSValue) lib.TJSValue {
	if r.run.in.Host == nil {
		return jsUndefined()
	}
	return jsFloat(1)
}

func (r *runtime) nativeNow([]lib.TJSValue) lib.TJSValue {
	return jsFloat(float64(r.run.in.Now.UnixMilli()))
}

func (r *runtime) nativeRandom([]lib.TJSValue) lib.TJSValue { return jsFloat(r.run.random.float()) }

// nativeOutput records one line of output, which the prelude has converted to a string.
func (r *runtime) nativeOutput(args []lib.TJSValue) lib.TJSValue {
	rn := r.run
	line, _ := r.toString(args[0])
	if rn.outputBytes += len(line) + 1; rn.outputBytes > rn.limits.OutputBytes {
		rn.stopErr = rn.limitError(OutputBytes)
		return r.throwFatal(rn.stopErr.Error())
	}
	rn.output = append(rn.output, line)
	return jsUndefined()
}

// nativeRaw returns a value of a document as a JavaScript string: the contents of a string, or the
// JSON text of any other value as it is written in the document, such as the exact text of a
// number. The first argument is a lazy object, and the others are the field names that lead to the
// value.
func (r *runtime) nativeRaw(args []lib.TJSValue) lib.TJSValue {
	if len(args) == 0 || !isObject(args[0]) {
		return jsUndefined()
	}
	o := r.lookupLazy(args[0])
	if o == nil {
		return jsUndefined()
	}
	v := o.value
	for _, arg := range args[1:] {
		name, _ := r.toString(arg)
		field, ok := v.Field(name)
		if !ok {
			return jsUndefined()
		}
		v = field
	}
	if v.Kind() == jsondoc.String {
		return newString(r, v.Bytes(nil))
	}
	return newString(r, v.Raw())
}

// nativeClass returns the engine's internal class of its argument, which a script cannot fake:
// "array", "proxy", "regexp", "typed array" or "other".
func (r *runtime) nativeClass(args []lib.TJSValue) lib.TJSValue {
	// The prelude calls this function from its guards for array built-ins. Those can allocate much
	// memory without taking a step, and so without reaching runtime.interrupt, which normally
	// records the peak memory use. Record it here too.
	r.run.peakBytes = max(r.run.peakBytes, r.usedBytes())
	class := "other"
	if len(args) > 0 && isObject(args[0]) {
		switch id := int(lib.XJS_GetClassID(r.tls, args[0])); {
		case id == lib.EJS_CLASS_ARRAY:
			class = "array"
		case id == lib.EJS_CLASS_PROXY:
			class = "proxy"
		case id == lib.EJS_CLASS_REGEXP:
			class = "regexp"
		case id >= lib.EJS_CLASS_UINT8C_ARRAY && id <= lib.EJS_CLASS_FLOAT64_ARRAY:
			class = "typed array"
		}
	}
	return newString(r, class)
}

// nativeVisit is a replacer for JSON.stringify that returns each value unchanged. Its purpose is to
// check the time limit and the context periodically.
func (r *runtime) nativeVisit(args []lib.TJSValue) lib.TJSValue {
	rn := r.run
	// This call has decremented the engine's step counter. Undo that, because the call is not a
	// step of the script.
	*r.stepCounter()++
	if rn.visits++; rn.visits%visitsPerCheckMax == 0 && (rn.hasTimedOut() || rn.ctx.Err() != nil) {
		return r.throwFatal(rn.checkStop().Error())
	}
	return r.dup(args[1])
}

// nativeHost calls a host function, whose name is the first argument.
func (r *runtime) nativeHost(args []lib.TJSValue) lib.TJSValue {
	rn := r.run
	if len(args) == 0 {
		return jsUndefined()
	}
	name, _ := r.toString(args[0])
	if rn.hostCalls++; rn.hostCalls > rn.limits.HostCalls {
		rn.stopErr = rn.limitError(HostCalls)
		return r.throwFatal(rn.stopErr.Error())
	}
	values, err := rn.hostValues(name, args[1:])
	if err == nil {
		var result Value
		if result, err = rn.callHost(name, values); err == nil {
			if isWriteFunction(name) {
				rn.actions = append(rn.actions, Action{Name: name, Args: values})
			}
			if result.Doc == nil {
				return jsUndefined()
			}
			return rn.buildRoot(result.Doc, result.ID)
		}
	}
	return rn.throwHostError(err)
}

// hostValues converts args by printing and parsing them, so that the host gets no references to the
// engine's memory.
func (rn *run) hostValues(function string, args []lib.TJSValue) ([]Value, error) {
	values := make([]Value, len(args))
	for i, arg := range args {
		text, err := rn.printArgument(function, arg)
		if err != nil {
			return nil, err
		}
		if text == nil {
			continue
		}
		if values[i].Doc, err = jsondoc.Parse(text); err != nil {
			return nil, err
		}
	}
	return values, nil
}

func (rn *run) callHost(name string, args []Value) (v Value, err error) {
	if rn.in.Host == nil {
		return Value{}, &UnavailableFunctionError{Name: name}
	}
	err = rn.capturePanic(func() (err error) {
		v, err = rn.in.Host.Call(rn.ctx, name, args)
		return err
	})
	return v, err
}

// capturePanic runs a function that calls the host. If it panics, capturePanic records the value
// before it panics again, so that runtime.execute can distinguish a panic of the host from a
// failure of the engine, and pass the former on to the caller of Run.
func (rn *run) capturePanic(call func() error) error {
	returned := false
	defer func() {
		if !returned {
			rn.hostPanic = recover()
			panic(rn.hostPanic)
		}
	}()
	err := call()
	returned = true
	return err
}

// throwHostError throws err as an exception in the script. The exception is uncatchable unless err
// is of a kind that scripts may handle.
func (rn *run) throwHostError(err error) lib.TJSValue {
	if rn.stopErr != nil {
		return rn.runtime.throwFatal(rn.stopErr.Error())
	}
	switch fault.Of(err) {
	case fault.Invalid, fault.NotFound, fault.Conflict:
		rn.hostError = err
		return rn.runtime.throw("Error", err.Error())
	default:
		rn.stopErr = err
		return rn.runtime.throwFatal(err.Error())
	}
}
