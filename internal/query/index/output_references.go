package index

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/linq"
	"github.com/rookerydb/rookery/internal/storage"
)

// An index that writes its reduce results as documents can also maintain reference documents that
// list them. (These are unrelated to the documents that maps load, which references.go tracks.) For
// example, the pattern reports/{Day:yyyy-MM} gives one document per month, with the IDs of the
// results for its days. Like the results themselves (output.go), the assignment of results to
// reference documents is committed with the entries, and the reference documents are written from
// it once it is durable.

// outputRefsTree has a key for each listed result: the lowercase ID of the reference document, a
// zero byte, and the ID of the result. Its values are empty.
const outputRefsTree = "made-lists"

// outputRefPattern determines which reference document lists a reduce result.
type outputRefPattern struct {
	collection string
	parts      []patternPart
}

// patternPart is a part of the ID of a reference document: either literal text, or a field of the
// result with a .NET format such as yyyy-MM in layout; see linq.Format.
type patternPart struct {
	text          string
	field, layout string
}

// parseOutputRefPattern parses PatternForOutputReduceToCollectionReferences. It returns nil if
// there is no pattern, and a reason if the pattern is invalid.
func (d *Definition) parseOutputRefPattern(fields []string) (pattern *outputRefPattern, reason string) {
	rest := d.PatternForOutputReduceToCollectionReferences
	if rest == "" {
		return nil, ""
	}
	pattern = &outputRefPattern{collection: cmp.Or(d.PatternReferencesCollectionName, d.OutputReduceToCollection+"/References")}
	if foldName(pattern.collection) == foldName(d.OutputReduceToCollection) {
		return nil, "reference documents cannot be in the output collection; set PatternReferencesCollectionName to a different one"
	}
	for rest != "" {
		text, field, found := strings.Cut(rest, "{")
		if strings.Contains(text, "}") {
			return nil, "unmatched closing brace"
		}
		if text != "" {
			pattern.parts = append(pattern.parts, patternPart{text: text})
		}
		if !found {
			break
		}
		if field, rest, found = strings.Cut(field, "}"); !found || strings.Contains(field, "{") {
			return nil, "a brace is not closed: write fields as {Day} or {Day:yyyy-MM}"
		}
		name, layout, _ := strings.Cut(field, ":")
		if !slices.Contains(fields, name) {
			return nil, fmt.Sprintf("results have no field %q; available fields: %s", name, strings.Join(fields, ", "))
		}
		pattern.parts = append(pattern.parts, patternPart{field: name, layout: layout})
	}
	if !slices.ContainsFunc(pattern.parts, func(p patternPart) bool { return p.field != "" }) {
		return nil, "it contains no field, so a single document would list all results"
	}
	return pattern, ""
}

// documentID returns the ID of the reference document that lists result.
func (o *outputRefPattern) documentID(result jsondoc.Doc) (string, error) {
	var id strings.Builder
	for _, p := range o.parts {
		id.WriteString(p.text)
		if p.field == "" {
			continue
		}
		v, ok := result.Root().Field(p.field)
		if !ok || v.IsNull() {
			return "", fmt.Errorf("no reference document for the result %.200s: it has no %s", result.Text(), p.field)
		}
		text, ok := linq.Format(v, p.layout)
		if !ok {
			return "", fmt.Errorf("no reference document for the result %.200s: the format %q is not valid for its %s",
				result.Text(), p.layout, p.field)
		}
		id.WriteString(text)
	}
	if id.Len() > docstore.IDBytesMax || strings.IndexByte(id.String(), 0) >= 0 {
		return "", fmt.Errorf("no reference document for the result %.200s: %.80q is not a valid ID", result.Text(), id.String())
	}
	return id.String(), nil
}

func outputRefKey(refID, outputID string) []byte {
	return append(append([]byte(foldName(refID)), 0), outputID...)
}

// moveOutputRef records in outputRefsTree that an output document is now listed by the reference
// document newRefID instead of oldRefID, and queues both reference documents to be rewritten. An
// empty reference ID means no document.
func moveOutputRef(tx *storage.WriteTx, outputID, oldRefID, newRefID string) error {
	if oldRefID == newRefID {
		return nil
	}
	tree, err := tx.WriteTree(outputRefsTree)
	if err != nil {
		return err
	}
	pending, err := tx.WriteTree(pendingOutputTree)
	if oldRefID != "" && err == nil {
		if _, err = tree.Delete(outputRefKey(oldRefID, outputID)); err == nil {
			err = pending.Put([]byte(oldRefID), nil)
		}
	}
	if newRefID != "" && err == nil {
		if err = tree.Put(outputRefKey(newRefID, outputID), nil); err == nil {
			err = pending.Put([]byte(newRefID), nil)
		}
	}
	return err
}

// buildDocument builds the current content of a reference document. It returns nil if the document
// lists no results.
func (o *outputRefPattern) buildDocument(tx storage.Tx, id string) (jsondoc.Doc, error) {
	tree, _ := tx.Tree(outputRefsTree)
	prefix := outputRefKey(id, "")
	text := []byte(`{"ReduceOutputs":[`)
	empty := true
	c := tree.Cursor()
	for ok := c.Seek(prefix); ok && bytes.HasPrefix(c.Key(), prefix); ok = c.Next() {
		if !empty {
			text = append(text, ',')
		}
		empty = false
		text = jsondoc.AppendString(text, string(c.Key()[len(prefix):]))
	}
	if err := c.Err(); err != nil || empty {
		return nil, err
	}
	return finishOutputDocument(append(text, ']'), o.collection)
}

// finishOutputDocument completes text, a JSON object without its closing brace, with the metadata
// for the collection, and parses it.
func finishOutputDocument(text []byte, collection string) (jsondoc.Doc, error) {
	if len(text) > 1 {
		text = append(text, ',')
	}
	text = append(text, `"@metadata":{"@collection":`...)
	return jsondoc.Parse(append(jsondoc.AppendString(text, collection), "}}"...))
}

// hasOutputRef reports whether the index has a reference document with the given ID.
func hasOutputRef(tx storage.Tx, id string) (bool, error) {
	tree, ok := tx.Tree(outputRefsTree)
	if !ok {
		return false, nil
	}
	prefix := outputRefKey(id, "")
	c := tree.Cursor()
	return c.Seek(prefix) && bytes.HasPrefix(c.Key(), prefix), c.Err()
}
