package render

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/operation"
)

func TestOperationState_NamesTheClassesOfEveryKind(t *testing.T) {
	const bulk, determinate = "Documents.Operations.BulkOperationResult", "Documents.Operations.DeterminateProgress"
	f := func(kinds, result, progress, want string) {
		t.Helper()
		for kind := range strings.FieldsSeq(kinds) {
			for _, header := range []http.Header{{"Raven-Client-Version": {"6.2.0"}}, {"Upgrade": {"websocket"}}} {
				r := &web.Request{Response: &web.Response{}, HTTP: &http.Request{Header: header}}
				value := json.RawMessage(`{"Documents":3,"Files":1,"Details":[{"Id":"a"}]}`)
				err := OperationState(nil, r, operation.Status{Kind: kind, Result: value, Progress: value})
				for _, part := range []string{`"Result":{"$type":"Raven.Client.` + result + ", ", `"Progress":{"$type":"Raven.Client.` + progress + ", ", want} {
					if err != nil || !json.Valid(r.Buf) || !strings.Contains(string(r.Buf), part) {
						t.Errorf("%s: got %s (%v), want %s", kind, r.Buf, err, part)
					}
				}
			}
		}
	}
	const counts = `"Documents":{"ReadCount":3,`
	f("UpdateByQuery", bulk, determinate, `+PatchDetails, Raven.Client","Id":"a"}]`)
	f("DeleteByQuery", bulk, determinate, `+DeleteDetails, Raven.Client","Id":"a"}]`)
	f("BulkInsert", bulk, "Documents.Operations.BulkInsertProgress", "")
	f("DatabaseExport DatabaseImport", "Documents.Smuggler.SmugglerResult", "Documents.Smuggler.SmugglerResult+SmugglerProgress", counts)
	f("DatabaseBackup", "Documents.Operations.Backups.BackupResult", "Documents.Operations.Backups.BackupProgress", counts)
	f("DatabaseRestore", "ServerWide.Operations.RestoreResult", "ServerWide.Operations.RestoreProgress", `Client","DatabaseRecord":{`)
	f("DatabaseCompact", "ServerWide.Operations.CompactionResult", "ServerWide.Operations.CompactionProgress", "")
	f("DatabaseRevert EnforceRevisionConfiguration ValidateSchema RestoreDrill BackupVerification DocumentsRestore Scrub VerifyReplicas",
		bulk, determinate, `"Files":1}`)
}
