package api_test

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/openapi"
)

var update = flag.Bool("update", false, "regenerate the route descriptions in docs/http.md and testdata")

const httpPage = "../../../docs/http.md"

// docs/http.md has a section for each route. Each section starts with text that is generated from
// the route's description, between markers, and continues with prose that is not generated.
func TestHTTPDocs_CoverEveryRoute(t *testing.T) {
	t.Parallel()
	content, err := os.ReadFile(httpPage)
	if err != nil {
		t.Fatal(err)
	}
	spec := api.Describe(api.Routes(), "test")
	page := strings.ReplaceAll(string(content), "\r\n", "\n")
	want := replaceBetweenMarkers(t, page, "routes", routeList(spec))
	want = replaceBetweenMarkers(t, want, "types", typeList(spec))
	for _, g := range spec.Groups {
		for i := range g.Routes {
			want = updateSection(t, want, &g.Routes[i])
		}
	}
	if *update && page != want {
		if err := os.WriteFile(httpPage, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if page != want {
		t.Error(`docs/http.md does not match the route table: run "make golden", or go test ./internal/server/api -run TestHTTPDocs -update`)
	}
	for _, m := range regexp.MustCompile("(?m)^### `(.+)`$").FindAllStringSubmatch(page, -1) {
		if apitest.FindRoute(strings.Fields(m[1])[0], strings.Fields(m[1])[1]) != m[1] {
			t.Errorf("section %s matches no route", m[1])
		}
	}
}

// replaceBetweenMarkers returns page with text in place of the content between the named markers.
func replaceBetweenMarkers(t *testing.T, page, name, text string) string {
	t.Helper()
	startMarker, endMarker := "<!-- "+name+": make golden -->\n", "<!-- end of "+name+" -->"
	before, rest, ok1 := strings.Cut(page, startMarker)
	_, after, ok2 := strings.Cut(rest, endMarker)
	if !ok1 || !ok2 {
		t.Fatalf("the markers around the %s are missing", name)
	}
	return before + startMarker + "\n" + text + "\n" + endMarker + after
}

// updateSection returns page with the generated text at the start of r's section brought up to
// date.
func updateSection(t *testing.T, page string, r *openapi.Route) string {
	t.Helper()
	const startMarker, endMarker = "<!-- described -->\n", "<!-- end -->\n"
	heading := "### `" + r.Pattern + "`\n"
	before, after, ok := strings.Cut(page, heading)
	if !ok {
		t.Errorf("docs/http.md has no section %s: add one that covers what the route's description does not", strings.TrimSpace(heading))
		return page
	}
	after = strings.TrimPrefix(after, "\n")
	if rest, ok := strings.CutPrefix(after, startMarker); ok {
		if _, after, ok = strings.Cut(rest, endMarker); !ok {
			t.Fatalf("section %s is missing the marker %s", r.Pattern, endMarker)
		}
		after = strings.TrimPrefix(after, "\n")
	}
	return before + heading + "\n" + startMarker + routeMarkdown(r) + endMarker + "\n" + after
}

// routeMarkdown renders the description of a route as Markdown. Each query parameter is an
// openapi.Param: a name, which ends in "!" if the parameter is required, a type and a description.
func routeMarkdown(r *openapi.Route) string {
	b := &strings.Builder{}
	fmt.Fprintf(b, "%s Open to: %s.\n\n", r.Summary, r.Permission)
	if len(r.Query) > 0 {
		b.WriteString("| parameter | type | |\n|---|---|---|\n")
	}
	for _, p := range r.Query {
		name, required := strings.CutSuffix(p[0], "!")
		description := p[2]
		if required {
			description += "; required"
		}
		fmt.Fprintf(b, "| `%s` | %s | %s |\n", name, escapeCell(inlineCode(p[1])), escapeCell(description))
	}
	if len(r.Query) > 0 {
		b.WriteString("\n")
	}
	if len(r.Headers) > 0 {
		fmt.Fprintf(b, "- headers: `%s`\n", strings.Join(r.Headers, "`, `"))
	}
	if len(r.Bodies) > 0 {
		fmt.Fprintf(b, "- takes: %s\n", inlineCode(strings.Join(r.Bodies, "`, or `")))
	}
	responses := make([]string, len(r.Responses))
	for i, response := range r.Responses {
		status, body, _ := strings.Cut(response, " ")
		responses[i] = status
		if body != "" {
			responses[i] += " " + inlineCode(body)
		}
	}
	fmt.Fprintf(b, "- gives: %s\n", strings.Join(responses, "; "))
	return b.String()
}

// inlineCode formats a type as a Markdown code span on one line.
func inlineCode(text string) string { return "`" + strings.Join(strings.Fields(text), " ") + "`" }

// escapeCell escapes the pipe characters in text, which would end a Markdown table cell.
func escapeCell(text string) string { return strings.ReplaceAll(text, "|", `\|`) }

// routeList renders the Markdown table of all routes, with their permissions and summaries.
func routeList(s *openapi.Spec) string {
	b := &strings.Builder{}
	b.WriteString("| method | path | needs | |\n|---|---|---|---|\n")
	summaries := map[string]string{}
	for _, g := range s.Groups {
		for _, r := range g.Routes {
			summaries[r.Pattern] = r.Summary
		}
	}
	for _, r := range api.Routes() {
		fmt.Fprintf(b, "| %s | `%s` | %s | %s |\n", r.Method, r.Path, r.Permission.String(), summaries[r.Method+" "+r.Path])
	}
	return b.String()
}

// typeList renders the named types of s as a Markdown code block.
func typeList(s *openapi.Spec) string {
	b := &strings.Builder{}
	b.WriteString("```ts\n")
	for _, typ := range s.Types {
		if typ.Description != "" {
			b.WriteString("// " + typ.Description + "\n")
		}
		for i, line := range strings.Split("type "+typ.Name+" = "+typ.Definition, "\n") {
			if i > 0 {
				line = "  " + strings.TrimSpace(line)
			}
			b.WriteString(line + "\n")
		}
	}
	b.WriteString("```\n")
	return b.String()
}
