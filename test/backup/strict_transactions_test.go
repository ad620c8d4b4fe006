package backup_test

import (
	"net/http"
	"testing"
)

func TestRestore_KeepsAtomicGuardsOfStrictDatabase(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.createDatabase("Shop", 1, object{"Settings": object{"Consistency.Mode": "Strict"}})
	n.runClusterTx(http.StatusCreated, "Shop", putCommand("Items/1", ""), putCommand("Items/2", ""))
	for _, backupType := range backupTypes {
		folder := t.TempDir()
		n.backUpOnce("Shop", backupType, folder)
		n.restore(backupType, folder, nil)
		n.wantGuards(backupType)
	}
	n.createDatabase("Imported", 1, nil)
	n.importDump("Imported", n.mustRequest("POST", "/databases/Shop/smuggler/export", object{}))
	n.wantGuards("Imported")
	n.wantGuards("Shop")
}
