package rql

import (
	"cmp"
	"fmt"
	"slices"
)

// signature describes the argument list of a function that returns a value.
type signature uint8

const (
	noArgs    signature = iota
	countArgs           // nothing, *, or an expression with or without distinct
	optionalAlias
	optionalValue
	onePath
	aggregateArg
	percentileArgs
	expressions // as many as valueFunction.argsMin and argsMax allow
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

var (
	// shapeFunctions build, from values, the shape that a spatial function compares with.
	shapeFunctions = functionSet{
		{name: "spatial.circle", args: circleArgs}, {name: "spatial.wkt", args: wktArgs}, {name: "spatial.point", args: twoValues},
	}
	// spatialFieldFunctions name the fields of a document that hold its location, and so take
	// paths.
	spatialFieldFunctions = functionSet{{name: "spatial.point", args: twoPaths}, {name: "spatial.wkt", args: onePath}}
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
	if (f == nil || !f.isAllowed(p.place)) && declared == nil {
		p.failUnknownFunction(word, set)
		return c
	}
	p.openParen()
	if declared != nil {
		c.Name, c.Args = declared.Name, p.declaredArgs()
		c.IsDeclared = true
	} else {
		c.IsDistinct = f.kind == aggregateFunction && p.acceptDistinct(f)
		c.Name, c.Args = f.name, p.callArgs(f.args)
		p.checkArgs(c, f)
	}
	p.closeParen()
	if hasMembers := c.Name == "cmpxchg" || c.Name == "now" || c.Name == "today"; hasMembers && p.tok.kind == tokenDot {
		c.Member = p.members()
	}
	return c
}

func (p *parser) failUnknownFunction(word token, set *functionSet) {
	if p.err != nil {
		return
	}
	var names []string
	for _, f := range *set {
		if f.isAllowed(p.place) {
			names = append(names, f.name)
		}
	}
	var foreignHint, defaultHint string
	if set == &valueFunctions {
		names = append(append(names, boolFunctions[:]...), "facet", "timeseries")
		foreignHint = functionHints.lookup(word.text)
		defaultHint = "declare your own functions before from: declare function name(doc) { … }"
	}
	for _, d := range p.declarations {
		names = append(names, d.Name)
	}
	hint := cmp.Or(misplacedFunctionHint(word.text), foreignHint, didYouMean(word.text, names...), defaultHint)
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
	for _, f := range [...]string{"random", "custom", "spatial.distance"} {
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
	defer p.setPlace(p.setPlace(p.place | inArgument))
	return p.callArgs(expressions)
}

// acceptDistinct consumes the word distinct if an operand follows it. Otherwise it is a field.
func (p *parser) acceptDistinct(f *valueFunction) bool {
	if !p.isWord("distinct") || !p.allowsExpressions() {
		return false
	}
	starts := []tokenKind{tokenIdent, tokenString, tokenOpenParen, tokenNumber, tokenParam}
	if t := p.peek(); !slices.Contains(starts, t.kind) && t.text != "-" {
		return false
	}
	if f.name != "count" {
		p.fail(p.tok.pos, f.name+"() does not support distinct", "only count() does")
	}
	p.next()
	return true
}

func (p *parser) checkArgs(c *Call, f *valueFunction) {
	if f.args == expressions && p.tok.kind == tokenCloseParen && (len(c.Args) < f.argsMin || len(c.Args) > f.argsMax) {
		p.fail(c.Pos, "wrong number of arguments for "+f.name+"()", "write "+f.name+"("+f.example+")")
	}
	if f.isNumeric && len(c.Args) > 0 {
		p.checkNumeric(c.Args[0])
	}
}

// callArgs parses the arguments that sig describes, up to the closing parenthesis.
func (p *parser) callArgs(sig signature) []Value {
	switch sig {
	case countArgs:
		if !p.accept(tokenStar) && p.tok.kind != tokenCloseParen && p.allowsExpressions() {
			return []Value{p.fieldOrExpression()}
		}
	case aggregateArg:
		return []Value{p.fieldOrExpression()}
	case percentileArgs:
		return p.requiredArg([]Value{p.fieldOrExpression()}, valueOperand)
	case expressions:
		return p.expressionList()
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
		if p.subscript(&s); s.Indexed {
			p.fail(pos, "the result of a function has no positions", "")
		}
		segs = append(segs, s)
	}
	return segs
}
