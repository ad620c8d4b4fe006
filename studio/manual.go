package studio

import (
	"encoding/json"
	"io/fs"
	"strings"
	"sync"
)

const (
	// manualPath is the directory under Path in which the manual is served, and contentsName is the
	// name of its table of contents, a JSON array of manualPage.
	manualPath   = "manual/"
	contentsName = manualPath + "contents.json"
)

// manualPage is one entry in the manual's table of contents.
type manualPage struct {
	Path     string
	Headings []string // as written, without the leading "#"; the first is the title
}

// addManual adds to assets the Markdown pages of the manual, which the Studio renders in the
// browser, and their table of contents. Each asset is built on its first request.
func addManual(assets map[string]func() asset, pages fs.FS) {
	names := fileNames(pages)
	for _, name := range names {
		assets[manualPath+name] = sync.OnceValue(func() asset { return newAsset("text/markdown; charset=utf-8", mustReadFile(pages, name)) })
	}
	assets[contentsName] = sync.OnceValue(func() asset {
		list := make([]manualPage, len(names))
		for i, name := range names {
			list[i] = manualPage{name, parseHeadings(string(mustReadFile(pages, name)))}
		}
		text, _ := json.Marshal(list) // cannot fail for strings
		return newAsset("application/json", text)
	})
}

// parseHeadings returns the headings of a Markdown page, ignoring lines in fenced code blocks.
func parseHeadings(page string) []string {
	headings, inCode := []string{}, false
	for line := range strings.Lines(page) {
		if strings.HasPrefix(line, "```") {
			inCode = !inCode
		}
		if text := strings.TrimLeft(line, "#"); !inCode && text != line && strings.HasPrefix(text, " ") {
			headings = append(headings, strings.TrimSpace(text))
		}
	}
	return headings
}
