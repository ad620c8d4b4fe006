package foreign

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// RootPath is the path of a file's top-level object, for files in which its properties are the
// documents.
const RootPath = "."

// Shape explains why the first document of a file is probably not meant as a single plain document.
type Shape struct {
	Finding
	// AppliesToMultiDocFile reports that the finding also applies if more documents follow.
	// Otherwise, a list inside one of several documents is ordinary data.
	AppliesToMultiDocFile bool
}

// DetectShape inspects the first document of a file that is not being converted. It returns false
// if nothing is suspicious. An action line of an Elasticsearch bulk request and a DynamoDB item
// with several attributes are always suspicious. Lists of objects are suspicious if they make up at
// least half of the document's text, or if the document looks like the envelope of an API response.
func DetectShape(v jsondoc.Value) (Shape, bool) {
	if verb, _ := ParseBulkAction(v); verb != "" {
		return Shape{
			Finding{
				"the file looks like an Elasticsearch bulk request, whose action lines are not documents",
				`set the origin to "elasticsearch"`,
			},
			true,
		}, true
	}
	if v.Len() > 1 && IsDynamoItem(v) {
		return Shape{
			Finding{`the values look like DynamoDB's, such as {"S":"text"}, and were not converted`, `set the origin to "dynamodb"`}, true,
		}, true
	}
	var descriptions []string
	var paths []string
	listBytes := 0
	findLists(v, "", 0, func(path string, list jsondoc.Value) {
		if listBytes += len(list.Raw()); len(paths) < examplesMax {
			paths = append(paths, Quote(path))
			descriptions = append(descriptions, fmt.Sprintf("%d in %s", list.Len(), Quote(path)))
		}
	})
	certain := isEnvelope(v)
	if len(paths) == 0 || !certain && 2*listBytes < len(v.Raw()) {
		return Shape{}, false
	}
	what := "a list of objects was imported as one document (" + strings.Join(descriptions, ", ") + ")"
	if paths[0] == Quote(RootPath) {
		what = fmt.Sprintf("an object with %d objects in it was imported as one document", v.Len())
	}
	return Shape{Finding{what, "to import each as its own document, set the path to " + strings.Join(paths, " or ")}, certain}, true
}

// findLists calls visit for each outermost value in v that satisfies isList. path is the path of v
// with a leading dot, or "" for the root. visit receives paths as a user would enter them.
func findLists(v jsondoc.Value, path string, depth int, visit func(path string, list jsondoc.Value)) {
	switch {
	case isList(v) && path == "":
		visit(RootPath, v)
	case isList(v):
		visit(path[1:], v)
	case v.Kind() == jsondoc.Object && depth < shapeDepthMax:
		for name, inner := range v.Fields() {
			if name == "" || strings.ContainsAny(name, ".'[] ") {
				name = "'" + strings.ReplaceAll(name, "'", "''") + "'"
			}
			findLists(inner, path+"."+name, depth+1, visit)
		}
	}
}

// isList reports whether v looks like a list of documents: a non-empty array of objects, or an
// object whose values are at least two objects, the first two of which share a field name.
func isList(v jsondoc.Value) bool {
	if v.Len() == 0 || v.Kind() == jsondoc.Object && v.Len() == 1 {
		return false
	}
	for item := range v.Items() {
		if item.Kind() != jsondoc.Object {
			return false
		}
	}
	if v.Kind() == jsondoc.Array {
		return true
	}
	for name := range v.At(0).Fields() {
		if hasField(v.At(1), name) {
			return true
		}
	}
	return false
}

// envelopeNames are the properties that APIs put around a page of results, in lowercase and without
// underscores.
var envelopeNames = []string{
	"data", "results", "records", "rows", "features", "hits", "value", "documents", "docs",
	"meta", "links", "next", "previous", "page", "pages", "perpage", "pagination", "total", "totalpages", "totalrows",
	"count", "offset", "limit", "cursor", "nextcursor", "hasmore",
	"took", "timedout", "shards", "scrollid", "aggregations", "@odata.context", "@odata.nextlink", "crs", "bbox",
}

// isEnvelope reports whether an object contains only a page of results and its paging information,
// or is a GeoJSON FeatureCollection.
func isEnvelope(v jsondoc.Value) bool {
	if stringField(v, "type") == "FeatureCollection" {
		return true
	}
	for name := range v.Fields() {
		if !slices.Contains(envelopeNames, strings.ReplaceAll(unicode15.ToLower(name), "_", "")) {
			return false
		}
	}
	return true
}
