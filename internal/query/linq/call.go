package linq

import (
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/spelling"
	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// builtin is a function or method that definitions can call.
type builtin struct {
	// signature has one letter per parameter, not counting a method's receiver: v for a value, f
	// for a lambda, and * for any number of values. Uppercase letters mark optional parameters.
	signature string
	// impl implements the function. It gets the values, starting with a method's receiver, and the
	// lambdas, each in order. It is nil for the ordering methods, which sort.go compiles.
	impl func(c call) value
}

// call is one invocation of a builtin.
type call struct {
	*run
	// off is the byte offset of the call in the definition, for errors.
	off      int
	args     []value // valid only until the call returns
	lambdas  []lambda
	comparer comparer
	culture  *dotnet.Culture // for formatting; nil means the invariant culture
}

// this returns args[0]: the receiver of a method, or the first argument of a function.
func (c call) this() value { return c.args[0] }

// arg returns args[i], or a missing value if that argument was omitted. A method's receiver has
// index 0, so its first argument is arg(1).
func (c call) arg(i int) value {
	if i < len(c.args) {
		return c.args[i]
	}
	return value{}
}

// lambda is a compiled lambda expression. Its parameters are slots in run.vars, so calling it only
// assigns those slots and evaluates the body.
type lambda struct {
	slots []int
	body  eval
}

// call1 calls f with one argument.
func (f lambda) call1(r *run, v value) value {
	r.vars[f.slots[0]] = v
	return f.body(r)
}

// call2 calls f with two arguments, or only with the first if it has one parameter.
func (f lambda) call2(r *run, a, b value) value {
	r.vars[f.slots[0]] = a
	if len(f.slots) > 1 {
		r.vars[f.slots[1]] = b
	}
	return f.body(r)
}

// reduceFunctions lists the functions that a reduce may use, because they need no document.
var reduceFunctions = []string{"Recurse", "AsJson", "AsDateOnly", "AsTimeOnly", "TryConvert"}

// call compiles a call of a global function, a static function or a method. For TryConvert<T> and
// Value<T>, it adds the conversion to the type argument.
func (c *compiler) call(n *callNode) expr {
	switch callee := n.callee.(type) {
	case *nameNode:
		f, ok := functions[callee.name]
		if !ok {
			return c.fail(n.offset(), "the function '"+callee.name+"' is not known", suggestName(callee.name, functions))
		}
		if c.inReduce && !slices.Contains(reduceFunctions, callee.name) {
			return c.fail(n.offset(), callee.name+" cannot be used in a reduce", "use it in the map: a reduce has no access to documents")
		}
		c.dynamic = c.dynamic || callee.name == "CreateField"
		e := c.builtinCall(n, callee.name, f, nil)
		if callee.name == "TryConvert" {
			return c.tryConvert(n, e)
		}
		return e
	case *memberNode:
		if class, ok := c.className(callee.target); ok {
			return c.staticCall(n, class, callee.name)
		}
		if with, ok := c.comparerNode(callee.target); ok {
			return c.comparerCall(n, callee.name, with)
		}
		f, ok := methods[callee.name]
		if !ok {
			return c.fail(n.offset(), "the method '"+callee.name+"' is not known", suggestName(callee.name, methods))
		}
		if _, ok := lookupConversion(n.typ); ok && len(n.args) == 0 && (callee.name == "OfType" || callee.name == "Cast") {
			item := &nameNode{n.pos, "(item)"}
			method, body := "Select", node(&castNode{n.pos, n.typ, item})
			if callee.name == "OfType" {
				method, body = "Where", &typeTestNode{n.pos, n.typ, item}
			}
			return c.expr(methodNode(n.pos, callee.target, method, &lambdaNode{n.pos, []string{item.name}, body}))
		}
		if f.impl == nil {
			return c.orderingCall(n, callee)
		}
		e := c.builtinCall(n, callee.name, f, callee.target)
		if _, ok := lookupConversion(n.typ); ok && callee.name == "Value" {
			return c.convert(n.offset(), n.typ, e)
		}
		return e
	}
	return c.fail(n.offset(), "this expression is not callable", "")
}

// className returns the class name that n denotes. Any name that is not a variable is taken to be a
// class. className returns false for all other expressions.
func (c *compiler) className(n node) (string, bool) {
	name, ok := n.(*nameNode)
	if !ok {
		return "", false
	}
	_, bound := c.lookup(name.name)
	return name.name, !bound
}

// isEnumerable reports whether a class has the list methods as static functions, as in
// Enumerable.Sum(x) for x.Sum(). The name DynamicEnumerable occurs in the definitions that client
// libraries generate.
func isEnumerable(class string) bool {
	return class == "Enumerable" || class == "DynamicEnumerable" || class == "Queryable" || class == "MemoryExtensions"
}

// staticCall compiles Class.Name(…).
func (c *compiler) staticCall(n *callNode, class, name string) expr {
	qualified := keywordForType(class) + "." + name
	switch {
	case qualified == "Tuple.Create", qualified == "ValueTuple.Create":
		return c.expr(tupleNode(n.pos, n.args))
	case class == "Convert" && zeroValue(strings.TrimPrefix(name, "To")).isNumber():
		n = withCultureNames(n)
	case class == "Regex":
		c.checkPattern(n)
	}
	// Compile the static form of an extension method as a method call on its first argument.
	if _, ok := staticFunctions[qualified]; !ok && isEnumerable(class) && len(n.args) > 0 {
		return c.call(&callNode{n.pos, &memberNode{n.pos, n.args[0], name}, n.typ, n.args[1:]})
	}
	if c.inReduce && class == "NoTracking" {
		return c.fail(n.offset(), "documents cannot be loaded in a reduce", "load them in the map")
	}
	if f, ok := staticFunctions[qualified]; ok {
		return c.builtinCall(n, qualified, f, nil)
	}
	if _, ok := lookupConversion(class); ok && name == "Parse" {
		return c.staticParseCall(n, class)
	}
	return c.fail(n.offset(), "'"+qualified+"' is not known", "only built-in functions can be called: "+suggestClass(class))
}

// suggestClass returns a hint that lists the supported functions of class.
func suggestClass(class string) string {
	var found []string
	for name := range staticFunctions {
		if strings.HasPrefix(name, class+".") {
			found = append(found, name)
		}
	}
	if len(found) == 0 {
		return "classes in additional sources are not supported, because they need .NET"
	}
	slices.Sort(found)
	return strings.Join(found, ", ")
}

// builtinCall compiles a call of f. target is the receiver, or nil for a function.
func (c *compiler) builtinCall(n *callNode, name string, f builtin, target node) expr {
	var evals []eval
	if target != nil {
		evals = append(evals, c.expr(target).eval)
	}
	var lambdas []lambda
	signature := f.signature
	args, options := c.cutOptions(name, c.positionalArgs(name, n.args))
	for _, a := range args {
		for len(signature) > 1 && (signature[0] == 'V' && isLambda(a) || signature[0] == 'F' && !isLambda(a)) &&
			strings.ContainsAny(signature[1:], "vVfF") {
			// The argument is of the other kind (value or lambda), so this optional parameter was
			// omitted.
			signature = signature[1:]
		}
		if signature == "" {
			return c.fail(a.offset(), name+" has too many arguments", "")
		}
		switch signature[0] {
		case 'f', 'F':
			lambdas = append(lambdas, c.lambda(a))
		default:
			evals = append(evals, c.expr(a).eval)
		}
		if signature[0] != '*' {
			signature = signature[1:]
		}
	}
	if strings.ContainsAny(signature, "vf") {
		return c.fail(n.offset(), name+" needs more arguments", "")
	}
	off, impl := n.offset(), f.impl
	return expr{eval: func(r *run) value {
		base := len(r.stack)
		for _, e := range evals {
			v := e(r)
			r.stack = append(r.stack, v)
		}
		v := value{}
		if r.err == nil { // after an error, let the enclosing loops finish without more work
			v = impl(call{run: r, off: off, args: r.stack[base:], lambdas: lambdas, comparer: options.comparer, culture: options.culture})
		}
		r.stack = r.stack[:base]
		return v
	}}
}

// cutOptions removes a comparer or a culture from args, if the named builtin takes one.
func (c *compiler) cutOptions(name string, args []node) (_ []node, options call) {
	switch {
	case len(args) == 0:
	case name == "ToString":
		args, options.culture = c.cutCulture(args, len(args)-1)
	case name == "string.Format":
		args, options.culture = c.cutCulture(args, 0)
	case slices.Contains(comparerMethods, strings.TrimPrefix(name, "new ")):
		args, options.comparer = c.cutComparer(args)
	}
	return args, options
}

// cutCulture removes argument i if it is a culture with a literal name.
func (c *compiler) cutCulture(args []node, i int) ([]node, *dotnet.Culture) {
	name, ok := withCultureNames(&callNode{args: args}).args[i].(*literalNode)
	if !ok || node(name) == args[i] {
		return args, nil
	}
	culture, err := dotnet.FindCulture(name.value.text)
	if err != nil {
		c.fail(name.offset(), err.Error(), "")
	}
	return slices.Concat(args[:i], args[i+1:]), culture
}

// skipCasts returns the operand of any casts in n. The caller expects a lambda, a list or an object,
// which no cast changes.
func skipCasts(n node) node {
	if cast, ok := n.(*castNode); ok {
		return skipCasts(cast.value)
	}
	return n
}

func isLambda(n node) bool {
	_, ok := skipCasts(n).(*lambdaNode)
	return ok
}

// lambda compiles n, which must be a lambda or a method group.
func (c *compiler) lambda(n node) lambda {
	n = skipCasts(n)
	if m, ok := n.(*memberNode); ok { // the method group int.Parse means x => int.Parse(x)
		if _, ok := c.className(m.target); ok {
			item := &nameNode{m.pos, "(item)"}
			n = &lambdaNode{m.pos, []string{item.name}, &callNode{m.pos, m, "", []node{item}}}
		}
	}
	l, ok := n.(*lambdaNode)
	if !ok {
		c.fail(n.offset(), "expected a function", "functions are written x => …")
		return lambda{}
	}
	if len(l.params) == 0 || len(l.params) > 2 {
		c.fail(n.offset(), "functions take one or two parameters", "")
		return lambda{}
	}
	scopeLen := len(c.scope)
	f := lambda{}
	for _, p := range l.params {
		f.slots = append(f.slots, c.declare(p))
	}
	f.body = c.expr(l.body).eval
	c.scope = c.scope[:scopeLen]
	return f
}

// positionalArgs converts named arguments to positional ones. CreateField is the only function that
// accepts named arguments.
func (c *compiler) positionalArgs(name string, args []node) []node {
	if name != "CreateField" {
		return args
	}
	positions := map[string]int{
		"name": 0, "value": 1, "options": 2, "stored": 2, "storage": 2, "analyzed": 3,
		"indexing": 3, "termVector": 4,
	}
	sorted := make([]node, 0, len(args))
	for _, a := range args {
		f, ok := a.(*fieldNode)
		if !ok {
			sorted = append(sorted, a)
			continue
		}
		position, ok := positions[f.name]
		if !ok {
			return args // compiling the argument reports the unknown name
		}
		for len(sorted) <= position {
			sorted = append(sorted, &literalNode{pos: f.pos})
		}
		sorted[position] = f.value
	}
	return sorted
}

// suggestName returns a hint with the known name that is most similar to name. The two may differ
// in at most half the length of name, and in at most 7 characters.
func suggestName(name string, known map[string]builtin) string {
	best := spelling.Nearest(name, min(len(name)/2, 7), slices.Sorted(maps.Keys(known))...)
	if best == "" {
		return "functions in additional sources are not supported, because they need .NET"
	}
	return "did you mean " + best + "?"
}
