package rookery_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// The cases share one node, and each uses its own databases.
func TestDestination_OnRealNode(t *testing.T) {
	tiertest.Medium(t)
	n := nodetest.Start(t, t.TempDir())
	for name, test := range map[string]func(*testDatabase){
		"repeat": testRepeatIsIdempotent, "fence": testFencesOldOwner, "refused": testRefusesInvalidChanges, "lost response": testLostAndErrorResponses, "moved": testDocumentInOtherCollection, "check": testCheckReportsProblems,
		"copy": testCopiesExtensions, "script": testScriptSelectsExtensions, "strict": testStrictDestination,
	} {
		t.Run(name, func(t *testing.T) { test(newTestDatabase(t, n, 1)) })
	}
}

// testRepeatIsIdempotent checks that a batch that is sent twice has the effect of one, and that a
// change deletes only the earlier output of its own document: o/10 has o/1 as an ID prefix, and
// must survive the changes to o/1.
//
// Every ID gets the postfix "/eu". A row for Orders, the source collection, otherwise keeps the
// document's ID, and the rows for Lines get derived IDs such as o/1/eu/lines/1. If a change does
// not replace earlier output, a derived ID also ends with "-" and a hash of the change vector.
func testRepeatIsIdempotent(db *testDatabase) {
	t := db.t
	options := db.newOptions("script", "Orders", "Lines")
	options.Transform.DocumentIDPostfix = "/eu"
	o := db.newOwner(options, 1)
	if resume := o.begin(); resume != (load.Resume{Guarantee: load.ExactlyOnce}) {
		t.Errorf("Begin() = %+v, want ExactlyOnce for one node and Idempotent for several", resume)
	}
	first := orderChange("o/1", `{"n":1.50,"@metadata":{"@collection":"Old","@id":"x"}}`, "Lines", "Orders", "Lines")
	first.Rows[1].Counters = []load.Counter{{Name: "likes", Value: 5}}
	first.Rows[1].Series = []load.Series{{Name: "INC:views", Entries: []load.Entry{{At: time.Unix(1, 0), Values: []float64{2}}}}}
	for range 2 {
		must(t, o.send("1", first, orderChange("o/10", `{}`, "Lines")))
		db.wantContents(`o/1/eu Orders{"n":1.50} likes=5 INC:views[{[2]}]`, `o/1/eu/lines/1 Lines{"n":1.50}`,
			`o/1/eu/lines/2 Lines{"n":1.50}`, `o/10/eu/lines/1 Lines{}`)
	}
	must(t, o.send("2", orderChange("o/1", `{"n":2}`, "Lines")))
	db.wantContents(`o/1/eu/lines/1 Lines{"n":2}`, `o/10/eu/lines/1 Lines{}`)

	nonReplacing := orderChange("o/10", `{"n":3}`, "Lines")
	nonReplacing.Replaces = false
	for range 2 {
		must(t, o.send("3", nonReplacing, load.Change{ID: "o/1", Collection: "Orders", Deleted: true, Replaces: true}))
	}
	if got := db.contents(); !strings.HasPrefix(got, "o/10/eu/lines/1 Lines{}\no/10/eu/lines/1-") || strings.Count(got, "\n") != 1 {
		t.Errorf("after a change that replaces nothing, want o/10/eu/lines/1 and one document whose ID adds a hash to that, got:\n%s", got)
	}
}

// testFencesOldOwner checks that the owner in term 1 can neither load nor begin again once the
// owner in term 2 has begun. It then deletes the position document, "@etl/task": the current
// owner's next batch must fail without being mistaken for fencing, and succeed after another Begin.
func testFencesOldOwner(db *testDatabase) {
	t := db.t
	old, next := db.newOwner(db.newOptions("", "Orders"), 1), db.newOwner(db.newOptions("", "Orders"), 2)
	old.begin()
	must(t, old.send("one", orderChange("o", `{"n":1}`, "Orders")))
	if resume := next.begin(); resume.Position != "one" {
		t.Errorf("the next owner resumes at %q, want the old owner's position", resume.Position)
	}
	if err := old.send("two", orderChange("o", `{"n":2}`, "Orders")); !errors.Is(err, load.ErrFenced) {
		t.Errorf("Load() of the old owner = %v, want ErrFenced", err)
	}
	if _, err := old.Begin(t.Context(), 1); !errors.Is(err, load.ErrFenced) {
		t.Errorf("Begin() of the old owner = %v, want ErrFenced", err)
	}
	db.wantContents(`o Orders{"n":1}`)

	db.mustRequest(204, "DELETE", "/docs?id=@etl/task", "")
	if err := next.send("three"); err == nil || errors.Is(err, load.ErrFenced) || next.begin().Position != "" {
		t.Errorf("Load() without the position document = %v; want an error other than ErrFenced, and then an empty position", err)
	}
	must(t, next.send("three"))
}

// testRefusesInvalidChanges sends batches that must fail as a whole, so that neither their
// documents nor their position, "moved", are stored.
//
// wantRefused sends a valid change followed by an invalid one, and expects a *load.RefusedError
// whose text contains want. The error must never blame the valid change; if wantChangeIdentified is
// set, it must name the invalid one. The ID of 510 bytes exceeds the limit only with the 8 bytes of
// its derived suffix, "/lines/1". The other invalid changes have an attachment without a name, and
// a time series entry with too many values.
func testRefusesInvalidChanges(db *testDatabase) {
	t := db.t
	o := db.newOwner(db.newOptions("script", "Orders", "Lines"), 1)
	o.begin()
	wantRefused := func(invalid load.Change, wantChangeIdentified bool, want string) {
		t.Helper()
		err := o.send("moved", orderChange("good", `{}`, "Orders"), invalid)
		if refused, ok := errors.AsType[*load.RefusedError](err); !ok || !strings.Contains(err.Error(), want) ||
			refused.Changes[0] != nil || wantChangeIdentified && refused.Changes[1] == nil {
			t.Errorf("Load() = %#v (%[1]v), want a RefusedError that contains %s and blames the right change", err, want)
		}
	}
	wantRefused(orderChange(strings.Repeat("x", 510), `{}`, "Lines"), true, "has 518 bytes, and the limit is 512")
	nameless, overflow := orderChange("o", `{}`, "Orders"), orderChange("o", `{}`, "Orders")
	nameless.Rows[0].Attachments = []load.Attachment{{Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader("")), nil }}}
	wantRefused(nameless, true, "Name")
	overflow.Rows[0].Series = []load.Series{{Name: "s", Entries: []load.Entry{{At: time.Unix(1, 0), Values: make([]float64, 33)}}}}
	wantRefused(overflow, false, "33 values")

	changed := orderChange("o", `{}`, "Orders")
	changed.Rows[0].Attachments = []load.Attachment{{Name: "a", Open: func() (io.ReadCloser, error) { return nil, load.ErrAttachmentChanged }}}
	if err := o.send("moved", changed); !errors.Is(err, load.ErrAttachmentChanged) {
		t.Errorf("Load() with a deleted attachment = %v, want ErrChanged", err)
	}
	if db.wantContents(); o.begin().Position != "" {
		t.Error("the position has moved, although every batch failed")
	}
}

// testLostAndErrorResponses lets a proxy drop the response to a batch that was committed, and then
// respond with the statuses 429 and 400 itself. The first URL of the connection string has no
// server behind its path, so the destination has to try the second.
func testLostAndErrorResponses(db *testDatabase) {
	t := db.t
	p, options := db.startProxy(), db.newOptions("", "Orders")
	options.Connection.URLs = []string{p.url + "/nothing", p.url}
	o := db.newOwner(options, 1)
	o.begin()
	p.interceptNext(func(_ http.ResponseWriter, forward func(http.ResponseWriter)) {
		forward(httptest.NewRecorder())
		panic(http.ErrAbortHandler)
	})
	if err := o.send("one", orderChange("o", `{}`, "Orders")); err == nil || o.begin().Position != "one" {
		t.Errorf("Load() with a lost response = %v; want an error, and the batch's position stored", err)
	}
	p.interceptNext(func(w http.ResponseWriter, _ func(http.ResponseWriter)) {
		w.Header().Set("Retry-After", "7")
		w.WriteHeader(http.StatusTooManyRequests)
	})
	if busy, ok := errors.AsType[*load.BusyError](o.send("two")); !ok || busy.RetryAfter != 7*time.Second {
		t.Errorf("Load() after status 429 = %+v, want a BusyError with RetryAfter 7s", busy)
	}
	p.interceptNext(func(w http.ResponseWriter, _ func(http.ResponseWriter)) {
		http.Error(w, "private", http.StatusBadRequest)
	})
	err := o.send("two", orderChange("o", `{}`, "Orders"))
	if _, refused := errors.AsType[*load.RefusedError](err); refused || err == nil || strings.Contains(err.Error(), "private") {
		t.Errorf("Load() after a proxy's status 400 = %v, want an error that is not a refusal and does not quote the body", err)
	}
	db.wantContents(`o Orders{}`)
}

// A large batch is sent without looking up its documents, and fails on o/7, which is in another
// collection. Load must then look them up and try again. The document "other" belongs to another
// writer, and must not be deleted.
func testDocumentInOtherCollection(db *testDatabase) {
	t := db.t
	db.runCommands(`{"Type":"PUT","Id":"o/7","Document":{"@metadata":{"@collection":"Quotes"}}},{"Type":"PUT","Id":"other","Document":{"@metadata":{"@collection":"Quotes"}}}`)
	o := db.newOwner(db.newOptions("", "Orders"), 1)
	o.begin()
	changes := []load.Change{{ID: "other", Collection: "Orders", Deleted: true, Replaces: true}}
	for i := range 200 {
		changes = append(changes, orderChange(fmt.Sprint("o/", i), `{}`, "Orders"))
	}
	must(t, o.send("", changes...))
	if got := db.contents(); !strings.Contains(got, "o/7 Orders") || !strings.Contains(got, "other Quotes") {
		t.Errorf("want o/7 in Orders and other in Quotes, got:\n%s", got)
	}
}

// testCheckReportsProblems changes valid options in one way for each case, and expects the printed
// load.Report to contain the given text. One case uses an API key that may only read; the test
// finds the key in the server's response by its prefix, "rk1-". The last cases make the destination
// the source database itself, which is a problem unless the script loads to another collection. No
// check may write to the database.
func testCheckReportsProblems(db *testDatabase) {
	t := db.t
	wantReport := func(change func(*load.Options), want string) {
		t.Helper()
		options := db.newOptions("", "Orders")
		change(&options)
		if got := fmt.Sprintf("%+v", db.newOwner(options, 1).Check(t.Context())); !strings.Contains(got, want) {
			t.Errorf("Check() = %s, want %s", got, want)
		}
	}
	wantReport(func(*load.Options) {}, "{Reachable:true Server:Rookery test Error: Missing:[] Guarantee:ExactlyOnce")
	wantReport(func(o *load.Options) { o.Connection.Database = "none" }, `Missing:[There is no database "none"`)
	wantReport(func(o *load.Options) { o.Connection.Certificate = "" }, "Reachable:false")
	wantReport(func(o *load.Options) { o.Policy.AllowLoopback = false }, "Reachable:false")

	created := db.node.WantStatus(db.node.Admin, 201, "POST", "/admin/api-keys",
		`{"Account":"etl","Name":"reader","SecurityClearance":"ValidUser","Permissions":{"`+db.name+`":"Read"}}`)
	key, _, _ := strings.Cut(created[strings.Index(created, "rk1-"):], `"`)
	wantReport(func(o *load.Options) { o.Connection.Certificate, o.Connection.APIKey = "", key }, "Missing:[The key or certificate may not write")

	sourceDB, err := db.node.Server.Database(t.Context(), db.name)
	must(t, err)
	useSourceAsDestination := func(o *load.Options) { o.Source, o.SourceID = "/databases/"+db.name+"/etl/copy", sourceDB.ID() }
	wantReport(useSourceAsDestination, "would read what it writes")
	wantReport(func(o *load.Options) {
		useSourceAsDestination(o)
		o.Transform.Script, o.Targets = "script", []string{"Lines"}
	}, "Missing:[]")
	options := db.newOptions("", "Orders")
	useSourceAsDestination(&options)
	if _, err := db.newOwner(options, 1).Begin(t.Context(), 1); err == nil {
		t.Error("Begin() succeeded for a task that would read its own output, want an error")
	}
	if got := db.mustRequest(200, "GET", "/stats", ""); !strings.Contains(got, `"LastDatabaseEtag":0`) {
		t.Errorf("Check() modified the database: %s", got)
	}
}

// The destination sends its batches to the first node of the database's topology. The test stops
// that node: the next batch must fail, and succeed on another node after Begin is called again.
func TestDestination_FailsOverToAnotherNode(t *testing.T) {
	if testing.Short() {
		t.Skip("starts three nodes")
	}
	nodes := nodetest.Start(t, t.TempDir()).AddNodes(2)
	db := newTestDatabase(t, nodes[0], 3)
	o := db.newOwner(db.newOptions("", "Orders"), 1)
	if resume := o.begin(); resume.Guarantee != load.Idempotent {
		t.Errorf("Begin() = %+v, want ExactlyOnce for one node and Idempotent for several", resume)
	}
	must(t, o.send("one", orderChange("o/1", `{}`, "Orders")))
	topology := db.node.WantStatus(db.node.Admin, 200, "GET", "/topology?name="+db.name, "")
	for _, n := range nodes {
		if strings.Contains(topology, `[{"Url":"`+n.URL+`"`) {
			n.Close()
		} else {
			db.node = n
		}
	}
	if err := o.send("two", orderChange("o/2", `{}`, "Orders")); err == nil {
		t.Fatal("a stopped node accepted a batch")
	}
	o.begin()
	must(t, o.send("two", orderChange("o/2", `{}`, "Orders")))
	if position := o.begin().Position; position != "two" {
		t.Errorf("position after the failover = %q, want two", position)
	}
}

// A duplicate must become a dead letter. Any other error would make the task retry it forever.
func testStrictDestination(db *testDatabase) {
	db.mustRequest(204, "PUT", "/admin/configuration/settings", `{"Consistency.Mode":"Strict"}`)
	db.mustRequest(200, "PUT", "/admin/unique-constraints", `{"Collection":"Orders","Fields":["n"]}`)
	o := db.newOwner(db.newOptions(""), 1)
	o.begin()
	must(db.t, o.send("one", orderChange("o", `{"n":1}`, "Orders")))
	if err := o.send("two", orderChange("p", `{"n":1}`, "Orders")); !errors.As(err, new(*load.RefusedError)) {
		db.t.Errorf("Load() of a duplicate = %v, want a RefusedError", err)
	}
	db.wantContents(`o Orders{"n":1}`)
}
