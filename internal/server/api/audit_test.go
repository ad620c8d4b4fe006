package api_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/security/audit"
)

// lastAuditEntries returns the newest entries of the audit log.
func lastAuditEntries(n *apitest.Node, limit int) []audit.Entry {
	n.T.Helper()
	list, err := n.Server.AuditLog().List(n.T.Context(), 0, limit)
	if err != nil {
		n.T.Fatal(err)
	}
	return list
}

// An unsecured node without the setting Security.AuditLog.FolderPath must discard audit entries,
// and must create no file for them.
func TestAudit_IsOffWithoutTLSOrADirectory(t *testing.T) {
	t.Parallel()
	disk := memfs.New(memfs.WithoutCrashTracking())
	n := apitest.StartOn(t, disk)
	n.Server.Audit(audit.Entry{Action: "join"})
	n.Want(http.StatusNotImplemented, "GET", "/admin/audit", "").WantError(t, "NotSupportedException", "Security.AuditLog.FolderPath")
	if files := strings.Join(disk.Files(), " "); strings.Contains(files, "audit") {
		t.Errorf("files = %s, want no audit files", files)
	}
}

// The console script server.Dispose() calls Options.Stop. The test uses that callback to read the
// audit log while the handler runs, and to make the request fail.
func TestAudit_RecordsStartBeforeHandlerRuns(t *testing.T) {
	t.Parallel()
	var n *apitest.Node
	var during audit.Entry
	n = apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), func(o api.Options) *api.Handler {
		o.Stop = func() { during = lastAuditEntries(n, 1)[0]; panic("test panic") }
		return api.New(o)
	}, "--Security.AuditLog.FolderPath=elsewhere")
	n.Want(http.StatusInternalServerError, "POST", "/admin/console?serverScript=true", `{"Script":"server.Dispose();"}`)
	if after := lastAuditEntries(n, 1)[0]; during.Outcome != audit.Started || after.Outcome != audit.Failed ||
		after.Start != during.Number || after.Via != "unsecured" {
		t.Errorf("want a Started entry during the request and a matching Failed entry after it\nduring: %+v\nafter: %+v", during, after)
	}
	if err := n.Server.AuditLog().Maintain(t.Context()); err != nil || n.Server.Cluster().State().Secured() {
		t.Errorf("audit log maintenance failed, or marked an unsecured cluster as secured: %v", err)
	}
}

// While the audit log cannot be written, its entries wait in memory. Audited requests succeed until
// audit.BacklogMax entries are waiting, and are refused from then on. Requests that are not audited
// still work, and so does an operator's DELETE, whose entry is written once there is space again.
func TestAudit_OperatorsCanDeleteOnAFullDisk(t *testing.T) {
	t.Parallel()
	disk := memfs.New(memfs.WithoutCrashTracking())
	faulty := errorfs.New(disk)
	n := apitest.StartWith(t, faulty, api.New, "--Security.AuditLog.FolderPath=audit")
	faulty.Fail(func(op errorfs.Op) error {
		if op.Kind == errorfs.WriteAt && strings.HasPrefix(op.Name, "audit/") {
			return vfs.ErrNoSpace
		}
		return nil
	})
	const stopIndexingPath = "/databases/db1/admin/indexes/stop"
	n.Want(http.StatusNoContent, "POST", stopIndexingPath, "")
	for range audit.BacklogMax { // fill the backlog
		n.Server.Audit(audit.Entry{Action: "join", Outcome: audit.Succeeded})
	}
	n.Want(http.StatusServiceUnavailable, "POST", stopIndexingPath, "").WantError(t, "DatabaseLoadFailureException", "free disk space")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusOK, "GET", "/admin/audit/verify", "").WantField(t, false, "Valid")
	disk.SetSizeBytesMax(disk.UsedBytes())
	n.Want(http.StatusOK, "DELETE", "/admin/databases", `{"DatabaseNames":["db1"],"HardDelete":true}`)

	faulty.Fail(nil)
	disk.SetSizeBytesMax(1 << 40)
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{}`)
	n.Want(http.StatusOK, "GET", "/admin/audit?pageSize=2", "").WantField(t, "DELETE /admin/databases", "Results", 1, "Action")
	n.Want(http.StatusOK, "GET", "/admin/audit/verify", "").WantField(t, true, "Valid")
}
