package backup_test

import (
	"encoding/base64"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// createShopWithBackup creates the database Shop with two users, one of which has an attachment, a
// counter and a time series, and backs it up. backupType is "Snapshot" (a copy of the pages) or
// "Backup" (a logical dump). If encrypted is true, both the database and the backup are encrypted.
// It returns the request properties that identify the backup.
func createShopWithBackup(n *testNode, backupType string, encrypted bool) (source object) {
	n.t.Helper()
	folder := n.t.TempDir()
	source, definition := object{"BackupLocation": folder}, object{"BackupType": backupType, "LocalSettings": object{"FolderPath": folder}}
	if key := base64.StdEncoding.EncodeToString([]byte(strings.Repeat("k", 32))); encrypted {
		source["BackupEncryptionSettings"], definition["BackupEncryptionSettings"] = object{"Key": key}, object{"Key": key, "EncryptionMode": "UseProvidedKey"}
	}
	n.createDatabase("Shop", 1, object{"Encrypted": encrypted})
	n.mustRequest("PUT", "/databases/Shop/docs?id=users/1", `{"Name":"Ada","@metadata":{"@collection":"Users"}}`)
	n.mustRequest("PUT", "/databases/Shop/docs?id=users/2", `{"Name":"Grace","@metadata":{"@collection":"Users"}}`)
	n.mustRequest("PUT", "/databases/Shop/attachments?id=users/1&name=notes", strings.Repeat("long notes ", 300_000))
	n.mustRequest("POST", "/databases/Shop/counters", `{"Documents":[{"DocumentId":"users/1","Operations":[{"Type":"Increment","CounterName":"likes","Delta":7}]}]}`)
	n.mustRequest("POST", "/databases/Shop/timeseries?docId=users/1", `{"Name":"Pulse","Appends":[{"Timestamp":"2030-01-01T00:00:00.000Z","Values":[61.5]}]}`)
	n.awaitCompleted("Shop", n.mustRequest("POST", "/databases/Shop/admin/backup", definition))
	return source
}

// withProperties returns a copy of source with the properties of extra added. Unlike mergeInto, it
// does not modify its first argument.
func withProperties(source, extra object) object {
	all := maps.Clone(source)
	maps.Copy(all, extra)
	return all
}

// documentsPath is the route that previews or restores selected documents from a backup into an
// existing database.
const documentsPath = "/admin/restore/documents"

// After the backup, users/1 is deleted and users/2 is overwritten; users/9 never exists. A preview
// shows each document as it is in the backup and as it is now. A restore with OnlyMissing brings
// back users/1 with its attachment, counter and time series, and keeps the newer users/2. A restore
// by ID then finds users/1 unchanged and restores users/2, whose newer version is saved as a
// revision.
func TestRestoreDocuments_PreviewsAndRestoresSelectedDocuments(t *testing.T) {
	for _, backupType := range []string{"Snapshot", "Backup"} {
		for name, encrypted := range map[string]bool{"plain": false, "encrypted": true} {
			t.Run(backupType+"/"+name, func(t *testing.T) {
				n := startNode(t)
				source := createShopWithBackup(n, backupType, encrypted)
				n.mustRequest("DELETE", "/databases/Shop/docs?id=users/1", nil)
				n.mustRequest("PUT", "/databases/Shop/docs?id=users/2", `{"Name":"Later","@metadata":{"@collection":"Users"}}`)

				type named struct{ Name string }
				preview := decode[struct {
					Total     int
					Documents []struct{ Backup, Current *named }
				}](t, n.mustRequest("POST", documentsPath,
					withProperties(source, object{"Ids": []string{"users/1", "users/2", "users/9"}, "Into": "Shop", "Preview": true})))
				const want = `{"Total":2,"Documents":[{"Backup":{"Name":"Ada"},"Current":null},{"Backup":{"Name":"Grace"},"Current":{"Name":"Later"}},{"Backup":null,"Current":null}]}`
				if got, _ := json.Marshal(preview); string(got) != want {
					t.Errorf("preview = %s, want users/1 only in the backup, users/2 as Grace in the backup and as Later now, and users/9 in neither", got)
				}
				wantContains(t, n.mustRequest("POST", documentsPath, withProperties(source, object{"Collection": "users", "Preview": true})),
					`"Total":2`, "Ada", "Grace")

				restoreIntoShop := func(extra object) string {
					extra["Into"] = "Shop"
					return n.awaitCompleted("", n.mustRequest("POST", documentsPath, withProperties(source, extra)))
				}
				wantContains(t, restoreIntoShop(object{"Collection": "Users", "OnlyMissing": true}), `"Restored":1`, `"Kept":1`)
				wantContains(t, n.mustRequest("GET", "/databases/Shop/counters?docId=users/1", nil), `"TotalValue":7`)
				wantContains(t, n.mustRequest("GET", "/databases/Shop/timeseries?docId=users/1&name=Pulse", nil), "61.5")
				if notes := n.mustRequest("GET", "/databases/Shop/attachments?id=users/1&name=notes", nil); notes != strings.Repeat("long notes ", 300_000) {
					t.Errorf("the restored attachment has %d bytes, and differs from the original", len(notes))
				}
				wantContains(t, restoreIntoShop(object{"Ids": []string{"users/1", "users/2", "users/9"}}), `"Restored":1`, `"Unchanged":1`, `"NotFound":["users/9"]`)
				wantContains(t, n.mustRequest("GET", "/databases/Shop/docs?id=users/2", nil), "Grace")
				wantContains(t, n.mustRequest("GET", "/databases/Shop/revisions?id=users/2", nil), "Later")

				if encrypted {
					n.createDatabase("Plain", 1, nil)
					n.wantRefused(400, "POST", documentsPath, withProperties(source, object{"Collection": "Users", "Into": "Plain"}), "stored unencrypted")
				}
				if left, _ := filepath.Glob(filepath.Join(n.dir, "BackupTemp", "browse-*")); len(left) > 0 {
					t.Errorf("temporary files are left: %q", left)
				}
			})
		}
	}
}

// A continuous backup ships the database's journal, here called the log. A document can be
// previewed and restored as it was at any transaction or time in that log.
func TestRestoreDocuments_RestoresFromPointInLog(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	s := newShop(n, "Shop", t.TempDir(), "Snapshot", nil, object{"Continuous": true})
	source := object{"BackupLocation": s.folder, "Ids": []string{"note"}, "Into": "Shop"}
	awaitShipped := func(tx uint64) {
		await(t, "the backup has the journal up to the required transaction", func() bool {
			all := n.listRestorePoints(object{"BackupLocation": s.folder}).Databases
			return len(all) > 0 && len(all[0].Spans) > 0 && all[0].Spans[0].To.Transaction >= tx
		})
	}
	awaitShipped(1)
	n.mustRequest("PUT", "/databases/Shop/docs?id=note", object{"Text": "wanted"})
	point := n.db("Shop").Env().LastCommit()
	s.applyRandomChanges()
	n.mustRequest("PUT", "/databases/Shop/docs?id=note", object{"Text": "mistake"})
	awaitShipped(uint64(n.db("Shop").Env().LastCommit().Tx))
	wantContains(t, n.mustRequest("POST", documentsPath, withProperties(source, object{"Transaction": point.Tx, "Preview": true})),
		`"Backup":{"Text":"wanted"`, `"Current":{"Text":"mistake"`)
	result := decode[restoreResult](t, n.awaitCompleted("", n.mustRequest("POST", documentsPath, withProperties(source, object{"PointInTime": point.Time}))))
	if !result.Time.Equal(point.Time) || result.Transaction < uint64(point.Tx) {
		t.Errorf("restore result = %+v, want the time of the commit %+v, and its transaction or a later one", result, point)
	}
	wantContains(t, n.mustRequest("GET", "/databases/Shop/docs?id=note", nil), "wanted")
}

// Malformed requests are refused at once. The operation starts and then fails if the collection is
// misspelled, or if a byte in a file of the backup is damaged.
func TestRestoreDocuments_RejectsInvalidRequests(t *testing.T) {
	n := startNode(t)
	source := createShopWithBackup(n, "Snapshot", false)
	n.wantRefused(400, "POST", documentsPath, withProperties(source, object{"Into": "Shop"}), "either Ids")
	n.wantRefused(400, "POST", documentsPath, withProperties(source, object{"Ids": []string{"a"}}), "Into is missing")
	n.wantRefused(400, "POST", documentsPath, withProperties(source, object{"Ids": []string{"a", ""}, "Into": "Shop"}), "Ids[1]")
	n.wantRefused(400, "POST", documentsPath, withProperties(source, object{"Ids": []string{"a"}, "Into": "Shop", "Previw": true}), "Previw")
	n.wantRefused(503, "POST", documentsPath, withProperties(source, object{"Ids": []string{"a"}, "Into": "Other"}), "Other")
	restoreOutcome := func(collection string) string {
		state := n.awaitOperation("", n.mustRequest("POST", documentsPath, withProperties(source, object{"Collection": collection, "Into": "Shop"})))
		return state.Status + string(state.Result)
	}
	wantContains(t, restoreOutcome("Usres"), "Faulted", "no documents in collection")
	parts, _ := filepath.Glob(filepath.Join(source["BackupLocation"].(string), "*", "*", "*.part"))
	file, err := os.ReadFile(parts[0])
	must(t, err)
	file[100]++
	must(t, os.WriteFile(parts[0], file, 0o600))
	wantContains(t, restoreOutcome("Users"), "Faulted", filepath.Base(parts[0]))
}

// While a restore is still copying the data, reading documents by ID already works, and gives the
// same response as afterwards. Reads with includes, and writes, are refused.
func TestRestore_ServesReadsByIDWhileCopying(t *testing.T) {
	for _, encrypted := range []bool{false, true} {
		disk := gatedDisk{vfs.OS(), make(chan struct{}), make(chan struct{})}
		resume := sync.OnceFunc(func() { close(disk.proceed) })
		n := startNodeOn(t, disk, t.TempDir())
		defer resume()
		started := n.mustRequest("POST", "/admin/restore/database", withProperties(createShopWithBackup(n, "Snapshot", encrypted), object{"DatabaseName": "Copy"}))
		<-disk.reached
		duringRestore := n.mustRequest("GET", "/databases/Copy/docs?id=users/1&id=users/9&id=users/2", nil)
		wantContains(t, duringRestore, "Ada", "null", "Grace")
		n.wantRefused(404, "GET", "/databases/Copy/docs?id=users/9", nil)
		n.wantRefused(503, "GET", "/databases/Copy/docs?id=users/1&include=Friend", nil)
		n.wantRefused(503, "PUT", "/databases/Copy/docs?id=users/3", "{}")
		resume()
		n.awaitCompleted("", started)
		if afterRestore := n.mustRequest("GET", "/databases/Copy/docs?id=users/1&id=users/9&id=users/2", nil); afterRestore != duringRestore {
			t.Errorf("the responses differ; during the restore: %s\nafter it: %s", duringRestore, afterRestore)
		}
	}
}
