package taskapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const (
	allGuarantees   = "map[Consistency.Mode:Strict Consistency.WriteConcern:Majority] 1"
	emailConstraint = `{"Name":"Emails","Collection":"Users","Fields":["Email"]}`
)

// wantGuarantees checks the consistency settings of a database, followed by its number of constraints.
func wantGuarantees(n *apitest.Node, name, want string) {
	n.T.Helper()
	d, _ := n.Server.Cluster().State().Database(name)
	if got := fmt.Sprint(state.Guarantees(d.Settings), len(d.ActiveUniqueDefinitions())); got != want {
		n.T.Errorf("guarantees of %s = %s, want %s", name, got, want)
	}
}

func TestImport_GivesGuaranteesOnlyToNewDatabases(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const user = `{"Email":"a","@metadata":{"@id":"u/1","@collection":"Users"}}`
	n.Want(http.StatusNoContent, "PUT", "/databases/db1/admin/configuration/settings",
		`{"consistency.mode":"strict","Consistency.WriteConcern":"Majority","Not.Exported":"1"}`)
	n.Want(http.StatusOK, "PUT", "/databases/db1/admin/unique-constraints", emailConstraint)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=u/1", user)
	exported := n.Want(http.StatusOK, "GET", "/databases/db1/smuggler/export", "").Body
	for _, name := range []string{"copy", "used", "duplicates"} {
		n.Want(http.StatusCreated, "PUT", "/admin/databases?name="+name, `{}`)
	}
	f := func(name, file, want string, wantLeftOut ...string) {
		t.Helper()
		report := n.Want(http.StatusOK, "POST", "/databases/"+name+"/smuggler/import", file).Get(t)
		leftOut, _ := report.(map[string]any)["LeftOut"].([]any)
		if len(leftOut) != len(wantLeftOut) {
			t.Fatalf("LeftOut = %q, want %q", leftOut, wantLeftOut)
		}
		for i, text := range wantLeftOut {
			if !strings.Contains(leftOut[i].(string), text) {
				t.Errorf("LeftOut[%d] = %q, want %q in it", i, leftOut[i], text)
			}
		}
		wantGuarantees(n, name, want)
	}
	f("copy", exported, allGuarantees)
	f("copy", exported, allGuarantees)
	n.Want(http.StatusConflict, "PUT", "/databases/copy/docs?id=u/2", strings.Replace(user, "u/1", "u/2", 1))
	f("copy", `{"BuildVersion":54,"DatabaseRecord":{"Settings":{"Consistency.WriteConcern":"Local"}}}`, allGuarantees, "its own value")

	n.Want(http.StatusCreated, "PUT", "/databases/used/docs?id=own", `{}`)
	f("used", exported, "map[] 0", "Mode=Strict", "WriteConcern=Majority", "Emails")

	f("duplicates", `{"BuildVersion":54,"DatabaseRecord":{"Settings":{"Consistency.Mode":"Strict"},"UniqueConstraints":[`+
		emailConstraint+`,{}]},"Docs":[`+user+","+strings.Replace(user, "u/1", "u/2", 1)+`]}`,
		"map[Consistency.Mode:Strict] 0", "1 duplicate value", "Collection")
}

func TestDefinitions_ChangeOnlyTheGuaranteesThatAFileNames(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	files := func(consistency string) string {
		return definitionsBody("unique-constraints/a.json", emailConstraint, "settings/consistency.json", consistency)
	}
	deploy(n, "", files(`{"Mode":"Available"}`), false, "Create settings", "Refused unique")
	deploy(n, "", files(`{"Mode":"Strict"}`), true, "Create settings", "Create unique")
	deploy(n, "", files(`{"WriteConcern":"majority"}`), true, "Update settings")
	deploy(n, "", files(`{"Mode":"Strict"}`), true)
	deploy(n, "?prune=true", definitionsBody("unique-constraints/a.json", emailConstraint), true)
	for _, refused := range []string{`{"Mode":"Available"}`, `{"Mode":"Odd"}`, `{"Mod":"Strict"}`, `{"WriteTimeoutInSec":0}`, `{}`} {
		deploy(n, "", files(refused), false, "Refused settings")
	}
	wantGuarantees(n, "db1", allGuarantees)
	checkSchemas(n)

	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=copy", `{}`)
	n.Want(http.StatusOK, "POST", "/databases/copy/admin/definitions", n.Want(http.StatusOK, "GET", definitionsPath, "").Body)
	wantGuarantees(n, "copy", allGuarantees)
}
