package query

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// facetsFromSetup reads the facets of a facet setup document, in the format that clients store.
func (t *translator) facetsOfSetup(f *rql.Facet) (all []summary) {
	id, _ := t.text(f.Setup)
	var doc jsondoc.Doc
	var found bool
	if t.outside.Document != nil && t.err == nil {
		var err error
		if doc, found, err = t.outside.Document(id); err != nil {
			t.fail(err)
		}
	}
	if !found {
		t.wrong(f.Setup.Position(), fmt.Sprintf("the facet setup document %q does not exist", id), "")
		return nil
	}
	setup := options{doc.Root()}
	list, _ := setup.member("Facets")
	for one := range list.Items() {
		o := options{one}
		made := t.newFacet(optionsIn(o), f.Pos)
		made.name = o.text("FieldName", "")
		made.field = t.fieldCalled(made.name)
		t.aggregationsIn(made, o)
		made.finish(o.text("DisplayFieldName", ""))
		all = append(all, made)
	}
	list, _ = setup.member("RangeFacets")
	for one := range list.Items() {
		o := options{one}
		made := t.newFacet(optionsIn(o), f.Pos)
		for _, text := range o.texts("Ranges") {
			t.addRangeText(made, text, f)
		}
		t.aggregationsIn(made, o)
		made.finish(o.text("DisplayFieldName", ""))
		all = append(all, made)
	}
	return all
}

func optionsIn(o options) options {
	v, _ := o.member("Options")
	return options{v}
}

// addRangeText parses a range from a setup document and adds it to the facet.
func (t *translator) addRangeText(to *facet, text string, f *rql.Facet) {
	q, err := rql.Parse("from Documents where " + text)
	if err != nil {
		t.wrong(f.Setup.Position(), fmt.Sprintf("the range %q of this document cannot be read", text), "write it like Price between 10 and 20")
		return
	}
	to.ranges = append(to.ranges, facetRange{text: text, holds: t.condition(q.Where)})
	if to.name == "" {
		to.name = fieldOfRange(q.Where)
	}
}

// addAggregations parses {"Sum": ["Total", {"Name": "Total", "DisplayName": "All"}], "Max": …}.
func (t *translator) aggregationsIn(to *facet, o options) {
	functions, _ := o.member("Aggregations")
	for i := range functions.Len() {
		name, fields := functions.Entry(i)
		function := strings.ToLower(name.Str())
		if function == "average" {
			function = "avg"
		}
		for field := range fields.Items() {
			if field.Kind() == jsondoc.String {
				to.add(function, t.fieldCalled(field.Str()), "")
				continue
			}
			one := options{field}
			to.add(function, t.fieldCalled(one.text("Name", "")), one.text("DisplayName", ""))
		}
	}
}

// fieldByPath returns the index field name for a path that does not appear in the query text.
func (t *translator) fieldCalled(path string) string {
	if t.need == nil {
		return path
	}
	return t.want(index.NeedField{Path: path})
}
