package docapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// A batch with an invalid command is rejected, and nothing is written, not even the valid put that
// precedes the command. An error in decoding a command gives the command's position in the batch.
// The second half of the test has bodies that are invalid as a whole.
func TestBulkDocs_RejectsInvalidCommands(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantCommandError := func(status int, class, substring, commands string) {
		t.Helper()
		n.Want(status, "POST", apitest.BulkDocsPath, `{"Commands":[{"Type":"PUT","Id":"first","Document":{}},`+commands+`]}`).WantError(t, class, substring)
		n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=first", "")
	}
	const badRequest = "BadRequestException"
	wantCommandError(400, badRequest, `entry 1 of Commands: a command is null`, `null`)
	wantCommandError(400, badRequest, "entry 1 of Commands", `[]`)
	wantCommandError(400, badRequest, `property Type is missing`, `{}`)
	wantCommandError(400, badRequest, `property Type is 5`, `{"Type":5}`)
	wantCommandError(400, badRequest, `property Type is "Put it"`, `{"Type":"Put it"}`)
	wantCommandError(400, badRequest, `entry 2 of Commands: property Id is 7`, `{"Type":"DELETE","Id":"x"},{"Type":"PUT","Id":7,"Document":{}}`)
	wantCommandError(400, badRequest, "property Id", `{"Type":"DELETE"}`)
	wantCommandError(400, badRequest, "property Id", `{"Type":"DELETE","Id":null}`)
	wantCommandError(400, badRequest, "property Id", `{"Type":"DELETE","Id":["x"]}`)
	wantCommandError(400, badRequest, "property ChangeVector", `{"Type":"PUT","Id":"x","Document":{},"ChangeVector":12}`)
	wantCommandError(400, badRequest, "property ChangeVector", `{"Type":"DELETE","Id":"x","ChangeVector":{}}`)
	wantCommandError(400, badRequest, "property IdPrefixed", `{"Type":"DELETE","Id":"x","IdPrefixed":"true"}`)
	wantCommandError(501, "NotSupportedException", "prefix", `{"Type":"DELETE","Id":"x","IdPrefixed":true,"ChangeVector":"A:1-x"}`)
	wantCommandError(400, badRequest, "property Document", `{"Type":"PUT","Id":"x","Document":null}`)
	wantCommandError(400, badRequest, "property Document", `{"Type":"PUT","Id":"x","Document":[]}`)
	wantCommandError(400, badRequest, "@metadata", `{"Type":"PUT","Id":"x","Document":{"@metadata":"y"}}`)
	wantCommandError(400, badRequest, "identity", `{"Type":"PUT","Id":"|","Document":{}}`)
	wantCommandError(400, badRequest, `property ForceRevisionCreationStrategy is "After"`, `{"Type":"PUT","Id":"x","Document":{},"ForceRevisionCreationStrategy":"After"}`)
	wantCommandError(400, badRequest, "property Id of a ForceRevisionCreation", `{"Type":"ForceRevisionCreation"}`)
	const unsaved = "Can't force revision creation - the document was not saved on the server yet"
	wantCommandError(400, "RavenException", unsaved, `{"Type":"ForceRevisionCreation","Id":"x"}`)
	wantCommandError(400, "RavenException", unsaved, `{"Type":"PUT","Id":"x","Document":{},"ForceRevisionCreationStrategy":"Before"}`)
	wantCommandError(400, badRequest, "ForceRevisionCreationStrategy", `{"Type":"PUT","Id":"x","Document":{},"ForceRevisionCreationStrategy":1}`)
	wantCommandError(400, badRequest, "property Patch is missing", `{"Type":"PATCH","Id":"x"}`)
	wantCommandError(400, badRequest, "property Id of a patch", `{"Type":"PATCH","Patch":{"Script":"this.a = 1"}}`)
	wantCommandError(400, badRequest, "property CreateIfMissing is 5", `{"Type":"PATCH","Id":"x","Patch":{"Script":"this.a = 1"},"CreateIfMissing":5}`)
	wantCommandError(400, badRequest, "property Ids", `{"Type":"BatchPATCH","Patch":{"Script":"this.a = 1"}}`)
	wantCommandError(400, badRequest, "property Ids is 5", `{"Type":"BatchPATCH","Patch":{"Script":"this.a = 1"},"Ids":[5]}`)
	wantCommandError(400, badRequest, "TransactionMode ClusterWide", `{"Type":"CompareExchangePUT","Id":"x","Index":0,"Document":{"Object":1}}`)
	wantCommandError(400, badRequest, "TransactionMode ClusterWide", `{"Type":"CompareExchangeDELETE","Id":"x","Index":7}`)
	wantBodyError := func(status int, class, substring, body string) {
		t.Helper()
		n.Want(status, "POST", apitest.BulkDocsPath, body).WantError(t, class, substring)
	}
	const parseError = "Documents.DocumentParseException"
	wantBodyError(400, parseError, "empty", ``)
	wantBodyError(400, badRequest, "a JSON object", `[]`)
	wantBodyError(400, badRequest, "property Commands is missing", `{"Commands":null}`)
	wantBodyError(400, badRequest, `property Commands is {}`, `{"Commands":{}}`)
	wantBodyError(400, badRequest, "property TransactionMode", `{"Commands":[],"TransactionMode":1}`)
	wantBodyError(400, parseError, `line 1, column 16: property "Commands" appears twice`, `{"Commands":[],"Commands":[]}`)
	wantBodyError(400, parseError, "line 2, column 3", "{\"Commands\":\n[ }")
}

// Clients differ in the order of properties, the case of command types, and the nulls and unknown
// properties that they send; all are accepted. The second half of the test checks the parameters
// that make a batch wait for replicas and indexes: an invalid or impossible value is rejected
// before anything is written.
func TestBulkDocs_AcceptsClientVariations(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantResults := func(results int, body string) apitest.Response {
		t.Helper()
		resp := n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, body, "Content-Type", "text/plain;charset=UTF-8")
		if got, _ := resp.Get(t, "Results").([]any); len(got) != results {
			t.Errorf("%d results, want %d: %s", len(got), results, resp.Body)
		}
		return resp
	}
	wantResults(0, `{"Commands":[]}`)
	wantResults(0, `{"Commands":[],"TransactionMode":"SingleNode","Unknown":{"a":[1]}}`)
	wantResults(0, `{"Commands":[],"TransactionMode":null}`)
	wantResults(1, `{"Commands":[{"Unknown":[{}],"Document":{"v":1},"OriginalChangeVector":"A:1-x","ChangeVector":null,"Id":"a","ForceRevisionCreationStrategy":"None","Type":"put"}]}`)
	wantResults(1, `{"Commands":[{"Document":{"v":1},"Id":"gone","Type":"Delete"}]}`).WantField(t, false, "Results", 0, "Deleted")
	if id, _ := wantResults(1, `{"Commands":[{"Id":null,"Document":{},"Type":"PUT"}]}`).Get(t, "Results", 0, "@id").(string); strings.Count(id, "-") != 4 {
		t.Errorf("the id for null is %q, want a GUID", id)
	}
	n.Want(http.StatusCreated, "POST",
		apitest.BulkDocsPath+"?&waitForReplicasTimeout=00:00:30&numberOfReplicasToWaitFor=majority&waitForIndexesTimeout=00:00:03"+
			"&waitForIndexThrow=true", `{"Commands":[{"Type":"DELETE","Id":"a"}]}`)
	n.Want(http.StatusInternalServerError, "POST", apitest.BulkDocsPath+"?&waitForReplicasTimeout=00:00:30&numberOfReplicasToWaitFor=2", `{"Commands":[]}`).
		WantError(t, "RavenTimeoutException", "no replicas")
	n.Want(http.StatusCreated, "POST",
		apitest.BulkDocsPath+"?waitForReplicasTimeout=1.00:00:00&numberOfReplicasToWaitFor=2&throwOnTimeoutInWaitForReplicas=false",
		`{"Commands":[]}`)
	for _, invalid := range []string{
		"numberOfReplicasToWaitFor=most", "numberOfReplicasToWaitFor=-1", "waitForReplicasTimeout=soon", "throwOnTimeoutInWaitForReplicas=1",
		"waitForIndexesTimeout=-00:00:03", "waitForIndexesTimeout=3", "waitForIndexThrow=perhaps",
	} {
		name, _, _ := strings.Cut(invalid, "=")
		n.Want(http.StatusBadRequest, "POST", apitest.BulkDocsPath+"?"+invalid,
			`{"Commands":[{"Type":"PUT","Id":"waiting","Document":{}}]}`).WantError(t, "BadRequestException", name)
	}
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=waiting", "")
}

// Later commands see the effects of earlier commands in the same batch.
func TestBulkDocs_CommandsSeeEarlierWritesToSameID(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	postBatch := func(status int, commands string) apitest.Response {
		t.Helper()
		return n.Want(status, "POST", apitest.BulkDocsPath, `{"Commands":[`+commands+`]}`)
	}
	put := func(v int, more string) string {
		return fmt.Sprintf(`{"Type":"PUT","Id":"a","Document":{"v":%d}%s}`, v, more)
	}
	const remove = `{"Type":"DELETE","Id":"A"}`
	staleVector, _ := postBatch(201, put(1, `,"ChangeVector":""`)+","+put(2, "")).Get(t, "Results", 0, "@change-vector").(string)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, 2.0, "Results", 0, "v")
	postBatch(409, put(3, `,"ChangeVector":"`+staleVector+`"`)).WantError(t, "ConcurrencyException", staleVector)
	currentVector := strings.Trim(n.Want(http.StatusOK, "HEAD", apitest.DocsPath+"?id=a", "").Header.Get("ETag"), `"`)
	// The first put changes the change vector, so the second put conflicts.
	postBatch(409, put(3, `,"ChangeVector":"`+currentVector+`"`)+","+put(4, `,"ChangeVector":"`+currentVector+`"`))
	postBatch(409, put(3, "")+","+put(4, `,"ChangeVector":""`))
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, 2.0, "Results", 0, "v")

	resp := postBatch(201, remove+","+put(5, `,"ChangeVector":""`)+","+remove+","+remove)
	resp.WantField(t, true, "Results", 0, "Deleted")
	resp.WantField(t, true, "Results", 2, "Deleted")
	resp.WantField(t, false, "Results", 3, "Deleted")
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=a", "")

	// Moving a document to another collection requires a delete first, which may be in the same
	// batch.
	inOrders := `{"Type":"PUT","Id":"a","Document":{"@metadata":{"@collection":"Orders"}}}`
	postBatch(201, `{"Type":"PUT","Id":"a","Document":{"@metadata":{"@collection":"Users"}}}`)
	postBatch(400, inOrders).WantError(t, "DocumentCollectionMismatchException", "Users")
	postBatch(201, remove+","+inOrders).WantField(t, "Orders", "Results", 1, "@collection")
}

func TestBulkDocs_AppliesTenThousandCommandsAtomically(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	var body strings.Builder
	const count = 10_000
	for i := range count {
		fmt.Fprintf(&body, `,{"Document":{"i":%d,"@metadata":{"@collection":"Many"}},"Id":"many/%d","Type":"PUT"}`, i, i)
	}
	commands := body.String()[1:]
	n.Want(http.StatusConflict, "POST", apitest.BulkDocsPath, `{"Commands":[`+commands+`,{"Type":"DELETE","Id":"many/7","ChangeVector":"A:1-x"}]}`)
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, 0.0, "CountOfDocuments")
	resp := n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, `{"Commands":[`+commands+`]}`)
	resp.WantField(t, "many/9999", "Results", count-1, "@id")
	n.Want(http.StatusOK, "GET", "/databases/db1/collections/stats", "").WantField(t, float64(count), "Collections", "Many")
	page := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?startsWith=many/&start=9990&pageSize=1000000", "")
	if got, _ := page.Get(t, "Results").([]any); len(got) != 10 {
		t.Errorf("%d results, want 10", len(got))
	}
}
