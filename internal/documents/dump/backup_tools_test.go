package dump_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

const (
	couchBackupHeader = `{"name":"@cloudant/couchbackup","version":"2.11.12","mode":"full","attachments":false}`
	// This backup was resumed twice, first in the middle of a line.
	couchBackup = couchBackupHeader + `
[{"_id":"a","_rev":"11-cc","_deleted":true},{"_id":"a","_rev":"10-aa","n":1},{"_id":"a","_rev":"9-bb","n":0}]
[{"_id":"b","_re{"marker":"@cloudant/couchbackup:resume"}
[]
{"marker":"@cloudant/couchbackup:resume"}
[{"_id":"b","_rev":"1-dd","n":2}]
`
	pouchDump = `{"version":"1.2.6","db_type":"memory","start_time":"2024-01-31T10:00:00.000Z","db_info":{"doc_count":2}}
{"docs":[{"n":1,"_id":"a","_rev":"1-aa"}]}
{"seq":1}
{"docs":[{"n":2,"_id":"b","_rev":"1-bb"}]}
{"seq":2}
`
)

func TestBackupTools_WrapperLinesAreNotDocuments(t *testing.T) {
	const changes = `{"seq":1,"id":"a","changes":[{"rev":"1-aa"}],"doc":{"_id":"a","_rev":"1-aa","n":1}}
{"seq":2,"id":"b","changes":[{"rev":"1-bb"}],"doc":{"_id":"b","_rev":"1-bb","n":2}}
{"last_seq":2,"pending":0}`
	for _, file := range []string{couchBackup, strings.Replace(couchBackup, "name", "tool", 1), pouchDump, changes} {
		wantDocs(t, file, autoDetect, dump.CouchDB, `a {"n":1}`, `b {"n":2}`)
		wantDocs(t, strings.ReplaceAll(file, "\n", "\r\n"), options{Origin: dump.CouchDB}, dump.CouchDB, `a {"n":1}`, `b {"n":2}`)
	}
	const buffer = `{"docs":[{"_id":"c","_attachments":{"f":{"data":{"type":"Buffer","data":[104,105]},"content_type":"text/plain"}}}]}`
	wantDocs(t, pouchDump+buffer, autoDetect, dump.CouchDB, `a {"n":1}`, `b {"n":2}`, `c {} +f text/plain "hi"`)
	wantDocs(t, couchBackupHeader, autoDetect, dump.CouchDB)
	wantRejected(t, strings.TrimSuffix(couchBackup, "]\n"), autoDetect, "incomplete")
	wantRejected(t, "["+couchBackupHeader+",[]]", autoDetect, "put into an array")
	wantRejected(t, pouchDump+`{"a":1}`, autoDetect, "a batch of documents was expected")

	wantDocs(t, `{"index":{"_index":"i","_id":"1"}}`+"\n"+`{"n":1}`, autoDetect, dump.Elasticsearch, `i/1 {"n":1}`)

	wantDocs(t, `{"n":1}`+"\n"+`{"$$indexCreated":{"fieldName":"n"}}`, autoDetect, dump.PlainJSON, `{"n":1}`)
	wantRejected(t, `{"$$deleted":true,"_id":"b"}`, autoDetect, "NeDB has deleted")

	const metadata = `{"indexes":[{"v":2,"key":{"n":1},"name":"n_1"}],"collectionName":"c","type":"collection"}`
	wantReported(t, wantDocs(t, metadata, autoDetect, dump.MongoDB), `"c.n_1"`)
	wantDocs(t, `{"ServerVersion":"8.3.7","ToolVersion":"100.13.0"}`, autoDetect, dump.MongoDB)
}

func TestBackupTools_SimilarDocumentsAreKept(t *testing.T) {
	for _, doc := range []string{
		`{"name":"@cloudant/couchbackup","version":"2.11.12"}`, `{"seq":1}`, `{"last_seq":1}`, `{"indexes":[1]}`, `{"indexes":[]}`,
	} {
		wantDocs(t, doc, autoDetect, dump.PlainJSON, doc)
	}
	wantDocs(t, couchBackupHeader, options{Origin: dump.PlainJSON}, dump.PlainJSON, couchBackupHeader)
}

func TestReport_ListsOnlyLostDataAsLeftOut(t *testing.T) {
	check := func(file string, opts options, want ...string) {
		t.Helper()
		result := readAndCheckResume(t, file, opts)
		got := result.report.LeftOut
		if result.err != nil || len(got) != len(want) {
			t.Errorf("%.60q: LeftOut = %q, error %v; want %q", file, got, result.err, want)
		}
		for _, text := range want {
			if !strings.Contains(strings.Join(got, "\n"), text) {
				t.Errorf("%.60q: LeftOut = %q, want %q in it", file, got, text)
			}
		}
	}
	check(pouchDump, autoDetect)
	check(couchBackupHeader, autoDetect)
	check(couchBackup, autoDetect, "losing revisions")
	check(`{"$$indexRemoved":"n"}`, autoDetect)
	check(`{"$$indexCreated":{"fieldName":"n"}}`, autoDetect, "NeDB indexes")
	check(`{"indexes":[{"v":2,"key":{"_id":1},"name":"_id_"}]}`, autoDetect)
	check(`{"indexes":[],"collectionName":"v","options":{"viewOn":"c"}}`, autoDetect, "views")
	check(`{"Items":[{"a":{"S":"x"}}],"Count":1,"ScannedCount":1,"NextToken":"t"}`, autoDetect, "end of the table")

	oplogEntry := func(op string) string {
		return "\x24\x00\x00\x00\x02op\x00\x02\x00\x00\x00" + op + "\x00\x02ns\x00\x01\x00\x00\x00\x00\x11ts\x0012345678\x00"
	}
	check(oplogEntry("n"), autoDetect)
	check(oplogEntry("n")+oplogEntry("i"), autoDetect, "oplog entries skipped: 1")

	book := readFixture(t, "shop.xlsx")
	check(book, autoDetect, "other sheets", "#N/A", "header", "totals")
	check(book, options{Sheet: "Products", Null: "#N/A"}, "header", "totals")
	check(book, options{Sheet: "Staff"})
}

// elasticdump 6 wrote these lines from OpenSearch 3.
func TestElasticdump_MetadataIsNotADocument(t *testing.T) {
	for _, line := range []string{
		`{"birds":{"mappings":{"properties":{"n":{"type":"long"}}}},"empty":{"mappings":{}}}`,
		`"{\"birds\":{\"aliases\":{\"b\":{}}}}"`,
		`"{\"birds\":{\"order\":0,\"index_patterns\":[\"b*\"],\"settings\":{},\"mappings\":{},\"aliases\":{}}}"`,
	} {
		wantReported(t, wantDocs(t, line+"\n", autoDetect, dump.Elasticsearch), `skipped: 1 ("birds")`)
	}
	for _, doc := range []string{`{"keys":{"mappings":{"a":"b"}}}`, `{"app":{"settings":{}}}`, `{"a":{"mappings":{}},"b":1}`} {
		wantDocs(t, doc, autoDetect, dump.PlainJSON, doc)
	}
}

func TestBulk_ActionsNeedNoIndex(t *testing.T) {
	const doc = `{"n":1}`
	wantDocs(t, `{"index":{"_id":"1"}}`+"\n"+doc, autoDetect, dump.Elasticsearch, "~1 "+doc)
	for _, action := range []string{
		`{"index":{}}`, `{"index":{"_type":"t"}}`, `{"create":{"routing":"r","pipeline":"p"}}`,
	} {
		wantDocs(t, action+"\n"+doc, autoDetect, dump.Elasticsearch, doc)
	}
	const similar = `{"index":{"routing":"r","name":"n"}}`
	wantDocs(t, similar+"\n"+doc, autoDetect, dump.PlainJSON, similar, doc)
}
