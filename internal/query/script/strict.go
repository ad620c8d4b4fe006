package script

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	lib "modernc.org/libquickjs"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// This file implements Input.Strict. JSON.stringify turns a value without a JSON form into null or
// {}, or omits it. A strict printer fails instead, and names the place of the value.

var identifier = regexp.MustCompile(`^[A-Za-z_$][\w$]*$`)

// valueError reports a value without a JSON form. The printer builds the path while the error
// returns through the enclosing objects and arrays, so valid values cost nothing.
type valueError struct {
	path  string // such as ".Lines[2].Total"; empty for the printed value itself
	value string // such as "NaN" or "a function"
	cure  string // empty for undefined in place of a stored field, whose cure depends on the path
}

func (e *valueError) Error() string { return e.describe("this") }

// describe returns the message. root is the script's expression for the printed value.
func (e *valueError) describe(root string) string {
	cure := e.cure
	if cure == "" {
		cure = "check the names in the script and its arguments, give a default with ??, " +
			"or remove the field with: delete " + root + e.path
	}
	subject := ""
	if e.path != "" {
		subject = strings.TrimPrefix(e.path, ".") + " is "
	}
	return fmt.Sprintf("%s%s, which JSON cannot represent: %s", subject, e.value, cure)
}

// inField adds the name of the enclosing field to err, if that is a *valueError.
func inField(err error, name string) error {
	if e, ok := errors.AsType[*valueError](err); ok {
		step := "." + name
		if !identifier.MatchString(name) {
			step = "[" + strconv.Quote(name) + "]"
		}
		e.path = step + e.path
	}
	return err
}

// inItem adds the position in the enclosing array to err, if that is a *valueError.
func inItem(err error, i uint32) error {
	if e, ok := errors.AsType[*valueError](err); ok {
		e.path = fmt.Sprintf("[%d]%s", i, e.path)
	}
	return err
}

// printDocument returns `this` as JSON.
func (rn *run) printDocument(this lib.TJSValue) ([]byte, error) {
	p := printer{rn: rn, strict: rn.in.Strict}
	text, err := p.print(this)
	if e, ok := errors.AsType[*valueError](err); ok {
		return nil, fault.Errorf(fault.Invalid, "document %q was not patched: %v", rn.in.ID, e)
	}
	return text, err
}

// printArgument returns an argument of a host function as JSON, or nil if it is undefined.
func (rn *run) printArgument(function string, arg lib.TJSValue) ([]byte, error) {
	p := printer{rn: rn, strict: rn.in.Strict && isWriteFunction(function)}
	text, err := p.print(arg)
	e, ok := errors.AsType[*valueError](err)
	switch {
	case !ok:
		return text, err
	case e.path == "":
		return nil, fault.Errorf(fault.Invalid, "%s(): an argument is %v", function, e)
	}
	return nil, fault.Errorf(fault.Invalid, "%s(): in an argument, %s", function, e.describe("doc"))
}

// notFiniteError returns the error for NaN or an infinity.
func notFiniteError(f float64) error {
	const infinityCure = "check for a division by zero or an overflow"
	switch {
	case f > 0:
		return &valueError{value: "Infinity", cure: infinityCure}
	case f < 0:
		return &valueError{value: "-Infinity", cure: infinityCure}
	}
	return &valueError{value: "NaN", cure: "a field or argument in the calculation is missing or not a number; " +
		"check its name, or give it a default, as in (this.X ?? 0)"}
}

// strictObject is the strict form of printer.stringify.
func (p *printer) strictObject(v lib.TJSValue) error {
	r := p.rn.runtime
	class := int(lib.XJS_GetClassID(r.tls, v))
	isTypedArray := class >= lib.EJS_CLASS_UINT8C_ARRAY && class <= lib.EJS_CLASS_FLOAT64_ARRAY
	switch {
	case lib.XJS_IsFunction(r.tls, r.ctx, v) != 0:
		return &valueError{value: "a function", cure: "call it, or keep it in a variable"}
	case isTypedArray:
		return p.fields(v, jsondoc.Value{})
	}
	switch class {
	case lib.EJS_CLASS_PROXY, lib.EJS_CLASS_ARGUMENTS, lib.EJS_CLASS_MAPPED_ARGUMENTS:
		switch isArray := lib.XJS_IsArray(r.tls, r.ctx, v); {
		case isArray < 0:
			return p.rn.takeException()
		case isArray > 0:
			return p.array(v)
		}
		return p.fields(v, jsondoc.Value{})
	case lib.EJS_CLASS_DATE:
		return p.stringifyScalar(v, valueError{value: "an Invalid Date", cure: "check the value that it is made from"})
	case lib.EJS_CLASS_NUMBER, lib.EJS_CLASS_STRING, lib.EJS_CLASS_BOOLEAN:
		return p.stringifyScalar(v, valueError{value: "not a finite number", cure: "check the calculation"})
	case lib.EJS_CLASS_MAP:
		return &valueError{value: "a Map", cure: "convert it with Object.fromEntries(map)"}
	case lib.EJS_CLASS_SET:
		return &valueError{value: "a Set", cure: "convert it with [...set]"}
	case lib.EJS_CLASS_ERROR:
		return &valueError{value: "an Error", cure: "store its message"}
	case lib.EJS_CLASS_REGEXP:
		return &valueError{value: "a regular expression", cure: "store its source"}
	}
	return &valueError{
		value: "a built-in object such as an iterator or a promise",
		cure:  "convert it to an array, a string or a plain object",
	}
}

// stringifyScalar appends an object that stands for one scalar. It returns invalid if there is none.
func (p *printer) stringifyScalar(v lib.TJSValue, invalid valueError) error {
	start := len(p.out)
	ok, err := p.stringify(v)
	if err == nil && (!ok || string(p.out[start:]) == "null") {
		return &invalid
	}
	return err
}

// replacesItems reports whether each of the n items of array takes the place of the item of stored at
// the same position, as after Array.map. That is not so if items were added, removed or moved.
func (rn *run) replacesItems(array lib.TJSValue, n uint32, stored jsondoc.Value) (bool, error) {
	if stored.Kind() != jsondoc.Array || stored.Len() != int(n) {
		return false, nil
	}
	r := rn.runtime
	for i := range n {
		item := lib.XJS_GetPropertyUint32(r.tls, r.ctx, array, i)
		if isException(item) {
			return false, rn.takeException()
		}
		o := r.lookupLazy(item)
		r.free(item)
		if o != nil && !bytes.Equal(o.value.Raw(), stored.At(int(i)).Raw()) {
			return false, nil
		}
	}
	return true, nil
}

// isHole reports whether array lacks the item i, as after an assignment beyond its end. That is no mistaken
// value, so it is stored as null.
func (rn *run) isHole(array lib.TJSValue, i uint32) bool {
	r := rn.runtime
	index := lib.XJS_NewAtomUInt32(r.tls, r.ctx, i)
	defer lib.XJS_FreeAtom(r.tls, r.ctx, index)
	return lib.XJS_GetOwnProperty(r.tls, r.ctx, 0, array, index) == 0
}
