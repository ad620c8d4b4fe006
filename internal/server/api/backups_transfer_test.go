package api_test

import (
	"net/http"
	"strings"
	"testing"
)

func TestBackups_AreExportedWithoutSecretsAndImportedDisabled(t *testing.T) {
	n := startBackupNode(t)
	n.want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{}`)
	n.want(http.StatusCreated, "POST", putBackup, `{"Name":"nightly",`+rarely+`,"BackupEncryptionSettings":{"Key":"`+backupKey+`"}}`)
	file := n.want(http.StatusOK, "GET", "/databases/db1/smuggler/export?compression=none", "").body
	if strings.Contains(file, backupKey) || !strings.Contains(file, `"Key":"***"`) {
		t.Errorf("the export is %s", file)
	}
	f := func(db, file, note string) {
		t.Helper()
		if report := n.want(http.StatusOK, "POST", "/databases/"+db+"/smuggler/import", file).body; !strings.Contains(report, note) {
			t.Errorf("got %s, want %q", report, note)
		}
	}
	f("db2", strings.Replace(file, "***", backupKey, 1), "was imported disabled") // as other servers write it
	got := n.want(http.StatusOK, "GET", "/databases/db2/admin/backups", "")
	got.wantMember(t, true, "Tasks", 0, "Disabled")
	got.wantMember(t, "0 0 29 2 */7", "Tasks", 0, "Definition", "FullBackupFrequency")
	got.wantMember(t, "***", "Tasks", 0, "Definition", "BackupEncryptionSettings", "Key")

	f("db1", file, "was skipped")
	n.want(http.StatusOK, "GET", getBackups, "").wantMember(t, false, "Tasks", 0, "Disabled")
	f("db2", `{"BuildVersion":1,"DatabaseRecord":{"PeriodicBackups":[{"Name":"x","FullBackupFrequency":"never"}]}}`, "was skipped")
}
