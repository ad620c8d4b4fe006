package jsmap

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/javascript"
)

// nativeReduce is a fast path that runs the most common reduces without the script engine. They
// group by paths, and return keys and sums. Sums are computed as in JavaScript: with float64
// values, in the order of the rows.
//
//	groupBy(x => ({ City: x.City })).aggregate(g => ({
//		City: g.key.City,
//		Count: g.values.reduce((a, v) => a + v.Count, 0),
//	}))
type nativeReduce struct {
	// the paths of a row's key values; a single unnamed element if the key is not an object
	keys   []nativeField
	fields []reducedField
}

// reducedField is a field of the result. It is either the value that all rows of the group have at
// path, or the sum of their values there.
type reducedField struct {
	name  string // as a JSON string
	path  []string
	isSum bool
	// the initial value of a sum
	seed float64
}

// compileNativeReduce compiles a reduce for the fast path. It returns nil if that is not possible.
func compileNativeReduce(tokens []javascript.Token) *nativeReduce {
	p := &nativeParser{tokens: tokens}
	p.expect("groupBy")
	p.expect("(")
	n := &nativeReduce{keys: p.parseKeys()}
	p.expect(")")
	p.expect(".")
	p.expect("aggregate")
	p.expect("(")
	groupParam, hasBlock := p.parseFunctionHead()
	if hasBlock {
		p.expect("return")
		p.failed = p.failed || len(p.tokens) > 0 && p.tokens[0].NewLine
	}
	hasParens := p.accept("(")
	p.expect("{")
	for !p.failed && !p.accept("}") {
		f := p.parseReducedField(groupParam, n.keys)
		p.failed = p.failed || slices.ContainsFunc(n.fields, func(other reducedField) bool { return other.name == f.name })
		n.fields = append(n.fields, f)
		if len(p.tokens) > 0 && p.tokens[0].Text != "}" && !p.accept(",") && !p.tokens[0].NewLine {
			p.failed = true
		}
	}
	if hasParens {
		p.expect(")")
	}
	if hasBlock {
		p.accept(";")
		p.expect("}")
	}
	p.expect(")")
	p.accept(";")
	if p.failed || len(p.tokens) > 0 {
		return nil
	}
	return n
}

// parseKeys parses the key function, which returns a path or an object of paths.
func (p *nativeParser) parseKeys() []nativeField {
	rowParam, hasBlock := p.parseFunctionHead()
	if hasBlock {
		p.expect("return")
		p.failed = p.failed || len(p.tokens) > 0 && p.tokens[0].NewLine
	}
	var keys []nativeField
	if len(p.tokens) > 0 && p.tokens[0].Text == rowParam {
		keys = []nativeField{{path: p.parsePath(rowParam)}}
	} else {
		keys = p.parseObject(rowParam, "")
	}
	if hasBlock {
		p.accept(";")
		p.expect("}")
	}
	for _, k := range keys {
		p.failed = p.failed || len(k.path) == 0 // constants and the whole row are not supported
	}
	return keys
}

// parseReducedField parses a field of the result, whose value has one of these forms:
//
//	g.key
//	g.key.name
//	g.values.reduce((a, v) => a + v.path, 0)
func (p *nativeParser) parseReducedField(groupParam string, keys []nativeField) reducedField {
	t := p.next()
	name := t.Text
	if t.Kind == javascript.String {
		name = unquote(name)
	}
	p.failed = p.failed || t.Kind != javascript.Name && t.Kind != javascript.String || strings.Contains(t.Text, `\`) || name == "__proto__"
	f := reducedField{name: string(jsondoc.AppendString(nil, name))}
	p.expect(":")
	path := p.parsePath(groupParam)
	if p.failed || len(path) == 0 {
		p.failed = true
		return f
	}
	if path[0] == "key" {
		i := slices.IndexFunc(keys, func(k nativeField) bool {
			return len(path) == 1 && k.name == "" || len(path) == 2 && k.name != "" && k.name == path[1]
		})
		if i < 0 {
			p.failed = true
			return f
		}
		f.path = keys[i].path
		return f
	}
	if len(path) != 2 || path[0] != "values" || path[1] != "reduce" {
		p.failed = true
		return f
	}
	f.isSum = true
	f.path, f.seed = p.parseSum()
	return f
}

// parseSum parses ((a, v) => a + v.path, 0).
func (p *nativeParser) parseSum() (path []string, seed float64) {
	p.expect("(")
	p.expect("(")
	total := p.next()
	p.expect(",")
	row := p.next()
	for _, token := range []string{")", "=>", total.Text, "+"} {
		p.expect(token)
	}
	p.failed = p.failed || total.Kind != javascript.Name || row.Kind != javascript.Name || total.Text == row.Text
	path = p.parsePath(row.Text)
	p.expect(",")
	seed, ok := p.parseConstant().Float64()
	p.expect(")")
	p.failed = p.failed || !ok || len(path) == 0
	return path, seed
}

// appendKey appends the values that form the key of row. ok is false if the row needs the engine.
func (n *nativeReduce) appendKey(dst []jsondoc.Value, row jsondoc.Value) (_ []jsondoc.Value, ok bool) {
	for _, k := range n.keys {
		v, _, ok := lookupPath(row, k.path)
		// For a key that is an object, Reduce.AppendKey appends one value per property. The fast
		// path leaves that case to the engine.
		if !ok || v.Kind() == jsondoc.Object {
			return dst, false
		}
		dst = append(dst, v)
	}
	return dst, true
}

// appendResult appends the reduce result as JSON to dst, which must be empty. ok is false if the
// rows need the engine.
func (n *nativeReduce) appendResult(dst []byte, rows []jsondoc.Value) (_ []byte, ok bool) {
	dst = append(dst, '{')
	for _, f := range n.fields {
		if len(dst) > 1 {
			dst = append(dst, ',')
		}
		dst = append(append(dst, f.name...), ':')
		if f.isSum {
			total, ok := f.sumRows(rows)
			if !ok {
				return dst, false
			}
			dst = strconv.AppendFloat(dst, total, 'f', -1, 64)
			continue
		}
		v, _, ok := lookupPath(rows[0], f.path)
		if !ok {
			return dst, false
		}
		if v.IsNull() { // null or missing
			dst = append(dst, "null"...)
		} else {
			dst = v.AppendJSON(dst)
		}
	}
	return append(dst, '}'), true
}

// sumRows sums the field over rows. ok is false if a value is not a number, or if JavaScript would
// print the sum with an exponent.
func (f *reducedField) sumRows(rows []jsondoc.Value) (total float64, ok bool) {
	total = f.seed
	for _, row := range rows {
		v, _, ok := lookupPath(row, f.path)
		if !ok {
			return 0, false
		}
		n, ok := v.Float64()
		if !ok {
			return 0, false
		}
		total += n
	}
	abs := math.Abs(total)
	return total + 0, abs == 0 || abs >= 1e-6 && abs < 1e21 // adding 0 turns -0 into 0
}
