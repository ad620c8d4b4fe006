package query

import (
	"io"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/spool"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// summary is a select item that describes all matches together: a facet or a suggestion. Each
// summary produces one row of the result.
type summary interface {
	// appendJSON appends the row in the form that clients read. It passes long output through
	// Result.spoolSummary.
	appendJSON(dst []byte, r *Result, matches *inverted.Result) ([]byte, error)
}

// hasSummaries reports whether s selects any facets or suggestions.
func hasSummaries(s *rql.Select) bool {
	if s == nil {
		return false
	}
	for _, item := range s.Items {
		if isSummary(item.Value) {
			return true
		}
	}
	return false
}

func isSummary(v rql.SelectExpr) bool {
	switch v := v.(type) {
	case *rql.Facet:
		return true
	case *rql.Call:
		return v.Name == "suggest"
	}
	return false
}

// planSummaries plans the select clause of a query with summaries, which cannot have other columns.
func (t *translator) planSummaries(q *rql.Query) (summaries []summary) {
	switch {
	case !hasSummaries(q.Select):
		return nil
	case q.Filter != nil:
		t.reject(q.Filter.Position(), "facets and suggestions do not support filter", "put the condition in the where clause")
	case t.isGrouped():
		t.reject(q.GroupBy[0].Pos, "facets and suggestions do not support group by", "remove group by")
	}
	for _, item := range q.Select.Items {
		switch v := item.Value.(type) {
		case *rql.Facet:
			summaries = append(summaries, t.translateFacet(v, item.Alias)...)
			for i := range t.queriedFields { // including those of the where clause
				t.queriedFields[i].optional = true
			}
			continue
		case *rql.Call:
			if v.Name == "suggest" {
				summaries = append(summaries, t.translateSuggestion(v, item.Alias))
				continue
			}
		}
		t.reject(item.Pos, "facets and suggestions cannot be combined with other columns", "select the fields in a separate query")
	}
	return summaries
}

// computeSummaries builds the rows of a query with summaries.
func (r *Result) computeSummaries() error {
	r.summaryText = &spool.Buffer{}
	for _, s := range r.plan.lookup.summaries {
		start := r.summaryText.Len()
		text, err := s.appendJSON(nil, r, r.pendingSearch)
		if err != nil {
			return err
		}
		if err := r.reserve(cap(text)); err != nil {
			return err
		}
		row := Row{RawJSON: text}
		if size := r.summaryText.Len() - start; size > 0 {
			row.spooled = io.NewSectionReader(r.summaryText, start, size)
		}
		r.summaries = append(r.summaries, row)
	}
	r.Total = int64(len(r.summaries))
	return nil
}

// spoolSummary is a FlushFunc that moves long output to r.summaryText.
func (r *Result) spoolSummary(text []byte) ([]byte, error) {
	if len(text) < outputChunkBytes {
		return text, nil
	}
	return text[:0], r.summaryText.Append(r.ctx, text)
}

// options is the options object of a facet, a suggestion or a similar function. Property names are
// matched case-insensitively, because clients differ in casing. Null, a value of the wrong type,
// and a negative value for an integer option are treated as missing. RQL has no object literals, so
// a string that contains a JSON object is also accepted.
type options struct{ v jsondoc.Value }

func (pl *planner) evalOptions(v rql.Value) options {
	if v == nil {
		return options{}
	}
	value := pl.evalValue(v)
	if pl.err == nil && value.Kind() == jsondoc.String {
		doc, err := jsondoc.Parse([]byte(value.Str()))
		if err != nil {
			pl.reject(v.Position(), "options must be an object: "+err.Error(), "pass a parameter, or JSON in quotes")
			return options{}
		}
		value = doc.Root()
	}
	if pl.err == nil && value.Kind() != jsondoc.Object && !value.IsNull() {
		pl.reject(v.Position(), "options must be an object", "pass a parameter, or JSON in quotes")
	}
	return options{value}
}

func (o options) get(name string) (jsondoc.Value, bool) {
	for i := range o.v.Len() {
		key, v := o.v.Entry(i)
		if strings.EqualFold(key.Str(), name) && !v.IsNull() {
			return v, true
		}
	}
	return jsondoc.Value{}, false
}

func (o options) text(name, fallback string) string {
	if v, ok := o.get(name); ok && v.Kind() == jsondoc.String {
		return v.Str()
	}
	return fallback
}

func (o options) integer(name string, fallback int) int {
	if v, ok := o.get(name); ok {
		if n, ok := v.Int64(); ok && n >= 0 {
			return int(n)
		}
	}
	return fallback
}

func (o options) number(name string, fallback float64) float64 {
	if v, ok := o.get(name); ok {
		if n, ok := v.Float64(); ok {
			return n
		}
	}
	return fallback
}

func (o options) boolean(name string) bool {
	v, _ := o.get(name)
	value, _ := v.Bool()
	return value
}

func (o options) stringList(name string) []string {
	v, _ := o.get(name)
	var list []string
	for item := range v.Items() {
		if item.Kind() == jsondoc.String {
			list = append(list, item.Str())
		}
	}
	return list
}
