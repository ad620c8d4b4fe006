// Package docs embeds the manual in the binary, for the Studio's help.
//
// Only the text is embedded. The images are screenshots of the Studio, which the reader already has
// open, and they would double the size of the embedded files.
package docs

import "embed"

// Pages holds the Markdown source of every page, by its path relative to this directory.
//
//go:embed *.md */*.md */*/*.md
var Pages embed.FS
