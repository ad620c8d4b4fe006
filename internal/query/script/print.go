package script

import (
	"unsafe"

	lib "modernc.org/libquickjs"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/script/native"
)

// printer writes engine values as canonical JSON. It copies whatever the script did not modify from
// the source document. It compares modified parts with their originals, so that numbers whose value
// is unchanged keep their text.
type printer struct {
	rn              *run
	out             []byte
	depth           int
	valueCount      int  // values printed so far
	undefinedAsNull bool // print undefined properties as null instead of omitting them
	addsIDs         bool // give nested documents their ID

	strict bool // fail with a *valueError for a value without a JSON form; see strict.go
	// stored is the value that the document had at the place of the value that is printed next, or
	// the zero Value. Unlike an origin, it is also known inside objects that the script has created.
	// Only a strict printer uses it.
	stored jsondoc.Value

	reservedBytes int // the part of out that the workspace accounts for
}

// print returns v as JSON, or nil if v has no JSON form, as for undefined and functions. The error
// is a *LimitError, a *ResultError, or an exception from one of the script's getters.
func (rn *run) print(v lib.TJSValue) ([]byte, error) {
	p := printer{rn: rn}
	return p.print(v)
}

// print is like run.print, but uses the printer's buffer.
func (p *printer) print(v lib.TJSValue) ([]byte, error) {
	ok, err := p.value(v, jsondoc.Value{}, false)
	if err == nil {
		err = p.reserve(0)
	}
	if err != nil || !ok {
		return nil, err
	}
	return p.out, nil
}

// value appends v. If hasOrigin is true, origin is the value that the source document had in the
// same place. If v has no JSON form, value appends nothing and returns false.
func (p *printer) value(v lib.TJSValue, origin jsondoc.Value, hasOrigin bool) (ok bool, err error) {
	if err := p.checkLimits(); err != nil {
		return false, err
	}
	switch tagOf(v) {
	case lib.EJS_TAG_NULL:
		p.out = append(p.out, "null"...)
	case lib.EJS_TAG_BOOL:
		text := "false"
		if intOf(v) != 0 {
			text = "true"
		}
		p.out = append(p.out, text...)
	case lib.EJS_TAG_INT:
		p.number(float64(intOf(v)), origin, hasOrigin, false)
	case lib.EJS_TAG_FLOAT64:
		f := floatOf(v)
		// A float that was read from a document may carry its position in run.numbers; see
		// jsFloatWithSource. A position out of range belongs to a number retained from an earlier
		// run.
		if n := int(sourceOf(v)); n != 0 && n <= len(p.rn.numbers) {
			if source := p.rn.numbers[n-1]; equalsNumber(source, f) {
				p.out = source.AppendJSON(p.out)
				return true, nil
			}
		}
		start := len(p.out)
		p.number(f, origin, hasOrigin, !tracksNumberSources)
		if p.strict && string(p.out[start:]) == "null" {
			return false, notFiniteError(f)
		}
	case lib.EJS_TAG_STRING, lib.EJS_TAG_STRING_ROPE:
		return true, p.string(v)
	case lib.EJS_TAG_BIG_INT, lib.EJS_TAG_SHORT_BIG_INT:
		return true, p.bigInt(v)
	case lib.EJS_TAG_OBJECT:
		return p.object(v)
	default:
		if p.strict && !isUndefined(v) {
			return false, &valueError{value: "a symbol", cure: "store a string"}
		}
		return false, nil
	}
	return true, nil
}

// checkLimits checks the result size on every call, and the time limit and the context
// periodically.
func (p *printer) checkLimits() error {
	rn := p.rn
	if len(p.out) > rn.limits.ResultBytes {
		rn.stopErr = rn.limitError(ResultBytes)
		return rn.stopErr
	}
	if p.valueCount++; p.valueCount%1024 == 0 && (rn.hasTimedOut() || rn.ctx.Err() != nil) {
		return rn.checkStop()
	}
	return p.reserve(0)
}

func equalsNumber(v jsondoc.Value, f float64) bool {
	n, ok := v.Float64()
	return ok && n == f
}

// number appends f. It uses the text of origin if that has the same value, or else the text in
// run.exactText, and formats f only if there is neither.
//
// A short number such as 100 must not get the digits of 99.99999999999999999999, although both are
// the same float64. The exception is a value that may be a copy of the long number.
func (p *printer) number(f float64, origin jsondoc.Value, hasOrigin, mayBeCopy bool) {
	longText := p.rn.exactText[f]
	if hasOrigin && equalsNumber(origin, f) {
		if _, isInteger := origin.Int64(); isInteger || len(origin.Raw()) <= exactDigitsMax {
			p.out = origin.AppendJSON(p.out)
			return
		}
		longText = string(origin.Raw())
	}
	start := len(p.out)
	p.out = native.AppendNumber(p.out, f)
	if longText != "" && (mayBeCopy || len(p.out)-start > exactDigitsMax) {
		p.out = append(p.out[:start], longText...)
	}
}

// bigIntDigitsMax limits the digits of a BigInt that is printed as a number. Much longer numbers
// overflow a float64.
const bigIntDigitsMax = 300

func (p *printer) bigInt(v lib.TJSValue) error {
	text, ok := p.rn.runtime.toString(v)
	if !ok || len(text) > bigIntDigitsMax {
		return &ResultError{Msg: "a BigInt is too large for a JSON number"}
	}
	p.out = append(p.out, text...)
	return nil
}

func (p *printer) string(v lib.TJSValue) error {
	r := p.rn.runtime
	n := r.tls.Alloc(8)
	defer r.tls.Free(8)
	text := lib.XJS_ToCStringLen2(r.tls, r.ctx, n, v, 0)
	if text == 0 {
		return p.rn.takeException()
	}
	defer lib.XJS_FreeCString(r.tls, r.ctx, text)
	size := int(*(*lib.Tsize_t)(pointerAt(n)))
	if len(p.out)+size > p.rn.limits.ResultBytes {
		p.rn.stopErr = p.rn.limitError(ResultBytes)
		return p.rn.stopErr
	}
	if err := p.reserve(size); err != nil {
		return err
	}
	p.out = jsondoc.AppendString(p.out, unsafe.String((*byte)(pointerAt(text)), size))
	return nil
}

// object appends any JavaScript object, including arrays and functions. It returns false if v has
// no JSON form.
func (p *printer) object(v lib.TJSValue) (bool, error) {
	if p.depth++; p.depth > jsondoc.DepthMax {
		return false, &ResultError{Msg: "nested too deeply, or circular"}
	}
	defer func() { p.depth-- }()
	r := p.rn.runtime
	if o := r.lookupLazy(v); o != nil {
		return true, p.documentObject(v, o)
	}
	switch int(lib.XJS_GetClassID(r.tls, v)) {
	case lib.EJS_CLASS_OBJECT:
		return true, p.fields(v, jsondoc.Value{})
	case lib.EJS_CLASS_ARRAY:
		return true, p.array(v)
	default:
		if p.strict {
			return true, p.strictObject(v)
		}
		return p.stringify(v)
	}
}

// documentObject appends v, which is backed by the object o of a document.
func (p *printer) documentObject(v lib.TJSValue, o *lazyObject) (err error) {
	start, id := len(p.out), o.id
	if o.materialized {
		p.stored = o.value
		err = p.fields(v, o.value)
	} else {
		err = p.lazyObject(o)
	}
	if err != nil || !p.addsIDs || id == "" || p.depth == 1 {
		return err
	}
	if err := p.reserve(2 * (len(p.out) - start)); err != nil {
		return err
	}
	doc, err := jsondoc.Parse(p.out[start:])
	if err == nil {
		doc, err = jsondoc.Set(doc, []string{"@metadata", "@id"}, jsondoc.AppendString(nil, id))
	}
	if err == nil { // Otherwise the script has replaced the metadata with another value.
		p.out = append(p.out[:start], doc.Text()...)
	}
	return nil
}

// lazyObject appends an object that has not been materialized. It has the same fields as in the
// document, and only nested arrays and objects can have changed.
func (p *printer) lazyObject(o *lazyObject) error {
	if err := p.reserve(len(o.value.Raw())); err != nil {
		return err
	}
	if len(o.children) == 0 {
		p.out = o.value.AppendJSON(p.out)
		return nil
	}
	value, children := o.value, o.children
	start, _ := value.Span()
	raw := value.Raw()
	copied := 0
	for i := range value.Len() {
		from, to := value.At(i).Span()
		for _, c := range children {
			if c.start != from {
				continue
			}
			p.out = append(p.out, raw[copied:from-start]...)
			p.stored = value.At(i)
			if _, err := p.value(c.v, jsondoc.Value{}, false); err != nil {
				name, _ := value.Entry(i)
				return inField(err, name.Str())
			}
			copied = to - start
		}
	}
	p.out = append(p.out, raw[copied:]...)
	return nil
}

// field is a property to print.
type field struct {
	name string
	atom lib.TJSAtom
}

// fields appends an object with the enumerable properties of v. origin is the object of the source
// document that v was built from, or the zero Value. It determines the order of the properties, and
// the text of numbers that are unchanged.
func (p *printer) fields(v lib.TJSValue, origin jsondoc.Value) error {
	r := p.rn.runtime
	stored := p.stored
	list, free, err := p.rn.properties(v)
	if err != nil {
		return err
	}
	defer free()
	p.out = append(p.out, '{')
	first := true
	for _, f := range sortByOriginalOrder(list, origin) {
		start := len(p.out)
		if !first {
			p.out = append(p.out, ',')
		}
		p.out = append(jsondoc.AppendString(p.out, f.name), ':')
		original, hasOrigin := origin.Field(f.name)
		item := lib.XJS_GetPropertyInternal(r.tls, r.ctx, v, f.atom, v, 0)
		if isException(item) {
			return p.rn.takeException()
		}
		isStored := hasOrigin
		p.stored = original
		if p.strict && !hasOrigin {
			p.stored, isStored = stored.Field(f.name)
		}
		ok, err := p.value(item, original, hasOrigin)
		printAsNull := p.undefinedAsNull && isUndefined(item)
		r.free(item)
		switch {
		case err != nil:
			return inField(err, f.name)
		case !ok && p.strict && isStored:
			return inField(&valueError{value: "undefined"}, f.name)
		case printAsNull:
			p.out = append(p.out, "null"...)
		case !ok:
			p.out = p.out[:start]
			continue
		}
		first = false
	}
	p.out = append(p.out, '}')
	return nil
}

// properties returns the enumerable string-keyed properties of v. The caller must call free when it
// is done with them.
func (rn *run) properties(v lib.TJSValue) (list []field, free func(), err error) {
	r := rn.runtime
	out := r.tls.Alloc(16)
	defer r.tls.Free(16)
	if lib.XJS_GetOwnPropertyNames(r.tls, r.ctx, out, out+8, v, lib.MJS_GPN_STRING_MASK|lib.MJS_GPN_ENUM_ONLY) < 0 {
		return nil, nil, rn.takeException()
	}
	tab, n := *(*uintptr)(pointerAt(out)), *(*uint32)(pointerAt(out + 8))
	list = make([]field, 0, n)
	for _, e := range unsafe.Slice((*lib.TJSPropertyEnum)(pointerAt(tab)), n) {
		if name, ok := r.atomName(e.Fatom); ok {
			list = append(list, field{name, e.Fatom})
		}
	}
	return list, func() { lib.XJS_FreePropertyEnum(r.tls, r.ctx, tab, n) }, nil
}

// sortByOriginalOrder returns list in the field order of origin, followed by the new fields.
// JavaScript keeps insertion order except that it moves integer keys to the front, so there is work
// to do only if a name in origin begins with a digit. A raw name includes its quotes, so its first
// character is at offset 1.
func sortByOriginalOrder(list []field, origin jsondoc.Value) []field {
	hasNumericNames := false
	for i := range origin.Len() {
		name, _ := origin.Entry(i)
		raw := name.Raw()
		hasNumericNames = hasNumericNames || raw[1] >= '0' && raw[1] <= '9'
	}
	if !hasNumericNames {
		return list
	}
	indexOf := make(map[string]int, len(list))
	for i, f := range list {
		indexOf[f.name] = i
	}
	sorted := make([]field, 0, len(list))
	for name := range origin.Fields() {
		if i, ok := indexOf[name]; ok {
			sorted = append(sorted, list[i])
			delete(indexOf, name)
		}
	}
	for _, f := range list {
		if _, ok := indexOf[f.name]; ok {
			sorted = append(sorted, f)
		}
	}
	return sorted
}

// array appends an array. Elements that have no JSON form are printed as null, unless the printer
// is strict.
func (p *printer) array(v lib.TJSValue) error {
	r := p.rn.runtime
	origin, stored := p.rn.arrays[pointerOf(v)], p.stored
	n, err := p.rn.length(v)
	replacesItems := false
	if err == nil && p.strict {
		replacesItems, err = p.rn.replacesItems(v, n, stored)
	}
	if err != nil {
		return err
	}
	var numbers map[float64]jsondoc.Value
	p.out = append(p.out, '[')
	for i := range n {
		if i > 0 {
			p.out = append(p.out, ',')
		}
		item := lib.XJS_GetPropertyUint32(r.tls, r.ctx, v, i)
		if isException(item) {
			return p.rn.takeException()
		}
		original, hasOrigin := originalElement(origin, int(i), item, &numbers)
		p.stored = jsondoc.Value{}
		if replacesItems {
			p.stored = stored.At(int(i))
		}
		ok, err := p.value(item, original, hasOrigin)
		r.free(item)
		if err == nil && !ok && p.strict && !p.rn.isHole(v, i) {
			err = &valueError{value: "undefined", cure: "give a default with ??, or remove the item with splice or filter"}
		}
		if err != nil {
			return inItem(err, i)
		}
		if !ok {
			p.out = append(p.out, "null"...)
		}
	}
	p.out = append(p.out, ']')
	return nil
}

func (rn *run) length(array lib.TJSValue) (uint32, error) {
	v := rn.runtime.property(array, "length")
	if isException(v) {
		return 0, rn.takeException()
	}
	if tagOf(v) == lib.EJS_TAG_INT {
		return uint32(intOf(v)), nil
	}
	return uint32(floatOf(v)), nil
}

// originalElement returns the element of the array origin from which item came, if item is a number
// and there is such an element. i is the position of item in its own array. The result is the
// element of origin at the same position if it has the same value. Because elements shift when
// others are removed, any other element with the same value qualifies too. *numbers maps each
// number in origin to its element, and is built on first use.
func originalElement(
	origin jsondoc.Value, i int, item lib.TJSValue, numbers *map[float64]jsondoc.Value,
) (original jsondoc.Value, hasOrigin bool) {
	var f float64
	switch tagOf(item) {
	case lib.EJS_TAG_INT:
		f = float64(intOf(item))
	case lib.EJS_TAG_FLOAT64:
		f = floatOf(item)
	default:
		return jsondoc.Value{}, false
	}
	if i < origin.Len() {
		original = origin.At(i)
		if n, ok := original.Float64(); ok && n == f {
			return original, true
		}
	}
	if *numbers == nil {
		*numbers = map[float64]jsondoc.Value{}
		for v := range origin.Items() {
			if n, ok := v.Float64(); ok {
				(*numbers)[n] = v
			}
		}
	}
	original, hasOrigin = (*numbers)[f]
	return original, hasOrigin
}

// stringify appends an object that is neither a plain object nor an array, such as a Date, a Proxy
// or a Map, using JSON.stringify.
func (p *printer) stringify(v lib.TJSValue) (bool, error) {
	r := p.rn.runtime
	text := lib.XJS_JSONStringify(r.tls, r.ctx, v, r.visit, jsUndefined())
	defer r.free(text)
	if isException(text) {
		return false, p.rn.takeException()
	}
	if isUndefined(text) {
		return false, nil
	}
	raw, ok := r.toString(text)
	if !ok {
		p.rn.stopErr = p.rn.limitError(Memory)
		return false, p.rn.stopErr
	}
	doc, err := jsondoc.Parse([]byte(raw)) // Canonicalize the text: the engine escapes some characters differently.
	if err != nil {
		return false, &ResultError{Msg: err.Error()}
	}
	p.out = append(p.out, doc.Text()...)
	return true, nil
}
