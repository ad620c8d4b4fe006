package api_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

const queries = "/databases/db1/queries"

// shops stores a few documents to ask for.
func shops(t *testing.T) *node {
	t.Helper()
	n := startNode(t)
	for id, text := range map[string]string{
		"shops/1":  `{"City":"Ulm","Size":7,"Owner":"people/1","Tags":["a","b"],"@metadata":{"@collection":"Shops"}}`,
		"shops/2":  `{"City":"Bonn","Size":30,"Owner":"people/1","Tags":[],"@metadata":{"@collection":"Shops"}}`,
		"shops/3":  `{"City":"ulm","Size":12,"Tags":["b"],"@metadata":{"@collection":"Shops"}}`,
		"people/1": `{"Name":"Ada","@metadata":{"@collection":"People"}}`,
	} {
		n.want(http.StatusCreated, "PUT", docs+"?id="+id, text)
	}
	return n
}

func TestQueries_MakeTheirIndexes(t *testing.T) {
	n := shops(t)
	a := n.want(http.StatusOK, "POST", queries, `{"Query":"from Shops where City = $c order by Size as long include Owner","QueryParameters":{"c":"ULM"}}`)
	a.wantMember(t, "shops/1", "Results", 0, "@metadata", "@id")
	a.wantMember(t, "shops/3", "Results", 1, "@metadata", "@id")
	a.wantMember(t, 2.0, "TotalResults")
	a.wantMember(t, "Ada", "Includes", "people/1", "Name")
	a.wantMember(t, "Auto/Shops/ByCityAndSize", "IndexName")
	a.wantMember(t, false, "IsStale")
	// one that has less to look at is answered by the same index
	b := n.want(http.StatusOK, "POST", queries, `{"Query":"from shops where Size > 10"}`)
	b.wantMember(t, 2.0, "TotalResults")
	b.wantMember(t, "Auto/Shops/ByCityAndSize", "IndexName")
	// one that has more widens it
	n.want(http.StatusOK, "POST", queries, `{"Query":"from Shops where Tags = 'b' and Size > 10"}`).wantMember(t, "Auto/Shops/ByCityAndSizeAndTags", "IndexName")
	n.want(http.StatusOK, "GET", "/databases/db1/admin/record", "").wantMember(t, "Auto/Shops/ByCityAndSize", "AutoIndexes", "Auto/Shops/ByCityAndSize", "Name")

	// nothing has changed, then something has
	const again = `{"Query":"from Shops where Size > 10","WaitForNonStaleResults":true,"WaitForNonStaleResultsTimeout":"00:00:15"}`
	etag := n.want(http.StatusOK, "POST", queries, again).header.Get("ETag")
	n.want(http.StatusNotModified, "POST", queries, again, "If-None-Match", etag)
	n.want(http.StatusCreated, "PUT", docs+"?id=shops/4", `{"Size":40,"@metadata":{"@collection":"Shops"}}`)
	c := n.want(http.StatusOK, "POST", queries, again, "If-None-Match", etag)
	c.wantMember(t, 3.0, "TotalResults")
	c.wantMember(t, false, "IsStale")
}

// An index that a query has made answers the same when it is asked by its name.
func TestQueries_NameTheIndexThatWasMade(t *testing.T) {
	n := shops(t)
	for where, want := range map[string]float64{
		"City = 'ULM'": 2, "exact(City = 'Ulm')": 1, "search(City, 'bonn')": 1, "exact(City in ('ulm', 'Bonn')) order by Size as long": 2,
	} {
		a := n.want(http.StatusOK, "POST", queries, `{"Query":"from Shops where `+where+`"}`)
		a.wantMember(t, want, "TotalResults")
		name, _ := a.get(t, "IndexName").(string)
		n.want(http.StatusOK, "POST", queries, `{"Query":"from index '`+name+`' where `+where+`"}`).wantMember(t, want, "TotalResults")
	}
	n.want(http.StatusOK, "POST", queries, `{"Query":"from Shops group by City where exact(City = 'ulm') select key(), count()"}`)
	grouped := `{"Query":"from index 'Auto/Shops/ByCountReducedByCity' where City = 'ulm'"}`
	n.want(http.StatusOK, "POST", queries, grouped).wantMember(t, 2.0, "TotalResults")
}

func TestQueries_ExplainWithoutMakingAnIndex(t *testing.T) {
	n := shops(t)
	const explain = queries + "?debug=explain"
	none := func(query, answers string) {
		t.Helper()
		if got := n.want(http.StatusOK, "POST", explain, `{"Query":"`+query+`"}`).body; got != `{"Results":[],"IndexName":`+answers+`}` {
			t.Errorf("got %s", got)
		}
	}
	none("from Shops where City = 'x'", `null`)
	n.want(http.StatusOK, "POST", queries, `{"Query":"from Shops where City = 'x'"}`)
	a := n.want(http.StatusOK, "POST", explain, `{"Query":"from Shops where City = 'x' and Size = 1"}`)
	a.wantMember(t, "Auto/Shops/ByCity", "Results", 0, "Index")
	a.wantMember(t, "it does not index Size", "Results", 0, "Reason")
	a.wantMember(t, nil, "IndexName")
	n.want(http.StatusOK, "POST", explain, `{"Query":"from Shops where City = 'y'"}`).wantMember(t, "Auto/Shops/ByCity", "IndexName")
	f := func(query, answers, reason string) {
		t.Helper()
		a := n.want(http.StatusOK, "POST", explain, `{"Query":"`+query+`"}`)
		a.wantMember(t, answers, "IndexName")
		a.wantMember(t, answers, "Results", 0, "Index")
		a.wantMember(t, reason, "Results", 0, "Reason")
	}
	f("from Shops", "collection/Shops", "the query needs no index: it reads the documents themselves")
	f("from @all_docs", "AllDocs", "the query needs no index: it reads the documents themselves")
	f("from index 'Auto/Shops/ByCity'", "Auto/Shops/ByCity", "the query names it")
	f("from Others where City = 'x'", "collection/Others", "the query needs no index: there are no documents")
	n.want(http.StatusOK, "POST", explain, `{"Query":"from Shops where City = 'y' and Absent = 1"}`).wantMember(t, "Auto/Shops/ByCity", "IndexName")
	none("from People where Name = 'x'", `null`) // indexes of other collections were never a choice

	entries := n.want(http.StatusOK, "POST", queries+"?debug=entries", `{"Query":"from Shops where City = 'Ulm' and Tags = 'a'"}`)
	entries.wantMember(t, "ulm", "Results", 0, "City")
	entries.wantMember(t, "b", "Results", 0, "Tags", 1)
	n.want(http.StatusBadRequest, "POST", queries+"?debug=entries", `{"Query":"from Shops"}`)
	// filter looks at the documents, whatever is shown of them
	n.want(http.StatusOK, "POST", queries+"?debug=entries", `{"Query":"from Shops as s where City = 'Ulm' load s.Owner as o filter o.Name = 'ada'"}`).wantMember(t, 1.0, "TotalResults")
}

// Documents without a place came first, as if they were where the distance is measured from.
func TestQueries_NearestFirst(t *testing.T) {
	n := shops(t)
	n.want(http.StatusCreated, "PUT", docs+"?id=shops/4", `{"Lat":48.4,"Lng":10,"@metadata":{"@collection":"Shops"}}`)
	a := n.want(http.StatusOK, "POST", queries, `{"Query":"from Shops order by spatial.distance(spatial.point(Lat, Lng), spatial.point(48.4, 10))"}`)
	a.wantMember(t, "shops/4", "Results", 0, "@metadata", "@id")
	a.wantMember(t, 0.0, "Results", 0, "@metadata", "@spatial", "Distance")
	for i := 1; i < 4; i++ {
		if meta, _ := a.get(t, "Results", i, "@metadata").(map[string]any); meta["@spatial"] != nil {
			t.Errorf("%v has no place, and one in the answer: %v", meta["@id"], meta["@spatial"])
		}
	}
}

func TestQueries_WhatIndexesCannotAnswer(t *testing.T) {
	n := shops(t)
	f := func(status int, query, class, part string) {
		t.Helper()
		n.want(status, "POST", queries, `{"Query":"`+query+`"}`).wantError(t, class, part)
		n.want(status, "POST", "/databases/db1/streams/queries", `{"Query":"`+query+`"}`).wantError(t, class, part)
	}
	f(http.StatusNotFound, "from index 'Shops/ByCity'", "IndexDoesNotExistException", "Shops/ByCity")
	f(http.StatusBadRequest, "from Shops where City = Owner", "InvalidQueryException", "line 1, column 25")
	f(http.StatusBadRequest, "from Shops select City as c, Owner as c", "InvalidQueryException", "line 1, column 30")
	f(http.StatusBadRequest, `from Shops where moreLikeThis(id() = 'shops/1', '{\"Fields\":[\"City\"],\"StopWordsDocumentId\":\"none\"}')`, "InvalidQueryException",
		`line 1, column 18: the stop words document "none" does not exist`)
	f(http.StatusInternalServerError, "from Shops order by custom(City, 'Mine')", "SorterDoesNotExistException", "Mine")
	lazy := n.want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[
		{"Url":"/databases/db1/queries","Query":"?queryHash=1","Method":"POST","Content":{"Query":"from index Nope"}},
		{"Url":"/databases/db1/queries","Query":"?queryHash=2","Method":"POST","Content":{"Query":"from Shops where Size = 7"}},
		{"Url":"/queries","Method":"POST","Content":{"Query":"from Shops where Size = 7"}}]}`)
	lazy.wantMember(t, "shops/1", "Results", 2, "Result", "Results", 0, "@metadata", "@id")
	lazy.wantMember(t, 404.0, "Results", 0, "StatusCode")
	lazy.wantMember(t, nil, "Results", 0, "Result")
	lazy.wantMember(t, "shops/1", "Results", 1, "Result", "Results", 0, "@metadata", "@id")
}

// What an index has not seen yet does not decide what is found; but each document is given as it is now, and the answer says that it may lack some.
func TestQueries_OfAStaleIndex(t *testing.T) {
	n := shops(t)
	const small = `{"Query":"from Shops where Size < 20"}`
	n.want(http.StatusOK, "POST", queries, small).wantMember(t, 2.0, "TotalResults")
	n.want(http.StatusNoContent, "POST", "/databases/db1/admin/indexes/stop", "")
	n.want(http.StatusCreated, "PUT", docs+"?id=shops/1", `{"City":"Ulm","Size":70,"@metadata":{"@collection":"Shops"}}`)
	n.want(http.StatusCreated, "PUT", docs+"?id=shops/4", `{"City":"Ulm","Size":4,"@metadata":{"@collection":"Shops"}}`)
	n.want(http.StatusNoContent, "DELETE", docs+"?id=shops/3", "")
	a := n.want(http.StatusOK, "POST", queries, small)
	a.wantMember(t, true, "IsStale")
	a.wantMember(t, 70.0, "Results", 0, "Size")
	if list, _ := a.get(t, "Results").([]any); len(list) != 1 {
		t.Errorf("got %v, want shops/1 alone: shops/3 is gone, shops/4 is not indexed", list)
	}
}

// What an index answers on a leased snapshot is that of then, alone and in a bundle, whatever was written since.
func TestQueries_OfASnapshot(t *testing.T) {
	n := shops(t)
	token, _ := n.want(http.StatusCreated, "POST", "/databases/db1/snapshots", "").get(t, "Token").(string)
	f := func(query string, want ...string) {
		t.Helper()
		a := n.want(http.StatusOK, "POST", queries, `{"Query":"`+query+`"}`, "Rookery-Snapshot", token)
		a.wantMember(t, float64(len(want)), "TotalResults")
		a.wantMember(t, false, "IsStale")
		bundled := n.want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[{"Url":"/databases/db1/queries","Method":"POST","Content":{"Query":"`+query+`"}}]}`, "Rookery-Snapshot", token)
		for i, id := range want {
			a.wantMember(t, id, "Results", i, "@metadata", "@id")
			bundled.wantMember(t, id, "Results", 0, "Result", "Results", i, "@metadata", "@id")
		}
	}
	f("from Shops where Size = 7", "shops/1")
	n.want(http.StatusCreated, "PUT", "/databases/db1/docs?id=others/1", `{"@metadata":{"@collection":"Others"}}`)
	f("from Shops where Size = 7", "shops/1")
	n.want(http.StatusCreated, "PUT", "/databases/db1/docs?id=shops/1", `{"Size":8,"@metadata":{"@collection":"Shops"}}`)
	n.want(http.StatusCreated, "PUT", "/databases/db1/docs?id=shops/7", `{"Size":7,"@metadata":{"@collection":"Shops"}}`)
	f("from Shops where Size = 7", "shops/1")
	f("from Shops where Size = 8")
}

// TestQueries_EtagStaysWhenNothingWasWritten: also when the index commits something else than rows, such as how far it is, or that its errors are forgotten.
func TestQueries_EtagStaysWhenNothingWasWritten(t *testing.T) {
	n := startNode(t)
	n.want(http.StatusCreated, "PUT", "/databases/db1/indexes", `{"Indexes":[{"Name":"I","Maps":["map('Shops', s => { if (s.Size > 19) throw 'large'; return {Size: s.Size}; })"]}]}`)
	put := func(size int) {
		n.want(http.StatusCreated, "PUT", fmt.Sprintf("%s?id=s%d", docs, size), fmt.Sprintf(`{"Size":%d,"@metadata":{"@collection":"Shops"}}`, size))
	}
	for size := range 21 {
		put(size)
	}
	settle(n, "I")
	ask := func(status int, etag string) string {
		t.Helper()
		return n.want(status, "POST", queries, `{"Query":"from index 'I' where Size > 1"}`, "If-None-Match", etag).header.Get("ETag")
	}
	first := ask(http.StatusOK, "")
	n.want(http.StatusNoContent, "DELETE", "/databases/db1/indexes/errors?name=I", "")
	ask(http.StatusNotModified, first)
	put(5)
	settle(n, "I")
	ask(http.StatusNotModified, ask(http.StatusOK, first))
}

// ended waits for the operation that an answer tells of, and returns its last state.
func (n *node) ended(begun answer) answer {
	n.t.Helper()
	id, _ := begun.get(n.t, "OperationId").(float64)
	for {
		a := n.want(http.StatusOK, "GET", fmt.Sprintf("/databases/db1/operations/state?id=%.0f", id), "")
		if a.get(n.t, "Status") != "InProgress" {
			return a
		}
	}
}

func TestPatchByQuery(t *testing.T) {
	n := shops(t)
	a := n.ended(n.want(http.StatusAccepted, "PATCH", queries+"?details=true&staleTimeout=&maxOpsPerSec=", `{"Query":{"Query":
		"declare function up(n) { return n + $by; } from Shops as s where City = $c load s.Owner as o update { s.Size = up(s.Size); this.Owned = o ? o.Name : null; }",
		"QueryParameters":{"c":"ulm","by":10}}}`))
	a.wantMember(t, "Completed", "Status")
	a.wantMember(t, 2.0, "Result", "Total")
	a.wantMember(t, "Patched", "Result", "Details", 1, "Status")
	n.want(http.StatusOK, "GET", docs+"?id=shops/1", "").wantMember(t, 17.0, "Results", 0, "Size")
	n.want(http.StatusOK, "GET", docs+"?id=shops/1", "").wantMember(t, "Ada", "Results", 0, "Owned")
	n.want(http.StatusOK, "GET", docs+"?id=shops/3", "").wantMember(t, nil, "Results", 0, "Owned")
	n.want(http.StatusOK, "GET", docs+"?id=shops/2", "").wantMember(t, 30.0, "Results", 0, "Size")

	n.ended(n.want(http.StatusAccepted, "PATCH", queries, `{"Query":{"Query":"from Shops where City = 'Bonn' load $who as o, $all as p[] update { this.Owned = o.Name + p.length; }",
		"QueryParameters":{"who":"people/1","all":["people/1","shops/1"]}}}`)).wantMember(t, "Completed", "Status")
	n.want(http.StatusOK, "GET", docs+"?id=shops/2", "").wantMember(t, "Ada2", "Results", 0, "Owned")

	// whole collections, and pages of them
	b := n.ended(n.want(http.StatusAccepted, "PATCH", queries, `{"Query":{"Query":"from Shops order by id() limit 1 update { put('copies/', this); }"}}`))
	b.wantMember(t, 1.0, "Result", "Total")

	// a script that takes long is stopped, unless the request says otherwise
	const long = `{"Query":{"Query":"from Shops update { for (let i = 0; i < 20000; i++); }"}}`
	n.ended(n.want(http.StatusAccepted, "PATCH", queries, long)).wantMember(t, "Faulted", "Status")
	n.ended(n.want(http.StatusAccepted, "PATCH", queries+"?ignoreMaxStepsForScript=true", long)).wantMember(t, "Completed", "Status")

	// what a script throws is told with its place in the query
	c := n.ended(n.want(http.StatusAccepted, "PATCH", queries, `{"Query":{"Query":"from Shops update { throw 5; }"}}`))
	c.wantMember(t, "Faulted", "Status")
	c.wantMember(t, "Raven.Client.Exceptions.Documents.Patching.JavaScriptException", "Result", "Type")
	n.want(http.StatusBadRequest, "PATCH", queries, `{"Query":{"Query":"from Shops"}}`).wantError(t, "InvalidQueryException", "update")
}

// A document that changes between the search and its turn is changed all the same. Its script sees it as it is then, so nothing is lost.
func TestPatchByQuery_OfWhatMatchesNoMore(t *testing.T) {
	n := shops(t)
	n.ended(n.want(http.StatusAccepted, "PATCH", queries, `{"Query":{"Query":
		"from Shops where City = 'Ulm' update { this.Seen = this.City; const next = id(this) == 'shops/1' ? 'shops/3' : 'shops/1', other = load(next); other.City = 'Bonn'; put(next, other); }"}}`)).
		wantMember(t, 2.0, "Result", "Total")
	seen := map[any]int{}
	for _, id := range []string{"shops/1", "shops/3"} {
		seen[n.want(http.StatusOK, "GET", docs+"?id="+id, "").get(t, "Results", 0, "Seen")]++
	}
	if len(seen) != 2 || seen["Bonn"] != 1 {
		t.Errorf("the scripts have seen %v, want the first its city, and the second what the first has made of it", seen)
	}
}

func TestPatchByQuery_IsTestedWithoutWriting(t *testing.T) {
	n := shops(t)
	const test = queries + "/test"
	f := func(text, parameters string, total float64, id any) answer {
		t.Helper()
		a := n.want(http.StatusOK, "PATCH", text, `{"Query":{"Query":"from Shops as s where s.Size < $most order by s.Size as long load s.Owner as o update { output(o?.Name); put('x/1', {}); s.Size += $most }",`+
			`"QueryParameters":`+parameters+`,"WaitForNonStaleResults":true}}`)
		a.wantMember(t, total, "TotalResults")
		a.wantMember(t, id, "Id")
		a.wantMember(t, false, "IsStale")
		return a
	}
	a := f(test, `{"most":20}`, 2, "shops/1")
	a.wantMember(t, 7.0, "Patched", "OriginalDocument", "Size")
	a.wantMember(t, 27.0, "Patched", "ModifiedDocument", "Size")
	a.wantMember(t, "Ada", "Patched", "Debug", "Info", 0)
	a.wantMember(t, "put", "Patched", "Debug", "Actions", 0, "Name")
	f(test+"?id=SHOPS/2", `{"most":20}`, 2, "shops/2").wantMember(t, 50.0, "Patched", "ModifiedDocument", "Size")
	f(test+"?id=shops/9", `{"most":20}`, 2, "shops/9").wantMember(t, "DocumentDoesNotExist", "Patched", "Status")
	f(test, `{"most":0}`, 0, nil).wantMember(t, nil, "Patched")
	n.want(http.StatusOK, "GET", docs+"?id=shops/1", "").wantMember(t, 7.0, "Results", 0, "Size")
	n.want(http.StatusNotFound, "GET", docs+"?id=x/1", "")

	// as many as the operation would change, not as many as match
	n.want(http.StatusOK, "PATCH", test, `{"Query":{"Query":"from Shops limit 2, 5 update { this.a = 1 }"}}`).wantMember(t, 1.0, "TotalResults")
	n.want(http.StatusInternalServerError, "PATCH", test, `{"Query":{"Query":"from Shops\nupdate { throw 5; }"}}`).wantError(t, "JavaScriptException", "5")
	n.want(http.StatusBadRequest, "PATCH", test, `{"Query":{"Query":"from Shops group by City update { this.a = 1 }"}}`).wantError(t, "BadRequestException", "map-reduce index")
}

// TestPatchByQuery_BoundsItsTransactions changes documents that are too large to be written together.
func TestPatchByQuery_BoundsItsTransactions(t *testing.T) {
	n := startNode(t)
	for i := range 4 {
		n.want(http.StatusCreated, "PUT", fmt.Sprint(docs, "?id=large/", i), `{"n":1,"text":"`+strings.Repeat("x", 1<<20)+`"}`)
	}
	commands := func() float64 {
		count, _ := n.want(http.StatusOK, "GET", "/databases/db1/debug/perf-metrics", "").get(t, "Batches", "Commands").(float64)
		return count
	}
	before := commands()
	n.ended(n.want(http.StatusAccepted, "PATCH", queries, `{"Query":{"Query":"from @all_docs update { this.n += 1 }"}}`)).wantMember(t, 4.0, "Result", "Total")
	if got := commands() - before; got != 2 {
		t.Errorf("4 documents of 1 MiB were written by %v commands, want 2", got)
	}
	n.want(http.StatusOK, "GET", docs+"?id=large/3", "").wantMember(t, 2.0, "Results", 0, "n")
}

// Clients take another status for a node that is down, and go to the next one.
func TestChangesByQuery_FailAsClientsExpect(t *testing.T) {
	for _, x := range []struct {
		err    error
		status int
		class  string
	}{
		{&executor.OthersFoundError{}, http.StatusTooManyRequests, "RavenException"},
		{&executor.TooManyFoundError{}, http.StatusRequestEntityTooLarge, "BadRequestException"},
		{&executor.GroupsError{}, http.StatusBadRequest, "BadRequestException"},
	} {
		if status, class := api.AnswerTo(x.err); status != x.status || class != "Raven.Client.Exceptions."+x.class {
			t.Errorf("%T is answered by %d %s", x.err, status, class)
		}
	}
	n := shops(t)
	n.want(http.StatusOK, "POST", queries, `{"Query":"from Shops where City = 'Ulm'"}`)
	n.want(http.StatusNoContent, "POST", "/databases/db1/admin/indexes/stop", "")
	n.want(http.StatusCreated, "PUT", docs+"?id=shops/4", `{"City":"Ulm","@metadata":{"@collection":"Shops"}}`)
	a := n.ended(n.want(http.StatusAccepted, "DELETE", queries+"?staleTimeout=1", `{"Query":"from Shops where City = 'Ulm'"}`))
	a.wantMember(t, "Raven.Client.Exceptions.RavenTimeoutException", "Result", "Type")
	a.wantMember(t, `index "Auto/Shops/ByCity" is still stale after 1ms: raise staleTimeout, or set allowStale=true to use the stale results`, "Result", "Message")
}

func TestDeleteByQuery(t *testing.T) {
	n := shops(t)
	a := n.ended(n.want(http.StatusAccepted, "DELETE", queries+"?allowStale=&details=", `{"Query":"from Shops where Size < 20"}`))
	a.wantMember(t, "Completed", "Status")
	a.wantMember(t, 2.0, "Result", "Total")
	n.want(http.StatusOK, "POST", queries, `{"Query":"from @all_docs"}`).wantMember(t, 2.0, "TotalResults")
	// slow enough to be stopped, and the rest stays
	b := n.want(http.StatusAccepted, "DELETE", queries+"?maxOpsPerSec=1&allowStale=true", `{"Query":"from @all_docs"}`)
	id, _ := b.get(t, "OperationId").(float64)
	n.want(http.StatusNoContent, "POST", fmt.Sprintf("/databases/db1/operations/kill?id=%.0f", id), "")
	n.ended(b).wantMember(t, "Canceled", "Status")
	f := n.ended(n.want(http.StatusAccepted, "DELETE", queries, `{"Query":"from index Nope"}`))
	f.wantMember(t, "Raven.Client.Exceptions.Documents.Indexes.IndexDoesNotExistException", "Result", "Type")
}
