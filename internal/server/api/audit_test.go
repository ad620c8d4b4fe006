package api_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/audit"
)

// audited returns the newest entries of the audit log.
func (n *node) audited(most int) []audit.Entry {
	n.t.Helper()
	list, err := n.server.AuditLog().List(n.t.Context(), 0, most)
	if err != nil {
		n.t.Fatal(err)
	}
	return list
}

func TestAudit_IsOffWithoutTLSOrADirectory(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashes())
	n := startNodeOn(t, disk)
	n.server.Audit(audit.Entry{Action: "join"})
	n.want(http.StatusNotImplemented, "GET", "/admin/audit", "").wantError(t, "NotSupportedException", "Security.AuditLog.FolderPath")
	if files := strings.Join(disk.Files(), " "); strings.Contains(files, "audit") {
		t.Error(files)
	}
}

func TestAudit_HasTheStartBeforeTheWork(t *testing.T) {
	var n *node
	var during audit.Entry
	n = startNodeWith(t, memfs.New(memfs.WithoutCrashes()), func(o api.Options) http.Handler {
		o.Stop = func() { during = n.audited(1)[0]; panic("a defect") }
		return api.New(o)
	}, "--Security.AuditLog.FolderPath=elsewhere")
	n.want(http.StatusInternalServerError, "POST", "/admin/console?serverScript=true", `{"Script":"server.Dispose();"}`)
	if after := n.audited(1)[0]; during.Outcome != audit.Started || after.Outcome != audit.Failed || after.Start != during.Number || after.Via != "unsecured" {
		t.Errorf("during: %+v\nafter: %+v", during, after)
	}
	if err := n.server.AuditLog().Maintain(t.Context()); err != nil || n.server.Cluster().State().Secured() {
		t.Errorf("the log of an unsecured node has secured its state, or failed: %v", err)
	}
}

func TestAudit_OperatorsCanDeleteOnAFullDisk(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashes())
	full := errorfs.New(disk)
	n := startNodeWith(t, full, api.New, "--Security.AuditLog.FolderPath=audit")
	full.Fail(func(op errorfs.Op) error {
		if op.Kind == errorfs.WriteAt && strings.HasPrefix(op.Name, "audit/") {
			return vfs.ErrNoSpace
		}
		return nil
	})
	const stop = "/databases/db1/admin/indexes/stop"
	n.want(http.StatusNoContent, "POST", stop, "")
	for range audit.BacklogMax {
		n.server.Audit(audit.Entry{Action: "join", Outcome: audit.Succeeded})
	}
	n.want(http.StatusServiceUnavailable, "POST", stop, "").wantError(t, "DatabaseLoadFailureException", "free disk space")
	n.want(http.StatusCreated, "PUT", docs+"?id=a", `{}`)
	n.want(http.StatusOK, "GET", "/admin/audit/verify", "").wantMember(t, false, "Valid")
	disk.SetSizeBytesMax(disk.UsedBytes())
	n.want(http.StatusOK, "DELETE", "/admin/databases", `{"DatabaseNames":["db1"],"HardDelete":true}`)

	full.Fail(nil)
	disk.SetSizeBytesMax(1 << 40)
	n.want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{}`)
	n.want(http.StatusOK, "GET", "/admin/audit?pageSize=2", "").wantMember(t, "DELETE /admin/databases", "Results", 1, "Action")
	n.want(http.StatusOK, "GET", "/admin/audit/verify", "").wantMember(t, true, "Valid")
}
