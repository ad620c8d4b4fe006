package objstore_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

func parseSettings(t *testing.T, text string) (s objstore.Settings) {
	t.Helper()
	must(t, json.Unmarshal([]byte(text), &s))
	return s
}

const (
	// These fragments leave their JSON object open, so that a test can append properties before it
	// closes the object. A repeated property overrides the earlier one. Every secret is "hunter2";
	// see wantError.
	s3JSON         = `"S3Settings":{"BucketName":"bucket","AwsAccessKey":"a","AwsSecretKey":"hunter2"`
	azureJSON      = `"AzureSettings":{"AccountName":"account","StorageContainer":"box"`
	sftpJSON       = `"SftpSettings":{"Host":"h","UserName":"u","Password":"hunter2"`
	pinnedSFTPJSON = sftpJSON + `,"HostKeyFingerprint":"SHA256:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU"`
)

func TestSettings_ValidateExplainsInvalidSettings(t *testing.T) {
	check := func(properties, wantErr string) {
		t.Helper()
		if err := parseSettings(t, "{"+properties+"}}").Validate(); wantErr != "" {
			wantError[*objstore.InvalidError](t, err, wantErr)
		} else if err != nil {
			t.Error(err)
		}
	}
	check(s3JSON, "")
	check(pinnedSFTPJSON, "")
	check(azureJSON+`,"SasToken":"?sv=1&sig=hunter2"`, "")
	check(`"S3Settings":{"Disabled":true`, "")
	check(`"FtpSettings":null,"GlacierSettings":{"Disabled":true,"VaultName":"v"`, "")
	check(`"S3Settings":{"GetBackupConfigurationScript":{"Exec":"x"}`, "")
	check(`"S3Settings":{"BucketName":"bucket","SecretName":"backup/s3"`, "")

	check(`"FtpSettings":{"Url":"ftp://h"`, "Use SftpSettings")
	check(`"GlacierSettings":{"Disabled":false`, "Use S3Settings")
	check(`"GoogleCloudSettings":{"BucketName":"b"`, "HMAC key")
	check(`"LocalSettings":{"GetBackupConfigurationScript":{"Exec":""}`, "LocalSettings.FolderPath is required")
	check(s3JSON+`,"BucketName":"bucket/folder"`, "RemoteFolderName")
	check(s3JSON+`,"AwsRegionName":"a.example/"`, "AwsRegionName")
	check(s3JSON+`,"CustomServerUrl":"storage:9000"`, "must look like")
	check(s3JSON+`,"CustomServerUrl":"https://u:hunter2@storage"`, "without credentials")
	check(s3JSON+`,"CustomServerUrl":"https://storage/bucket"`, "cannot have a path")
	check(s3JSON+`,"RemoteFolderName":"a/../b"`, "RemoteFolderName")
	check(s3JSON+`,"SecretName":"webhooks/a"`, "must start with backup/")
	check(azureJSON, "AccountKey, SasToken or SecretName")
	check(azureJSON+`,"AccountKey":"hunter2"`, "Base64")
	check(azureJSON+`,"SasToken":"https://account/box?sv=1&sig=hunter2"`, "after the question mark")
	check(azureJSON+`,"AccountName":"a.example/x"`, "AccountName")
	check(sftpJSON, "ssh-keygen")
	check(sftpJSON+`,"HostKeyFingerprint":"MD5:aa:bb"`, "SHA256:")
	check(pinnedSFTPJSON+`,"Host":"h:22"`, "without a user, a port")
}

func TestSettings_RedactsSecrets(t *testing.T) {
	text := "{" + s3JSON + `,"AwsSessionToken":"hunter2"},` + azureJSON + `,"AccountKey":"hunter2","SasToken":"hunter2"},` +
		sftpJSON + `,"PrivateKey":"hunter2","PrivateKeyPassphrase":"hunter2"},"FtpSettings":{"password":"hunter2","Port":21},` +
		`"GlacierSettings":{"AwsSecretKey":"hunter2"},"GoogleCloudSettings":{"GoogleCredentialsJson":"hunter2"}}`
	s := parseSettings(t, text)
	redacted, err := json.Marshal(s.Redacted())
	if all := fmt.Sprintf("%s %+v", redacted, s.Enabled()); err != nil || strings.Contains(all, "hunter2") {
		t.Fatalf("redacted settings = %s, error %v; want no secret in them", all, err)
	}
	restored, err := parseSettings(t, string(redacted)).WithSecretsOf(s)
	if diff := cmp.Diff(restored, parseSettings(t, text)); err != nil || diff != "" {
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

// locations are valid locations, in the form that Destination.Location returns.
var locations = []string{
	"/var/backups", "s3://bucket", "s3://bucket/100% é", "azure://account/box/a/b", "sftp://ada@host/srv", "sftp://ada@[::1]:2222/~/a", "sftp://ada@host/~",
}

func TestParseURL_RoundTripsAndRejectsInvalidLocations(t *testing.T) {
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
