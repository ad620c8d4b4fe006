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
		"WaitForNonStaleResults":true,"QueryParameters":{"w":["carp","mild"],"o":{"PageSize":3,"SortMode":"Popularity"}}}`)
	if got := fmt.Sprint(resp.Get(t, "Results", 0, "Suggestions")); got != "[card cart milk]" {
		t.Errorf("got %s, want [card cart milk]", got)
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

// wantColumns checks the named columns of all results of a query, separated by spaces.
func (n notes) wantColumns(text, want string, columns ...string) {
	n.t.Helper()
	rows, _ := n.query(text).Get(n.t, "Results").([]any)
	var values []string
	for _, row := range rows {
		fields, _ := row.(map[string]any)
		for _, column := range columns {
			values = append(values, fmt.Sprint(fields[column]))
		}
	}
	if got := strings.Join(values, " "); got != want {
		n.t.Errorf("%s: got %q, want %q", text, got, want)
	}
}

func TestMinMax_FollowOrderBy(t *testing.T) {
	t.Parallel()
	for options, want := range map[string]string{
		`{}`: "adam Åsa", `{"Indexing":"Exact"}`: "Zorn Åsa", `{"Analyzer":"SvCollationAnalyzer"}`: "adam Ärla",
	} {
		n := startWithNotes(t, `"T":"Ärla"`, `"T":"Zorn"`, `"T":"Åsa"`, `"T":"adam"`)
		n.indexAllFields(options)
		n.wantColumns("from index I select min(T) as a, max(T) as b", want, "a", "b")
	}
	n := startWithNotes(t, `"T":["09:00:00","10.00:00:00"]`, `"T":"2.00:00:00"`, `"T":5`, `"T":"-01:00:00"`, `"T":"-02:00:00"`)
	for _, from := range []string{"from Notes", "from Notes group by H"} {
		n.wantColumns(from+" select min(T) as a, max(T) as b", "-02:00:00 10.00:00:00", "a", "b")
	}
}

func TestKeywordAnalyzers_IndexEmptyStrings(t *testing.T) {
	t.Parallel()
	for _, analyzer := range []string{"SvCollationAnalyzer", "KeywordAnalyzer"} {
		n := startWithNotes(t, `"T":""`, `"T":"a"`, `"T":null`, `"T":[]`)
		n.indexAllFields(`{"Analyzer":"` + analyzer + `"}`)
		for clauses, want := range map[string]string{
			"where T = ''": "1", "where T < 'ä'": "1 2", "where T > ''": "2", "where T <= ''": "1", "order by T limit 2, 2": "1 2",
		} {
			n.wantNotes("from index I "+clauses, want)
		}
	}
}

func TestGroupBy_ExpandsDictionaries(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"K":{"a":1,"b":[2,3]},"D":{"x":{"C":"c","N":1},"y":{"C":"d","N":2}}`, `"K":{"a":4}`, `"K":{}`)
	for clauses, want := range map[string]string{
		"'K.$Keys' order by k select key() as k, count() as v":                                "<nil> 1 a 2 b 1",
		"'K.$Keys' order by k select key() as k, sum('K.$Values') as v":                       "<nil> 0 a 5 b 5",
		"'K.$Keys' order by k select key() as k, max('K.$Values') as v":                       "<nil> <nil> a 4 b 3",
		"'D.$Values.C' order by k select key() as k, sum('D.$Values.N') as v":                 "<nil> 0 c 1 d 2",
		"'K.$Keys', 'K.$Values' order by 'K.$Values' select 'K.$Keys' as k, 'K.$Values' as v": "<nil> <nil> a 1 b 2 b 3 a 4",
	} {
		n.wantColumns("from Notes group by "+clauses, want, "k", "v")
	}
}

func TestSuggest_UsesMatchesAndTheirSpelling(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"T":"cart Işıklar","H":"x"`, `"T":"card","H":"y"`, `"T":"card MILK ılık","H":"y"`)
	n.indexAllFields(`{"Indexing":"Search","Suggestions":true}`)
	for clauses, want := range map[string]string{
		"select suggest(T, 'carp')":               "[card cart]",
		"where H = 'x' select suggest(T, 'carp')": "[cart]",
		"where H = 'z' select suggest(T, 'carp')": "[]",
		"select suggest(T, 'ışıklr')":             "[ışıklar]",
		"select suggest(T, 'mild')":               "[milk]",
	} {
		n.wantColumns("from index I "+clauses, want, "Suggestions")
	}
	n.wantColumns("from Notes where id() = 'n/1' select suggest(T, 'carp')", "[]", "Suggestions")
	n.query("from index I select suggest(Other, 'x')").WantField(t, "Other", "Hints", 0, "Name")
}

func TestMoreLikeThis_LimitsTokensAndHintsAtUnknownFields(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"T":"pear apple"`, `"T":"pear"`, `"T":"apple"`)
	n.indexAllFields(`{"Indexing":"Search"}`)
	const options = `'{"MaximumNumberOfTokensParsed":1}'`
	n.wantNotes(`from index I where moreLikeThis(id() = 'n/1', `+options+`)`, "2")
	n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from index I where moreLikeThis($d, $o) select count()",
"QueryParameters":{"d":{"T":"apple pear"},"o":{"MaximumNumberOfTokensParsed":1}}}`).WantField(t, 2.0, "Results", 0, "Count")
	n.query(`from index I where moreLikeThis(id() = 'n/1', '{"Fields":["Other"]}')`).WantField(t, "Other", "Hints", 0, "Name")
}
