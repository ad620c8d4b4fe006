package condition

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// match returns the predicate for startsWith, endsWith and regex. It holds if the text of some
// value of the field matches.
func (b *builder) match(c *rql.Match) test {
	f := b.operand(c.Field)
	value := b.value(c.Text)
	if value.Kind() != jsondoc.String {
		b.fail(NotText(c.Text, c.Func.String()))
	}
	sought := value.Str()
	if b.err != nil {
		return never
	}
	var fits func(text string) bool
	switch c.Func {
	case rql.StartsWith:
		sought = inCase(sought, f.as)
		fits = func(text string) bool { return strings.HasPrefix(text, sought) }
	case rql.EndsWith:
		sought = inCase(sought, f.as)
		fits = func(text string) bool { return strings.HasSuffix(text, sought) }
	case rql.Regex:
		fits = b.pattern(sought, f.as, c.Text.Position())
	default:
		return b.wrong(c.Pos, "lucene() cannot be answered by looking at one document", "use it in the where clause; or search(…) for words, startsWith(…) and regex(…) for parts of texts")
	}
	return f.where(func(v jsondoc.Value) bool {
		text, ok := textOf(v, f.as)
		return ok && fits(text)
	})
}

// pattern returns a function that reports whether the regular expression matches anywhere in a
// string.
func (b *builder) pattern(pattern string, as reading, at rql.Pos) func(string) bool {
	if len(pattern) > PatternBytesMax {
		b.wrong(at, "the pattern has more than "+strconv.Itoa(PatternBytesMax)+" bytes", "")
		return nil
	}
	flags := "(?i)"
	if as == exactly {
		flags = ""
	}
	re, err := regexp.Compile(flags + pattern)
	if err != nil {
		why := strings.TrimPrefix(err.Error(), "error parsing regexp: ")
		b.wrong(at, "invalid pattern: "+strings.Replace(why, "`"+flags, "`", 1), "its syntax is that of RE2")
		return nil
	}
	return re.MatchString
}
