package taskapi_test

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/storage"
)

// describeDatabase returns the entire content of a database, one line per item. It omits etags and
// change vectors, which differ in a copy. It also fails the test if the store's consistency check
// finds a problem.
//
// The first word of a line names its item. A "version" is one version of a document in conflict, an
// "entry" belongs to a time series, "deleted" is the last revision of a deleted document, and a
// "value" is a compare-exchange value.
func describeDatabase(n *apitest.Node, name string) []string {
	n.T.Helper()
	db, err := n.Server.Database(n.T.Context(), name)
	if err != nil {
		n.T.Fatal(err)
	}
	var lines []string
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	store := db.Store()
	err = db.View(func(tx *storage.ReadTx) error {
		for problem := range store.Check(tx) {
			n.T.Errorf("check of %s: %v", name, problem)
		}
		for versions, err := range store.DocumentsInConflict(tx, "") {
			for i := range versions {
				versions[i].ChangeVector = ""
				add("version %s %v", versions[i].AppendJSON(nil), err)
			}
		}
		for d, err := range store.ByID(tx, "") {
			if err != nil {
				return err
			}
			vector := d.ChangeVector
			d.ChangeVector = ""
			add("document %s", d.AppendJSON(nil))
			list, err := attachment.ParseList(d.Extensions.Attachments)
			if err != nil {
				return err
			}
			for _, a := range list {
				content, err := db.OpenContent(a.Hash)
				if err != nil {
					return err
				}
				text, err := io.ReadAll(content)
				content.Close()
				if err != nil {
					return err
				}
				add("attachment %s: %d bytes, %.20q", a.Name, len(text), text)
			}
			for c, err := range store.Counters(tx, d.ID) {
				add("counter %s %s %d %v", d.ID, c.Name, c.Total, err)
			}
			for r, err := range store.SeriesRecords(tx, d.ID) {
				add("series %s %s %d %v", d.ID, r.Name, r.Entries, err)
				view, _, _, _ := store.Series(tx, d.ID, r.Name)
				for e, err := range view.Range(timeseries.InstantMin, timeseries.InstantMax) {
					add("entry %s %q %v %v", e.At, e.Tag, e.Values, err)
				}
			}
			for r, err := range store.Revisions().List(tx, d.ID) {
				current := r.ChangeVector == vector
				r.ChangeVector = ""
				add("revision %s current=%v %v", r.AppendJSON(nil), current, err)
			}
		}
		for r, err := range store.Revisions().Bin(tx, 1<<60) {
			r.ChangeVector = ""
			add("deleted %s %v", r.AppendJSON(nil), err)
		}
		return nil
	})
	if err != nil {
		n.T.Fatal(err)
	}
	if err := n.Server.Cluster().ViewValues(name, func(v *values.View) error {
		for i, err := range v.Identities() {
			add("identity %s %d %v", i.Name, i.Last, err)
		}
		for x, err := range v.List("") {
			add("value %s %s %v", x.Key, x.Value, err)
		}
		return nil
	}); err != nil {
		n.T.Fatal(err)
	}
	record, _ := n.Server.Cluster().State().Database(name)
	for _, property := range []string{"Revisions", "Expiration", "TimeSeries", "DocumentsCompression", "Refresh", "Indexes", "Analyzers", "Sorters"} {
		add("record %s %s", property, record.Field(property))
	}
	if record.Client != nil {
		add("client separator %c", record.Client.Separator())
	}
	return lines
}

// fillDatabase adds items of every type to db1.
func fillDatabase(n *apitest.Node) {
	n.T.Helper()
	const db = "/databases/db1"
	put := func(id, text string) { n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, text) }
	put("plain/1", `{"n":1.50,"text":"ä\ud800\n","@metadata":{"own":[1,{}]}}`)
	put("users/1", `{"Name":"Ada","@metadata":{"@collection":"Users","@expires":"2999-01-01T00:00:00Z"}}`)
	n.Want(http.StatusOK, "POST", db+"/admin/revisions/config", `{"Default":null,"Collections":{"Users":{"Disabled":false,"MinimumRevisionsToKeep":9}}}`)
	n.Want(http.StatusOK, "POST", db+"/admin/documents-compression/config", `{"Collections":["Orders"],"CompressRevisions":true}`)
	n.Want(http.StatusNoContent, "PUT", db+"/admin/configuration/client", `{"IdentityPartsSeparator":"-","Disabled":false}`)
	put("users/4", `{"Name":"Kim","@metadata":{"@collection":"Users"}}`)
	put("users/2", `{"Name":"Eve","@metadata":{"@collection":"Users"}}`)
	put("users/2", `{"Name":"Joy","@metadata":{"@collection":"Users"}}`)
	put("users/3", `{"Name":"Bob","@metadata":{"@collection":"Users"}}`)
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=users/3", "")
	for _, id := range []string{"users/1", "users/2"} {
		n.Want(http.StatusCreated, "PUT", db+"/attachments?id="+id+"&name=same.txt&contentType=text/plain", "hello")
	}
	n.Want(http.StatusCreated, "PUT", db+"/attachments?id=users/2&name=long.bin", strings.Repeat("0123456789abcdef", 150_000))
	n.Want(http.StatusCreated, "PUT", db+"/attachments?id=users/2&name=old.txt", "of revisions only")
	n.Want(http.StatusNoContent, "DELETE", db+"/attachments?id=users/2&name=old.txt", "")
	n.Want(http.StatusCreated, "PUT", db+"/attachments?id=plain/1&name=empty", "")
	n.Want(http.StatusCreated, "PUT", db+"/attachments?id=users/4&name=only.txt", "of a document in conflict")
	n.Want(http.StatusOK, "POST", apitest.CountersPath, apitest.CounterOps("users/4", `{"Type":"Increment","CounterName":"Likes","Delta":3}`))
	n.Want(http.StatusOK, "POST", apitest.CountersPath,
		apitest.CounterOps("users/2", `{"Type":"Increment","CounterName":"Likes","Delta":3},{"Type":"Put","CounterName":"b","Delta":-9223372036854775808}`))
	n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=users/2", `{"Name":"HR","Appends":[
		{"Timestamp":"2024-01-01T00:02:00.0000000Z","Values":[3,null]},{"Timestamp":"2024-01-01T00:00:00.0000000Z","Values":[1.1,-0.0],"Tag":"watches/1"}]}`)
	n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=plain/1",
		`{"Name":"INC:Views","Increments":[{"Timestamp":"2024-01-01T00:02:00.0000000Z","Values":[3]}]}`)
	n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=users/4",
		`{"Name":"HR","Appends":[{"Timestamp":"2024-01-01T00:02:00.0000000Z","Values":[3]}]}`)
	n.AddConflictVersion(n.T, "users/4", `{"Name":"Lee","@metadata":{"@collection":"Users"}}`)
	put("users/5", `{"Name":"Max","@metadata":{"@collection":"Users"}}`)
	n.AddConflictVersion(n.T, "users/5", "")
	n.Want(http.StatusOK, "POST", db+"/identity/seed?name=users&value=7", "")
	n.Want(http.StatusOK, "PUT", db+"/cmpxchg?key=emails/ada&index=0", `{"Object":{"id":"users/1"},"@metadata":{"own":1}}`)
	n.Want(http.StatusOK, "PUT", db+"/cmpxchg?key=n&index=0", `{"Object":null}`)
	n.Want(http.StatusCreated, "PUT", db+"/admin/analyzers",
		`{"Analyzers":[{"Name":"Spaces","Code":"{\"Tokenizer\":\"Whitespace\"}"},{"Name":"unused","Code":"{\"Tokenizer\":\"Keyword\"}"}]}`)
	n.Want(http.StatusCreated, "PUT", db+"/admin/sorters", apitest.SizesSorter)
	n.Want(http.StatusCreated, "PUT", db+"/admin/indexes", `{"Indexes":[
		{"Name":"Users/ByName","Maps":["from u in docs.Users select new { u.Name }"],"Fields":{"Name":{"Indexing":"Search","Analyzer":"Spaces"}},"Priority":"High"},
		{"Name":"Users/Count","Maps":["map('Users', u => ({ Name: u.Name, Count: 1 }))"],"Reduce":"groupBy(x => x.Name).aggregate(g => ({ Name: g.key, Count: g.values.length }))"}]}`)
}

func createDatabase(n *apitest.Node, name string) {
	n.T.Helper()
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name="+name+"&replicationFactor=1", `{"DatabaseName":"`+name+`"}`)
}

func TestTransfer_CopiesEverything(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	fillDatabase(n)
	createDatabase(n, "db2")
	file := n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/export?compression=none", "")
	report := n.Want(http.StatusOK, "POST", "/databases/db2/smuggler/import", file.Body)
	want := describeDatabase(n, "db1")
	if diff := cmp.Diff(want, describeDatabase(n, "db2")); diff != "" {
		t.Errorf("the copy differs (-want +got):\n%s\nreport: %s", diff, report.Body)
	}
	report.WantField(t, 0.0, "ProblemCount")
	report.WantField(t, 5.0, "Items", "Attachments", "WrittenCount")
	report.WantField(t, 2.0, "Items", "Conflicts", "WrittenCount")

	// Importing the same file again changes nothing, whether from the start or from the marker.
	marker, _ := report.Get(t, "Mark").(string)
	for _, from := range []string{"", marker} {
		n.Want(http.StatusOK, "POST", "/databases/db2/smuggler/import?resume="+from, file.Body)
		if diff := cmp.Diff(want, describeDatabase(n, "db2")); diff != "" {
			t.Errorf("the copy differs after an import from %q (-want +got):\n%s", from, diff)
		}
	}
	if !slices.ContainsFunc(want, func(line string) bool { return strings.HasPrefix(line, "deleted") }) {
		t.Error("the fixture has no deleted document, so the test is incomplete")
	}
}

func TestExport_ReadsOptionsFromURL(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	resp := n.Want(http.StatusOK, "GET", "/databases/db1/smuggler/export?format=lines&collections=Shops&options="+
		url.QueryEscape(`{"TransformScript":"if (this.Size > 20) throw 'skip'; this.Seen = true;"}`), "")
	if got := strings.Count(resp.Body, `"Seen":true`); got != 2 || strings.Contains(resp.Body, "Bonn") || strings.Contains(resp.Body, "Ada") {
		t.Errorf("export = %s, want only the two shops in Ulm, with Seen set by the script", resp.Body)
	}
	if got := resp.Header.Get("Content-Disposition"); got != "attachment; filename=db1.jsonl" {
		t.Errorf("Content-Disposition = %q, want an attachment named db1.jsonl", got)
	}
	n.Want(http.StatusBadRequest, "GET", "/databases/db1/smuggler/export?options={", "")
}

// Importing a file that is truncated or corrupted at any byte either succeeds or is rejected with a
// client error. It never causes an internal error, and the store stays consistent.
func TestTransfer_SurvivesBrokenFiles(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	fillMinimal(n)
	file := n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/export?compression=none", "").Body
	createDatabase(n, "db2")
	step := 1
	if testing.Short() {
		step = 13
	}
	for i := 0; i < len(file); i += step {
		truncated := n.Do("POST", "/databases/db2/smuggler/import", file[:i])
		if truncated.Status != http.StatusBadRequest && !(truncated.Status == http.StatusOK && strings.TrimSpace(file[i:]) == "") {
			t.Fatalf("import of a file truncated at byte %d: status %d, want 400: %s", i, truncated.Status, truncated.Body)
		}
		corrupted := n.Do("POST", "/databases/db2/smuggler/import?maxErrors=9", file[:i]+string(rune(file[i]^1))+file[i+1:])
		if corrupted.Status != http.StatusOK && corrupted.Status != http.StatusBadRequest && corrupted.Status != http.StatusRequestEntityTooLarge {
			t.Fatalf("import of a file corrupted at byte %d: status %d, want 200, 400 or 413: %s", i, corrupted.Status, corrupted.Body)
		}
	}
	describeDatabase(n, "db2") // checks the store's consistency
	createDatabase(n, "db3")
	n.Want(http.StatusOK, "POST", "/databases/db3/smuggler/import", file)
	if diff := cmp.Diff(describeDatabase(n, "db1"), describeDatabase(n, "db3")); diff != "" {
		t.Errorf("importing the intact file gives a different database:\n%s", diff)
	}
}

// fillMinimal adds one item of each type to db1, so that its export is short.
func fillMinimal(n *apitest.Node) {
	n.T.Helper()
	n.Want(http.StatusOK, "POST", "/databases/db1/admin/revisions/config", `{"Default":{}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/attachments?id=a&name=x", "hello")
	n.Want(http.StatusOK, "POST", apitest.CountersPath, apitest.CounterOps("a", `{"Type":"Put","CounterName":"l","Delta":3}`))
	n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=a", `{"Name":"H","Appends":[{"Timestamp":"2024-01-01T00:02:00.0000000Z","Values":[3]}]}`)
	n.AddConflict(n.T, "a")
	n.Want(http.StatusOK, "POST", "/databases/db1/identity/seed?name=u&value=7", "")
	n.Want(http.StatusOK, "PUT", "/databases/db1/cmpxchg?key=k&index=0", `{"Object":1}`)
}

// The import is made to fail at each item in turn, and is resumed each time from the marker in its
// report (the property Mark). The export has one item per line, and the test replaces that line
// with invalid JSON of the same length, so that the other items keep their offsets. The final
// database equals the original.
func TestTransfer_ResumesWhereItStopped(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.Start(t)
	fillDatabase(n)
	file := n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/export?compression=none", "").Body
	createDatabase(n, "db2")
	lines, marker, interruptions := strings.SplitAfter(file, "\n"), "", 0
	for i, line := range lines {
		if !strings.HasPrefix(line, "{") || i == 0 {
			continue
		}
		broken := strings.Join(lines[:i], "") + "{,}" + strings.Repeat(" ", len(line)-4) + "\n" + strings.Join(lines[i+1:], "")
		resp := n.Want(http.StatusBadRequest, "POST", "/databases/db2/smuggler/import?resume="+marker, broken)
		resp.WantField(t, 1.0, "Import", "ProblemCount")
		resp.WantField(t, float64(i+1), "Import", "Problems", 0, "Line")
		marker, _ = resp.Get(t, "Import", "Mark").(string)
		interruptions++
	}
	n.Want(http.StatusOK, "POST", "/databases/db2/smuggler/import?resume="+marker, file)
	if diff := cmp.Diff(describeDatabase(n, "db1"), describeDatabase(n, "db2")); diff != "" || interruptions < 20 {
		t.Errorf("%d interruptions, want at least 20 and an identical copy (-want +got):\n%s", interruptions, diff)
	}
	n.Want(http.StatusBadRequest, "POST", "/databases/db2/smuggler/import?resume=3:77", file).WantError(t, "BadRequestException", "does not match this file")
}

func TestTransfer_ValidatesParametersAndInput(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantResponse := func(status int, substring, path, body string, headers ...string) {
		t.Helper()
		if resp := n.Want(status, "POST", "/databases/db1/smuggler/"+path, body, headers...); !strings.Contains(resp.Body, substring) {
			t.Errorf("%s: got %s, want %q in it", path, resp.Body, substring)
		}
	}
	wantResponse(400, "parameter format", "export?format=xml", "")
	wantResponse(400, "parameter format", "export?spreadsheet=true", "")
	wantResponse(400, "parameter decimal", "export?format=csv&spreadsheet=true&decimal=x", "")
	wantResponse(200, "\ufeff'@id;'@collection\r\n", "export?format=csv&spreadsheet=true&decimal=,&collections=Nobody", "")
	wantResponse(400, "parameter compression", "export?compression=lz4", "")
	wantResponse(400, "parameter delimiter", "export?format=csv&delimiter=ab", "")
	wantResponse(200, "@id\t@collection", "export?format=csv&delimiter=tab", "")
	wantResponse(400, "parameter decimal", "import?decimal=;", "a\n1\n")
	wantResponse(200, `column \"a\": values such as \"1,5\" were imported as text (1)`, "import", "a|b\n1,5|2\n")
	wantResponse(200, `"Notes":null`, "import?decimal=,", "a;b\n1,5;2\n")
	wantResponse(400, `unknown item type \"Everything\" (available types: Indexes,Documents,`, "export", `{"OperateOnTypes":"Everything"}`)
	wantResponse(501, "encrypting exports", "export", `{"EncryptionKey":"abc"}`)
	wantResponse(500, "line 1", "export", `{"TransformScript":"this is no script"}`)
	wantResponse(409, "operation ID 7", "export?operationId=7", "")
	wantResponse(200, "@id,@collection\n", "export?format=csv&collections=Nobody", "")
	wantResponse(400, "not a valid marker", "import?resume=x", "{}")
	wantResponse(400, "line 2, column 6: item 1 (Documents): expected a value", "import", "{\"a\":1}\n{\"a\":tru}\n")
	// The closing quote shows that the message does not continue with advice to resume.
	wantResponse(400, `column \"@id\": is listed twice (rename or skip column #2)"`, "import", "@id,@id\n1,2\n")
	wantResponse(400, "idPrefix", "import?idPrefix=users", "{}")
	wantResponse(400, "no part with a file", "import", "--x--\r\n", "Content-Type", "multipart/form-data; boundary=x")
	wantResponse(400, `part \"importOptions\" comes after the file`, "import",
		"--x\r\nContent-Disposition: form-data; name=file\r\n\r\n{\"@metadata\":{\"@id\":\"late\"}}\r\n"+
			"--x\r\nContent-Disposition: form-data; name=importOptions\r\n\r\n{}\r\n--x--\r\n", "Content-Type", "multipart/form-data; boundary=x")
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=late", "")
	wantResponse(400, "line 1", "import", `{"BuildVersion":1,"Docs":[{"n":1}]}`)
	wantResponse(400, "not a 64-bit integer", "import", `{"BuildVersion":1,"CounterGroups":[{"Id":"a","Counters":{"x":1.5}}]}`)
	wantResponse(400, "does not exist", "import", `{"BuildVersion":1,"CounterGroups":[{"Id":"missing","Counters":{"x":1}}]}`)
	wantResponse(200, `"ErroredCount":2`, "import?maxErrors=2",
		`{"BuildVersion":1,"TimeSeries":[{"Id":"missing","Name":"x","Entries":[]},{"Id":"a","Name":"","Entries":[[1]]}]}`)
	wantResponse(200, `this version does not support them`, "import", `{"BuildVersion":1,"ReplicationHubCertificates":[{"Name":"x"}],"Later":[]}`)
	wantResponse(200, `index \"x\" was skipped: map 1 of 1`, "import", `{"BuildVersion":1,"Indexes":[{"Name":"x","Maps":["from"]}],"Docs":[]}`)
	wantResponse(200, `index \"x\" was skipped: cannot create index \"x\": it has no map`, "import", `{"BuildVersion":1,"Indexes":[{"Name":"x"}]}`)
}

// The database record in the file is in the format that RavenDB exports. Analyzers and sorters that
// Rookery can run are added to the existing ones, and the report has a note for each of the others.
func TestTransfer_ImportsAnalyzersAndSorters(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const file = `{"BuildVersion":54200,"DatabaseRecord":{"DatabaseName":"other","LockMode":"Unlock","RavenEtls":[],"SqlConnectionStrings":{"x":{}},
"Analyzers":{"Folded":{"Name":"Folded","Code":"class Folded : Analyzer {\n TokenStream TokenStream(string f, TextReader r) { return new LowerCaseFilter(new WhitespaceTokenizer(r)); } }"},
	"Own":{"Name":"Own","Code":"class Own : Analyzer {\n TokenStream TokenStream(string f, TextReader r) { return new MyFilter(r); } }"}},
"Sorters":{"Mine":{"Name":"Mine","Code":"class Mine : FieldComparator { }"},"Size":{"Name":"Size","Code":"s => s.length"}}},
"Indexes":[{"Name":"I","Maps":["from u in docs.Users select new { u.name }"],"Fields":{"name":{"Indexing":"Search","Analyzer":"Folded"}}},
	{"Name":"J","Maps":["from u in docs.Users select new { u.name }"],"Fields":{"name":{"Indexing":"Search","Analyzer":"Own"}}}]}`
	names := func(kind string) (names []any) {
		resp := n.Want(http.StatusOK, "GET", "/databases/db1/"+strings.ToLower(kind), "")
		list, _ := resp.Get(t, kind).([]any)
		for i := range list {
			names = append(names, resp.Get(t, kind, i, "Name"))
		}
		return names
	}
	wantNames := func(kind string, want ...any) {
		t.Helper()
		if diff := cmp.Diff(want, names(kind)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", kind, diff)
		}
	}
	// Only the requested parts of the record are imported.
	n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/import?operateOnTypes=DatabaseRecord",
		"--x\r\nContent-Disposition: form-data; name=importOptions\r\n\r\n"+
			`{"OperateOnDatabaseRecordType":["Sorters"]}`+"\r\n--x\r\nContent-Disposition: form-data; name=file\r\n\r\n"+file+"\r\n--x--\r\n",
		"Content-Type", "multipart/form-data; boundary=x")
	wantNames("Analyzers")
	wantNames("Sorters", "Size")

	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/analyzers", `{"Analyzers":[{"Name":"There","Code":"{\"Tokenizer\":\"Keyword\"}"}]}`)
	report := n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/import", file)
	wantNames("Analyzers", "Folded", "There")
	wantNames("Sorters", "Size")
	report.WantField(t, 1.0, "Items", "Indexes", "WrittenCount")
	report.WantField(t, 1.0, "Items", "Indexes", "SkippedCount")
	for i, substring := range []string{
		"SqlConnectionStrings of the database record was skipped",
		`skipped: invalid analyzer "Own"`, `skipped: sorter "Mine": sorters in C# are not supported`,
		`index "J" was skipped: `,
	} {
		if note, _ := report.Get(t, "Notes", i).(string); !strings.Contains(note, substring) {
			t.Errorf("note %d is %q, want %q in it", i, note, substring)
		}
	}
	n.Want(http.StatusBadRequest, "POST", "/databases/db1/smuggler/import", `{"BuildVersion":1,"DatabaseRecord":{"Sorters":[1]}}`).WantError(t,
		"BadRequestException", "Sorters of the database record must be an object")

	withoutAnalyzers := n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/export?compression=none", `{"RemoveAnalyzers":true,"OperateOnTypes":"Indexes"}`)
	if !strings.Contains(withoutAnalyzers.Body, `"Name":"I"`) || strings.Contains(withoutAnalyzers.Body, "Analyzer") {
		t.Errorf("export with RemoveAnalyzers = %s, want index I without its analyzer", withoutAnalyzers.Body)
	}
}

// A client that is still sending when its import is canceled can finish sending, and then receives
// the reason.
func TestImport_CancelRespondsToClientStillSending(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	conn, id := n.Dial(t), n.NextOperationID()
	conn.Send("POST /databases/db1/smuggler/import?operationId=" + id + " HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n")
	lines := strings.Repeat(`{"n":1}`+"\n", 10_000)
	conn.SendChunk(lines)
	for !strings.Contains(n.Want(http.StatusOK, "GET", "/databases/db1/operations", "").Body, `"DatabaseImport"`) {
	}
	n.Want(http.StatusNoContent, "POST", "/databases/db1/operations/kill?id="+id, "")
	for range 300 { // more than the connection's buffers hold
		conn.SendChunk(lines)
	}
	conn.Send("0\r\n\r\n")
	if resp := conn.Receive("POST"); resp.Status != http.StatusBadRequest || !strings.Contains(resp.Body, "it was canceled") {
		t.Errorf("canceled import: status %d: %s, want 400 and the cancellation as the reason", resp.Status, resp.Body)
	}
}

// If the file lacks the content of an attachment, as files written by "rookery salvage" do, the
// document is imported without the attachment and the report has a note.
func TestTransfer_SkipsAttachmentsWithoutContent(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const hash = "LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ="
	file := `{"BuildVersion":54117,"Docs":[
{"n":1,"@metadata":{"@attachments":[{"Name":"x","Hash":"` + hash +
		`","ContentType":"","Size":5}],"@counters":["c"],"@id":"a","@last-modified":"2001-09-09T01:46:40.0000000Z"}}
]}`
	resp := n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/import", file)
	if note, _ := resp.Get(t, "Notes", 0).(string); !strings.Contains(note, `attachment "x" was skipped`) {
		t.Errorf("report = %s, want a note about the skipped attachment", resp.Body)
	}
	got := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "")
	got.WantField(t, "2001-09-09T01:46:40.0000000Z", "Results", 0, "@metadata", "@last-modified")
	got.WantField(t, nil, "Results", 0, "@metadata", "@flags")
	n.CheckStorage()
}

// TestTransfer_IncludesDeletedRanges checks that deleted time series ranges are transferred before
// the entries, so that entries written after the deletion survive.
//
// Both databases start with entries at the minutes 1, 2 and 3. In db1, everything from minute 2 on
// is deleted, and the entry at minute 3 is written again. The export gives the start of that range
// in Unix milliseconds.
func TestTransfer_IncludesDeletedRanges(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	createDatabase(n, "db2")
	entry := func(minute int) string {
		return fmt.Sprintf(`{"Timestamp":"2024-01-01T00:%02d:00.0000000Z","Values":[%d]}`, minute, minute)
	}
	for _, db := range []string{"db1", "db2"} {
		n.Want(http.StatusCreated, "PUT", "/databases/"+db+"/docs?id=users/1", `{}`)
		n.Want(http.StatusNoContent, "POST", "/databases/"+db+"/timeseries?docId=users/1", `{"Name":"HR","Appends":[`+entry(1)+`,`+entry(2)+`,`+entry(3)+`]}`)
	}
	n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=users/1", `{"Name":"HR","Deletes":[{"From":"2024-01-01T00:02:00.0000000Z","To":null}]}`)
	n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=users/1", `{"Name":"HR","Appends":[`+entry(3)+`]}`)
	const kinds = "operateOnTypes=Documents,TimeSeries,TimeSeriesDeletedRanges"
	file := n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/export?compression=none&"+kinds, "").Body
	if want := `{"Id":"users/1","Collection":"@empty","Name":"hr","From":1704067320000,"To":`; !strings.Contains(file, want) {
		t.Errorf("want the deleted range %s in the export %s", want, file)
	}
	n.Want(http.StatusOK, "POST", "/databases/db2/smuggler/import?"+kinds, file).WantField(t, 0.0, "ProblemCount")
	entries := func(db string) (lines []string) {
		for _, line := range describeDatabase(n, db) {
			if strings.HasPrefix(line, "entry") {
				lines = append(lines, line)
			}
		}
		return lines
	}
	if diff := cmp.Diff(entries("db1"), entries("db2")); diff != "" || len(entries("db1")) != 2 {
		t.Errorf("want exactly 2 entries, the same in both databases (-want +got):\n%s", diff)
	}
	createDatabase(n, "db3") // a database with nothing to delete
	n.Want(http.StatusOK, "POST", "/databases/db3/smuggler/import?"+kinds, file).WantField(t, 0.0, "ProblemCount")
	n.Want(http.StatusBadRequest, "POST", "/databases/db3/smuggler/import?"+kinds,
		`{"BuildVersion":1,"TimeSeriesDeletedRanges":[{"Id":"a","Name":"x"}]}`).WantError(t, "BadRequestException", "From and To")
}
