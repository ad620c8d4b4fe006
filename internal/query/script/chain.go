package script

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/javascript"
)

// Insertion is text to insert into a source at byte offset Off.
type Insertion struct {
	Off  int
	Text string
}

// OptionalChains returns the insertions that turn the member accesses in source into optional ones.
// For example, o.Address.City throws if there is no Address; it becomes o?.Address?.City, which is
// undefined in that case. Assignment targets are left unchanged, because JavaScript does not allow
// optional chains there.
//
// The function works on tokens and does not parse. For unusual source, the result may fail to
// compile, or some accesses may not be made optional. If the result does not compile, the caller
// should fall back to the original source.
func OptionalChains(source string) []Insertion {
	c := chainScanner{stack: make([]chain, 1, 8)}
	for _, t := range javascript.Tokens(source) {
		c.handleToken(t)
		c.previous = t
	}
	c.endChain("")
	slices.SortFunc(c.insertions, func(a, b Insertion) int { return a.Off - b.Off })
	return c.insertions
}

// chainScanner finds the access chains in a sequence of tokens. Its stack holds the current chain
// of the top level, followed by the current chain inside each open bracket.
type chainScanner struct {
	previous   javascript.Token
	stack      []chain
	insertions []Insertion
}

// chain is a value followed by member accesses and calls, such as a.b[c].d(e).
type chain struct {
	// keepUnchanged is true if no access in this chain may be made optional. JavaScript forbids
	// optional chains after the keywords `new`, `super` and `import`, after a prefix ++ or --, and
	// before a tagged template.
	keepUnchanged bool
	// pending holds the insertions for the accesses so far. They take effect when the chain ends,
	// unless keepUnchanged is set or the chain turns out to be an assignment target.
	pending []Insertion
}

func (c *chainScanner) top() *chain { return &c.stack[len(c.stack)-1] }

// endChain finishes the chain of the innermost bracket. operator is the operator that follows it,
// if any.
func (c *chainScanner) endChain(operator string) {
	t := c.top()
	if !t.keepUnchanged && !isAssignment(operator) {
		c.insertions = append(c.insertions, t.pending...)
	}
	t.pending, t.keepUnchanged = t.pending[:0], false
}

// isAssignment reports whether operator modifies the operand before it, as =, += and a postfix ++
// do.
func isAssignment(operator string) bool {
	switch operator {
	case "==", "===", "!=", "!==", "<=", ">=", "=>", "":
		return false
	}
	return operator == "++" || operator == "--" || strings.HasSuffix(operator, "=")
}

func (c *chainScanner) handleToken(t javascript.Token) {
	switch t.Kind {
	case javascript.Name:
		c.handleName(t)
	case javascript.Template:
		c.handleTemplate(t)
	case javascript.Punctuator:
		c.handlePunctuator(t)
	default:
		c.beginChain()
	}
}

// beginChain starts a new chain at the current token.
func (c *chainScanner) beginChain() {
	if c.previous.EndsValue { // The previous statement ended without a semicolon.
		c.endChain("")
	}
	if !c.previous.EndsValue && (c.previous.Text == "new" || c.previous.Is("++") || c.previous.Is("--")) {
		c.top().keepUnchanged = true
	}
}

// handleName handles an identifier: a variable, a member name or a keyword.
func (c *chainScanner) handleName(t javascript.Token) {
	switch {
	case c.previous.Is("."):
		c.top().pending = append(c.top().pending, Insertion{c.previous.Off, "?"})
	case !c.previous.Is("?."):
		c.beginChain()
		if t.Text == "super" || t.Text == "import" {
			c.top().keepUnchanged = true
		}
	}
}

// handleTemplate handles a text part of a template literal. The code between two parts is treated
// like the inside of a bracket.
func (c *chainScanner) handleTemplate(t javascript.Token) {
	if t.Text[0] == '}' {
		c.closeBracket()
	} else if c.previous.EndsValue { // a tagged template
		c.top().keepUnchanged = true
	} else {
		c.beginChain()
	}
	if !t.EndsValue {
		c.stack = append(c.stack, chain{})
	}
}

// handlePunctuator handles a bracket or an operator. A dot continues the chain, and so does a
// bracket after a value. Anything else ends it.
func (c *chainScanner) handlePunctuator(t javascript.Token) {
	switch t.Text {
	case "(", "[", "{":
		switch {
		case !c.previous.EndsValue || t.Text == "{":
			c.beginChain()
		case t.Text == "[":
			c.top().pending = append(c.top().pending, Insertion{t.Off, "?."})
		}
		c.stack = append(c.stack, chain{})
	case ")", "]", "}":
		c.closeBracket()
		if t.Text == "}" {
			c.endChain("") // This is far more often the end of a block than an object literal with a member access.
		}
	case ".", "?.":
		if c.previous.Text == "new" { // new.target
			c.top().keepUnchanged = true
		}
	case "++", "--":
		if t.EndsValue {
			c.endChain(t.Text)
		} else {
			c.endChain("")
		}
	default:
		c.endChain(t.Text)
	}
}

// closeBracket pops the innermost bracket.
func (c *chainScanner) closeBracket() {
	c.endChain("")
	if len(c.stack) > 1 { // If brackets are unbalanced, the engine reports the error.
		c.stack = c.stack[:len(c.stack)-1]
	}
}
