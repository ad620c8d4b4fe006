package rql

import (
	"cmp"
	"fmt"
	"strings"
)

// signature describes the argument list of a function that returns a value.
type signature uint8

const (
	noArgs       signature = iota
	optionalStar           // count(*) is the same as count()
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
	pathAndTask  // path, optional ai.task(…)
	valueAndTask // value, optional ai.task(…)
)

// valueFunction is a function that returns a value. name is its canonical spelling.
type valueFunction struct {
	name string
	args signature
}

// functionSet lists the value functions that are allowed in one part of a query.
//
// The other fields provide the hint in the error for an unknown function. otherNames lists
// functions that are also allowed in that part but are parsed elsewhere; they are candidates for
// spelling corrections. foreignHints says what to write in place of functions that users know from
// SQL or from the clients, such as lower or average. defaultHint is used when no other hint
// applies.
type functionSet struct {
	functions    []valueFunction
	otherNames   []string
	foreignHints hintTable
	defaultHint  string
}

var (
	// conditionFunctions are allowed as operands in conditions, orderFunctions in the order by
	// clause, and selectFunctions in the select clause.
	conditionFunctions = functionSet{
		[]valueFunction{
			{"id", optionalAlias},
			{"key", noArgs},
			{"count", optionalStar},
			{"sum", onePath},
			{"avg", onePath},
			{"min", onePath},
			{"max", onePath},
			{"cmpxchg", oneValue},
			{"now", optionalValue},
			{"today", noArgs},
		},
		boolFunctions[:],
		conditionFunctionHints,
		"conditions compare stored field values; compute other values in an index",
	}
	orderFunctions = functionSet{functions: []valueFunction{
		{"id", optionalAlias},
		{"score", noArgs},
		{"random", optionalValue},
		{"custom", pathAndValue},
		{"count", optionalStar},
		{"sum", onePath},
		{"avg", onePath},
		{"min", onePath},
		{"max", onePath},
		{"key", noArgs},
		{"spatial.distance", distanceArgs},
	}, defaultHint: "order by uses stored field values; compute other values in an index"}
	selectFunctions = functionSet{
		[]valueFunction{
			{"id", optionalAlias},
			{"key", noArgs},
			{"count", optionalStar},
			{"sum", onePath},
			{"avg", onePath},
			{"min", onePath},
			{"max", onePath},
			{"counter", counterArgs},
			{"cmpxchg", oneValue},
			{"suggest", suggestArgs},
		},
		[]string{"facet", "timeseries"},
		selectFunctionHints,
		"declare your own functions before from: declare function name(doc) { … }",
	}
	// shapeFunctions build, from values, the shape that a spatial function compares with.
	shapeFunctions = functionSet{functions: []valueFunction{
		{"spatial.circle", circleArgs}, {"spatial.wkt", wktArgs}, {"spatial.point", twoValues},
	}}
	// spatialFieldFunctions name the fields of a document that hold its location, and so take
	// paths.
	spatialFieldFunctions = functionSet{functions: []valueFunction{{"spatial.point", twoPaths}, {"spatial.wkt", onePath}}}
)

// call parses a call of the function named by word. The current token is the opening parenthesis.
// The function must be in set or be declared by the query; a declared function takes precedence. A
// call of cmpxchg, now or today may be followed by a path, as in today().Year.
func (p *parser) call(word token, set *functionSet) Value {
	c := &Call{Pos: word.pos}
	if !p.enter() {
		return c
	}
	defer p.leave()
	f, declared := set.find(word.text), p.findDeclaration(word.text)
	if f == nil && declared == nil {
		p.failUnknownFunction(word, set)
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
		if foldEqual(name, strings.ToLower(s.functions[i].name)) {
			return &s.functions[i]
		}
	}
	return nil
}

// hasNamespace reports whether the set consists of functions whose names begin with word and a dot.
func (s *functionSet) hasNamespace(word string) bool {
	namespace, _, ok := strings.Cut(s.functions[0].name, ".")
	return ok && foldEqual(word, namespace)
}

func (p *parser) failUnknownFunction(word token, set *functionSet) {
	if p.err != nil {
		return
	}
	var names []string
	for _, f := range set.functions {
		names = append(names, f.name)
	}
	names = append(names, set.otherNames...)
	for _, d := range p.declarations {
		names = append(names, d.Name)
	}
	hint := cmp.Or(misplacedFunctionHint(word.text), set.foreignHints.lookup(word.text), didYouMean(word.text, names...), set.defaultHint)
	p.fail(word.pos, fmt.Sprintf("unknown function '%s'", word.text), hint)
}

// misplacedFunctionHint returns a hint that says where the named function is allowed, or "" if
// there is no such function.
func misplacedFunctionHint(name string) string {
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
	args := []Value{p.value(valueOperand, &selectFunctions)}
	for p.accept(tokenComma) {
		args = append(args, p.value(valueOperand, &selectFunctions))
	}
	return args
}

// callArgs parses the arguments that sig describes, up to the closing parenthesis.
func (p *parser) callArgs(sig signature) []Value {
	switch sig {
	case optionalStar:
		p.accept(tokenStar)
	case optionalAlias:
		if p.tok.kind == tokenIdent {
			return []Value{p.path()}
		}
	case optionalValue:
		return p.optionalArg(nil)
	case onePath:
		return []Value{p.path()}
	case oneValue:
		return []Value{p.operand(valueOperand)}
	case twoPaths:
		return p.requiredArg([]Value{p.path()}, fieldOperand)
	case twoValues:
		return p.requiredArg([]Value{p.operand(valueOperand)}, valueOperand)
	case pathAndValue:
		return p.requiredArg([]Value{p.path()}, valueOperand)
	case counterArgs:
		return p.optionalArg([]Value{p.operand(valueOperand)})
	case distanceArgs:
		field := p.spatialField()
		p.comma()
		return p.optionalArg([]Value{field, p.shape()})
	case suggestArgs:
		return p.optionalArg(p.requiredArg([]Value{p.path()}, valueOperand))
	case circleArgs:
		return p.optionalArg(p.requiredArg(p.requiredArg([]Value{p.operand(valueOperand)}, valueOperand), valueOperand))
	case pathAndTask:
		return p.optionalTask(p.path())
	case valueAndTask:
		return p.optionalTask(p.operand(valueOperand))
	case wktArgs:
		return p.optionalArg([]Value{p.operand(valueOperand)})
	}
	return nil
}

// requiredArg parses a comma and an argument, and appends the argument to args. The argument must
// be a path if kind is fieldOperand, and may be any operand otherwise.
func (p *parser) requiredArg(args []Value, kind operandKind) []Value {
	p.comma()
	if kind == fieldOperand {
		return append(args, p.path())
	}
	return append(args, p.operand(valueOperand))
}

// optionalArg parses one more argument, if present, and appends it to args. A comma must precede it
// unless args is empty.
func (p *parser) optionalArg(args []Value) []Value {
	if len(args) == 0 && p.tok.kind != tokenCloseParen || p.accept(tokenComma) {
		return append(args, p.operand(valueOperand))
	}
	return args
}

// members parses the path after a call, such as .name.first.
func (p *parser) members() []Segment {
	var segs []Segment
	for p.accept(tokenDot) {
		pos := p.tok.pos
		s := p.segment()
		p.checkSegment(pos, s)
		p.subscript(&s)
		segs = append(segs, s)
	}
	return segs
}
