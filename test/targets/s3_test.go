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
	"github.com/rookerydb/rookery/test/outside"
)

// assumeRole returns a copy of dest with temporary credentials that allow only the given actions.
func assumeRole(t *testing.T, d objstore.Destination, actions ...string) objstore.Destination {
	t.Helper()
	allowed, err := json.Marshal(actions)
	must(t, err)
	role := credentials.STSAssumeRole{Client: httpClient(), STSEndpoint: d.S3.CustomServerURL, Options: credentials.STSAssumeRoleOptions{
		AccessKey: s3User, SecretKey: s3Secret,
		Policy: fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":%s,"Resource":["arn:aws:s3:::*"]}]}`, allowed),
	}}
	got, err := role.RetrieveWithCredContext(nil)
	must(t, err)
	d.S3 = new(*d.S3)
	d.S3.AwsAccessKey, d.S3.AwsSecretKey, d.S3.AwsSessionToken = got.AccessKeyID, got.SecretAccessKey, got.SessionToken
	return d
}

func TestS3_LockedFilesStay(t *testing.T) {
	plain, o := s3Server.newDestination(t), options()
	o.PartBytes = s3Server.partBytes
	d, until := newBucketWith(t, s3Server.Address(t), minio.MakeBucketOptions{ObjectLocking: true}), time.Now().Add(time.Hour)
	to, client := open(t, o, d), s3Client(t, s3Server.Address(t))
	// These credentials cannot read the lock, so the refusal has to come from the server.
	blind := open(t, o, assumeRole(t, d, "s3:GetObject", "s3:ListBucket", "s3:DeleteObject", "s3:DeleteObjectVersion"))
	for name, b := range map[string][]byte{"small": []byte("x"), "large": targettest.Random(1, 6<<20)} {
		must(t, to.Put(t.Context(), name, objstore.Bytes(b), until))
		mode, got, err := client.GetObjectRetention(t.Context(), d.S3.BucketName, d.S3.RemoteFolderName+"/"+name, "")
		if must(t, err); *mode != minio.Compliance || got.Before(until) || got.After(until.Add(time.Second)) {
			t.Errorf("%s is locked as %v until %v, want %v", name, *mode, got, until)
		}
		wantError[*objstore.RefusedError](t, to.Remove(t.Context(), name), "locked until")
		wantError[*objstore.RefusedError](t, blind.Remove(t.Context(), name), "when its lock ends")
		wantFile(t, to, name, b)
		wantError[*objstore.RefusedError](t, open(t, o, plain).Put(t.Context(), name, objstore.Bytes(b), until), "Enable Object Lock")
	}

	// Removing an unlocked file leaves neither a version nor a delete marker.
	must(t, put(t, to, "free", []byte("x")))
	must(t, to.Remove(t.Context(), "free"))
	for v := range client.ListObjectsIter(t.Context(), d.S3.BucketName, minio.ListObjectsOptions{WithVersions: true, Recursive: true}) {
		if v.Err != nil || strings.HasSuffix(v.Key, "free") {
			t.Errorf("listed the version %s, %v; want no error and no version of the removed file", v.Key, v.Err)
		}
	}
}

func TestS3_WorksWithCredentialsThatCannotDelete(t *testing.T) {
	d, o := s3Server.newDestination(t), options()
	o.PartBytes = s3Server.partBytes
	to, large := open(t, o, assumeRole(t, d, "s3:PutObject", "s3:GetObject", "s3:ListBucket")), targettest.Random(1, 6<<20)
	must(t, put(t, to, "large", large))
	must(t, put(t, to, "large", large))
	wantError[*objstore.RefusedError](t, to.Remove(t.Context(), "large"), "s3:DeleteObject", "lifecycle rule")
	wantFile(t, to, "large", large)

	// Without read permission, nothing can be verified, but nothing is overwritten either.
	to = open(t, o, assumeRole(t, d, "s3:PutObject"))
	must(t, put(t, to, "small", []byte("first")))
	wantError[*objstore.RefusedError](t, put(t, to, "small", []byte("other")), "s3:GetObject")
	_, err := list(t, to)
	wantError[*objstore.RefusedError](t, err, "s3:ListBucket")
	wantFile(t, open(t, o, d), "small", []byte("first"))
}

func TestS3_RunsTheScriptAgainAfterARefusal(t *testing.T) {
	d, file := s3Server.newDestination(t), filepath.Join(t.TempDir(), "credentials")
	provide := func(d objstore.Destination) {
		text := fmt.Sprintf(`{"Version":1,"AccessKeyId":%q,"SecretAccessKey":%q,"SessionToken":%q}`, d.S3.AwsAccessKey, d.S3.AwsSecretKey, d.S3.AwsSessionToken)
		must(t, os.WriteFile(file, []byte(text), 0o600))
	}
	reader, writer := assumeRole(t, d, "s3:GetObject"), assumeRole(t, d, "s3:*")
	provide(reader)
	d.S3.AwsAccessKey, d.S3.AwsSecretKey, d.S3.Script = "", "", &objstore.Script{
		Exec: "cat", Arguments: `"` + file + `"`, TimeoutInMs: outside.WaitTimeout.Milliseconds(),
	}
	o := options()
	o.Programs = []string{"cat"}
	to := open(t, o, d)
	provide(writer)
	must(t, put(t, to, "file", []byte("x")))
}

func TestS3_ListsMoreThanOnePage(t *testing.T) {
	const count = 1004
	to := open(t, options(), s3Server.newDestination(t))
	var group sync.WaitGroup
	for first := range 4 {
		group.Go(func() {
			for i := first; i < count; i += 4 {
				if err := put(t, to, fmt.Sprint("a+b ", i), nil); err != nil {
					t.Error(err)
				}
			}
		})
	}
	group.Wait()
	if names, err := list(t, to); err != nil || len(names) != count {
		t.Errorf("List() returned %d names, %v; want all 1004", len(names), err)
	}
}

func TestS3_ErrorsAreActionable(t *testing.T) {
	d := s3Server.newDestination(t)
	f := func(change func(*objstore.S3Settings), want string) {
		t.Helper()
		s := *d.S3
		change(&s)
		to := open(t, options(), objstore.Destination{S3: &s})
		wantError[*objstore.RefusedError](t, put(t, to, "file", []byte("x")), "s3://", want)
		_, err := list(t, to)
		wantError[*objstore.RefusedError](t, err, want)
		_, err = to.Get(t.Context(), "file", 0, -1)
		wantError[*objstore.RefusedError](t, err, want)
	}
	for _, d.S3.AwsRegionName = range []string{"", "us-east-1"} {
		f(func(s *objstore.S3Settings) { s.BucketName = "another" }, "Create the bucket")
		f(func(s *objstore.S3Settings) { s.AwsAccessKey = "nobody" }, "Check AwsAccessKey")
		f(func(s *objstore.S3Settings) { s.AwsSecretKey = "hunter2" }, "Check AwsSecretKey")
	}
}
