package query

import (
	"bytes"
	"errors"
	"math"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/script"
)

// ScriptsMissingError reports a query with JavaScript to a database that runs none.
type ScriptsMissingError struct{}

// Kind reports fault.Invalid.
func (e *ScriptsMissingError) Kind() fault.Kind { return fault.Invalid }

func (e *ScriptsMissingError) Error() string {
	return "the query has JavaScript in it, and this database runs no scripts"
}

// compile compiles what the rows will need, so that a script that is none fails before the first row is sent.
func (r *Result) compile() (err error) {
	if sel := r.plan.selection; sel != nil && sel.program != nil {
		if r.program, err = r.db.compile(sel.program); err != nil {
			return err
		}
	}
	return nil
}

func (db *Database) compile(p *program) (*script.Program, error) {
	if db.Scripts == nil {
		return nil, &ScriptsMissingError{}
	}
	compiled, err := db.Scripts.Compile(p.tolerant.text.String(), script.Function)
	if _, strange := errors.AsType[*script.ParseError](err); strange {
		compiled, err = db.Scripts.Compile(p.strict.text.String(), script.Function)
		err = p.strict.inQuery(err)
	}
	return compiled, err
}

// run runs a program for the row that p is at and returns the text of its value; nil for undefined.
func (p *projector) run(source *program, compiled *script.Program) ([]byte, error) {
	r := p.r
	in := script.Input{
		Document: p.row.Document.Data, ID: p.row.Document.ID, Args: r.plan.params, More: p.more[:0],
		Host: &p.host, Now: r.db.Now, Seed: uint64(p.row.Document.Etag), Nulls: true,
	}
	p.host.p = p
	for i := range p.loaded {
		in.More = append(in.More, p.loaded[i].argument())
	}
	p.more = in.More
	result, err := r.runScript(compiled, in)
	if err != nil {
		text := &source.tolerant
		if compiled.Source() != text.text.String() {
			text = &source.strict
		}
		return nil, text.inQuery(err)
	}
	return result.Returned, nil
}

// runScript runs one of the scripts of the query. They share their steps: each run brings as many as the limits of one have, and may take what others left.
func (r *Result) runScript(compiled *script.Program, in script.Input) (script.Result, error) {
	in.Limits = r.db.Limits.WithDefaults()
	if in.Background = r.background; in.Background { // one document must not use up the steps of the next
		return r.db.Scripts.Run(r.ctx, compiled, in)
	}
	r.runs++
	in.Limits.Steps = int(min((r.runs+stepsAhead)*int64(in.Limits.Steps)-r.steps, math.MaxInt32/2))
	result, err := r.db.Scripts.Run(r.ctx, compiled, in)
	r.steps += int64(result.Steps)
	return result, err
}

// argument returns the loaded document as a program gets it; of an alias with [], the ids, which the program loads itself.
func (l *loaded) argument() script.Value {
	if l.array {
		ids := []byte{'['}
		for i := range l.docs {
			ids = append(jsondoc.AppendString(ids, l.docs[i].ID), ',')
		}
		doc, _ := jsondoc.Parse(append(bytes.TrimSuffix(ids, []byte{','}), ']'))
		return script.Value{Doc: doc}
	}
	if doc := l.first(); doc != nil {
		return script.Value{Doc: doc.Data, ID: doc.ID}
	}
	return script.Value{Doc: jsonNull}
}

var jsonNull, _ = jsondoc.Parse([]byte("null"))

// appendObject appends the members of the object that a program made of the row, each with a comma behind. Something that is no object becomes a member with
// the name of the column.
func (p *projector) appendObject(dst []byte, sel *selection) ([]byte, error) {
	text, err := p.run(sel.program, p.r.program)
	if err != nil {
		return dst, err
	}
	p.nothing = text == nil || string(text) == "null"
	switch {
	case len(text) > 0 && text[0] == '{':
		if !bytes.Contains(text, []byte(`"`+metadataName+`":`)) {
			return appendInner(dst, text), nil
		}
		return p.withoutMetadata(dst, text)
	case len(sel.columns) == 0:
		return dst, nil
	case text == nil:
		text = []byte("null")
	}
	return append(append(append(dst, sel.columns[0].label...), text...), ','), nil
}

// withoutMetadata appends the members of an object but its metadata, which becomes a part of the row's.
func (p *projector) withoutMetadata(dst, text []byte) ([]byte, error) {
	doc, err := jsondoc.Parse(text)
	if err != nil {
		return dst, err
	}
	for name, v := range doc.Root().Fields() {
		if name == metadataName && v.Kind() == jsondoc.Object {
			p.metadata = v
			continue
		}
		dst = append(v.AppendJSON(append(jsondoc.AppendString(dst, name), ':')), ',')
	}
	return dst, nil
}

// appendInner appends what is between the braces of an object, with a comma behind.
func appendInner(dst, object []byte) []byte {
	if len(object) == len("{}") {
		return dst
	}
	return append(append(dst, object[1:len(object)-1]...), ',')
}

// isServerMetadata tells the keys that a projected row has of its own.
func isServerMetadata(name string) bool {
	switch name {
	case "@projection", "@id", "@collection", "@change-vector", "@flags", "@last-modified", "@index-score", "@spatial":
		return true
	}
	return false
}
