package cron

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// textBytesMax limits the length of an expression. It is enough for an expression that lists every
// value of every field.
const textBytesMax = 512

// Schedule is a parsed expression. The zero value matches no time.
type Schedule struct {
	minutes, hours, days, months, weekdays bitset
	// eitherDay is set if neither the day-of-month field nor the day-of-week field begins with "*"
	// or "?". As in crontab(5), a day then needs to match only one of the two fields. Otherwise it
	// must match both.
	eitherDay bool
}

// bitset has one bit for each value of a field.
type bitset uint64

func (b bitset) has(value int) bool { return b&(1<<value) != 0 }

// field describes the values that one field of an expression accepts.
type field struct {
	name      string
	low, high int
	names     []string // names of the values, starting at low
}

// fields describes the five fields of an expression, in order. The day of week goes up to 7,
// because both 0 and 7 mean Sunday.
var fields = [...]field{
	{name: "minute", high: 59},
	{name: "hour", high: 23},
	{name: "day of month", low: 1, high: 31},
	{name: "month", low: 1, high: 12, names: strings.Fields("JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC")},
	{name: "day of week", high: 7, names: strings.Fields("SUN MON TUE WED THU FRI SAT")},
}

var shortcuts = map[string]string{
	"@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
	"@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
}

const fiveFieldsHint = `use minute, hour, day of month, month and day of week, such as "0 2 * * *" for 02:00 every day`

// SyntaxError reports an invalid expression.
type SyntaxError struct {
	// Text is the whole expression, or its beginning if it is too long.
	Text     string
	Position int // where the problem is, in characters, starting at 1
	// What describes the problem, and Hint how to fix it.
	What, Hint string
}

func (e *SyntaxError) Kind() fault.Kind { return fault.Invalid }

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("invalid cron expression %q at position %d: %s; %s", e.Text, e.Position, e.What, e.Hint)
}

// token is a part of an expression, with its byte offset.
type token struct {
	text   string
	offset int
}

func (t token) cut(separator string) (before, after token, found bool) {
	left, right, found := strings.Cut(t.text, separator)
	return token{left, t.offset}, token{right, t.offset + len(left) + len(separator)}, found
}

// syntaxError returns an error at t. Its Position is still a byte offset; Parse converts it to
// characters, and sets Text.
func (t token) syntaxError(what, hint string) *SyntaxError {
	return &SyntaxError{Position: t.offset, What: what, Hint: hint}
}

// Parse parses five fields, or a shortcut such as @daily. It also rejects an expression that
// matches no day of any year. The error is a *SyntaxError.
func Parse(text string) (Schedule, error) {
	if len(text) > textBytesMax {
		return Schedule{}, &SyntaxError{
			Text: text[:32] + "…", Position: 1, What: fmt.Sprintf("it is longer than %d bytes", textBytesMax), Hint: fiveFieldsHint,
		}
	}
	s, err := parse(text)
	if err != nil {
		err.Text, err.Position = text, 1+utf8.RuneCountInString(text[:err.Position])
		return Schedule{}, err
	}
	return s, nil
}

// parse implements Parse, except that its error has no Text, and a byte offset as its Position. It
// detects an expression that never matches, such as February 30, by searching for a first match
// from an arbitrary start.
func parse(text string) (s Schedule, err *SyntaxError) {
	var tokens []token
	offset := 0
	for word := range strings.FieldsSeq(text) {
		offset += strings.Index(text[offset:], word)
		tokens = append(tokens, token{word, offset})
		offset += len(word)
	}
	switch {
	case len(tokens) == 1 && tokens[0].text[0] == '@':
		if expansion, ok := shortcuts[unicode15.ToLower(tokens[0].text)]; ok {
			return parse(expansion)
		}
		return s, tokens[0].syntaxError("unknown shortcut", "use @hourly, @daily, @weekly, @monthly or @yearly")
	case len(tokens) < len(fields):
		return s, token{offset: len(text)}.syntaxError("the "+fields[len(tokens)].name+" is missing", fiveFieldsHint)
	case len(tokens) > len(fields):
		return s, tokens[len(fields)].syntaxError(fmt.Sprintf("it has %d fields, but seconds and years are not supported", len(tokens)),
			fiveFieldsHint)
	}
	for i, dst := range []*bitset{&s.minutes, &s.hours, &s.days, &s.months, &s.weekdays} {
		if *dst, err = fields[i].parseList(tokens[i]); err != nil {
			return s, err
		}
	}
	if s.weekdays.has(7) {
		s.weekdays |= 1 << time.Sunday
	}
	s.eitherDay = !strings.ContainsAny(tokens[2].text[:1]+tokens[4].text[:1], "*?")
	if _, ok := s.nextWallTime(time.Unix(0, 0).UTC()); !ok {
		return s, tokens[2].syntaxError("none of these months has such a day", "choose an earlier day, or more months")
	}
	return s, nil
}

func (f *field) parseList(list token) (values bitset, err *SyntaxError) {
	for more := true; more; {
		var item token
		item, list, more = list.cut(",")
		itemValues, err := f.parseItem(item)
		if err != nil {
			return 0, err
		}
		values |= itemValues
	}
	return values, nil
}

// parseItem parses one item of a comma-separated list: "*" or its synonym "?", a value, or a range,
// each with an optional step such as "/5". A single value with a step is a range from that value to
// the field's maximum.
func (f *field) parseItem(item token) (values bitset, err *SyntaxError) {
	span, stepToken, hasStep := item.cut("/")
	low, high, step := f.low, f.high, 1
	if span.text != "*" && span.text != "?" {
		if low, high, err = f.parseRange(span, hasStep); err != nil {
			return 0, err
		}
	}
	if hasStep {
		n, err := strconv.ParseUint(stepToken.text, 10, 8)
		if step = int(n); err != nil || step == 0 || step > f.high-f.low+1 {
			return 0, stepToken.syntaxError(fmt.Sprintf("%q is not a step for the %s", stepToken.text, f.name),
				fmt.Sprintf("use 1 to %d", f.high-f.low+1))
		}
	}
	for value := low; value <= high; value += step {
		values |= 1 << value
	}
	return values, nil
}

func (f *field) parseRange(span token, hasStep bool) (low, high int, err *SyntaxError) {
	from, to, isRange := span.cut("-")
	switch low, err = f.parseValue(from); {
	case err != nil:
		return 0, 0, err
	case !isRange && hasStep:
		return low, f.high, nil
	case !isRange:
		return low, low, nil
	}
	if high, err = f.parseValue(to); err != nil {
		return 0, 0, err
	}
	// Only the day of week has the maximum 7. At the end of a range such as MON-SUN, Sunday is 7
	// instead of 0.
	if high == 0 && low > 0 && f.high == 7 {
		high = 7
	}
	if high < low {
		return 0, 0, span.syntaxError("the range runs backward", fmt.Sprintf("write %d-%d,%d-%d", low, f.high, f.low, high))
	}
	return low, high, nil
}

func (f *field) parseValue(tok token) (int, *SyntaxError) {
	if i := slices.Index(f.names, unicode15.ToUpper(tok.text)); i >= 0 {
		return f.low + i, nil
	}
	if n, err := strconv.ParseUint(tok.text, 10, 8); err == nil && int(n) >= f.low && int(n) <= f.high {
		return int(n), nil
	}
	hint := fmt.Sprintf("use %d to %d", f.low, f.high)
	if f.names != nil {
		hint += fmt.Sprintf(", or %s to %s", f.names[0], f.names[len(f.names)-1])
	}
	return 0, tok.syntaxError(fmt.Sprintf("%q is not a valid %s", tok.text, f.name), hint)
}
