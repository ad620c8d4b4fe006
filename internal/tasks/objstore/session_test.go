package objstore_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

// openSession opens the remote destination d without connecting to anything, and returns the
// Session that Open passes to Options.Connect.
func openSession(t *testing.T, o objstore.Options, d objstore.Destination) (session *objstore.Session, err error) {
	t.Helper()
	o.Connect = func(_ context.Context, s *objstore.Session) (objstore.Target, error) {
		session = s
		return targettest.New(), nil
	}
	_, err = o.Open(t.Context(), d)
	return session, err
}

// issuer is a secret store that returns new S3 credentials on each lookup. Their access keys are
// "1", "2" and so on, and they are valid for ten minutes. Lookups fail while issuer.down is set.
type issuer struct {
	count int
	down  bool
}

func (i *issuer) Secret(string) (redact.Value, error) {
	if i.down {
		return redact.Value{}, errors.New("the issuer is down")
	}
	i.count++
	return redact.New(fmt.Sprintf(`{"AwsAccessKey":"%d","AwsSecretKey":"hunter2","Expiration":%q}`, i.count,
		time.Now().Add(10*time.Minute).Format(time.RFC3339))), nil
}

// In TestSession_RenewsCredentials, each wantKeysUsed waits for a duration and then calls
// Session.Do with a request that returns requestErr. want concatenates the access keys of all
// attempts: "23" means that the request was made with key 2 and repeated with key 3, and "" that no
// request was made.
func TestSession_RenewsCredentials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := &issuer{}
		session, err := openSession(t, objstore.Options{Secrets: source},
			objstore.Destination{S3: &objstore.S3Settings{BucketName: "bucket", SecretName: "backup/s3"}}.Sub("shop"))
		if must(t, err); session.Destination.S3.RemoteFolderName != "shop" {
			t.Errorf("RemoteFolderName = %q, want shop", session.Destination.S3.RemoteFolderName)
		}
		wantKeysUsed := func(after time.Duration, requestErr error, want string) {
			t.Helper()
			<-time.After(after)
			used := ""
			_ = session.Do(t.Context(), func(d objstore.Destination) error {
				used += d.S3.AwsAccessKey
				return requestErr
			})
			if used != want {
				t.Fatalf("access keys used = %q, want %q", used, want)
			}
		}
		refusal := &objstore.RefusedError{}
		wantKeysUsed(4*time.Minute, nil, "1")
		wantKeysUsed(2*time.Minute, nil, "2") // renewed halfway to their expiration
		wantKeysUsed(0, targettest.ErrInjected, "2")
		wantKeysUsed(0, refusal, "23")
		wantKeysUsed(time.Second, refusal, "3") // no renewal, because the last one for a refusal was too recent
		wantKeysUsed(time.Minute, refusal, "34")
		source.down = true
		wantKeysUsed(9*time.Minute, nil, "4") // the old credentials are still valid
		wantKeysUsed(2*time.Minute, nil, "")
		source.down = false
		wantKeysUsed(0, nil, "5")
	})
}

// This test uses echo as the script, so Script.Arguments is also the script's output.
func TestOpen_RunsOnlyAllowedProgramsAndValidatesTheirOutput(t *testing.T) {
	if _, err := exec.LookPath("echo"); err != nil {
		t.Skip(err)
	}
	script := &objstore.Script{Exec: "echo", TimeoutInMs: 120000}
	d, o := objstore.Destination{S3: &objstore.S3Settings{BucketName: "bucket", Script: script}}, objstore.Options{Programs: []string{"echo"}, LocalRoot: "/backups"}
	wantError[*objstore.InvalidError](t, objstore.Options{}.Check(d), "Backup.AllowedPrograms")
	_, err := openSession(t, objstore.Options{Programs: []string{"/other/echo"}}, d)
	wantError[*objstore.InvalidError](t, err, "Backup.AllowedPrograms")

	script.Arguments = `'{"AccessKeyId":"a","SecretAccessKey":"hunter2","SessionToken":"t","GetBackupConfigurationScript":{"Exec":"other"}}'`
	session, err := openSession(t, o, d)
	if must(t, err); session.Destination.S3.AwsSessionToken != "t" || script.Exec != "echo" || d.S3.AwsAccessKey != "" {
		t.Errorf("definition %+v with script %+v resolved to %+v; want session token t, and the definition unchanged", *d.S3, *script, *session.Destination.S3)
	}
	for output, want := range map[string]string{`hunter2`: "one JSON object", `'{"Expiration":"hunter2"}'`: "RFC 3339", `{}`: "AwsAccessKey is required"} {
		script.Arguments = output
		_, err = openSession(t, o, d)
		wantError[*objstore.InvalidError](t, err, want)
	}

	// The node's restrictions also apply to the output of a program.
	script.Arguments = `'{"FolderPath":"/elsewhere"}'`
	_, err = o.Open(t.Context(), objstore.Destination{Local: &objstore.LocalSettings{Script: script}})
	wantError[*objstore.InvalidError](t, err, "Backup.LocalRootPath")
}

func TestOpen_ConfinesFoldersToLocalRoot(t *testing.T) {
	root := t.TempDir()
	o := objstore.Options{FS: memfs.New(), LocalRoot: root}
	for dir, want := range map[string]string{"a": "/a/shop", root: "/shop", root + "/a/../b": "/b/shop"} {
		target, err := o.Open(t.Context(), objstore.LocalDestination(dir).Sub("shop"))
		if must(t, err); target.Location() != filepath.ToSlash(root)+want {
			t.Errorf("Open(%s).Location() = %s, want LocalRoot followed by the path that the test lists for this folder", dir, target.Location())
		}
	}
	for _, d := range []objstore.Destination{objstore.LocalDestination("../a"), objstore.LocalDestination(root + "2"), objstore.LocalDestination("a").Sub("../.."), {}} {
		_, err := o.Open(t.Context(), d)
		wantError[*objstore.InvalidError](t, err)
		wantError[*objstore.InvalidError](t, o.Check(d))
	}
}
