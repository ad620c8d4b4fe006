package api_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const definitionsPath = "/databases/db1/admin/definitions"

// filesOf returns the body for files, which are given as path and text in turn.
func filesOf(pairs ...string) string {
	var files []string
	for i := 0; i < len(pairs); i += 2 {
		files = append(files, fmt.Sprintf(`{"File":%q,"Definition":%s}`, pairs[i], pairs[i+1]))
	}
	return `{"Definitions":[` + strings.Join(files, ",") + `]}`
}

// deploy posts files, and compares the start of each change's action, file and note. It returns the ID of the plan.
func (n *node) deploy(params, body string, applied bool, want ...string) string {
	n.t.Helper()
	var told struct {
		Changes []struct{ Action, File, Note string }
		Plan    string
		Applied bool
	}
	if err := json.Unmarshal([]byte(n.want(http.StatusOK, "POST", definitionsPath+params, body).body), &told); err != nil {
		n.t.Fatal(err)
	}
	var got []string
	for i, c := range told.Changes {
		if got = append(got, c.Action+" "+c.File+" "+c.Note); i < len(want) && strings.HasPrefix(got[i], want[i]) {
			got[i] = want[i]
		}
	}
	if diff := cmp.Diff(want, got); diff != "" || told.Applied != applied {
		n.t.Fatalf("applied: %v\n%s", told.Applied, diff)
	}
	return told.Plan
}

const ordersIndex = `{"Name":"Orders/ByName","Maps":["from o in docs.Orders select new { o.Name }"]}`

func TestDefinitions_ArriveAsTheyLeft(t *testing.T) {
	from, to := startBackupNode(t), startBackupNode(t)
	files := filesOf(
		"indexes/a.json", `{"Name":"Orders/ByName","Maps":["from o in docs.Orders select new { o.Name }"],"Fields":{"Name":{"Indexing":"Search","Analyzer":"Folded"}}}`,
		"analyzers/b.json", `{"Name":"Folded","Code":"{\"Tokenizer\":\"Standard\",\"Filters\":[\"LowerCase\"]}"}`,
		"sorters/c.json", `{"Name":"Sizes","Code":"size => size.length"}`,
		"subscriptions/d.json", `{"Name":"new","Query":"from Orders","Retries":3,"RetryAfter":"00:00:05"}`,
		"subscriptions/e.json", `{"Name":"hook","Query":"from Orders","Webhook":{"Url":"https://example.invalid/orders","SecretName":"hook"}}`,
		"backups/f.json", `{"Name":"rare",`+rarely+`}`,
		"settings/Revisions.json", `{"Collections":{"Orders":{}}}`,
		"settings/conflict-resolution.json", `{"ResolveToLatest":false}`,
		"settings/time-series.json", `{"Collections":{"Orders":{"RawPolicy":{"RetentionTime":{"Value":60,"Unit":"Second"}}}}}`,
	)
	from.deploy("", files, true, "Create settings/Revisions.json", "Create settings/conflict", "Create settings/time", "Create analyzers/b", "Create sorters/c", "Create indexes/a",
		"Create subscriptions/d", "Create subscriptions/e.json it starts disabled", "Create backups/f.json it starts disabled")
	from.deploy("?prune=true", files, true)

	exported := from.want(http.StatusOK, "GET", definitionsPath, "").body
	to.want(http.StatusOK, "POST", definitionsPath, exported)
	if diff := cmp.Diff(exported, to.want(http.StatusOK, "GET", definitionsPath, "").body); diff != "" {
		t.Error(diff)
	}
	for task, state := range map[string]string{"Backup&taskName=rare": "Disabled", "Subscription&taskName=hook": "Disabled", "Subscription&taskName=new": "Enabled"} {
		to.want(http.StatusOK, "GET", "/databases/db1/task?type="+task, "").wantMember(t, state, "TaskState")
	}

	to.deploy("?prune=true", filesOf("settings/expiration.json", `{}`), true, "Create settings/expiration", "Delete backups/rare", "Delete subscriptions/hook", "Delete subscriptions/new",
		"Delete indexes/Orders_ByName.json", "Delete sorters/Sizes", "Delete analyzers/Folded", "Delete settings/conflict", "Delete settings/revisions", "Delete settings/time")
	to.deploy("", filesOf("settings/expiration.json", `{}`), true)
	to.want(http.StatusBadRequest, "POST", definitionsPath+"?prune=true", filesOf())
}

func TestDefinitions_OneWrongFileChangesNothing(t *testing.T) {
	n := startBackupNode(t)
	n.deploy("", filesOf(
		"settings/expiry.json", `{}`, "indexes/good.json", ordersIndex, "indexes/map.json", `{"Name":"a","Maps":["from"]}`, "indexes/typo.json", `{"Name":"b","Maps":["from o in docs.Orders select new { o.A }"],"Feilds":{"A":{}}}`,
		"subscriptions/query.json", `{"Name":"a","Query":"form Orders"}`, "backups/key.json", `{"Name":"a","BackupEncryptionSettings":{"Key":"`+backupKey+`"}}`,
		"etl/string.json", `{"Name":"a","EtlType":"Raven","ConnectionStringName":"dw","Transforms":[{"Name":"t","Collections":["Orders"]}]}`,
	), false, "Refused settings/expiry.json there is no such setting", "Create indexes/good", "Refused indexes/map", `Refused indexes/typo.json the property "Feilds" is unknown`,
		"Refused subscriptions/query", "Refused backups/key.json BackupEncryptionSettings.Key is a secret", `Refused etl/string.json no connection string "dw"`)
	n.deploy("", filesOf(), true)
}

func TestDefinitions_RespectLocksAndWhatWasShown(t *testing.T) {
	n := startBackupNode(t)
	changed := filesOf("indexes/a.json", strings.Replace(ordersIndex, "o.Name", "o.Name, o.City", 1))
	shown := n.deploy("?dryRun=true", changed, false, "Create")
	n.deploy("", filesOf("indexes/a.json", ordersIndex), true, "Create")
	n.want(http.StatusConflict, "POST", definitionsPath+"?plan="+shown, changed)

	lock := func(mode string) {
		n.want(http.StatusNoContent, "POST", "/databases/db1/indexes/set-lock", `{"IndexNames":["Orders/ByName"],"Mode":"`+mode+`"}`)
	}
	lock("LockedError")
	n.deploy("", filesOf("indexes/a.json", ordersIndex), true)
	n.deploy("", changed, false, "Refused")
	lock("LockedIgnore")
	n.deploy("", changed, true, "Locked")
	n.deploy("?prune=true", filesOf("settings/refresh.json", `{}`), true, "Create", "Locked")
	lock("Unlock")
	n.deploy("", changed, true, "Update indexes/a.json it is built side by side", "Keep settings/refresh")
}

func TestDefinitions_SecretsStayWhereTheyAre(t *testing.T) {
	n, other := startBackupNode(t), startBackupNode(t)
	n.want(http.StatusCreated, "POST", putBackup, `{"Name":"rare",`+rarely+`,"BackupEncryptionSettings":{"EncryptionMode":"UseProvidedKey","Key":"`+backupKey+`"}}`)
	n.want(http.StatusCreated, "PUT", "/databases/db1/subscriptions", `{"Name":"hook","Query":"from Orders","Disabled":true,"Webhook":{"Url":"https://example.invalid/canary"}}`)
	exported := n.want(http.StatusOK, "GET", definitionsPath, "").body
	if strings.Contains(exported, "canary") || strings.Contains(exported, backupKey) {
		t.Errorf("the export has a secret: %s", exported)
	}
	other.deploy("", exported, false, "Refused subscriptions/hook.json", "Refused backups/rare.json")

	n.deploy("", strings.NewReplacer("from Orders", "from Users", "0 0 29", "0 1 29").Replace(exported), true, "Update subscriptions/hook", "Update backups/rare")
	n.want(http.StatusOK, "GET", "/databases/db1/subscriptions/state?name=hook", "").wantMember(t, "https://example.invalid/canary", "Webhook", "Url")
	task := n.want(http.StatusOK, "GET", "/databases/db1/task?type=Backup&taskName=rare", "")
	task.wantMember(t, "Enabled", "TaskState")
	task.wantMember(t, true, "IsEncrypted")
}
