package linq

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// A comparer is a StringComparer or a StringComparison. The zero value is the default of the LINQ methods.
type comparer struct{ ignoresCase, isOrdinal bool }

// comparerOf converts a constant of StringComparison, or the boolean ignoreCase.
func comparerOf(v value) comparer {
	return comparer{ignoresCase: v.isTrue() || v.text == "IgnoreCase", isOrdinal: v.num == ordinalComparison}
}

// fold returns the form of v in which the values that c takes for equal are identical.
func (c comparer) fold(v value) value {
	if c.ignoresCase && v.kind == text {
		return textValue(unicode15.ToUpper(v.text))
	}
	return v
}

func (c comparer) equal(a, b value) bool { return equal(c.fold(a), c.fold(b)) }

func (c comparer) compare(a, b value) int {
	a, b = c.fold(a), c.fold(b)
	if c.isOrdinal && a.kind == text && b.kind == text {
		return strings.Compare(a.text, b.text)
	}
	return compareForSort(a, b)
}

// comparerMethods lists the builtins whose last argument may be a StringComparer. Any other use of one
// fails to compile, so that it cannot be ignored.
var comparerMethods = strings.Fields(`Contains Distinct DistinctBy ToHashSet Union UnionBy Intersect IntersectBy Except
	ExceptBy SequenceEqual GroupBy Order OrderDescending HashSet`)

// comparerNode returns the comparer if n is a constant such as StringComparer.Ordinal.
func (c *compiler) comparerNode(n node) (comparer, bool) {
	m, ok := skipCasts(n).(*memberNode)
	if !ok {
		return comparer{}, false
	}
	class, isClass := c.className(m.target)
	v, ok := constants["StringComparison."+m.name]
	return comparerOf(v), ok && isClass && class == "StringComparer"
}

// cutComparer removes a StringComparer from the end of args.
func (c *compiler) cutComparer(args []node) ([]node, comparer) {
	if last := len(args) - 1; last >= 0 {
		if found, ok := c.comparerNode(args[last]); ok {
			return args[:last], found
		}
	}
	return args, comparer{}
}

// comparerCall compiles a call of a method of a StringComparer.
func (c *compiler) comparerCall(n *callNode, name string, with comparer) expr {
	switch name {
	case "Equals":
		return c.builtinCall(n, name, builtin{"vv", func(c call) value { return boolValue(with.equal(c.this(), c.arg(1))) }}, nil)
	case "Compare":
		return c.builtinCall(n, name, builtin{"vv", func(c call) value { return intValue(int64(with.compare(c.this(), c.arg(1)))) }}, nil)
	}
	return c.fail(n.offset(), "the method '"+name+"' is not known", "a StringComparer has Equals and Compare")
}
