package index

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Prefixes of the index names that are reserved for the server.
const (
	AutoPrefix        = "Auto/"
	ReplacementPrefix = "ReplacementOf/" // followed by the name of the index that is being replaced
)

// foldName returns the form in which index names and collection names are compared.
func foldName(name string) string { return unicode15.ToLower(name) }

// checkName returns the reason why a static index cannot have the name, or "" if it can.
func checkName(name string) string {
	switch {
	case name == "":
		return "it has no name"
	case !utf8.ValidString(name):
		return "its name is not valid UTF-8"
	case utf8.RuneCountInString(name) > nameRunesMax:
		return fmt.Sprintf("its name is longer than %d characters", nameRunesMax)
	case strings.HasPrefix(foldName(name), foldName(AutoPrefix)):
		return "names that begin with " + AutoPrefix + " are reserved for auto-indexes"
	case IsReplacementName(name):
		return "names that begin with " + ReplacementPrefix + " are reserved for replacement indexes"
	}
	for _, r := range name {
		if !unicode.IsPrint(r) {
			return fmt.Sprintf("its name must not contain the unprintable character %U", r)
		}
	}
	return ""
}
