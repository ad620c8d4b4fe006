package backup_test

import (
	"fmt"
	"testing"
)

// The subscription starts after the first four writes ("LastDocument") and has no worker, so it
// lags by every later change. In a restored database it must lag by the same three changes, and by
// one new write.
func TestRestore_SubscriptionsResumeFromTheirPositions(t *testing.T) {
	n := startNode(t)
	for _, encrypted := range []bool{false, true} {
		shop := fmt.Sprint("shop-", encrypted)
		n.createDatabase(shop, 1, object{"Encrypted": encrypted})
		put := func(db string, ids ...int) {
			for _, id := range ids {
				n.mustRequest("PUT", fmt.Sprintf("/databases/%s/docs?id=users/%d", db, id), `{"@metadata":{"@collection":"Users"}}`)
			}
		}
		put(shop, 1, 2, 3, 4)
		n.mustRequest("PUT", "/databases/"+shop+"/subscriptions", object{"Name": "welcome", "Query": "from Users", "ChangeVector": "LastDocument", "Deletes": true})
		put(shop, 2, 5)
		n.mustRequest("DELETE", "/databases/"+shop+"/docs?id=users/3", nil)
		for _, backupType := range []string{"Backup", "Snapshot"} {
			folder, copied := t.TempDir(), shop+"-"+backupType
			key := object{"EncryptionMode": "UseProvidedKey", "Key": "c3Vic2NyaXB0aW9ucy1nby1vbi0zMi1ieXRlcy1rZXk="}
			n.awaitCompleted(shop, n.mustRequest("POST", "/databases/"+shop+"/admin/backup", object{
				"BackupType": backupType, "LocalSettings": object{"FolderPath": folder}, "BackupEncryptionSettings": key,
			}))
			n.restore(copied, folder, object{"BackupEncryptionSettings": key})
			n.mustRequest("POST", "/databases/"+copied+"/admin/restore/resume-tasks", nil)
			put(copied, 6)
			status := n.mustRequest("GET", "/databases/"+copied+"/subscriptions/status", nil)
			got := decode[struct {
				Results []struct {
					Disabled bool
					Lag      struct{ Documents int }
				}
			}](t, status).Results
			if len(got) != 1 || got[0].Disabled || got[0].Lag.Documents != 4 {
				t.Errorf("%s: want an enabled subscription with a lag of 4 (two writes and a delete from the original, and one new write), got %s", copied, status)
			}
		}
	}
}
