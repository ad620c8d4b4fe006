package native

import (
	"math"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// A builtin is a method or a global function with up to two arguments. Missing ones are undefined.
type builtin func(m *Machine, this, a, b Value) Value

// findMethod returns a method of strings or arrays that takes no function.
func findMethod(name string, arguments int) builtin {
	switch name + "/" + strconv.Itoa(arguments) {
	case "toLowerCase/0":
		return textMethod(unicode15.ToLower)
	case "toUpperCase/0":
		return textMethod(unicode15.ToUpper)
	case "trim/0":
		return textMethod(strings.TrimSpace)
	case "startsWith/1":
		return func(m *Machine, s, part, _ Value) Value { return newBool(strings.HasPrefix(m.text(s), m.text(part))) }
	case "endsWith/1":
		return func(m *Machine, s, part, _ Value) Value { return newBool(strings.HasSuffix(m.text(s), m.text(part))) }
	case "includes/1":
		return func(m *Machine, in, part, _ Value) Value { return newBool(m.indexOf(in, part) >= 0) }
	case "indexOf/1":
		return func(m *Machine, in, part, _ Value) Value { return newNumber(float64(m.indexOf(in, part))) }
	case "substring/1", "substring/2", "slice/1", "slice/2":
		return (*Machine).substring
	case "split/1":
		return (*Machine).split
	case "join/1":
		return (*Machine).join
	}
	panic(unsupported{})
}

func findGlobal(name string, arguments int) builtin {
	switch name + "/" + strconv.Itoa(arguments) {
	case "Math.abs/1":
		return numberFunction(math.Abs)
	case "Math.floor/1":
		return numberFunction(math.Floor)
	case "Math.ceil/1":
		return numberFunction(math.Ceil)
	case "Math.trunc/1":
		return numberFunction(math.Trunc)
	case "Math.sqrt/1":
		return numberFunction(math.Sqrt)
	case "Math.round/1":
		return numberFunction(roundHalfUp)
	case "Math.min/2":
		return func(_ *Machine, _, a, b Value) Value { return newNumber(min(a.toNumber(), b.toNumber())) }
	case "Math.max/2":
		return func(_ *Machine, _, a, b Value) Value { return newNumber(max(a.toNumber(), b.toNumber())) }
	case "Array.isArray/1":
		return func(_ *Machine, _, v, _ Value) Value { return newBool(v.Kind == Array) }
	case "id/1":
		return func(_ *Machine, _, document, _ Value) Value {
			require(document.source != 0 && document.ref != 0)
			return Value{Kind: String, ref: document.ref - 1}
		}
	}
	panic(unsupported{})
}

func numberFunction(fn func(float64) float64) builtin {
	return func(_ *Machine, _, v, _ Value) Value { return newNumber(fn(v.toNumber())) }
}

func roundHalfUp(x float64) float64 {
	rounded := math.Floor(x)
	if x-rounded >= 0.5 {
		rounded++
	}
	return math.Copysign(rounded, x)
}

func textMethod(fn func(string) string) builtin {
	return func(m *Machine, this, _, _ Value) Value {
		s := m.ascii(this)
		m.use(len(s))
		return m.newString(fn(s))
	}
}

func (m *Machine) indexOf(in, part Value) int {
	if in.Kind == String {
		return strings.Index(m.ascii(in), m.text(part))
	}
	require(!math.IsNaN(part.number)) // includes finds it, but indexOf does not.
	for i := range m.Len(in) {
		if m.step(1); m.isSame(m.At(in, i), part) {
			return i
		}
	}
	return -1
}

// substring supports the arguments for which substring and slice agree.
func (m *Machine) substring(this, start, end Value) Value {
	s := m.ascii(this)
	from, to := min(start.toNumber(), float64(len(s))), float64(len(s))
	if end.Kind != Undefined {
		to = min(to, end.toNumber())
	}
	require(0 <= from && from <= to)
	return m.newString(s[int(from):int(to)])
}

func (m *Machine) split(this, separator, _ Value) Value {
	require(m.text(separator) != "")
	parts := m.NewArray()
	for part := range strings.SplitSeq(m.text(this), m.text(separator)) {
		m.Push(parts, m.newString(part))
	}
	return parts
}

func (m *Machine) join(array, separator, _ Value) Value {
	var parts []string
	between := m.text(separator)
	for i := range m.Len(array) {
		part := ""
		if item := m.At(array, i); !item.isNullish() {
			part = m.toString(item)
		}
		m.use(stringBytes + len(part) + len(between))
		parts = append(parts, part)
	}
	return m.newString(strings.Join(parts, between))
}

// An iteration is an array method that takes a function. initial is the second argument of reduce.
type iteration func(m *Machine, array Value, f *function, initial Value) Value

// findIteration returns nil if the method takes no function.
func findIteration(name string) iteration {
	switch name {
	case "map", "filter", "forEach":
		return func(m *Machine, array Value, f *function, _ Value) Value { return m.collect(name, array, f) }
	case "some", "every":
		decisive := name == "some"
		return func(m *Machine, array Value, f *function, _ Value) Value {
			_, found := m.find(array, f, decisive)
			return newBool(found == decisive)
		}
	case "find":
		return func(m *Machine, array Value, f *function, _ Value) Value {
			item, _ := m.find(array, f, true)
			return item
		}
	case "reduce":
		return (*Machine).reduce
	}
	return nil
}

func (m *Machine) collect(method string, array Value, f *function) (results Value) {
	if method != "forEach" {
		results = m.NewArray()
	}
	for i := range m.Len(array) {
		item := m.At(array, i)
		switch result := f.call(m, []Value{item, newNumber(float64(i)), array}); {
		case method == "map":
			m.Push(results, result)
		case method == "filter" && m.isTruthy(result):
			m.Push(results, item)
		}
	}
	return results
}

// find returns the first item for which f has the wanted truth value.
func (m *Machine) find(array Value, f *function, wanted bool) (_ Value, found bool) {
	for i := range m.Len(array) {
		if item := m.At(array, i); m.isTruthy(f.call(m, []Value{item, newNumber(float64(i)), array})) == wanted {
			return item, true
		}
	}
	return Value{}, false
}

func (m *Machine) reduce(array Value, f *function, total Value) Value {
	for i := range m.Len(array) {
		if item := m.At(array, i); total.Kind == uninitialized {
			total = item
		} else {
			total = f.call(m, []Value{total, item, newNumber(float64(i)), array})
		}
	}
	require(total.Kind != uninitialized)
	return total
}
