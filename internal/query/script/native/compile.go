package native

import (
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/query/javascript"
)

// A Program is a compiled function.
type Program struct {
	main          *function
	slots, tokens int
	class         Class
	globals       []string
	paths         [][]string
}

// Class describes how much of the language a program uses. The time of the first two classes is linear in the
// size of their input.
type Class uint8

// The classes of programs.
const (
	Selection Class = iota // paths, constants, one object, and map with an arrow function that has no block
	Summation              // also reduce and +
	General
)

// Class returns the class of p.
func (p *Program) Class() Class { return p.class }

// Globals returns the global names that p assumes to have their usual meaning.
func (p *Program) Globals() []string { return p.globals }

// SizeBytes estimates the memory of p, which may be nil.
func (p *Program) SizeBytes() int {
	if p == nil {
		return 0
	}
	return p.tokens * bytesPerToken
}

// CompileBody compiles the body of a function whose parameter is named args. It returns nil if that is not possible.
func CompileBody(source string) *Program {
	return new(compiler).compileBody(source)
}

func (c *compiler) compileBody(source string) *Program {
	c.hasThis = true
	return c.compile("(args) => {" + source + "\n}")
}

// CompileFunction compiles a function expression that uses neither `this` nor `arguments`, or returns nil.
func CompileFunction(source string) *Program { return new(compiler).compile(source) }

func (c *compiler) compile(source string) *Program {
	if len(source) > sourceBytesMax || !utf8.ValidString(source) {
		return nil
	}
	// The scanner does not know these comments and line breaks.
	source = strings.ReplaceAll(source, "\r\n", "\n")
	if strings.ContainsAny(source, "\r\u2028\u2029") || strings.Contains(source, "<!--") || strings.Contains(source, "-->") {
		return nil
	}
	c.tokens = javascript.Tokens(source)
	p := &Program{tokens: len(c.tokens)}
	if !try(func() {
		p.main = c.functionExpression()
		require(len(c.tokens) == 0)
		for _, resolve := range c.unresolved {
			resolve()
		}
	}) {
		return nil
	}
	p.slots, p.class, p.globals = c.slots, c.class, c.globals
	return p
}

// A compiler parses by recursive descent, and builds the closures in the same pass.
type compiler struct {
	tokens     []javascript.Token // that remain
	scope      *scope
	slots      int
	unresolved []func() // Names are resolved last, because declarations are hoisted.
	hasThis    bool
	depth      int // of functions
	objects    int // literals so far
	class      Class
	globals    []string

	patchState
}

func (c *compiler) peekAt(i int) javascript.Token {
	if i >= len(c.tokens) {
		return javascript.Token{}
	}
	return c.tokens[i]
}

func (c *compiler) peek() javascript.Token { return c.peekAt(0) }

func (c *compiler) next() javascript.Token {
	t := c.peek()
	require(t.Kind != javascript.End && !t.Invalid)
	c.tokens = c.tokens[1:]
	return t
}

func (c *compiler) accept(text string) bool {
	ok := c.peek().Text == text
	if ok {
		c.next()
	}
	return ok
}

func (c *compiler) expect(text string) { require(c.accept(text)) }

func (c *compiler) name() string {
	t := c.next()
	require(t.Kind == javascript.Name && !strings.ContainsAny(t.Text, `\#`))
	return t.Text
}

// list calls item for each element of a list with commas, and consumes its closing bracket.
func (c *compiler) list(closing string, item func()) {
	for !c.accept(closing) {
		item()
		require(c.accept(",") || c.peek().Is(closing))
	}
}

func (c *compiler) uses(class Class) { c.class = max(c.class, class) }

// A function is a compiled function. It is not a value.
type function struct {
	params    []int
	scope     *scope
	body      statement
	stateSlot int // is true while the function runs
}

func (f *function) call(m *Machine, arguments []Value) (result Value) {
	m.step(1)
	require(m.slots[f.stateSlot].Kind == Undefined)
	m.slots[f.stateSlot].Kind = Bool
	f.scope.enter(m)
	for i, slot := range f.params[:min(len(f.params), len(arguments))] {
		m.slots[slot] = arguments[i]
	}
	if f.body(m) == returns {
		result = m.returned
	}
	m.slots[f.stateSlot].Kind = Undefined
	return result
}

// startsFunction reports whether a function expression follows.
func (c *compiler) startsFunction() bool {
	i := 0
	if c.peek().Is("(") {
		for i = 1; c.peekAt(i).Kind == javascript.Name || c.peekAt(i).Is(","); {
			i++
		}
	}
	return c.peek().Text == "function" || c.peekAt(i+1).Is("=>")
}

func (c *compiler) functionExpression() *function { return c.function(!c.accept("function")) }

// function parses the parameters and the body.
func (c *compiler) function(isArrow bool) *function {
	f := &function{scope: c.openScope(), stateSlot: c.newSlot()}
	f.scope.isFunction = true
	hadThis := c.hasThis
	c.hasThis = hadThis && isArrow
	if c.depth++; c.depth > 2 {
		c.uses(General)
	}
	addParam := func() { f.params = append(f.params, c.declare("var", c.name()).slot) }
	if c.accept("(") {
		c.list(")", addParam)
	} else {
		require(isArrow)
		addParam()
	}
	require(c.accept("=>") == isArrow)
	if c.accept("{") {
		if c.depth > 1 {
			c.uses(General)
		}
		f.body = c.statements()
	} else {
		f.body = newReturn(c.expression())
	}
	c.closeScope()
	c.hasThis = hadThis
	c.depth--
	return f
}
