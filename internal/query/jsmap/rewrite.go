package jsmap

import (
	"slices"

	"github.com/rookerydb/rookery/internal/query/javascript"
	"github.com/rookerydb/rookery/internal/query/script"
)

// rewrite converts a lenient definition to standard JavaScript. Definitions that were written for
// RavenDB rely on two things that the engine does not allow: a property of null or undefined is
// undefined, and the comma after an object property may be missing at the end of a line. rewrite
// therefore turns o.a.b into o?.a?.b and inserts the commas. Line numbers are preserved.

func rewrite(text string) script.RewrittenSource {
	inserted := append(missingCommas(javascript.Tokens(text)), script.OptionalChains(text)...)
	slices.SortStableFunc(inserted, func(a, b script.Insertion) int { return a.Off - b.Off })
	return script.RewrittenSource{Original: text, Insertions: inserted}
}

// missingCommas returns insertions for the commas that are missing between object properties on
// separate lines. A comma is missing if, directly inside an object literal, a line starts with a
// name or string followed by a colon, and the previous token ends a value.
func missingCommas(tokens []javascript.Token) (missing []script.Insertion) {
	var inObject []bool // for each open bracket, whether it starts an object literal
	for i, t := range tokens {
		isTemplate := t.Kind == javascript.Template // the pieces of a template literal enclose code
		if (isClosingBracket(t) || isTemplate && t.Text[0] == '}') && len(inObject) > 0 {
			inObject = inObject[:len(inObject)-1]
		}
		if isOpeningBracket(t) || isTemplate && !t.EndsValue {
			inObject = append(inObject, t.Is("{") && i > 0 && precedesObject(tokens[i-1]))
		}
		if t.NewLine && len(inObject) > 0 && inObject[len(inObject)-1] && i > 0 && (tokens[i-1].EndsValue || tokens[i-1].Is("}")) &&
			i+1 < len(tokens) &&
			(t.Kind == javascript.Name || t.Kind == javascript.String) && tokens[i+1].Is(":") {
			last := tokens[i-1]
			missing = append(missing, script.Insertion{Off: last.Off + len(last.Text), Text: ","})
		}
	}
	return missing
}

// precedesObject reports whether a brace after t starts an object literal rather than a block.
func precedesObject(t javascript.Token) bool {
	if t.Kind == javascript.Name {
		return t.Text == "return" || t.Text == "typeof" || t.Text == "in" || t.Text == "of"
	}
	return t.Kind == javascript.Punctuator && !slices.Contains([]string{")", "}", "]", ";", "{", "=>"}, t.Text)
}

func isOpeningBracket(t javascript.Token) bool { return t.Is("(") || t.Is("[") || t.Is("{") }
func isClosingBracket(t javascript.Token) bool { return t.Is(")") || t.Is("]") || t.Is("}") }
