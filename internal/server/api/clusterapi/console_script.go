package clusterapi

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// Console scripts are never executed as code. Each statement is tokenized and compared with the
// patterns in consoleStatements, so whitespace, the style of quotes and the arguments may vary.

// token is a lexical token of a script.
type word struct {
	text  string
	value bool // the token is a string or a number; text excludes the quotes
}

// Placeholders for arguments in a statement pattern.
const (
	anyValue = "VALUE" // a string or a number
	anyBool  = "BOOL"  // true or false
)

// statement is a tokenized statement with its source text.
type statement struct {
	words []word
	text  string
}

// readStatements splits a script into statements at semicolons, and tokenizes each statement.
func readStatements(script string) (list []statement, err error) {
	var words []word
	begin, rest := script, script
	for {
		rest = strings.TrimSpace(rest)
		if rest == "" || rest[0] == ';' {
			if words != nil {
				list = append(list, statement{words, strings.TrimSpace(begin[:len(begin)-len(rest)])})
			}
			if rest == "" {
				return list, nil
			}
			rest, words = rest[1:], nil
			begin = rest
			continue
		}
		var w word
		if w, rest, err = nextWord(rest); err != nil {
			return nil, err
		}
		words = append(words, w)
	}
}

func nextWord(text string) (w word, rest string, err error) {
	if quote := text[0]; quote == '"' || quote == '\'' {
		value, rest, ended := strings.Cut(text[1:], text[:1])
		if !ended || strings.Contains(value, `\`) {
			return w, "", &web.InvalidError{What: "a string in the script", Value: web.Truncate(text), Want: "one that ends, without a backslash"}
		}
		return word{text: value, value: true}, rest, nil
	}
	end := strings.IndexFunc(text, func(c rune) bool { return c != '_' && c != '$' && !unicode.IsLetter(c) && !unicode.IsDigit(c) })
	switch {
	case end < 0:
		end = len(text)
	case end == 0:
		end = 1 // punctuation
	}
	return word{text: text[:end], value: text[0] >= '0' && text[0] <= '9'}, text[end:], nil
}

// patternTokens returns the tokenized pattern of each entry in consoleStatements.
var scriptWords = sync.OnceValue(func() [][]word {
	shapes := make([][]word, len(consoleStatements))
	for i, s := range consoleStatements {
		list, err := readStatements(s.shape)
		if err != nil || len(list) != 1 {
			panic(fmt.Sprintf("BUG: %q is not one statement: %v", s.shape, err))
		}
		shapes[i] = list[0].words
	}
	return shapes
})

// matchStatement returns the index of the entry in consoleStatements that matches tokens, and the
// statement's arguments. The index is -1 if no entry matches.
func matchStatement(words []word) (at int, args []string) {
	at = slices.IndexFunc(scriptWords(), func(shape []word) bool {
		args = args[:0]
		return slices.EqualFunc(words, shape, func(w, want word) bool {
			isArgument := want.text == anyValue && w.value || want.text == anyBool && !w.value && (w.text == "true" || w.text == "false")
			if isArgument {
				args = append(args, w.text)
			}
			return isArgument || w == want
		})
	})
	return at, args
}
