package fieldpath

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// The names that select computed values, unless an object has a field with that name.
const (
	Keys   = "$Keys"   // all names of an object
	Values = "$Values" // all values of an object
	Size   = "$Count"  // the number of items, characters or fields
)

// itemPrefix and a position form the name that selects one item of an array.
const itemPrefix = "$Item"

// ItemAt returns the step to the item at a position, which starts at 0.
func ItemAt(position int) Step { return Step{Name: itemPrefix + strconv.Itoa(position)} }

// Position returns the argument of ItemAt, or false if s is another step.
func (s Step) Position() (_ int, ok bool) {
	digits, ok := strings.CutPrefix(s.Name, itemPrefix)
	if !ok {
		return 0, false
	}
	position, err := strconv.Atoi(digits)
	return position, err == nil && position >= 0
}

// HasPosition reports whether any step selects one item of an array.
func (p Path) HasPosition() bool {
	return slices.ContainsFunc(p, func(s Step) bool { _, ok := s.Position(); return ok })
}

// Path is a sequence of steps from a value to the values inside it. An empty path selects the value
// itself.
type Path []Step

// Step is one name of a path.
type Step struct {
	Name string
	// EachItem reports that the name is followed by []. Arrays are expanded with or without it, but
	// only with it does the next step apply to the entries of a dictionary, or to the sizes of items.
	EachItem bool
}

// Parse parses names that are separated by dots, such as "Lines[].Product". A name in single quotes
// may contain any character, as in "'first.name'.x"; a quote inside it is written twice. No text is
// invalid: anything that does not follow this syntax is used literally as a name.
func Parse(text string) Path {
	if strings.HasPrefix(text, "[]") { // Leading brackets refer to the value itself.
		for strings.HasPrefix(text, "[]") {
			text = text[len("[]"):]
		}
		text = strings.TrimPrefix(text, ".")
	}
	var path Path
	for text != "" {
		name, rest := jsondoc.CutName(text)
		written := strings.TrimSuffix(text[:len(text)-len(rest)], ".")
		path = append(path, Step{Name: name, EachItem: strings.HasSuffix(written, "[]")})
		text = rest
	}
	return path
}

// subscriptPattern matches a name that ends in the position of an item.
var subscriptPattern = regexp.MustCompile(`^(.+)\[(\d{1,9})\]$`)

// ParseLabel is like Parse, but also accepts the subscripts that Label writes, as in "Lines[0].Product".
func ParseLabel(text string) Path {
	var path Path
	for _, step := range Parse(text) {
		var positions Path
		for len(positions) < jsondoc.DepthMax {
			match := subscriptPattern.FindStringSubmatch(step.Name)
			if match == nil {
				break
			}
			position, _ := strconv.Atoi(match[2]) // It has at most nine digits.
			step.Name, positions = match[1], slices.Insert(positions, 0, ItemAt(position))
		}
		path = append(append(path, step), positions...)
	}
	return path
}

// String returns the text that Parse turns into p. It quotes only the names that require it.
func (p Path) String() string {
	return p.format(false, func(name string) string {
		if name != "" && name[0] != '\'' && !strings.ContainsAny(name, ".[]") {
			return name
		}
		return "'" + strings.ReplaceAll(name, "'", "''") + "'"
	})
}

// Label returns p without any quotes, as the name of a column or of a field of a static index.
func (p Path) Label() string { return p.format(true, func(name string) string { return name }) }

// format joins the steps of p. With usesSubscripts, it writes positions as in Lines[0].
func (p Path) format(usesSubscripts bool, quote func(name string) string) string {
	if len(p) == 1 && !p[0].EachItem && !p.HasPosition() {
		return quote(p[0].Name)
	}
	var text strings.Builder
	for i, s := range p {
		if position, ok := s.Position(); ok && usesSubscripts {
			s.Name = "[" + strconv.Itoa(position) + "]"
		} else if i > 0 {
			text.WriteByte('.')
		}
		text.WriteString(quote(s.Name))
		if s.EachItem {
			text.WriteString("[]")
		}
	}
	return text.String()
}

// AsSize returns the path that selects a size, if p ends in one of the names that C# and JavaScript
// have for it. Otherwise it returns nil.
func (p Path) AsSize() Path {
	if len(p) == 0 {
		return nil
	}
	last := len(p) - 1
	if s := p[last]; s.EachItem || s.Name != "Count" && s.Name != "Length" && s.Name != "length" {
		return nil
	}
	return append(p[:last:last], Step{Name: Size})
}

// HasPrefix reports whether p starts with the names of prefix. Brackets are ignored.
func (p Path) HasPrefix(prefix Path) bool { return p.CommonSteps(prefix) == len(prefix) }

// CommonSteps returns the number of leading names that p and other share.
func (p Path) CommonSteps(other Path) int {
	n := 0
	for n < len(p) && n < len(other) && p[n].Name == other[n].Name {
		n++
	}
	return n
}
