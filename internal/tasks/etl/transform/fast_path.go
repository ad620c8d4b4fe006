package transform

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/javascript"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

// Many scripts only select properties, as in loadToOrders({Id: id(this), City: this.ShipTo.City}).
// The fast path evaluates such scripts directly on the document's JSON, without the engine,
// whenever the output is identical byte for byte. TestApply_FastPathMatchesEngine compares the two.

// fastLoad is one loadTo statement.
type fastLoad struct {
	target  string
	columns []fastColumn // nil if the statement loads the whole document
}

// fastColumn is one property of the object literal in a loadTo statement.
type fastColumn struct {
	name []byte   // JSON-encoded, including the colon
	path []string // ["a", "b"] for this.a.b; nil for id(this)
}

// inheritedProperties are the properties that every JavaScript object has. A script that names one
// needs the engine, because the document's JSON does not contain them.
var inheritedProperties = strings.Fields("constructor toString toLocaleString valueOf hasOwnProperty isPrototypeOf propertyIsEnumerable __proto__")

// tokenStream holds the tokens of a script that have not been parsed yet.
type tokenStream []javascript.Token

// accept consumes the given tokens if the stream starts with them, and reports whether it did.
func (ts *tokenStream) accept(texts ...string) bool {
	if len(*ts) < len(texts) ||
		!slices.EqualFunc((*ts)[:len(texts)], texts, func(t javascript.Token, text string) bool { return t.Text == text }) {
		return false
	}
	*ts = (*ts)[len(texts):]
	return true
}

// acceptText consumes a token of the given kind that has no escapes, and returns its text without
// quotes.
func (ts *tokenStream) acceptText(kind javascript.Kind) (text string, ok bool) {
	if len(*ts) == 0 || (*ts)[0].Kind != kind || strings.Contains((*ts)[0].Text, `\`) {
		return "", false
	}
	if text, *ts = (*ts)[0].Text, (*ts)[1:]; kind == javascript.String {
		text = text[1 : len(text)-1]
	}
	return text, true
}

// parseFastPath returns the statements of a script if all of them qualify for the fast path, and
// nil otherwise. The script must already have compiled.
func parseFastPath(source string) (loads []fastLoad) {
	for ts := tokenStream(javascript.Tokens(source)); len(ts) > 0; ts.accept(";") {
		next, ok := ts.parseLoad()
		if !ok {
			return nil
		}
		loads = append(loads, next)
	}
	return loads
}

// parseLoad parses loadToName(value) or loadTo('Name', value). The value must be the keyword
// "this", or a non-empty object literal without duplicate names whose properties parseColumn
// accepts.
func (ts *tokenStream) parseLoad() (statement fastLoad, ok bool) {
	name, _ := ts.acceptText(javascript.Name)
	if statement.target, ok = strings.CutPrefix(name, loadPrefix); !ok || !ts.accept("(") {
		return statement, false
	}
	if statement.target == "" {
		if statement.target, ok = ts.acceptText(javascript.String); !ok || !ts.accept(",") {
			return statement, false
		}
	}
	if ts.accept("this", ")") {
		return statement, true
	}
	for ok = ts.accept("{"); ok; ok = ts.accept(",") {
		if len(statement.columns) > 0 && ts.accept("}", ")") {
			return statement, true
		}
		c, ok := ts.parseColumn()
		if !ok || slices.ContainsFunc(statement.columns, func(other fastColumn) bool { return slices.Equal(other.name, c.name) }) {
			return statement, false
		}
		statement.columns = append(statement.columns, c)
	}
	return statement, len(statement.columns) > 0 && ts.accept("}", ")")
}

// parseColumn parses a property of the form name: id(this) or name: this.a.b, with a path of any
// length. The name may be quoted.
func (ts *tokenStream) parseColumn() (c fastColumn, ok bool) {
	name, ok := ts.acceptText(javascript.Name)
	if !ok {
		name, _ = ts.acceptText(javascript.String)
	}
	// A name that starts with a digit disqualifies the script, because JavaScript orders numeric
	// keys first.
	if name == "" || name[0]-'0' <= 9 || slices.Contains(inheritedProperties, name) || !ts.accept(":") {
		return c, false
	}
	if c.name = append(jsondoc.AppendString(nil, name), ':'); ts.accept("id", "(", "this", ")") {
		return c, true
	}
	for ok = ts.accept("this"); ok && (ts.accept(".") || ts.accept("?.")); {
		name, ok = ts.acceptText(javascript.Name)
		ok, c.path = ok && !slices.Contains(inheritedProperties, name), append(c.path, name)
	}
	return c, ok && len(c.path) > 0
}

// runFastPath fills r.outputRows without the engine. It returns false, and adds no rows, if the
// engine has to run instead. That includes errors, because only the engine can report their
// position.
func (r *run) runFastPath() bool {
	for i := range r.transformer.fastPath {
		statement := &r.transformer.fastPath[i]
		body, ok := r.feedRow.Data, true
		if statement.columns != nil {
			body, ok = r.project(statement.columns)
		}
		if !ok || r.addRow(statement.target, body) != nil {
			clear(r.outputRows)
			r.outputRows, r.bodyBytes = r.outputRows[:0], 0
			return false
		}
	}
	return true
}

// project builds an object with the given columns. The result points into scratch memory. ok is
// false if the engine has to evaluate the columns.
func (r *run) project(columns []fastColumn) (_ jsondoc.Doc, ok bool) {
	text, root := append(r.text[:0], '{'), r.feedRow.Data.Root()
	for i := range columns {
		c := &columns[i]
		v, exists := root, true
		for _, name := range c.path {
			// Only the engine can read a property of a value that is neither an object nor null:
			// such values have built-in properties, such as length.
			if kind := v.Kind(); kind != jsondoc.Object && kind != jsondoc.Null {
				return nil, false
			}
			v, exists = v.Field(name)
		}
		if !exists && !r.transformer.undefinedIsNull() {
			continue
		}
		if len(text) > 1 {
			text = append(text, ',')
		}
		switch text = append(text, c.name...); {
		case c.path == nil:
			text = jsondoc.AppendString(text, r.feedRow.ID)
		case exists:
			text = v.AppendJSON(text)
		default:
			text = append(text, "null"...)
		}
	}
	var err error
	r.text = append(text, '}')
	r.parsed, err = r.parser.Append(r.parsed[:0], r.text)
	return r.parsed, err == nil
}

// undefinedIsNull reports whether undefined properties are written as null, so that all rows of a
// table have the same columns.
func (t *Transformer) undefinedIsNull() bool {
	return t.def.EtlType == connection.SQL || t.def.EtlType == connection.Olap
}
