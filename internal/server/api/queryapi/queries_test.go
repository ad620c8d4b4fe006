package queryapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestQueries_CreateAutoIndexes(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	resp := n.Want(http.StatusOK, "POST", apitest.QueriesPath,
		`{"Query":"from Shops where City = $c order by Size as long include Owner","QueryParameters":{"c":"ULM"}}`)
	resp.WantField(t, "shops/1", "Results", 0, "@metadata", "@id")
	resp.WantField(t, "shops/3", "Results", 1, "@metadata", "@id")
	resp.WantField(t, 2.0, "TotalResults")
	resp.WantField(t, "Ada", "Includes", "people/1", "Name")
	resp.WantField(t, "Auto/Shops/ByCityAndSize", "IndexName")
	resp.WantField(t, false, "IsStale")
	// A query on fewer fields uses the same index.
	narrower := n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from shops where Size > 10"}`)
	narrower.WantField(t, 2.0, "TotalResults")
	narrower.WantField(t, "Auto/Shops/ByCityAndSize", "IndexName")
	// A query on an additional field creates a wider auto-index, which has the old fields too.
	n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from Shops where Tags = 'b' and Size > 10"}`).WantField(t, "Auto/Shops/ByCityAndSizeAndTags", "IndexName")
	n.Want(http.StatusOK, "GET", "/databases/db1/admin/record", "").WantField(t, "Auto/Shops/ByCityAndSize", "AutoIndexes", "Auto/Shops/ByCityAndSize", "Name")

	// A client's cached response stays valid (304) until a document changes.
	const cachedQuery = `{"Query":"from Shops where Size > 10","WaitForNonStaleResults":true,"WaitForNonStaleResultsTimeout":"00:00:15"}`
	etag := n.Want(http.StatusOK, "POST", apitest.QueriesPath, cachedQuery).Header.Get("ETag")
	n.Want(http.StatusNotModified, "POST", apitest.QueriesPath, cachedQuery, "If-None-Match", etag)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=shops/4", `{"Size":40,"@metadata":{"@collection":"Shops"}}`)
	refreshed := n.Want(http.StatusOK, "POST", apitest.QueriesPath, cachedQuery, "If-None-Match", etag)
	refreshed.WantField(t, 3.0, "TotalResults")
	refreshed.WantField(t, false, "IsStale")
}

// An auto-index returns the same results when a query names it explicitly.
func TestQueries_AutoIndexByNameReturnsSameResults(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	for where, want := range map[string]float64{
		"City = 'ULM'": 2, "exact(City = 'Ulm')": 1, "search(City, 'bonn')": 1, "exact(City in ('ulm', 'Bonn')) order by Size as long": 2,
	} {
		resp := n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from Shops where `+where+`"}`)
		resp.WantField(t, want, "TotalResults")
		name, _ := resp.Get(t, "IndexName").(string)
		n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from index '`+name+`' where `+where+`"}`).WantField(t, want, "TotalResults")
	}
	n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from Shops group by City where exact(City = 'ulm') select key(), count()"}`)
	grouped := `{"Query":"from index 'Auto/Shops/ByCountReducedByCity' where City = 'ulm'"}`
	n.Want(http.StatusOK, "POST", apitest.QueriesPath, grouped).WantField(t, 2.0, "TotalResults")
}

// With debug=explain, the response names the index that would serve the query and gives a reason
// for each candidate, but no auto-index is created. With debug=entries, the results are index
// entries instead of documents.
func TestQueries_DebugExplainsIndexChoiceAndShowsEntries(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	const explain = apitest.QueriesPath + "?debug=explain"
	wantNoCandidates := func(query, wantIndex string) {
		t.Helper()
		if got := n.Want(http.StatusOK, "POST", explain, `{"Query":"`+query+`"}`).Body; got != `{"Results":[],"IndexName":`+wantIndex+`}` {
			t.Errorf("explanation = %s, want no candidate indexes", got)
		}
	}
	wantNoCandidates("from Shops where City = 'x'", `null`)
	n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from Shops where City = 'x'"}`)
	resp := n.Want(http.StatusOK, "POST", explain, `{"Query":"from Shops where City = 'x' and Size = 1"}`)
	resp.WantField(t, "Auto/Shops/ByCity", "Results", 0, "Index")
	resp.WantField(t, "it does not index Size", "Results", 0, "Reason")
	resp.WantField(t, nil, "IndexName")
	n.Want(http.StatusOK, "POST", explain, `{"Query":"from Shops where City = 'y'"}`).WantField(t, "Auto/Shops/ByCity", "IndexName")
	wantExplanation := func(query, wantIndex, reason string) {
		t.Helper()
		resp := n.Want(http.StatusOK, "POST", explain, `{"Query":"`+query+`"}`)
		resp.WantField(t, wantIndex, "IndexName")
		resp.WantField(t, wantIndex, "Results", 0, "Index")
		resp.WantField(t, reason, "Results", 0, "Reason")
	}
	wantExplanation("from Shops", "collection/Shops", "the query needs no index: it reads the documents themselves")
	wantExplanation("from @all_docs", "AllDocs", "the query needs no index: it reads the documents themselves")
	wantExplanation("from index 'Auto/Shops/ByCity'", "Auto/Shops/ByCity", "the query names it")
	wantExplanation("from Others where City = 'x'", "collection/Others", "the query needs no index: there are no documents")
	n.Want(http.StatusOK, "POST", explain, `{"Query":"from Shops where City = 'y' and Absent = 1"}`).WantField(t, "Auto/Shops/ByCity", "IndexName")
	wantNoCandidates("from People where Name = 'x'", `null`) // indexes of other collections are not candidates

	entries := n.Want(http.StatusOK, "POST", apitest.QueriesPath+"?debug=entries", `{"Query":"from Shops where City = 'Ulm' and Tags = 'a'"}`)
	entries.WantField(t, "ulm", "Results", 0, "City")
	entries.WantField(t, "b", "Results", 0, "Tags", 1)
	n.Want(http.StatusBadRequest, "POST", apitest.QueriesPath+"?debug=entries", `{"Query":"from Shops"}`)
	// The filter clause reads the documents, even if the query returns index entries.
	n.Want(http.StatusOK, "POST", apitest.QueriesPath+"?debug=entries",
		`{"Query":"from Shops as s where City = 'Ulm' load s.Owner as o filter o.Name = 'ada'"}`).WantField(t, 1.0, "TotalResults")
}

// Documents without a location must sort last, not as if they were at distance zero.
func TestQueries_SortDocumentsWithoutLocationLast(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=shops/4", `{"Lat":48.4,"Lng":10,"@metadata":{"@collection":"Shops"}}`)
	resp := n.Want(http.StatusOK, "POST", apitest.QueriesPath,
		`{"Query":"from Shops order by spatial.distance(spatial.point(Lat, Lng), spatial.point(48.4, 10))"}`)
	resp.WantField(t, "shops/4", "Results", 0, "@metadata", "@id")
	resp.WantField(t, 0.0, "Results", 0, "@metadata", "@spatial", "Distance")
	for i := 1; i < 4; i++ {
		if meta, _ := resp.Get(t, "Results", i, "@metadata").(map[string]any); meta["@spatial"] != nil {
			t.Errorf("%v has no location, but the response has one: %v", meta["@id"], meta["@spatial"])
		}
	}
}

func TestQueries_ReportErrorsOfIndexQueries(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	wantError := func(status int, query, class, substring string) {
		t.Helper()
		n.Want(status, "POST", apitest.QueriesPath, `{"Query":"`+query+`"}`).WantError(t, class, substring)
		n.Want(status, "POST", "/databases/db1/streams/queries", `{"Query":"`+query+`"}`).WantError(t, class, substring)
	}
	wantError(http.StatusNotFound, "from index 'Shops/ByCity'", "IndexDoesNotExistException", "Shops/ByCity")
	wantError(http.StatusBadRequest, "from Shops where City = Ulm", "InvalidQueryException", "line 1, column 25")
	wantError(http.StatusBadRequest, "from Shops select City as c, Owner as c", "InvalidQueryException", "line 1, column 30")
	wantError(http.StatusBadRequest,
		`from Shops where moreLikeThis(id() = 'shops/1', '{\"Fields\":[\"City\"],\"StopWordsDocumentId\":\"none\"}')`,
		"InvalidQueryException",
		`line 1, column 18: the stop words document "none" does not exist`)
	wantError(http.StatusInternalServerError, "from Shops order by custom(City, 'Mine')", "SorterDoesNotExistException", "Mine")
	multiGet := n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[
		{"Url":"/databases/db1/queries","Query":"?queryHash=1","Method":"POST","Content":{"Query":"from index Nope"}},
		{"Url":"/databases/db1/queries","Query":"?queryHash=2","Method":"POST","Content":{"Query":"from Shops where Size = 7"}},
		{"Url":"/queries","Method":"POST","Content":{"Query":"from Shops where Size = 7"}}]}`)
	multiGet.WantField(t, "shops/1", "Results", 2, "Result", "Results", 0, "@metadata", "@id")
	multiGet.WantField(t, 404.0, "Results", 0, "StatusCode")
	multiGet.WantField(t, nil, "Results", 0, "Result")
	multiGet.WantField(t, "shops/1", "Results", 1, "Result", "Results", 0, "@metadata", "@id")
}

// Changes that the index has not processed yet do not affect which documents match. But each
// document is returned in its current version, and the response is marked as stale.
func TestQueries_StaleIndexReturnsCurrentDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	const smallShopsQuery = `{"Query":"from Shops where Size < 20"}`
	n.Want(http.StatusOK, "POST", apitest.QueriesPath, smallShopsQuery).WantField(t, 2.0, "TotalResults")
	n.Want(http.StatusNoContent, "POST", "/databases/db1/admin/indexes/stop", "")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=shops/1", `{"City":"Ulm","Size":70,"@metadata":{"@collection":"Shops"}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=shops/4", `{"City":"Ulm","Size":4,"@metadata":{"@collection":"Shops"}}`)
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=shops/3", "")
	resp := n.Want(http.StatusOK, "POST", apitest.QueriesPath, smallShopsQuery)
	resp.WantField(t, true, "IsStale")
	resp.WantField(t, 70.0, "Results", 0, "Size")
	if list, _ := resp.Get(t, "Results").([]any); len(list) != 1 {
		t.Errorf("results = %v, want only shops/1: shops/3 is deleted, shops/4 is not indexed", list)
	}
}

// A query on a leased snapshot returns the results as of that snapshot, regardless of later writes.
// This holds inside a multi_get too.
func TestQueries_LeasedSnapshotIgnoresLaterWrites(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	token, _ := n.Want(http.StatusCreated, "POST", "/databases/db1/snapshots", "").Get(t, "Token").(string)
	wantIDs := func(query string, want ...string) {
		t.Helper()
		resp := n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"`+query+`"}`, "Rookery-Snapshot", token)
		resp.WantField(t, float64(len(want)), "TotalResults")
		resp.WantField(t, false, "IsStale")
		multiGet := n.Want(http.StatusOK, "POST", "/databases/db1/multi_get",
			`{"Requests":[{"Url":"/databases/db1/queries","Method":"POST","Content":{"Query":"`+query+`"}}]}`,
			"Rookery-Snapshot", token)
		for i, id := range want {
			resp.WantField(t, id, "Results", i, "@metadata", "@id")
			multiGet.WantField(t, id, "Results", 0, "Result", "Results", i, "@metadata", "@id")
		}
	}
	wantIDs("from Shops where Size = 7", "shops/1")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=others/1", `{"@metadata":{"@collection":"Others"}}`)
	wantIDs("from Shops where Size = 7", "shops/1")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=shops/1", `{"Size":8,"@metadata":{"@collection":"Shops"}}`)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=shops/7", `{"Size":7,"@metadata":{"@collection":"Shops"}}`)
	wantIDs("from Shops where Size = 7", "shops/1")
	wantIDs("from Shops where Size = 8")
}

// TestQueries_EtagIsStableWithoutWrites checks that the result etag stays the same even if the
// index commits something other than entries, such as its progress or the clearing of its errors.
// The map throws for the document of size 20, so that there is an error to clear. Writing the
// document of size 5 again must change the etag, which must then stay the same again.
func TestQueries_EtagIsStableWithoutWrites(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes",
		`{"Indexes":[{"Name":"I","Maps":["map('Shops', s => { if (s.Size > 19) throw 'large'; return {Size: s.Size}; })"]}]}`)
	put := func(size int) {
		n.Want(http.StatusCreated, "PUT", fmt.Sprintf("%s?id=s%d", apitest.DocsPath, size),
			fmt.Sprintf(`{"Size":%d,"@metadata":{"@collection":"Shops"}}`, size))
	}
	for size := range 21 {
		put(size)
	}
	apitest.WaitForIndex(n, "I")
	runWithETag := func(status int, etag string) string {
		t.Helper()
		return n.Want(status, "POST", apitest.QueriesPath, `{"Query":"from index 'I' where Size > 1"}`, "If-None-Match", etag).Header.Get("ETag")
	}
	first := runWithETag(http.StatusOK, "")
	n.Want(http.StatusNoContent, "DELETE", "/databases/db1/indexes/errors?name=I", "")
	runWithETag(http.StatusNotModified, first)
	put(5)
	apitest.WaitForIndex(n, "I")
	runWithETag(http.StatusNotModified, runWithETag(http.StatusOK, first))
}

func TestPatchByQuery_RunsScriptOnMatches(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	resp := n.AwaitStartedOperation(n.Want(http.StatusAccepted, "PATCH", apitest.QueriesPath+"?details=true&staleTimeout=&maxOpsPerSec=", `{"Query":{"Query":
		"declare function up(n) { return n + $by; } from Shops as s where City = $c load s.Owner as o update { s.Size = up(s.Size); this.Owned = o ? o.Name : null; }",
		"QueryParameters":{"c":"ulm","by":10}}}`))
	resp.WantField(t, "Completed", "Status")
	resp.WantField(t, 2.0, "Result", "Total")
	resp.WantField(t, "Patched", "Result", "Details", 1, "Status")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=shops/1", "").WantField(t, 17.0, "Results", 0, "Size")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=shops/1", "").WantField(t, "Ada", "Results", 0, "Owned")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=shops/3", "").WantField(t, nil, "Results", 0, "Owned")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=shops/2", "").WantField(t, 30.0, "Results", 0, "Size")

	n.AwaitStartedOperation(n.Want(http.StatusAccepted, "PATCH", apitest.QueriesPath,
		`{"Query":{"Query":"from Shops where City = 'Bonn' load $who as o, $all as p[] update { this.Owned = o.Name + p.length; }",
		"QueryParameters":{"who":"people/1","all":["people/1","shops/1"]}}}`)).WantField(t, "Completed", "Status")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=shops/2", "").WantField(t, "Ada2", "Results", 0, "Owned")

	// A patch can cover a whole collection, or a page of it.
	paged := n.AwaitStartedOperation(n.Want(http.StatusAccepted, "PATCH", apitest.QueriesPath,
		`{"Query":{"Query":"from Shops order by id() limit 1 update { put('copies/', this); }"}}`))
	paged.WantField(t, 1.0, "Result", "Total")

	// A long-running script is stopped, unless the request lifts the step limit.
	const longScript = `{"Query":{"Query":"from Shops update { for (let i = 0; i < 20000; i++); }"}}`
	n.AwaitStartedOperation(n.Want(http.StatusAccepted, "PATCH", apitest.QueriesPath, longScript)).WantField(t, "Faulted", "Status")
	n.AwaitStartedOperation(n.Want(http.StatusAccepted, "PATCH", apitest.QueriesPath+"?ignoreMaxStepsForScript=true", longScript)).WantField(t, "Completed", "Status")

	// An exception in the script fails the operation with a JavaScriptException.
	faulted := n.AwaitStartedOperation(n.Want(http.StatusAccepted, "PATCH", apitest.QueriesPath, `{"Query":{"Query":"from Shops update { throw 5; }"}}`))
	faulted.WantField(t, "Faulted", "Status")
	faulted.WantField(t, "Raven.Client.Exceptions.Documents.Patching.JavaScriptException", "Result", "Type")
	n.Want(http.StatusBadRequest, "PATCH", apitest.QueriesPath, `{"Query":{"Query":"from Shops"}}`).WantError(t, "InvalidQueryException", "update")
}

// A document that changes between the search and its patch is patched anyway. The script sees its
// current version, so no update is lost.
//
// The query matches shops/1 and shops/3. The script records the city of its document in Seen, and
// moves the other shop to Bonn, so the second shop no longer matches when it is patched.
func TestPatchByQuery_PatchesDocumentsThatNoLongerMatch(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	n.AwaitStartedOperation(n.Want(http.StatusAccepted, "PATCH", apitest.QueriesPath, `{"Query":{"Query":
		"from Shops where City = 'Ulm' update { this.Seen = this.City; const next = id(this) == 'shops/1' ? 'shops/3' : 'shops/1', other = load(next); other.City = 'Bonn'; put(next, other); }"}}`)).
		WantField(t, 2.0, "Result", "Total")
	seen := map[any]int{}
	for _, id := range []string{"shops/1", "shops/3"} {
		seen[n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id="+id, "").Get(t, "Results", 0, "Seen")]++
	}
	if len(seen) != 2 || seen["Bonn"] != 1 {
		t.Errorf("the scripts saw %v, want the original city in the first run, and the city that it set in the second", seen)
	}
}

func TestPatchByQuery_DryRunWritesNothing(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	const dryRunPath = apitest.QueriesPath + "/test"
	checkDryRun := func(path, parameters string, total float64, id any) apitest.Response {
		t.Helper()
		resp := n.Want(http.StatusOK, "PATCH", path,
			`{"Query":{"Query":"from Shops as s where s.Size < $most order by s.Size as long load s.Owner as o update { output(o?.Name); put('x/1', {}); s.Size += $most }",`+
				`"QueryParameters":`+parameters+`,"WaitForNonStaleResults":true}}`)
		resp.WantField(t, total, "TotalResults")
		resp.WantField(t, id, "Id")
		resp.WantField(t, false, "IsStale")
		return resp
	}
	resp := checkDryRun(dryRunPath, `{"most":20}`, 2, "shops/1")
	resp.WantField(t, 7.0, "Patched", "OriginalDocument", "Size")
	resp.WantField(t, 27.0, "Patched", "ModifiedDocument", "Size")
	resp.WantField(t, "Ada", "Patched", "Debug", "Info", 0)
	resp.WantField(t, "put", "Patched", "Debug", "Actions", 0, "Name")
	checkDryRun(dryRunPath+"?id=SHOPS/2", `{"most":20}`, 2, "shops/2").WantField(t, 50.0, "Patched", "ModifiedDocument", "Size")
	checkDryRun(dryRunPath+"?id=shops/9", `{"most":20}`, 2, "shops/9").WantField(t, "DocumentDoesNotExist", "Patched", "Status")
	checkDryRun(dryRunPath, `{"most":0}`, 0, nil).WantField(t, nil, "Patched")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=shops/1", "").WantField(t, 7.0, "Results", 0, "Size")
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=x/1", "")

	// The total counts the documents that the operation would change, not all matches.
	n.Want(http.StatusOK, "PATCH", dryRunPath, `{"Query":{"Query":"from Shops limit 2, 5 update { this.a = 1 }"}}`).WantField(t, 1.0, "TotalResults")
	n.Want(http.StatusInternalServerError, "PATCH", dryRunPath, `{"Query":{"Query":"from Shops\nupdate { throw 5; }"}}`).WantError(t, "JavaScriptException", "5")
	n.Want(http.StatusBadRequest, "PATCH", dryRunPath, `{"Query":{"Query":"from Shops group by City update { this.a = 1 }"}}`).WantError(t, "BadRequestException", "map-reduce results")
}

// TestPatchByQuery_LimitsTransactionSize patches four documents of 1 MiB. A patch by query ends a
// write command once it holds 2 MiB of documents, so it must issue two commands.
func TestPatchByQuery_LimitsTransactionSize(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for i := range 4 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprint(apitest.DocsPath, "?id=large/", i), `{"n":1,"text":"`+strings.Repeat("x", 1<<20)+`"}`)
	}
	commands := func() float64 {
		count, _ := n.Want(http.StatusOK, "GET", "/databases/db1/debug/perf-metrics", "").Get(t, "Batches", "Commands").(float64)
		return count
	}
	before := commands()
	n.AwaitStartedOperation(n.Want(http.StatusAccepted, "PATCH", apitest.QueriesPath,
		`{"Query":{"Query":"from @all_docs update { this.n += 1 }"}}`)).WantField(t, 4.0, "Result", "Total")
	if got := commands() - before; got != 2 {
		t.Errorf("4 documents of 1 MiB were written by %v commands, want 2", got)
	}
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=large/3", "").WantField(t, 2.0, "Results", 0, "n")
}

func TestDeleteByQuery_ReportsStaleIndexAsTimeout(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from Shops where City = 'Ulm'"}`)
	n.Want(http.StatusNoContent, "POST", "/databases/db1/admin/indexes/stop", "")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=shops/4", `{"City":"Ulm","@metadata":{"@collection":"Shops"}}`)
	resp := n.AwaitStartedOperation(n.Want(http.StatusAccepted, "DELETE", apitest.QueriesPath+"?staleTimeout=1", `{"Query":"from Shops where City = 'Ulm'"}`))
	resp.WantField(t, "Raven.Client.Exceptions.RavenTimeoutException", "Result", "Type")
	resp.WantField(t, `index "Auto/Shops/ByCity" is still stale after 1ms: raise staleTimeout, or set allowStale=true to use the stale results`,
		"Result", "Message")
}

func TestDeleteByQuery_DeletesMatchesAndCanBeCanceled(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	resp := n.AwaitStartedOperation(n.Want(http.StatusAccepted, "DELETE", apitest.QueriesPath+"?allowStale=&details=", `{"Query":"from Shops where Size < 20"}`))
	resp.WantField(t, "Completed", "Status")
	resp.WantField(t, 2.0, "Result", "Total")
	n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"from @all_docs"}`).WantField(t, 2.0, "TotalResults")
	// This operation is slow enough to be canceled before it has deleted the remaining documents.
	slow := n.Want(http.StatusAccepted, "DELETE", apitest.QueriesPath+"?maxOpsPerSec=1&allowStale=true", `{"Query":"from @all_docs"}`)
	id, _ := slow.Get(t, "OperationId").(float64)
	n.Want(http.StatusNoContent, "POST", fmt.Sprintf("/databases/db1/operations/kill?id=%.0f", id), "")
	n.AwaitStartedOperation(slow).WantField(t, "Canceled", "Status")
	faulted := n.AwaitStartedOperation(n.Want(http.StatusAccepted, "DELETE", apitest.QueriesPath, `{"Query":"from index Nope"}`))
	faulted.WantField(t, "Raven.Client.Exceptions.Documents.Indexes.IndexDoesNotExistException", "Result", "Type")
}

func TestQueries_RejectMalformedRequests(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantError := func(status int, class, substring, body string) {
		t.Helper()
		n.Want(status, "POST", "/databases/db1/queries", body).WantError(t, class, substring)
	}
	const parseError, badRequest, invalidQuery = "Documents.DocumentParseException", "BadRequestException", "InvalidQueryException"
	wantError(400, parseError, "empty", ``)
	wantError(400, parseError, "line 1, column 10", `{"Query":}`)
	wantError(400, badRequest, "a JSON object", `"from Users"`)
	wantError(400, badRequest, "property Query of the body is missing", `{"Query":""}`)
	wantError(400, badRequest, "property Query is 7", `{"Query":7}`)
	wantError(400, badRequest, "property QueryParameters", `{"Query":"from U","QueryParameters":[1]}`)
	wantError(400, badRequest, "property QueryParameters", `{"Query":"from U","QueryParameters":"{}"}`)
	wantError(400, badRequest, "property Start", `{"Query":"from U","Start":-1}`)
	wantError(400, badRequest, "property PageSize", `{"Query":"from U","PageSize":"5"}`)
	wantError(400, badRequest, "property PageSize", `{"Query":"from U","PageSize":1.5}`)
	wantError(400, invalidQuery, "line 1, column", `{"Query":"from"}`)
	wantError(400, invalidQuery, "line 2, column", `{"Query":"from U\nwhere and"}`)
	wantError(400, invalidQuery, "p0", `{"Query":"from U where id() = $p0","QueryParameters":null}`)
	wantError(400, invalidQuery, "line 1, column", `{"Query":"from U \u0000"}`)
	wantError(400, invalidQuery, "line 1, column", `{"Query":"\ud800"}`)
	wantError(413, badRequest, "nesting", `{"Query":"from U where `+strings.Repeat("(", 5000)+`"}`)
}

func TestQueries_ByCollectionAndID(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, id := range []string{"users/1", "users/2", "users/3"} {
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, `{"@metadata":{"@collection":"Users"}}`)
	}
	wantIDs := func(body string, want ...string) apitest.Response {
		t.Helper()
		resp := n.Want(http.StatusOK, "POST", "/databases/db1/queries?queryHash=1", body)
		results, _ := resp.Get(t, "Results").([]any)
		if len(results) != len(want) {
			t.Fatalf("%s: %d results, want %d: %s", body, len(results), len(want), resp.Body)
		}
		for i, id := range want {
			resp.WantField(t, id, "Results", i, "@metadata", "@id")
		}
		return resp
	}
	resp := wantIDs(`{"Query":"from 'Users'","PageSize":2147483647}`, "users/1", "users/2", "users/3")
	resp.WantField(t, 3.0, "TotalResults")
	resp.WantField(t, false, "IsStale")
	resp.WantField(t, "A", "NodeTag")
	wantIDs(`{"Query":"from Users limit $p0, $p1","QueryParameters":{"p0":1,"p1":1},"PageSize":1,"Start":1}`, "users/2")
	wantIDs(`{"Query":"from @all_docs where id() in ($p0)","QueryParameters":{"p0":["users/3","users/1"]}}`, "users/1", "users/3")
	wantIDs(`{"Query":"from Users where id() = 'USERS/2'"}`, "users/2")
	wantIDs(`{"Query":"from Users where startsWith(id(), 'users/')","Start":2,"PageSize":5}`, "users/3")
	wantIDs(`{"Query":"from Nobody"}`)
	wantError := func(status int, query, class, substring string) {
		t.Helper()
		n.Want(status, "POST", "/databases/db1/queries", query).WantError(t, class, substring)
	}
	wantError(400, `{"Query":"from Users where"}`, "InvalidQueryException", "line 1")
	wantError(400, `{"Query":"from Users where id() = $p0"}`, "InvalidQueryException", "p0")
	wantError(400, `{}`, "BadRequestException", "Query")
	n.Want(http.StatusOK, "GET", "/databases/db1/queries?query=from+Users", "").WantField(t, 3.0, "TotalResults")
	cached := n.Want(http.StatusOK, "POST", "/databases/db1/queries?queryHash=2", `{"Query":"from Users"}`)
	n.Want(http.StatusNotModified, "POST", "/databases/db1/queries?queryHash=2", `{"Query":"from Users"}`, "If-None-Match", cached.Header.Get("ETag"))
}

func TestQueries_AcceptTimeoutsThatMeanForever(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"@metadata":{"@collection":"Shops"}}`)
	const query = `{"Query":"from Shops where Size > 1","WaitForNonStaleResults":true,"WaitForNonStaleResultsTimeout":%s}`
	for _, timeout := range []string{
		`2147483647`, `9223372036854775807`, `1.7976931348623157e308`, `"10675199.02:48:05.4775807"`, `"-00:00:00.0010000"`,
	} {
		n.Want(http.StatusOK, "POST", apitest.QueriesPath, fmt.Sprintf(query, timeout)).WantField(t, false, "IsStale")
		path := apitest.QueriesPath + "?staleTimeout=" + strings.Trim(timeout, `"`)
		n.AwaitStartedOperation(n.Want(http.StatusAccepted, "DELETE", path, `{"Query":"from Shops where Size > 1"}`)).
			WantField(t, "Completed", "Status")
	}
	for _, timeout := range []string{`-5`, `"NaN"`, `"soon"`, `true`, `{}`} {
		n.Want(http.StatusBadRequest, "POST", apitest.QueriesPath, fmt.Sprintf(query, timeout))
	}
}

func TestQueries_SkipStatisticsCountsOnlyUpToPage(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	for clauses, want := range map[string]float64{
		"limit 1": 1, "limit 1, 5": 2, "limit 0": 2, "filter Size > 0 limit 5": 2, "select distinct Size limit 5": 2,
	} {
		body := `{"Query":"from Shops where City = 'ulm' ` + clauses + `","SkipStatistics":true}`
		n.Want(http.StatusOK, "POST", apitest.QueriesPath, body).WantField(t, want, "TotalResults")
		if clauses == "limit 1" {
			n.Want(http.StatusOK, "POST", "/databases/db1/streams/queries", body).WantField(t, 2.0, "TotalResults")
		}
	}
}
