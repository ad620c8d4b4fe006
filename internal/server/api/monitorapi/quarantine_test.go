package monitorapi_test

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The test uses real files, because a node quarantines nothing on a disk without file identities.
func TestDeleteQuarantine_ReleasesAllItems(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const state = `{"Quarantined": [{"Work": {"Database": "db1", "Name": "index Users"}, "Item": {"ID": "users/1", "Version": 7}}]}`
	if err := os.WriteFile(filepath.Join(dir, "quarantine"), []byte(state), 0o600); err != nil {
		t.Fatal(err)
	}
	n := apitest.StartWith(t, vfs.OS(), apitest.NewHandler, "--DataDir="+dir)
	if got := n.Server.Quarantine().List(); len(got) != 1 {
		t.Fatalf("the node started with the quarantined items %v, want users/1", got)
	}
	n.Want(http.StatusNoContent, "DELETE", "/admin/quarantine", "")
	if got := n.Server.Quarantine().List(); len(got) != 0 {
		t.Errorf("the items %v are still quarantined", got)
	}
}
