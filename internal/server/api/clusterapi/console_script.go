package clusterapi

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// A script for the console is a list of statements from a table. None is ever run as code: it is compared with the table word by word, so that blanks, the kind of
// quotes and arguments may differ.

// word is a piece of a script.
type word struct {
	text  string
	value bool // a string or a number, without its quotes
}

// Words that stand for an argument in the shape of a statement.
const (
	anyValue = "VALUE" // a string or a number
	anyBool  = "BOOL"  // true or false
)

// statement is one with the text that it was read from.
type statement struct {
	words []word
	text  string
}

// readStatements splits a script at its semicolons, and each statement into words.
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

// scriptWords holds the words of each shape in the table.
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

// matchStatement returns the place of a statement in the table, and its arguments; -1 when it is not there.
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
