package openapi

import (
	"fmt"
	"strings"
)

// schema is a JSON Schema of draft 2020-12, the version that OpenAPI 3.1 uses. document.go also
// uses the type for all other JSON objects of the document.
type schema = map[string]any

// typeRefPrefix begins a reference to a named type.
const typeRefPrefix = "#/components/schemas/"

// builtinTypes maps the names of the built-in types to their schemas.
var builtinTypes = map[string]schema{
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

// parseType parses a type in the notation described in the package comment.
func parseType(text string) (schema, error) {
	p := typeParser{text: text}
	s := p.parseUnion()
	if p.skipSpace(); p.err == nil && p.pos < len(text) {
		p.fail("the end")
	}
	return s, p.err
}

// typeParser is a single-pass recursive descent parser. It stops at the first error.
type typeParser struct {
	text string
	pos  int
	err  error
}

// fail records that want was expected at the current position, unless there is an earlier error,
// and skips the rest of the text.
func (p *typeParser) fail(want string) {
	if p.err == nil {
		p.err = fmt.Errorf("type %q: expected %s at byte %d", p.text, want, p.pos)
	}
	p.pos = len(p.text)
}

func (p *typeParser) skipSpace() {
	for p.pos < len(p.text) && strings.IndexByte(" \t\n", p.text[p.pos]) >= 0 {
		p.pos++
	}
}

// accept consumes token if it comes next, and reports whether it did.
func (p *typeParser) accept(token string) bool {
	p.skipSpace()
	if !strings.HasPrefix(p.text[p.pos:], token) {
		return false
	}
	p.pos += len(token)
	return true
}

func (p *typeParser) expect(token string) {
	if !p.accept(token) {
		p.fail(token)
	}
}

// scanWord consumes and returns the text up to the next white space or punctuation character of the
// notation.
func (p *typeParser) scanWord() string {
	p.skipSpace()
	end := strings.IndexAny(p.text[p.pos:], " \t\n{}[]()|,:?'")
	if end < 0 {
		end = len(p.text) - p.pos
	}
	if end == 0 {
		p.fail("a name")
		return ""
	}
	p.pos += end
	return p.text[p.pos-end : p.pos]
}

// parseUnion parses one or more types separated by "|".
func (p *typeParser) parseUnion() schema {
	members := []schema{p.parsePostfix()}
	for p.accept("|") {
		members = append(members, p.parsePostfix())
	}
	if len(members) == 1 {
		return members[0]
	}
	return unionSchema(members)
}

// unionSchema returns the most compact schema for a union: a list of values, a list of types, or a
// list of alternatives.
func unionSchema(members []schema) schema {
	var values, types []any
	var others []schema
	for _, s := range members {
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

// parsePostfix parses a type followed by any number of "[]", each of which makes an array.
func (p *typeParser) parsePostfix() schema {
	s := p.parsePrimary()
	for p.accept("[]") {
		s = schema{"type": "array", "items": s}
	}
	return s
}

func (p *typeParser) parsePrimary() schema {
	switch {
	case p.accept("("):
		s := p.parseUnion()
		p.expect(")")
		return s
	case p.accept("{"):
		return p.parseObject()
	case p.accept("'"):
		value, _, ok := strings.Cut(p.text[p.pos:], "'")
		if !ok {
			p.fail("a closing quote")
		}
		p.pos = min(p.pos+len(value)+1, len(p.text))
		return schema{"const": value}
	}
	name := p.scanWord()
	if s, ok := builtinTypes[name]; ok {
		return s
	}
	return schema{"$ref": typeRefPrefix + name}
}

// parseObject parses properties up to the closing brace.
func (p *typeParser) parseObject() schema {
	s, properties, required := schema{"type": "object"}, schema{}, []string{}
	for !p.accept("}") && p.err == nil {
		switch {
		case p.accept("..."):
			s["additionalProperties"] = true
		case p.accept("["):
			p.scanWord()
			p.expect("]")
			p.expect(":")
			s["additionalProperties"] = p.parseUnion()
		default:
			name := p.scanWord()
			if !p.accept("?") {
				required = append(required, name)
			}
			p.expect(":")
			properties[name] = p.parseUnion()
		}
		if !p.accept(",") {
			p.expect("}")
			break
		}
	}
	if len(properties) > 0 || s["additionalProperties"] == nil {
		s["properties"] = properties
	}
	if len(required) > 0 {
		s["required"] = required
	}
	return s
}
