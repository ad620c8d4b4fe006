package clusterapi

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// Driver scripts are never executed as code. Each statement is tokenized and compared with the
// patterns in consoleStatements, so whitespace, the style of quotes and the arguments may vary.

// token is a lexical token of a script.
type token struct {
	text    string
	literal bool // the token is a string or a number; text excludes the quotes
}

// Placeholders for arguments in a statement pattern.
const (
	anyValue = "VALUE" // a string or a number
	anyBool  = "BOOL"  // true or false
)

// statement is a tokenized statement with its source text.
type statement struct {
	tokens []token
	text   string
}

// parseStatements splits a script into statements at semicolons, and tokenizes each statement. With
// an error, it returns the statements before the invalid one.
func parseStatements(script string) (list []statement, err error) {
	var tokens []token
	statementStart, rest := script, script
	for {
		rest = strings.TrimSpace(rest)
		if rest == "" || rest[0] == ';' {
			if tokens != nil {
				list = append(list, statement{tokens, strings.TrimSpace(statementStart[:len(statementStart)-len(rest)])})
			}
			if rest == "" {
				return list, nil
			}
			rest, tokens = rest[1:], nil
			statementStart = rest
			continue
		}
		var tok token
		if tok, rest, err = nextToken(rest); err != nil {
			return list, err
		}
		tokens = append(tokens, tok)
	}
}

// nextToken splits the first token off text, which must not be empty. A token is a string in single
// or double quotes, a word or number, or one byte of punctuation. Strings with escapes are not
// supported.
func nextToken(text string) (tok token, rest string, err error) {
	if quote := text[0]; quote == '"' || quote == '\'' {
		value, rest, terminated := strings.Cut(text[1:], text[:1])
		if !terminated || strings.Contains(value, `\`) {
			return tok, "", &web.InvalidError{
				What: "a string in the script", Value: web.Truncate(text), Want: "a terminated string without backslashes",
			}
		}
		return token{text: value, literal: true}, rest, nil
	}
	end := strings.IndexFunc(text, func(c rune) bool { return c != '_' && c != '$' && !unicode.IsLetter(c) && !unicode.IsDigit(c) })
	switch {
	case end < 0:
		end = len(text)
	case end == 0:
		end = 1 // punctuation
	}
	return token{text: text[:end], literal: text[0] >= '0' && text[0] <= '9'}, text[end:], nil
}

// patternTokens returns the tokenized pattern of each entry in consoleStatements.
var patternTokens = sync.OnceValue(func() [][]token {
	patterns := make([][]token, len(consoleStatements))
	for i, s := range consoleStatements {
		list, err := parseStatements(s.pattern)
		if err != nil || len(list) != 1 {
			panic(fmt.Sprintf("BUG: %q is not one statement: %v", s.pattern, err))
		}
		patterns[i] = list[0].tokens
	}
	return patterns
})

// matchStatement returns the index of the entry in consoleStatements that matches tokens, and the
// statement's arguments. The index is -1 if no entry matches.
func matchStatement(tokens []token) (index int, args []string) {
	index = slices.IndexFunc(patternTokens(), func(pattern []token) bool {
		args = args[:0]
		return slices.EqualFunc(tokens, pattern, func(tok, want token) bool {
			isArgument := want.text == anyValue && tok.literal ||
				want.text == anyBool && !tok.literal && (tok.text == "true" || tok.text == "false")
			if isArgument {
				args = append(args, tok.text)
			}
			return isArgument || tok == want
		})
	})
	return index, args
}
