package script

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/javascript"
)

// findParams returns the names that a patch uses as $name without declaring them. Each is shorthand
// for args.name.
func findParams(source string) (names []string) {
	if !strings.Contains(source, "$") {
		return nil
	}
	var declared []string
	var last javascript.Token
	for _, t := range javascript.Tokens(source) {
		if t.Kind == javascript.Name && len(t.Text) > 1 && t.Text[0] == '$' && !last.Is(".") && !last.Is("?.") {
			switch last.Text {
			case "const", "let", "var", "function", "class":
				declared = append(declared, t.Text)
			}
			if !slices.Contains(names, t.Text[1:]) {
				names = append(names, t.Text[1:])
			}
		}
		last = t
	}
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(declared, "$"+name) })
}

// paramScope returns the code to put around a source so that each of names is a variable $name in
// it.
//
// Each variable is declared by a let inside a switch, which jumps past the declaration if args
// lacks the name. The variable then stays uninitialized, so using it throws. The source runs in an
// inner function, so it can still declare its own variable of that name.
func paramScope(names []string) (head, tail string) {
	if len(names) == 0 {
		return "", ""
	}
	var b strings.Builder
	for _, name := range names {
		b.WriteString(`switch("` + name + `"in args){case true:let $` + name + `=args.` + name + `;default:`)
	}
	b.WriteString("return(()=>{")
	return b.String(), "})()" + strings.Repeat("}", len(names))
}
