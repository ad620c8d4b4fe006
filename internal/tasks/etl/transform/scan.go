package transform

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/javascript"
)

const loadPrefix = "loadTo"

// scriptInfo describes the names that a script uses, based only on its tokens. It ignores scopes: a
// name that is defined anywhere counts as defined everywhere.
type scriptInfo struct {
	firstUse  map[string]javascript.Token // first occurrence of each name, including property names
	useCounts map[string]int              // number of occurrences of each name
	// maybeDefined holds the names that the script may define. Each occurs at least once as neither
	// a function call nor a property access (a name after a dot).
	maybeDefined map[string]bool
	calls        []javascript.Token // function calls, excluding method calls
	// distinct names such as loadToOrders that the script uses without declaring them
	loaders []string
	// targets lists the targets that the script names literally, as in loadToOrders or
	// loadTo('Orders', ...).
	targets        []target
	computedTarget *javascript.Token  // a loadTo whose target is not a literal
	functions      []javascript.Token // names of the functions that the script declares at the top level
	// the behavior functions among scriptInfo.functions; set later, by Transformer.resolveBehaviors
	behaviors []javascript.Token
}

// target is the name of a loadTo target, with its position in the script.
type target struct {
	name  string
	token javascript.Token
}

// scanScript collects the names that source uses. A name that starts with loadTo counts as a use of
// a target unless it is a property name, or the script declares it, as in function loadToBoth(o).
func scanScript(source string) *scriptInfo {
	info := &scriptInfo{firstUse: map[string]javascript.Token{}, useCounts: map[string]int{}, maybeDefined: map[string]bool{}}
	tokens := javascript.Tokens(source)
	tokenAt := func(i int) (t javascript.Token) {
		if i >= 0 && i < len(tokens) {
			t = tokens[i]
		}
		return t
	}
	closers, depths := matchBrackets(tokens)
	declared := map[string]bool{}
	var loadTokenIndexes []int
	for i, t := range tokens {
		if t.Kind != javascript.Name {
			continue
		}
		if info.useCounts[t.Text]++; info.useCounts[t.Text] == 1 {
			info.firstUse[t.Text] = t
		}
		before := tokenAt(i - 1)
		switch {
		case before.Is(".") || before.Is("?."):
			continue
		case slices.Contains([]string{"function", "const", "let", "var", "class"}, before.Text):
			info.maybeDefined[t.Text], declared[t.Text] = true, true
			if before.Text == "function" && depths[i] == 0 {
				info.functions = append(info.functions, t)
			}
		case tokenAt(i+1).Is("(") && !tokenAt(closers[i+1]+1).Is("{"):
			// name(...) is a call. With a brace after the closing parenthesis, it would be a method
			// definition, which the default case handles.
			info.calls = append(info.calls, t)
		default:
			info.maybeDefined[t.Text] = true
		}
		isKey := tokenAt(i+1).Is(":") && (before.Is("{") || before.Is(","))
		if strings.HasPrefix(t.Text, loadPrefix) && !isKey {
			loadTokenIndexes = append(loadTokenIndexes, i)
		}
	}
	for _, i := range loadTokenIndexes {
		if !declared[tokens[i].Text] {
			info.addLoad(tokens[i], tokenAt(i+1), tokenAt(i+2), tokenAt(i+3))
		}
	}
	return info
}

// matchBrackets returns two values for each token: the index of the matching closing bracket if the
// token is an opening bracket, and the number of brackets that are open before the token.
func matchBrackets(tokens []javascript.Token) (closers, depths []int) {
	closers, depths = make([]int, len(tokens)), make([]int, len(tokens))
	var open []int
	for i, t := range tokens {
		switch depths[i] = len(open); {
		case t.Is("(") || t.Is("[") || t.Is("{"):
			open = append(open, i)
		case (t.Is(")") || t.Is("]") || t.Is("}")) && len(open) > 0:
			closers[open[len(open)-1]], open = i, open[:len(open)-1]
		}
	}
	return closers, depths
}

// addLoad records the name t, which starts with loadTo. The other arguments are the three tokens
// that follow it. A name such as loadToOrders contains its target. For loadTo itself, the target is
// known only if the first argument is a single string literal without escapes; otherwise it counts
// as computed.
func (s *scriptInfo) addLoad(t, open, argument, after javascript.Token) {
	isQuoted := argument.Kind == javascript.String || argument.Kind == javascript.Template && argument.EndsValue
	switch {
	case t.Text != loadPrefix:
		if !slices.Contains(s.loaders, t.Text) {
			s.loaders, s.targets = append(s.loaders, t.Text), append(s.targets, target{t.Text[len(loadPrefix):], t})
		}
	case open.Is("(") && isQuoted && after.Is(",") && !strings.Contains(argument.Text, `\`):
		s.targets = append(s.targets, target{argument.Text[1 : len(argument.Text)-1], argument})
	case s.computedTarget == nil:
		s.computedTarget = &t
	}
}

func (s *scriptInfo) mentions(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return s.useCounts[name] > 0 })
}
