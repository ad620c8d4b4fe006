package taskapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const strictImportPath = "/databases/db1/smuggler/import?strict=true"

func wantInExport(n *apitest.Node, texts ...string) {
	n.T.Helper()
	got := n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/export?compression=none", "").Body
	for _, want := range texts {
		if !strings.Contains(got, want) {
			n.T.Errorf("export = %s, want %s in it", got, want)
		}
	}
}

func TestImport_ReadsRavenDBDialect(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const hash = "aBXLSusVgKke9nPmP/A7226FXDqJbbPydl4DKBphE0o=" // BLAKE2b-256 of "hi"
	n.Want(http.StatusOK, "POST", strictImportPath+"&collections=Birds", `{"BuildVersion":40045,`+
		`"DatabaseRecord":{"Encrypted":false,"LockMode":"Unlock","Expiration":{"DeleteFrequencyInSec":"300"},`+
		`"Revisions":{"Default":{"MinimumRevisionsToKeep":"5"}}},`+
		`"Docs":[{"@metadata":{"@export-type":"Attachment"},"Hash":"`+hash+`","Size":2,"Tag":"a`+"\x1e"+`"}hi,`+
		`{"Name":"\",}`+"\x13"+`","@metadata":{"@id":"a","@collection":"Birds","@last-modified":"2019-01-02T03:04:05.1234567",`+
		`"@attachments":[{"Name":"f","Hash":"`+hash+`","ContentType":"","Size":2}]}},{"@metadata":{"@id":"b"}},],`+
		`"Indexes":[{"Type":"AutoMap","IndexDefinition":{"MapFields":[{"Name":"N",}]}},`+
		`{"Type":"Map","IndexDefinition":{"Name":"ByName","Maps":["from b in docs.Birds select new { b.Name }"]}}],`+
		`"CounterGroups":[{"DocId":"a","Values":{"@vals":{"x":[7,1]}}},{"DocId":"b","Values":{"@vals":{"x":[8,1]}}}],}`)
	wantInExport(n, `InSec":300`, `ToKeep":5`, `"\",}\u0013"`, "2019-01-02T03:04:05.1234567Z", `"aGk="`, `"ByName"`, `{"x":7}`)
	for _, file := range []string{`{"a":1,}`, "{\"a\":\"\x13\"}", `{"BuildVersion":54,"Docs":[{"a":[,],"@metadata":{"@id":"c"}}]}`} {
		n.Want(http.StatusBadRequest, "POST", "/databases/db1/smuggler/import", file)
	}
}

func TestImport_ReadsRavenDB3(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	file := strings.ReplaceAll(`{
		"Docs": [
			{"Name": "Grey heron", "Text": "`+strings.Repeat("x", 70_000)+`",
				"@metadata": {"Raven-Entity-Name": "Birds", "@id": "birds/1", "Raven-Last-Modified": "2016-01-02T03:04:05.1234567"}},
			{"Max": 32, "@metadata": {"@id": "Raven/Hilo/birds"}}],
		"Attachments": [{"Key": "logo", "Data": "aGk=", "Metadata": {}}],
		"Indexes": [{"name": "Raven/DocumentsByEntityName"}, {"name": "ByName", "definition": {
			"Maps": ["from b in docs.Birds select new { b.Name, Key = b.__document_id }"], "Reduce": null,
			"Analyzers": {"Name": "Lucene.Net.Analysis.Standard.StandardAnalyzer, Lucene.Net, Version=3.0.3.0"},
			"Indexes": {"Name": "Analyzed", "Key": "NotAnalyzed"}, "Stores": {"Key": "Yes"}, "SortOptions": {"Name": "String"}}}],
		"Transformers": [],
		"Identities": [{"Key": "birds/", "Value": 4}]
	}`, "\n", "\r\n")
	n.Want(http.StatusOK, "POST", strictImportPath, file)
	wantInExport(n, "2016-01-02T03:04:05.1234567Z", `"@hilo"`, `"@files/logo"`, `"aGk="`, `{"Key":"birds|","Value":4}`, `"Exact","Storage":"Yes"`)
	query := `{"Query":"from index ByName where search(Name, 'heron') and Key = 'birds/1'","WaitForNonStaleResults":true}`
	n.Want(http.StatusOK, "POST", "/databases/db1/queries", query).WantField(t, 1.0, "TotalResults")
	n.Want(http.StatusOK, "POST", strictImportPath, `{"Docs":[{"a":1}]}`).WantField(t, "lines", "Format")
}

func TestImport_AppliesPoliciesAfterData(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const head = `{"BuildVersion":54,"DatabaseRecord":{"Expiration":{"DeleteFrequencyInSec":77},` +
		`"TimeSeries":{"PolicyCheckFrequency":"00:07:00"}},"Docs":[{"@metadata":{"@id":"a"}}`
	mark := n.Want(http.StatusBadRequest, "POST", strictImportPath, head).Get(t, "Import", "Mark")
	got := n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/export?compression=none", "").Body
	if strings.Contains(got, "Frequency") {
		t.Errorf("export after a truncated import = %s, want no policies", got)
	}
	n.Want(http.StatusOK, "POST", fmt.Sprint(strictImportPath, "&resume=", mark), head+"]}")
	wantInExport(n, `InSec":77`, "00:07:00")
}

// Each file has one document to write, and one omission.
func TestImport_ReportsOmissions(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	raven := func(member string) string {
		return `{"BuildVersion":54,` + member + `,"Docs":[{"@metadata":{"@id":"a"}}]}`
	}
	const locked = `"Indexes":[{"Name":"L","LockMode":"LockedIgnore","Maps":["from b in docs.Birds select new { b.Size }"]}]`
	n.Want(http.StatusOK, "POST", strictImportPath, raven(locked))
	n.Want(http.StatusOK, "POST", strictImportPath, raven(locked))
	check := func(file, want string) {
		t.Helper()
		report := n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/import?maxErrors=1", file)
		report.WantField(t, 1.0, "Items", "Documents", "WrittenCount")
		if got := fmt.Sprint(report.Get(t, "LeftOut")); !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("%s: LeftOut = %s, want %s in it, and no secret", file, got, want)
		}
		n.Want(http.StatusBadRequest, "POST", strictImportPath+"&maxErrors=1", file).WantError(t, "BadRequestException", "is incomplete")
	}
	check(raven(strings.Replace(locked, "Size", "Age", 1)), "locked")
	check(raven(`"Indexes":[{"IndexDefinition":{"Name":"I"}}]`), `index "I" was skipped`)
	check(raven(`"Indexes":[{"IndexDefinition":{"Name":oops}}]`), `unreadable items of "Indexes"`)
	check(raven(`"DatabaseRecord":{"Expiration":{"DeleteFrequencyInSec":"x"},"Refresh":{"RefreshFrequencyInSec":77}}`), "Expiration of")
	wantInExport(n, `InSec":77`)
	check(raven(`"DatabaseRecord":{"Revisions":{"Default":1}}`), "Revisions of")
	check(raven(`"DatabaseRecord":{"Sorters":[1]}`), "Sorters of")
	check(raven(`"DatabaseRecord":{"Settings":[{"A.B":"secret"}]}`), "A.B")
	check(raven(`"DatabaseRecord":{"SqlConnectionStrings":{"pg":{"ConnectionString":"secret"}}}`), "need: pg")
	check(raven(`"TimeSeries":[{"Id":"missing","Name":"S","Entries":[[1,"",1]]}]`), `segment of "missing"`)
	check(raven(`"Later":{"a":1}`), `"Later"`)
	check(`{"Docs":[{"@metadata":{"@id":"a"}}],"Indexes":[],"Transformers":[{"name":"T"}]}`, `"Transformers" skipped: 1 ("T")`)
	check("{}\n{oops}\n", "invalid items: 1")
	check(`{"@metadata":{"@counters":["x"]}}`, "only a dump")
	check("Birds of May\n\nName,Size,Age\nrook,1,2\n", "lines above it were skipped")
	rev := `"_rev":"1-` + strings.Repeat("a", 32) + `"`
	check(`[{"_id":"c",`+rev+`},{"_id":"_design/d",`+rev+`}]`, "design documents")

	n.Want(http.StatusOK, "POST", strictImportPath+"&operateOnTypes=Documents", raven(`"TimeSeries":[{}]`))
	n.Want(http.StatusOK, "POST", strictImportPath+"&collections=Birds", raven(`"Indexes":[]`)).
		WantField(t, "Documents skipped because their collection is not selected: 1", "Notes", 0)
}

func TestImport_StrictResumeKeepsOmissions(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	// The import stops after head, and a second time without progress, before it gets the tail.
	check := func(firstPath, head, tail, want string) {
		t.Helper()
		mark := n.Want(http.StatusBadRequest, "POST", firstPath, head+"{oops}").Get(t, "Import", "Mark")
		mark = n.Want(http.StatusBadRequest, "POST", fmt.Sprint(strictImportPath, "&resume=", mark), head+"{oops}").Get(t, "Import", "Mark")
		path := fmt.Sprint(strictImportPath, "&resume=", mark)
		if want == "" {
			n.Want(http.StatusOK, "POST", path, head+tail)
			return
		}
		n.Want(http.StatusBadRequest, "POST", path, head+tail).WantError(t, "BadRequestException", want)
	}
	check(strictImportPath, "{}\n", "{}", "")
	check(strictImportPath+"&maxErrors=1", "{}\n{oops}\n{}\n", "{}", "earlier summary")
	check(strictImportPath, `{"$$indexCreated":{}}`+"\n{}\n", "{}", "earlier summary")
	check(strictImportPath, `{"BuildVersion":54,"Indexes":[{"IndexDefinition":{"Name":"I"}}],"Docs":[`, "]}", "earlier summary")
	check("/databases/db1/smuggler/import", "{}\n", "{}", "is incomplete")
}

func TestImport_AppliesSettingsAndConflictResolution(t *testing.T) {
	t.Parallel()
	n := apitest.StartSecured(t)
	n.Want(http.StatusNoContent, "PUT", "/databases/db1/admin/configuration/settings",
		`{"Storage.SlowIoInMs":"777","patching.maxstepsforscript":"1111"}`)
	const path = "/databases/db1/smuggler/import"
	const file = `{"BuildVersion":54,"DatabaseRecord":{"Settings":[{"Patching.MaxStepsForScript":"2222"},` +
		`{"Storage.SlowIoInMs":"soon"},{"DataDir":"elsewhere"}],` +
		`"ConflictSolverConfig":{"ResolveToLatest":false,"ResolveByCollection":{"Birds":{"Script":"return docs[0]"}}}}}`
	wantInRecord := func(want bool, texts ...string) {
		t.Helper()
		record := n.Want(http.StatusOK, "GET", "/admin/databases?name=db1", "").Body
		for _, text := range texts {
			if got := strings.Contains(record, text); got != want {
				t.Errorf("record %s contains %s = %t, want %t", record, text, got, want)
			}
		}
	}
	admin := apitest.WithCertificate(n.RegisterCertificate(0, "ValidUser", `"db1":"Admin"`))
	leftOut := fmt.Sprint(n.DoTLS(n.Handler, admin, "POST", path, file).Get(t, "LeftOut"))
	for _, want := range []string{"SlowIoInMs", "DataDir", "Operator"} {
		if !strings.Contains(leftOut, want) {
			t.Errorf("LeftOut = %s, want %s in it", leftOut, want)
		}
	}
	n.Want(http.StatusOK, "POST", path, strings.Replace(file, "docs[0]", "docs[", 1))
	wantInRecord(true, `"777"`, `"2222"`)
	wantInRecord(false, `"1111"`, "elsewhere", "Birds")
	n.Want(http.StatusOK, "POST", path, file)
	wantInRecord(true, "return docs[0]", `"ResolveToLatest":false`)
}
