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
	"github.com/rookerydb/rookery/internal/query/script"
)

//go:embed functions.js
var functionsSource string

// marker is the property name that identifies a marker object: an object in a row that represents
// something else, such as an attachment or a string with a column type. The name is random, so no
// document has it.
var marker = "$" + rand.Text()

// prologue returns the single line that precedes the script. It makes the script the body of a
// function. If the function's argument selects a behavior function, it calls that instead of
// running the script.
func (t *Transformer) head(found *scan) string {
	var b strings.Builder
	fmt.Fprintf(&b, "const $type=%q,$marker=%q,$adds=%t,$customPartitionValue=", t.def.EtlType, marker, found.mentions(addFunctions...))
	if t.def.CustomPartitionValue == "" {
		b.WriteString("undefined")
	} else {
		b.WriteString(literal(t.def.CustomPartitionValue))
	}
	b.WriteString(",$targets=new Map([")
	for i, name := range t.targets {
		fmt.Fprintf(&b, "[%s,%d],", literal(name), i)
	}
	b.WriteString("]);")
	for line := range strings.Lines(functionsSource) {
		if !strings.HasPrefix(line, "//") {
			b.WriteString(strings.TrimSpace(line) + " ")
		}
	}
	for _, name := range found.loaders {
		fmt.Fprintf(&b, "const %s=$loader($targetOf(%s));", name, literal(strings.TrimPrefix(name, loadPrefix)))
	}
	b.WriteString("return function($call){")
	for i, f := range found.behaviors {
		fmt.Fprintf(&b, "if($call.f===%d)return %s(...$call.a);", i, f.Text)
	}
	return b.String()
}

// stringLiteral returns text as a single-line JavaScript string literal.
func literal(text string) string {
	return strings.NewReplacer("\u2028", `\u2028`, "\u2029", `\u2029`).Replace(string(jsondoc.AppendString(nil, text)))
}

// wrap compiles the script together with the ETL functions. As in patches, reading a property of a
// missing value yields undefined.
func (t *Transformer) wrap(found *scan) (err error) {
	head := t.head(found) + "\n"
	t.text = script.Mended{Original: t.transform.Script, Inserted: script.OptionalChains(t.transform.Script)}
	if t.program, err = t.engine.Compile(head+t.text.Text()+"\n}", script.Maker); err != nil {
		t.text.Inserted = nil
		t.program, err = t.engine.Compile(head+t.text.Text()+"\n}", script.Maker)
	}
	if parse, ok := errors.AsType[*script.ParseError](err); ok {
		return &script.ParseError{Line: max(1, parse.Line-1), Col: parse.Col, Msg: parse.Msg, Source: t.transform.Script}
	}
	return err
}

var framePlace = regexp.MustCompile(`script:(\d+):(\d+)`)

// convertError converts the error of a run to an *Error if the script or the document caused it. It
// also returns the script's output up to the failure.
func (t *Transformer) failure(err error) (output []string, _ error) {
	if thrown, ok := errors.AsType[*script.ScriptError](err); ok {
		e := &Error{Message: thrown.Msg}
		if thrown.Name != "" && thrown.Name != "Error" {
			e.Message = thrown.Name + ": " + thrown.Msg
		}
		for _, m := range framePlace.FindAllStringSubmatch(thrown.Stack, -1) {
			line, _ := strconv.Atoi(m[1])
			if column, _ := strconv.Atoi(m[2]); line > 1 {
				e.Line, e.Column = line-1, t.text.Column(line-1, column)
				break
			}
		}
		return thrown.Output, e
	}
	if limit, ok := errors.AsType[*script.LimitError](err); ok {
		return limit.Output, &Error{Message: limit.Error()}
	}
	if result, ok := errors.AsType[*script.ResultError](err); ok {
		return nil, &Error{Message: result.Error()}
	}
	return nil, err
}
