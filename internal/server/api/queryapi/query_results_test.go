package queryapi_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// versionHeader identifies an official client.
const versionHeader = "Raven-Client-Version"

func TestQueries_MarkOnlyProjectionsForOfficialClients(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"T":"x","Price":1.50,"Next":"n/2"`, `"T":"y"`)
	n.Want(http.StatusOK, "POST", "/databases/db1/counters", apitest.CounterOps("n/1", `{"Type":"Increment","CounterName":"Hits","Delta":4}`))
	n.putIndex(`{"Name":"C","Maps":["counters.map('Notes', c => ({Hits: c.Value}))"]}`)
	n.putIndex(`{"Name":"R","Maps":["map('Notes', n => ({T: n.T}))"],"Reduce":"groupBy(r => r.T).aggregate(g => ({T: g.key}))"}`)
	wantMetadata := func(text string, projection, id any) {
		t.Helper()
		n.query(text).WantField(t, true, "Results", 0, "@metadata", "@projection")
		got, _ := n.query(text, versionHeader, "5.4.0").Get(t, "Results", 0, "@metadata").(map[string]any)
		if _, ok := got["@change-vector"]; !ok || got["@projection"] != projection || got["@id"] != id {
			t.Errorf("%s: got %v, want a @change-vector, @projection %v and @id %v", text, got, projection, id)
		}
	}
	function := func(body string) string {
		return "declare function f(n) { " + body + " } from Notes as n where id() = 'n/1' select f(n)"
	}
	wantMetadata("from index R", nil, nil)
	wantMetadata("from index R select T", true, nil)
	wantMetadata("from Notes select count()", true, nil)
	wantMetadata("from index C", nil, nil)
	wantMetadata(function("return n"), nil, "n/1")
	wantMetadata(function("include(n.Next); return n"), nil, "n/1")
	wantMetadata(function("return load(n.Next)"), nil, "n/2")
	wantMetadata(function("n.T = 'z'; return n"), true, "n/1")
	wantMetadata(function("n['@metadata'].Seen = true; return n"), true, "n/1")
	wantMetadata(function("return {T: n.T}"), true, "n/1")
}

func TestQueries_SuitTypedClients(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"T":"x"`, `"T":"x"`)
	resp := n.query("from Notes where T = 'x' limit 1, 5", versionHeader, "5.4.0")
	resp.WantField(t, 1.0, "CappedMaxResults")
	if !strings.Contains(resp.Body, `"@index-score":1.0`) {
		t.Errorf("got %s, want a score with a decimal point", resp.Body)
	}
	n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from Notes","WaitForNonStaleResultsTimeout":"00:00:00"}`)
}

func TestIncludes_ReportConflictsToOfficialClients(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"Next":"n/2"`, `"T":"y"`)
	n.AddConflict(t, "n/2")
	n.query("from Notes include Next", versionHeader, "5.4.0").WantField(t, true, "Includes", "n/2", "@metadata", "@conflict")
	if got := fmt.Sprint(n.query("from Notes include Next").Get(t, "Includes")); got != "map[]" {
		t.Errorf("other callers got %s, want no includes", got)
	}
}

func TestIncludes_FollowDictionaries(t *testing.T) {
	t.Parallel()
	n := startWithNotes(t, `"Objects":{"a":{"Ref":"n/2"},"b":{"Ref":"n/3"}},"IDs":{"a":"n/2","b":"n/3"},"Keys":{"n/2":1,"n/3":1},
		"Lists":{"a":[{"Ref":"n/2"},{"Ref":"n/3"}]},"Nested":[{"In":{"a":{"b":"n/2","c":"n/3"}}}],"One":{"Ref":["n/2","n/3"]}`, `"T":2`, `"T":3`)
	const first = "from Notes as n where id() = 'n/1' "
	for _, path := range []string{"Objects[].Ref", "Objects.$Values.Ref", "Objects.$Values[].Ref", "IDs[]", "Keys.$Keys", "Lists[].Ref", "Nested[].In[][]", "One[].Ref"} {
		for _, resp := range []apitest.Response{
			n.query(first + "include '" + path + "'"),
			n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=n/1&include="+url.QueryEscape(path), ""),
		} {
			resp.WantField(t, 2.0, "Includes", "n/2", "T")
			resp.WantField(t, 3.0, "Includes", "n/3", "T")
		}
		n.query(first+"select { All: loadPath(n, '"+path+"') }").WantField(t, 3.0, "Results", 0, "All", 1, "T")
	}
	n.query(first+"load n.Objects[].Ref as others[] select others").WantField(t, 3.0, "Results", 0, "others", 1, "T")
}
