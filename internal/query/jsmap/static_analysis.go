package jsmap

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/javascript"
)

// mapCall is one map(…) call in a text: the items that it reads, and its function.
type mapCall struct {
	source   entry.Source
	function []javascript.Token
}

// findMapCalls returns the map calls of a text. They must be at the top level, and must give the
// names of collections, counters and time series as string literals, so that it is known which
// items a definition reads before it runs.
func findMapCalls(text string) ([]mapCall, error) {
	tokens := javascript.Tokens(text)
	var calls []mapCall
	for i := 0; i < len(tokens); i++ {
		t := tokens[i]
		if isOpeningBracket(t) {
			i = closingBracket(tokens, i)
			continue
		}
		if t.Kind != javascript.Name || t.Text != "map" || i+1 == len(tokens) || !tokens[i+1].Is("(") {
			continue
		}
		c, err := parseMapCall(text, tokens, i)
		if err != nil {
			return nil, err
		}
		calls = append(calls, c)
	}
	if len(calls) == 0 {
		return nil, newCompileError(text, 0, "the definition contains no map",
			"write map('Collection', document => ({ Name: document.Name }))")
	}
	return calls, nil
}

// closingBracket returns the index of the bracket that closes the one at i, or len(tokens) if there
// is none.
func closingBracket(tokens []javascript.Token, i int) int {
	depth := 0
	for ; i < len(tokens); i++ {
		switch {
		case isOpeningBracket(tokens[i]):
			depth++
		case isClosingBracket(tokens[i]):
			if depth--; depth == 0 {
				return i
			}
		}
	}
	return len(tokens)
}

// parseMapCall parses the call whose name "map" is tokens[i]. The arguments are the name of a
// collection and a function. In counters.map and timeSeries.map, the collection is optional, and
// the name of a counter or time series may follow it. The function is either written in place, or
// is a single token such as the name of a function.
func parseMapCall(text string, tokens []javascript.Token, i int) (mapCall, error) {
	call := mapCall{}
	if i > 1 && tokens[i-1].Is(".") {
		switch tokens[i-2].Text {
		case "counters":
			call.source.Kind = entry.Counters
		case "timeSeries":
			call.source.Kind = entry.TimeSeries
		default:
			return call, newCompileError(text, tokens[i-2].Off, "a map must begin with map, counters.map or timeSeries.map", "")
		}
	}
	args := tokens[i+2 : min(closingBracket(tokens, i+1), len(tokens))]
	var names []string
	for len(args) > 1 && args[0].Kind == javascript.String && args[1].Is(",") {
		names = append(names, unquote(args[0].Text))
		args = args[2:]
	}
	if len(names) > 2 || len(names) != 1 && call.source.Kind == entry.Documents {
		return call, newCompileError(text, tokens[i].Off, "map needs the name of a collection and a function",
			"write map('Collection', document => ({ Name: document.Name }))")
	}
	if len(args) > 0 && args[len(args)-1].Is(",") {
		args = args[:len(args)-1]
	}
	if !slices.ContainsFunc(args, func(t javascript.Token) bool { return t.Is("=>") || t.Text == "function" }) && len(args) != 1 {
		return call, newCompileError(text, tokens[i].Off, "map needs a function",
			"functions are written document => ({ Name: document.Name })")
	}
	// With the name @all_docs, the map reads all collections. So does a map of counters or time
	// series without a collection name.
	if len(names) > 0 && names[0] != "@all_docs" {
		call.source.Collection = names[0]
	}
	if len(names) > 1 {
		call.source.Name = names[1]
	}
	call.function = args
	return call, nil
}

// unquote returns the content of a string literal. It handles only the escapes that collection
// names need.
func unquote(s string) string {
	s = s[1:max(1, len(s)-1)]
	return strings.NewReplacer(`\\`, `\`, `\'`, `'`, `\"`, `"`).Replace(s)
}

// resultShape describes the results of a function, as far as they can be determined without running
// it.
type resultShape struct {
	fields []string
	// dynamic is set if results may have other fields: the function returns something that is not
	// an object literal, or a literal has a spread or the dynamic field _.
	dynamic bool
	// exact is set if every result has exactly these fields. It is false for a function with
	// several object literals, because some of them may not be results.
	exact bool
}

// inferResultShape collects the fields of all object literals that the function returns or adds to
// its result. It is a heuristic on tokens: a literal counts if it follows =>, return, push, concat,
// or the ? or : of a conditional. A brace directly after => starts a block, not a literal.
//
// A function that returns a variable may have any fields, unless it also calls push or map. The
// variable is then assumed to be an array of the literals that were found.
func inferResultShape(function []javascript.Token) resultShape {
	s, returnsVariable, objectCount := resultShape{}, false, 0
	for i := 0; i < len(function); i++ {
		t := function[i]
		introducesResult := t.Is("=>") || t.Text == "return" && t.Kind == javascript.Name || t.Text == "push" ||
			t.Text == "concat" || t.Is("?") || t.Is(":")
		if !introducesResult {
			continue
		}
		k := i + 1
		for k < len(function) && (function[k].Is("(") || function[k].Is("[")) {
			k++
		}
		switch {
		case k == len(function):
		case function[k].Is("{") && (k > i+1 || !t.Is("=>")):
			objectCount++
			s.addObjectFields(function, k)
			i = closingBracket(function, k)
		case t.Text == "return" && function[k].Kind == javascript.Name &&
			!slices.Contains([]string{"null", "undefined", "return"}, function[k].Text):
			returnsVariable = true
		}
	}
	buildsArray := slices.ContainsFunc(function, func(t javascript.Token) bool { return t.Text == "push" || t.Text == "map" })
	s.dynamic = s.dynamic || returnsVariable && !buildsArray || len(s.fields) == 0
	s.exact = objectCount == 1 && !s.dynamic
	return s
}

// addObjectFields adds the fields of the object literal that starts at index i.
func (s *resultShape) addObjectFields(tokens []javascript.Token, i int) {
	last := closingBracket(tokens, i)
	for k := i + 1; k < last; k++ {
		t := tokens[k]
		startsProperty := tokens[k-1].Is("{") && k == i+1 || tokens[k-1].Is(",") || t.NewLine
		switch {
		case isOpeningBracket(t):
			k = closingBracket(tokens, k)
		case t.Is("..."):
			s.dynamic = true
		case startsProperty && (t.Kind == javascript.Name || t.Kind == javascript.String) && k+1 < len(tokens) &&
			(tokens[k+1].Is(":") || tokens[k+1].Is(",") || tokens[k+1].Is("}")):
			name := t.Text
			if t.Kind == javascript.String {
				name = unquote(name)
			}
			if name == "_" {
				s.dynamic = true
			} else if !slices.Contains(s.fields, name) {
				s.fields = append(s.fields, name)
			}
		}
	}
}

// checkSameFields returns an error, positioned at off in text, if s is known to have different
// fields than mapShape.
func (s resultShape) checkSameFields(text string, off int, mapShape resultShape) error {
	if !s.exact || !mapShape.exact {
		return nil
	}
	hint := "maps and reduce must return the same fields: " + strings.Join(mapShape.fields, ", ")
	for _, name := range mapShape.fields {
		if !slices.Contains(s.fields, name) {
			return newCompileError(text, off, "the results lack '"+name+"', which the maps return", hint)
		}
	}
	for _, name := range s.fields {
		if !slices.Contains(mapShape.fields, name) {
			return newCompileError(text, off, "the results have '"+name+"', which the maps do not return", hint)
		}
	}
	return nil
}
