package javascript

// Kind is the kind of a token.
type Kind uint8

// Kinds of tokens.
const (
	End  Kind = iota // the end of the text
	Name             // an identifier or a keyword
	Number
	String   // in single or double quotes
	Template // a piece of a template literal, up to its end or to ${; the matching } starts the next piece
	Regexp   // a regular expression with its flags
	Punctuator
)

// Token is a lexical token. Off is its byte offset in the scanned text.
type Token struct {
	Kind Kind
	Text string // the source text
	Off  int
	// NewLine reports that a line break precedes the token.
	NewLine bool
	// EndsValue reports that the token can end an expression, so that a following slash is a
	// division and a following bracket is a member access.
	EndsValue bool
	// Invalid marks a token that the engine will reject: a string or regular expression that is not
	// closed on its line, a mismatched closing bracket, or, for an End token, an unterminated
	// comment.
	Invalid bool
}

// Is reports whether t is the given punctuator.
func (t Token) Is(punctuator string) bool { return t.Kind == Punctuator && t.Text == punctuator }

// isMemberAccess reports whether a name after t is a property name.
func (t Token) isMemberAccess() bool { return t.Is(".") || t.Is("?.") }

// punctuators lists the punctuators of more than one character, longest first.
var punctuators = [...]string{
	">>>=", "...", "===", "!==", "**=", "<<=", ">>=", ">>>", "&&=", "||=", "??=",
	"=>", "==", "!=", "<=", ">=", "&&", "||", "??", "?.", "++", "--", "+=", "-=", "*=", "/=", "%=", "&=", "|=", "^=", "<<", ">>", "**",
}

// isLeadingKeyword reports whether word is a keyword that introduces an operand, a statement or a
// declaration, and so cannot end an expression.
func isLeadingKeyword(word string) bool {
	switch word {
	case "return", "typeof", "instanceof", "in", "of", "new", "delete", "void", "throw", "case", "do", "else", "yield", "await", "if", "while", "for", "with",
		"switch", "catch", "const", "let", "var", "default", "extends", "function", "class":
		return true
	}
	return false
}

// hasControlHead reports whether word is a keyword that is followed by parentheses and then a
// statement.
func hasControlHead(word string) bool {
	switch word {
	case "if", "while", "for", "with", "switch", "catch":
		return true
	}
	return false
}
