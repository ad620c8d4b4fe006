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

// marker is the member by which an object in a row is known to stand for something else: an attachment, or a text with its type. No document has it.
var marker = "$" + rand.Text()

// head returns the one line that stands before a script. It makes the script the body of a function, which calls a behavior function instead if its argument names one.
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

// literal returns a string of JavaScript that is on one line.
func literal(text string) string {
	return strings.NewReplacer("\u2028", `\u2028`, "\u2029", `\u2029`).Replace(string(jsondoc.AppendString(nil, text)))
}

// wrap compiles the script with its functions. Members of what is missing are undefined, as in patches.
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

// failure returns an error of a run as an *Error, if the script or the document is at fault.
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
