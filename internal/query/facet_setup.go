package query

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// facetsFromSetup reads the facets of a facet setup document, in the format that clients store.
func (t *translator) facetsFromSetup(f *rql.Facet) (facets []summary) {
	id, _ := t.evalText(f.Setup)
	var doc jsondoc.Doc
	var found bool
	if t.env.LoadDocument != nil && t.err == nil {
		var err error
		if doc, found, err = t.env.LoadDocument(id); err != nil {
			t.fail(err)
		}
	}
	if !found {
		t.reject(f.Setup.Position(), fmt.Sprintf("the facet setup document %q does not exist", id), "")
		return nil
	}
	setup := options{doc.Root()}
	list, _ := setup.get("Facets")
	for item := range list.Items() {
		o := options{item}
		result := t.newFacet(nestedOptions(o), f.Pos)
		result.name = o.text("FieldName", "")
		result.field = t.requireFieldByPath(result.name)
		t.addAggregations(result, o)
		result.finish(o.text("DisplayFieldName", ""))
		facets = append(facets, result)
	}
	list, _ = setup.get("RangeFacets")
	for item := range list.Items() {
		o := options{item}
		result := t.newFacet(nestedOptions(o), f.Pos)
		for _, text := range o.stringList("Ranges") {
			t.addRangeText(result, text, f)
		}
		t.addAggregations(result, o)
		result.finish(o.text("DisplayFieldName", ""))
		facets = append(facets, result)
	}
	return facets
}

func nestedOptions(o options) options {
	v, _ := o.get("Options")
	return options{v}
}

// addRangeText parses a range from a setup document and adds it to the facet.
func (t *translator) addRangeText(target *facet, text string, f *rql.Facet) {
	q, err := rql.Parse("from Documents where " + text)
	if err != nil {
		t.reject(f.Setup.Position(), fmt.Sprintf("the range %q of this document cannot be read", text),
			"write it like Price between 10 and 20")
		return
	}
	target.ranges = append(target.ranges, facetRange{text: text, query: t.translateCondition(q.Where)})
	if target.name == "" {
		target.name = rangeField(q.Where)
	}
}

// addAggregations adds to target the aggregations in the property Aggregations of o, which has the
// form {"Sum": ["Total", {"Name": "Total", "DisplayName": "All"}], "Max": …}.
func (t *translator) addAggregations(target *facet, o options) {
	functions, _ := o.get("Aggregations")
	for i := range functions.Len() {
		name, fields := functions.Entry(i)
		function := unicode15.ToLower(name.Str())
		if function == "average" {
			function = "avg"
		}
		for field := range fields.Items() {
			if field.Kind() == jsondoc.String {
				target.addAggregation(function, t.requireFieldByPath(field.Str()), "")
				continue
			}
			item := options{field}
			target.addAggregation(function, t.requireFieldByPath(item.text("Name", "")), item.text("DisplayName", ""))
		}
	}
}

// requireFieldByPath is like indexField, for a path from a setup document rather than the query.
func (t *translator) requireFieldByPath(path string) string {
	if t.requirements == nil {
		return path
	}
	return t.require(index.RequiredField{Path: path})
}
