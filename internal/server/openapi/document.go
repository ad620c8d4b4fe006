package openapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Document returns the OpenAPI 3.1 document for s, as JSON.
func Document(s *Spec) ([]byte, error) {
	w := writer{spec: s}
	license := schema{"name": "Apache License 2.0", "identifier": "Apache-2.0"}
	doc := schema{
		"openapi":    "3.1.0",
		"info":       schema{"title": s.Title, "version": s.Version, "description": s.Summary, "license": license},
		"servers":    []any{schema{"url": "/"}},
		"security":   []any{schema{"apiKey": []any{}}, schema{"bearer": []any{}}, schema{"certificate": []any{}}},
		"tags":       w.tags(),
		"paths":      w.paths(),
		"components": schema{"schemas": w.types(), "parameters": w.headers(), "securitySchemes": securitySchemes()},
	}
	if w.err != nil {
		return nil, w.err
	}
	return json.Marshal(doc)
}

// securitySchemes describes the credentials of a secured server.
func securitySchemes() schema {
	return schema{
		"apiKey": schema{
			"type": "oauth2", "description": "The client ID is the account of an API key, and the client secret is the key.",
			"flows": schema{"clientCredentials": schema{"tokenUrl": "/oauth/token", "scopes": schema{}}},
		},
		"bearer": schema{
			"type": "http", "scheme": "bearer", "bearerFormat": "JWT",
			"description": "A token of the identity provider that GET /sso names.",
		},
		"certificate": schema{"type": "mutualTLS", "description": "A registered client certificate."},
	}
}

// writer builds the document. It collects all errors in the descriptions, so that they are reported
// together.
type writer struct {
	spec *Spec
	err  error
}

// parseSchema parses the type in text. It records a syntax error in w.err, prefixed with location.
func (w *writer) parseSchema(location, text string) schema {
	s, err := parseType(text)
	if err != nil {
		w.err = errors.Join(w.err, fmt.Errorf("%s: %w", location, err))
	}
	return s
}

func (w *writer) tags() []any {
	var out []any
	for _, g := range w.spec.Groups {
		out = append(out, schema{"name": g.Name})
	}
	return out
}

func (w *writer) types() schema {
	out := schema{}
	for _, t := range w.spec.Types {
		s := w.parseSchema(t.Name, t.Definition)
		if t.Description != "" {
			described := schema{"description": t.Description}
			maps.Copy(described, s) // Copy s instead of modifying it, because it may be one of builtinTypes.
			s = described
		}
		out[t.Name] = s
	}
	return out
}

func (w *writer) headers() schema {
	out := schema{}
	for _, h := range w.spec.Headers {
		out[h[0]] = w.parameter("header "+h[0], "header", h)
	}
	return out
}

func (w *writer) paths() schema {
	out := schema{}
	for _, g := range w.spec.Groups {
		for i := range g.Routes {
			method, path, _ := strings.Cut(g.Routes[i].Pattern, " ")
			item, ok := out[path].(schema)
			if !ok {
				item = schema{}
				if strings.Contains(path, "{db}") {
					item["parameters"] = []any{schema{
						"name": "db", "in": "path", "required": true, "description": "the name of the database",
						"schema": builtinTypes["string"],
					}}
				}
				out[path] = item
			}
			item[OperationKey(method)] = w.operation(g.Name, &g.Routes[i])
		}
	}
	return out
}

// OperationKey returns the key under which an OpenAPI path item describes an HTTP method: the
// method's name in lower case. OpenAPI supports a fixed list of methods, so any other becomes an
// "x-" extension.
func OperationKey(method string) string {
	method = unicode15.ToLower(method)
	if slices.Contains([]string{"get", "put", "post", "delete", "options", "head", "patch", "trace"}, method) {
		return method
	}
	return "x-" + method
}

func (w *writer) operation(group string, r *Route) schema {
	op := schema{"operationId": operationID(r.Pattern), "tags": []any{group}, "summary": r.Summary, "x-needs": r.Permission}
	if r.IsPublic {
		op["security"] = []any{}
	}
	var params []any
	for _, p := range r.Query {
		params = append(params, w.parameter(r.Pattern, "query", p))
	}
	for _, name := range r.Headers {
		params = append(params, schema{"$ref": "#/components/parameters/" + name})
	}
	if params != nil {
		op["parameters"] = params
	}
	if len(r.Bodies) > 0 {
		content := schema{}
		for _, text := range r.Bodies {
			w.addContent(r.Pattern, text, content)
		}
		op["requestBody"] = schema{"content": content}
	}
	op["responses"] = w.responses(r)
	return op
}

// parameter returns the OpenAPI object for p. Its "in" property is "query" or "header".
func (w *writer) parameter(location, in string, p Param) schema {
	name, required := strings.CutSuffix(p[0], "!")
	text, defaultValue, hasDefault := strings.Cut(p[1], " = ")
	s := w.parseSchema(location+" "+name, text)
	if hasDefault {
		withDefault := schema{"default": defaultValue}
		if n, err := strconv.Atoi(defaultValue); err == nil {
			withDefault["default"] = n
		}
		maps.Copy(withDefault, s)
		s = withDefault
	}
	out := schema{"name": name, "in": in, "description": p[2], "schema": s}
	if required {
		out["required"] = true
	}
	return out
}

// responses returns the responses of r, plus a default response for all other errors.
func (w *writer) responses(r *Route) schema {
	out := schema{}
	for _, text := range r.Responses {
		status, body, _ := strings.Cut(text, " ")
		code, err := strconv.Atoi(status)
		if err != nil {
			w.err = errors.Join(w.err, fmt.Errorf("%s: response %q does not begin with a status", r.Pattern, text))
		}
		response, ok := out[status].(schema)
		if !ok {
			response = schema{"description": http.StatusText(code)}
			out[status] = response
		}
		if body != "" {
			content, ok := response["content"].(schema)
			if !ok {
				content = schema{}
				response["content"] = content
			}
			w.addContent(r.Pattern, body, content)
		}
	}
	out["default"] = schema{
		"description": "what went wrong", "content": schema{"application/json": schema{"schema": w.parseSchema("Failure", w.spec.Failure)}},
	}
	return out
}

// addContent adds a body to the content map of a request or response. text has one of the forms
// that Route.Bodies describes.
func (w *writer) addContent(location, text string, content schema) {
	media, typeText := "application/json", text
	if first, rest, _ := strings.Cut(text, " "); strings.Contains(first, "/") {
		media, typeText = first, rest
	}
	if typeText == "" {
		content[media] = schema{}
		return
	}
	content[media] = schema{"schema": w.parseSchema(location, typeText)}
}

// operationID returns the operation's name for generated clients. For example, "GET
// /databases/{db}/docs" becomes getDatabaseDocs.
func operationID(pattern string) string {
	method, path, _ := strings.Cut(pattern, " ")
	path = strings.Replace(path, "/databases/{db}/", "/database/", 1)
	if path == "/" {
		path = "/root"
	}
	words := strings.FieldsFunc(path, func(c rune) bool { return strings.ContainsRune("/-_.{}", c) })
	for i, word := range words {
		words[i] = unicode15.ToUpper(word[:1]) + word[1:]
	}
	return unicode15.ToLower(method) + strings.Join(words, "")
}
