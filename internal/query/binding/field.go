package binding

import (
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// MetadataName is the field of a document that holds its metadata.
const MetadataName = "@metadata"

// Field names values in the documents of one slot of a Row.
type Field struct {
	Slot int            // negative for a result of Variable
	Path fieldpath.Path // empty for the whole documents
	IsID bool           // the field is the IDs of the documents, and has no path

	Written fieldpath.Path // Path as the query has it, without the alias
	Label   string         // Written.Label(), which is the default name of a column
	// HidesAlias reports that the field is a stored path that starts like a loaded document.
	HidesAlias bool

	size        fieldpath.Path // if not nil, applies to a document in which Path finds no value
	literalName string         // if not empty, a field with exactly this name takes precedence over Path
}

// Named returns the field with the given name in the document of slot 0.
func Named(name string) Field {
	path := fieldpath.Path{{Name: name}}
	return Field{Path: path, Written: path, Label: name}
}

// IsWholeDocument reports whether f is just an alias.
func (f *Field) IsWholeDocument() bool { return len(f.Path) == 0 && !f.IsID }

// IsMetadata reports whether f is the metadata of a document, or a part of it.
func (f *Field) IsMetadata() bool { return len(f.Path) > 0 && f.Path[0].Name == MetadataName }

// IsSearchMetadata reports whether f reads the score or the distance of a result.
func (f *Field) IsSearchMetadata() bool {
	return f.IsMetadata() && len(f.Path) > 1 && (f.Path[1].Name == "@index-score" || f.Path[1].Name == "@spatial")
}

// IsServerMetadata reports whether f reads metadata that may not be part of the stored document.
func (f *Field) IsServerMetadata() bool {
	if !f.IsMetadata() || len(f.Path) == 1 {
		return f.IsMetadata()
	}
	switch f.Path[1].Name {
	case "@id", "@collection", "@change-vector", "@last-modified", "@flags", "@attachments", "@counters", "@timeseries":
		return true
	}
	return f.IsSearchMetadata()
}

// IsIndexable reports whether an index on the source can hold the values of f.
func (f *Field) IsIndexable() bool { return f.Slot == 0 && !f.IsSearchMetadata() }

// BindsSizeLate reports whether each document decides if f is a field or a size.
func (f *Field) BindsSizeLate() bool { return f.size != nil }

// LiteralName returns the name of the one field that f may also mean, or "".
func (f *Field) LiteralName() string { return f.literalName }

// Equal reports whether f and other have the same slot and names. Brackets are ignored.
func (f *Field) Equal(other *Field) bool {
	return f.Slot == other.Slot && f.IsID == other.IsID && len(f.Path) == len(other.Path) && f.Path.HasPrefix(other.Path)
}

// Key returns a string that is equal for fields with the same values.
func (f *Field) Key() string {
	return strconv.Itoa(f.Slot) + strconv.FormatBool(f.IsID) + strconv.FormatBool(f.size != nil) + f.Path.String()
}

// Locate returns the value in which a path finds the values of f in root, and that path.
func (f *Field) Locate(root jsondoc.Value) (jsondoc.Value, fieldpath.Path) {
	if f.literalName != "" {
		if v, ok := root.Field(f.literalName); ok {
			return v, nil
		}
	}
	if f.size != nil && !f.Path.Exists(root) {
		return root, f.size
	}
	return root, f.Path
}

// locate is like Locate for a document of r, and also sees the metadata that the server adds.
func (f *Field) locate(r *Row, doc *docstore.Document) (jsondoc.Value, fieldpath.Path) {
	if r.Projected != nil && f.Slot == 0 && len(f.Path) > 0 {
		if v, ok := r.Projected(f); ok {
			return v, nil
		}
	}
	root := doc.Data.Root()
	switch {
	case f.IsID:
		id, _ := jsondoc.Parse(jsondoc.AppendString(nil, doc.ID)) // A quoted string is always valid.
		return id.Root(), nil
	case doc.ID != "" && f.IsServerMetadata() && (len(f.Path) == 1 || !f.Path.Exists(root)):
		root = r.Metadata(doc)
	}
	return f.Locate(root)
}

// documentCount returns the number of documents in the slot, if f is the size of an alias with [].
func (f *Field) documentCount(r *Row) (_ jsondoc.Value, ok bool) {
	if f.Slot == 0 || len(f.size) != 1 || !r.Loaded[f.Slot-1].IsArray {
		return jsondoc.Value{}, false
	}
	documents := r.Loaded[f.Slot-1].Documents
	isStored := slices.ContainsFunc(documents, func(d docstore.Document) bool { return f.Path.Exists(d.Data.Root()) })
	return fieldpath.Integer(len(documents)), !isStored
}

// eachRoot calls fn with the result of locate for each document of the slot, until fn returns false.
// It reports whether fn always returned true.
func (f *Field) eachRoot(r *Row, fn func(jsondoc.Value, fieldpath.Path) bool) bool {
	if f.Slot == 0 {
		return fn(f.locate(r, r.Source))
	}
	if item, ok := r.item(f.Slot); ok {
		return f.IsID || fn(f.Locate(item))
	}
	if count, ok := f.documentCount(r); ok {
		return fn(count, nil)
	}
	documents := r.Loaded[f.Slot-1].Documents
	for i := range documents {
		if !fn(f.locate(r, &documents[i])) {
			return false
		}
	}
	return true
}

// Lookup is like fieldpath.Path.Lookup for f in r. It also returns false for an ID.
func (f *Field) Lookup(r *Row) (_ jsondoc.Value, isSingle bool) {
	if len(f.Path) > 0 && f.size == nil && f.literalName == "" && r.Projected == nil && !f.IsMetadata() { // the common case
		if f.Slot == 0 {
			return f.Path.Lookup(r.Source.Data.Root())
		}
		if item, ok := r.item(f.Slot); ok {
			return f.Path.Lookup(item)
		}
	}
	if f.IsID || f.Slot > 0 && r.Loaded[f.Slot-1].IsArray {
		return jsondoc.Value{}, false
	}
	root, isItem := r.item(f.Slot)
	var path fieldpath.Path
	if isItem {
		root, path = f.Locate(root)
	} else if doc := r.Document(f.Slot); doc != nil {
		root, path = f.locate(r, doc)
	}
	return path.Lookup(root)
}

// Value returns the value of f in r as AppendJSON shows it, or null if there is none.
func (f *Field) Value(r *Row) jsondoc.Value {
	if v, isSingle := f.Lookup(r); isSingle {
		return v
	}
	if f.IsID && (f.Slot == 0 || !r.Loaded[f.Slot-1].IsArray) {
		if doc := r.Document(f.Slot); doc != nil && doc.ID != "" {
			return r.NewString(doc.ID)
		}
	}
	if f.Slot > 0 && !r.Expect(r.Loaded[f.Slot-1].Bytes()) {
		return jsondoc.Value{}
	}
	text, _ := f.AppendJSON(nil, r)
	return r.Parse(text)
}

// Any reports whether fn returns true for some value of f in r. Arrays are flattened. The alias of a
// document that does not exist has the value null.
func (f *Field) Any(r *Row, fn func(jsondoc.Value) bool) bool {
	if v, isSingle := f.Lookup(r); isSingle && v.Kind() != jsondoc.Array {
		return (len(v.Raw()) > 0 || f.IsWholeDocument()) && fn(v)
	}
	return !f.eachRoot(r, func(root jsondoc.Value, path fieldpath.Path) bool {
		return path.Walk(root, func(v jsondoc.Value) bool { return !fn(v) })
	})
}

// Exists reports whether r has f. Null and an empty array count as present.
func (f *Field) Exists(r *Row) bool {
	return !f.eachRoot(r, func(root jsondoc.Value, path fieldpath.Path) bool { return !path.Exists(root) })
}

// WalkReferences calls fn with each value of f in r until fn returns false. It is for paths to IDs;
// see fieldpath.Path.WalkReferences.
func (f *Field) WalkReferences(r *Row, fn func(jsondoc.Value) bool) {
	f.eachRoot(r, func(root jsondoc.Value, path fieldpath.Path) bool { return path.WalkReferences(root, fn) })
}

// AppendJSON appends the value of f in r, as a column shows it. If there is none, it appends nothing
// and returns false.
func (f *Field) AppendJSON(dst []byte, r *Row) (_ []byte, found bool) {
	if f.Slot == 0 {
		if len(f.Path) > 0 && f.size == nil && f.literalName == "" && !f.IsMetadata() { // the common case
			return f.Path.AppendJSON(dst, r.Source.Data.Root())
		}
		return f.appendFrom(dst, r, r.Source)
	}
	if item, ok := r.item(f.Slot); ok && !f.IsID {
		root, path := f.Locate(item)
		return path.AppendJSON(dst, root)
	}
	if count, ok := f.documentCount(r); ok {
		return count.AppendJSON(dst), true
	}
	return r.Loaded[f.Slot-1].AppendJSON(dst, func(dst []byte, doc *docstore.Document) ([]byte, bool) {
		return f.appendFrom(dst, r, doc)
	})
}

func (f *Field) appendFrom(dst []byte, r *Row, doc *docstore.Document) (_ []byte, found bool) {
	switch {
	case doc.ID == "" && f.IsID:
		return dst, false
	case f.IsID:
		return jsondoc.AppendString(dst, doc.ID), true
	case doc.ID == "":
	case len(f.Path) == 0:
		return doc.AppendJSON(dst), true
	case len(f.Path) == 2 && f.IsMetadata(): // Clients select these often, so they have a fast path.
		switch f.Path[1].Name {
		case "@id":
			return jsondoc.AppendString(dst, doc.ID), true
		case "@change-vector":
			return jsondoc.AppendString(dst, doc.ChangeVector), true
		case "@last-modified":
			return append(timestamp.Append(append(dst, '"'), doc.LastModified), '"'), true
		}
	}
	root, path := f.locate(r, doc)
	return path.AppendJSON(dst, root)
}
