package backupdef_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
)

const (
	// key is a valid encryption key. The other secrets in these tests are the word "canary", which
	// must never appear in an error or a redacted definition.
	key = "Y2FuYXJ5Y2FuYXJ5Y2FuYXJ5Y2FuYXJ5Y2FuYXJ5Y2E="
	// daily holds the properties of a minimal valid task, without the enclosing braces.
	daily = `"FullBackupFrequency":"@daily","LocalSettings":{"FolderPath":"/b"}`
	// complete is a valid task with several targets and secrets.
	complete = `{"BackupType":"snapshot",` + daily + `,"BackupEncryptionSettings":{"Key":"` + key +
		`"},"RetentionPolicy":{"MinimumBackupAgeToKeep":"1.01:00:00"},` +
		`"S3Settings":{"BucketName":"bucket","AwsAccessKey":"id","AwsSecretKey":"canary"},"FtpSettings":{"Disabled":true,"Password":"canary"}}`
)

func parse(t *testing.T, text string) backupdef.Definition {
	t.Helper()
	task, err := backupdef.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return task.Definition
}

func asJSON(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestDefinition_RejectsInvalidWithHint(t *testing.T) {
	for properties, want := range map[string]string{
		`"Name":"x"`:                     "it would never run",
		`"FullBackupFrequency":"@daily"`: "no enabled target",
		daily + `,"IncrementalBackupFrequency":"61 * * * *"`:                           "IncrementalBackupFrequency: invalid cron expression",
		daily + `,"TimeZone":"CEST"`:                                                   "use an IANA name",
		daily + `,"Continuous":true`:                                                   "needs the BackupType Snapshot",
		daily + `,"BackupType":"Full"`:                                                 "one of Backup, Snapshot",
		daily + `,"ObjectLockFor":"1.00:00:00"`:                                        "needs an S3 or Azure target",
		daily + `,"RetentionPolicy":{"MinimumBackupAgeToKeep":"30d"}`:                  `"30d" is not a time span`,
		daily + `,"FtpSettings":{"Url":"ftp://x"}`:                                     "Use SftpSettings",
		daily + `,"S3Settings":{"AwsSecretKey":1234567}`:                               "S3Settings.AwsSecretKey cannot be this number (at",
		daily + `,"BackupEncryptionSettings":{"Key":"canary"}`:                         "32 random bytes",
		daily + `,"BackupEncryptionSettings":{"Key":"canary",}`:                        "not valid JSON at byte",
		daily + `,"BackupEncryptionSettings":{"EncryptionMode":"None","Key":"canary"}`: "set that to UseProvidedKey",
	} {
		task, err := backupdef.Parse([]byte("{" + properties + "}"))
		if err == nil {
			err = task.ValidateSchedule()
		}
		if fault.Of(err) != fault.Invalid || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "canary") {
			t.Errorf("%s: got %v, want an error of kind Invalid that quotes no secret and contains: %s", properties, err, want)
		}
	}
}

func TestDefinition_KeepsItsSecretsWhenSentBack(t *testing.T) {
	d := parse(t, complete)
	redacted, secrets := d.Split()
	text := asJSON(t, redacted)
	if strings.Contains(text, "canary") || strings.Contains(text, key) || !strings.Contains(text, `"1.01:00:00"`) {
		t.Fatalf("redacted definition = %s, want no secrets and the other values unchanged", text)
	}
	joined, err := parse(t, text).Join(secrets)
	sentBack, sentBackErr := parse(t, text).WithSecretsOf(redacted, secrets)
	if err != nil || sentBackErr != nil || asJSON(t, joined) != asJSON(t, d) || asJSON(t, sentBack) != asJSON(t, d) || sentBack.ValidateSchedule() != nil {
		t.Errorf("Join = %s, %v; WithSecretsOf = %s, %v; want the original definition from both", asJSON(t, joined), err, asJSON(t, sentBack), sentBackErr)
	}
	if _, err := redacted.Join(nil); err == nil {
		t.Error("Join without secrets succeeded, want an error")
	}
	if _, err := redacted.WithSecretsOf(redacted, nil); err == nil {
		t.Error("WithSecretsOf without stored secrets succeeded, want an error")
	}
}

func TestDefinition_IsUnencryptedOnlyIfExplicit(t *testing.T) {
	for settings, want := range map[string]string{
		"null": "UseDatabaseKey", "{}": "UseDatabaseKey", `{"EncryptionMode":"none"}`: "None", `{"Key":"k"}`: "UseProvidedKey",
	} {
		if d := parse(t, `{"BackupEncryptionSettings":`+settings+`}`); d.EncryptionMode(true) != want {
			t.Errorf("%s means %s for an encrypted database, want %s", settings, d.EncryptionMode(true), want)
		}
	}
}

// The table maps a new definition to the number of privileges that it needs. A changed local folder
// needs one, even if the target is disabled. The changed SFTP target needs two: for its script and
// for its SecretName. Merely disabling a target needs none.
func TestPrivileges_ListsOnlyChangedTargets(t *testing.T) {
	const sftp = `"SftpSettings":{"SecretName":"backup/x","GetBackupConfigurationScript":{"Exec":"p"},"Host":`
	old := parse(t, `{"LocalSettings":{"FolderPath":"/a"},`+sftp+`"a"}}`)
	for text, want := range map[string]int{
		`{"LocalSettings":{"FolderPath":"/a","Disabled":true},` + sftp + `"a"}}`: 0,
		`{"LocalSettings":{"FolderPath":"/b","Disabled":true}}`:                  1,
		`{` + sftp + `"b"}}`:                2,
		`{"S3Settings":{"BucketName":"b"}}`: 0,
	} {
		if d := parse(t, text); len(d.Privileges(&old)) != want {
			t.Errorf("Privileges of %s = %v, want %d of them", text, d.Privileges(&old), want)
		}
	}
}

func TestLongestInterval_IsExactAboveAnHour(t *testing.T) {
	for text, hours := range map[string]time.Duration{
		"": 0, "* * * * *": 1, "0 */6 * * *": 6, "0 9-17 * * *": 16, "0 2 * * *": 24, "0 2 * * MON,TUE": 6 * 24, "@monthly": 31 * 24,
	} {
		times, err := backupdef.ParseTimes("", &text, time.UTC)
		if got := times.LongestInterval(time.Unix(1_900_000_000, 0)); err != nil || got != hours*time.Hour {
			t.Errorf("LongestInterval of %q = %v, want %d hours (error: %v)", text, got, hours, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(complete)
	f.Add(`{"ObjectLockFor":"10675199.02:48:05.4775807","TaskId":1,"ExcludedDatabases":["a"]}`)
	f.Fuzz(func(t *testing.T, text string) {
		task, err := backupdef.Parse([]byte(text))
		if err != nil {
			if fault.Of(err) != fault.Invalid {
				t.Fatal(err)
			}
			return
		}
		_ = task.ValidateSchedule()
		redacted, secrets := task.Split()
		if again, err := parse(t, asJSON(t, redacted)).Join(secrets); err != nil || canonicalJSON(t, again) != canonicalJSON(t, task.Definition) {
			t.Fatalf("Split and Join give %s, %v, want the original definition", asJSON(t, again), err)
		}
	})
}

// canonicalJSON is like asJSON, but gives equal strings the same text. The settings of unsupported
// targets keep the spelling of the request, with its escapes and invalid UTF-8, and secrets do not.
func canonicalJSON(t *testing.T, v any) string {
	t.Helper()
	decoder := json.NewDecoder(strings.NewReader(asJSON(t, v)))
	decoder.UseNumber()
	var decoded any
	if err := decoder.Decode(&decoded); err != nil {
		t.Fatal(err)
	}
	return asJSON(t, decoded)
}
