package objstore

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/redact"
)

// Settings holds the targets of a backup definition, with the property names that RavenDB's clients
// use. It contains secrets, so display only the result of Redacted.
type Settings struct {
	Local *LocalSettings `json:"LocalSettings"`
	S3    *S3Settings    `json:"S3Settings"`
	Azure *AzureSettings `json:"AzureSettings"`
	SFTP  *SFTPSettings  `json:"SftpSettings,omitempty"`

	// This server cannot write to these kinds of targets. Their settings are kept in the
	// definition, but Validate rejects them unless they are disabled.
	GoogleCloud Unsupported `json:"GoogleCloudSettings"`
	FTP         Unsupported `json:"FtpSettings"`
	Glacier     Unsupported `json:"GlacierSettings"`
}

// Script is a program that prints settings, mainly credentials, as a JSON object. They override the
// settings of the definition.
type Script struct {
	Exec        string
	Arguments   string
	TimeoutInMs int64 // 0 means 10 seconds
}

// LocalSettings specifies a local folder.
type LocalSettings struct {
	Disabled   bool
	Script     *Script `json:"GetBackupConfigurationScript"`
	FolderPath string
}

// S3Settings specifies a folder in a bucket of Amazon S3 or a compatible service.
type S3Settings struct {
	Disabled         bool
	Script           *Script `json:"GetBackupConfigurationScript"`
	BucketName       string
	RemoteFolderName string
	AwsRegionName    string // if empty, the client asks the S3 service for the bucket's region
	CustomServerURL  string `json:"CustomServerUrl"`
	ForcePathStyle   bool
	AwsAccessKey     string
	AwsSecretKey     string
	AwsSessionToken  string
	// SecretName names a secret in this server's secret store. The secret holds AwsSecretKey, or
	// JSON in the format that a Script prints.
	SecretName     string `json:",omitempty"`
	ObjectLockMode string `json:",omitempty"` // "Compliance", the default, or "Governance"
}

// AzureSettings specifies a folder in a container of Azure Blob Storage.
type AzureSettings struct {
	Disabled         bool
	Script           *Script `json:"GetBackupConfigurationScript"`
	StorageContainer string
	RemoteFolderName string
	AccountName      string
	AccountKey       string
	SasToken         string
	SecretName       string `json:",omitempty"` // like S3Settings.SecretName, but for AccountKey or SasToken
	// CustomServerURL is the account's URL, if that is not https://ACCOUNT.blob.core.windows.net.
	CustomServerURL string `json:"CustomServerUrl,omitempty"`
}

// SFTPSettings specifies a folder on an SSH server.
type SFTPSettings struct {
	Disabled             bool
	Script               *Script `json:"GetBackupConfigurationScript"`
	Host                 string
	Port                 int    // 0 means 22
	RemoteFolderName     string // relative to the user's home directory, unless it starts with "/"
	HostKeyFingerprint   string // "SHA256:..."; a comma-separated list while a key is being rotated
	UserName             string
	Password             string
	PrivateKey           string // PEM
	PrivateKeyPassphrase string
	SecretName           string `json:",omitempty"` // like S3Settings.SecretName, but for Password or PrivateKey
}

// Unsupported holds the properties of a kind of target that this server cannot write to.
type Unsupported map[string]json.RawMessage

func (u Unsupported) enabled() bool { return len(u) > 0 && string(u["Disabled"]) != "true" }

// Enabled returns the targets that are supported and not disabled.
func (s Settings) Enabled() []Destination {
	var list []Destination
	if s.Local != nil && !s.Local.Disabled {
		list = append(list, Destination{Local: s.Local})
	}
	if s.S3 != nil && !s.S3.Disabled {
		list = append(list, Destination{S3: s.S3})
	}
	if s.Azure != nil && !s.Azure.Disabled {
		list = append(list, Destination{Azure: s.Azure})
	}
	if s.SFTP != nil && !s.SFTP.Disabled {
		list = append(list, Destination{SFTP: s.SFTP})
	}
	return list
}

// Validate rejects settings with which a task cannot be enabled. It ignores disabled targets, and
// accepts settings without any target.
func (s Settings) Validate() error {
	const refusal = "%s: backups to %s are not supported. %s, and remove these settings or set Disabled in them"
	switch {
	case s.GoogleCloud.enabled():
		return Invalidf(refusal, "GoogleCloudSettings", "Google Cloud's own API",
			"Use S3Settings with an HMAC key and the CustomServerUrl https://storage.googleapis.com")
	case s.FTP.enabled():
		return Invalidf(refusal, "FtpSettings", "FTP servers", "Use SftpSettings")
	case s.Glacier.enabled():
		return Invalidf(refusal, "GlacierSettings", "Glacier vaults", "Use S3Settings, since every backup is read back to verify it")
	}
	for _, d := range s.Enabled() {
		if err := d.Validate(); err != nil {
			return err
		}
	}
	return nil
}

// Redacted returns a copy in which each secret is replaced by redact.Mask.
func (s Settings) Redacted() Settings {
	s, _ = s.MapSecrets(func(_, _ string) (string, error) { return redact.Mask, nil })
	return s
}

// WithSecretsOf returns s with each redacted secret replaced by the corresponding secret in old. It
// is for settings that a client has read, changed and sent back. A secret is restored only if the
// target's address (and for Azure its account) is unchanged, so that permission to edit a
// definition is not enough to send the stored password to another host. A redacted secret that
// cannot be restored causes an *InvalidError.
func (s Settings) WithSecretsOf(old Settings) (Settings, error) {
	if s.S3 != nil && old.S3 != nil && s.S3.CustomServerURL != old.S3.CustomServerURL {
		old.S3 = nil
	}
	if s.Azure != nil && old.Azure != nil &&
		(s.Azure.CustomServerURL != old.Azure.CustomServerURL || s.Azure.AccountName != old.Azure.AccountName) {
		old.Azure = nil
	}
	if s.SFTP != nil && old.SFTP != nil && (s.SFTP.Host != old.SFTP.Host || s.SFTP.Port != old.SFTP.Port) {
		old.SFTP = nil
	}
	known := map[string]string{}
	_, _ = old.MapSecrets(func(property, value string) (string, error) {
		known[property] = value
		return value, nil
	})
	return s.MapSecrets(func(property, value string) (string, error) {
		switch {
		case value != redact.Mask:
			return value, nil
		case known[property] == "":
			return "", Invalidf("%s is %s, which is only a placeholder for a secret that is stored for the same server: send the secret itself",
				property, redact.Mask)
		}
		return known[property], nil
	})
}

// MapSecrets returns a copy in which each non-empty secret is replaced by the result of f. property
// has the form "S3Settings.AwsSecretKey".
func (s Settings) MapSecrets(f func(property, value string) (string, error)) (Settings, error) {
	var firstErr error
	visit := func(property string, value *string) {
		if *value != "" {
			var err error
			*value, err = f(property, *value)
			firstErr = cmp.Or(firstErr, err)
		}
	}
	if s.S3 = clone(s.S3); s.S3 != nil {
		visit("S3Settings.AwsSecretKey", &s.S3.AwsSecretKey)
		visit("S3Settings.AwsSessionToken", &s.S3.AwsSessionToken)
	}
	if s.Azure = clone(s.Azure); s.Azure != nil {
		visit("AzureSettings.AccountKey", &s.Azure.AccountKey)
		visit("AzureSettings.SasToken", &s.Azure.SasToken)
	}
	if s.SFTP = clone(s.SFTP); s.SFTP != nil {
		visit("SftpSettings.Password", &s.SFTP.Password)
		visit("SftpSettings.PrivateKey", &s.SFTP.PrivateKey)
		visit("SftpSettings.PrivateKeyPassphrase", &s.SFTP.PrivateKeyPassphrase)
	}
	visitUnsupported := func(kind string, u Unsupported, properties ...string) Unsupported {
		u = maps.Clone(u)
		for key, text := range u {
			var value string
			isSecret := slices.ContainsFunc(properties, func(m string) bool { return strings.EqualFold(m, key) })
			if isSecret && json.Unmarshal(text, &value) == nil && value != "" {
				visit(kind+"."+key, &value)
				u[key], _ = json.Marshal(value) // encoding a string cannot fail
			}
		}
		return u
	}
	s.GoogleCloud = visitUnsupported("GoogleCloudSettings", s.GoogleCloud, "GoogleCredentialsJson")
	s.FTP = visitUnsupported("FtpSettings", s.FTP, "Password", "CertificateAsBase64")
	s.Glacier = visitUnsupported("GlacierSettings", s.Glacier, "AwsSecretKey", "AwsSessionToken")
	return s, firstErr
}

// clone returns a shallow copy of *p, or nil if p is nil.
func clone[T any](p *T) *T {
	if p == nil {
		return nil
	}
	return new(*p)
}
