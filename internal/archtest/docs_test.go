package archtest_test

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	// pageLink captures the target of a Markdown link.
	pageLink    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	pageHeading = regexp.MustCompile(`(?m)^#+ +(.+)$`)
	// citedTest and citedPath capture the name of a test, or a path in the repository, that is
	// alone in a code span.
	citedTest    = regexp.MustCompile("`(Test[A-Z]\\w*)`")
	citedPath    = regexp.MustCompile("`((?:bench|client|cmd|docs|examples|internal|rookerytest|studio|test|tools)/[\\w./-]+)`")
	codeBlock    = regexp.MustCompile("(?ms)^```.*?^```")
	codeSpan     = regexp.MustCompile("`[^`\n]*`")
	testFuncDecl = regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	// notInFragment matches the characters of a heading that its URL fragment omits.
	notInFragment = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

// headingFragment returns the URL fragment that links to a Markdown heading.
func headingFragment(heading string) string {
	return strings.ReplaceAll(notInFragment.ReplaceAllString(strings.ToLower(strings.TrimSpace(heading)), ""), " ", "-")
}

// brokenReferences returns a message for each file, heading or test that the pages refer to but
// that does not exist. It ignores code blocks, links inside code spans, and links to other sites.
//
// pages maps the path of each page to its text, and tests is the set of all test names. The exists
// function must report true for directories as well as files.
func brokenReferences(pages map[string]string, exists func(name string) bool, tests map[string]bool) (problems []string) {
	headingLinks := map[string]bool{}
	for name, text := range pages {
		for _, heading := range pageHeading.FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
			headingLinks[name+"#"+headingFragment(heading[1])] = true
		}
	}
	for name, text := range pages {
		text = codeBlock.ReplaceAllString(text, "")
		for _, link := range pageLink.FindAllStringSubmatch(codeSpan.ReplaceAllString(text, ""), -1) {
			if strings.Contains(link[1], "://") {
				continue
			}
			file, fragment, hasFragment := strings.Cut(link[1], "#")
			target := path.Join(path.Dir(name), file)
			if file == "" {
				target = name
			}
			if !exists(target) || hasFragment && !headingLinks[target+"#"+fragment] {
				problems = append(problems, fmt.Sprintf("%s links to %s, which does not exist", name, link[1]))
			}
		}
		for _, named := range citedPath.FindAllStringSubmatch(text, -1) {
			if !exists(named[1]) {
				problems = append(problems, fmt.Sprintf("%s names %s, which does not exist", name, named[1]))
			}
		}
		for _, test := range citedTest.FindAllStringSubmatch(text, -1) {
			if !tests[test[1]] {
				problems = append(problems, fmt.Sprintf("%s names %s, and there is no such test", name, test[1]))
			}
		}
	}
	return problems
}

// Links between pages resolve, and the paths and tests that pages cite exist.
func TestDocs_HaveNoBrokenReferences(t *testing.T) {
	pages, tests := map[string]string{}, map[string]bool{}
	for _, name := range repositoryFiles(t) {
		isPage := strings.HasSuffix(name, ".md")
		if !isPage && !strings.HasSuffix(name, "_test.go") {
			continue
		}
		text, err := os.ReadFile(path.Join(root, name))
		if os.IsNotExist(err) {
			continue // deleted from the working tree, but still in the git index
		}
		if err != nil {
			t.Fatal(err)
		}
		if isPage {
			pages[name] = string(text)
		}
		for _, test := range testFuncDecl.FindAllSubmatch(text, -1) {
			tests[string(test[1])] = true
		}
	}
	exists := func(name string) bool {
		_, err := os.Stat(path.Join(root, name))
		return err == nil
	}
	for _, problem := range brokenReferences(pages, exists, tests) {
		t.Error(problem)
	}
}

func TestDocs_DetectsBrokenReferences(t *testing.T) {
	pages := map[string]string{"docs/b.md": "# B\n\n### `GET /x/{y}`\n```sh\n# no heading\n```\n"}
	wantBroken := func(text string, want int) {
		t.Helper()
		pages["docs/a.md"] = text
		exists := func(name string) bool { return pages[name] != "" || name == "README.md" }
		if got := brokenReferences(pages, exists, map[string]bool{"TestX_Y": true}); len(got) != want {
			t.Errorf("brokenReferences(%q) = %q, want %d problems", text, got, want)
		}
	}
	wantBroken("[b](b.md), [up](../README.md), [far](https://example.org/x), [x](b.md#get-xy), `TestX_Y`", 0)
	wantBroken("## Own place\n[here](#own-place)", 0)
	wantBroken("[c](c.md)", 1)
	wantBroken("[x](b.md#no-heading) and [x](#b)", 2)
	wantBroken("`TestX_Z` proves it", 1)
	wantBroken("`docs/b.md` and `docs/c.md`, `go run ./docs/c.md`", 1)
	wantBroken("```\n[c](c.md)\n```\n`is[T](err)`", 0)
}
