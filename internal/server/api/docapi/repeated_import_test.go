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
		wantHistory(t, n, "s3", "own", "s4")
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

// writeVersions writes the document of historyDump once for each email. An empty email deletes it,
// and wantHistory shows a delete revision in the same way.
func writeVersions(n *apitest.Node, emails ...string) {
	for _, email := range emails {
		if email == "" {
			n.Want(204, "DELETE", "/databases/db1/docs?id=a", "")
		} else {
			n.Want(201, "PUT", "/databases/db1/docs?id=a", emailDoc(email))
		}
	}
}

// deletedHistoryDump returns a dump of a document that had the given versions, one per day from the
// second of January 2001, and was deleted on the next day.
func deletedHistoryDump(emails ...string) string {
	var items []string
	for i, email := range append(emails, "") {
		flags := "Revision"
		if email == "" {
			flags = "DeleteRevision"
		}
		const item = `{"Email":%q,"@metadata":{"@id":"a","@collection":"Users","@flags":%q,` +
			`"@change-vector":"B:%d-AAAAAAAAAAAAAAAAAAAAAA","@last-modified":"2001-01-%02dT00:00:00.0000000Z"}}`
		items = append(items, fmt.Sprintf(item, email, flags, i+2, i+2))
	}
	return `{"BuildVersion":60,"Docs":[],"RevisionDocuments":[` + strings.Join(items, ",") +
		`],"Tombstones":[{"Id":"a","Collection":"Users"}]}`
}

func TestImport_TombstoneAddsRevisionOnlyIfTheHistoryLacksOne(t *testing.T) {
	t.Parallel()
	f := func(name, policy string, prepare func(*apitest.Node), file string, want ...string) {
		t.Run(name, func(t *testing.T) {
			for _, options := range []string{withTombstones, `{"OperateOnTypes":"RevisionDocuments, Tombstones"}`} {
				n := apitest.Start(t)
				n.Want(200, "POST", "/databases/db1/admin/revisions/config", policy)
				prepare(n)
				importDump(n, 200, "", options, file)
				n.Want(404, "GET", "/databases/db1/docs?id=a", "")
				wantHistory(t, n, want...)
			}
		})
	}
	const keepAll = `{"Default":{}}`
	importFirst := func(n *apitest.Node) { n.Want(200, "POST", importPath, historyDump("a")) }
	importFirstWithoutRevision := func(n *apitest.Node) {
		importDump(n, 200, "", `{"OperateOnTypes":"Documents","SkipRevisionCreation":true}`, historyDump("a"))
	}
	writeOwn := func(n *apitest.Node) { writeVersions(n, "own") }
	f("successive dumps", keepAll, importFirst, deletedHistoryDump("b"), "a", "b", "")
	f("full history", keepThree, importFirst, deletedHistoryDump("b"), "a", "b", "")
	f("displaced version", keepThree, importFirst, deletedHistoryDump("b", "c", "d"), "c", "d", "")
	f("version without a revision", keepAll, importFirstWithoutRevision, deletedHistoryDump("b"), "b", "", "a", "")
	f("version after the source's delete", keepThree, writeOwn, deletedHistoryDump("b", "c", "d"), "", "own", "")
	f("no delete revision", keepAll, importFirst, `{"BuildVersion":60,"Tombstones":[{"Id":"a","Collection":"Users"}]}`, "a", "")
}

func TestImport_PurgesTheEarliestRevisionForOneThatIsNewerThanAll(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(200, "POST", "/databases/db1/admin/revisions/config", keepThree)
	writeVersions(n, "own")
	file := strings.ReplaceAll(historyDump("s0", "s1", "s2"), "2001-01-03", "2999-01-03")
	n.Want(200, "POST", importPath, file)
	wantHistory(t, n, "s1", "own", "s2")
}

// A write must keep the version that it replaces, even if that has the earliest time.
func TestPut_PurgesInTheOrderOfTheHistoryAfterImport(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(200, "POST", "/databases/db1/admin/revisions/config", keepThree)
	writeVersions(n, "n1", "n2")
	n.Want(200, "POST", importPath, historyDump("old"))
	writeVersions(n, "n3")
	wantHistory(t, n, "n2", "old", "n3")
}
