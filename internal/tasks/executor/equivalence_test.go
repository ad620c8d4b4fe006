package executor_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/querytest"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// boundPaths are the paths whose meaning the planner has to work out. r is a loaded document.
var boundPaths = []string{
	"Tags.Count", "t.Lines.Length", "Name.length", "Lines[].P.Count", "Box[].Key", "Box[].Value", "Box[].In", "At.Year", "Span",
	"r.Name", "r.Total", "r.At", "r.Tags.Count", "r.Lines[].N", "@metadata.@id", "r.@metadata.@collection",
}

// groupKeys and aggregates are the parts of generated groupings.
var (
	groupKeys  = []string{"At", "Any", "Span", "Tags[]", "array(Tags)", "Tags.Count", "Lines[].P", "Box[].Key", "Name, At.Date"}
	aggregates = []string{"count()", "sum(Total)", "sum(Span)", "avg(Lines[].N)", "min(At)", "max(Any)", "sum(Lines.Count)"}
)

// twins are two databases with the same documents. The first has auto-indexes and a past: it has had
// other documents, and has answered other queries. The second only scans, and has no past.
type twins struct {
	t                *rapid.T
	indexed, scanned *node
	collection       string
	model            querytest.Model
}

func (w *twins) drawDocument() jsondoc.Doc {
	doc := querytest.DrawDocument(w.t)
	set := func(value string, path ...string) {
		var err error
		doc, err = jsondoc.Set(doc, path, []byte(value))
		w.indexed.must(err)
	}
	set(`"`+w.collection+`"`, "@metadata", "@collection")
	set(fmt.Sprintf(`"%s/%d"`, w.collection, rapid.IntRange(0, 9).Draw(w.t, "reference")), "Ref")
	spans := []string{`"01:00:00"`, `"01:00:00.0"`, `"1.00:00:00"`, `"-00:00:01"`, `"23:00:00"`, `7`, `"a"`, `"0"`}
	set(rapid.SampledFrom(spans).Draw(w.t, "span"), "Span")
	return doc
}

func (w *twins) fill() {
	id := func(i int) string { return fmt.Sprint(w.collection, "/", i) }
	for i := range rapid.IntRange(0, 10).Draw(w.t, "past documents") {
		w.indexed.put(id(i), string(w.drawDocument().Text()))
		w.model[id(i)] = nil
	}
	for _, text := range []string{
		" where spatial.within(spatial.wkt(Name), spatial.circle(5, 0, 0))",
		" where spatial.within(spatial.point(Total, Total), spatial.circle(5, 0, 0)) order by Span",
		" group by At select sum(Span)",
	} {
		if rapid.Bool().Draw(w.t, "past query") {
			w.ask(w.indexed, "from "+w.collection+text, nil)
		}
	}
	for past := range w.model {
		w.indexed.must(w.indexed.db.Do(w.t.Context(), &database.Delete{ID: past}))
	}
	clear(w.model)
	for i := range rapid.IntRange(1, 10).Draw(w.t, "documents") {
		w.model[id(i)] = w.drawDocument()
		for _, n := range []*node{w.indexed, w.scanned} {
			n.must(n.db.Do(w.t.Context(), &database.Put{In: docstore.Put{ID: id(i), Data: w.model[id(i)]}}))
		}
	}
}

func (w *twins) ask(n *node, text string, params jsondoc.Doc) []string {
	a := n.ask(text, params)
	if a.err != nil || a.total != int64(len(a.rows)) && !strings.Contains(text, "limit") {
		w.t.Fatalf("%s\nwith %s\ngives %s, with a total of %d", text, params, a, a.total)
	}
	return a.rows
}

func (w *twins) wantEqual(what, text string, params jsondoc.Doc, got, want []string) {
	if !slices.Equal(got, want) {
		w.t.Fatalf("%s\nwith %s\n%s:\n%s\n%s", text, params.Text(), what, got, want)
	}
}

// checkCondition checks one random condition, and returns its query and the sorted IDs of the matches.
func (w *twins) checkCondition() (text string, params jsondoc.Doc, ids []string) {
	c := w.model.DrawClauses(w.t, boundPaths)
	from := "from " + w.collection + " as t load t.Ref as r"
	order := " order by id()"
	if c.OrderBy != "" {
		order = c.OrderBy + ", id()"
	}
	if rapid.Bool().Draw(w.t, "page") {
		order += " limit 1, 3"
	}
	text = from + " where " + c.Condition
	w.wantEqual("index and scan differ", text+order, c.Params, w.ask(w.indexed, text+order, c.Params), w.ask(w.scanned, text+order, c.Params))

	sorted := func(text string) []string { return slices.Sorted(slices.Values(w.ask(w.indexed, text, c.Params))) }
	ids = sorted(text)
	w.wantEqual("where and filter differ", text, c.Params, ids, sorted(from+" filter "+c.Condition))
	all := slices.Concat(ids, sorted(from+" where not ("+c.Condition+")"))
	w.wantEqual("the condition and its negation are no partition", text, c.Params, slices.Sorted(slices.Values(all)), w.model.IDs())
	return text, c.Params, ids
}

func (w *twins) checkGrouping() {
	text := "from " + w.collection + " group by " + rapid.SampledFrom(groupKeys).Draw(w.t, "keys") +
		rapid.SampledFrom([]string{"", " where count() > 1", " having sum(Total) >= 1"}).Draw(w.t, "groups") +
		" select key() as K, " + rapid.SampledFrom(aggregates).Draw(w.t, "aggregate") + " as A"
	sorted := func(n *node) []string { return slices.Sorted(slices.Values(w.ask(n, text, nil))) }
	w.wantEqual("index and scan differ", text, w.indexed.parse("{}"), sorted(w.indexed), sorted(w.scanned))
}

func (w *twins) checkDelete() {
	text, params, ids := w.checkCondition()
	operation, err := w.indexed.Delete(w.t.Context(), w.indexed.source(), executor.NewRequest(text, params))
	w.indexed.must(err)
	_, err = operation.Run(w.t.Context(), func(executor.Progress) {})
	w.indexed.must(err)
	want := slices.DeleteFunc(w.model.IDs(), func(id string) bool { return slices.Contains(ids, id) })
	w.wantEqual("a delete leaves other documents", text, params, w.ask(w.indexed, "from "+w.collection+" order by id()", nil), want)
}

// A query has one answer: from an index or a scan, in where or in filter, and after any history.
func TestSameAnswer_InEveryWayToAsk(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		w := &twins{t: rt, collection: "things", model: querytest.Model{}}
		w.indexed, w.scanned = startNodeUntil(t, rt.Cleanup), startNodeUntil(t, rt.Cleanup)
		w.scanned.db.Indexes().Pause()
		w.fill()
		for range 5 {
			w.checkCondition()
			w.checkGrouping()
		}
		w.checkDelete()
	})
}
