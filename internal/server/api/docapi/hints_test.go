package docapi_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/storage"
)

func wantBody(t *testing.T, resp apitest.Response, text string, want bool) {
	t.Helper()
	if got := strings.Contains(resp.Body, text); got != want {
		t.Errorf("got %s, want it to contain %q: %v", resp.Body, text, want)
	}
}

func TestPut_TakesCollectionAndGivesHints(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const path = "/databases/db1/docs?id="
	wantBody(t, n.Want(201, "PUT", path+"users/0", `{}`), "Hints", false)
	wantBody(t, n.Want(201, "PUT", path+"users/1&collection=Users", `{"A":1}`), "Hints", false)
	n.Want(200, "GET", path+"users/1", "").WantField(t, "Users", "Results", 0, "@metadata", "@collection")
	n.Want(201, "PUT", path+"users/2&collection=users", emailDoc("a"))
	n.Want(400, "PUT", path+"users/3&collection=Orders", emailDoc("a"))
	n.Want(400, "PUT", path+"users/3&collection=", `{}`)
	n.Want(400, "PUT", path+"users/3&collection=Users", `[]`)
	n.Want(201, "PUT", path+"users/3", `{}`).WantField(t, "Users", "Hints", 0, "Suggestion")

	const expiring = `{"@metadata":{"@expires":"2999-01-01T00:00:00Z","@refresh":"2999-01-01T00:00:00Z"}}`
	n.Want(201, "PUT", path+"a", expiring).WantField(t, "@expires", "Hints", 0, "Name")
	n.Want(200, "POST", "/databases/db1/admin/expiration/config", `{"Disabled":false}`)
	n.Want(201, "PUT", path+"a", expiring).WantField(t, "@refresh", "Hints", 0, "Name")
}

func TestUnique_HintsAtFieldsWithoutValues(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(201, "PUT", "/databases/db1/docs?id=u/1&collection=Users", `{"Email":"a","Lines":[1],"a.b":1}`)
	dryRun := func(collection, field string) apitest.Response {
		return n.Want(200, "PUT", constraintsPath+"?dryRun=true", fmt.Sprintf(`{"Collection":%q,"Fields":[%q]}`, collection, field))
	}
	wantBody(t, dryRun("Users", "Email"), "Hints", false)
	wantBody(t, dryRun("Orders", "Number"), "Hints", false)
	dryRun("Users", "email").WantField(t, "Email", "Hints", 0, "Suggestion")
	dryRun("Users", "Lines.Count").WantField(t, "Lines.$Count", "Hints", 0, "Suggestion")
	dryRun("Users", "a.b").WantField(t, "'a.b'", "Hints", 0, "Suggestion")
	dryRun("User", "Email").WantField(t, "Users", "Hints", 0, "Suggestion")
	wantBody(t, dryRun("Users", "Lines.$Count"), "Hints", false)
}

// uncheckedPut is a put that the constraints do not check, like those of a restore.
type uncheckedPut struct{ put database.Put }

func (c *uncheckedPut) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return c.put.Run(tx, store)
}
func (c *uncheckedPut) SizeBytes() int          { return 0 }
func (c *uncheckedPut) Traits() database.Traits { return database.Bookkeeping }

func TestUnique_ReportsDuplicatesOfActiveConstraint(t *testing.T) {
	t.Parallel()
	n := startWithUniqueEmails(t)
	db, err := n.Server.Database(t.Context(), "db1")
	if err != nil {
		t.Fatal(err)
	}
	doc, err := jsondoc.Parse([]byte(emailDoc("a")))
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Do(t.Context(), &uncheckedPut{database.Put{In: docstore.Put{ID: "Users/3", Data: doc}}}); err != nil {
		t.Fatal(err)
	}
	n.Want(409, "PUT", constraintsPath+"?dryRun=true", uniqueEmail).WantError(t, violationClass, "remains active")
	n.Want(200, "PATCH", "/databases/db1/docs?id=users/3", `{"Patch":{"Script":"this.Name = 'n'"}}`)
	n.Want(409, "PUT", "/databases/db1/docs?id=Users/4", emailDoc("a"))
	list := n.Want(200, "GET", "/databases/db1/unique-constraints", "")
	list.WantField(t, "Active", "Results", 0, "State")
	list.WantField(t, 1.0, "Results", 0, "TotalDuplicates")
	awaitExamples := func(want int) {
		for len(n.Server.Hints().Examples(alert.UniqueDuplicates, "db1")) != want {
			n.Want(200, "GET", "/databases/db1/unique-constraints", "")
		}
	}
	awaitExamples(1)
	n.Want(204, "DELETE", "/databases/db1/docs?id=Users/3", "")
	awaitExamples(0)
}

func TestSchemasAndConstraints_WarnWhenSaved(t *testing.T) {
	t.Parallel()
	n := startWithUniqueEmails(t)
	const configuration = `{"ValidatorsPerCollection":{"Items":{"Schema":"{\"bsonType\":\"object\"}"}}}`
	resp := n.Want(200, "POST", "/databases/db1/admin/definitions?dryRun=true", `{"Definitions":[
		{"File":"settings/schema-validation.json","Definition":`+configuration+`},
		{"File":"unique-constraints/u.json","Definition":{"Name":"u","Collection":"Users","Fields":["Emial"]}}]}`)
	wantBody(t, resp, "at # has no effect", true)
	wantBody(t, resp, "compares nothing", true)
	wantBody(t, n.Want(200, "POST", "/databases/db1/admin/schema-validation/config", configuration), "bsonType", true)
	n.Want(200, "GET", "/databases/db1/unique-constraints", "").WantField(t, 0.0, "Results", 0, "TotalDuplicates")
}

func TestPatch_RejectsValuesWithoutJSONForm(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const path = "/databases/db1/docs?id="
	n.Want(201, "PUT", path+"a", `{"N":100}`)
	n.Want(201, "PUT", path+"large", `{"N":1000,"Text":"`+strings.Repeat("some text ", 200_000)+`"}`)
	f := func(method, path, body, want string) {
		t.Helper()
		wantBody(t, n.Want(400, method, path, body), want, true)
	}
	f("PATCH", path+"a", `{"Patch":{"Script":"put('b', {}); this.N -= this.Fee"}}`, "N is NaN")
	f("PATCH", path+"large", `{"Patch":{"Script":"this.N /= 0"}}`, "N is Infinity")
	f("PATCH", path+"a", `{"Patch":{"Script":"put('b', {X: NaN})"}}`, "X is NaN")
	f("PATCH", path+"a", `{"Patch":{"Script":"incrementCounter(this, 'c', args.by)"}}`, "the amount is undefined")
	f("PATCH", path+"b", `{"Patch":{"Script":"0"},"PatchIfMissing":{"Script":"this.N++"}}`, "N is NaN")
	f("POST", "/databases/db1/bulk_docs", `{"Commands":[{"Type":"PUT","Id":"b","Document":{}},
		{"Type":"PATCH","Id":"a","Patch":{"Script":"this.N = args.n"}}]}`, "delete this.N")
	n.Want(200, "GET", path+"a", "").WantField(t, 100.0, "Results", 0, "N")
	n.Want(404, "GET", path+"b", "")
}
