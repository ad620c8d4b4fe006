package unicode15

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode/utf8"
)

// CompileRegexp is like regexp.Compile, but classes such as \p{Ll} have the characters of Unicode 15.0.
// The String method of the result may return a much longer pattern.
func CompileRegexp(pattern string) (*regexp.Regexp, error) {
	if !strings.Contains(pattern, `\p`) && !strings.Contains(pattern, `\P`) {
		return regexp.Compile(pattern)
	}
	if _, err := syntax.Parse(pattern, syntax.Perl); err != nil {
		return nil, err
	}
	return regexp.Compile(expandClasses(pattern))
}

// These are the parts of the RE2 syntax that expandClasses must recognize.
const (
	propertySyntax = `\\[pP](?:\{[^}]*\}|.)`
	escapeSyntax   = `\\(?:x\{[^}]*\}|x..|[0-7]{1,3}|.)`
	quoteSyntax    = `\\Q.*?(?:\\E|\z)`
	flagsSyntax    = `\(\?[a-zA-Z-]*[:)]`

	// Ranges matter, because one can end with the bracket that otherwise starts a name such as [:alpha:].
	memberSyntax     = `(?:` + escapeSyntax + `|[^\]])`
	rangeEndSyntax   = `(?:-` + memberSyntax + `)?`
	namedClassSyntax = `\[:\^?[a-z]+:\]|\\[dswDSW]|` + propertySyntax
	bracketSyntax    = `\[\^?(?:\]` + rangeEndSyntax + `)?(?:` + namedClassSyntax + `|` + memberSyntax + rangeEndSyntax + `)*\]`
)

var (
	patternToken = regexp.MustCompile(`(?s)` + strings.Join(
		[]string{propertySyntax, quoteSyntax, escapeSyntax, bracketSyntax, flagsSyntax, `[()]`}, "|"))
	bracketToken = regexp.MustCompile(`(?s)` + propertySyntax + `|` + escapeSyntax)
)

// expandClasses replaces each class of a valid pattern that names a Unicode property with its ranges.
func expandClasses(pattern string) string {
	var ignoresCase bool
	var enclosing []bool // the value of ignoresCase outside each open group
	return patternToken.ReplaceAllStringFunc(pattern, func(token string) string {
		switch {
		case isProperty(token):
			return expandBracket("["+token+"]", ignoresCase)
		case token[0] == '[':
			return expandBracket(token, ignoresCase)
		case token == ")":
			ignoresCase = enclosing[len(enclosing)-1]
			enclosing = enclosing[:len(enclosing)-1]
		case token[0] == '(':
			if !strings.HasSuffix(token, ")") {
				enclosing = append(enclosing, ignoresCase)
			}
			set, cleared, _ := strings.Cut(token, "-")
			ignoresCase = (ignoresCase || strings.Contains(set, "i")) && !strings.Contains(cleared, "i")
		}
		return token
	})
}

func isProperty(token string) bool {
	return strings.HasPrefix(token, `\p`) || strings.HasPrefix(token, `\P`)
}

// expandBracket expands a class in brackets. The result lists both cases itself and turns the flag i
// off, because package regexp would take milliseconds to fold the case of each such list.
func expandBracket(bracket string, ignoresCase bool) string {
	if !slices.ContainsFunc(bracketToken.FindAllString(bracket, -1), isProperty) {
		return bracket
	}
	opening := "["
	if bracket[1] == '^' {
		opening = "[^"
	}
	expanded := []byte("(?-i:" + opening)
	// These occur in no text. They take the place of each property, so that a hyphen beside it keeps
	// its meaning. They also start each class, which is then never negated, empty or a single literal.
	const surrogates = `\x{d800}-\x{dfff}`
	items := bracket[len(opening):]
	if items[0] == ']' {
		items = `\` + items
	}
	items = bracketToken.ReplaceAllStringFunc(items, func(token string) string {
		if !isProperty(token) {
			return token
		}
		expanded = appendRanges(expanded, Class(parseClass("["+surrogates+token+"]", ignoresCase)))
		return surrogates
	})
	expanded = appendRanges(expanded, parseClass("["+surrogates+items, ignoresCase))
	return string(expanded) + "])"
}

// parseClass returns the characters of a valid class in brackets.
func parseClass(bracket string, ignoresCase bool) (ranges []Range) {
	flags := syntax.Perl
	if ignoresCase {
		flags |= syntax.FoldCase
	}
	re, err := syntax.Parse(bracket, flags)
	if err != nil {
		panic(fmt.Sprintf("BUG: %q is part of a valid pattern, but invalid: %v", bracket, err))
	}
	switch re.Op {
	case syntax.OpAnyChar:
		return []Range{{0, utf8.MaxRune}}
	case syntax.OpAnyCharNotNL:
		return []Range{{0, '\n' - 1}, {'\n' + 1, utf8.MaxRune}}
	default:
		for pair := range slices.Chunk(re.Rune, 2) {
			ranges = append(ranges, Range{pair[0], pair[1]})
		}
		return ranges
	}
}

func appendRanges(dst []byte, ranges []Range) []byte {
	for _, r := range ranges {
		dst = appendLiteral(dst, r.Low)
		dst = appendLiteral(append(dst, '-'), r.High)
	}
	return dst
}

func appendLiteral(dst []byte, r rune) []byte {
	if r < utf8.RuneSelf || !utf8.ValidRune(r) {
		return fmt.Appendf(dst, `\x{%x}`, r)
	}
	return utf8.AppendRune(dst, r)
}
