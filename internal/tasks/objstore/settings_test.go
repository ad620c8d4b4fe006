package objstore_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

func settingsOf(t *testing.T, text string) (s objstore.Settings) {
	t.Helper()
	must(t, json.Unmarshal([]byte(text), &s))
	return s
}

const (
	bucket    = `"S3Settings":{"BucketName":"bucket","AwsAccessKey":"a","AwsSecretKey":"hunter2"`
	container = `"AzureSettings":{"AccountName":"account","StorageContainer":"box"`
	host      = `"SftpSettings":{"Host":"h","UserName":"u","Password":"hunter2"`
	pinned    = host + `,"HostKeyFingerprint":"SHA256:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU"`
)

func TestSettings_Validate(t *testing.T) {
	f := func(properties, want string) {
		t.Helper()
		if err := settingsOf(t, "{"+properties+"}}").Validate(); want != "" {
			wantError[*objstore.InvalidError](t, err, want)
		} else if err != nil {
			t.Error(err)
		}
	}
	f(bucket, "")
	f(pinned, "")
	f(container+`,"SasToken":"?sv=1&sig=hunter2"`, "")
	f(`"S3Settings":{"Disabled":true`, "")
	f(`"FtpSettings":null,"GlacierSettings":{"Disabled":true,"VaultName":"v"`, "")
	f(`"S3Settings":{"GetBackupConfigurationScript":{"Exec":"x"}`, "")
	f(`"S3Settings":{"BucketName":"bucket","SecretName":"backup/s3"`, "")

	f(`"FtpSettings":{"Url":"ftp://h"`, "Use SftpSettings")
	f(`"GlacierSettings":{"Disabled":false`, "Use S3Settings")
	f(`"GoogleCloudSettings":{"BucketName":"b"`, "HMAC key")
	f(`"LocalSettings":{"GetBackupConfigurationScript":{"Exec":""}`, "LocalSettings.FolderPath is required")
	f(bucket+`,"BucketName":"bucket/folder"`, "RemoteFolderName")
	f(bucket+`,"AwsRegionName":"a.example/"`, "AwsRegionName")
	f(bucket+`,"CustomServerUrl":"storage:9000"`, "must look like")
	f(bucket+`,"CustomServerUrl":"https://u:hunter2@storage"`, "without credentials")
	f(bucket+`,"CustomServerUrl":"https://storage/bucket"`, "cannot have a path")
	f(bucket+`,"RemoteFolderName":"a/../b"`, "RemoteFolderName")
	f(bucket+`,"SecretName":"webhooks/a"`, "must start with backup/")
	f(container, "AccountKey, SasToken or SecretName")
	f(container+`,"AccountKey":"hunter2"`, "Base64")
	f(container+`,"SasToken":"https://account/box?sv=1&sig=hunter2"`, "after the question mark")
	f(container+`,"AccountName":"a.example/x"`, "AccountName")
	f(host, "ssh-keygen")
	f(host+`,"HostKeyFingerprint":"MD5:aa:bb"`, "SHA256:")
	f(pinned+`,"Host":"h:22"`, "without a user, a port")
}

func TestSettings_RedactsSecrets(t *testing.T) {
	text := "{" + bucket + `,"AwsSessionToken":"hunter2"},` + container + `,"AccountKey":"hunter2","SasToken":"hunter2"},` +
		host + `,"PrivateKey":"hunter2","PrivateKeyPassphrase":"hunter2"},"FtpSettings":{"password":"hunter2","Port":21},` +
		`"GlacierSettings":{"AwsSecretKey":"hunter2"},"GoogleCloudSettings":{"GoogleCredentialsJson":"hunter2"}}`
	s := settingsOf(t, text)
	redacted, err := json.Marshal(s.Redacted())
	if all := fmt.Sprintf("%s %+v", redacted, s.Enabled()); err != nil || strings.Contains(all, "hunter2") {
		t.Fatalf("redacted settings = %s, error %v; want no secret in them", all, err)
	}
	back, err := settingsOf(t, string(redacted)).WithSecretsOf(s)
	if diff := cmp.Diff(back, settingsOf(t, text)); err != nil || diff != "" {
		t.Errorf("WithSecretsOf() error %v, settings (-got +want):\n%s", err, diff)
	}

	// Secrets are not restored if the definition now names another server.
	for _, move := range []func(objstore.Settings){
		func(s objstore.Settings) { s.S3.CustomServerURL = "https://other" },
		func(s objstore.Settings) { s.Azure.AccountName = "other" },
		func(s objstore.Settings) { s.SFTP.Host = "other" },
	} {
		moved := s.Redacted()
		move(moved)
		_, err := moved.WithSecretsOf(s)
		wantError[*objstore.InvalidError](t, err, "send the secret itself")
	}
}

var locations = []string{
	"/var/backups", "s3://bucket", "s3://bucket/100% é", "azure://account/box/a/b", "sftp://ada@host/srv", "sftp://ada@[::1]:2222/~/a", "sftp://ada@host/~",
}

func TestParseURL(t *testing.T) {
	for _, text := range locations {
		if d, err := objstore.ParseURL(text); err != nil || d.Location() != text || d.Sub("x").Sub("y").Location() != text+"/x/y" {
			t.Errorf("ParseURL(%s) = %s, %v; want the same location back", text, d, err)
		}
	}
	for _, text := range []string{
		"", "ftp://host/a", "s3://", "s3://key:hunter2@bucket", "azure://account", "azure://a/b?sig=hunter2",
		"sftp://ada:hunter2@host/a", "sftp://ada@host:x/a",
	} {
		_, err := objstore.ParseURL(text)
		wantError[*objstore.InvalidError](t, err)
	}
}

func FuzzParseURL(f *testing.F) {
	for _, text := range locations {
		f.Add(text)
	}
	f.Fuzz(func(_ *testing.T, text string) {
		if d, err := objstore.ParseURL(text); err == nil {
			_, _ = d.Location(), d.Validate() // must not panic
		}
	})
}
