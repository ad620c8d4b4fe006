package taskapi_test

import (
	"net/http"
	"strings"
	"testing"
)

// An export contains a backup task without its key, and an import creates the task disabled. The
// last two imports skip their task: db1 already has a task of that name, and the schedule "never"
// is invalid.
func TestBackups_AreExportedWithoutSecretsAndImportedDisabled(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{}`)
	n.Want(http.StatusCreated, "POST", putBackupPath, `{"Name":"nightly",`+rareSchedule+`,"BackupEncryptionSettings":{"Key":"`+backupKey+`"}}`)
	file := n.Want(http.StatusOK, "GET", "/databases/db1/smuggler/export?compression=none", "").Body
	if strings.Contains(file, backupKey) || !strings.Contains(file, `"Key":"***"`) {
		t.Errorf("export = %s, want the key redacted", file)
	}
	importAndWantNote := func(db, file, note string) {
		t.Helper()
		if report := n.Want(http.StatusOK, "POST", "/databases/"+db+"/smuggler/import", file).Body; !strings.Contains(report, note) {
			t.Errorf("import report = %s, want a note with %q", report, note)
		}
	}
	// Put the key itself into the file, as in a RavenDB export.
	importAndWantNote("db2", strings.Replace(file, "***", backupKey, 1), "was imported disabled")
	got := n.Want(http.StatusOK, "GET", "/databases/db2/admin/backups", "")
	got.WantField(t, true, "Tasks", 0, "Disabled")
	got.WantField(t, "0 0 29 2 */7", "Tasks", 0, "Definition", "FullBackupFrequency")
	got.WantField(t, "***", "Tasks", 0, "Definition", "BackupEncryptionSettings", "Key")

	importAndWantNote("db1", file, "was skipped")
	n.Want(http.StatusOK, "GET", backupsPath, "").WantField(t, false, "Tasks", 0, "Disabled")
	importAndWantNote("db2", `{"BuildVersion":1,"DatabaseRecord":{"PeriodicBackups":[{"Name":"x","FullBackupFrequency":"never"}]}}`, "was skipped")
}
