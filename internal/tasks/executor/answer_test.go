package executor_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// answer is the outcome of a query. A row is the ID of a whole document, or the columns of a projection.
type answer struct {
	rows      []string
	total     int64
	hints     []schema.Hint
	indexName string
	err       error
}

func (a answer) String() string {
	if a.err != nil {
		return "error: " + a.err.Error()
	}
	return strings.Join(a.rows, " ")
}

func (a answer) hintKinds() string {
	var kinds []string
	for _, hint := range a.hints {
		kinds = append(kinds, hint.Kind)
	}
	return strings.Join(kinds, " ")
}

// ask runs a query that waits for its index, unless indexing is paused.
func (n *node) ask(text string, params jsondoc.Doc) answer {
	request := executor.NewRequest(text, params)
	request.Freshness = executor.Freshness{Wait: !n.db.Indexes().Paused(), Timeout: time.Minute}
	return n.answer(request)
}

func (n *node) answer(request executor.Request) (a answer) {
	q, err := n.Query(n.t.Context(), n.source(), request)
	if err != nil {
		return answer{err: err}
	}
	a.err = q.Run(n.t.Context(), func(result *query.Result) error {
		a.total, a.hints, a.indexName = result.Total, result.Hints, result.IndexName
		for row, err := range result.Rows() {
			var text []byte
			if err == nil {
				text, err = result.AppendRow(nil, &row)
			}
			if err != nil {
				return err
			}
			if result.IsWholeDocument(&row) {
				a.rows = append(a.rows, strings.Clone(row.Document.ID))
				continue
			}
			columns, err := jsondoc.Remove(n.parse(string(text)), []string{"@metadata"})
			n.must(err)
			a.rows = append(a.rows, strings.ReplaceAll(string(columns.Text()), `"`, ""))
		}
		return nil
	})
	return a
}

// putIn stores documents without metadata under their IDs. The collection follows from the first letter.
func (n *node) putIn(documents ...string) {
	n.t.Helper()
	for _, line := range documents {
		id, body, _ := strings.Cut(line, " ")
		collection := map[byte]string{'o': "Orders", 'c': "Companies", 'p': "Products"}[id[0]]
		doc, err := jsondoc.Set(n.parse(body), []string{"@metadata"}, fmt.Appendf(nil, `{"@collection":%q}`, collection))
		n.must(err)
		n.put(id, string(doc.Text()))
	}
}

var shop = []string{
	`c1 {"Name":"Zeta","Country":"France","Phones":["1","2"]}`,
	`c2 {"Name":"Alfa","Country":"Spain","Phones":[]}`,
	`p1 {"Kind":"tea","Price":2}`, `p2 {"Kind":"rice","Price":5}`,
	`o1 {"Company":"c1","Freight":10,"Via":"sea","Paid":true,"Due":"2024-03-08","Took":"01:00:00","Limit":20,
		"Lines":[{"P":"p1","Q":1},{"P":"p2","Q":9}],"Stock":{"a":{"N":1},"b":{"N":2}}}`,
	`o2 {"Company":"c2","Freight":200,"Via":"sea","Due":"2024-03-08T01:00:00+01:00","Took":"0.01:00:00.000","Limit":100,
		"Lines":[{"P":"p1","Q":9}],"Stock":{"a":{"N":5}}}`,
	`o3 {"Company":"c1","Freight":150,"Via":"Air","Paid":false,"Due":"2024-03-09T10:00:00Z","Took":"00:30:00","Limit":150,"Lines":[]}`,
	`o4 {"Company":"gone","Freight":5,"Via":"air","Paid":true,"Due":"2024-03-07T23:59:59Z","Limit":1,"Lines":[]}`,
}

// forIndexAndScan runs a test on the shop twice: with auto-indexes, and with indexing paused. check takes
// a query, its rows, and the kinds of its hints.
func forIndexAndScan(t *testing.T, test func(n *node, check func(text, rows string, hints ...string))) {
	t.Helper()
	t.Parallel()
	for _, name := range []string{"index", "scan"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := startNode(t)
			n.putIn(shop...)
			if name == "scan" {
				n.db.Indexes().Pause()
			}
			params := n.parse(`{"none":null,"sea":"sea","list":["sea"],"day":"-1d"}`)
			test(n, func(text, rows string, hints ...string) {
				t.Helper()
				got := n.ask(text, params)
				if want, isError := strings.CutPrefix(rows, "error: "); isError && got.err != nil && strings.Contains(got.err.Error(), want) {
					return
				}
				if got.String() != rows || got.hintKinds() != strings.Join(hints, " ") {
					t.Errorf("%s\n got %s with %v\nwant %s with %v", text, got, got.hints, rows, hints)
				}
				for _, hint := range got.hints {
					if hint.Query == "" {
						continue
					}
					if proposed := n.ask(hint.Query, params); proposed.err != nil || strings.Contains(proposed.hintKinds(), hint.Kind) {
						t.Errorf("%s\nproposes %s\nwhich gives %s with %v", text, hint.Query, proposed, proposed.hints)
					}
				}
			})
		})
	}
}

func TestQuery_BindsLoadedDocumentsAndColumns(t *testing.T) {
	forIndexAndScan(t, func(n *node, check func(text, rows string, hints ...string)) {
		const loading = "from Orders as o load o.Company as c "
		check(loading+"where c.Country = 'France'", "o1 o3")
		check(loading+"where not c.Country = 'France'", "o2 o4")
		check(loading+"where c.Country = 'France' and Freight > 100", "o3")
		check(loading+"where c.Country = 'Spain' or Freight < 6", "o2 o4")
		check(loading+"where c = null or id(c) = 'C2'", "o2 o4")
		check(loading+"where not exists(c)", "o4")
		check(loading+"where c.Phones.Count = 2 limit 1, 5", "o3")
		check(loading+"where c.Contry = 'France'", "", schema.UnknownField)
		check(loading+"order by c.Name desc, Freight desc", "o3 o1 o2 o4")
		check(loading+"order by c.Name nulls last limit 1, 2", "o1 o3")
		check(loading+"order by Name select distinct c.Name", "{Name:null} {Name:Alfa} {Name:Zeta}")
		check("from Orders load Lines[].P as ps[] where ps.Count = 2 and ps.Kind = 'rice'", "o1")
		check("from Orders order by Cost desc select Freight as Cost limit 2", "{Cost:200} {Cost:150}")
		check("from Orders as o order by Rest select { Rest: o.Limit - o.Freight } limit 2", "{Rest:-100} {Rest:-4}")
		check("from Orders order by Limit select Freight as Limit limit 1", "{Limit:5}", schema.AmbiguousName)
		check("from Orders where Freight > Limit", "o2 o4")
		check("declare function big(o) { return o.Freight > 100 } from Orders as o where big(o) and Via = 'sea'", "o2")
		check("from Orders filter @metadata.@id = 'o2' and @metadata.@last-modified < now('+1d')", "o2")
		check(`from Orders where id() = 'o1' select "order" as Kind, "Via" as Way`, "{Kind:order,Way:sea}", schema.UnknownField)

		check("from Orders where Via = sea", "error: column 25: sea is read as a field")
		check(loading+"select facet(c.Country)", "error: needs an index, which cannot hold c.Country")
		check(loading+"where c.Name = 'x' select facet(Via)", "error: facets and suggestions cannot be combined")
		check(loading+"where c.Name = 'x' or lucene(Via, 'a')", "error: lucene() needs an index")

		n.putIn(`o5 {"Company":"c2","c":{"Country":"France"}}`)
		check(loading+"where c.Country = 'France'", "o5", schema.AmbiguousName)
		check(loading+"filter o.c.Country = 'France' and c.Country = 'Spain'", "o5")
	})
}

func TestQuery_BindsSizesAndDictionaries(t *testing.T) {
	forIndexAndScan(t, func(n *node, check func(text, rows string, hints ...string)) {
		check("from Orders where Lines.Count > 0", "o1 o2")
		check("from Orders where not Lines.Count > 0", "o3 o4")
		check("from Orders as o filter o.Lines.length = 1 and Company.Length = 2", "o2")
		check("from Orders order by Lines.Length desc select Lines.Count, Stock.Count as S limit 1", "{Lines.Count:2,S:2}")
		check("from Orders group by Lines.Count order by key() select key(), count()",
			"{Lines.Count:0,Count:2} {Lines.Count:1,Count:1} {Lines.Count:2,Count:1}")
		check("from Orders group by Via where Via = 'sea' select sum(Lines.Count)", "{Lines.Count:3}")
		check("from Orders as o where id() = 'o3' select { N: o.Lines.Count, Y: o.Due.Year }", "{N:0,Y:2024}")
		check("from Orders where Linez.Count > 0", "", schema.UnknownField)
		check("from Orders where Stock[].Key = 'b'", "o1")
		check("from Orders where Stock[].N > 2 select Stock[].Key as K", "{K:[a]}")
		check("from Orders where Stock.Count > 0 group by Stock[].Key order by K select key() as K, sum(Stock[].N) as N", "{K:a,N:6} {K:b,N:2}")

		n.putIn(`o5 {"Lines":[{"Count":7}]}`)
		check("from Orders where Lines.Count > 0", "o5", schema.AmbiguousName)
		check("from Orders where id() = 'o2' select Lines.Count as N", "{N:[]}", schema.AmbiguousName)
		check("from Orders where 'Lines.$Count' = 1", "o2 o5")
		n.must(n.db.Do(n.t.Context(), &database.Delete{ID: "o5"}))
		check("from Orders where Lines.Count > 0", "o1 o2")
	})
}

func TestQuery_GroupsDocumentsThatMatch(t *testing.T) {
	forIndexAndScan(t, func(_ *node, check func(text, rows string, hints ...string)) {
		const sums = " order by S select key() as K, sum(Freight) as S"
		check("from Orders where Paid = true group by Via"+sums, "{K:air,S:5} {K:sea,S:10}")
		check("from Orders filter Limit > 50 group by Via"+sums, "{K:Air,S:150} {K:sea,S:200}")
		check("from Orders where Freight > 100 group by Via"+sums, "{K:Air,S:150} {K:sea,S:210}", schema.AmbiguousName, schema.AmbiguousName)
		check("from Orders group by Via where Freight > 100"+sums, "{K:Air,S:150} {K:sea,S:210}")
		check("from Orders where Freight > 100 group by Via having count() > 0"+sums, "{K:Air,S:150} {K:sea,S:200}")
		check("from Orders group by Via filter S < 100"+sums, "{K:air,S:5}")
		check("from Orders group by Via where exact(Via = 'air')"+sums, "{K:air,S:5}")
		check("from Orders load Company as c group by c.Country"+sums, "{K:null,S:5} {K:France,S:160} {K:Spain,S:200}")
		check("from Orders group by Company load Company as c where c.Name != null order by c.Name select c.Name, count()",
			"{Name:Alfa,Count:1} {Name:Zeta,Count:2}")
		check("from Orders group by Via where Via = 'sea'", "{Via:sea,Count:2}")
		check("from Orders group by Year order by Year select Due.Year as Year, count()", "{Year:2024,Count:4}")
		check("from Orders where Lines[].Q > 5 group by Lines[].P having true order by P select key() as P, count(), sum(Lines[].Q) as Q",
			"{P:p1,Count:1,Q:9} {P:p2,Count:1,Q:9}")
		check("from Orders load Lines[].P as ps[] where ps.Price > 0 group by ps.Kind order by S select key() as K, sum(ps.Price) as S",
			"{K:tea,S:4} {K:rice,S:5}")

		check("from Orders group by Via where Paid = true or count() > 1", "error: one condition cannot test both")
		check("from Orders group by Via load Company as c select c.Name", "error: c.Name is neither a group by key nor an aggregate")
	})
}

func TestQuery_HasOneDefinitionOfValues(t *testing.T) {
	forIndexAndScan(t, func(_ *node, check func(text, rows string, hints ...string)) {
		for _, day := range []string{"'2024-03-08'", "'2024-03-08T00:00:00Z'"} {
			var hints []string
			if day == "'2024-03-08'" {
				hints = []string{schema.TypeMismatch} // The author may mean the whole day.
			}
			check("from Orders where Due = "+day, "o1 o2", hints...)
			check("from Orders where Due != "+day, "o3 o4")
			check("from Orders where Due > "+day, "o3")
			check("from Orders where Due >= "+day, "o1 o2 o3")
			check("from Orders where Due < "+day, "o4")
			check("from Orders where Due between '2024-03-01' and "+day, "o1 o2 o4", hints...)
		}
		check("from Orders where Took = '01:00:00'", "o1 o2")
		check("from Orders where Took in (36000000000, '00.00:30:00.000000000')", "o1 o2 o3")
		check("from Orders where endsWith(Due, '-08')", "o1")
		check("from Orders group by Due where count() > 1 select Due, count()", "{Due:2024-03-08,Count:2}")
		check("from Orders where Via = 'sea' select distinct Due, Took", "{Due:2024-03-08,Took:01:00:00}")
		check("from Orders group by Took order by Took select count(), sum(Took) as T",
			"{Count:1,T:0} {Count:1,T:18000000000} {Count:2,T:72000000000}")
		check("from Orders select avg(Took) as T", "{T:30000000000}")
	})
}

func TestQuery_AppliesOptionalConditions(t *testing.T) {
	forIndexAndScan(t, func(_ *node, check func(text, rows string, hints ...string)) {
		check("from Orders where when($sea != null, Via = $sea)", "o1 o2")
		check("from Orders where when($missing != null, Via = $missing) or Freight = 5", "o4")
		check("from Orders where not when($none != null, Via = $none) and Freight < 100", "o1 o4")
		check("from Orders filter when($sea in ('air', 'sea') and $none = $missing, Freight > 100)", "o2 o3")
		check("from Orders where when($none != null, Via = $none)", "o1 o2 o3 o4")
		check("from Orders where when(Via = 'sea', Paid = true)", "error: the test of when() can use only parameters")
		check("from Orders where Due > now($day)", "")
		check("from Orders where Due > now('-1M')", "", schema.AmbiguousName)
		check("from Orders where Due > now('-1w')", `error: "-1w" is not an offset for now()`)
	})
}

func TestQuery_HintsAtSurprisingAnswers(t *testing.T) {
	forIndexAndScan(t, func(_ *node, check func(text, rows string, hints ...string)) {
		check("from Orders where Freight < $none", "o1 o2 o3 o4", schema.OpenRange)
		check("from Orders where Freight between $none and 10", "o1 o4")
		check("from Orders where Freight > '100'", "o2 o3 o4", schema.TypeMismatch)
		check("from Orders where Via = 5", "", schema.TypeMismatch)
		check("from Orders where Paid = 1", "", schema.TypeMismatch)
		check("from Orders where Via = $list", "", schema.TypeMismatch)
		check("from Orders where Due = '2024-03-09 10:00'", "", schema.TypeMismatch)
		check("from Orders where Due >= '2024-03'", "o1 o2 o3 o4")
		check("from Orders where Due.Month = '03'", "", schema.TypeMismatch)
		check("from Orders where Due.DayOfWeek = 5", "", schema.TypeMismatch)
		check("from Orders where Freight = '10' or id() = 2", "o1", schema.TypeMismatch)
		check("from Orders where Via = 's%' or Via = '50%'", "", schema.Wildcard)
		check("from Orders where Via = '/^s/'", "", schema.Wildcard)
		check("from Orders where @id = 'o1' or @metadata.@colection = 'Orders'", "", schema.UnknownField, schema.UnknownField)
		check("from Orders order by Lines.Q desc limit 1", "o2", schema.TypeMismatch)
		check("from Orders load Lines.P as p where p.Kind = 'rice'", "", schema.TypeMismatch)
		check("from Orders select sum(Via)", "{Via:0}", schema.TypeMismatch)
		check("from Orders where Paid != true", "o3", schema.MissingField)
		check("from Orders where Took > '00:10:00' and Took != '01:00:00'", "o3")
		check("from Orders where Took > '5s'", "", schema.TypeMismatch)
		check("from Orders where Paid = null", "", schema.MissingField)
		check("from Orders where Lines[].P = 'p1' and Lines.Q > 5", "o1 o2", schema.SeparateItems)
		check("from Orders where Lines[].Q > 2 and Lines[].Q < 5", "o1", schema.SeparateItems)
		check("from Orders where Lines[].P = 'p1' and Lines[].P = 'p2' and Lines.Count > 1", "o1")
		check("from Orders where Lines[].P = 'p1' filter Lines.Q > 5 or Freight = 0", "o1 o2", schema.SeparateItems)
		check("from Orders where Lines[].P = 'p1' or Lines.Q > 5", "o1 o2")
		check("from Orders where Lines[].P = 'p2' select sum(Lines[].Q) as Q", "{Q:10}", schema.SeparateItems)
		check("from Orders where Lines.Q > 5 and Lines.Q < 10 group by Lines.P having count() > 5", "")
		check("from Orders where Lines.Q > Lines.Q", "o1", schema.SeparateItems)
		const products = "from Orders load Lines[].P as ps[] "
		check(products+"where ps.Kind = 'tea' and ps.Price > 3", "o1", schema.SeparateItems)
		check(products+"group by ps.Kind where ps.Kind = 'rice' select sum(Lines.Q) as Q", "{Q:10}", schema.SeparateItems)
		check("from Orders load Company as c where not c.Name = 1", "o1 o2 o3 o4", schema.TypeMismatch)
		check("from Orders group by Via having count() > '10' select key() as K", "{K:sea}", schema.TypeMismatch)
		check("from Orders group by Via where Via = 1", "", schema.TypeMismatch)
		check("from Orders where Paid = 'yes' or Freight > Via", "", schema.TypeMismatch, schema.TypeMismatch)
		check("from Orders where Freight between 100 and 10", "", schema.EmptyCondition)
		check("from Orders where Via all in ()", "o1 o2 o3 o4", schema.OpenRange)
		check("from Orders where startsWith(Via, 's%')", "", schema.Wildcard)
		check("from Orders where when($sea > 0, Freight > 100)", "o1 o2 o3 o4", schema.TypeMismatch)
	})
}

func TestQuery_KeepsInvalidValuesToTheirField(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	check := func(text, rows, hints string) {
		t.Helper()
		if got := n.ask(text, n.parse(`{"v2":[1,0],"v3":[1,0,0]}`)); got.String() != rows || got.hintKinds() != hints {
			t.Errorf("%s\n got %s with %v\nwant %s with %s", text, got, got.hints, rows, hints)
		}
	}
	const near = "from Orders where spatial.within(spatial.point(Lat, Lng), spatial.circle(5, 35, 139))"
	n.putIn(`o1 {"N":1,"Lat":35,"Lng":139,"V":[1,0],"Place":"square"}`, `o2 {"N":2,"Lat":139,"Lng":35,"V":"text","Place":7}`,
		`o3 {"N":3,"Lat":"35","Lng":"139","V":[1,1,0]}`)
	check(near, "o1", schema.InvalidValues)
	check("from Orders where spatial.within(spatial.wkt(Place), spatial.circle(5, 35, 139))", "", schema.InvalidValues)
	check("from Orders where N > 0 order by N", "o1 o2 o3", "")
	check("from Orders where vector.search(V, $v2)", "o1", "InvalidValues InvalidValues")
	check("from Orders where vector.search(V, $v3)", "o3", "InvalidValues InvalidValues")

	n.putIn(`o1 {"Lat":35,"Lng":139,"V":[1,0,0]}`, `o2 {"V":[1,2,0]}`, `o3 {"V":[1,1,0]}`)
	check(near, "o1", "")
	check("from Orders where vector.search(V, $v3)", "o1 o3 o2", "")
	check("from Orders where vector.search(V, embedding.forDoc('o2')) limit 1", "o2", "")
	if got := n.ask("from Orders where vector.search(V, $v)", n.parse(`{"v":[1,0]}`)); !strings.Contains(got.String(), "the field has 3") {
		t.Errorf("a search with the old dimensions gives %s, want an error", got)
	}
}

func TestQuery_FillsPagesOfVectorSearches(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	for i := range 40 {
		n.putIn(fmt.Sprintf(`o%d {"V":[30,%d]}`, i, i))
	}
	check := func(text string, rows int, hints string) {
		t.Helper()
		if got := n.ask(text, n.parse(`{"v":[1,0]}`)); len(got.rows) != rows || got.hintKinds() != hints {
			t.Errorf("%s\n got %s with %v\nwant %d rows with %q", text, got, got.hints, rows, hints)
		}
	}
	check("from Orders where vector.search(V, $v) limit 20, 10", 10, "")
	check("from Orders where vector.search(V, $v) limit 50", 40, "")
	check("from Orders where vector.search(V, $v, null, 5) limit 10", 5, schema.FewCandidates)
	check("from Orders where vector.search(V, $v) order by id() limit 30", 16, schema.FewCandidates)
	score := n.ask(`from Orders as o where vector.search(V, $v) select { S: getMetadata(o)["@index-score"] } limit 1`, n.parse(`{"v":[1,0]}`))
	if score.String() != "{S:1}" {
		t.Errorf("the projected score is %s, want 1", score)
	}
}

func TestQuery_NeverAnswersFromAnUnbuiltAutoIndex(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.putIn(shop...)
	n.db.Indexes().Pause()
	request := executor.NewRequest("from Orders where Via = 'sea' select count()", nil)
	request.Freshness = executor.Freshness{Wait: true, Timeout: time.Millisecond}
	if got := n.answer(request); got.String() != "{Count:2}" || got.indexName != "collection/Orders" {
		t.Errorf("got %s from %s, want a count of 2 from a scan", got, got.indexName)
	}
}

func TestQuery_ReportsProgressIfItCannotScan(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t)
		n.putIn(shop...)
		n.db.Indexes().Pause()
		for _, text := range []string{"from Orders where search(Via, 'sea')", "from Orders select facet(Via)"} {
			got := n.ask(text, nil)
			if _, ok := errors.AsType[*executor.NotBuiltError](got.err); !ok || !strings.Contains(got.String(), "0 of 4 documents") {
				t.Errorf("%s: got %s, want the progress of its index", text, got)
			}
		}
	})
}

func TestQuery_HintsAtUnbuiltNamedIndex(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.putIn(shop...)
	n.db.Indexes().Pause()
	n.must(n.db.Indexes().ApplyDefinitions([]byte(`{"X":{"Name":"X","Maps":["from o in docs.Orders select new { o.Via }"]}}`), nil))
	const text = "from index X where Via = 'sea'"
	if got := n.ask(text, nil); got.hintKinds() != schema.IndexNotBuilt || !strings.Contains(got.hints[0].Message, "0 of 4 documents") {
		t.Errorf("before the build: got %s with %v, want a hint with the progress", got, got.hints)
	}
	n.db.Indexes().Resume()
	if got := n.ask(text, nil); got.String() != "o1 o2" || got.hints != nil {
		t.Errorf("after the build: got %s with %v, want o1 o2", got, got.hints)
	}
}

// deleteByQuery runs a delete, and returns the number of deleted documents and the kinds of its hints.
func (n *node) deleteByQuery(text string) string {
	operation, err := n.Delete(n.t.Context(), n.source(), executor.NewRequest(text, n.parse(`{"none":null}`)))
	n.must(err)
	total, err := operation.Run(n.t.Context(), ignoreProgress)
	n.must(err)
	return fmt.Sprint(total, " ", answer{hints: operation.Hints}.hintKinds())
}

func TestDelete_HintsAtWhatItSelects(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.putIn(shop...)
	archived := docstore.Put{
		ID: "o5", Data: n.parse(`{"Via":"sea","@metadata":{"@collection":"Orders"}}`), Source: version.Archival,
	}
	n.must(n.db.Do(t.Context(), &database.Put{In: archived}))
	if got := n.ask("from Orders where Via = 'sea'", nil); got.String() != "o1 o2" || got.hintKinds() != schema.ArchivedDocuments {
		t.Errorf("the query gives %s with %v, want o1 o2 and a hint", got, got.hints)
	}
	for _, c := range [][2]string{
		{"from Orders where Via = 'sea'", "2 ArchivedDocuments"},
		{"from Orders filter Via = 'sea'", "1 "},
		{"from Orders where when($none != null, Via = $none)", "2 EmptyCondition"},
	} {
		if got := n.deleteByQuery(c[0]); got != c[1] {
			t.Errorf("%s: got %q, want %q", c[0], got, c[1])
		}
	}
}

func TestUpdate_BindsLoadedDocuments(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.putIn(shop...)
	const text = "from Orders as o load o.Company as c where not c.Country = 'Spain' and Lines.Count > 0 update { o.To = c.Name }"
	update, err := n.Update(t.Context(), n.source(), executor.NewRequest(text, nil))
	n.must(err)
	_, err = update.Run(t.Context(), ignoreProgress)
	n.must(err)
	if got := n.ask("from Orders filter exists(To) select id() as ID, To", nil); got.String() != "{ID:o1,To:Zeta}" {
		t.Errorf("got %s, want only o1 patched", got)
	}
}

func TestQuery_ReadsDocumentsBesideNamedIndex(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.putIn(shop...)
	const definition = `{"X":{"Name":"X","Fields":{"Half":{"Storage":"Yes"}},
		"Maps":["from o in docs.Orders select new { o.Via, Double = o.Freight * 2, Half = o.Freight / 2 }"]},
		"Sums":{"Name":"Sums","Maps":["from o in docs.Orders select new { o.Via, N = 1 }"],
		"Reduce":"from r in results group r by r.Via into g select new { Via = g.Key, N = g.Sum(x => x.N) }"}}`
	n.must(n.db.Indexes().ApplyDefinitions([]byte(definition), nil))
	for _, c := range [][3]string{
		{"where not @metadata.@id = 'o1' order by @metadata.@id desc", "o4 o3 o2", ""},
		{"where Via = 'sea' and @metadata.@collection = 'Orders' select sum(Half) as S", "{S:105}", ""},
		{"select sum(Double) as S", "{S:0}", schema.UnknownField},
		{"filter Half > 0", "", schema.UnknownField},
		{"where Double > '300'", "o2", schema.TypeMismatch},
		{"where Via = 1 or Double = 1", "", schema.TypeMismatch},
		{"where @id = 'o1'", "", schema.UnknownField},
		{"load Company as c where c.Title = 'Zeta'", "", schema.UnknownField},
	} {
		if got := n.ask("from index X "+c[0], nil); got.String() != c[1] || got.hintKinds() != c[2] {
			t.Errorf("%s\n got %s with %v\nwant %s with %s", c[0], got, got.hints, c[1], c[2])
		}
	}
	if got := n.ask("from index Sums select sum(N) as N, sum(M) as M", nil); got.String() != "{N:4,M:0}" || len(got.hints) != 1 {
		t.Errorf("got %s with %v, want a hint for M", got, got.hints)
	}
}

// A query may notice a misspelled field in a later run, but a delete has no second chance.
func TestDelete_ChecksFieldsInAllDocuments(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.putItems(10_100)
	n.put("items/5001", `{"N":"n/a","@metadata":{"@collection":"Items"}}`)
	if got := n.ask("from Items filter N = 'n/a'", nil); got.String() != "items/5001" || got.hints != nil {
		t.Errorf("got %s with %v, want the rare value without a hint", got, got.hints)
	}
	if got := n.deleteByQuery("from Items filter not Enabled = true limit 1"); got != "1 UnknownField" {
		t.Errorf("got %q, want one deleted document and a hint", got)
	}
}
