package script

import (
	lib "modernc.org/libquickjs"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// nativeReferences returns the document IDs that its first argument has at the path in the second.
// The result is an array without nulls if the path leads through an array or a dictionary, and
// otherwise one value, which is null if there is none.
func (r *runtime) nativeReferences(args []lib.TJSValue) lib.TJSValue {
	rn := r.run
	root, err := rn.currentValue(args[0])
	if err != nil {
		return rn.throwHostError(err)
	}
	text, _ := r.toString(args[1])
	path := fieldpath.Parse(text)
	list := []byte{'['}
	path.WalkReferences(root, func(id jsondoc.Value) bool {
		if id.IsNull() {
			return true
		}
		if len(list) > 1 {
			list = append(list, ',')
		}
		list = id.AppendJSON(list)
		return true
	})
	ids, err := jsondoc.Parse(append(list, ']'))
	switch {
	case err != nil:
		return rn.throwHostError(err)
	case selectsList(path, root):
		return rn.build(ids.Root())
	case ids.Root().Len() == 0:
		return jsNull()
	}
	return rn.build(ids.Root().At(0))
}

// currentValue returns v with the script's changes, or null if v has no JSON form. It does not copy
// an object that cannot have changed.
func (rn *run) currentValue(v lib.TJSValue) (jsondoc.Value, error) {
	if o := rn.runtime.lookupLazy(v); o != nil && !o.materialized && len(o.children) == 0 {
		return o.value, nil
	}
	text, err := rn.print(v)
	if err != nil {
		return jsondoc.Value{}, err
	}
	if text == nil {
		text = []byte("null")
	}
	doc, err := jsondoc.Parse(text)
	if err != nil {
		return jsondoc.Value{}, err
	}
	return doc.Root(), nil
}

// selectsList reports whether path reaches an array or a dictionary in v, even an empty one.
func selectsList(path fieldpath.Path, v jsondoc.Value) bool {
	isDictionary := false
	for _, step := range path {
		next, ok := v.Member(step.Name)
		if !ok {
			isDictionary = isDictionary || step.Name == fieldpath.Keys || step.Name == fieldpath.Values
			break
		}
		v = next
		isDictionary = step.EachItem
	}
	return v.Kind() == jsondoc.Array || v.Kind() == jsondoc.Object && isDictionary
}
