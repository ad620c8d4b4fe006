package docapi_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// historyDump returns a dump of a document with the given versions, one per day. The last is current.
func historyDump(emails ...string) string {
	var items []string
	for i, email := range emails {
		const item = `{"Email":%q,"@metadata":{"@id":"a","@collection":"Users","@flags":"HasRevisions",` +
			`"@change-vector":"B:%d-AAAAAAAAAAAAAAAAAAAAAA","@last-modified":"2001-01-%02dT00:00:00.0000000Z"}}`
		items = append(items, fmt.Sprintf(item, email, i+1, i+1))
	}
	return `{"BuildVersion":60,"Docs":[` + items[len(items)-1] + `],"RevisionDocuments":[` + strings.Join(items, ",") + `]}`
}

// wantHistory compares the revisions of the document of historyDump, oldest first.
func wantHistory(t *testing.T, n *apitest.Node, want ...string) {
	t.Helper()
	var response struct{ Results []struct{ Email string } }
	if err := json.Unmarshal([]byte(n.Want(200, "GET", "/databases/db1/revisions?id=a", "").Body), &response); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, revision := range slices.Backward(response.Results) {
		got = append(got, revision.Email)
	}
	if !slices.Equal(got, want) {
		t.Errorf("revisions = %q, want %q", got, want)
	}
}

func TestImport_DoesNotDoubleRevisionsOfSuccessiveDumps(t *testing.T) {
	t.Parallel()
	n, versions := apitest.Start(t), []string{"a", "b", "a", "c"}
	n.Want(200, "POST", "/databases/db1/admin/revisions/config", `{"Default":{}}`)
	for i := range versions {
		n.Want(200, "POST", importPath, historyDump(versions[:i+1]...))
		wantHistory(t, n, versions[:i+1]...)
	}
}

func TestImport_OldRevisionsDoNotDisplaceNewerOnes(t *testing.T) {
	t.Parallel()
	n, file := apitest.Start(t), historyDump("s0", "s1", "s2", "s3")
	n.Want(200, "POST", "/databases/db1/admin/revisions/config", keepThree)
	n.Want(200, "POST", importPath, file)
	wantHistory(t, n, "s1", "s2", "s3")
	n.Want(201, "PUT", "/databases/db1/docs?id=a", emailDoc("n1"))
	n.Want(201, "PUT", "/databases/db1/docs?id=a", emailDoc("n2"))
	n.Want(200, "POST", importPath, file)
	wantHistory(t, n, "n1", "n2", "s3")
}

func TestImport_KeepsTheNewestRevisionsOfBothHistories(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(200, "POST", "/databases/db1/admin/revisions/config", keepThree)
	n.Want(201, "PUT", "/databases/db1/docs?id=a", emailDoc("own"))
	for range 2 {
		n.Want(200, "POST", importPath, historyDump("s0", "s1", "s2", "s3", "s4"))
		wantHistory(t, n, "own", "s3", "s4")
	}
}

func TestImport_RemovesAttachmentsOnlyIfTheDumpHasThatType(t *testing.T) {
	t.Parallel()
	for options, wantStatus := range map[string]int{`{"OperateOnTypes":"Documents"}`: 200, "{}": 404} {
		n := apitest.Start(t)
		n.Want(201, "PUT", "/databases/db1/docs?id=a", emailDoc("old"))
		file := n.Want(200, "POST", exportPath, options).Body
		n.Want(201, "PUT", "/databases/db1/docs?id=a", emailDoc("new"))
		n.Want(201, "PUT", "/databases/db1/attachments?id=a&name=x", "content")
		n.Want(200, "POST", importPath, file)
		n.Want(200, "GET", "/databases/db1/docs?id=a", "").WantField(t, "old", "Results", 0, "Email")
		n.Want(wantStatus, "GET", "/databases/db1/attachments?id=a&name=x", "")
	}
}

func TestImport_TombstonesDeleteOnlyInSelectedCollections(t *testing.T) {
	t.Parallel()
	for collection, wantStatus := range map[string]int{"Orders": 200, "Users": 404} {
		n := apitest.Start(t)
		n.Want(201, "PUT", "/databases/db1/docs?id=a", emailDoc("e"))
		options := `{"OperateOnTypes":"Tombstones","Collections":["` + collection + `"]}`
		importDump(n, 200, "", options, `{"BuildVersion":60,"Tombstones":[{"Id":"a","Collection":"`+collection+`"}]}`)
		n.Want(wantStatus, "GET", "/databases/db1/docs?id=a", "")
	}
}

func TestImport_DryRunFindsInvalidChangeVectorOfRevision(t *testing.T) {
	t.Parallel()
	file := strings.Replace(historyDump("a", "b"), "B:1-", "B:x-", 1)
	apitest.Start(t).Want(200, "POST", importPath+"dryRun=true", file).WantField(t, 1.0, "ProblemCount")
}
