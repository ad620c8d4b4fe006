package transfer_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// Neither an export nor an import copies dead letters, because in another cluster they would be
// attributed to whichever subscription has the same ID. To get a file with a dead letter, the test
// changes the collection of the exported order.
func TestTransfer_SkipsDeadLetters(t *testing.T) {
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db1", database.StorageOptions{})
	put(t, db, "@failed-deliveries/7/a", `{"@metadata":{"@collection":"@failed-deliveries"}}`)
	put(t, db, "orders/1", `{"@metadata":{"@collection":"Orders"}}`)
	var file bytes.Buffer
	if _, err := transfer.Export(t.Context(), db, nil, &file, uncompressedDumpOptions(dump.DefaultOptions()), ignoreReport); err != nil || strings.Contains(file.String(), "@failed") {
		t.Fatalf("Export() wrote %s with error %v, want no dead letter and no error", &file, err)
	}
	copied := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db2", database.StorageOptions{})
	withDeadLetter := strings.NewReader(strings.Replace(file.String(), `"Orders"`, `"@Failed-Deliveries"`, 1))
	if _, err := transfer.Import(t.Context(), copied, nil, withDeadLetter, transfer.ImportOptions{Options: dump.DefaultOptions(), Now: time.Now()}, ignoreReport); err != nil {
		t.Fatal(err)
	}
	if got := documentsByID(t, copied); len(got) != 0 {
		t.Errorf("imported %v, want no documents", got)
	}
}
