package ecmaregexp

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

type exprKind uint8

const (
	character exprKind = iota
	sequence
	alternation
	repetition
	capture
	assertion
	lookaround
	backreference
)

const unbounded = math.MaxInt32

// An expr is a node of a syntax tree.
type expr struct {
	kind     exprKind
	operands []*expr
	set      charset
	text     string // an assertion as it is written, or the name in a backreference
	min, max int
	// group counts from 0. A repetition contains the groups from group to groupEnd, exclusive.
	group, groupEnd int

	isLazy, isNegated, isBehind bool
}

// A tree is a parsed pattern.
type tree struct {
	root           *expr
	groupCount     int
	backreferences []*expr
	hasLookaround  bool
	differsInRE2   bool // RE2 gives a part of the pattern another meaning
	hasLoneBracket bool // as in RE2's [[:alpha:]] and []a]
}

type parser struct {
	tree
	rest   string // empty after an error
	err    error
	depth  int
	groups map[string]int
}

func parse(pattern string) (*tree, error) {
	p := &parser{rest: pattern, groups: map[string]int{}}
	p.root = p.parseAlternation()
	if p.rest != "" {
		p.fail("unmatched )")
	}
	for _, e := range p.backreferences {
		exists := e.group < p.groupCount
		if e.text != "" {
			e.group, exists = p.groups[e.text]
		}
		if !exists {
			p.fail("backreference to a missing group")
		}
	}
	return &p.tree, p.err
}

func (p *parser) fail(reason string) {
	if p.err == nil {
		p.err = errors.New(reason)
	}
	p.rest = ""
}

func (p *parser) accept(prefix string) (found bool) {
	p.rest, found = strings.CutPrefix(p.rest, prefix)
	return found
}

func (p *parser) next() rune {
	r, size := utf8.DecodeRuneInString(p.rest)
	if size == 0 {
		p.fail("unexpected end")
	}
	p.rest = p.rest[size:]
	return r
}

// readUntil consumes a text that is not empty, and the delimiter after it.
func (p *parser) readUntil(delimiter string) string {
	text, rest, found := strings.Cut(p.rest, delimiter)
	p.rest = rest
	if !found || text == "" {
		p.fail("expected a name or number, and " + delimiter)
	}
	return text
}

func (p *parser) parseAlternation() *expr {
	e := &expr{kind: alternation}
	for more := true; more; more = p.accept("|") {
		terms := &expr{kind: sequence}
		for p.rest != "" && p.rest[0] != '|' && p.rest[0] != ')' {
			terms.operands = append(terms.operands, p.parseTerm())
		}
		e.operands = append(e.operands, terms)
	}
	if len(e.operands) == 1 {
		return e.operands[0]
	}
	return e
}

func (p *parser) parseTerm() *expr {
	for _, text := range []string{"^", "$", `\b`, `\B`} {
		if p.accept(text) {
			return &expr{kind: assertion, text: text}
		}
	}
	if p.parseQuantifier() != nil {
		p.fail("nothing to repeat")
	}
	firstGroup := p.groupCount
	atom := p.parseAtom()
	e := p.parseQuantifier()
	if e == nil {
		return atom
	}
	e.operands = []*expr{atom}
	e.group, e.groupEnd = firstGroup, p.groupCount
	e.isLazy = p.accept("?")
	return e
}

// parseQuantifier returns a repetition without its operand, or nil.
func (p *parser) parseQuantifier() *expr {
	start := p.rest
	switch {
	case p.accept("*"):
		return &expr{kind: repetition, max: unbounded}
	case p.accept("+"):
		return &expr{kind: repetition, min: 1, max: unbounded}
	case p.accept("?"):
		return &expr{kind: repetition, max: 1}
	case !p.accept("{"):
		return nil
	}
	least := p.parseDecimal(-1)
	most := least
	if p.accept(",") {
		most = p.parseDecimal(unbounded)
	}
	if least < 0 || !p.accept("}") {
		p.rest = start
		return nil
	}
	if least > most {
		p.fail("numbers out of order in {}")
	}
	return &expr{kind: repetition, min: least, max: most}
}

func (p *parser) parseDecimal(fallback int) int {
	start := p.rest
	p.rest = strings.TrimLeft(start, "0123456789")
	if len(p.rest) == len(start) {
		return fallback
	}
	n, _ := strconv.ParseInt(start[:len(start)-len(p.rest)], 10, 32) // An overflow gives unbounded.
	return int(n)
}

func (p *parser) parseAtom() *expr {
	switch r := p.next(); r {
	case '(':
		return p.parseGroup()
	case '[':
		return &expr{set: p.parseClass()}
	case '.':
		p.differsInRE2 = true
		return &expr{set: lineTerminators.complement()}
	case '\\':
		e := &expr{kind: backreference}
		switch {
		case p.accept("k<"):
			e.text = p.readUntil(">")
		case p.rest != "" && '1' <= p.rest[0] && p.rest[0] <= '9':
			e.group = p.parseDecimal(0) - 1
		default:
			return &expr{set: p.parseEscape()}
		}
		p.differsInRE2 = true
		p.backreferences = append(p.backreferences, e)
		return e
	default:
		p.hasLoneBracket = p.hasLoneBracket || r == ']'
		return &expr{set: single(r)}
	}
}

func (p *parser) parseGroup() *expr {
	e := &expr{kind: lookaround}
	switch {
	case p.accept("?:"):
		e.kind = sequence
	case p.accept("?="):
	case p.accept("?!"):
		e.isNegated = true
	case p.accept("?<="):
		e.isBehind = true
	case p.accept("?<!"):
		e.isBehind, e.isNegated = true, true
	case p.accept("?<"):
		name := p.readUntil(">")
		if _, exists := p.groups[name]; exists || strings.ContainsFunc(name, isNotInName) {
			p.fail("invalid or duplicate name of a group")
		}
		p.groups[name] = p.groupCount
		fallthrough
	default:
		e.kind, e.group = capture, p.groupCount
		p.groupCount++
	}
	p.hasLookaround = p.hasLookaround || e.kind == lookaround
	if p.depth++; p.depth > depthMax {
		p.fail("groups nest too deeply")
	}
	e.operands = []*expr{p.parseAlternation()}
	p.depth--
	if !p.accept(")") {
		p.fail("missing )")
	}
	return e
}

func isNotInName(r rune) bool { return r != '$' && !wordCharacters.contains(r) && !unicode.IsLetter(r) }

func (p *parser) parseClass() (set charset) {
	isNegated := p.accept("^")
	for p.err == nil && !p.accept("]") {
		first := p.parseClassAtom()
		set = append(set, first...)
		if strings.HasPrefix(p.rest, "-]") || !p.accept("-") {
			continue
		}
		switch last := p.parseClassAtom(); {
		case !first.isSingle() || !last.isSingle(): // as in [\w-.]
			set = append(append(set, charRange{'-', '-'}), last...)
		case first[0].low > last[0].low:
			p.fail("range out of order in []")
		default:
			set[len(set)-1].high = last[0].low
		}
	}
	p.differsInRE2 = p.differsInRE2 || len(set) == 0
	if isNegated {
		return set.normalize().complement()
	}
	return set.normalize()
}

func (p *parser) parseClassAtom() charset {
	if p.accept(`\`) {
		return p.parseEscape()
	}
	return single(p.next())
}

// parseEscape parses what follows a backslash. The caller must not modify the result.
func (p *parser) parseEscape() (set charset) {
	r := p.next()
	switch r {
	case 'd', 'D':
		set = digits
	case 'w', 'W':
		set = wordCharacters
	case 's', 'S':
		p.differsInRE2 = true
		set = spaces
	case 'p', 'P':
		if p.accept("{") {
			set = lookupProperty(p.readUntil("}"))
		}
		if set == nil {
			p.fail("unsupported Unicode property")
		}
	default:
		return single(p.parseCharacterEscape(r))
	}
	if unicode.IsUpper(r) {
		return set.complement()
	}
	return set
}

func (p *parser) parseCharacterEscape(r rune) rune {
	switch control := strings.IndexRune("btnvfr", r); {
	case control >= 0:
		return '\b' + rune(control)
	case r == '0' && p.parseDecimal(-1) < 0:
		return 0
	case r == 'c':
		if letter := p.next(); letter < utf8.RuneSelf && unicode.IsLetter(letter) {
			return letter % 32
		}
	case r == 'x':
		return p.parseHex(2)
	case r == 'u':
		return p.parseUnicodeEscape()
	case r == '_' || !wordCharacters.contains(r):
		return r
	}
	p.fail(fmt.Sprintf(`invalid escape \%c`, r))
	return 0
}

func (p *parser) parseUnicodeEscape() rune {
	if p.accept("{") {
		r := p.parseHex(max(0, strings.IndexByte(p.rest, '}')))
		p.accept("}")
		return r
	}
	r := p.parseHex(4)
	if ahead := (parser{rest: p.rest}); ahead.accept(`\u`) {
		if pair := utf16.DecodeRune(r, ahead.parseHex(4)); pair != unicode.ReplacementChar {
			p.rest = ahead.rest
			return pair
		}
	}
	return r
}

func (p *parser) parseHex(length int) rune {
	n, err := strconv.ParseUint(p.rest[:min(length, len(p.rest))], 16, 32)
	if err != nil || len(p.rest) < length || n > unicode.MaxRune {
		p.fail("invalid hexadecimal escape")
		return 0
	}
	p.rest = p.rest[length:]
	return rune(n)
}
