package script

import (
	"regexp"
	"strconv"
	"strings"
	"unsafe"

	"modernc.org/libc"
	lib "modernc.org/libquickjs"

	"github.com/rookerydb/rookery/internal/query/script/native"
)

// Kind specifies how a script's source is interpreted.
type Kind uint8

const (
	// PatchBody is the body of a function whose parameter is named args, and which is called with
	// the document as `this`. It may return a value. Reading a member of a missing value, such as
	// this.Address.City if there is no Address, gives undefined instead of throwing. $name is
	// shorthand for args.name.
	PatchBody Kind = iota
	// Expression is a single expression over `this` and args, such as a projection or a filter. Its
	// value is the result.
	Expression
	// Function is the body of a function whose parameter is named args, and which is called with
	// the document as `this`. Only its return value is used, and changes to `this` are discarded.
	// Unlike in a PatchBody, reading a member of a missing value throws, and $name has no special
	// meaning.
	Function
	// Factory is a function body that returns a function. Each run calls the returned function as
	// it would a Function, but the body runs only when a runtime does not have that function yet.
	// State that the function keeps between runs can be lost at any time, and other goroutines may
	// use other instances. The results of two calls of Engine.Compile never share an instance.
	Factory
)

// Program is a compiled script. It is not tied to a runtime, and any number of runs can use it
// concurrently.
type Program struct {
	kind      Kind
	source    string
	rewritten RewrittenSource // the text that was compiled; its Original is source
	bytecode  []byte
	native    *native.Program // set if the program can be tried without the engine
}

// Source returns the source that was passed to Compile.
func (p *Program) Source() string { return p.source }

// sizeBytes returns the memory that p takes in the cache. The source counts twice, because it is
// also part of the cache key.
func (p *Program) sizeBytes() int { return 2*len(p.source) + len(p.bytecode) + p.native.SizeBytes() }

// wrapperPrefixLines is the number of lines that a wrapper adds before the source.
const wrapperPrefixLines = 1

// wrapSource returns source wrapped in a function, in two ways: runText is executed, and checkText
// is only compiled. The two use different brackets, so a source that escapes its wrapper by closing
// brackets and opening new ones can compile in one of them, but not in both.
func wrapSource(source string, kind Kind) (runText, checkText string) {
	head, tail := "", "\n"
	if kind == Expression {
		head, tail = "return (", "\n);"
	}
	checkText = `(class{static m(args){` + head + "\n" + source + tail + "}})"
	if kind == PatchBody {
		scope, end := paramScope(findParams(source))
		head, tail = scope, tail+end
	}
	return `(function(args){"use strict";` + head + "\n" + source + tail + "})", checkText
}

// compiler is a runtime with eval enabled, which compiling requires. The runtimes that run scripts
// have no eval, and load bytecode instead.
type compiler struct{ r *runtime }

func newCompiler() (*compiler, error) {
	r, err := newRuntime()
	if err != nil {
		return nil, err
	}
	lib.XJS_AddIntrinsicEval(r.tls, r.ctx)
	lib.XJS_SetStripInfo(r.tls, r.rt, lib.MJS_STRIP_SOURCE)
	return &compiler{r}, nil
}

// compile compiles source to a program. The error is a *ParseError or a *LimitError.
func (c *compiler) compile(source string, kind Kind) (*Program, error) {
	prog := &Program{kind: kind, source: source, rewritten: RewrittenSource{Original: source}}
	if kind == PatchBody {
		prog.rewritten.Insertions = OptionalChains(source)
	}
	err := c.compileRewritten(prog)
	// Retry without the insertions. If they caused the error, the original compiles. Otherwise the
	// new error has positions in the original source.
	if err != nil && len(prog.rewritten.Insertions) > 0 {
		prog.rewritten.Insertions = nil
		err = c.compileRewritten(prog)
	}
	if err != nil {
		return nil, err
	}
	if kind == Expression {
		source = "return (" + source + "\n)"
	}
	if kind == Expression || kind == Function {
		prog.native = native.CompileBody(source)
	}
	if kind == PatchBody {
		prog.native = native.CompilePatch(source, findParams(source))
	}
	return prog, nil
}

// compileRewritten compiles the rewritten source of p and sets p.bytecode.
func (c *compiler) compileRewritten(p *Program) (err error) {
	c.r.limitMemory(c.r.usedBytes() + compileBytesMax)
	text, check := wrapSource(p.rewritten.Text(), p.kind)
	if p.bytecode, err = c.bytecode(scriptName, text, p.source); err == nil {
		_, err = c.bytecode(scriptName, check, p.source)
	}
	return err
}

// bytecode compiles text. file is its name in stack traces, and source is the part that the user
// wrote, for error messages.
func (c *compiler) bytecode(file, text, source string) ([]byte, error) {
	r := c.r
	name, err := libc.CString(file)
	if err != nil {
		return nil, errNoMemory
	}
	defer libc.Xfree(r.tls, name)
	flags := int32(lib.MJS_EVAL_TYPE_GLOBAL | lib.MJS_EVAL_FLAG_COMPILE_ONLY)
	f := lib.XJS_Eval(r.tls, r.ctx, copyToScratch(r, text), lib.Tsize_t(len(text)), name, flags)
	if isException(f) {
		return nil, c.parseError(source)
	}
	defer r.free(f)
	size := r.tls.Alloc(8)
	defer r.tls.Free(8)
	p := lib.XJS_WriteObject(r.tls, r.ctx, size, f, lib.MJS_WRITE_OBJ_BYTECODE)
	if p == 0 {
		return nil, c.parseError(source)
	}
	defer lib.Xjs_free(r.tls, r.ctx, p)
	return append([]byte(nil), bytesAt(p, int(*(*lib.Tsize_t)(pointerAt(size))))...), nil
}

// parseError clears the pending exception of a failed compilation and converts it to a *ParseError,
// or to a *LimitError if the compiler ran out of memory or stack.
func (c *compiler) parseError(source string) error {
	r := c.r
	thrown := lib.XJS_GetException(r.tls, r.ctx)
	defer r.free(thrown)
	r.limitMemory(r.usedBytes() + compileBytesMax)
	e := r.toScriptError(thrown, &RewrittenSource{})
	switch e.Msg {
	case "out of memory":
		return &LimitError{Limit: Memory, Value: strconv.Itoa(compileBytesMax) + " bytes"}
	case "stack overflow":
		return &LimitError{Limit: StackDepth, Value: strconv.Itoa(depthMax) + " frames"}
	}
	lines := strings.Split(source, "\n")
	p := &ParseError{Line: max(1, e.Line), Col: max(1, e.Col), Msg: e.Msg, Source: source}
	if p.Line > len(lines) { // The error is in the wrapper, so something is unclosed at the end of the source.
		p.Line = len(lines)
		p.Col = len([]rune(lines[p.Line-1])) + 1
	}
	return p
}

// scriptName is the file name of a script in stack traces.
const scriptName = "script"

// framePosition matches the position in a stack frame, such as " at f (script:3:14)". Its first
// group is the line, and its optional second group the column.
var framePosition = regexp.MustCompile(`\b` + scriptName + `:(\d+)(?::(\d+))?`)

// toScriptError extracts what it can from a value that a script threw, and uses source to map
// columns back to the original text. It may run the script's getters and toString methods, and
// ignores their exceptions.
func (r *runtime) toScriptError(thrown lib.TJSValue, source *RewrittenSource) *ScriptError {
	e := &ScriptError{}
	if !isObject(thrown) || lib.XJS_IsError(r.tls, r.ctx, thrown) == 0 {
		e.Msg, _ = r.toString(thrown)
		e.Msg = truncateMessage(e.Msg)
		return e
	}
	e.Name = truncateMessage(r.stringProperty(thrown, "name"))
	e.Msg = truncateMessage(r.stringProperty(thrown, "message"))
	e.Line, e.Col = r.intProperty(thrown, "lineNumber")-wrapperPrefixLines, r.intProperty(thrown, "columnNumber")
	var frames []string
	for frame := range strings.Lines(truncateMessage(r.stringProperty(thrown, "stack"))) {
		m := framePosition.FindStringSubmatchIndex(frame)
		if m == nil {
			continue // a frame of the prelude or of a built-in
		}
		line, _ := strconv.Atoi(frame[m[2]:m[3]])
		line -= wrapperPrefixLines
		if line < 1 {
			continue // a frame of the wrapper
		}
		col, colText, rest := 0, "", frame[m[3]:]
		if m[4] >= 0 {
			col, _ = strconv.Atoi(frame[m[4]:m[5]])
			col = source.OriginalColumn(line, col)
			colText, rest = ":"+strconv.Itoa(col), frame[m[5]:]
		}
		if len(frames) == 0 {
			e.Line, e.Col = line, col
		}
		frames = append(frames, strings.TrimSpace(frame[:m[2]])+strconv.Itoa(line)+colText+strings.TrimRight(rest, "\n"))
	}
	e.Line = max(0, e.Line)
	e.Stack = strings.Join(frames, "\n")
	return e
}

// messageBytesMax limits each string of an error, because a thrown value can be as large as the
// script's memory.
const messageBytesMax = 8 << 10

// truncateMessage cuts s to messageBytesMax bytes and makes it valid UTF-8.
func truncateMessage(s string) string {
	if len(s) > messageBytesMax {
		return strings.ToValidUTF8(s[:messageBytesMax], "") + "…"
	}
	return strings.ToValidUTF8(s, "\uFFFD")
}

// stringProperty returns v[name], or "" if that is not a string or cannot be read.
func (r *runtime) stringProperty(v lib.TJSValue, name string) string {
	p := r.property(v, name)
	defer r.free(p)
	switch tagOf(p) {
	case lib.EJS_TAG_EXCEPTION:
		r.free(lib.XJS_GetException(r.tls, r.ctx))
	case lib.EJS_TAG_STRING, lib.EJS_TAG_STRING_ROPE:
		s, _ := r.toString(p)
		return s
	}
	return ""
}

func (r *runtime) intProperty(v lib.TJSValue, name string) int {
	p := r.property(v, name)
	defer r.free(p)
	switch tagOf(p) {
	case lib.EJS_TAG_EXCEPTION:
		r.free(lib.XJS_GetException(r.tls, r.ctx))
	case lib.EJS_TAG_INT:
		return int(intOf(p))
	}
	return 0
}

// load returns the function of p in this runtime, loading it if necessary. The runtime owns the
// value.
func (r *runtime) load(p *Program) (lib.TJSValue, error) {
	if f, ok := r.loadedPrograms[p]; ok {
		return f, nil
	}
	if len(r.loadedPrograms) >= loadedProgramsMax {
		r.unloadPrograms()
	}
	f := r.evaluate(p.bytecode)
	if isException(f) {
		r.free(lib.XJS_GetException(r.tls, r.ctx))
		return f, &EngineError{Msg: "no memory to load a script of " + strconv.Itoa(len(p.source)) + " bytes"}
	}
	r.loadedPrograms[p] = f
	return f, nil
}

// evaluate runs bytecode as a global script and returns its value. The bytecode must have been
// compiled by this process.
func (r *runtime) evaluate(bytecode []byte) lib.TJSValue {
	f := lib.XJS_ReadObject(r.tls, r.ctx, copyToScratch(r, bytecode), lib.Tsize_t(len(bytecode)), lib.MJS_READ_OBJ_BYTECODE)
	if isException(f) {
		return f
	}
	if !r.freezeTemplates(f) {
		r.free(f)
		return jsException()
	}
	return lib.XJS_EvalFunction(r.tls, r.ctx, f)
}

// freezeTemplates freezes the strings of the tagged templates in the compiled function f and in its
// inner functions. They are constants that all runs share, and the engine leaves their length
// writable when it loads them. If the result is false, an exception is pending.
func (r *runtime) freezeTemplates(f lib.TJSValue) bool {
	code := (*lib.TJSFunctionBytecode)(pointerAt(pointerOf(f)))
	for _, constant := range unsafe.Slice((*lib.TJSValue)(pointerAt(code.Fcpool)), code.Fcpool_count) {
		switch tagOf(constant) {
		case lib.EJS_TAG_FUNCTION_BYTECODE:
			if !r.freezeTemplates(constant) {
				return false
			}
		case lib.EJS_TAG_OBJECT: // Templates are the only constants that are objects.
			raw := r.property(constant, "raw")
			ok := r.freezeLength(constant) && r.freezeLength(raw)
			r.free(raw)
			if !ok {
				return false
			}
		}
	}
	return true
}

func (r *runtime) freezeLength(array lib.TJSValue) bool {
	none := jsUndefined()
	return lib.XJS_DefineProperty(r.tls, r.ctx, array, lib.EJS_ATOM_length, none, none, none, lib.MJS_PROP_HAS_WRITABLE) >= 0
}
