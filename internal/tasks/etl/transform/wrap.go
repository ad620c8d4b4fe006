package transform

import (
	"crypto/rand"
	_ "embed"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

//go:embed functions.js
var functionsSource string

//go:embed embeddings.js
var embeddingsSource string

// marker is the property name that identifies a marker object: an object in a row that represents
// something else, such as an attachment or a string with a column type. The name is random, so no
// document contains it.
var marker = "$" + rand.Text()

// prologue returns the single line that precedes the script. The line defines the constants that
// functions.js needs, the functions of functions.js, and one function for each name such as
// loadToOrders. It ends by opening a function whose body is the script. If that function's argument
// selects a behavior function (see run.callBehavior), it calls the behavior function instead of
// running the script.
func (t *Transformer) prologue(info *scriptInfo) string {
	var b strings.Builder
	fmt.Fprintf(&b, "const $type=%q,$marker=%q,$adds=%t,$customPartitionValue=", t.def.EtlType, marker, info.mentions(addFunctions...))
	if t.def.CustomPartitionValue == "" {
		b.WriteString("undefined")
	} else {
		b.WriteString(stringLiteral(t.def.CustomPartitionValue))
	}
	b.WriteString(",$targets=new Map([")
	for i, name := range t.targets {
		fmt.Fprintf(&b, "[%s,%d],", stringLiteral(name), i)
	}
	b.WriteString("]);")
	source := functionsSource
	if t.def.EtlType == connection.AI {
		source += embeddingsSource
	}
	for line := range strings.Lines(source) {
		if !strings.HasPrefix(line, "//") {
			b.WriteString(strings.TrimSpace(line) + " ")
		}
	}
	for _, name := range info.loaders {
		fmt.Fprintf(&b, "const %s=$loader($targetOf(%s));", name, stringLiteral(strings.TrimPrefix(name, loadPrefix)))
	}
	b.WriteString("return function($call){")
	for i, f := range info.behaviors {
		fmt.Fprintf(&b, "if($call.f===%d)return %s(...$call.a);", i, f.Text)
	}
	return b.String()
}

// stringLiteral returns text as a single-line JavaScript string literal.
func stringLiteral(text string) string {
	return strings.NewReplacer("\u2028", `\u2028`, "\u2029", `\u2029`).Replace(string(jsondoc.AppendString(nil, text)))
}

// wrap compiles the script together with the ETL functions. As in patches, it rewrites property
// accesses to optional chains, so that reading a property of a missing value yields undefined. If
// the rewritten script does not compile, it uses the original. The prologue takes one line, which
// is subtracted from the positions in errors.
func (t *Transformer) wrap(info *scriptInfo) (err error) {
	prologue := t.prologue(info) + "\n"
	t.rewritten = script.RewrittenSource{Original: t.transform.Script, Insertions: script.OptionalChains(t.transform.Script)}
	if t.program, err = t.engine.Compile(prologue+t.rewritten.Text()+"\n}", script.Factory); err != nil {
		t.rewritten.Insertions = nil
		t.program, err = t.engine.Compile(prologue+t.rewritten.Text()+"\n}", script.Factory)
	}
	if parseErr, ok := errors.AsType[*script.ParseError](err); ok {
		return &script.ParseError{Line: max(1, parseErr.Line-1), Col: parseErr.Col, Msg: parseErr.Msg, Source: t.transform.Script}
	}
	return err
}

// framePositionPattern matches the line and the column of a frame in a JavaScript stack trace, as
// in "script:3:14".
var framePositionPattern = regexp.MustCompile(`script:(\d+):(\d+)`)

// convertError converts the error of a run to an *Error if the script or the document caused it. It
// also returns the script's output up to the failure. The position of a thrown error is taken from
// the innermost stack frame in the user's script; frames on line 1 belong to the prologue.
func (t *Transformer) convertError(err error) (output []string, _ error) {
	if thrown, ok := errors.AsType[*script.ScriptError](err); ok {
		e := &Error{Message: thrown.Msg}
		if thrown.Name != "" && thrown.Name != "Error" {
			e.Message = thrown.Name + ": " + thrown.Msg
		}
		for _, m := range framePositionPattern.FindAllStringSubmatch(thrown.Stack, -1) {
			line, _ := strconv.Atoi(m[1])
			if column, _ := strconv.Atoi(m[2]); line > 1 {
				e.Line, e.Column = line-1, t.rewritten.OriginalColumn(line-1, column)
				break
			}
		}
		return thrown.Output, e
	}
	if limit, ok := errors.AsType[*script.LimitError](err); ok {
		return limit.Output, &Error{Message: limit.Error()}
	}
	if limit, ok := errors.AsType[*memory.LimitError](err); ok {
		return nil, &Error{Message: limit.Error()}
	}
	if result, ok := errors.AsType[*script.ResultError](err); ok {
		return nil, &Error{Message: result.Error()}
	}
	return nil, err
}
