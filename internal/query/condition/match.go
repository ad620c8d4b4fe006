package condition

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/text"
)

// match returns the predicate for startsWith, endsWith and regex. It holds if the text of some
// value of the field matches.
func (b *builder) match(c *rql.Match) predicate {
	f := b.operand(c.Field)
	value := b.value(c.Text)
	if value.Kind() != jsondoc.String {
		b.fail(NewNotStringError(c.Text, c.Func.String()))
	}
	arg := value.Str()
	if b.err != nil {
		return never
	}
	var matches func(text string) bool
	function := c.Func
	if function == rql.Like {
		var err error
		function, arg, err = TranslateLike(arg, c.Text.Position())
		b.check(err)
	}
	switch function {
	case rql.StartsWith:
		arg = foldCase(arg, f.mode)
		matches = func(text string) bool { return strings.HasPrefix(text, arg) }
	case rql.EndsWith:
		arg = foldCase(arg, f.mode)
		matches = func(text string) bool { return strings.HasSuffix(text, arg) }
	case rql.Regex:
		matches = b.pattern(arg, f.mode, c.Text.Position())
	default:
		return b.reject(c.Pos, "lucene() cannot be evaluated on a single document",
			"use it in the where clause; or use search(…) for words, startsWith(…) and regex(…) for substrings")
	}
	return f.matching(func(v jsondoc.Value) bool {
		text, ok := comparisonText(v, f.mode)
		return ok && matches(text)
	})
}

// pattern returns a function that reports whether the regular expression matches anywhere in a
// string. If the pattern is invalid or too long, it records an error and returns nil. The error
// message omits the flag (?i), which is added here rather than by the user.
func (b *builder) pattern(pattern string, mode compareMode, at rql.Pos) func(string) bool {
	if len(pattern) > PatternBytesMax {
		b.reject(at, "the pattern has more than "+strconv.Itoa(PatternBytesMax)+" bytes", "")
		return nil
	}
	flags := "(?i)"
	if mode == matchCase {
		flags = ""
	} else {
		pattern = text.FoldPattern(pattern, scalar.FoldRune)
	}
	re, err := unicode15.CompileRegexp(flags + pattern)
	if err != nil {
		reason := strings.TrimPrefix(err.Error(), "error parsing regexp: ")
		b.reject(at, "invalid pattern: "+strings.Replace(reason, "`"+flags, "`", 1), "use RE2 syntax")
		return nil
	}
	return re.MatchString
}

// TranslateLike returns a function and its argument that match what a pattern of like does. The error
// is an *InvalidError.
func TranslateLike(pattern string, at rql.Pos) (_ rql.MatchFunc, argument string, _ error) {
	if prefix, ok := strings.CutSuffix(pattern, "%"); ok && prefix != "" && !strings.ContainsAny(prefix, `%_\`) {
		return rql.StartsWith, prefix, nil
	}
	var regex strings.Builder
	isEscaped := false
	for _, c := range pattern {
		switch {
		case isEscaped || !strings.ContainsRune(`%_\`, c):
			regex.WriteString(regexp.QuoteMeta(string(c)))
			isEscaped = false
		case c == '%':
			regex.WriteString(".*")
		case c == '_':
			regex.WriteString(".")
		default:
			isEscaped = true
		}
	}
	if isEscaped {
		return rql.Regex, "", &InvalidError{at, "the pattern ends with a backslash", "escape it with another one"}
	}
	return rql.Regex, "(?s)^" + regex.String() + "$", nil
}
