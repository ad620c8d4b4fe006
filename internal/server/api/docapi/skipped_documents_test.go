package docapi_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const (
	importPath = "/databases/db1/smuggler/import?"
	exportPath = "/databases/db1/smuggler/export?compression=none"
	skipLong   = `{"TransformScript":"if (this.Email == 'long') throw 'skip'"}`
)

func storeWithExtensions(n *apitest.Node, id, email, value string) {
	n.Want(201, "PUT", "/databases/db1/docs?id="+id, emailDoc(email))
	script := "incrementCounter(this, 'c', " + value + "); timeseries(this, 's').append('2026-01-01T00:00:00Z', " + value + ")"
	n.Want(200, "PATCH", "/databases/db1/docs?id="+id, `{"Patch":{"Script":"`+script+`"}}`)
}

// startTransfer returns a source with two long emails, and a target that has one of their IDs.
func startTransfer(t *testing.T) (source, target *apitest.Node) {
	t.Helper()
	source, target = apitest.Start(t), apitest.Start(t)
	for _, n := range []*apitest.Node{source, target} {
		n.Want(200, "POST", "/databases/db1/admin/revisions/config", `{"Default":{}}`)
	}
	storeWithExtensions(source, "missing", "long", "7")
	storeWithExtensions(source, "valid", "v", "7")
	storeWithExtensions(source, "zlast", "z", "7")
	// Test nodes have the same database ID, so only different etags keep the revisions apart.
	storeWithExtensions(source, "EXISTING", "long", "7")
	storeWithExtensions(target, "existing", "e", "100")
	return source, target
}

func importDump(n *apitest.Node, status int, parameters, options, file string) apitest.Response {
	const part = "--b\r\nContent-Disposition: form-data; name="
	body := part + "importOptions\r\n\r\n" + options + "\r\n" + part + "file; filename=dump\r\n\r\n" + file + "\r\n--b--\r\n"
	return n.Want(status, "POST", importPath+parameters, body, "Content-Type", "multipart/form-data; boundary=b")
}

func importArchived(n *apitest.Node, id, email string) {
	metadata := `{"@id":"` + id + `","@collection":"Users","@flags":"Archived","@archived":true}`
	n.Want(200, "POST", importPath, `{"BuildVersion":60,"Docs":[{"Email":"`+email+`","@metadata":`+metadata+`}]}`)
}

func wantOnlyValidExtensions(t *testing.T, target *apitest.Node) {
	t.Helper()
	if body := target.Want(200, "GET", "/databases/db1/revisions?id=existing", "").Body; strings.Contains(body, "long") {
		t.Errorf("the existing document has revisions of the skipped one: %s", body)
	}
	for id, want := range map[string]float64{"existing": 100, "valid": 7, "zlast": 7} {
		target.Want(200, "GET", "/databases/db1/counters?docId="+id, "").WantField(t, want, "Counters", 0, "TotalValue")
		target.Want(200, "GET", "/databases/db1/timeseries?name=s&docId="+id, "").WantField(t, want, "Entries", 0, "Values", 0)
	}
}

func TestImport_SkipsExtensionsOfSkippedDocuments(t *testing.T) {
	t.Parallel()
	// If beforeResume is not nil, the import is interrupted at the last document.
	f := func(name, parameters, options string, beforeResume func(*apitest.Node)) {
		t.Run(name, func(t *testing.T) {
			source, target := startTransfer(t)
			target.Want(200, "POST", schemasPath, shortEmails)
			file := source.Want(200, "GET", exportPath, "").Body
			if beforeResume != nil {
				stopped := importDump(target, 400, parameters, options, strings.Replace(file, `"z"`, `,,,`, 1))
				parameters += "&resume=" + stopped.Get(t, "Import", "Mark").(string)
				beforeResume(target)
			}
			importDump(target, 200, parameters, options, file)
			wantOnlyValidExtensions(t, target)
		})
	}
	f("rejected", "maxErrors=2", "{}", nil)
	f("rejected and resumed", "maxErrors=2", "{}", func(*apitest.Node) {})
	f("resumed without the schema", "maxErrors=2", "{}", func(n *apitest.Node) { n.Want(200, "POST", schemasPath, `{"Disabled":true}`) })
	f("resumed after archival", "maxErrors=2", "{}", func(n *apitest.Node) { importArchived(n, "valid", "v") })
	f("excluded", "", skipLong, nil)
	f("excluded and resumed after an edit", "", skipLong, func(n *apitest.Node) { n.Want(201, "PUT", "/databases/db1/docs?id=valid", emailDoc("w")) })
}

func TestExport_SkipsExtensionsOfSkippedDocuments(t *testing.T) {
	t.Parallel()
	for _, options := range []string{skipLong, `{"IncludeArchived":false}`} {
		source, target := startTransfer(t)
		importArchived(source, "existing", "long")
		target.Want(200, "POST", importPath, source.Want(200, "POST", exportPath, options).Body)
		wantOnlyValidExtensions(t, target)
	}
}

func TestImport_DryRunAgreesOnUnchangedInvalidDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(201, "PUT", "/databases/db1/docs?id=a", emailDoc("long"))
	n.Want(200, "POST", schemasPath, shortEmails)
	for _, format := range []string{"dump", "lines"} {
		file := n.Want(200, "GET", exportPath+"&format="+format, "").Body
		got := n.Want(200, "POST", importPath+"dryRun=true", file).Get(t, "ProblemCount")
		if want := n.Want(200, "POST", importPath+"maxErrors=1", file).Get(t, "ProblemCount"); got != want {
			t.Errorf("%s: the dry run found %v problems, want %v", format, got, want)
		}
	}
}

const (
	withTombstones = `{"OperateOnTypes":"Documents, RevisionDocuments, CounterGroups, TimeSeries, Tombstones, Identities"}`
	keepThree      = `{"Default":{"MinimumRevisionsToKeep":3}}`
)

// startTransferWithDeletions is like startTransfer, but deletes documents in the source.
func startTransferWithDeletions(t *testing.T, ids ...string) (source, target *apitest.Node) {
	t.Helper()
	source, target = startTransfer(t)
	for _, id := range ids {
		source.Want(204, "DELETE", "/databases/db1/docs?id="+id, "")
	}
	target.Want(200, "POST", "/databases/db1/admin/revisions/config", keepThree)
	return source, target
}

func TestImport_RevisionsOfDeletedDocumentsDoNotDisplaceExistingOnes(t *testing.T) {
	t.Parallel()
	// The dump has no tombstones, whether or not the import would apply them.
	for _, options := range []string{"{}", withTombstones} {
		source, target := startTransferWithDeletions(t, "existing", "missing")
		report := importDump(target, 200, "", options, source.Want(200, "GET", exportPath, "").Body)
		if !strings.Contains(report.Body, "deleted in the source, but exist in this database") {
			t.Errorf("%s: the report does not mention the skipped revisions: %s", options, report.Body)
		}
		wantOnlyValidExtensions(t, target)
		for _, id := range []string{"missing", "valid"} {
			target.Want(200, "GET", "/databases/db1/revisions?id="+id, "").WantField(t, 3.0, "TotalResults")
		}
	}
}

func TestImport_ProtectsRevisionsIfAllDocumentsWereDeleted(t *testing.T) {
	t.Parallel()
	source, target := startTransferWithDeletions(t, "existing", "missing", "valid", "zlast")
	want := target.Want(200, "GET", "/databases/db1/revisions?id=existing", "").Body
	importDump(target, 200, "", "{}", source.Want(200, "GET", exportPath, "").Body)
	if got := target.Want(200, "GET", "/databases/db1/revisions?id=existing", "").Body; got != want {
		t.Errorf("the revisions changed:\n got %s\nwant %s", got, want)
	}
}

func TestImport_AddsRevisionsIfDocumentsAreNotSelected(t *testing.T) {
	t.Parallel()
	const onlyRevisions = `{"OperateOnTypes":"RevisionDocuments"}`
	for _, options := range [][2]string{{onlyRevisions, "{}"}, {"{}", onlyRevisions}} {
		source, target := startTransfer(t)
		importDump(target, 200, "", options[1], source.Want(200, "POST", exportPath, options[0]).Body)
		if body := target.Want(200, "GET", "/databases/db1/revisions?id=existing", "").Body; !strings.Contains(body, "long") {
			t.Errorf("%s: the revisions were not added: %s", options, body)
		}
	}
}

func TestImport_KeepsRevisionsOfDocumentsThatItDeletes(t *testing.T) {
	t.Parallel()
	for _, interruption := range []string{"none", "resumed", "deleted and resumed"} {
		source, target := startTransferWithDeletions(t, "missing", "existing")
		target.Want(200, "POST", "/databases/db1/admin/revisions/config", `{"Default":{}}`)
		file := source.Want(200, "POST", exportPath, withTombstones).Body
		parameters := ""
		if interruption != "none" { // Stop between the revisions and their tombstone.
			stopped := importDump(target, 400, "", withTombstones, strings.Replace(file, `{"Id":"missing"`, `{"Id":,"missing"`, 1))
			parameters = "resume=" + stopped.Get(t, "Import", "Mark").(string)
		}
		if interruption == "deleted and resumed" {
			target.Want(204, "DELETE", "/databases/db1/docs?id=existing", "")
		}
		importDump(target, 200, parameters, withTombstones, file)
		target.Want(404, "GET", "/databases/db1/docs?id=existing", "")
		if body := target.Want(200, "GET", "/databases/db1/revisions?id=existing", "").Body; !strings.Contains(body, "long") {
			t.Errorf("%s: the revisions of the deleted document are missing: %s", interruption, body)
		}
	}
}

func TestImport_SkipsExtensionsOfDocumentWithUnreadableID(t *testing.T) {
	t.Parallel()
	for _, damage := range []string{`"@id":,"EXISTING"`, `"@id":5`, `"@ix":"EXISTING"`} {
		for _, isResumed := range []bool{false, true} {
			source, target := startTransfer(t)
			file := strings.Replace(source.Want(200, "GET", exportPath, "").Body, `"@id":"EXISTING"`, damage, 1)
			parameters := "maxErrors=1"
			if isResumed {
				stopped := importDump(target, 400, parameters, "{}", strings.Replace(file, `"z"`, `,,,`, 1))
				parameters += "&resume=" + stopped.Get(t, "Import", "Mark").(string)
			}
			report := importDump(target, 200, parameters, "{}", file)
			if !strings.Contains(report.Body, "a document whose ID is unreadable") {
				t.Errorf("%s: the report does not mention the skipped extensions: %s", damage, report.Body)
			}
			wantOnlyValidExtensions(t, target)
		}
	}
}
