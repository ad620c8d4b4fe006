package released

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// backupKey is the key of the encrypted backups and of the encrypted database. It protects only
// test data.
const backupKey = "cm9va2VyeS1yZWxlYXNlZC1iYWNrdXBzLWtleS0zMmI="

// recordedBackup describes the directory of one backup task in an archive of backups, with the
// expected contents of its restores. Type is "Snapshot" for a copy of the database's pages, or
// "Backup" for a logical backup, which is an export. Key is the encryption key of the backup, if it
// has one.
//
// Full is expected from a restore that ends with FullFile, the file of the full backup. Newest is
// expected from a restore of everything in the directory.
type recordedBackup struct {
	Folder, Database, Type string
	Key                    string `json:",omitempty"`
	FullFile               string
	Full, Newest           map[string]json.RawMessage // results of readContents, by path relative to the database

	taskID int64
}

// backupChanges holds three stages of writes, each write of the form "METHOD PATH BODY". The first
// stage is followed by the full backups, and the second by incremental backups. The third reaches a
// snapshot task's directory only through its continuous log: the journal records copied there after
// each commit. It reaches a logical task's directory through another incremental backup.
//
// The encrypted database, whose pages do not compress, gets only the first write of each stage,
// which keeps the archive small.
var backupChanges = [3][]string{{
	`PUT /docs?id=users/1 {"Name":"Ada","Big":12345678901234567890,"@metadata":{"@collection":"Users"}}`,
	`POST /admin/revisions/config {"Collections":{"Users":{"MinimumRevisionsToKeep":2}}}`,
	`PUT /docs?id=users/2 {"Name":"Zoë 🐦","@metadata":{"@collection":"Users","Note":"kept"}}`,
	`PUT /docs?id=users/3 {"Name":"Gone soon","@metadata":{"@collection":"Users"}}`,
	`PUT /attachments?id=users/1&name=a.txt first`,
	`POST /counters {"Documents":[{"DocumentId":"users/1","Operations":[{"Type":"Increment","CounterName":"Likes","Delta":3},{"Type":"Increment","CounterName":"Old","Delta":1}]}]}`,
	`POST /timeseries?docId=users/1 {"Name":"Pulse","Appends":[{"Timestamp":"2026-01-01T00:00:00Z","Values":[60.5],"Tag":"watch"},{"Timestamp":"2026-01-02T00:00:00Z","Values":[61,2]}]}`,
	`PUT /cmpxchg?key=first&index=0 {"Object":{"Exact":1.10},"@metadata":{"Note":"kept"}}`,
	`POST /identity/seed?name=invoices&value=1990`,
	`PUT /admin/indexes {"Indexes":[{"Name":"Users/ByName","Maps":["from u in docs.Users select new { u.Name }"]}]}`,
	`PUT /subscriptions {"Name":"welcome","Query":"from Users","ChangeVector":"LastDocument"}`,
}, {
	`PUT /docs?id=users/1 {"Name":"Ada Lovelace","@metadata":{"@collection":"Users"}}`,
	`DELETE /docs?id=users/3`,
	`PUT /attachments?id=users/1&name=a.txt second`,
	`POST /counters {"Documents":[{"DocumentId":"users/1","Operations":[{"Type":"Delete","CounterName":"Old"}]}]}`,
	`POST /timeseries?docId=users/1 {"Name":"Pulse","Deletes":[{"From":"2026-01-02T00:00:00Z","To":null}],"Appends":[{"Timestamp":"2025-12-31T00:00:00Z","Values":[59]}]}`,
	`PUT /cmpxchg?key=second&index=0 {"Object":2}`,
}, {
	`PUT /docs?id=users/4 {"Name":"Only in the log","@metadata":{"@collection":"Users"}}`,
}}

// backupReads lists paths, each with the property of its response that a restore must preserve. An
// empty property means the whole response.
var backupReads = [][2]string{
	{"/docs?startsWith=users/", "Results"},
	{"/revisions?id=users/1", "Results"},
	{"/revisions?id=users/3", "Results"},
	{"/attachments?id=users/1&name=a.txt", ""},
	{"/counters?docId=users/1", "Counters"},
	{"/timeseries?docId=users/1&name=Pulse", "Entries"},
	{"/cmpxchg?startsWith=", "Results"},
	{"/debug/identities", ""},
	{"/indexes", "Results"},
	{"/subscriptions", "Results"},
}

// instanceProperties lists the properties that differ between a database and its restored copy.
// readContents removes them from the items of a response.
var instanceProperties = []string{"Index", "ChangeVector", "Etag", "SubscriptionId", "RaftCommandIndex", "Disabled", "NodeTag"}

// RecordBackups writes testdata/backups/NAME.tar.gz, with a backup of each kind made by binary. If
// binary is empty, it builds one from the checkout.
func RecordBackups(root, name, binary string, progress io.Writer) (err error) {
	archive := filepath.Join(root, "test", "released", "testdata", "backups", name+".tar.gz")
	if _, err := os.Stat(archive); err == nil || filepath.Base(name) != name {
		return fmt.Errorf("cannot record backups as %q: want a name without a directory that is not in use yet, because a recording is never overwritten", name)
	}
	tempDir, err := os.MkdirTemp("", "rookery-record-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tempDir)
	if binary == "" {
		if binary, err = build(tempDir); err != nil {
			return err
		}
	}
	dir := filepath.Join(tempDir, "backups")
	if err := errors.Join(writeBackups(binary, filepath.Join(tempDir, "data"), dir),
		os.MkdirAll(filepath.Dir(archive), 0o755)); err != nil {
		return err
	}
	if err := pack(dir, archive); err != nil {
		return err
	}
	fmt.Fprintf(progress, "recorded %s; now commit it to the repository\n", archive)
	return nil
}

// writeBackups starts a server on dataDir, applies backupChanges, and makes each kind of backup in
// its own directory below dir. It describes them in dir/backups.ndjson.
func writeBackups(binary, dataDir, dir string) error {
	s, err := start(binary, dataDir)
	if err != nil {
		return err
	}
	defer s.kill()
	backups := []recordedBackup{
		{Folder: "logical", Database: "Shop", Type: "Backup"},
		{Folder: "logical-encrypted", Database: "Shop", Type: "Backup", Key: backupKey},
		{Folder: "snapshot", Database: "Shop", Type: "Snapshot"},
		{Folder: "snapshot-encrypted", Database: "Shop", Type: "Snapshot", Key: backupKey},
		{Folder: "snapshot-of-encrypted", Database: "Secret", Type: "Snapshot", Key: backupKey},
	}
	for _, r := range [][3]string{
		{"PUT", "/admin/databases?name=Shop", "{}"},
		{"POST", "/admin/secrets?name=Secret", backupKey},
		{"PUT", "/admin/databases?name=Secret", `{"Encrypted":true}`},
	} {
		if _, err := s.requestOK(r[0], r[1], r[2]); err != nil {
			return err
		}
	}
	for stage, changes := range backupChanges {
		if err := errors.Join(s.applyChanges("Shop", changes), s.applyChanges("Secret", changes[:1])); err != nil {
			return err
		}
		for i := range backups {
			if err := backups[i].backUp(s, filepath.Join(dir, backups[i].Folder), stage); err != nil {
				return fmt.Errorf("%s: %w", backups[i].Folder, err)
			}
		}
	}
	return errors.Join(s.stop(), writeRecords(filepath.Join(dir, "backups.ndjson"), backups))
}

func (s *server) applyChanges(database string, lines []string) error {
	for _, line := range lines {
		method, rest, _ := strings.Cut(line, " ")
		path, body, _ := strings.Cut(rest, " ")
		if _, err := s.requestOK(method, "/databases/"+database+path, body); err != nil {
			return err
		}
	}
	return nil
}

// backUp records the current contents of the database as the expected result of a restore, and
// backs up the given stage of backupChanges. A snapshot task becomes continuous only after its
// incremental backup. With a continuous log, that backup would merely rely on the log, and would
// not copy any pages.
func (b *recordedBackup) backUp(s *server, dir string, stage int) (err error) {
	if b.Newest, err = s.readContents(b.Database); err != nil {
		return err
	}
	isSnapshot := b.Type == "Snapshot"
	switch {
	case stage == 0:
		b.Full = b.Newest
		if err = b.defineTask(s, dir, false); err == nil {
			b.FullFile, err = b.runTask(s, true)
		}
		return err
	case stage == 2 && isSnapshot:
		return b.awaitLog(s)
	}
	if _, err = b.runTask(s, false); err != nil || !isSnapshot {
		return err
	}
	return errors.Join(b.defineTask(s, dir, true), b.awaitLog(s))
}

// defineTask creates the backup task, or updates it if it exists. The cron schedule matches only a
// February 29 that is a Sunday, so that in practice only runTask starts backups.
func (b *recordedBackup) defineTask(s *server, dir string, continuous bool) error {
	const rareSchedule = "0 0 29 2 */7"
	task := map[string]any{
		"TaskId": b.taskID, "Name": b.Folder, "BackupType": b.Type, "FullBackupFrequency": rareSchedule,
		"IncrementalBackupFrequency": rareSchedule, "Continuous": continuous,
		"LocalSettings": map[string]string{"FolderPath": dir},
	}
	if b.Key != "" {
		task["BackupEncryptionSettings"] = map[string]string{"EncryptionMode": "UseProvidedKey", "Key": b.Key}
	}
	var created struct{ TaskID int64 }
	err := s.post("/databases/"+b.Database+"/admin/periodic-backup", task, &created)
	b.taskID = created.TaskID
	return err
}

// runTask runs a full or an incremental backup, waits for it, and returns the name of its file.
func (b *recordedBackup) runTask(s *server, isFull bool) (file string, err error) {
	var result struct{ LocalBackup struct{ FileName string } }
	base := "/databases/" + b.Database
	err = s.runOperation(base, fmt.Sprintf("%s/admin/backup/database?taskId=%d&isFullBackup=%t", base, b.taskID, isFull), nil, &result)
	return result.LocalBackup.FileName, err
}

// awaitLog waits until the continuous backup has written all commits made so far to its target.
func (b *recordedBackup) awaitLog(s *server) error {
	calledAt := time.Now()
	return pollUntil(func() bool {
		var status struct {
			Tasks []struct {
				TaskID  int64
				Targets []struct{ RestorableUntil time.Time }
			}
		}
		_ = s.getJSON("/databases/"+b.Database+"/admin/backups", &status) // retried on failure
		for _, t := range status.Tasks {
			if t.TaskID == b.taskID && len(t.Targets) > 0 {
				return t.Targets[0].RestorableUntil.After(calledAt)
			}
		}
		return false
	})
}

func (s *server) post(path string, body, out any) error {
	text, err := json.Marshal(body)
	if err == nil {
		text, err = s.requestOK("POST", path, string(text))
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(text, out)
}

// runOperation starts an operation, and waits for its result. base is the path of the database, or
// empty for a server-wide operation.
func (s *server) runOperation(base, path string, body, result any) error {
	var started struct{ OperationID int64 }
	if err := s.post(path, body, &started); err != nil {
		return err
	}
	var state struct {
		Status string
		Result json.RawMessage
	}
	err := pollUntil(func() bool {
		return s.getJSON(fmt.Sprint(base, "/operations/state?id=", started.OperationID), &state) == nil && state.Status != "InProgress"
	})
	if err != nil || state.Status != "Completed" {
		return errors.Join(err, fmt.Errorf("the operation of POST %s has the status %s, want Completed: %s", path, state.Status, state.Result))
	}
	return json.Unmarshal(state.Result, result)
}

// readContents returns the responses to backupReads. A response that is "not found", or is not
// JSON, is returned as a string.
func (s *server) readContents(database string) (map[string]json.RawMessage, error) {
	responses := map[string]json.RawMessage{}
	for _, read := range backupReads {
		status, text, err := s.request("GET", "/databases/"+database+read[0], "")
		if err != nil || status != 200 && status != 404 {
			return nil, errors.Join(err, fmt.Errorf("GET %s: %d %s", read[0], status, text))
		}
		var response any
		decoder := json.NewDecoder(bytes.NewReader(text))
		switch decoder.UseNumber(); {
		case status == 404:
			response = "not found"
		case decoder.Decode(&response) != nil:
			response = string(text)
		case read[1] != "":
			properties, _ := response.(map[string]any)
			response = properties[read[1]]
		}
		list, _ := response.([]any)
		for _, item := range list {
			properties, _ := item.(map[string]any)
			for _, name := range instanceProperties {
				delete(properties, name)
			}
		}
		if responses[read[0]], err = json.Marshal(response); err != nil {
			return nil, err
		}
	}
	return responses, nil
}
