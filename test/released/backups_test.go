package released

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"testing"
)

// Each recorded backup directory is restored twice: up to the file of its full backup, and, with an
// empty LastFileNameToRestore, up to its newest data.
func TestReleased_DataOfBackupsIsRestored(t *testing.T) {
	binary := binaryUnderTest(t)
	archives, err := filepath.Glob(filepath.Join(testdata, "backups", "*.tar.gz"))
	if err != nil || len(archives) == 0 {
		t.Fatalf("found no recorded backups: %v", err)
	}
	for _, archive := range archives {
		t.Run(filepath.Base(archive), func(t *testing.T) {
			dir := t.TempDir()
			must(t, unpack(archive, dir))
			backups, err := readRecords[recordedBackup](filepath.Join(dir, "backups.ndjson"))
			must(t, err)
			s, err := start(binary, t.TempDir())
			must(t, err)
			defer s.kill()
			for _, b := range backups {
				for lastFile, want := range map[string]map[string]json.RawMessage{b.FullFile: b.Full, "": b.Newest} {
					name := fmt.Sprint(b.Folder, "-", lastFile == "")
					request := map[string]any{"DatabaseName": name, "BackupLocation": filepath.Join(dir, b.Folder), "LastFileNameToRestore": lastFile}
					if b.Key != "" {
						request["BackupEncryptionSettings"] = map[string]string{"Key": b.Key}
					}
					must(t, s.runOperation("", "/admin/restore/database", request, new(any)))
					got, err := s.readContents(name)
					must(t, err)
					for path := range want {
						if diff := diffResponse(path, want[path], got[path]); diff != "" {
							t.Errorf("%s, restored up to %q: %s", b.Folder, lastFile, diff)
						}
					}
				}
			}
		})
	}
}
