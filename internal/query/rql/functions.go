package rql

import (
	"math"
	"strings"
)

// places is a set of parts of a query.
type places uint8

const (
	inSimple places = 1 << iota // a part without expressions, such as a facet or the condition of a subscription
	inCondition
	inOrder
	inSelect
	inArgument // of a declared function; in addition to one of the others

	inExpression = inCondition | inOrder | inSelect
)

// setPlace sets p.place, and returns its previous value.
func (p *parser) setPlace(place places) (previous places) {
	previous, p.place = p.place, place
	return previous
}

func (p *parser) allowsExpressions() bool { return p.place&inExpression != 0 }

type functionKind uint8

const (
	otherFunction  functionKind = iota
	scalarFunction              // computes a value from its arguments or from the row
	aggregateFunction
)

// valueFunction is a function that returns a value.
type valueFunction struct {
	name string // in its canonical spelling
	kind functionKind
	args signature
	only places // where it is allowed; 0 means everywhere

	isNumeric bool // the first argument must be a number

	// These fields are for the signature expressions.
	argsMin, argsMax int
	example          string // of the arguments
}

func (f *valueFunction) isAllowed(place places) bool { return f.only == 0 || f.only&place != 0 }

func scalar(name string, argsMin, argsMax int, example string) valueFunction {
	return valueFunction{
		name: name, kind: scalarFunction, args: expressions, only: inExpression,
		argsMin: argsMin, argsMax: argsMax, example: example,
	}
}

func numeric(name string, argsMax int, example string) valueFunction {
	f := scalar(name, 1, argsMax, example)
	f.isNumeric = true
	return f
}

type functionSet []valueFunction

// valueFunctions lists all functions, apart from those for the arguments of spatial and vector conditions.
var valueFunctions = functionSet{
	{name: "id", args: optionalAlias},
	{name: "key", args: noArgs},
	{name: "cmpxchg", args: oneValue},
	{name: "now", args: optionalValue},
	{name: "today", args: noArgs},
	{name: "random", args: optionalValue, only: inOrder},
	{name: "custom", args: pathAndValue, only: inOrder},
	{name: "spatial.distance", args: distanceArgs, only: inOrder},
	{name: "counter", args: counterArgs, only: inSelect | inArgument},
	{name: "suggest", args: suggestArgs, only: inSelect | inArgument},

	{name: "count", kind: aggregateFunction, args: countArgs},
	{name: "sum", kind: aggregateFunction, args: aggregateArg, isNumeric: true},
	{name: "avg", kind: aggregateFunction, args: aggregateArg, isNumeric: true},
	{name: "min", kind: aggregateFunction, args: aggregateArg},
	{name: "max", kind: aggregateFunction, args: aggregateArg},
	{name: "median", kind: aggregateFunction, args: aggregateArg, only: inExpression, isNumeric: true},
	{name: "percentile", kind: aggregateFunction, args: percentileArgs, only: inExpression, isNumeric: true},

	numeric("abs", 1, "Balance"),
	numeric("floor", 1, "Price"),
	numeric("ceil", 1, "Price"),
	numeric("round", 2, "Price, 2"),
	scalar("score", 0, 0, ""),
	scalar("coalesce", 1, math.MaxInt, "Discount, 0"),
	scalar("lower", 1, 1, "Name"),
	scalar("upper", 1, 1, "Name"),
	scalar("concat", 1, math.MaxInt, "FirstName, ' ', LastName"),
	scalar("length", 1, 1, "Lines"),
	scalar("date_trunc", 2, 3, "'month', OrderedAt, 'Europe/Berlin'"),
	scalar("date_part", 2, 3, "'year', OrderedAt, 'Europe/Berlin'"),
	scalar("date_diff", 3, 3, "'day', OrderedAt, ShippedAt"),
}

func (s functionSet) find(name string) *valueFunction {
	for i := range s {
		if len(name) == len(s[i].name) && strings.EqualFold(name, s[i].name) {
			return &s[i]
		}
	}
	return nil
}

// hasNamespace reports whether the set consists of functions whose names begin with word and a dot.
func (s functionSet) hasNamespace(word string) bool {
	namespace, _, ok := strings.Cut(s[0].name, ".")
	return ok && foldEqual(word, namespace)
}

func (c *Call) kind() functionKind {
	if c.precedence() != notOperator {
		return scalarFunction
	}
	if f := valueFunctions.find(c.Name); f != nil && !c.IsDeclared {
		return f.kind
	}
	return otherFunction
}

// IsComputed reports whether v is an operator, a Case or a scalar function such as lower().
func IsComputed(v SelectExpr) bool {
	switch v := v.(type) {
	case *Case:
		return true
	case *Call:
		return v.kind() == scalarFunction
	}
	return false
}

// IsAggregate reports whether v calls a built-in aggregate function.
func IsAggregate(v SelectExpr) bool {
	c, ok := v.(*Call)
	return ok && c.kind() == aggregateFunction
}

// IsCall reports whether v calls the built-in function with the given name.
func IsCall(v SelectExpr, name string) bool {
	c, ok := v.(*Call)
	return ok && c.Name == name && !c.IsDeclared
}

// AddsDuration reports whether c adds a DurationLit to its first argument, or subtracts one.
func (c *Call) AddsDuration() (ok bool) {
	if len(c.Args) == 2 {
		_, ok = c.Args[1].(*DurationLit)
	}
	return ok
}

func (c *Call) returnsTime() bool {
	return c.AddsDuration() || IsCall(c, "date_trunc") || c.Member == nil && (IsCall(c, "now") || IsCall(c, "today"))
}
