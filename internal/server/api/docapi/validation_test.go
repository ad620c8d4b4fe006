package docapi_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const (
	schemasPath     = "/databases/db1/admin/schema-validation/config"
	shortEmails     = `{"ValidatorsPerCollection":{"users":{"Schema":"{\"properties\":{\"Email\":{\"maxLength\":1}}}"}}}`
	lengthViolation = `'Email': maxLength is 1, but the value is \"long\"`
)

func TestSchema_AppliesToEveryWritePath(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"Available", "Strict"} {
		n := apitest.Start(t)
		n.Want(204, "PUT", "/databases/db1/admin/configuration/settings", `{"Consistency.Mode":"`+mode+`"}`)
		n.Want(200, "POST", "/databases/db1/admin/revisions/config", `{"Default":{}}`)
		invalidRevision := n.Want(201, "PUT", "/databases/db1/docs?id=a", emailDoc("long")).Get(t, "ChangeVector")
		n.Want(200, "POST", schemasPath, shortEmails)
		n.Want(201, "PUT", "/databases/db1/attachments?id=a&name=exempt", "text")
		n.Want(201, "PUT", "/databases/db1/docs?id=a", emailDoc("a"))

		batch := `"Commands":[` + emailPut("b", "b") + "," + emailPut("a", "long") + "]}"
		for _, request := range [][3]string{
			{"PUT", "/docs?id=a", emailDoc("long")},
			{"POST", "/bulk_docs", "{" + batch},
			{"POST", "/bulk_docs", `{"TransactionMode":"ClusterWide",` + batch},
			{"POST", "/bulk_docs", `{"Commands":[{"Id":"a","Type":"JsonPatch","JsonPatch":{"Operations":[{"op":"add","path":"/Email","value":"long"}]}}]}`},
			{"POST", "/bulk_insert?id=" + n.NextOperationID(), "[" + emailPut("a", "long") + "]"},
			{"PATCH", "/docs?id=a", `{"Patch":{"Script":"this.Email = 'long'"}}`},
			{"PATCH", "/docs?id=a", fmt.Sprintf(`{"Patch":{"Script":%q}}`, "put('b', "+emailDoc("long")+")")},
			{"PATCH", "/queries", `{"Query":{"Query":"from Users update { this.Email = 'long' }"}}`},
			{"POST", "/revisions/revert/docs", fmt.Sprintf(`{"IdToChangeVector":{"a":%q}}`, invalidRevision)},
			{"POST", "/smuggler/import?format=lines", emailDoc("long")},
			{"POST", "/smuggler/import?format=lines&dryRun=true", emailDoc("long")},
		} {
			resp := n.Do(request[0], "/databases/db1"+request[1], request[2])
			if request[1] == "/queries" {
				resp = n.AwaitStartedOperation(resp)
			}
			if !strings.Contains(resp.Body, lengthViolation) {
				t.Errorf("%s, %v: got %d %s, want the violation", mode, request, resp.Status, resp.Body)
			}
			n.Want(200, "GET", "/databases/db1/docs?id=a", "").WantField(t, "a", "Results", 0, "Email")
			n.Want(200, "GET", "/databases/db1/collections/stats", "").WantField(t, 1.0, "Collections", "Users")
		}
		n.CheckStorage()
	}
}

func TestSchema_DoesNotRejectRetryOfCommittedTransaction(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for range 2 {
		n.Want(201, "POST", "/databases/db1/bulk_docs?raft-request-id=r", `{"TransactionMode":"ClusterWide","Commands":[`+emailPut("a", "long")+"]}")
		n.Want(200, "POST", schemasPath, shortEmails)
	}
}

func TestSchema_IsReturnedInDocumentedSpelling(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(200, "POST", schemasPath, `{"validatorspercollection":{"users":{"schema":"false"}}}`)
	n.Want(200, "GET", "/databases/db1/schema-validation/config", "").WantField(t, "false", "ValidatorsPerCollection", "users", "Schema")
}

func TestSchema_AuditFindsStoredViolations(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(201, "POST", "/databases/db1/bulk_docs", `{"Commands":[`+emailPut("a", "a")+","+emailPut("b", "long")+"]}")
	const auditPath = "/databases/db1/schema-validation/validate"
	n.Want(400, "POST", auditPath, `{"Collection":"Users"}`)
	n.Want(400, "POST", auditPath, `{"Collection":"Users","SchemaDefinition":"{\"$ref\":\"#\"}"}`).WantError(t, "BadRequestException", "cycle")
	n.Want(200, "POST", schemasPath, shortEmails)

	first := n.AwaitStartedOperation(n.Want(202, "POST", auditPath, `{"Collection":"Users","MaxDocumentsToValidate":1}`))
	first.WantField(t, 0.0, "Result", "ErrorCount")
	first.WantField(t, 1.0, "Result", "LastEtag")
	rest := n.AwaitStartedOperation(n.Want(202, "POST", auditPath, `{"Collection":"Users","StartEtag":2}`))
	rest.WantField(t, 1.0, "Result", "ValidatedCount")
	rest.WantField(t, strings.ReplaceAll(lengthViolation, `\`, ""), "Result", "Errors", "b")
	rest.WantField(t, "b", "Result", "Documents", 0, "Id")
	rest.WantField(t, "/Email", "Result", "Documents", 0, "Violations", 0, "Pointer")
}

func TestSchema_ImportKeepsSchemasOfOtherCollections(t *testing.T) {
	t.Parallel()
	source, target := apitest.Start(t), apitest.Start(t)
	source.Want(201, "PUT", "/databases/db1/docs?id=older", emailDoc("long"))
	source.Want(200, "POST", schemasPath, shortEmails)
	target.Want(200, "POST", schemasPath, `{"ValidatorsPerCollection":{"USERS":{"Schema":"true"},"@empty":{"Schema":"false"}}}`)
	target.Want(200, "POST", "/databases/db1/smuggler/import", source.Want(200, "GET", "/databases/db1/smuggler/export?compression=none", "").Body)
	target.Want(200, "GET", "/databases/db1/docs?id=older", "")
	target.Want(400, "PUT", "/databases/db1/docs?id=a", emailDoc("long")).WantError(t, "SchemaValidationException", "maxLength")
	target.Want(400, "PUT", "/databases/db1/docs?id=a", `{}`)
}

func TestSchemaAndArchival_OfEarlierReleaseStayInactive(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	fields := `{"DataArchival":{"Disabled":false},"SchemaValidation":` + shortEmails + "}"
	if _, err := n.Server.Propose(t.Context(), "", state.PutRecordFields{Name: "db1", Fields: []byte(fields)}); err != nil {
		t.Fatal(err)
	}
	record := n.Want(200, "GET", "/admin/databases?name=db1", "")
	n.Want(201, "PUT", "/admin/databases?name=db1", record.Body, "ETag", record.DatabaseRecordETag(t))
	wantStatus := func(status int) {
		t.Helper()
		n.Want(status, "PUT", "/databases/db1/docs?id=a", emailDoc("long"))
		n.Want(status, "PUT", "/databases/db1/docs?id=b", `{"@metadata":{"@archive-at":"soon"}}`)
	}
	wantStatus(201)
	n.Want(200, "GET", "/databases/db1/schema-validation/config", "").WantField(t, nil, "ValidatorsPerCollection", "users")
	n.Want(200, "GET", "/databases/db1/data-archival/config", "").WantField(t, nil)

	n.Want(200, "POST", schemasPath, shortEmails)
	n.Want(200, "POST", "/databases/db1/admin/data-archival/config", `{"Disabled":false}`)
	wantStatus(400)
}

func TestSchema_LookaheadNeedsClusterVersion(t *testing.T) {
	t.Parallel()
	const schemas = `{"ValidatorsPerCollection":{"users":{"Schema":"{\"pattern\":\"%s\"}"}}}`
	older := apitest.StartWith(t, memfs.New(), apitest.NewHandler, "--Cluster.MaximalAllowedClusterVersion=9")
	older.Want(200, "POST", schemasPath, fmt.Sprintf(schemas, "a."))
	if resp := older.Do("POST", schemasPath, fmt.Sprintf(schemas, "(?=a)")); !strings.Contains(resp.Body, "invalid in RE2") {
		t.Errorf("got %d %s, want a refusal", resp.Status, resp.Body)
	}
	apitest.Start(t).Want(200, "POST", schemasPath, fmt.Sprintf(schemas, "(?=a)"))
}
