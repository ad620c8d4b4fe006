package client

import "github.com/rookerydb/rookery/client/internal/wiretime"

// An S3Target is a backup destination: a folder in a bucket of Amazon S3 or an S3-compatible
// service.
type S3Target struct {
	Bucket       string `json:"BucketName"`
	Folder       string `json:"RemoteFolderName"`
	Region       string `json:"AwsRegionName"`
	Endpoint     string `json:"CustomServerUrl"` // URL of a service other than Amazon's
	PathStyle    bool   `json:"ForcePathStyle"`
	AccessKey    string `json:"AwsAccessKey"`
	SecretKey    string `json:"AwsSecretKey"`
	SessionToken string `json:"AwsSessionToken"`
	SecretName   string // name of a secret on the server, used instead of SecretKey
}

// An AzureTarget is a backup destination in Azure Blob Storage: a folder in a container.
type AzureTarget struct {
	Account    string `json:"AccountName"`
	Container  string `json:"StorageContainer"`
	Folder     string `json:"RemoteFolderName"`
	Endpoint   string `json:"CustomServerUrl"` // URL of the account, if not the default
	AccountKey string
	SASToken   string `json:"SasToken"`
	SecretName string // name of a secret on the server, used instead of AccountKey or SASToken
}

// An SFTPTarget is a backup destination on an SSH server.
type SFTPTarget struct {
	Host               string
	Port               int    // 0 means 22
	Folder             string `json:"RemoteFolderName"`
	HostKeyFingerprint string // required, in the form "SHA256:..."
	User               string `json:"UserName"`
	Password           string
	PrivateKey         string // PEM-encoded
	Passphrase         string `json:"PrivateKeyPassphrase"`
	SecretName         string // name of a secret on the server, used instead of Password or PrivateKey
}

// targets returns the settings of each configured target, keyed by its kind.
func (b Backup) targets() map[string]any {
	targets := map[string]any{}
	if b.Folder != "" {
		targets["Local"] = map[string]string{"FolderPath": b.Folder}
	}
	if b.S3 != nil {
		targets["S3"] = b.S3
	}
	if b.Azure != nil {
		targets["Azure"] = b.Azure
	}
	if b.SFTP != nil {
		targets["Sftp"] = b.SFTP
	}
	return targets
}

// withKey adds the encryption key to a request body. An empty but non-nil key is sent too, so that
// the server rejects it rather than writing an unencrypted backup.
func (b Backup) withKey(body map[string]any) map[string]any {
	if b.Key != nil {
		body["BackupEncryptionSettings"] = map[string]any{"EncryptionMode": "UseProvidedKey", "Key": b.Key}
	}
	return body
}

// body returns the JSON properties of b. The protocol calls a logical backup just "Backup".
func (b Backup) body() map[string]any {
	body := map[string]any{"BackupType": "Snapshot", "SkipDrill": b.SkipDrill, "MaxBytesPerSec": b.BytesPerSecond}
	if b.Logical {
		body["BackupType"] = "Backup"
	}
	for kind, settings := range b.targets() {
		body[kind+"Settings"] = settings
	}
	return b.withKey(body)
}

func (s BackupSchedule) body() map[string]any {
	body := s.Backup.body()
	body["TaskId"], body["Name"], body["Disabled"], body["MentorNode"] = s.ID, s.Name, s.Disabled, s.MentorNode
	body["FullBackupFrequency"], body["IncrementalBackupFrequency"], body["TimeZone"], body["Continuous"] = s.Full, s.Incremental, s.TimeZone, s.Continuous
	if s.ObjectLock != 0 {
		body["ObjectLockFor"] = wiretime.Span(s.ObjectLock)
	}
	if s.Keep != 0 {
		body["RetentionPolicy"] = struct {
			MinimumBackupAgeToKeep wiretime.Span
			PointInTimeFor         wiretime.Span `json:",omitempty"`
		}{wiretime.Span(s.Keep), wiretime.Span(s.KeepLog)}
	}
	return body
}

func (r Restore) body() (map[string]any, error) {
	targets := r.From.targets()
	if len(targets) != 1 {
		return nil, &UsageError{"Restore.From does not name exactly one target", "set Folder, S3, Azure or SFTP"}
	}
	body := map[string]any{
		"DatabaseName": r.Database, "ReplicationFactor": max(r.ReplicationFactor, 1), "SourceDatabase": r.SourceDatabase,
		"Timeline": r.Timeline,
	}
	body["OrEarlier"] = r.OrEarlier
	for kind, settings := range targets {
		if body["Type"] = kind; r.From.Folder != "" {
			body["BackupLocation"] = r.From.Folder
		} else {
			body["Settings"] = settings
		}
	}
	if !r.Time.IsZero() {
		body["PointInTime"] = r.Time.UTC().Format("2006-01-02T15:04:05.999999999Z")
	}
	if r.Transaction != 0 {
		body["Transaction"] = r.Transaction
	}
	if r.Key != nil {
		body["Encrypted"], body["EncryptionKey"] = true, r.Key
	}
	return r.From.withKey(body), nil
}
