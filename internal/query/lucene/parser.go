package lucene

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Field describes the field that a query applies to.
type Field struct {
	Name   string
	Exists inverted.Query // matches the rows that have the field
	// Regex returns the text of the inverted.Match for a regular expression.
	Regex func(pattern string) string
}

type parser struct {
	field    Field
	unparsed string
	depth    int
	err      error // the first error
}

// Parse returns the query for text. The error is of kind fault.Invalid.
func Parse(field Field, text string) (inverted.Query, error) {
	p := &parser{field: field, unparsed: strings.TrimSpace(text)}
	if p.unparsed == "" {
		return inverted.None{}, nil
	}
	q := p.parseClauses()
	if p.unparsed != "" {
		p.reject("unmatched )")
	}
	return q, p.err
}

func (p *parser) reject(what string) {
	if p.err == nil {
		p.err = fault.Errorf(fault.Invalid, "invalid lucene() query: %s", what)
	}
	p.unparsed = ""
}

// parseClauses parses up to a closing parenthesis or the end of the text. Clauses without AND, + or -
// are optional (Lucene's SHOULD). AND makes both of its operands required (MUST).
func (p *parser) parseClauses() inverted.Query {
	if p.depth++; p.depth > rql.DepthMax {
		p.reject("it is nested too deeply")
	}
	defer func() { p.depth-- }()
	var must, should []inverted.Query
	afterAnd := false
	for p.skipSpace(); p.unparsed != "" && p.unparsed[0] != ')'; p.skipSpace() {
		switch {
		case p.accept("AND ") || p.accept("&&"):
			if len(should) > 0 { // the left operand becomes required
				must = append(must, should[len(should)-1])
				should = should[:len(should)-1]
			}
			afterAnd = true
			continue
		case p.accept("OR ") || p.accept("||"):
			afterAnd = false
			continue
		case p.accept("NOT ") || p.accept("!") || p.accept("-"):
			must = append(must, inverted.Not{Term: p.parseClause()})
		case p.accept("+") || afterAnd:
			must = append(must, p.parseClause())
		default:
			should = append(should, p.parseClause())
		}
		afterAnd = false
	}
	switch {
	case len(must) == 0 && len(should) == 1:
		return should[0]
	case len(should) > 0 && !hasPositiveClause(must):
		must = append(must, inverted.Or{Terms: should})
	}
	return inverted.And{Terms: must}
}

// hasPositiveClause reports whether the required clauses in terms include one that is not negated.
// If so, the optional clauses are ignored. Otherwise at least one of them must match.
func hasPositiveClause(terms []inverted.Query) bool {
	for _, q := range terms {
		if _, ok := q.(inverted.Not); !ok {
			return true
		}
	}
	return false
}

func (p *parser) skipSpace() { p.unparsed = strings.TrimLeft(p.unparsed, " \t\r\n") }

func (p *parser) accept(s string) bool {
	rest, ok := strings.CutPrefix(p.unparsed, s)
	p.unparsed = rest
	return ok
}

// parseClause parses one clause and its boost.
func (p *parser) parseClause() (q inverted.Query) {
	p.skipSpace()
	switch {
	case p.accept("("):
		q = p.parseClauses()
		if !p.accept(")") {
			p.reject("a ) is missing")
		}
	case p.accept(`"`):
		q = Phrase{Field: p.field.Name, Text: p.parseQuoted(), Slop: int(p.parseNumberSuffix('~', 0))}
	case p.accept("["):
		q = p.parseRange("]", false)
	case p.accept("{"):
		q = p.parseRange("}", true)
	default:
		q = p.parseTerm()
	}
	if factor := p.parseNumberSuffix('^', 1); factor != 1 {
		q = inverted.Boost{Term: q, Factor: factor}
	}
	return q
}

// parseQuoted parses up to and including the closing quote.
func (p *parser) parseQuoted() string {
	var words strings.Builder
	for i := 0; i < len(p.unparsed); i++ {
		switch c := p.unparsed[i]; {
		case c == '"':
			p.unparsed = p.unparsed[i+1:]
			return words.String()
		case c == '\\' && i+1 < len(p.unparsed):
			i++
			words.WriteByte(p.unparsed[i])
		default:
			words.WriteByte(c)
		}
	}
	p.reject("a quote is not closed")
	return ""
}

// parseNumberSuffix parses an operator (~ or ^) followed by a number. It returns fallback if the
// text does not start with the operator, and 0 if no number follows it.
func (p *parser) parseNumberSuffix(operator byte, fallback float64) float64 {
	if p.unparsed == "" || p.unparsed[0] != operator {
		return fallback
	}
	end := 1
	for end < len(p.unparsed) && (p.unparsed[end] >= '0' && p.unparsed[end] <= '9' || p.unparsed[end] == '.') {
		end++
	}
	n, err := strconv.ParseFloat(p.unparsed[1:end], 64)
	p.unparsed = p.unparsed[end:]
	if err != nil && end > 1 {
		p.reject(fmt.Sprintf("expected a number after %c", operator))
	}
	return n
}

// parseRange parses "a TO b" and the closing bracket. An asterisk is an open end.
func (p *parser) parseRange(closing string, exclusive bool) inverted.Query {
	inside, rest, ok := strings.Cut(p.unparsed, closing)
	low, high, hasTo := strings.Cut(inside, " TO ")
	if p.unparsed = rest; !ok || !hasTo {
		p.reject("a range is written [a TO b]")
	}
	r := inverted.Range{Field: p.field.Name, LowExclusive: exclusive, HighExclusive: exclusive}
	if low = strings.Trim(low, ` "`); low != "*" {
		v := stringValue(low)
		r.Low = &v
	}
	if high = strings.Trim(high, ` "`); high != "*" && high != "NULL" {
		v := stringValue(high)
		r.High = &v
	}
	if r.Low == nil && r.High == nil {
		return p.field.Exists
	}
	return r
}

// parseTerm parses a term, which may have wildcards, or a ~ with a similarity (by default 0.5).
func (p *parser) parseTerm() inverted.Query {
	var literal, pattern strings.Builder
	hasWildcard := false
	i := 0
	for ; i < len(p.unparsed) && !strings.ContainsRune(" \t\r\n()^~\"", rune(p.unparsed[i])); i++ {
		switch c := p.unparsed[i]; {
		case c == '\\' && i+1 < len(p.unparsed):
			i++
			literal.WriteByte(p.unparsed[i])
			pattern.WriteString(quoteRegexByte(p.unparsed[i]))
		case c == '*' || c == '?':
			hasWildcard = true
			pattern.WriteString(map[byte]string{'*': ".*", '?': "."}[c])
		default:
			literal.WriteByte(c)
			pattern.WriteString(quoteRegexByte(c))
		}
	}
	word := p.unparsed[:i]
	if p.unparsed = p.unparsed[i:]; i == 0 {
		p.reject("a word is missing")
	}
	switch {
	case word == "*" || word == "*:*":
		return p.field.Exists
	case hasWildcard && strings.Trim(word, "*") == literal.String():
		m := inverted.Match{Field: p.field.Name, Text: literal.String(), Pattern: inverted.Infix}
		if word[0] != '*' {
			m.Pattern = inverted.Prefix
		} else if word[len(word)-1] != '*' {
			m.Pattern = inverted.Suffix
		}
		return Word{Query: m, Field: p.field.Name, Text: word}
	case hasWildcard:
		return inverted.Match{Field: p.field.Name, Pattern: inverted.Regex, Text: p.field.Regex("^" + pattern.String() + "$")}
	case p.unparsed != "" && p.unparsed[0] == '~':
		similarity := p.parseNumberSuffix('~', 0)
		if similarity == 0 {
			similarity = 0.5
		}
		return inverted.Fuzzy{Field: p.field.Name, Text: literal.String(), Similarity: min(similarity, 1)}
	}
	equal := inverted.Equal{Field: p.field.Name, Value: stringValue(literal.String())}
	return Word{Query: equal, Field: p.field.Name, Text: quote(literal.String())}
}

func quoteRegexByte(c byte) string {
	if strings.IndexByte(`\.+*?()|[]{}^$`, c) >= 0 {
		return `\` + string(rune(c))
	}
	return string([]byte{c})
}

func stringValue(s string) jsondoc.Value {
	doc, _ := jsondoc.Parse(jsondoc.AppendString(nil, s)) // AppendString always produces valid JSON.
	return doc.Root()
}
