package jsmap

import (
	_ "embed"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/script"
)

//go:embed library.js
var library string

// program is a definition compiled together with the library and its additional sources. It can map
// positions in the combined text back to the texts that the user wrote.
type program struct {
	*script.Program
	parts []part
}

// part is one of the user's texts within a program.
type part struct {
	name string // name of an additional source; empty for the definition
	line int    // the line of the program at which the part starts
	// number of characters before the part on that line: 1 for the semicolon after the previous
	// part, or 0 for the first part
	col int
	script.RewrittenSource
}

// compile compiles a definition and its additional sources. epilogue is the code that returns the
// function to run.
func compile(engine *script.Engine, sources map[string]string, text, epilogue string) (*program, error) {
	p, err := compileRewritten(engine, sources, text, epilogue, rewrite)
	if err == nil {
		return p, nil
	}
	// Rewriting may have broken a text that was valid, so try the original text too.
	if unmodified, unmodifiedErr := compileRewritten(engine, sources, text, epilogue, func(text string) script.RewrittenSource { return script.RewrittenSource{Original: text} }); unmodifiedErr == nil {
		return unmodified, nil
	}
	return nil, err
}

// compileRewritten compiles the concatenation of the library, the additional sources in name order,
// text and epilogue. It applies rewrite to the additional sources and to text.
func compileRewritten(
	engine *script.Engine, sources map[string]string, text, epilogue string, rewrite func(string) script.RewrittenSource,
) (*program, error) {
	p := &program{}
	var b strings.Builder
	b.WriteString(library)
	addPart := func(name, text string) {
		rewritten := rewrite(text)
		p.parts = append(p.parts, part{name, 1 + strings.Count(b.String(), "\n"), min(1, len(p.parts)), rewritten})
		// The semicolon precedes the next part on its first line; see part.col.
		b.WriteString(rewritten.Text() + "\n;")
	}
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		addPart(name, sources[name])
	}
	addPart("", text)
	b.WriteString(epilogue)
	compiled, err := engine.Compile(b.String(), script.Factory)
	if err != nil {
		return nil, p.compileError(err)
	}
	p.Program = compiled
	return p, nil
}

// compileError converts a parse error of the combined text to a *CompileError in the user's text.
func (p *program) compileError(err error) error {
	var e *script.ParseError
	if !errors.As(err, &e) {
		return err
	}
	sourcePart, line, col := p.locate(e.Line, e.Col)
	text := sourcePart.Original
	off := 0
	for range line - 1 {
		off += strings.IndexByte(text[off:]+"\n", '\n') + 1
	}
	pos := rql.Pos{Off: min(off+col-1, len(text)), Line: line, Col: col}
	return &CompileError{Pos: pos, Msg: e.Msg, SourceName: sourcePart.name, Source: text}
}

// locate maps a position in the program to a part, and a position in its original text.
func (p *program) locate(line, col int) (sourcePart part, partLine, partCol int) {
	sourcePart = p.parts[0]
	for _, other := range p.parts {
		if other.line <= line {
			sourcePart = other
		}
	}
	lines := 1 + strings.Count(sourcePart.Original, "\n")
	partLine = min(max(1, line-sourcePart.line+1), lines)
	if sourcePart.line == line {
		col -= sourcePart.col
	}
	return sourcePart, partLine, max(1, sourcePart.OriginalColumn(partLine, col))
}

// mapError converts an error from running a map or a reduce to a *MapError if it is specific to the
// input: the script threw an exception, exceeded a limit or returned an invalid result. It returns
// other errors unchanged.
func (p *program) mapError(err error) error {
	if thrown, ok := errors.AsType[*script.ScriptError](err); ok {
		e := &MapError{Msg: thrown.Msg, cause: err}
		if thrown.Name != "" {
			e.Msg = thrown.Name + ": " + thrown.Msg
		}
		if thrown.Line > 0 {
			sourcePart, line, col := p.locate(thrown.Line, thrown.Col)
			e.Position = rql.Pos{Line: line, Col: col}.LineColumn()
			if sourcePart.name != "" {
				e.Position = sourcePart.name + ", " + e.Position
			}
		}
		return e
	}
	_, isLimitError := errors.AsType[*script.LimitError](err)
	if _, ok := errors.AsType[*script.ResultError](err); ok || isLimitError {
		return &MapError{Msg: err.Error(), cause: err}
	}
	return err
}
