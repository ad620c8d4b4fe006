package studio

import (
	"encoding/json"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"sync"
)

const (
	manualPath   = "manual/"                    // the directory under Path in which the manual is served
	contentsName = manualPath + "contents.json" // a JSON array of manualPage, in reading order
	textsName    = manualPath + "texts.json"    // the text under each heading, by page, for the search
	indexPage    = "README.md"                  // the page that lists the others
)

// manualPage is one entry in the manual's table of contents.
type manualPage struct {
	Path     string
	Group    string   // the heading under which the index lists the page; empty if it does not
	Headings []string // as written, without the leading "#"; the first is the title
}

// addManual adds to assets the Markdown pages of the manual, which the Studio renders in the
// browser, their table of contents, and their texts. Each asset is built on its first request.
func addManual(assets map[string]func() asset, pages fs.FS) {
	names := fileNames(pages)
	for _, name := range names {
		assets[manualPath+name] = sync.OnceValue(func() asset { return newAsset("text/markdown; charset=utf-8", mustReadFile(pages, name)) })
	}
	assets[contentsName] = sync.OnceValue(func() asset { return newJSONAsset(tableOfContents(pages, names)) })
	assets[textsName] = sync.OnceValue(func() asset {
		texts := map[string][]string{}
		for _, name := range names {
			_, texts[name] = splitSections(string(mustReadFile(pages, name)))
		}
		return newJSONAsset(texts)
	})
}

func newJSONAsset(v any) asset {
	text, _ := json.Marshal(v) // cannot fail for strings
	return newAsset("application/json", text)
}

// tableOfContents lists the named pages in the order in which the index links to them, followed by
// the remaining pages.
func tableOfContents(pages fs.FS, names []string) (contents []manualPage) {
	add := func(name, group string) {
		if slices.Contains(names, name) && !slices.ContainsFunc(contents, func(p manualPage) bool { return p.Path == name }) {
			headings, _ := splitSections(string(mustReadFile(pages, name)))
			contents = append(contents, manualPage{Path: name, Group: group, Headings: headings})
		}
	}
	linkTarget := regexp.MustCompile(`\]\(([^)#]+)`)
	groups, texts := splitSections(string(mustReadFile(pages, indexPage)))
	for i, group := range groups {
		for _, link := range linkTarget.FindAllStringSubmatch(texts[i], -1) {
			add(link[1], group)
		}
	}
	for _, name := range names {
		add(name, "")
	}
	return contents
}

// splitSections returns the headings of a Markdown page, and the text between each heading and the
// next. A line in a fenced code block is never a heading.
func splitSections(page string) (headings, texts []string) {
	inCode, start, end := false, 0, 0
	for line := range strings.Lines(page) {
		end += len(line)
		if strings.HasPrefix(line, "```") {
			inCode = !inCode
		}
		if text := strings.TrimLeft(line, "#"); !inCode && text != line && strings.HasPrefix(text, " ") {
			headings = append(headings, strings.TrimSpace(text))
			texts = append(texts, "")
			start = end
		} else if len(texts) > 0 {
			texts[len(texts)-1] = page[start:end]
		}
	}
	return headings, texts
}
