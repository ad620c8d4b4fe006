package query

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/script"
)

// scriptText is a program assembled from the JavaScript of a query and the generated code that
// binds it to a row. It keeps a source map, so that errors can be reported at their position in the
// query.
type scriptText struct {
	text  strings.Builder
	spans []sourceSpan
}

// sourceSpan is a part of the program that was copied from the query.
type sourceSpan struct {
	programOffset int
	script        *rql.Script
	scriptOffset  int
}

func (t *scriptText) add(parts ...string) {
	for _, s := range parts {
		t.text.WriteString(s)
	}
}

// addScript adds a script from the query. If tolerant is set, property accesses become optional
// chains, so that a missing field yields undefined at any depth.
func (t *scriptText) addScript(s *rql.Script, tolerant bool) {
	at := 0
	if tolerant {
		for _, x := range script.OptionalChains(s.Text) {
			t.copy(s, at, x.Off)
			t.add(x.Text)
			at = x.Off
		}
	}
	t.copy(s, at, len(s.Text))
}

func (t *scriptText) copy(s *rql.Script, from, to int) {
	t.spans = append(t.spans, sourceSpan{t.text.Len(), s, from})
	t.add(s.Text[from:to])
}

// advancePos returns the position after text, which starts at p.
func advancePos(p rql.Pos, text string) rql.Pos {
	p.Off += len(text)
	if n := strings.Count(text, "\n"); n > 0 {
		p.Line += n
		p.Col = 1
		text = text[strings.LastIndexByte(text, '\n')+1:]
	}
	p.Col += utf8.RuneCountInString(text)
	return p
}

// queryPosition maps a line and column of the program to a position in the query and the script at
// that position. The script is nil for generated code.
func (t *scriptText) queryPosition(line, col int) (rql.Pos, *rql.Script) {
	text, off := t.text.String(), 0
	for ; line > 1; line-- {
		i := strings.IndexByte(text[off:], '\n')
		if i < 0 {
			return rql.Pos{}, nil
		}
		off += i + 1
	}
	for ; col > 1 && off < len(text); col-- {
		_, n := utf8.DecodeRuneInString(text[off:])
		off += n
	}
	for _, span := range slices.Backward(t.spans) {
		if span.programOffset > off {
			continue
		}
		at := span.scriptOffset + off - span.programOffset
		if at > len(span.script.Text) {
			break
		}
		return advancePos(span.script.Pos, span.script.Text[:at]), span.script
	}
	return rql.Pos{}, nil
}

// relocateError returns a script error with its position translated to the query.
func (t *scriptText) relocateError(err error) error {
	if e, ok := errors.AsType[*script.ScriptError](err); ok {
		relocated := *e
		relocated.Line, relocated.Stack = 0, ""
		if at, s := t.queryPosition(e.Line, e.Col); s != nil && e.Line > 0 {
			relocated.Line, relocated.Col, relocated.Source = at.Line, at.Col, paddedSource(s)
		}
		return &relocated
	}
	if e, ok := errors.AsType[*script.ParseError](err); ok {
		if at, s := t.queryPosition(e.Line, e.Col); s != nil {
			return &script.ParseError{Line: at.Line, Col: at.Col, Msg: e.Msg, Source: paddedSource(s)}
		}
	}
	return err
}

// paddedSource returns the text of s, padded so that it has the same line and column as in the
// query.
func paddedSource(s *rql.Script) string {
	return strings.Repeat("\n", s.Line-1) + strings.Repeat(" ", s.Col-1) + s.Text
}

// isIdentifier reports whether s can be a JavaScript variable name. Aliases and parameters that
// contain punctuation cannot.
func isIdentifier(s string) bool {
	for i := range len(s) {
		c := s[i]
		if c != '_' && c != '$' && c < 0x80 && (c|0x20 < 'a' || c|0x20 > 'z') && (i == 0 || c < '0' || c > '9') {
			return false
		}
	}
	return s != ""
}

// scriptExpression returns an RQL operand as a JavaScript expression. In a program, `this` is the
// row's document, args holds the parameters, and arguments[n] is the value of the nth load item.
func (pl *planner) scriptExpression(v rql.Value) string {
	if isExpressionColumn(v) && !rql.DependsOnRow(v) && !pl.isSubscription {
		return string(pl.evalValue(v).Raw())
	}
	if isExpressionColumn(v) {
		pl.reject(v.Position(), "an expression cannot be the argument of a declared function", "pass the fields, and compute in the function")
	}
	if pl.groups != nil && rql.IsAggregate(v) {
		return "this[" + string(jsondoc.AppendString(nil, pl.groups.mustBind(v, binding.Output).Label)) + "]"
	}
	switch v := v.(type) {
	case *rql.Path:
		return pl.pathExpression(v)
	case *rql.Param:
		return "args[" + string(jsondoc.AppendString(nil, v.Name)) + "]"
	case *rql.Call:
		args := make([]string, len(v.Args))
		for i, arg := range v.Args {
			args[i] = pl.scriptExpression(arg)
		}
		if v.Name == "id" && len(args) == 0 {
			return "id(this)"
		}
		return v.Name + "(" + strings.Join(args, ", ") + ")"
	default:
		return string(pl.constant(v))
	}
}

func (pl *planner) pathExpression(p *rql.Path) string {
	var f binding.Field
	if pl.groups != nil {
		f = pl.groups.mustBind(p, binding.Output)
	} else {
		f = pl.bind(p, binding.Output)
	}
	var w strings.Builder
	if f.Slot == 0 {
		w.WriteString("this")
	} else {
		w.WriteString("arguments[" + strconv.Itoa(f.Slot) + "]")
	}
	for _, s := range f.Written {
		if position, ok := s.Position(); ok {
			s.Name = strconv.Itoa(position)
		}
		w.WriteString("?.[" + string(jsondoc.AppendString(nil, s.Name)) + "]")
	}
	return w.String()
}
