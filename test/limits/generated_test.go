package limits

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
)

// filler makes up the generated strings. It is no valid host, so no request makes the node connect
// to anything.
const filler = "!"

type schema struct {
	Ref        string `json:"$ref"`
	Type       any
	Items      *schema
	Properties map[string]*schema
	AnyOf      []*schema
}

func (s *schema) is(kind string) bool { return s != nil && strings.Contains(fmt.Sprint(s.Type), kind) }

type operation struct {
	RequestBody *struct {
		Content map[string]struct{ Schema *schema }
	}
}

type apiDocument struct {
	Paths      map[string]map[string]json.RawMessage
	Components struct{ Schemas map[string]*schema }
}

func (d *apiDocument) resolve(s *schema) *schema {
	switch {
	case s == nil:
		return &schema{}
	case s.Ref != "":
		return d.resolve(d.Components.Schemas[path.Base(s.Ref)])
	case len(s.AnyOf) > 0:
		return d.resolve(s.AnyOf[0])
	}
	return s
}

// generatedCases returns the cases for the routes that testdata/routes.txt marks as generated. Reads
// run on the largest document and on the largest collection. Bodies get long strings and long lists.
func (n *node) generatedCases(t *testing.T) (cases []testCase) {
	t.Helper()
	var document apiDocument
	if err := json.Unmarshal([]byte(n.must(t, "", "GET /openapi.json", "")), &document); err != nil {
		t.Fatal(err)
	}
	routes := readRoutes(t, "testdata/routes.txt")
	for _, route := range slices.Sorted(maps.Keys(routes)) {
		if routes[route] != "generated" {
			continue
		}
		method, routePath, _ := strings.Cut(route, " ")
		add := func(variant, database, query string, body func(int) string) {
			target := strings.Replace(route, "/databases/{db}/", "", 1)
			name := "generated " + target + " " + variant
			cases = append(cases, testCase{name: name, database: database, target: target + query, body: body, isGenerated: true, isInvalid: true})
		}
		var op operation
		_ = json.Unmarshal(document.Paths[routePath][strings.ToLower(method)], &op) // OpenAPI has no method RESET.
		switch {
		case op.RequestBody != nil:
			body := document.resolve(op.RequestBody.Content["application/json"].Schema)
			add("strings", "", "?name=a", func(bytes int) string { return document.fill(body, "string", bytes) })
			if document.fill(body, "array", 0) != "" {
				add("lists", "", "?name=a", func(bytes int) string { return document.fill(body, "array", bytes) })
			}
		case method == "GET":
			add("large", "large", "?id=large&docId=large&collection=Logs&pageSize=2000000000", nil)
			add("many", "many", "?name=Items&collection=Items&pageSize=2000000000", nil)
		default:
			long := strings.Repeat(filler, min(300<<10, n.bodyBytesMax/256))
			add("parameters", "", "?id="+long+"&name="+long+"&key="+long, nil)
		}
	}
	return cases
}

// fill returns an object whose properties of one kind, "string" or "array", share the given size. It
// returns "" if s has no arrays to fill.
func (d *apiDocument) fill(s *schema, kind string, bytes int) string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(s.Properties)), func(name string) bool {
		return !d.resolve(s.Properties[name]).is(kind)
	})
	if len(names) == 0 && kind == "array" {
		return ""
	} else if len(names) == 0 {
		names = []string{"Name"}
	}
	var members []string
	for _, name := range names {
		share := bytes / len(names)
		var value string
		switch {
		case kind == "string":
			value = `"` + strings.Repeat(filler, share) + `"`
		case d.resolve(d.resolve(s.Properties[name]).Items).is("string"):
			value = list("[", `"`+filler+`"`, "]")(share)
		default:
			value = list("[", "{}", "]")(share)
		}
		members = append(members, `"`+name+`":`+value)
	}
	return "{" + strings.Join(members, ",") + "}"
}
