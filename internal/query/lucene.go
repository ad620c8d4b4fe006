package query

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// luceneParser parses the text of lucene(field, text) in the syntax of Lucene's classic query
// parser (lucene.apache.org, queryparsersyntax): terms, "phrases", wild*cards, [a TO b], fuzzy~0.7,
// boosts^2, AND, OR, NOT, +, - and parentheses. All clauses apply to the one field.
type luceneParser struct {
	t        *translator
	field    string
	pos      rql.Pos
	unparsed string
	depth    int
}

func (t *translator) translateLucene(field string, c *rql.Match) inverted.Query {
	p := &luceneParser{t: t, field: field, pos: c.Text.Position(), unparsed: strings.TrimSpace(t.matchText(c))}
	if p.unparsed == "" {
		return inverted.None{}
	}
	q := p.parseClauses()
	if p.unparsed != "" {
		p.reject("unmatched )")
	}
	return q
}

func (p *luceneParser) reject(what string) {
	p.t.reject(p.pos, "invalid lucene() query: "+what,
		"use Lucene syntax, or search(), startsWith() and fuzzy() instead")
	p.unparsed = ""
}

// parseClauses parses up to a closing parenthesis or the end of the text. Clauses without AND, + or -
// are optional (Lucene's SHOULD). AND makes both of its operands required (MUST).
func (p *luceneParser) parseClauses() inverted.Query {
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

func (p *luceneParser) skipSpace() { p.unparsed = strings.TrimLeft(p.unparsed, " \t\r\n") }

func (p *luceneParser) accept(s string) bool {
	rest, ok := strings.CutPrefix(p.unparsed, s)
	p.unparsed = rest
	return ok
}

// parseClause parses one clause and its boost.
func (p *luceneParser) parseClause() (q inverted.Query) {
	p.skipSpace()
	switch {
	case p.accept("("):
		q = p.parseClauses()
		if !p.accept(")") {
			p.reject("a ) is missing")
		}
	case p.accept(`"`):
		q = phraseQuery{field: p.field, text: p.parseQuoted(), distance: int(p.parseNumberSuffix('~', 0))}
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
func (p *luceneParser) parseQuoted() string {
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
func (p *luceneParser) parseNumberSuffix(operator byte, fallback float64) float64 {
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
func (p *luceneParser) parseRange(closing string, exclusive bool) inverted.Query {
	inside, rest, ok := strings.Cut(p.unparsed, closing)
	low, high, hasTo := strings.Cut(inside, " TO ")
	if p.unparsed = rest; !ok || !hasTo {
		p.reject("a range is written [a TO b]")
	}
	r := inverted.Range{Field: p.field, LowExclusive: exclusive, HighExclusive: exclusive}
	if low = strings.Trim(low, ` "`); low != noLowerBound {
		v := stringValue(low)
		r.Low = &v
	}
	if high = strings.Trim(high, ` "`); high != noLowerBound && high != noUpperBound {
		v := stringValue(high)
		r.High = &v
	}
	if r.Low == nil && r.High == nil {
		return existsQuery(p.field)
	}
	return r
}

// parseTerm parses a term, which may have wildcards, or a ~ with a similarity (by default 0.5).
func (p *luceneParser) parseTerm() inverted.Query {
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
		return existsQuery(p.field)
	case hasWildcard && strings.Trim(word, "*") == literal.String():
		m := inverted.Match{Field: p.field, Text: literal.String(), Pattern: inverted.Infix}
		if word[0] != '*' {
			m.Pattern = inverted.Prefix
		} else if word[len(word)-1] != '*' {
			m.Pattern = inverted.Suffix
		}
		return m
	case hasWildcard:
		return inverted.Match{Field: p.field, Pattern: inverted.Regex, Text: p.t.regexPattern("^"+pattern.String()+"$", p.pos)}
	case p.unparsed != "" && p.unparsed[0] == '~':
		similarity := p.parseNumberSuffix('~', 0)
		if similarity == 0 {
			similarity = 0.5
		}
		return inverted.Fuzzy{Field: p.field, Text: literal.String(), Similarity: min(similarity, 1)}
	}
	return inverted.Equal{Field: p.field, Value: stringValue(literal.String())}
}

func quoteRegexByte(c byte) string {
	if strings.IndexByte(`\.+*?()|[]{}^$`, c) >= 0 {
		return `\` + string(rune(c))
	}
	return string([]byte{c})
}

// phraseQuery matches text that contains the words of the phrase consecutively and in order. With a
// nonzero distance, the words may be in any order, with at most distance other words among them.
// Only the index knows whether the field is analyzed, so Result.rewrite replaces the query at
// search time. It embeds inverted.All only so that it can be part of a query tree until then.
type phraseQuery struct {
	inverted.All
	field, text string
	distance    int
}

func (r *Result) rewritePhrase(p *phraseQuery) (inverted.Query, error) {
	f, err := r.db.Index.Reader.Field(p.field)
	if err != nil || f == nil || f.Options.Indexing != entry.Search {
		return inverted.Equal{Field: p.field, Value: stringValue(p.text)}, err
	}
	words := strings.NewReplacer(`"`, " ", "*", " ").Replace(p.text) // these characters are special in search()
	if p.distance == 0 {
		return inverted.Search{Field: p.field, Text: `"` + words + `"`}, nil
	}
	return inverted.Proximity{Search: inverted.Search{Field: p.field, Text: words, AllWords: true}, Distance: p.distance}, nil
}
