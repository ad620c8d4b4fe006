package queryapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The sorter in apitest.SizesSorter ranks "s" before "m" before "l". A sorter receives the values
// in lower case, as they are indexed, so "S" and "s" tie. The null size ranks lowest.
func TestSorters_OrderResultsAndRejectInvalidCode(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for i, size := range []string{`"L"`, `"s"`, `"M"`, `"S"`, `null`} {
		n.Want(http.StatusCreated, "PUT", fmt.Sprintf("%s?id=shirts/%d", apitest.DocsPath, i), `{"Size":`+size+`,"@metadata":{"@collection":"Shirts"}}`)
	}
	wantOrder := func(want ...string) {
		t.Helper()
		resp := n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from Shirts order by custom(Size, 'sizes') desc, id()"}`)
		for i, id := range want {
			resp.WantField(t, id, "Results", i, "@metadata", "@id")
		}
	}
	wantMissing := func() {
		t.Helper()
		n.Want(http.StatusInternalServerError, "POST", apitest.QueriesPath, `{"Query":"from Shirts order by custom(Size, 'Sizes')"}`).
			WantError(t, "SorterDoesNotExistException", "line 1, column 35: sorter 'Sizes' does not exist")
	}
	wantMissing()
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/sorters", apitest.SizesSorter)
	wantOrder("shirts/0", "shirts/2", "shirts/1", "shirts/3", "shirts/4")
	// Replacing the sorter changes the order, and invalidates the response that clients have
	// cached.
	const cachedQuery = `{"Query":"from Shirts order by custom(Size, 'Sizes')"}`
	etag := n.Want(http.StatusOK, "POST", apitest.QueriesPath, cachedQuery).Header.Get("ETag")
	n.Want(http.StatusNotModified, "POST", apitest.QueriesPath, cachedQuery, "If-None-Match", etag)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/sorters", `{"Sorters":[{"Name":"sizes","Code":"(s) => s === 'm' ? [1, 'x'] : null"}]}`)
	n.Want(http.StatusOK, "POST", apitest.QueriesPath, cachedQuery, "If-None-Match", etag)
	wantOrder("shirts/2", "shirts/0")
	n.Want(http.StatusNoContent, "DELETE", "/databases/db1/admin/sorters?name=Sizes", "")
	wantMissing()
	// Server-wide sorters work too.
	n.Want(http.StatusCreated, "PUT", "/admin/sorters", apitest.SizesSorter)
	wantOrder("shirts/0", "shirts/2", "shirts/1", "shirts/3", "shirts/4")
	n.Want(http.StatusOK, "GET", "/databases/db1/sorters", "").WantField(t, "Sizes", "Sorters", 0, "Name")
	n.Want(http.StatusNoContent, "DELETE", "/admin/sorters?name=SIZES", "")
	if got := n.Want(http.StatusOK, "GET", "/admin/sorters", "").Body; got != `{"Sorters":[]}` {
		t.Errorf("server-wide sorters after the delete = %s, want none", got)
	}

	wantRejected := func(code, substring string) {
		t.Helper()
		n.Want(http.StatusInternalServerError, "PUT", "/databases/db1/admin/sorters", fmt.Sprintf(`{"Sorters":[{"Name":"X","Code":%q}]}`, code)).
			WantError(t, "SorterCompilationException", substring)
	}
	wantRejected("using Lucene.Net.Search;\npublic class X : FieldComparator { }", "a sorter is a JavaScript function")
	wantRejected("x => {\n  return (x;\n}", "line 2")
	wantRejected("5", "this is not a function")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/sorters", `{"Sorters":[{"Name":"X","Code":"x => x.a.b"},{"Name":"Y","Code":"x => ({})"}]}`)
	n.Want(http.StatusInternalServerError, "POST", apitest.QueriesPath,
		`{"Query":"from Shirts order by custom(Size, 'X')"}`).WantError(t, "SorterCompilationException", "script, line 1, column 9")
	n.Want(http.StatusInternalServerError, "POST", apitest.QueriesPath,
		`{"Query":"from Shirts order by custom(Size, 'Y')"}`).WantError(t, "SorterCompilationException", "it returned an object")
}

// The analyzer "Folded" is first defined as a C# class that converts words to lower case and
// removes their accents, so a search for "ZOE" finds both "Zoë" and "Zoe". The recipe that replaces
// it keeps the accents, so the same search then finds only "Zoe".
func TestAnalyzers_ApplyToIndexesAndRejectInvalidCode(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const csharpAnalyzer = `using Lucene.Net.Analysis;\npublic class Folded : Analyzer {\n  public override TokenStream TokenStream(string field, TextReader reader) {\n` +
		`    return new ASCIIFoldingFilter(new LowerCaseFilter(new WhitespaceTokenizer(reader)));\n  }\n}`
	const indexBody = `{"Indexes":[{"Name":"I","Maps":["from u in docs.Users select new { u.name }"],"Fields":{"name":{"Indexing":"Search","Analyzer":"Folded"}}}]}`
	wantMatches := func(want float64, words string) {
		t.Helper()
		n.Want(http.StatusOK, "POST", apitest.QueriesPath,
			`{"Query":"from index 'I' where search(name, '`+words+`')","WaitForNonStaleResults":true}`).WantField(t, want, "TotalResults")
	}
	apitest.PutUsers(n, "Zoë Ångström", "Zoe")
	n.Want(http.StatusBadRequest, "PUT", "/databases/db1/admin/indexes", indexBody).WantError(t, "IndexCompilationException",
		"Cannot find analyzer type 'Folded' for field: name")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/analyzers", `{"Analyzers":[{"Name":"Folded","Code":"`+csharpAnalyzer+`"}]}`)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes", indexBody)
	wantMatches(2, "ZOE")
	wantMatches(1, "angst*")
	// The index is rebuilt when its analyzer is replaced.
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/analyzers",
		`{"Analyzers":[{"Name":"folded","Code":"{\"Tokenizer\":\"Whitespace\",\"Filters\":[\"LowerCase\"]}"}]}`)
	waitForReplacement(n)
	wantMatches(1, "ZOE")
	n.Want(http.StatusOK, "GET", "/databases/db1/analyzers", "").WantField(t, "folded", "Analyzers", 0, "Name")

	// After the analyzer is deleted, the index keeps working until it is reset.
	n.Want(http.StatusNoContent, "DELETE", "/databases/db1/admin/analyzers?name=Folded", "")
	wantMatches(1, "zoe")
	n.Want(http.StatusOK, "RESET", "/databases/db1/indexes?name=I", "")
	n.Want(http.StatusOK, "GET", "/databases/db1/indexes/stats?name=I", "").WantField(t, "Error", "Results", 0, "State")
	indexErrors := n.Want(http.StatusOK, "GET", "/databases/db1/indexes/errors?name=I", "")
	if got, _ := indexErrors.Get(t, "Results", 0, "Errors", 0, "Error").(string); got == "" {
		t.Errorf("index errors = %s, want an error for the missing analyzer", indexErrors.Body)
	}
	// A server-wide analyzer with that name makes the index work again.
	n.Want(http.StatusCreated, "PUT", "/admin/analyzers", `{"Analyzers":[{"Name":"Folded","Code":"`+csharpAnalyzer+`"}]}`)
	waitForReplacement(n)
	wantMatches(2, "zoe")
	n.Want(http.StatusOK, "GET", "/admin/analyzers", "").WantField(t, "Folded", "Analyzers", 0, "Name")
	n.Want(http.StatusNoContent, "DELETE", "/admin/analyzers?name=folded", "")
	if remaining := n.Want(http.StatusOK, "GET", "/admin/analyzers", ""); !strings.Contains(remaining.Body, `"Analyzers":[]`) {
		t.Errorf("server-wide analyzers after the delete = %s, want none", remaining.Body)
	}

	wantRejected := func(code, substring string) {
		t.Helper()
		n.Want(http.StatusInternalServerError, "PUT", "/databases/db1/admin/analyzers", fmt.Sprintf(`{"Analyzers":[{"Name":"X","Code":%q}]}`, code)).
			WantError(t, "AnalyzerCompilationException", substring)
	}
	wantRejected(`{"Tokenizer":"Words"}`, "unknown tokenizer")
	wantRejected("class X : Analyzer {\n TokenStream TokenStream(string f, TextReader r) { return new MyFilter(r); } }", "line 2, column")
	n.Want(http.StatusBadRequest, "PUT", "/databases/db1/admin/analyzers", `{"Analyzers":[{"Name":"X"}]}`)
	n.Want(http.StatusBadRequest, "PUT", "/databases/db1/admin/analyzers", `{}`)
	n.Want(http.StatusBadRequest, "DELETE", "/databases/db1/admin/analyzers", ``)
}

// waitForReplacement waits until a side-by-side index, if there is one, has replaced the database's
// only index.
func waitForReplacement(n *apitest.Node) {
	n.T.Helper()
	for {
		resp := n.Want(http.StatusOK, "GET", "/databases/db1/indexes/stats", "")
		if all, _ := resp.Get(n.T, "Results").([]any); len(all) < 2 {
			return
		}
	}
}

// The database's own analyzer "BOTH" hides the server-wide analyzer "Both" in the database's list,
// because names are case-insensitive.
func TestAnalyzers_ListMarksServerWideAnalyzers(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const recipe = `"Code":"{\"Tokenizer\":\"Letter\"}"`
	n.Want(http.StatusCreated, "PUT", "/admin/analyzers", `{"Analyzers":[{"Name":"All",`+recipe+`},{"Name":"Both",`+recipe+`}]}`)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/analyzers", `{"Analyzers":[{"Name":"BOTH",`+recipe+`}]}`)
	resp := n.Want(http.StatusOK, "GET", "/databases/db1/analyzers", "")
	resp.WantField(t, true, "Analyzers", 0, "ServerWide")
	resp.WantField(t, false, "Analyzers", 1, "ServerWide")
	n.Want(http.StatusOK, "GET", "/admin/analyzers", "").WantField(t, true, "Analyzers", 1, "ServerWide")
}

func TestAnalyzers_DryRunReturnsTerms(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	postDryRun := func(status int, code, text string) apitest.Response {
		t.Helper()
		return n.Want(status, "POST", "/databases/db1/analyzers/test", fmt.Sprintf(`{"Name":"Mine","Code":%q,"Text":%q}`, code, text))
	}
	wantTerms := func(code, text, want string) {
		t.Helper()
		if got := strings.TrimSpace(postDryRun(http.StatusOK, code, text).Body); got != want {
			t.Errorf("%s on %q: got %s, want %s", code, text, got, want)
		}
	}
	const folded = `{"Tokenizer":"Standard","Filters":["LowerCase",{"Stop":["der"]},"AsciiFolding"]}`
	wantTerms(folded, "Der Bär, müde", `{"Terms":["bar","mude"],"Truncated":false}`)
	wantTerms(folded, "", `{"Terms":[],"Truncated":false}`)
	wantTerms(folded, strings.Repeat("a ", 1001), `{"Terms":[`+strings.Repeat(`"a",`, 999)+`"a"],"Truncated":true}`)
	postDryRun(http.StatusInternalServerError, `{"Tokenizer":"Words"}`, "a").WantError(t, "AnalyzerCompilationException", `unknown tokenizer "Words"`)
	postDryRun(http.StatusBadRequest, "", "a").WantError(t, "BadRequestException", "property Code")
	postDryRun(http.StatusBadRequest, folded, strings.Repeat("a", 64<<10+1)).WantError(t, "BadRequestException", "64 KiB")
}
