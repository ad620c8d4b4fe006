package dotnet

import (
	"regexp"
	"strings"
)

// patternToken matches the next part of a number pattern: quoted text, an escape, an exponent or a character.
var patternToken = regexp.MustCompile(`(?s)'[^']*'?|"[^"]*"?|\\.?|[eE][+-]?0+|.`)

// A section is the part of a number pattern for positive numbers, negative numbers or zero.
type section struct {
	tokens []string
	// integers and fractions count the placeholders 0 and # before and after the point. The minimums are
	// the digits that are written even if they are zero.
	integers, fractions, integersMin, fractionsMin int

	shift                            int // the power of ten by which the number is multiplied
	commas                           int // since the last placeholder before the point
	hasPoint, hasGroups, hasExponent bool
}

func isExponent(token string) bool { return len(token) > 1 && token[0]|0x20 == 'e' }

func (s *section) add(token string) {
	s.tokens = append(s.tokens, token)
	switch isDigit := token == "0" || token == "#"; {
	case isDigit && s.hasPoint:
		if s.fractions++; token == "0" {
			s.fractionsMin = s.fractions
		}
	case isDigit:
		if s.integers++; token == "0" || s.integersMin > 0 {
			s.integersMin++
		}
		s.hasGroups = s.hasGroups || s.commas > 0
		s.commas = 0
	case token == "," && s.integers > 0 && !s.hasPoint:
		s.commas++
	case token == ".":
		s.hasPoint = true
	case token == "%":
		s.shift += 2
	case token == "‰":
		s.shift += 3
	case isExponent(token):
		s.hasExponent = true
	}
}

// round scales and rounds d. Each comma at the end of the integer part divides it by 1,000.
func (s *section) round(d digits) digits {
	d = d.shift(s.shift - 3*s.commas)
	if s.hasExponent {
		return d.round(s.integers + s.fractions)
	}
	return d.round(d.point + s.fractions)
}

// formatPattern formats a number with a pattern, in which 0 is a required digit and # an optional one.
func (c *Culture) formatPattern(n Number, layout string) string {
	const positive, negative, zero = 0, 1, 2
	var sections [3]section
	i := 0
	for _, token := range patternToken.FindAllString(layout, -1) {
		if token == ";" {
			i++
		} else if i < len(sections) {
			sections[i].add(token)
		}
	}
	choose := func(i int) *section {
		if sections[i].tokens == nil {
			i = positive
		}
		return &sections[i]
	}
	d, s := parseDigits(n.Text), choose(positive)
	if n.IsDouble {
		d = n.round('e', 14)
	}
	if d.negative {
		s = choose(negative)
	}
	rounded := s.round(d)
	if rounded.text == "" {
		s = choose(zero)
	}
	text := c.formatSection(s, rounded)
	hasSign := rounded.negative || d.negative && n.IsDouble
	if hasSign && s == choose(positive) && text != "" {
		return c.Minus + text
	}
	return text
}

func (c *Culture) formatSection(s *section, d digits) string {
	power := 0
	if s.hasExponent && d.text != "" {
		power = d.point - s.integers
		d = d.shift(-power)
	}
	conventions := c.Number
	if !s.hasGroups {
		conventions.GroupSizes = nil
	}
	// The first placeholder takes all integer digits for which there is no other.
	unwritten, placeholders := max(d.point, s.integersMin), s.integers
	fraction := d.slice(d.point, max(len(d.text), d.point+s.fractionsMin))
	point := c.Number.Point
	var b strings.Builder
	for _, token := range s.tokens {
		switch isDigit := token == "0" || token == "#"; {
		case isDigit && placeholders > 0:
			placeholders--
			token = conventions.integerDigits(d, unwritten, placeholders)
			unwritten = min(unwritten, placeholders)
		case isDigit:
			token = fraction[:min(1, len(fraction))]
			fraction = fraction[len(token):]
		case token == ".":
			if token = conventions.integerDigits(d, unwritten, 0); fraction != "" {
				token += point
			}
			unwritten, point = 0, ""
		case isExponent(token):
			token = c.formatExponent(power, token)
		default:
			token = c.literal(token)
		}
		b.WriteString(token)
	}
	return b.String()
}

// literal returns the text for a token that does not depend on the number.
func (c *Culture) literal(token string) string {
	switch token[0] {
	case ',', '\\':
		return token[1:]
	case '%':
		return c.PercentSign
	case '\'', '"':
		return strings.TrimSuffix(token[1:], token[:1])
	}
	return token
}
