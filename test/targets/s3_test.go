package targets_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// assumeRole returns a copy of dest with temporary credentials that allow only the given actions.
func assumeRole(t *testing.T, dest objstore.Destination, actions ...string) objstore.Destination {
	t.Helper()
	allowed, err := json.Marshal(actions)
	must(t, err)
	role := credentials.STSAssumeRole{Client: httpClient(), STSEndpoint: dest.S3.CustomServerURL, Options: credentials.STSAssumeRoleOptions{
		AccessKey: s3User, SecretKey: s3Secret,
		Policy: fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":%s,"Resource":["arn:aws:s3:::*"]}]}`, allowed),
	}}
	got, err := role.RetrieveWithCredContext(nil)
	must(t, err)
	dest.S3 = new(*dest.S3)
	dest.S3.AwsAccessKey, dest.S3.AwsSecretKey, dest.S3.AwsSessionToken = got.AccessKeyID, got.SecretAccessKey, got.SessionToken
	return dest
}

func TestS3_LockedFilesCannotBeRemoved(t *testing.T) {
	destWithoutLocking, opts := s3Server.newDestination(t), testOptions()
	opts.PartBytes = s3Server.partBytes
	dest, until := newBucketWithOptions(t, s3Server.Address(t), minio.MakeBucketOptions{ObjectLocking: true}), time.Now().Add(time.Hour)
	target, client := openTarget(t, opts, dest), s3Client(t, s3Server.Address(t))
	// These credentials cannot read the lock, so the refusal has to come from the server.
	noLockAccess := openTarget(t, opts, assumeRole(t, dest, "s3:GetObject", "s3:ListBucket", "s3:DeleteObject", "s3:DeleteObjectVersion"))
	for name, b := range map[string][]byte{"small": []byte("x"), "large": targettest.Random(1, 6<<20)} {
		must(t, target.Put(t.Context(), name, objstore.Bytes(b), until))
		mode, got, err := client.GetObjectRetention(t.Context(), dest.S3.BucketName, dest.S3.RemoteFolderName+"/"+name, "")
		if must(t, err); *mode != minio.Compliance || got.Before(until) || got.After(until.Add(time.Second)) {
			t.Errorf("%s is locked in the mode %v until %v, want the compliance mode until %v", name, *mode, got, until)
		}
		wantError[*objstore.RefusedError](t, target.Remove(t.Context(), name), "locked until")
		wantError[*objstore.RefusedError](t, noLockAccess.Remove(t.Context(), name), "when its lock ends")
		wantFile(t, target, name, b)
		wantError[*objstore.RefusedError](t, openTarget(t, opts, destWithoutLocking).Put(t.Context(), name, objstore.Bytes(b), until), "Enable Object Lock")
	}

	// Removing an unlocked file leaves neither a version nor a delete marker.
	must(t, putBytes(t, target, "free", []byte("x")))
	must(t, target.Remove(t.Context(), "free"))
	for v := range client.ListObjectsIter(t.Context(), dest.S3.BucketName, minio.ListObjectsOptions{WithVersions: true, Recursive: true}) {
		if v.Err != nil || strings.HasSuffix(v.Key, "free") {
			t.Errorf("listed the version %s, %v; want no error and no version of the removed file", v.Key, v.Err)
		}
	}
}

// The large file is put twice, because repeating an upload must succeed without a delete.
func TestS3_WorksWithCredentialsThatCannotDelete(t *testing.T) {
	dest, opts := s3Server.newDestination(t), testOptions()
	opts.PartBytes = s3Server.partBytes
	target, large := openTarget(t, opts, assumeRole(t, dest, "s3:PutObject", "s3:GetObject", "s3:ListBucket")), targettest.Random(1, 6<<20)
	must(t, putBytes(t, target, "large", large))
	must(t, putBytes(t, target, "large", large))
	wantError[*objstore.RefusedError](t, target.Remove(t.Context(), "large"), "s3:DeleteObject", "lifecycle rule")
	wantFile(t, target, "large", large)

	// Without read permission, the target cannot check whether an existing file already has the
	// content that is being put. The second put must then fail, and must not overwrite the file.
	target = openTarget(t, opts, assumeRole(t, dest, "s3:PutObject"))
	must(t, putBytes(t, target, "small", []byte("first")))
	wantError[*objstore.RefusedError](t, putBytes(t, target, "small", []byte("other")), "s3:GetObject")
	_, err := listNames(t, target)
	wantError[*objstore.RefusedError](t, err, "s3:ListBucket")
	wantFile(t, openTarget(t, opts, dest), "small", []byte("first"))
}

// The credential script prints a file. The target is opened while that file has read-only
// credentials, so the put succeeds only if the target runs the script again after the server has
// refused it.
func TestS3_RerunsCredentialScriptAfterRefusal(t *testing.T) {
	dest, file := s3Server.newDestination(t), filepath.Join(t.TempDir(), "credentials")
	writeCredentials := func(dest objstore.Destination) {
		text := fmt.Sprintf(`{"Version":1,"AccessKeyId":%q,"SecretAccessKey":%q,"SessionToken":%q}`, dest.S3.AwsAccessKey, dest.S3.AwsSecretKey, dest.S3.AwsSessionToken)
		must(t, os.WriteFile(file, []byte(text), 0o600))
	}
	reader, writer := assumeRole(t, dest, "s3:GetObject"), assumeRole(t, dest, "s3:*")
	writeCredentials(reader)
	dest.S3.AwsAccessKey, dest.S3.AwsSecretKey, dest.S3.Script = "", "", &objstore.Script{
		Exec: "cat", Arguments: `"` + file + `"`, TimeoutInMs: thirdparty.WaitTimeout.Milliseconds(),
	}
	opts := testOptions()
	opts.Programs = []string{"cat"}
	target := openTarget(t, opts, dest)
	writeCredentials(writer)
	must(t, putBytes(t, target, "file", []byte("x")))
}

// A page of an S3 listing has at most 1000 names.
func TestS3_ListsMoreThanOnePage(t *testing.T) {
	const count = 1004
	target := openTarget(t, testOptions(), s3Server.newDestination(t))
	var wg sync.WaitGroup
	for first := range 4 {
		wg.Go(func() {
			for i := first; i < count; i += 4 {
				if err := putBytes(t, target, fmt.Sprint("a+b ", i), nil); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	if names, err := listNames(t, target); err != nil || len(names) != count {
		t.Errorf("List() returned %d names, %v; want all 1004", len(names), err)
	}
}

func TestS3_ErrorsAreActionable(t *testing.T) {
	dest := s3Server.newDestination(t)
	wantRefused := func(change func(*objstore.S3Settings), want string) {
		t.Helper()
		s := *dest.S3
		change(&s)
		target := openTarget(t, testOptions(), objstore.Destination{S3: &s})
		wantError[*objstore.RefusedError](t, putBytes(t, target, "file", []byte("x")), "s3://", want)
		_, err := listNames(t, target)
		wantError[*objstore.RefusedError](t, err, want)
		_, err = target.Get(t.Context(), "file", 0, -1)
		wantError[*objstore.RefusedError](t, err, want)
	}
	for _, dest.S3.AwsRegionName = range []string{"", "us-east-1"} {
		wantRefused(func(s *objstore.S3Settings) { s.BucketName = "another" }, "Create the bucket")
		wantRefused(func(s *objstore.S3Settings) { s.AwsAccessKey = "nobody" }, "Check AwsAccessKey")
		wantRefused(func(s *objstore.S3Settings) { s.AwsSecretKey = "hunter2" }, "Check AwsSecretKey")
	}
}
