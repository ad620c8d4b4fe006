package jsonpatch

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// mergeOp is the operation of Merge. Parse does not accept it.
const mergeOp = "merge"

// Merge returns the operation that applies a JSON Merge Patch (RFC 7396). Properties keep their order, and new
// ones follow.
func Merge(patch jsondoc.Value) Operation { return Operation{op: mergeOp, value: patch} }

func (o *Operation) merge(d jsondoc.Doc) (jsondoc.Doc, error) {
	return jsondoc.Parse(appendMerged(make([]byte, 0, len(d.Text())+len(o.value.Raw())), d.Root(), o.value))
}

func appendMerged(dst []byte, target, patch jsondoc.Value) []byte {
	if patch.Kind() != jsondoc.Object {
		return patch.AppendJSON(dst)
	}
	dst = append(dst, '{')
	for name, old := range target.Fields() {
		if change, isChanged := patch.Field(name); !isChanged {
			dst = old.AppendJSON(appendName(dst, name))
		} else if !change.IsNull() {
			dst = appendMerged(appendName(dst, name), old, change)
		}
	}
	for name, change := range patch.Fields() {
		if _, exists := target.Field(name); !exists && !change.IsNull() {
			dst = appendMerged(appendName(dst, name), jsondoc.Value{}, change)
		}
	}
	return append(dst, '}')
}

func appendName(dst []byte, name string) []byte {
	if dst[len(dst)-1] != '{' {
		dst = append(dst, ',')
	}
	return append(jsondoc.AppendString(dst, name), ':')
}
