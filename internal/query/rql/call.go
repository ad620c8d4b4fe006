package rql

import (
	"cmp"
	"fmt"
)

// signature describes the argument list of a function that returns a value.
type argShape uint8

const (
	noArgs argShape = iota
	optionalAlias
	optionalValue
	onePath
	oneValue
	twoPaths
	twoValues
	pathAndValue
	counterArgs  // 'name', or alias and 'name'
	distanceArgs // spatial field, shape, optional rounding
	suggestArgs  // field, terms, optional options
	circleArgs   // radius, latitude, longitude, optional unit
	wktArgs      // text, optional unit
)

// valueFunction is a function that returns a value. name is its canonical spelling.
type valueFunction struct {
	name string
	args argShape
}

// functionSet lists the value functions that are allowed in one part of a query.
//
// The other fields serve error hints. otherNames lists functions that are also allowed there but
// are parsed elsewhere; they are candidates for spelling corrections. foreignHints covers functions
// of other languages. defaultHint is used when no name is similar.
type functionSet struct {
	functions []valueFunction
	others    []string
	abroad    phrasebook
	otherwise string
}

var (
	conditionFunctions = functionSet{
		[]valueFunction{{"id", optionalAlias}, {"key", noArgs}, {"count", noArgs}, {"sum", onePath}, {"cmpxchg", oneValue}, {"now", noArgs}, {"today", noArgs}},
		boolFunctions[:],
		asCondition,
		"conditions compare stored field values; compute other values in an index",
	}
	orderFunctions = functionSet{functions: []valueFunction{
		{"id", optionalAlias},
		{"score", noArgs},
		{"random", optionalValue},
		{"custom", pathAndValue},
		{"count", noArgs},
		{"sum", onePath},
		{"key", noArgs},
		{"spatial.distance", distanceArgs},
	}, otherwise: "order by uses stored field values; compute other values in an index"}
	selectFunctions = functionSet{
		[]valueFunction{
			{"id", optionalAlias},
			{"key", noArgs},
			{"count", noArgs},
			{"sum", onePath},
			{"counter", counterArgs},
			{"cmpxchg", oneValue},
			{"suggest", suggestArgs},
		},
		[]string{"facet", "timeseries"},
		asColumn,
		"declare your own functions before from: declare function name(doc) { … }",
	}
	shapeFunctions = functionSet{functions: []valueFunction{
		{"spatial.circle", circleArgs}, {"spatial.wkt", wktArgs}, {"spatial.point", twoValues},
	}}
	spatialFieldFunctions = functionSet{functions: []valueFunction{{"spatial.point", twoPaths}, {"spatial.wkt", onePath}}}
)

// call parses a call of the function named by word. The current token is the opening parenthesis.
func (p *parser) call(word token, set *functionSet) Value {
	c := &Call{Pos: word.pos}
	if !p.enter() {
		return c
	}
	defer p.leave()
	f, declared := set.find(word.text), p.isDeclared(word.text)
	if f == nil && declared == nil {
		p.unknownFunction(word, set)
		return c
	}
	p.openParen()
	if declared != nil {
		c.Name, c.Args = declared.Name, p.declaredArgs()
	} else {
		c.Name, c.Args = f.name, p.callArgs(f.args)
	}
	p.closeParen()
	if hasMembers := c.Name == "cmpxchg" || c.Name == "now" || c.Name == "today"; hasMembers && p.tok.kind == tokenDot {
		c.Member = p.members()
	}
	return c
}

func (s *functionSet) find(name string) *valueFunction {
	for i := range s.functions {
		if foldEqual(name, s.functions[i].name) {
			return &s.functions[i]
		}
	}
	return nil
}

func (p *parser) unknownFunction(word token, set *functionSet) {
	if p.err != nil {
		return
	}
	var names []string
	for _, f := range set.functions {
		names = append(names, f.name)
	}
	names = append(names, set.others...)
	for _, d := range p.declared {
		names = append(names, d.Name)
	}
	hint := cmp.Or(elsewhere(word.text), set.abroad.translate(word.text), didYouMean(word.text, names...), set.otherwise)
	p.fail(word.pos, fmt.Sprintf("unknown function '%s'", word.text), hint)
}

// misplacedFunctionHint returns a hint that says where the named function is allowed, or "" if
// there is no such function.
func elsewhere(name string) string {
	for _, f := range boolFunctions {
		if foldEqual(name, f) {
			return f + "(…) is a condition, not a value; use it on its own in the where clause"
		}
	}
	for _, f := range [...]string{"getmetadata", "lastmodified", "load", "counterraw", "loadpath"} {
		if foldEqual(name, f) {
			return "inside a select this is JavaScript: select { … } or a declared function"
		}
	}
	for _, f := range [...]string{"score", "random", "custom", "spatial.distance"} {
		if foldEqual(name, f) {
			return "use this function in order by"
		}
	}
	for _, f := range [...]string{"facet", "suggest", "timeseries", "counter"} {
		if foldEqual(name, f) {
			return "use this function in select"
		}
	}
	return ""
}

// declaredArgs parses the arguments of a declared function: aliases, paths, literals, parameters
// and other calls.
func (p *parser) declaredArgs() []Value {
	if p.tok.kind == tokenCloseParen {
		return nil
	}
	args := []Value{p.value(valuePlace, &selectFunctions)}
	for p.accept(tokenComma) {
		args = append(args, p.value(valuePlace, &selectFunctions))
	}
	return args
}

// callArgs parses the arguments that sig describes, up to the closing parenthesis.
func (p *parser) callArgs(shape argShape) []Value {
	switch shape {
	case optionalAlias:
		if p.tok.kind == tokenIdent {
			return []Value{p.path()}
		}
	case optionalValue:
		return p.more(nil)
	case onePath:
		return []Value{p.path()}
	case oneValue:
		return []Value{p.operand(valuePlace)}
	case twoPaths:
		return p.then([]Value{p.path()}, fieldPlace)
	case twoValues:
		return p.then([]Value{p.operand(valuePlace)}, valuePlace)
	case pathAndValue:
		return p.then([]Value{p.path()}, valuePlace)
	case counterArgs:
		return p.more([]Value{p.operand(valuePlace)})
	case distanceArgs:
		field := p.spatialField()
		p.comma()
		return p.more([]Value{field, p.shape()})
	case suggestArgs:
		return p.more(p.then([]Value{p.path()}, valuePlace))
	case circleArgs:
		return p.more(p.then(p.then([]Value{p.operand(valuePlace)}, valuePlace), valuePlace))
	case wktArgs:
		return p.more([]Value{p.operand(valuePlace)})
	}
	return nil
}

// requiredArg parses a comma and an argument, and appends the argument to args.
func (p *parser) then(args []Value, in place) []Value {
	p.comma()
	if in == fieldPlace {
		return append(args, p.path())
	}
	return append(args, p.operand(valuePlace))
}

// optionalArg parses one more argument, if present, and appends it to args. A comma must precede it
// unless args is empty.
func (p *parser) more(args []Value) []Value {
	if len(args) == 0 && p.tok.kind != tokenCloseParen || p.accept(tokenComma) {
		return append(args, p.operand(valuePlace))
	}
	return args
}

// members parses the path after a call, such as .name.first.
func (p *parser) members() []Segment {
	var segs []Segment
	for p.accept(tokenDot) {
		at := p.tok.pos
		s := p.segment()
		p.checkSegment(at, s)
		p.subscript(&s)
		segs = append(segs, s)
	}
	return segs
}
