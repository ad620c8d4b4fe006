// Package docs is the manual, as files that the binary carries for the Studio's help.
//
// Only the text is embedded. The pictures show the Studio, which the reader has open, and would double the size.
package docs

import "embed"

// Pages has every page in Markdown, by its path below this folder.
//
//go:embed *.md */*.md
var Pages embed.FS
