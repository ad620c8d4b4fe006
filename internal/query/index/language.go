package index

import (
	"regexp"
	"strings"
)

// language is the language in which a definition is written.
type language uint8

const (
	javaScript language = iota
	cSharp
)

// Patterns that determine the language and the source of a map from how it starts, as clients do.
//
//   - commentPattern matches the comments, which are removed first.
//   - cSharpPattern matches C#: "from o in docs.Orders …", "docs.Orders.Select(…)" and the like.
//   - scriptMapPattern matches "counters.map(" and "timeSeries.map(", which are JavaScript although
//     cSharpPattern matches them too.
//   - sourcePattern captures "counters" or "timeSeries", in either language.
var (
	commentPattern   = regexp.MustCompile(`(?s)/\*.*?\*/|//[^\n]*`)
	cSharpPattern    = regexp.MustCompile(`(?i)^(from\b|docs\b|timeseries\b|counters\b)|^(\(\s*)+from\s+\w+\s+in\s|^(` + staticCall + `)`)
	scriptMapPattern = regexp.MustCompile(`(?i)^(timeseries|counters)\s*\.\s*map\s*\(`)
	sourcePattern    = regexp.MustCompile(`(?i)^(?:[(\s]|` + staticCall + `)*(?:from\s+\S+\s+in\s+)?(timeseries|counters)\b`)
)

// staticCall matches the start of a LINQ method in its static form, such as "Enumerable.Select(".
const staticCall = `(?:System\.Linq\.|Dynamic)?Enumerable\.\w+\s*\(`

// detectLanguage detects the language of a map from how it starts.
func detectLanguage(text string) language {
	text = stripComments(text)
	if cSharpPattern.MatchString(text) && !scriptMapPattern.MatchString(text) {
		return cSharp
	}
	return javaScript
}

// stripComments returns text without comments and surrounding white space.
func stripComments(text string) string {
	return strings.TrimSpace(commentPattern.ReplaceAllString(text, " "))
}

// deriveType derives the type and the source type of an index from its definition.
func deriveType(d *Definition) (Type, SourceType) {
	if len(d.Maps) == 0 {
		return TypeMap, SourceDocuments
	}
	source := SourceDocuments
	if m := sourcePattern.FindStringSubmatch(stripComments(d.Maps[0])); m != nil {
		source = SourceTimeSeries
		if strings.EqualFold(m[1], "counters") {
			source = SourceCounters
		}
	}
	types := map[language][2]Type{
		javaScript: {TypeJavaScriptMap, TypeJavaScriptMapReduce}, cSharp: {TypeMap, TypeMapReduce},
	}[detectLanguage(d.Maps[0])]
	if d.Reduce != "" {
		return types[1], source
	}
	return types[0], source
}
