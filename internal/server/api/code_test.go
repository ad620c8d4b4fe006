package api_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

const sizes = `{"Sorters":[{"Name":"Sizes","Code":"// small ones first\nsize => ['s', 'm', 'l'].indexOf(size)"}]}`

func TestSorters(t *testing.T) {
	n := startNode(t)
	for i, size := range []string{`"L"`, `"s"`, `"M"`, `"S"`, `null`} {
		n.want(http.StatusCreated, "PUT", fmt.Sprintf("%s?id=shirts/%d", docs, i), `{"Size":`+size+`,"@metadata":{"@collection":"Shirts"}}`)
	}
	order := func(want ...string) {
		t.Helper()
		a := n.want(http.StatusOK, "POST", queries, `{"Query":"from Shirts order by custom(Size, 'sizes') desc, id()"}`)
		for i, id := range want {
			a.wantMember(t, id, "Results", i, "@metadata", "@id")
		}
	}
	missing := func() {
		t.Helper()
		n.want(http.StatusInternalServerError, "POST", queries, `{"Query":"from Shirts order by custom(Size, 'Sizes')"}`).
			wantError(t, "SorterDoesNotExistException", "line 1, column 35: sorter 'Sizes' does not exist")
	}
	missing()
	n.want(http.StatusCreated, "PUT", "/databases/db1/admin/sorters", sizes)
	order("shirts/0", "shirts/2", "shirts/1", "shirts/3", "shirts/4")
	// another one orders otherwise, and clients do not go on with the answer before
	const again = `{"Query":"from Shirts order by custom(Size, 'Sizes')"}`
	etag := n.want(http.StatusOK, "POST", queries, again).header.Get("ETag")
	n.want(http.StatusNotModified, "POST", queries, again, "If-None-Match", etag)
	n.want(http.StatusCreated, "PUT", "/databases/db1/admin/sorters", `{"Sorters":[{"Name":"sizes","Code":"(s) => s === 'm' ? [1, 'x'] : null"}]}`)
	n.want(http.StatusOK, "POST", queries, again, "If-None-Match", etag)
	order("shirts/2", "shirts/0")
	n.want(http.StatusNoContent, "DELETE", "/databases/db1/admin/sorters?name=Sizes", "")
	missing()
	// those of all databases
	n.want(http.StatusCreated, "PUT", "/admin/sorters", sizes)
	order("shirts/0", "shirts/2", "shirts/1", "shirts/3", "shirts/4")
	n.want(http.StatusOK, "GET", "/databases/db1/sorters", "").wantMember(t, "Sizes", "Sorters", 0, "Name")
	n.want(http.StatusNoContent, "DELETE", "/admin/sorters?name=SIZES", "")
	if got := n.want(http.StatusOK, "GET", "/admin/sorters", "").body; got != `{"Sorters":[]}` {
		t.Errorf("sorters of all after the last one is gone: %s", got)
	}

	refused := func(code, part string) {
		t.Helper()
		n.want(http.StatusInternalServerError, "PUT", "/databases/db1/admin/sorters", fmt.Sprintf(`{"Sorters":[{"Name":"X","Code":%q}]}`, code)).
			wantError(t, "SorterCompilationException", part)
	}
	refused("using Lucene.Net.Search;\npublic class X : FieldComparator { }", "a sorter is a JavaScript function")
	refused("x => {\n  return (x;\n}", "line 2")
	refused("5", "this is not a function")
	n.want(http.StatusCreated, "PUT", "/databases/db1/admin/sorters", `{"Sorters":[{"Name":"X","Code":"x => x.a.b"},{"Name":"Y","Code":"x => ({})"}]}`)
	n.want(http.StatusInternalServerError, "POST", queries, `{"Query":"from Shirts order by custom(Size, 'X')"}`).wantError(t, "SorterCompilationException", "script, line 1, column 9")
	n.want(http.StatusInternalServerError, "POST", queries, `{"Query":"from Shirts order by custom(Size, 'Y')"}`).wantError(t, "SorterCompilationException", "it returned an object")
}

func TestAnalyzers(t *testing.T) {
	n := startNode(t)
	const class = `using Lucene.Net.Analysis;\npublic class Folded : Analyzer {\n  public override TokenStream TokenStream(string field, TextReader reader) {\n` +
		`    return new ASCIIFoldingFilter(new LowerCaseFilter(new WhitespaceTokenizer(reader)));\n  }\n}`
	const put = `{"Indexes":[{"Name":"I","Maps":["from u in docs.Users select new { u.name }"],"Fields":{"name":{"Indexing":"Search","Analyzer":"Folded"}}}]}`
	finds := func(want float64, words string) {
		t.Helper()
		n.want(http.StatusOK, "POST", queries, `{"Query":"from index 'I' where search(name, '`+words+`')","WaitForNonStaleResults":true}`).wantMember(t, want, "TotalResults")
	}
	putUsers(n, "Zoë Ångström", "Zoe")
	n.want(http.StatusBadRequest, "PUT", "/databases/db1/admin/indexes", put).wantError(t, "IndexCompilationException", "Cannot find analyzer type 'Folded' for field: name")
	n.want(http.StatusCreated, "PUT", "/databases/db1/admin/analyzers", `{"Analyzers":[{"Name":"Folded","Code":"`+class+`"}]}`)
	n.want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes", put)
	finds(2, "ZOE")
	finds(1, "angst*")
	// the index follows another one
	n.want(http.StatusCreated, "PUT", "/databases/db1/admin/analyzers", `{"Analyzers":[{"Name":"folded","Code":"{\"Tokenizer\":\"Whitespace\",\"Filters\":[\"LowerCase\"]}"}]}`)
	n.settled()
	finds(1, "ZOE")
	n.want(http.StatusOK, "GET", "/databases/db1/analyzers", "").wantMember(t, "folded", "Analyzers", 0, "Name")

	// without it, it goes on until it is built anew
	n.want(http.StatusNoContent, "DELETE", "/databases/db1/admin/analyzers?name=Folded", "")
	finds(1, "zoe")
	n.want(http.StatusOK, "RESET", "/databases/db1/indexes?name=I", "")
	n.want(http.StatusOK, "GET", "/databases/db1/indexes/stats?name=I", "").wantMember(t, "Error", "Results", 0, "State")
	errors := n.want(http.StatusOK, "GET", "/databases/db1/indexes/errors?name=I", "")
	if got, _ := errors.get(t, "Results", 0, "Errors", 0, "Error").(string); got == "" {
		t.Errorf("no error is listed: %s", errors.body)
	}
	// and works again with one for all databases
	n.want(http.StatusCreated, "PUT", "/admin/analyzers", `{"Analyzers":[{"Name":"Folded","Code":"`+class+`"}]}`)
	n.settled()
	finds(2, "zoe")
	n.want(http.StatusOK, "GET", "/admin/analyzers", "").wantMember(t, "Folded", "Analyzers", 0, "Name")
	n.want(http.StatusNoContent, "DELETE", "/admin/analyzers?name=folded", "")
	if left := n.want(http.StatusOK, "GET", "/admin/analyzers", ""); !strings.Contains(left.body, `"Analyzers":[]`) {
		t.Errorf("left are %s", left.body)
	}

	refused := func(code, part string) {
		t.Helper()
		n.want(http.StatusInternalServerError, "PUT", "/databases/db1/admin/analyzers", fmt.Sprintf(`{"Analyzers":[{"Name":"X","Code":%q}]}`, code)).
			wantError(t, "AnalyzerCompilationException", part)
	}
	refused(`{"Tokenizer":"Words"}`, "there is no tokenizer")
	refused("class X : Analyzer {\n TokenStream TokenStream(string f, TextReader r) { return new MyFilter(r); } }", "line 2, column")
	n.want(http.StatusBadRequest, "PUT", "/databases/db1/admin/analyzers", `{"Analyzers":[{"Name":"X"}]}`)
	n.want(http.StatusBadRequest, "PUT", "/databases/db1/admin/analyzers", `{}`)
	n.want(http.StatusBadRequest, "DELETE", "/databases/db1/admin/analyzers", ``)
}

// settled waits until no index waits to replace another one.
func (n *node) settled() {
	n.t.Helper()
	for {
		a := n.want(http.StatusOK, "GET", "/databases/db1/indexes/stats", "")
		if all, _ := a.get(n.t, "Results").([]any); len(all) < 2 {
			return
		}
	}
}

func TestAnalyzers_TellWhoseTheyAre(t *testing.T) {
	n := startNode(t)
	const recipe = `"Code":"{\"Tokenizer\":\"Letter\"}"`
	n.want(http.StatusCreated, "PUT", "/admin/analyzers", `{"Analyzers":[{"Name":"All",`+recipe+`},{"Name":"Both",`+recipe+`}]}`)
	n.want(http.StatusCreated, "PUT", "/databases/db1/admin/analyzers", `{"Analyzers":[{"Name":"BOTH",`+recipe+`}]}`)
	a := n.want(http.StatusOK, "GET", "/databases/db1/analyzers", "")
	a.wantMember(t, true, "Analyzers", 0, "ServerWide")
	a.wantMember(t, false, "Analyzers", 1, "ServerWide")
	n.want(http.StatusOK, "GET", "/admin/analyzers", "").wantMember(t, true, "Analyzers", 1, "ServerWide")
}

func TestAnalyzers_AreTestedOnAText(t *testing.T) {
	n := startNode(t)
	try := func(status int, code, text string) answer {
		t.Helper()
		return n.want(status, "POST", "/databases/db1/analyzers/test", fmt.Sprintf(`{"Name":"Mine","Code":%q,"Text":%q}`, code, text))
	}
	f := func(code, text, want string) {
		t.Helper()
		if got := strings.TrimSpace(try(http.StatusOK, code, text).body); got != want {
			t.Errorf("%s on %q: got %s, want %s", code, text, got, want)
		}
	}
	const folded = `{"Tokenizer":"Standard","Filters":["LowerCase",{"Stop":["der"]},"AsciiFolding"]}`
	f(folded, "Der Bär, müde", `{"Terms":["bar","mude"],"Truncated":false}`)
	f(folded, "", `{"Terms":[],"Truncated":false}`)
	f(folded, strings.Repeat("a ", 1001), `{"Terms":[`+strings.Repeat(`"a",`, 999)+`"a"],"Truncated":true}`)
	try(http.StatusInternalServerError, `{"Tokenizer":"Words"}`, "a").wantError(t, "AnalyzerCompilationException", `no tokenizer "Words"`)
	try(http.StatusBadRequest, "", "a").wantError(t, "BadRequestException", "property Code")
	try(http.StatusBadRequest, folded, strings.Repeat("a", 64<<10+1)).wantError(t, "BadRequestException", "64 KiB")
}
