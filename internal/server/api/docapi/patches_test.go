package docapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const bulkDocsPath = "/databases/db1/bulk_docs"

// A patch reports its status and the resulting document, in which untouched numbers keep their
// notation. 9007199254740993, here and in the tests below, is 2^53+1, which would be rounded if it
// were converted to a JavaScript number.
func TestPatch_ReportsStatusAndModifiedDocument(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=Users/1", `{"n":9007199254740993,"x":1.50,"@metadata":{"@collection":"Users"}}`)
	checkPatch := func(id, body, wantStatus, wantDocumentPrefix string) apitest.Response {
		t.Helper()
		resp := n.Want(http.StatusOK, "PATCH", apitest.DocsPath+"?id="+id, body)
		resp.WantField(t, wantStatus, "Status")
		if _, text, _ := strings.Cut(resp.Body, `"ModifiedDocument":`); !strings.HasPrefix(text, wantDocumentPrefix) {
			t.Errorf("%s: ModifiedDocument = %s, want the prefix %s", body, text, wantDocumentPrefix)
		}
		return resp
	}
	resp := checkPatch("users/1", `{"Patch":{"Script":"this.v = args.v","Values":{"v":{"Foo":1.0}}}}`, "Patched",
		`{"n":9007199254740993,"x":1.50,"@metadata":{"@collection":"Users","@change-vector":"A:2-`)
	resp.WantField(t, "Users", "Collection")
	resp.WantField(t, resp.Get(t, "ModifiedDocument", "@metadata", "@change-vector"), "ChangeVector")
	checkPatch("users/1", `{"Patch":{"Script":"this.v.Foo = 1"}}`, "NotModified", `{"n":9007199254740993`)
	checkPatch("users/2", `{"Patch":{"Script":"this.v = 1","Values":{}},"PatchIfMissing":null}`, "DocumentDoesNotExist", `null`)
	checkPatch("users/2", `{"Patch":{"Script":"this.v = 1"},"PatchIfMissing":{"Script":"this.v = args.a","Values":{"a":7}}}`, "Created", `{"v":7`)

	// A stale change vector fails the patch, or skips it if the client requests that.
	staleVector := `"A:1-x"`
	n.Want(http.StatusConflict, "PATCH", apitest.DocsPath+"?id=users/1", `{"Patch":{"Script":"this.v = 2"}}`, "If-Match",
		staleVector).WantError(t, "ConcurrencyException", "users/1")
	skipped := n.Want(http.StatusOK, "PATCH", apitest.DocsPath+"?id=users/1&skipPatchIfChangeVectorMismatch=true",
		`{"Patch":{"Script":"this.v = 2"}}`, "If-Match", staleVector)
	skipped.WantField(t, "Skipped", "Status")
	n.CheckStorage()
}

func TestPatch_TestModeDoesNotWrite(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	resp := n.Want(http.StatusOK, "PATCH", apitest.DocsPath+"?id=a&test=true", `{"Patch":{"Script":"output('v is', this.v); this.v++; put('b', {w: this.v})"}}`)
	resp.WantField(t, "Patched", "Status")
	resp.WantField(t, 1.0, "OriginalDocument", "v")
	resp.WantField(t, 2.0, "ModifiedDocument", "v")
	resp.WantField(t, "v is 1", "Debug", "Info", 0)
	resp.WantField(t, "put", "Debug", "Actions", 0, "Name")
	resp.WantField(t, "b", "Debug", "Actions", 0, "Arguments", 0)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, 1.0, "Results", 0, "v")
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=b", "")
}

func TestJSONPatchRoute_HasTheOptionsOfOtherPatches(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const (
		path        = "/databases/db1/json-patch?id=a"
		appendToLog = `{"Operations":[{"op":"add","path":"/Log/-","value":1}]}`
	)
	n.Want(http.StatusOK, "PATCH", path, appendToLog).WantField(t, "DocumentDoesNotExist", "Status")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"Log":[]}`)
	wantEntries := func(want int) {
		t.Helper()
		if got := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").Get(t, "Results", 0, "Log").([]any); len(got) != want {
			t.Errorf("Log = %v, want %d entries", got, want)
		}
	}

	n.Want(http.StatusOK, "PATCH", path+"&test=true", appendToLog).WantField(t, 1.0, "ModifiedDocument", "Log", 0)
	n.Want(http.StatusConflict, "PATCH", path, appendToLog, "If-Match", `"A:9-x"`)
	n.Want(http.StatusOK, "PATCH", path+"&skipPatchIfChangeVectorMismatch=true", appendToLog, "If-Match", `"A:9-x"`).WantField(t, "Skipped", "Status")
	wantEntries(0)

	for range 2 {
		n.Want(http.StatusOK, "PATCH", path, appendToLog, writeIDHeader, "w/1").WantField(t, "Patched", "Status")
	}
	wantEntries(1)
}

func TestPatch_ReportsScriptErrors(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	wantScriptError := func(script, substring string) {
		t.Helper()
		resp := n.Want(http.StatusInternalServerError, "PATCH", apitest.DocsPath+"?id=a", `{"Patch":{"Script":"`+script+`"}}`)
		resp.WantError(t, "JavaScriptException", substring)
	}
	wantScriptError(`this.x = = 1`, "script, line 1, column 10: unexpected token in expression: '='\n  this.x = = 1\n           ^")
	wantScriptError(`let a;\nthis.v = a; a.b = 1`, "script, line 2, column 14: TypeError: cannot set property 'b' of undefined\n  this.v = a; a.b = 1\n")
	wantScriptError(`throw 5`, "script: 5")
	wantScriptError(`for (;;) {}`, "over the limit on steps of 10000 steps")
	wantScriptError(`include('a')`, "include() is not available")
	wantScriptError(`incrementCounter(this, 'likes', 1.5)`, "integers")
	wantScriptError(`put('b', 5)`, "put(): the document must be an object")
	n.Want(http.StatusConflict, "PATCH", apitest.DocsPath+"?id=a", `{"Patch":{"Script":"put('b', {}, 'A:1-x')"}}`).WantError(t, "ConcurrencyException", "b")
	n.Want(http.StatusBadRequest, "PATCH", apitest.DocsPath+"?id=a", `{"Patch":{"Script":"this['@metadata'] = {'@collection': 'Users'}"}}`).
		WantError(t, "DocumentCollectionMismatchException", "Users")
	n.Want(http.StatusBadRequest, "PATCH", apitest.DocsPath+"?id=a", `{"Patch":null}`)
	n.Want(http.StatusBadRequest, "PATCH", apitest.DocsPath+"?id=a", `{"Patch":{"Script":"this.a = 1","Values":[1]}}`)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, 1.0, "Results", 0, "v")
}

// Each patch in a batch works on the result of the commands before it.
func TestBulkDocs_PatchesSeeEarlierCommands(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	resp := n.Want(http.StatusCreated, "POST", bulkDocsPath, `{"Commands":[
		{"Type":"PUT","Id":"c/1","Document":{"v":1,"@metadata":{"@collection":"C"}}},
		{"Type":"PATCH","Id":"c/1","Patch":{"Script":"this.v++\nthis.w = args.w","Values":{"w":"x"}},"ReturnDocument":true},
		{"Type":"PATCH","Id":"c/1","Patch":{"Script":"this.v++"}},
		{"Type":"PATCH","Id":"c/2","Patch":{"Script":"this.v++"},"CreateIfMissing":{"v":5}},
		{"Type":"PATCH","Id":"c/2","Patch":{"Script":"this.v++"},"CreateIfMissing":{"v":5}},
		{"Type":"PATCH","Id":"c/3","Patch":{"Script":"this.v++"}},
		{"Type":"BatchPATCH","Ids":[{"Id":"c/1"},{"Id":"c/2"},{"Id":"c/4"}],"Patch":{"Script":"this.v += 10"}}]}`)
	// Command 0 is a put, which has no PatchStatus.
	for i, want := range []string{"", "Patched", "Patched", "Created", "Patched", "DocumentDoesNotExist"} {
		if i > 0 {
			resp.WantField(t, want, "Results", i, "PatchStatus")
		}
	}
	resp.WantField(t, 2.0, "Results", 1, "ModifiedDocument", "v")
	resp.WantField(t, nil, "Results", 2, "ModifiedDocument")
	resp.WantField(t, "BatchPATCH", "Results", 6, "Type")
	got := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=c/1&id=c/2&id=c/4", "")
	got.WantField(t, 13.0, "Results", 0, "v")
	got.WantField(t, 16.0, "Results", 1, "v")
	got.WantField(t, nil, "Results", 2)

	// If one change vector does not match, no document is patched.
	cv, _ := got.Get(t, "Results", 0, "@metadata", "@change-vector").(string)
	n.Want(http.StatusConflict, "POST", bulkDocsPath, `{"Commands":[{"Type":"BatchPATCH","Patch":{"Script":"this.v = 0"},
		"Ids":[{"Id":"c/1","ChangeVector":"`+cv+`"},{"Id":"c/2","ChangeVector":"`+cv+`"}]}]}`).WantError(t, "ConcurrencyException", "c/2")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=c/1", "").WantField(t, 13.0, "Results", 0, "v")
	n.CheckStorage()
}

func TestPatch_ReadsAndWritesOtherDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"other":"b","@metadata":{"@collection":"As"}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=b", `{"v":9007199254740993}`)
	n.Want(http.StatusOK, "PUT", "/databases/db1/cmpxchg?key=k&index=0", `{"Object":{"max":3}}`)
	n.Want(http.StatusOK, "PATCH", apitest.DocsPath+"?id=a", `{"Patch":{"Script":"`+strings.Join([]string{
		`const b = load(this.other); this.b = b.v; this.none = load(null) ?? load('c')`,
		`this.made = put('c/', {w: 1}); this.again = load(this.made).w; this.second = put('c/', {w: 2}) !== this.made`,
		`this.gone = [del('b'), load('b'), del('nope')]`,
		`this.meta = [getMetadata(this)['@id'], getMetadata(this)['@collection'], typeof lastModified(this), id(b)]`,
		`this.exchange = [cmpxchg('k').max, cmpxchg('none')]`,
	}, `\n`)+`"}}`)
	resp := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "")
	if want := `"b":9007199254740993,"none":null`; !strings.Contains(resp.Body, want) {
		t.Errorf("got %s, want it to contain %s", resp.Body, want)
	}
	if want := `"again":1,"second":true,"gone":[true,null,false],"meta":["a","As","number","b"],"exchange":[3,null]`; !strings.Contains(resp.Body, want) {
		t.Errorf("got %s, want it to contain %s", resp.Body, want)
	}
	createdID, _ := resp.Get(t, "Results", 0, "made").(string)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id="+createdID, "").WantField(t, 1.0, "Results", 0, "w")
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=b", "")
	n.CheckStorage()
}

func TestJSONPatch_AppliesOperationsAtomically(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":9007199254740993,"l":[1]}`)
	resp := n.Want(http.StatusCreated, "POST", bulkDocsPath, `{"Commands":[
		{"Type":"JsonPatch","Id":"a","ReturnDocument":true,"JsonPatch":{"Operations":[{"op":"add","path":"/l/0","value":0},{"op":"copy","from":"/v","path":"/w"}]}},
		{"Type":"JsonPatch","Id":"none","JsonPatch":{"Operations":[{"op":"remove","path":"/a"}]}}]}`)
	resp.WantField(t, "Patched", "Results", 0, "PatchStatus")
	resp.WantField(t, "DocumentDoesNotExist", "Results", 1, "PatchStatus")
	if want := `"ModifiedDocument":{"v":9007199254740993,"l":[0,1],"w":9007199254740993,`; !strings.Contains(resp.Body, want) {
		t.Errorf("got %s, want it to contain %s", resp.Body, want)
	}
	wantError := func(status int, class, operations string) {
		t.Helper()
		n.Want(status, "PATCH", apitest.DocsPath+"?id=a", `{"JsonPatch":{"Operations":`+operations+`}}`).WantError(t, class, "JSON patch, operation ")
	}
	wantError(http.StatusConflict, "ConcurrencyException", `[{"op":"remove","path":"/v"},{"op":"test","path":"/l/0","value":1}]`)
	wantError(http.StatusBadRequest, "BadRequestException", `[{"op":"remove","path":"/x"}]`)
	n.Want(http.StatusOK, "PATCH", apitest.DocsPath+"?id=a", `{"JsonPatch":{"Operations":[{"op":"remove","path":"/v"}]}}`).WantField(t, "Patched", "Status")
	n.Want(http.StatusBadRequest, "PATCH", apitest.DocsPath+"?id=a", `{"JsonPatch":5}`)
}

// Scripts read and change time series, counters and attachments. A script can read a counter that
// it has just changed, but reading a time series after changing it is an error.
func TestPatch_ChangesDocumentExtensions(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	runPatch := func(status int, id, script string) apitest.Response {
		t.Helper()
		return n.Want(status, "PATCH", apitest.DocsPath+"?id="+id, `{"Patch":{"Script":"`+script+`"},"PatchIfMissing":{"Script":"`+script+`"}}`)
	}
	// A patch can create a document and its time series together, and returns the final change
	// vector.
	resp := runPatch(http.StatusOK, "a",
		`this.v = 1; const s = timeseries(this, 'HR'); s.append('2024-01-01', 60, 'watch'); s.append(new Date(Date.UTC(2024, 0, 2)), [61, 1.5])`)
	resp.WantField(t, "Created", "Status")
	resp.WantField(t, "HR", "ModifiedDocument", "@metadata", "@timeseries", 0)
	got := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "")
	got.WantField(t, resp.Get(t, "ChangeVector"), "Results", 0, "@metadata", "@change-vector")
	runPatch(http.StatusOK, "a", `const s = timeseries(this, 'hr'); this.all = s.get().map((e) => e.Value); this.one = s.get('2024-01-02')[0]; this.count = s.getStats().Count`)
	if want, got := `"all":[60,61],"one":{"Timestamp":"2024-01-02T00:00:00.0000000Z","Value":61,"Values":[61,1.5]},"count":2`, n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", ""); !strings.Contains(got.Body, want) {
		t.Errorf("got %s, want it to contain %s", got.Body, want)
	}
	runPatch(http.StatusOK, "a", `timeseries(this, 'HR').delete(null, '2024-01-01'); timeseries(this, 'INC:Visits').increment(5); timeseries('a', 'INC:Visits').increment('2024-01-01', 2)`)
	runPatch(http.StatusOK, "a", `this.left = [timeseries(this, 'HR').getStats().Count, timeseries(this, 'INC:Visits').get().map((e) => e.Value), timeseries(this, 'none').get()]`)
	if want, got := `"left":[1,[2,5],[]]`, n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", ""); !strings.Contains(got.Body, want) {
		t.Errorf("got %s, want it to contain %s", got.Body, want)
	}
	runPatch(http.StatusInternalServerError, "a", `timeseries(this, 'HR').append('soon', 1)`).WantError(t, "JavaScriptException", "not a valid date")
	runPatch(http.StatusInternalServerError, "a", `const s = timeseries(this, 'HR'); s.append('2024-01-05', 1); s.get()`).WantError(t, "JavaScriptException", "before you change it")

	runPatch(http.StatusOK, "a", `incrementCounter(this, 'likes', 5); incrementCounter(this, 'Likes'); this.likes = [counter('a', 'likes'), counter(this, 'none')]`).
		WantField(t, "likes", "ModifiedDocument", "@metadata", "@counters", 0)
	runPatch(http.StatusOK, "a", `this.likes.push(counter(this, 'likes')); deleteCounter(this, 'likes'); this.likes.push(counter(this, 'likes')); incrementCounter(this, 'likes', 2)`)
	if want, got := `"likes":[6,null,6,null]`, n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", ""); !strings.Contains(got.Body, want) {
		t.Errorf("got %s, want it to contain %s", got.Body, want)
	}
	runPatch(http.StatusOK, "a", `this.likes = counter(this, 'likes')`).WantField(t, 2.0, "ModifiedDocument", "likes")

	n.Want(http.StatusCreated, "PUT", "/databases/db1/attachments?id=a&name=photo.png", "bytes")
	runPatch(http.StatusOK, "b", `attachments(this, 'copy.png').copyFrom('a', 'photo.png'); attachments('a', 'photo.png').delete()`).
		WantField(t, "copy.png", "ModifiedDocument", "@metadata", "@attachments", 0, "Name")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, nil, "Results", 0, "@metadata", "@attachments")
	n.CheckStorage()
}

// The script moves a document in the way that RavenDB's documentation describes: it deletes the
// document, and puts it again.
func TestPatch_MovesADocumentToAnotherCollection(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, id := range []string{"a", "b"} {
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, `{"v":1,"@metadata":{"@collection":"Old","own":2}}`)
	}
	const move = `del(id(this)); this['@metadata']['@collection'] = 'New'; this.v++; put(id(this), this);`
	for _, testParam := range []string{"&test=true", ""} {
		resp := n.Want(http.StatusOK, "PATCH", apitest.DocsPath+"?id=a"+testParam, `{"Patch":{"Script":"`+move+`"}}`)
		resp.WantField(t, "Patched", "Status")
	}
	n.AwaitStartedOperation(n.Want(http.StatusAccepted, "PATCH", "/databases/db1/queries",
		`{"Query":{"Query":"from Old as c update { del(id(c)); c['@metadata']['@collection'] = 'New'; c.v++; put(id(c), c); }"}}`)).WantField(t, "Completed", "Status")
	for _, id := range []string{"a", "b"} {
		resp := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id="+id, "")
		resp.WantField(t, "New", "Results", 0, "@metadata", "@collection")
		resp.WantField(t, 2.0, "Results", 0, "@metadata", "own")
		resp.WantField(t, 2.0, "Results", 0, "v")
	}
	n.Want(http.StatusOK, "GET", "/databases/db1/collections/stats", "").WantField(t, 2.0, "Collections", "New")
	n.Want(http.StatusBadRequest, "PATCH", apitest.DocsPath+"?id=a", `{"Patch":{"Script":"this['@metadata']['@collection'] = 'Old'"}}`).
		WantError(t, "DocumentCollectionMismatchException", "New")
	n.CheckStorage()
}

func TestPatch_EmptyChangeVectorRejectsTheScriptsOwnDocument(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusConflict, "PATCH", apitest.DocsPath+"?id=a", `{"Patch":{"Script":"put('b', {}, ''); put('b', {}, '')"}}`)
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=b", "")
}

func TestPatch_ScriptsHaveTheFunctionsThatClientsUse(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"N":1.5,"Lines":[{"Product":"a"}]}`)
	for _, condition := range []string{
		`id(load('a')) == 'a' && loadPath(this, 'Lines[].Product')[0].N == 1.5`,
		`getMetadata(this)['@id'] == 'a' && lastModified(this) > 0`,
		`(x => (del(x), x.length > 2))(put('b/', {}))`,
		`incrementCounter('a', 'c', 2), counter(this, 'c') == 2 && Object.values(counterRaw(this, 'c'))[0] == 2`,
		`incrementCounter('a', 'c'), Object.values(counterRaw('a', 'c')).join() == '3'`,
		`deleteCounter(this, 'c'), counter('a', 'c') == null && counterRaw('a', 'c') == null`,
		`timeseries(this, 's').append(new Date(1000), [1], 't'), true`,
		`timeseries(this, 's').get().length == 1`,
		`timeseries(this, 's').delete(new Date(0), new Date(2000)), true`,
		`timeseries(this, 's').get().length == 0`,
		`timeseries(this, 'INC:s').increment(new Date(1000), [1]), true`,
		`timeseries(this, 'INC:s').get().length == 1`,
		`cmpxchg('absent') == null`,
		`startsWith('ab', 'a') && endsWith('ab', 'b') && regex('ab', '^a') && '{0}!'.format('a').padStart(3) == ' a!'`,
		`Object.map({a: 1}, (v, k) => k + v)[0] == 'a1' && Raven_Min(1, 2) == 1 && Raven_Max(1, 2) == 2`,
		`scalarToRawString(this, x => x.N) == '1.5' && convertJsTimeToTimeSpanString(1000).startsWith('00:00:01')`,
		`spatial.distance(0, 0, 0, 1) > 100 && new Set([1, 1]).size == 1`,
	} {
		body := `{"Patch":{"Script":"console.log((` + condition + `))"},"PatchIfMissing":null}`
		resp := n.Want(http.StatusOK, "PATCH", apitest.DocsPath+"?id=a&debug=true", body, officialClient...)
		if got := resp.Get(t, "Debug", "Output", 0); got != "true" {
			t.Errorf("%s = %v, want true", condition, got)
		}
	}
}
