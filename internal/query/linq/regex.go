package linq

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// regexFunctions are the static functions of the class Regex. They use the syntax of package
// regexp, which runs in linear time, and has neither lookaround nor backreferences.
var regexFunctions = map[string]builtin{
	"IsMatch": {"vvV", func(c call) value {
		re := c.regex(2)
		return boolValue(re != nil && re.MatchString(c.textArg(0)))
	}},
	"Match":   {"vvV", regexMatch},
	"Matches": {"vvV", regexMatches},
	"Replace": {"vvvV", regexReplace},
	"Split":   {"vvV", regexSplit},
}

// checkPattern fails unless the second argument of n is a valid, literal pattern. Computed patterns
// are rejected, so that a run needs to compile only a fixed number of them.
func (c *compiler) checkPattern(n *callNode) {
	if len(n.args) < 2 {
		return
	}
	if l, ok := n.args[1].(*literalNode); !ok {
		c.fail(n.args[1].offset(), "the pattern must be a string literal", "")
	} else if _, err := dotnet.CompileRegex(l.value.text); err != nil {
		c.fail(l.offset(), err.Error(), "lookaround and backreferences are not supported")
	}
}

// regex returns the pattern in the second argument, with the RegexOptions in the argument at the
// given index. It returns nil if the input is null or the run has failed.
func (c call) regex(optionsArg int) *regexp.Regexp {
	if c.this().isNull() || !c.reserveStringBytes(c.off, len(c.this().text)) {
		return nil
	}
	pattern := c.textArg(1)
	for bit, flag := range [...]string{"(?i)", "(?m)", 4: "(?s)"} {
		if c.arg(optionsArg).num&(1<<bit) != 0 {
			pattern = flag + pattern
		}
	}
	if c.patterns == nil {
		c.patterns = map[string]*regexp.Regexp{}
	}
	if c.patterns[pattern] == nil {
		re, err := dotnet.CompileRegex(pattern)
		if err != nil {
			c.fail(c.off, "%v", err)
		}
		c.patterns[pattern] = re
	}
	return c.patterns[pattern]
}

// substitution matches a reference such as $1 in a replacement, or a literal dollar sign.
var substitution = regexp.MustCompile(`\$(\$|&|\d+|\{\w+\})?`)

func regexReplace(c call) value {
	re, s := c.regex(3), c.textArg(0)
	if re == nil {
		return value{}
	}
	template := substitution.ReplaceAllStringFunc(c.textArg(2), func(ref string) string {
		if ref == "$" || ref == "$$" {
			return "$$"
		}
		name := strings.ReplaceAll(strings.Trim(ref, "${}"), "&", "0")
		if n, err := strconv.Atoi(name); err == nil && n <= re.NumSubexp() {
			name = strconv.Itoa(groupOrder(re)[n])
		} else if re.SubexpIndex(name) < 0 {
			return "$" + ref // A reference to no group is literal text.
		}
		return "${" + name + "}"
	})
	var out []byte
	end, references := 0, int64(strings.Count(template, "$"))
	for _, m := range re.FindAllStringSubmatchIndex(s, StepsMax+1) {
		size := int64(len(template)) + references*int64(m[1]-m[0])
		if !c.step(c.off) || !c.reserveStringBytes(c.off, int(min(size, StringAllocBytesMax+1))) {
			break
		}
		out, end = re.ExpandString(append(out, s[end:m[0]]...), template, s, m), m[1]
	}
	return textValue(string(out) + s[end:])
}

// regexSplit returns the parts between the matches and, as in .NET, the groups that these capture.
func regexSplit(c call) value {
	re, s := c.regex(2), c.textArg(0)
	if re == nil {
		return value{}
	}
	var all []value
	end := 0
	for _, m := range re.FindAllStringSubmatchIndex(s, StepsMax+1) {
		m[0], m[1], end = end, m[0], m[1] // The part before the match takes the place of the match.
		for i := 0; i < len(m) && c.step(c.off); i += 2 {
			if m[i] >= 0 {
				all = append(all, textValue(s[m[i]:m[i+1]]))
			}
		}
	}
	return listValue(append(all, textValue(s[end:])))
}

func regexMatch(c call) value {
	re := c.regex(2)
	if re == nil {
		return value{}
	}
	s := c.textArg(0)
	return c.newMatch(re, &textCursor{text: s}, re.FindStringSubmatchIndex(s))
}

func regexMatches(c call) value {
	re := c.regex(2)
	if re == nil {
		return value{}
	}
	all, cursor := []value{}, textCursor{text: c.textArg(0)}
	for _, offsets := range re.FindAllStringSubmatchIndex(cursor.text, StepsMax/len(groupNames)+1) {
		if c.err != nil {
			break
		}
		all = append(all, c.newMatch(re, &cursor, offsets))
	}
	return listValue(all)
}

// textCursor converts byte offsets to indexes in UTF-16 code units, without counting from the start.
type textCursor struct {
	text          string
	offset, index int
}

func (t *textCursor) moveTo(offset int) (index int) {
	if offset < t.offset {
		t.index -= dotnet.Length(t.text[offset:t.offset])
	} else {
		t.index += dotnet.Length(t.text[t.offset:offset])
	}
	t.offset = offset
	return t.index
}

// groupNames are the members of a Group, and matchNames those of a Match.
var (
	matchNames = []string{"Success", "Value", "Index", "Length", "Name", "Groups"}
	groupNames = matchNames[:len(matchNames)-1]
)

// groupOrder returns the indexes of the groups in the order in which .NET numbers them: the named ones last.
func groupOrder(re *regexp.Regexp) []int {
	var plain, named []int
	for i, name := range re.SubexpNames() {
		if name == "" {
			plain = append(plain, i)
		} else {
			named = append(named, i)
		}
	}
	return append(plain, named...)
}

// newMatch returns a Match. offsets is nil if it has failed.
func (c call) newMatch(re *regexp.Regexp, cursor *textCursor, offsets []int) value {
	groups := &parts{}
	for _, i := range groupOrder(re) {
		s, index, found := "", 0, offsets != nil && offsets[2*i] >= 0
		if found {
			s, index = cursor.text[offsets[2*i]:offsets[2*i+1]], cursor.moveTo(offsets[2*i])
		}
		name := cmp.Or(re.SubexpNames()[i], strconv.Itoa(len(groups.items)))
		groups.names = append(groups.names, name)
		groups.items = append(groups.items, c.newTextObject(s, groupNames,
			boolValue(found), textValue(s), intValue(int64(index)), intValue(int64(dotnet.Length(s))), textValue(name)))
	}
	whole := groups.items[0]
	return c.newTextObject(whole.text, matchNames, append(whole.parts.items, value{kind: list, parts: groups})...)
}
