package taskapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const definitionsPath = "/databases/db1/admin/definitions"

// definitionsBody returns a request body with definition files, which are given as alternating
// paths and contents.
func definitionsBody(pairs ...string) string {
	var files []string
	for i := 0; i < len(pairs); i += 2 {
		files = append(files, fmt.Sprintf(`{"File":%q,"Definition":%s}`, pairs[i], pairs[i+1]))
	}
	return `{"Definitions":[` + strings.Join(files, ",") + `]}`
}

// deploy posts definition files with the query string params, and checks the response. wantApplied
// is false if the server must apply nothing, as in a dry run or after it refuses a file.
//
// Each change in the response is formatted as its action, file and note, separated by spaces, and
// must start with the corresponding element of want. If want is empty, there must be no changes.
// deploy returns the ID of the plan.
func deploy(n *apitest.Node, params, body string, wantApplied bool, want ...string) string {
	n.T.Helper()
	var resp struct {
		Changes []struct{ Action, File, Note string }
		Plan    string
		Applied bool
	}
	if err := json.Unmarshal([]byte(n.Want(http.StatusOK, "POST", definitionsPath+params, body).Body), &resp); err != nil {
		n.T.Fatal(err)
	}
	var got []string
	for i, c := range resp.Changes {
		if got = append(got, c.Action+" "+c.File+" "+c.Note); i < len(want) && strings.HasPrefix(got[i], want[i]) {
			got[i] = want[i]
		}
	}
	if diff := cmp.Diff(want, got); diff != "" || resp.Applied != wantApplied {
		n.T.Fatalf("Applied = %v, want the argument wantApplied of this call; changes (-want +got):\n%s", resp.Applied, diff)
	}
	return resp.Plan
}

const ordersIndex = `{"Name":"Orders/ByName","Maps":["from o in docs.Orders select new { o.Name }"]}`

// The test deploys definition files to the source node; deploying them again must change nothing.
// It copies their export to the target node, whose own export must be identical, and where the
// backup task and the subscription with a webhook must start disabled. Finally, pruning deletes
// every definition that has no file, but is refused if there are no files at all.
func TestDefinitions_RoundTrip(t *testing.T) {
	t.Parallel()
	source, target := startBackupNode(t), startBackupNode(t)
	files := definitionsBody(
		"indexes/a.json", `{"Name":"Orders/ByName","Maps":["from o in docs.Orders select new { o.Name }"],"Fields":{"Name":{"Indexing":"Search","Analyzer":"Folded"}}}`,
		"analyzers/b.json", `{"Name":"Folded","Code":"{\"Tokenizer\":\"Standard\",\"Filters\":[\"LowerCase\"]}"}`,
		"sorters/c.json", `{"Name":"Sizes","Code":"size => size.length"}`,
		"subscriptions/d.json", `{"Name":"new","Query":"from Orders","Retries":3,"RetryAfter":"00:00:05"}`,
		"subscriptions/e.json", `{"Name":"hook","Query":"from Orders","Webhook":{"Url":"https://example.invalid/orders","SecretName":"hook"}}`,
		"backups/f.json", `{"Name":"rare",`+rareSchedule+`}`,
		"settings/Revisions.json", `{"Collections":{"Orders":{}}}`,
		"settings/conflict-resolution.json", `{"ResolveToLatest":false}`,
		"settings/time-series.json", `{"Collections":{"Orders":{"RawPolicy":{"RetentionTime":{"Value":60,"Unit":"Second"}}}}}`,
	)
	deploy(source, "", files, true, "Create settings/Revisions.json", "Create settings/conflict", "Create settings/time",
		"Create analyzers/b", "Create sorters/c", "Create indexes/a",
		"Create subscriptions/d", "Create subscriptions/e.json it starts disabled", "Create backups/f.json it starts disabled")
	deploy(source, "?prune=true", files, true)
	checkSchemas(source)

	exported := source.Want(http.StatusOK, "GET", definitionsPath, "").Body
	target.Want(http.StatusOK, "POST", definitionsPath, exported)
	if diff := cmp.Diff(exported, target.Want(http.StatusOK, "GET", definitionsPath, "").Body); diff != "" {
		t.Error(diff)
	}
	for task, state := range map[string]string{
		"Backup&taskName=rare": "Disabled", "Subscription&taskName=hook": "Disabled", "Subscription&taskName=new": "Enabled",
	} {
		target.Want(http.StatusOK, "GET", "/databases/db1/task?type="+task, "").WantField(t, state, "TaskState")
	}

	deploy(target, "?prune=true", definitionsBody("settings/expiration.json", `{}`), true, "Create settings/expiration",
		"Delete backups/rare", "Delete subscriptions/hook", "Delete subscriptions/new",
		"Delete indexes/Orders_ByName.json", "Delete sorters/Sizes", "Delete analyzers/Folded",
		"Delete settings/conflict", "Delete settings/revisions", "Delete settings/time")
	deploy(target, "", definitionsBody("settings/expiration.json", `{}`), true)
	target.Want(http.StatusBadRequest, "POST", definitionsPath+"?prune=true", definitionsBody())
}

func TestDefinitions_OneInvalidFileChangesNothing(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	deploy(n, "", definitionsBody(
		"settings/expiry.json", `{}`, "indexes/good.json", ordersIndex, "indexes/map.json",
		`{"Name":"a","Maps":["from"]}`, "indexes/typo.json",
		`{"Name":"b","Maps":["from o in docs.Orders select new { o.A }"],"Feilds":{"A":{}}}`,
		"subscriptions/query.json", `{"Name":"a","Query":"form Orders"}`, "backups/key.json", `{"Name":"a","BackupEncryptionSettings":{"Key":"`+backupKey+`"}}`,
		"etl/string.json", `{"Name":"a","EtlType":"Raven","ConnectionStringName":"dw","Transforms":[{"Name":"t","Collections":["Orders"]}]}`,
	), false, "Refused settings/expiry.json there is no such setting", "Create indexes/good", "Refused indexes/map",
		`Refused indexes/typo.json the property "Feilds" is unknown`,
		"Refused subscriptions/query", "Refused backups/key.json BackupEncryptionSettings.Key is a secret", `Refused etl/string.json no connection string "dw"`)
	deploy(n, "", definitionsBody(), true)
}

// A plan from a dry run is refused (409) once the database has changed. A change to an index with
// the lock mode LockedError makes the server refuse all files. With LockedIgnore, the index stays
// as it is (action Locked) and the other changes are applied. The action Keep marks a definition
// that has no file and is not pruned.
func TestDefinitions_RespectLocksAndApprovedPlan(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	changed := definitionsBody("indexes/a.json", strings.Replace(ordersIndex, "o.Name", "o.Name, o.City", 1))
	planID := deploy(n, "?dryRun=true", changed, false, "Create")
	deploy(n, "", definitionsBody("indexes/a.json", ordersIndex), true, "Create")
	n.Want(http.StatusConflict, "POST", definitionsPath+"?plan="+planID, changed)

	lock := func(mode string) {
		n.Want(http.StatusNoContent, "POST", "/databases/db1/indexes/set-lock", `{"IndexNames":["Orders/ByName"],"Mode":"`+mode+`"}`)
	}
	lock("LockedError")
	deploy(n, "", definitionsBody("indexes/a.json", ordersIndex), true)
	deploy(n, "", changed, false, "Refused")
	lock("LockedIgnore")
	deploy(n, "", changed, true, "Locked")
	deploy(n, "?prune=true", definitionsBody("settings/refresh.json", `{}`), true, "Create", "Locked")
	lock("Unlock")
	deploy(n, "", changed, true, "Update indexes/a.json it is built side by side", "Keep settings/refresh")
}

// The secrets are the key of a backup task and the path of a webhook's URL, "canary". The export
// masks both, so a node that lacks them refuses the files. The original node keeps its stored
// secrets when it applies changed copies of those files.
func TestDefinitions_SecretsAreNeitherExportedNorLost(t *testing.T) {
	t.Parallel()
	n, other := startBackupNode(t), startBackupNode(t)
	n.Want(http.StatusCreated, "POST", putBackupPath,
		`{"Name":"rare",`+rareSchedule+`,"BackupEncryptionSettings":{"EncryptionMode":"UseProvidedKey","Key":"`+backupKey+`"}}`)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/subscriptions",
		`{"Name":"hook","Query":"from Orders","Disabled":true,"Webhook":{"Url":"https://example.invalid/canary"}}`)
	exported := n.Want(http.StatusOK, "GET", definitionsPath, "").Body
	if strings.Contains(exported, "canary") || strings.Contains(exported, backupKey) {
		t.Errorf("the export contains a secret: %s", exported)
	}
	deploy(other, "", exported, false, "Refused subscriptions/hook.json", "Refused backups/rare.json")

	deploy(n, "", strings.NewReplacer("from Orders", "from Users", "0 0 29", "0 1 29").Replace(exported), true,
		"Update subscriptions/hook", "Update backups/rare")
	n.Want(http.StatusOK, "GET", "/databases/db1/subscriptions/state?name=hook", "").WantField(t, "https://example.invalid/canary", "Webhook", "Url")
	task := n.Want(http.StatusOK, "GET", "/databases/db1/task?type=Backup&taskName=rare", "")
	task.WantField(t, "Enabled", "TaskState")
	task.WantField(t, true, "IsEncrypted")
}

func TestDefinitions_DeploysUniqueConstraints(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	files := definitionsBody("unique-constraints/a.json", `{"Name":"Emails","Collection":"Users","Fields":["Email"]}`)
	deploy(n, "", files, false, "Refuse")
	n.Want(http.StatusNoContent, "PUT", "/databases/db1/admin/configuration/settings", `{"Consistency.Mode":"Strict"}`)
	deploy(n, "", files, true, "Create unique-constraints/a.json")
	deploy(n, "", n.Want(http.StatusOK, "GET", definitionsPath, "").Body, true)
	checkSchemas(n)
	deploy(n, "", strings.Replace(files, "Users", "People", 1), false, "Refuse")
	deploy(n, "?prune=true", strings.Replace(files, "Emails", "New", 1), true, "Create unique", "Delete unique-constraints/Emails")
}
