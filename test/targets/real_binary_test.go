package targets_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
	"github.com/rookerydb/rookery/test/thirdparty"
)

type object = map[string]any

// node is a running process of the real rookery binary. kill ends it, and checks that it has
// printed no secret.
type node struct {
	t        *testing.T
	url, dir string
	kill     func()
}

func startNode(t *testing.T, settings ...string) *node {
	t.Helper()
	if os.Getenv("ROOKERY_BIN") == "" {
		t.Skip("needs the binary: run make targets")
	}
	n := &node{t: t, dir: t.TempDir()}
	address, stop := thirdparty.Start(t, func(port string) *exec.Cmd {
		return exec.Command(os.Getenv("ROOKERY_BIN"), append([]string{
			"serve", "--DataDir=" + n.dir, "--ServerUrl=http://127.0.0.1:" + port, "--Outgoing.AllowLoopback=true", "--Outgoing.AllowedHosts=127.0.0.1",
		}, settings...)...)
	})
	n.url, n.kill = "http://"+address, sync.OnceFunc(func() { wantNoSecret(t, stop()) })
	t.Cleanup(n.kill)
	return n
}

// mustRequest sends a request such as "GET /databases" that must succeed, and returns the response
// body. body is either bytes, or a value to encode as JSON.
func (n *node) mustRequest(request string, body any) []byte {
	n.t.Helper()
	payload, isRaw := body.([]byte)
	if !isRaw && body != nil {
		payload, _ = json.Marshal(body)
	}
	method, path, _ := strings.Cut(request, " ")
	req, err := http.NewRequestWithContext(n.t.Context(), method, n.url+path, bytes.NewReader(payload))
	must(n.t, err)
	resp, err := httpClient().Do(req)
	must(n.t, err)
	defer resp.Body.Close()
	response, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= 300 {
		n.t.Fatalf("%s: %d %s %v", request, resp.StatusCode, response, err)
	}
	return response
}

func decode[T any](t *testing.T, text []byte) (v T) {
	t.Helper()
	must(t, json.Unmarshal(text, &v))
	return v
}

// awaitOperation waits for the operation whose ID is in response, and requires it to succeed.
// databasePath is the path of the operation's database, or empty for a server-wide operation.
func (n *node) awaitOperation(databasePath string, response []byte) {
	n.t.Helper()
	id := decode[struct{ OperationID int64 }](n.t, response).OperationID
	await(n.t, "the operation has ended", func() bool {
		response = n.mustRequest(fmt.Sprintf("GET %s/operations/state?id=%d", databasePath, id), nil)
		return decode[struct{ Status string }](n.t, response).Status != "InProgress"
	})
	if decode[struct{ Status string }](n.t, response).Status != "Completed" {
		n.t.Fatalf("operation state = %s, want Completed", response)
	}
}

// documents returns "ID=Name" for each document in a database, in sorted order.
func (n *node) documents(database string) (entries []string) {
	n.t.Helper()
	type document struct {
		Name     string
		Metadata struct {
			ID string `json:"@id"`
		} `json:"@metadata"`
	}
	for _, d := range decode[struct{ Results []document }](n.t, n.mustRequest("GET /databases/"+database+"/docs?pageSize=1000", nil)).Results {
		entries = append(entries, d.Metadata.ID+"="+d.Name)
	}
	slices.Sort(entries)
	return entries
}

// A server backs up to all three targets, and is then lost with its data directory. A new server
// must restore the database from each target. The backup type is "Snapshot" for a copy of the
// database's pages, or "Backup" for a logical backup, which is an export.
func TestServer_RestoresFromEachTargetAfterLosingEverything(t *testing.T) {
	for _, backupType := range []string{"Snapshot", "Backup"} {
		t.Run(backupType, func(t *testing.T) {
			s3, azure, sftp := s3Server.newDestination(t).S3, azureServer.newDestination(t).Azure, sftpServer.newDestination(t).SFTP
			encryption := object{"EncryptionMode": "UseProvidedKey", "Key": base64.StdEncoding.EncodeToString(targettest.Random(1, 32))}
			attachment := targettest.Random(2, objstore.PartBytesDefault+1000)
			first := startNode(t)
			first.backUp(object{
				"Name": "offsite", "BackupType": backupType, "Continuous": backupType == "Snapshot", "FullBackupFrequency": "0 0 29 2 *",
				"BackupEncryptionSettings": encryption, "S3Settings": s3, "AzureSettings": azure, "SftpSettings": sftp,
			}, attachment)
			want := first.documents("Shop")
			first.kill()
			must(t, os.RemoveAll(first.dir))

			second := startNode(t)
			for name, settings := range (object{"S3": s3, "Azure": azure, "Sftp": sftp}) {
				second.awaitOperation("",
					second.mustRequest("POST /admin/restore/database", object{
						"Type": name, "DatabaseName": name, "Settings": settings, "BackupEncryptionSettings": encryption,
					}))
				if got := second.documents(name); !slices.Equal(got, want) {
					t.Errorf("documents restored from %s = %q, want %q", name, got, want)
				}
				if !bytes.Equal(second.mustRequest("GET /databases/"+name+"/attachments?id=users/0&name=film", nil), attachment) {
					t.Errorf("the attachment from %s differs", name)
				}
			}
		})
	}
}

// backUp creates the database Shop and a backup task with the given definition, and runs a full and
// an incremental backup, with writes before each. For a continuous task, it writes once more, and
// waits until the log has reached all three targets. Finally, it checks that the API reveals no
// secret.
func (n *node) backUp(definition object, attachment []byte) {
	n.t.Helper()
	const shop = "/databases/Shop"
	write := func(from int, name string) {
		for i := range 20 {
			n.mustRequest(fmt.Sprintf("PUT %s/docs?id=users/%d", shop, from+i), object{"Name": name, "@metadata": object{"@collection": "Users"}})
		}
	}
	n.mustRequest("PUT /admin/databases?name=Shop", object{"DatabaseName": "Shop"})
	write(0, "first")
	n.mustRequest("PUT "+shop+"/attachments?id=users/0&name=film", attachment)
	id := decode[struct{ TaskID int64 }](n.t, n.mustRequest("POST "+shop+"/admin/periodic-backup", definition)).TaskID
	runRequest := fmt.Sprintf("POST %s/admin/backup/database?taskId=%d&isFullBackup=", shop, id)
	n.awaitOperation(shop, n.mustRequest(runRequest+"true", nil))
	write(10, "second")
	n.mustRequest("DELETE "+shop+"/docs?id=users/1", nil)
	n.awaitOperation(shop, n.mustRequest(runRequest+"false", nil))
	if definition["Continuous"] == true {
		write(25, "third")
		lastChangeAt := time.Now()
		// This write stores the same content again. Its commit is later than lastChangeAt, so the
		// log can become restorable past that time.
		n.mustRequest("PUT "+shop+"/docs?id=users/44", object{"Name": "third", "@metadata": object{"@collection": "Users"}})
		await(n.t, "the log has reached all targets", func() bool {
			type targetStatus struct{ RestorableUntil time.Time }
			targets := decode[struct {
				Tasks []struct{ Targets []targetStatus }
			}](n.t, n.mustRequest("GET "+shop+"/admin/backups", nil)).Tasks[0].Targets
			return len(targets) == 3 && !slices.ContainsFunc(targets, func(r targetStatus) bool { return r.RestorableUntil.Before(lastChangeAt) })
		})
	}
	wantNoSecret(n.t, string(n.mustRequest("GET "+shop+"/admin/backups", nil))+string(n.mustRequest("GET /admin/databases?name=Shop", nil)))
}

// The server reads its S3 credentials from a file in its secrets directory, and those credentials
// may not delete. The backup files must still be locked, even against credentials that may delete.
func TestServer_LocksBackupsUsingSecretWithoutDeletePermission(t *testing.T) {
	s3Server.newDestination(t) // skips the test if MinIO is not installed
	dest, secrets := newBucketWithOptions(t, s3Server.Address(t), minio.MakeBucketOptions{ObjectLocking: true}), t.TempDir()
	role := assumeRole(t, dest, "s3:PutObject", "s3:PutObjectRetention", "s3:GetObject", "s3:ListBucket", "s3:AbortMultipartUpload").S3
	text, _ := json.Marshal(object{"AwsAccessKey": role.AwsAccessKey, "AwsSecretKey": role.AwsSecretKey, "AwsSessionToken": role.AwsSessionToken})
	must(t, os.Mkdir(secrets+"/backup", 0o700))
	must(t, os.WriteFile(secrets+"/backup/s3", text, 0o600))
	startNode(t, "--Security.SecretsDirectory="+secrets).backUp(object{
		"Name": "locked", "BackupType": "Snapshot", "FullBackupFrequency": "0 0 29 2 *", "ObjectLockFor": "01:00:00",
		"S3Settings": objstore.S3Settings{
			CustomServerURL: role.CustomServerURL, BucketName: role.BucketName, RemoteFolderName: role.RemoteFolderName, SecretName: "backup/s3",
		},
	}, []byte("x"))
	target := openTarget(t, testOptions(), dest)
	names, err := listNames(t, target)
	if err != nil || len(names) == 0 {
		t.Fatalf("List() = %q, %v; want some files", names, err)
	}
	for _, name := range names {
		if err := target.Remove(t.Context(), name); err == nil && strings.Contains(name, ".ravendb-") {
			t.Errorf("Remove(%s) succeeded, want the file to be locked", name)
		}
	}
}

// If an SFTP target has no fingerprint yet, the response to testing it must contain the fingerprint
// of the server's host key.
func TestServer_ShowsTheHostKeyWhenATargetIsTested(t *testing.T) {
	s := sftpServer.newDestination(t).SFTP
	s.HostKeyFingerprint = ""
	if response := startNode(t).mustRequest("POST /admin/backups/test", object{"SftpSettings": s}); !strings.Contains(fmt.Sprint(decode[any](t, response)), hostKey.fingerprint()) {
		t.Errorf("response = %s, want it to contain the host key fingerprint", response)
	}
}

func TestServer_ShowsTheHostKeyWhenAConnectionStringIsTested(t *testing.T) {
	s := sftpServer.newDestination(t).SFTP
	s.HostKeyFingerprint = ""
	n := startNode(t)
	n.mustRequest("PUT /admin/databases?name=Shop", object{"DatabaseName": "Shop"})
	response := n.mustRequest("POST /databases/Shop/admin/connection-strings/test", object{"Type": "Olap", "SftpSettings": s})
	if !strings.Contains(decode[struct{ Error string }](t, response).Error, hostKey.fingerprint()) {
		t.Errorf("response = %s, want it to contain the host key fingerprint", response)
	}
}
