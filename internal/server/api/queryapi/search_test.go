package queryapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// notes is a server with the documents n/1, n/2 and so on in the collection Notes.
type notes struct {
	*apitest.Node
	t *testing.T
}

// startWithNotes stores one document for each list of JSON properties.
func startWithNotes(t *testing.T, properties ...string) notes {
	t.Helper()
	n := notes{apitest.Start(t), t}
	for i, p := range properties {
		n.Want(http.StatusCreated, "PUT", fmt.Sprint(apitest.DocsPath, "?id=n/", i+1), `{`+p+`,"@metadata":{"@collection":"Notes"}}`)
	}
	return n
}

func (n notes) putIndex(definition string) {
	n.t.Helper()
	n.Do("PUT", "/databases/db1/admin/indexes", `{"Indexes":[`+definition+`]}`).Get(n.t, "Results", 0, "Index")
}

// indexAllFields creates the index I with the given options for the fields T and H.
func (n notes) indexAllFields(options string) {
	n.t.Helper()
	n.putIndex(`{"Name":"I","Maps":["map('Notes', n => ({T: n.T, H: n.H}))"],"Fields":{"T":` + options + `,"H":` + options + `}}`)
}

func (n notes) query(text string, headers ...string) apitest.Response {
	n.t.Helper()
	return n.Want(http.StatusOK, "POST", apitest.QueriesPath, fmt.Sprintf(`{"Query":%q,"WaitForNonStaleResults":true}`, text), headers...)
}

// wantNotes checks the numbers of the documents that a query returns, such as "2 1".
func (n notes) wantNotes(text, want string) {
	n.t.Helper()
	resp := n.query(text)
	rows, _ := resp.Get(n.t, "Results").([]any)
	var numbers []string
	for i := range rows {
		numbers = append(numbers, strings.TrimPrefix(fmt.Sprint(resp.Get(n.t, "Results", i, "@metadata", "@id")), "n/"))
	}
	if got := strings.Join(numbers, " "); got != want {
		n.t.Errorf("%s: got %q, want %q", text, got, want)
	}
}

func TestSearch_WildcardsAndCaseInEveryScript(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"T":"東京都の地図 iPhone"`, `"T":"京都 コーヒー"`, `"T":"Οδός"`, `"T":"ΟΔΌΣ"`,
		`"T":"kırmızı İzmir"`, `"T":"half-baked U.S.A. cake"`)
	for condition, want := range map[string]string{
		"search(T, '東京*')": "1", "search(T, '*東京*')": "1", "search(T, '*京都')": "1 2", "search(T, '京東*')": "",
		"search(T, '地図iph*')": "1", "search(T, 'コーヒ*')": "2", "search(T, '*alf-bak*')": "6", "search(T, 'u.s.a.*')": "6",
		"search(T, 'c++*')": "", "search(T, 'οδός')": "3 4", "search(T, '*ΌΣ')": "3 4", "search(T, 'KIRMIZ*')": "5",
		"T = 'ΟΔΌΣ'": "3 4", "endsWith(T, 'ός')": "3 4", "exact(T = 'Οδός')": "3", "regex(T, 'İzm')": "5", "startsWith(T, 'kir')": "",
	} {
		n.wantNotes("from Notes where "+condition+" order by id()", want)
		n.wantNotes("from Notes filter "+condition, want)
	}
	n.query("from Notes where T = 'οδός' select facet(T)").WantField(t, "οδός", "Results", 0, "Values", 0, "Range")
	n.indexAllFields(`{"Indexing":"Search"}`)
	for word, want := range map[string]string{"東京": "1", "東京*": "1", "kırmızı": "5", "kır?ızı": "5", "οδ?ς": "3 4"} {
		n.wantNotes("from index I where lucene(T, '"+word+"')", want)
	}
	n.wantNotes(`from index I where intersect(lucene(T, '"half baked"'), lucene(T, 'cake'))`, "6")
}

func TestCollation_OrdersAndComparesByAlphabet(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"T":"Ärla","H":"å10"`, `"T":"Zorn","H":"å9"`, `"T":"Åsa B","H":"ä1"`, `"T":"adam","H":"z"`, `"T":null`)
	n.indexAllFields(`{"Analyzer":"Raven.Server.Analyzers.Collation.Cultures.SvCollationAnalyzer, Raven.Server"}`)
	for clauses, want := range map[string]string{
		"order by T": "5 4 2 3 1", "order by T desc limit 2": "1 3", "order by H as alphaNumeric": "5 4 2 1 3",
		"where T > 'Åsa B'": "1", "where T between 'Z' and 'Ä' order by T": "2 3", "where T = 'ÅSA b'": "3", "where startsWith(T, 'Ä')": "1",
	} {
		n.wantNotes("from index I "+clauses, want)
	}
}

func TestProximity_CountsReordering(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"T":"red old barn"`, `"T":"barn red"`)
	n.indexAllFields(`{"Indexing":"Search"}`)
	n.wantNotes("from index I where proximity(search(T, 'red barn'), 1)", "1")
	n.wantNotes("from index I where proximity(search(T, 'red barn'), 2)", "1 2")
	n.wantNotes(`from index I where lucene(T, '"red barn"~1')`, "1")
	const oneWord = "from index I where proximity(search(T, 'barn'), 1)"
	n.wantNotes(oneWord, "1 2")
	n.Do("POST", apitest.QueriesPath, `{"Query":"`+oneWord+`"}`, versionHeader, "5.4.0").WantError(t, "InvalidQueryException", "multiple")
}

func TestMoreLikeThis_RanksSmallCollections(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"H":"lime","T":"sour"`, `"H":"lime","T":"green all over"`, `"H":"old milk","T":"sour"`,
		`"H":"lime","T":"very sour"`, `"H":"salt","T":"white grains from sea water"`)
	n.indexAllFields(`{"Indexing":"Search"}`)
	n.wantNotes("from index I where moreLikeThis(id() = 'n/1')", "4 2 3")
	n.wantNotes(`from index I where moreLikeThis(id() = 'n/1', '{"MinimumDocumentFrequency":5}')`, "")
	n.wantNotes(`from index I where moreLikeThis(id() = 'n/1', '{"MinimumTermFrequency":2}')`, "")
}

func TestSuggest_LimitsAllWordsTogether(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"T":"cart card milk"`, `"T":"mill milk"`)
	n.indexAllFields(`{"Indexing":"Search","Suggestions":true}`)
	resp := n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from index I select suggest(T, $w, $o)",
		"WaitForNonStaleResults":true,"QueryParameters":{"w":["carp","mild"],"o":{"PageSize":2,"SortMode":"Popularity"}}}`)
	if got := fmt.Sprint(resp.Get(t, "Results", 0, "Suggestions")); got != "[milk card]" {
		t.Errorf("got %s, want [milk card]", got)
	}
}

func TestFacet_HintsAtUnknownFieldInCondition(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"T":"x"`)
	n.indexAllFields(`{}`)
	n.query("from index I where Other = 1 select facet(T)").WantField(t, "Other", "Hints", 0, "Name")
}

func TestSpatial_CrossesAntimeridian(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"W":"POINT(175 1)"`, `"W":"POINT(-177 1)"`, `"W":"POINT(0 1)"`, `"W":"POINT(-180 1)"`, `"W":"LINESTRING(187 1, 189 1)"`)
	n.putIndex(`{"Name":"I","Maps":["map('Notes', n => ({W: createSpatialField(n.W)}))"]}`)
	for shape, want := range map[string]string{
		"170 0 190 5": "1 2 4 5", "60 0 -60 5": "1 2 4 5", "170 0 180 5": "1 4", "-174 0 -170 5": "5", "CIRCLE(543 1 d=50)": "2",
	} {
		n.wantNotes("from index I where spatial.within(W, spatial.wkt('"+shape+"'))", want)
	}
	const byDistance = "from index I order by spatial.distance(W, spatial.wkt('170 0 -170 2'))"
	n.wantNotes(byDistance, "4 2 1 5 3")
	n.query(byDistance).WantField(t, -177.0, "Results", 1, "@metadata", "@spatial", "Longitude")
	n.Want(http.StatusBadRequest, "POST", apitest.QueriesPath, `{"Query":"from index I where spatial.within(W, spatial.wkt('0 0 9000 5'))"}`)
}

// "My" is also the code of Burmese.
func TestCollation_YieldsToCustomAnalyzer(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"T":"red barn"`)
	const path = "/databases/db1/admin/analyzers"
	n.Do("PUT", path, `{"Analyzers":[{"Name":"MyCollationAnalyzer","Code":"{\"Tokenizer\":\"Letter\"}"}]}`)
	n.indexAllFields(`{"Analyzer":"MyCollationAnalyzer"}`)
	n.wantNotes("from index I where search(T, 'barn')", "1")
	n.Want(http.StatusNoContent, "DELETE", path+"?name=MyCollationAnalyzer", "")
	n.wantNotes("from index I where search(T, 'barn')", "1")
}
