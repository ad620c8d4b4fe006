package linq

import (
	"bytes"
	"strings"
)

// Options configures the compilation of a map or a reduce.
type Options struct {
	// IntegerDivision makes a number of a document an integer if it is written without a fraction.
	// Otherwise all numbers of documents are decimals.
	IntegerDivision bool
	// MarksTypes makes a map write the type marks of package entry. A reduce always writes them.
	MarksTypes bool
}

// Compile is Options.Compile with the default options.
func Compile(text string) (*Map, error) { return Options{}.Compile(text) }

// CompileReduce is Options.CompileReduce with the default options.
func CompileReduce(text string, mapFields []string) (*Reduce, error) {
	return Options{}.CompileReduce(text, mapFields)
}

// needsFractionMark reports whether v is a whole number that must not be read as an integer.
func (o Options) needsFractionMark(v value) bool {
	if !o.MarksTypes || !v.isNumber() || v.typ != doubleType && (v.typ != decimalType || !o.IntegerDivision) {
		return false
	}
	isWhole := v.kind == smallDecimal && v.scale == 0 || v.kind == double && v.float() == float64(int32(v.float()))
	return isWhole && !bytes.ContainsAny(v.json.Raw(), ".eE")
}

// DependsOnIntegerDivision reports whether Options.IntegerDivision can change the results of a definition.
func DependsOnIntegerDivision(maps []string, reduce string) bool {
	for _, text := range maps {
		if m, err := Compile(text); err == nil && m.dividesStored {
			return true
		}
	}
	red, err := CompileReduce(reduce, nil)
	return err == nil && red.dividesStored
}

// staticType returns the type of a numeric expression, or storedInteger if its syntax does not show it.
func staticType(n node) numberType {
	switch n := n.(type) {
	case *literalNode:
		if n.value.isNumber() {
			return n.value.typ
		}
	case *castNode:
		if zero := zeroValue(strings.TrimRight(n.typ, "?")); zero.isNumber() {
			return zero.typ
		}
	case *unaryNode:
		return staticType(n.value)
	case *binaryNode:
		return max(staticType(n.left), staticType(n.right))
	case *lambdaNode:
		return staticType(n.body)
	case *callNode:
		m, isMethod := n.callee.(*memberNode)
		switch {
		case isMethod && m.name == "Count":
			return integerType
		case isMethod && m.name == "Sum" && len(n.args) > 0:
			return staticType(n.args[len(n.args)-1])
		}
	}
	return storedInteger
}
