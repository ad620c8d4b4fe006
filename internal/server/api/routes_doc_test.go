package api_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/openapi"
)

var update = flag.Bool("update", false, "regenerate the route descriptions in docs/reference/http and testdata")

const httpDocsDir = "../../../docs/reference/http"

// docs/reference/http has a section for each route. Each section starts with text that is generated
// from the route's description, between markers, and continues with prose that is not generated.
func TestHTTPDocs_CoverEveryRoute(t *testing.T) {
	t.Parallel()
	paths, err := filepath.Glob(httpDocsDir + "/*.md")
	if err != nil {
		t.Fatal(err)
	}
	spec := api.Describe(api.Routes(), "test")
	undocumented := map[string]*openapi.Route{}
	for _, g := range spec.Groups {
		for i := range g.Routes {
			undocumented[g.Routes[i].Pattern] = &g.Routes[i]
		}
	}
	for _, path := range paths {
		checkGenerated(t, path, func(page string) string {
			switch filepath.Base(path) {
			case "routes.md":
				return replaceBetweenMarkers(t, page, "routes", routeList(spec))
			case "types.md":
				return replaceBetweenMarkers(t, page, "types", typeList(spec))
			}
			for _, m := range routeHeading.FindAllStringSubmatch(page, -1) {
				if undocumented[m[1]] == nil {
					t.Fatalf("%s: section %s is a duplicate, or matches no route", path, m[1])
				}
				page = updateSection(t, page, undocumented[m[1]])
				delete(undocumented, m[1])
			}
			return page
		})
	}
	for pattern := range undocumented {
		t.Errorf("docs/reference/http has no section for %s: add one that covers what the route's description does not", pattern)
	}
}

var routeHeading = regexp.MustCompile("(?m)^### `(.+)`$")

// checkGenerated checks that regenerate leaves a page unchanged, or with -update saves its result.
func checkGenerated(t *testing.T, path string, regenerate func(page string) string) {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	page := strings.ReplaceAll(string(content), "\r\n", "\n")
	want := strings.TrimRight(regenerate(page), "\n") + "\n"
	if page == want {
		return
	}
	if !*update {
		t.Errorf(`%s does not match the route table: run "make golden"`, path)
	} else if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
		t.Fatal(err)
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
	before, after, _ := strings.Cut(page, heading)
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
