package dump

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// pathStep is one element of a field path: a name or an array index.
type pathStep struct {
	name    string
	index   int
	isIndex bool
}

// prosePattern matches headers whose dots are punctuation: "Price (incl. VAT)", "Approx. weight",
// "PM2.5".
var prosePattern = regexp.MustCompile(`\.\s|\s\.|\d\.\d|\([^)]*\.`)

// indexPattern matches a name followed by array indexes of up to four digits, such as Lines[0]. Its
// groups are the name and all the bracketed indexes.
var indexPattern = regexp.MustCompile(`^(.*?[^\s\]])((?:\[(?:0|[1-9]\d{0,3})\])+)$`)

// fieldPaths returns the field path of each header, or nil for an empty header.
//
// A header that is not a valid path becomes a single name. So does a header that matches
// prosePattern, unless it has a name in single quotes, or the file is exact (see csv_exact.go): an
// export writes only paths. The error is a *HeaderError, for a path that is too deep.
func fieldPaths(headers []string, exact bool) ([][]pathStep, error) {
	paths := make([][]pathStep, len(headers))
	for i, header := range headers {
		if header == "" {
			continue
		}
		if len(header) <= nameBytesMax { // ToLower would copy a long name.
			if lower := unicode15.ToLower(header); lower == idName || lower == collectionName {
				header = lower
			}
		}
		names, err := parseColumn(header)
		if err != nil && strings.Count(header, ".") >= jsondoc.DepthMax {
			return nil, err
		}
		if err != nil || !exact && len(names) > 1 && header[0] != '\'' && !strings.Contains(header, ".'") && prosePattern.MatchString(header) {
			names = []string{header}
		}
		for _, name := range names {
			paths[i] = append(paths[i], pathStep{name: name})
		}
	}
	if !exact {
		findArrays(headers, paths)
	}
	return paths, nil
}

// findArrays turns the brackets in paths into array indexes, in place. Brackets count as indexes
// only if the headers include the element 0 of that array, or both its elements 1 and 2. A lone
// Population[1] or Sales[2024] therefore remains a plain name. So does a name in single quotes that
// ends in a bracket.
func findArrays(headers []string, paths [][]pathStep) {
	split := make([][]pathStep, len(paths))
	elements := map[string]bool{}
	for i, path := range paths {
		if !strings.Contains(headers[i], "[") || strings.Contains(headers[i], "]'") {
			continue
		}
		if split[i] = splitIndexes(path); len(split[i]) >= jsondoc.DepthMax {
			split[i] = nil
		}
		for j, s := range split[i] {
			if s.isIndex {
				elements[pathText(split[i][:j+1])] = true
			}
		}
	}
	for i, path := range split {
		isArray := path != nil
		for j, s := range path {
			if s.isIndex {
				array := pathText(path[:j])
				isArray = isArray && (elements[array+"[0]"] || elements[array+"[1]"] && elements[array+"[2]"])
			}
		}
		if isArray {
			paths[i] = path
		}
	}
}

// splitIndexes returns path with each name such as Lines[0] split into a name and its array
// indexes.
func splitIndexes(path []pathStep) (split []pathStep) {
	for _, s := range path {
		parts := indexPattern.FindStringSubmatch(s.name)
		if parts == nil {
			split = append(split, s)
			continue
		}
		split = append(split, pathStep{name: parts[1]})
		for digits := range strings.SplitSeq(strings.Trim(parts[2], "[]"), "][") {
			index, _ := strconv.Atoi(digits) // indexPattern has validated the digits
			split = append(split, pathStep{index: index, isIndex: true})
		}
	}
	return split
}

// pathText formats a path as a header that is read back as that path. A name may take a large share
// of the node's memory, so pathText copies it at most once.
func pathText(path []pathStep) string {
	if len(path) == 2 && path[0].name == metadataName && (path[1].name == idName || path[1].name == collectionName) {
		return path[1].name
	}
	if len(path) == 1 && !path[0].isIndex && !isQuotedStep(path[0].name, true) {
		return path[0].name
	}
	n := 0
	for _, s := range path {
		n += len(s.name) + strings.Count(s.name, "'") + len("[9999]")
	}
	var b strings.Builder
	b.Grow(n)
	for i, s := range path {
		if s.isIndex {
			b.WriteString("[" + strconv.Itoa(s.index) + "]")
			continue
		}
		if i > 0 {
			b.WriteByte('.')
		}
		if !isQuotedStep(s.name, i == 0) {
			b.WriteString(s.name)
			continue
		}
		b.WriteByte('\'')
		for part := range strings.SplitAfterSeq(s.name, "'") {
			// The quote doubles the one that ends the part, or closes the name after the last part.
			b.WriteString(part)
			b.WriteByte('\'')
		}
	}
	return b.String()
}

// isQuotedStep reports whether pathText writes a name in single quotes.
func isQuotedStep(name string, outermost bool) bool {
	return needsSingleQuotes(name, outermost) || strings.HasSuffix(name, "]") && indexPattern.MatchString(name)
}

// keyBytesMax returns an upper bound for the length of the key of a fieldNode with the given name.
func keyBytesMax[Text string | []byte](name Text) int {
	n := len(name) + len(`"":`)
	for i := range len(name) {
		switch c := name[i]; {
		case c == '"' || c == '\\' || c == '\t' || c == '\n' || c == '\r':
			n++
		case c < ' ':
			n += len("u0000")
		}
	}
	return n
}

// fieldNode is a field in the tree that the columns define. A node may have both a column and
// children, as long as no row has values for both.
type fieldNode struct {
	pathStep
	key      []byte       // the name as a JSON string, followed by a colon
	column   *column      // nil if the field has no column
	children []*fieldNode // either all names, or all array indexes in ascending order
	byStep   map[pathStep]*fieldNode
}

// add inserts a column at path below n. The error is a *HeaderError.
func (n *fieldNode) add(path []pathStep, c *column) error {
	for _, s := range path {
		child := n.byStep[s]
		if child == nil {
			if len(n.children) > 0 && n.children[0].isIndex != s.isIndex {
				return newHeaderError(c.name, "two columns use the same field as an array and as an object (rename one of them)")
			}
			child = &fieldNode{pathStep: s}
			if n.byStep == nil {
				n.byStep = map[pathStep]*fieldNode{}
			}
			n.byStep[s] = child
			at := len(n.children)
			if s.isIndex {
				at, _ = slices.BinarySearchFunc(n.children, s.index, func(n *fieldNode, index int) int { return cmp.Compare(n.index, index) })
			} else {
				child.key = append(jsondoc.AppendString(make([]byte, 0, keyBytesMax(s.name)), s.name), ':')
			}
			n.children = slices.Insert(n.children, at, child)
		}
		n = child
	}
	n.column = c
	return nil
}

// keyBytes returns the total length of the keys below n.
func (n *fieldNode) keyBytes() int {
	total := 0
	for _, child := range n.children {
		total += len(child.key) + child.keyBytes()
	}
	return total
}

// appendChildren appends to d.json the object or array formed by n's children, and reports whether
// any child has a value. If none has, it appends nothing. In an array, an empty cell before a
// non-empty one becomes null, which preserves the indexes. A non-empty reason rejects the row.
func (d *csvDecoder) appendChildren(n *fieldNode) (hasValue bool, reason string) {
	if len(n.children) == 0 {
		return false, ""
	}
	separator, closing := byte('{'), byte('}')
	if n.children[0].isIndex {
		separator, closing = '[', ']'
	}
	keptLen := len(d.json)
	for _, child := range n.children {
		d.json = append(append(d.json, separator), child.key...)
		has, reason := d.appendNode(child)
		switch {
		case reason != "":
			return false, reason
		case has:
			hasValue, separator, keptLen = true, ',', len(d.json)
		case child.isIndex:
			d.json, separator = append(d.json, "null"...), ','
		default:
			d.json = d.json[:keptLen]
		}
	}
	if d.json = d.json[:keptLen]; hasValue {
		d.json = append(d.json, closing)
	}
	return hasValue, ""
}

// appendNode appends the value of a field, and reports whether it has one. If both the field's own
// column and its children have a value, it returns a reason to reject the row. The exception is a
// null in the own column of a file that is not exact, which is ignored.
func (d *csvDecoder) appendNode(n *fieldNode) (hasValue bool, reason string) {
	if hasValue, reason = d.appendChildren(n); n.column == nil || reason != "" {
		return hasValue, reason
	}
	before := len(d.json)
	hasCell, reason := d.appendCell(n.column)
	if !hasValue || !hasCell {
		return hasValue || hasCell, reason
	}
	if !d.layout.exact && string(d.json[before:]) == "null" {
		d.json = d.json[:before]
		return true, ""
	}
	return false, "column " + quote(n.column.header) + " has a value, and so do columns nested under it (rename or skip one of them)"
}
