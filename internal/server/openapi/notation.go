package openapi

import (
	"fmt"
	"strings"
)

// schema is a JSON Schema of draft 2020-12, the version that OpenAPI 3.1 uses.
type schema = map[string]any

// builtinTypes maps the names of the built-in types to their schemas.
var plain = map[string]schema{
	"string": {"type": "string"},
	"int":    {"type": "integer"},
	"number": {"type": "number"},
	"bool":   {"type": "boolean"},
	"null":   {"type": "null"},
	"object": {"type": "object"},
	"any":    {},
	"time":   {"type": "string", "format": "date-time"},
	"span":   {"type": "string", "pattern": `^-?(\d+\.)?\d{2}:\d{2}:\d{2}(\.\d{1,7})?$`},
}

// typeError reports a syntax error in the type of a description.
type typeError struct {
	text, want string
	at         int
}

func (e *typeError) Error() string {
	return fmt.Sprintf("type %q: expected %s at byte %d", e.text, e.want, e.at)
}

// parseType parses a type in the notation described in the package comment.
func parseType(text string) (schema, error) {
	p := typeParser{text: text}
	s := p.union()
	if p.skip(); p.err == nil && p.at < len(text) {
		p.fail("the end")
	}
	return s, p.err
}

// typeParser is a single-pass recursive descent parser. It stops at the first error.
type typeParser struct {
	text string
	at   int
	err  error
}

func (p *typeParser) fail(want string) {
	if p.err == nil {
		p.err = &typeError{text: p.text, want: want, at: p.at}
	}
	p.at = len(p.text)
}

func (p *typeParser) skip() {
	for p.at < len(p.text) && strings.IndexByte(" \t\n", p.text[p.at]) >= 0 {
		p.at++
	}
}

// accept consumes token if it comes next, and reports whether it did.
func (p *typeParser) take(token string) bool {
	p.skip()
	if !strings.HasPrefix(p.text[p.at:], token) {
		return false
	}
	p.at += len(token)
	return true
}

func (p *typeParser) need(token string) {
	if !p.take(token) {
		p.fail(token)
	}
}

// word consumes and returns the text up to the next white space or punctuation character of the
// notation.
func (p *typeParser) word() string {
	p.skip()
	end := strings.IndexAny(p.text[p.at:], " \t\n{}[]()|,:?'")
	if end < 0 {
		end = len(p.text) - p.at
	}
	if end == 0 {
		p.fail("a name")
		return ""
	}
	p.at += end
	return p.text[p.at-end : p.at]
}

// union parses one or more types separated by "|".
func (p *typeParser) union() schema {
	all := []schema{p.postfix()}
	for p.take("|") {
		all = append(all, p.postfix())
	}
	if len(all) == 1 {
		return all[0]
	}
	return oneOf(all)
}

// oneOf returns the most compact schema for a union: a list of values, a list of types, or a list
// of alternatives.
func oneOf(all []schema) schema {
	var values, types []any
	var others []schema
	for _, s := range all {
		if value, ok := s["const"]; ok {
			values = append(values, value)
		} else if t, ok := s["type"]; ok && len(s) == 1 {
			types = append(types, t)
		} else {
			others = append(others, s)
		}
	}
	if len(types) == 1 && types[0] == "null" && len(others) == 0 {
		return schema{"enum": append(values, nil)}
	}
	if len(values) > 0 {
		others = append(others, schema{"enum": values})
	}
	if len(types) > 0 {
		others = append(others, schema{"type": types})
	}
	if len(others) == 1 {
		return others[0]
	}
	return schema{"anyOf": others}
}

// postfix parses a type followed by any number of "[]", each of which makes an array.
func (p *typeParser) postfix() schema {
	s := p.single()
	for p.take("[]") {
		s = schema{"type": "array", "items": s}
	}
	return s
}

func (p *typeParser) single() schema {
	switch {
	case p.take("("):
		s := p.union()
		p.need(")")
		return s
	case p.take("{"):
		return p.object()
	case p.take("'"):
		value, _, ok := strings.Cut(p.text[p.at:], "'")
		if !ok {
			p.fail("a closing quote")
		}
		p.at = min(p.at+len(value)+1, len(p.text))
		return schema{"const": value}
	}
	name := p.word()
	if s, ok := plain[name]; ok {
		return s
	}
	return schema{"$ref": "#/components/schemas/" + name}
}

// object parses properties up to the closing brace.
func (p *typeParser) object() schema {
	s, members, required := schema{"type": "object"}, schema{}, []string{}
	for !p.take("}") && p.err == nil {
		switch {
		case p.take("..."):
			s["additionalProperties"] = true
		case p.take("["):
			p.word()
			p.need("]")
			p.need(":")
			s["additionalProperties"] = p.union()
		default:
			name := p.word()
			if !p.take("?") {
				required = append(required, name)
			}
			p.need(":")
			members[name] = p.union()
		}
		if !p.take(",") {
			p.need("}")
			break
		}
	}
	if len(members) > 0 || s["additionalProperties"] == nil {
		s["properties"] = members
	}
	if len(required) > 0 {
		s["required"] = required
	}
	return s
}
