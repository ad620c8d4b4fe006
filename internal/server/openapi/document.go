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
)

// Document returns the OpenAPI 3.1 document for s, as JSON.
func Document(s *Surface) ([]byte, error) {
	w := writer{surface: s}
	doc := schema{
		"openapi":    "3.1.0",
		"info":       schema{"title": s.Title, "version": s.Version, "description": s.Summary},
		"tags":       w.tags(),
		"paths":      w.paths(),
		"components": schema{"schemas": w.types(), "parameters": w.headers()},
	}
	if w.err != nil {
		return nil, w.err
	}
	return json.Marshal(doc)
}

// writer builds the document. It collects all errors in the descriptions, so that they are reported
// together.
type writer struct {
	surface *Surface
	err     error
}

func (w *writer) typed(where, text string) schema {
	s, err := parseType(text)
	if err != nil {
		w.err = errors.Join(w.err, fmt.Errorf("%s: %w", where, err))
	}
	return s
}

func (w *writer) tags() []any {
	var out []any
	for _, g := range w.surface.Groups {
		out = append(out, schema{"name": g.Name})
	}
	return out
}

func (w *writer) types() schema {
	out := schema{}
	for _, t := range w.surface.Types {
		s := w.typed(t.Name, t.Is)
		if t.Means != "" {
			described := schema{"description": t.Means}
			maps.Copy(described, s) // copy s, because it may be shared
			s = described
		}
		out[t.Name] = s
	}
	return out
}

func (w *writer) headers() schema {
	out := schema{}
	for _, h := range w.surface.Headers {
		out[h[0]] = w.parameter("header "+h[0], "header", h)
	}
	return out
}

func (w *writer) paths() schema {
	out := schema{}
	for _, g := range w.surface.Groups {
		for i := range g.Routes {
			method, path, _ := strings.Cut(g.Routes[i].At, " ")
			item, ok := out[path].(schema)
			if !ok {
				item = schema{}
				if strings.Contains(path, "{db}") {
					item["parameters"] = []any{schema{
						"name": "db", "in": "path", "required": true, "description": "the name of the database", "schema": plain["string"],
					}}
				}
				out[path] = item
			}
			item[MethodMember(method)] = w.operation(g.Name, &g.Routes[i])
		}
	}
	return out
}

// OperationKey returns the key under which an OpenAPI path item describes an HTTP method: the
// method's name in lower case. OpenAPI supports a fixed list of methods, so any other becomes an
// "x-" extension.
func MethodMember(method string) string {
	method = strings.ToLower(method)
	if slices.Contains([]string{"get", "put", "post", "delete", "options", "head", "patch", "trace"}, method) {
		return method
	}
	return "x-" + method
}

func (w *writer) operation(group string, r *Route) schema {
	op := schema{"operationId": operationID(r.At), "tags": []any{group}, "summary": r.Does, "x-needs": r.Needs}
	var params []any
	for _, p := range r.Query {
		params = append(params, w.parameter(r.At, "query", p))
	}
	for _, name := range r.Headers {
		params = append(params, schema{"$ref": "#/components/parameters/" + name})
	}
	if params != nil {
		op["parameters"] = params
	}
	if len(r.Takes) > 0 {
		content := schema{}
		for _, text := range r.Takes {
			w.content(r.At, text, content)
		}
		op["requestBody"] = schema{"content": content}
	}
	op["responses"] = w.answers(r)
	return op
}

// parameter returns the OpenAPI object for p, which is in the query string or a header.
func (w *writer) parameter(where, in string, p Param) schema {
	name, required := strings.CutSuffix(p[0], "!")
	text, fallback, hasDefault := strings.Cut(p[1], " = ")
	s := w.typed(where+" "+name, text)
	if hasDefault {
		with := schema{"default": fallback}
		if n, err := strconv.Atoi(fallback); err == nil {
			with["default"] = n
		}
		maps.Copy(with, s)
		s = with
	}
	out := schema{"name": name, "in": in, "description": p[2], "schema": s}
	if required {
		out["required"] = true
	}
	return out
}

// responses returns the responses of r, plus a default response for all other errors.
func (w *writer) answers(r *Route) schema {
	out := schema{}
	for _, text := range r.Gives {
		status, body, _ := strings.Cut(text, " ")
		code, err := strconv.Atoi(status)
		if err != nil {
			w.err = errors.Join(w.err, fmt.Errorf("%s: answer %q begins with no status", r.At, text))
		}
		answer, ok := out[status].(schema)
		if !ok {
			answer = schema{"description": http.StatusText(code)}
			out[status] = answer
		}
		if body != "" {
			content, ok := answer["content"].(schema)
			if !ok {
				content = schema{}
				answer["content"] = content
			}
			w.content(r.At, body, content)
		}
	}
	out["default"] = schema{"description": "what went wrong", "content": schema{"application/json": schema{"schema": w.typed("Failure", w.surface.Failure)}}}
	return out
}

// addContent adds a body to the content map of a request or response.
func (w *writer) content(where, text string, to schema) {
	media, is := "application/json", text
	if first, rest, _ := strings.Cut(text, " "); strings.Contains(first, "/") {
		media, is = first, rest
	}
	if is == "" {
		to[media] = schema{}
		return
	}
	to[media] = schema{"schema": w.typed(where, is)}
}

// operationID returns the operation's name for generated clients. For example, "GET
// /databases/{db}/docs" becomes getDatabaseDocs.
func operationID(at string) string {
	method, path, _ := strings.Cut(at, " ")
	path = strings.Replace(path, "/databases/{db}/", "/database/", 1)
	if path == "/" {
		path = "/root"
	}
	words := strings.FieldsFunc(path, func(c rune) bool { return strings.ContainsRune("/-_.{}", c) })
	for i, word := range words {
		words[i] = strings.ToUpper(word[:1]) + word[1:]
	}
	return strings.ToLower(method) + strings.Join(words, "")
}
