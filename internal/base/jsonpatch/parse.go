package jsonpatch

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// OperationsMax limits the length of a patch, because each operation rewrites the document's text.
const OperationsMax = 1000

// Operation is one step of a patch. Its fields hold the properties of the same names in RFC 6902,
// with the JSON Pointers split into their elements. Only "move" and "copy" use Operation.from, and
// only "add", "replace" and "test" use Operation.value.
type Operation struct {
	index      int // position in the patch
	op         string
	path, from []string
	value      jsondoc.Value
}

// An Error reports a patch that cannot be parsed, or cannot be applied to a document.
type Error struct {
	Operation  int    // index of the operation in the patch
	Op, Path   string // as given in the patch; may be empty
	Reason     string
	TestFailed bool // a "test" operation found a different value
}

// Kind returns fault.Conflict for a failed test, and fault.Invalid otherwise.
func (e *Error) Kind() fault.Kind {
	if e.TestFailed {
		return fault.Conflict
	}
	return fault.Invalid
}

func (e *Error) Error() string {
	return fmt.Sprintf("JSON patch, operation %d (%s %q): %s", e.Operation, e.Op, e.Path, e.Reason)
}

// Parse parses an array of operations. The operations alias the document that contains list.
func Parse(list jsondoc.Value) ([]Operation, error) {
	if list.Kind() != jsondoc.Array || list.Len() > OperationsMax {
		return nil, &Error{Reason: fmt.Sprintf("a patch must be an array of at most %d operations", OperationsMax)}
	}
	operations := make([]Operation, 0, list.Len())
	for item := range list.Items() {
		o := Operation{index: len(operations)}
		if err := o.parse(item); err != nil {
			return nil, err
		}
		operations = append(operations, o)
	}
	return operations, nil
}

func (o *Operation) parse(v jsondoc.Value) (err error) {
	op, _ := v.Field("op")
	if op.Kind() != jsondoc.String {
		return o.newError(`"op" is missing`)
	}
	o.op = op.Str()
	if o.path, err = o.parsePointer(v, "path"); err != nil {
		return err
	}
	switch o.op {
	case "remove":
	case "move", "copy":
		o.from, err = o.parsePointer(v, "from")
	case "add", "replace", "test":
		var ok bool
		if o.value, ok = v.Field("value"); !ok {
			return o.newError(`"value" is missing`)
		}
	default:
		return o.newError("the operation must be add, remove, replace, move, copy or test")
	}
	return err
}

// parsePointer parses the JSON Pointer in the named field of v into its elements, in which "~1" is
// decoded to "/" and "~0" to "~". The empty pointer, which refers to the whole document, has no
// elements.
func (o *Operation) parsePointer(v jsondoc.Value, name string) ([]string, error) {
	f, _ := v.Field(name)
	if f.Kind() != jsondoc.String {
		return nil, o.newError(fmt.Sprintf("%q is missing", name))
	}
	text := f.Str()
	if text == "" {
		return nil, nil
	}
	if text[0] != '/' {
		return nil, o.newError(fmt.Sprintf("%q is %q, which does not begin with /", name, text))
	}
	parts := strings.Split(text[1:], "/")
	for i, part := range parts {
		parts[i] = strings.ReplaceAll(strings.ReplaceAll(part, "~1", "/"), "~0", "~")
	}
	return parts, nil
}

// newError returns an error for this operation, with o.path encoded as a JSON Pointer again.
func (o *Operation) newError(reason string) *Error {
	var path strings.Builder
	for _, part := range o.path {
		path.WriteString("/" + strings.ReplaceAll(strings.ReplaceAll(part, "~", "~0"), "/", "~1"))
	}
	return &Error{Operation: o.index, Op: o.op, Path: path.String(), Reason: reason}
}
