package query

import (
	"bytes"
	"cmp"
	"errors"
	"math"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/script"
)

// NoScriptEngineError reports a query with JavaScript on a database that has no script engine.
type NoScriptEngineError struct{}

func (e *NoScriptEngineError) Kind() fault.Kind { return fault.Invalid }

func (e *NoScriptEngineError) Error() string {
	return "the query contains JavaScript, but this database has no script engine"
}

// compileSelection compiles the program of the select clause, so that an invalid script fails
// before the first row is sent.
func (r *Result) compileSelection() (err error) {
	if sel := r.plan.selection; sel != nil && sel.program != nil {
		if r.program, err = r.db.compile(sel.program); err != nil {
			return err
		}
	}
	return nil
}

// compile compiles p.tolerant or, if that has a syntax error, p.original; see the type program.
func (db *Database) compile(p *program) (*script.Program, error) {
	if db.Scripts == nil {
		return nil, &NoScriptEngineError{}
	}
	compiled, err := db.Scripts.Compile(p.tolerant.text.String(), script.Function)
	if _, isParseErr := errors.AsType[*script.ParseError](err); isParseErr {
		compiled, err = db.Scripts.Compile(p.original.text.String(), script.Function)
		err = p.original.relocateError(err)
	}
	return compiled, err
}

// run runs a program on the current row and returns its result as JSON, or nil for undefined.
func (p *projector) run(uncompiled *program, compiled *script.Program) ([]byte, error) {
	r := p.r
	in := script.Input{
		Document: p.slots.Source.Data, ID: p.row.Document.ID, Args: r.plan.params, ExtraArgs: p.scriptArgs[:0],
		Host: &p.host, Now: r.db.Now, Seed: uint64(p.row.Document.Etag), UndefinedAsNull: true,
		DotNet: r.page.OfficialClient, NestedIDs: r.page.OfficialClient || r.background,
	}
	p.host.p = p
	for i := range p.slots.Loaded {
		in.ExtraArgs = append(in.ExtraArgs, scriptArgument(&p.slots.Loaded[i]))
	}
	p.scriptArgs = in.ExtraArgs
	result, err := r.runScript(compiled, in)
	if err != nil {
		text := &uncompiled.tolerant
		if compiled.Source() != text.text.String() {
			text = &uncompiled.original
		}
		return nil, text.relocateError(err)
	}
	p.returnedID = result.ReturnedID
	return result.Returned, nil
}

// runScript runs one script of the query. All runs share a budget of script execution steps, which
// starts at initialStepBudgetRuns times the per-run limit. Each run adds that limit once more, and
// may use all steps that earlier runs left over.
func (r *Result) runScript(compiled *script.Program, in script.Input) (script.Result, error) {
	in.Limits = r.db.ScriptLimits.WithDefaults()
	if in.Background = r.background; in.Background { // in a subscription, each run has only the per-run limit
		return r.db.Scripts.RunWithRetries(r.ctx, compiled, in, nil)
	}
	r.spareSteps += int64(in.Limits.Steps)
	budget := initialStepBudgetRuns*int64(in.Limits.Steps) + r.spareSteps
	if r.sharedSteps != nil {
		budget += r.sharedSteps.Load()
	}
	in.Limits.Steps = int(min(max(budget, 1), math.MaxInt32/2))
	in.Workspace = &r.rowMemory
	usedBytes, outputBytes := r.rowMemory.UsedBytes(), r.outputBytes
	for {
		r.isInScript = true
		result, err := r.db.Scripts.Run(r.ctx, compiled, in)
		r.isInScript = false
		if err == nil || !memory.IsBusy(err) || !r.rowMemory.IsShort() {
			r.spareSteps -= int64(result.Steps)
			return result, cmp.Or(err, r.included.err)
		}
		r.rowMemory.Rewind(usedBytes)
		r.outputBytes = outputBytes
		if err := r.rowMemory.Wait(r.ctx); err != nil {
			return script.Result{}, err
		}
	}
}

// scriptArgument returns the loaded document as a program argument. For an alias with [], it
// returns the IDs, and the program loads the documents itself.
func scriptArgument(l *binding.Loaded) script.Value {
	if l.IsItem {
		doc, _ := jsondoc.Parse(l.Item.Raw()) // It is undefined while the slot is empty.
		return script.Value{Doc: doc}
	}
	if l.IsArray {
		ids := []byte{'['}
		for i := range l.Documents {
			ids = append(jsondoc.AppendString(ids, l.Documents[i].ID), ',')
		}
		doc, _ := jsondoc.Parse(append(bytes.TrimSuffix(ids, []byte{','}), ']'))
		return script.Value{Doc: doc}
	}
	if len(l.Documents) > 0 {
		return script.Value{Doc: l.Documents[0].Data, ID: l.Documents[0].ID}
	}
	return script.Value{Doc: jsonNull}
}

var jsonNull, _ = jsondoc.Parse([]byte("null"))

// appendObject appends the properties of the object that the program built from the row, each
// followed by a comma. A result that is not an object becomes one property, named after the column.
func (p *projector) appendObject(dst []byte, sel *selection) ([]byte, error) {
	text, err := p.run(sel.program, p.r.program)
	if err != nil {
		return dst, err
	}
	p.returnedNull = text == nil || string(text) == "null"
	switch {
	case len(text) > 0 && text[0] == '{':
		if !bytes.Contains(text, []byte(`"`+metadataName+`":`)) {
			return appendProperties(dst, text), nil
		}
		return p.appendWithoutMetadata(dst, text)
	case len(sel.columns) == 0:
		return dst, nil
	case text == nil:
		text = []byte("null")
	}
	return append(append(append(dst, sel.columns[0].label...), text...), ','), nil
}

// appendWithoutMetadata appends the properties of an object except @metadata, which it saves to be
// merged into the row's metadata.
func (p *projector) appendWithoutMetadata(dst, text []byte) ([]byte, error) {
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

// appendProperties appends the text between the braces of a non-empty object, followed by a comma.
func appendProperties(dst, object []byte) []byte {
	if len(object) == len("{}") {
		return dst
	}
	return append(append(dst, object[1:len(object)-1]...), ',')
}

// isServerMetadata reports whether name is a metadata key that the server sets on a projected row.
func isServerMetadata(name string) bool {
	switch name {
	case "@projection", "@id", "@collection", "@change-vector", "@flags", "@last-modified", "@index-score", "@spatial":
		return true
	}
	return false
}
