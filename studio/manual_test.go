package studio

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestSplitSections_SkipsCodeBlocks(t *testing.T) {
	headings, texts := splitSections("# Title\r\n\n#hash\n```sh\n# a comment\n```\n### `GET /x`")
	if diff := cmp.Diff([][]string{headings, texts}, [][]string{{"Title", "`GET /x`"}, {"\n#hash\n```sh\n# a comment\n```\n", ""}}); diff != "" {
		t.Errorf("(-got +want):\n%s", diff)
	}
}

// The Help button of each view links to a page that the binary serves, and to a heading that exists
// on that page. A heading's anchor is its text in lower case, without punctuation, and with hyphens
// for spaces. The test also checks that nothing but Markdown pages is served from the manual.
func TestManual_HasHelpForEveryView(t *testing.T) {
	h := Handler()
	fetch := func(name string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, Path+name, http.NoBody))
		return w
	}
	var pages []manualPage
	if err := json.Unmarshal(fetch(contentsName).Body.Bytes(), &pages); err != nil {
		t.Fatal(err)
	}
	anchors, notInAnchor := map[string]bool{}, regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
	for _, p := range pages {
		if anchors[p.Path] = true; len(p.Headings) == 0 {
			t.Errorf("docs/%s has no title", p.Path)
		}
		if p.Group == "" && p.Path != indexPage && path.Dir(path.Dir(p.Path)) != "internals" {
			t.Errorf("docs/%s is not listed in docs/%s", p.Path, indexPage)
		}
		for _, heading := range p.Headings {
			anchors[p.Path+"#"+strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")] = true
		}
	}
	source, err := os.ReadFile("ui/src/views.ts")
	if err != nil {
		t.Fatal(err)
	}
	helpLinks := regexp.MustCompile(`(?m)^    help: "(.*)",$`).FindAllSubmatch(source, -1)
	if views := strings.Count(string(source), "\n    path: "); len(helpLinks) != views || views == 0 {
		t.Errorf("%d of %d views have a help link, want all", len(helpLinks), views)
	}
	for _, help := range helpLinks {
		if !anchors[string(help[1])] {
			t.Errorf("views.ts names %s, which is not in docs", help[1])
		}
	}

	if w := fetch(manualPath + "start/first-steps.md"); !strings.HasPrefix(w.Body.String(), "# ") ||
		w.Header().Get("Content-Type") != "text/markdown; charset=utf-8" {
		t.Errorf("GET of a manual page returned status %d with headers %v, want Markdown", w.Code, w.Header())
	}
	for _, name := range []string{"docs.go", "images/query.png", "../index.html", "start"} {
		if w := fetch(manualPath + name); w.Code != http.StatusNotFound {
			t.Errorf("%s: status %d, want 404", name, w.Code)
		}
	}
}
