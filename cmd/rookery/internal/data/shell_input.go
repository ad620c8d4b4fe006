package data

import (
	"strings"
	"unicode"

	"github.com/rookerydb/rookery/internal/query/rql"
)

const byteOrderMark = "\ufeff"

// cutDotCommand returns the lower-case name and the argument of a dot command.
func cutDotCommand(text string) (name, argument string, ok bool) {
	command, ok := strings.CutPrefix(strings.TrimSpace(text), ".")
	if !ok {
		return "", "", false
	}
	name, argument = cutWord(command)
	return strings.ToLower(name), argument, true
}

// cutWord splits text at its first white space.
func cutWord(text string) (word, rest string) {
	if end := strings.IndexFunc(text, unicode.IsSpace); end >= 0 {
		return text[:end], strings.TrimSpace(text[end:])
	}
	return text, ""
}

// isWholeInput reports whether the lines of a script in text are a whole query or dot command. A
// query ends with ";" at the end of a line, and .put ends with its document. Other dot commands are
// one line, unless the editor has continued them.
func (s *shell) isWholeInput(text string) bool {
	name, argument, isDotCommand := cutDotCommand(text)
	if !isDotCommand {
		return endsQuery(strings.TrimSpace(text))
	}
	_, rest := cutID(argument)
	firstWord, _ := cutWord(argument)
	switch {
	case name == "put":
		return strings.HasSuffix(rest, "}") && isReadyToRun(rest)
	case name == "delete" && (rest != "" || strings.EqualFold(firstWord, "from")):
		// The first lines of a query can match more documents than all of it.
		return endsQuery(argument) && !endsInComment(argument)
	}
	return !s.isInteractive || isReadyToRun(argument)
}

// interruptsDelete reports whether line is a dot command that follows a delete by query without its
// ";". The parser would append the command to the query's last name or string, as in "keep".quit, and
// the query would then match other documents.
func interruptsDelete(pending, line string) bool {
	if _, _, isDotCommand := cutDotCommand(line); !isDotCommand {
		return false
	}
	name, query, _ := cutDotCommand(strings.ReplaceAll(pending, "\\\n", "\n"))
	return name == "delete" && isQuery(query)
}

// endsQuery reports whether text ends with a ";" that does not belong to an unfinished script.
func endsQuery(text string) bool {
	return strings.HasSuffix(text, ";") && (isReadyToRun(text) || isQuery(text))
}

// endsInComment reports whether a line comment would hide a bracket at the end of text.
func endsInComment(text string) bool { return isReadyToRun(text + "(") }

func isQuery(text string) bool {
	_, err := rql.Parse(text)
	return err == nil
}

// isAcceptedByEnter reports whether Enter runs text instead of continuing it. It also asks the parser,
// because isReadyToRun counts the brackets and quotes in the regular expressions of a script.
func isAcceptedByEnter(text string) bool {
	return isReadyToRun(text) || !strings.HasSuffix(text, "\\") && isQuery(text)
}

// isReadyToRun reports whether text is a whole input: no bracket or quote is open outside of
// comments, and text does not end with a backslash. If it is not, the editor continues on the next
// line.
func isReadyToRun(text string) bool {
	if strings.HasSuffix(text, "\\") {
		return false
	}
	depth := 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; c {
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			depth--
		case '\'', '"', '`':
			end := closingQuote(text[i+1:], c)
			if end < 0 {
				return false
			}
			i += end + 1
		case '/':
			if strings.HasPrefix(text[i:], "//") {
				end := strings.IndexByte(text[i:], '\n')
				if end < 0 {
					return depth <= 0
				}
				i += end
			}
		}
	}
	return depth <= 0
}

// closingQuote returns the index of the first unescaped quote in text, or -1 if there is none.
func closingQuote(text string, quote byte) int {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case quote:
			return i
		}
	}
	return -1
}
