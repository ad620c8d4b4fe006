package targets_test

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// rclone's S3 server accepts object locks and ignores them. Its SFTP server, like others in front
// of object stores, can write a file only once, from start to end.
var (
	rcloneS3   = &server{Server: &thirdparty.Server{Name: "rclone-s3", Command: rcloneS3Command}, create: newBucket}
	rcloneSFTP = &server{Server: &thirdparty.Server{Name: "rclone-sftp", Command: rcloneSFTPCommand}, create: newRcloneFolder}
)

func rcloneS3Command(_ *testing.T, dir, port string) *exec.Cmd {
	return serverCommand("rclone", []string{"HOME=" + dir}, "serve", "s3", dir, "--addr", "127.0.0.1:"+port,
		"--auth-key", s3User+","+s3Secret)
}

func rcloneSFTPCommand(t *testing.T, dir, port string) *exec.Cmd {
	t.Helper()
	must(t, os.WriteFile(dir+"/host", []byte(hostKey.privatePEM), 0o600))
	return serverCommand("rclone", []string{"HOME=" + dir}, "serve", "sftp", dir, "--addr", "127.0.0.1:"+port,
		"--key", dir+"/host", "--user", "ada", "--pass", "hunter2")
}

func newRcloneFolder(_ *testing.T, address string) objstore.Destination {
	return objstore.Destination{SFTP: &objstore.SFTPSettings{
		Host: "127.0.0.1", Port: addressPort(address), UserName: "ada", Password: "hunter2",
		HostKeyFingerprint: hostKey.fingerprint(), RemoteFolderName: randomName(),
	}}
}

// The connection stays intact, breaks in the first part, or breaks in the second.
func TestSFTP_UploadsPartsToServerThatCannotAppend(t *testing.T) {
	dest := rcloneSFTP.newDestination(t)
	content := targettest.Random(1, objstore.PartBytesDefault+2<<20)
	for _, cutBytes := range []int{0, 1 << 20, objstore.PartBytesDefault + 1<<20} {
		p := newProxy(t, rcloneSFTP)
		p.SetCut(thirdparty.Cut{Bytes: cutBytes})
		target := openTarget(t, testOptions(), p.route(dest))
		name := randomName()
		must(t, putBytes(t, target, name, content))
		wantFile(t, target, name, content)
	}
}

func TestTargets_ConfirmOnlyRealLocks(t *testing.T) {
	check := func(dest objstore.Destination) error {
		return openTarget(t, testOptions(), dest).CheckLocking(t.Context())
	}
	for _, s := range []*server{rcloneS3, s3Server, azureServer} {
		wantError[*objstore.InvalidError](t, check(s.newDestination(t)), "does not lock files")
	}
	locked := newBucketWithOptions(t, s3Server.Address(t), minio.MakeBucketOptions{ObjectLocking: true})
	must(t, check(assumeRole(t, locked, "s3:GetBucketObjectLockConfiguration")))
	wantError[*objstore.RefusedError](t, check(assumeRole(t, locked, "s3:PutObject")), "s3:GetBucketObjectLockConfiguration")
}

func TestServer_WarnsIfBucketIgnoresLocks(t *testing.T) {
	settings := rcloneS3.newDestination(t).S3
	settings.RemoteFolderName = "backups"
	settings.AwsRegionName = "us-east-1"
	definition := object{
		"Name": "locked", "BackupType": "Snapshot", "FullBackupFrequency": "0 0 29 2 *", "ObjectLockFor": "01:00:00",
		"S3Settings": settings,
	}
	n := startNode(t)
	if got := string(n.mustRequest("POST /admin/backups/test", definition)); !strings.Contains(got, "does not lock files") {
		t.Errorf("the test of the target returned %s, want an error about locks", got)
	}
	n.backUp(definition, []byte("x"))
	if got := string(n.mustRequest("GET /databases/Shop/admin/backups", nil)); !strings.Contains(got, `"NotLocked"`) {
		t.Errorf("status = %s, want the warning NotLocked", got)
	}
}

// The test follows the manual's section on ransomware.
func TestServer_RestoresOverwrittenBackupsFromVersions(t *testing.T) {
	dest := s3Server.newDestination(t)
	client := s3Client(t, s3Server.Address(t))
	bucket, folder := dest.S3.BucketName, dest.S3.RemoteFolderName
	must(t, client.EnableVersioning(t.Context(), bucket))
	role := assumeRole(t, dest, "s3:PutObject", "s3:GetObject", "s3:ListBucket", "s3:AbortMultipartUpload")
	n := startNode(t)
	n.backUp(object{"Name": "b", "BackupType": "Snapshot", "FullBackupFrequency": "0 0 29 2 *", "S3Settings": role.S3}, []byte("x"))

	intactAt := time.Now().Truncate(time.Second).Add(time.Second)
	await(t, "the next second has begun", func() bool { return time.Since(intactAt) > time.Millisecond })
	names, err := listNames(t, openTarget(t, testOptions(), role))
	must(t, err)
	for _, name := range names {
		_, err := client.Client.PutObject(t.Context(), bucket, folder+"/"+name, strings.NewReader("x"), 1, minio.PutObjectOptions{})
		must(t, err)
	}
	must(t, client.RemoveObject(t.Context(), bucket, folder+"/"+names[0], minio.RemoveObjectOptions{}))

	recovered := t.TempDir()
	out, err := serverCommand("rclone", []string{"HOME=" + t.TempDir()}, "copy", "--s3-version-at", intactAt.Format(time.RFC3339),
		"--s3-provider", "Minio", "--s3-endpoint", dest.S3.CustomServerURL, "--s3-access-key-id", s3User,
		"--s3-secret-access-key", s3Secret, ":s3:"+bucket+"/"+folder, recovered).CombinedOutput()
	if err != nil {
		t.Fatalf("rclone: %v: %s", err, out)
	}
	n.awaitOperation("", n.mustRequest("POST /admin/restore/database", object{"DatabaseName": "Copy", "BackupLocation": recovered}))
	if got, want := n.documents("Copy"), n.documents("Shop"); !slices.Equal(got, want) {
		t.Errorf("restored %q, want %q", got, want)
	}
}
