package oracles

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
)

// An expression is a field of the document, or a rule of the grammar with its operands.
type expression struct {
	typ, text  string
	difference string // the way in which the rule may differ from .NET, or ""
	operands   []*expression
	differs    bool // its value or that of an operand is not the one of .NET
}

// A grammar is the content of testdata/grammar.txt.
type grammar struct {
	rules      []expression
	words      map[string][]string
	fields     map[string][]*expression // by type
	document   map[string]json.RawMessage
	properties string // the declarations of the fields in C#
}

func parseGrammar(text string) *grammar {
	g := &grammar{words: map[string][]string{}, fields: map[string][]*expression{}, document: map[string]json.RawMessage{}}
	for _, line := range splitLines(text) {
		head, alternatives, _ := strings.Cut(line, ": ")
		kind, name, _ := strings.Cut(head, " ")
		name, difference, _ := strings.Cut(name, ", ")
		for item := range strings.SplitSeq(alternatives, " | ") {
			switch kind {
			case "words":
				g.words[name] = append(g.words[name], item)
			case "rule":
				g.rules = append(g.rules, expression{typ: name, text: item, difference: difference})
			case "fields":
				g.addField(name, item)
			}
		}
	}
	return g
}

func (g *grammar) addField(typ, value string) {
	name := fmt.Sprint("F", len(g.document))
	g.document[name] = json.RawMessage(value)
	g.properties += fmt.Sprintf("public %s %s { get; set; }\n", typ, name)
	text := "o." + name
	if typ == "double" { // JSON does not distinguish it from a decimal.
		text = "((double) " + text + ")"
	}
	g.fields[typ] = append(g.fields[typ], &expression{typ: typ, text: text})
}

var placeholder = regexp.MustCompile(`<[\w\[\]]+>`)

// generate returns distinct expressions. Their operands come before them, so the first that differs from
// .NET is a smallest example.
func (g *grammar) generate(r *rand.Rand, count int) (all []*expression) {
	const operandBytesMax = 120
	earlier, seen := map[string][]*expression{}, map[string]bool{}
	for len(all) < count {
		e := new(pick(r, g.rules...))
		e.text = placeholder.ReplaceAllStringFunc(e.text, func(s string) string {
			name := strings.Trim(s, "<>")
			candidates := g.fields[name]
			switch {
			case g.words[name] != nil:
				return pick(r, g.words[name]...)
			case candidates == nil: // This is the name of a group in a regular expression.
				return s
			case earlier[name] != nil && r.IntN(2) == 0:
				candidates = earlier[name]
			}
			operand := pick(r, candidates...)
			e.operands = append(e.operands, operand)
			return operand.text
		})
		if seen[e.text] {
			continue
		}
		seen[e.text] = true
		all = append(all, e)
		if len(e.text) <= operandBytesMax {
			earlier[e.typ] = append(earlier[e.typ], e)
		}
	}
	return all
}
