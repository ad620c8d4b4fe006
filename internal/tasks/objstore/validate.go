package objstore

import (
	"cmp"
	"encoding/base64"
	"errors"
	"net/url"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// secretPrefix is the prefix that every SecretName of a target must have. A password is sent to
// whichever host the backup definition names, so the author of a definition could otherwise obtain
// any secret in the secret store.
const secretPrefix = "backup/"

// Validate rejects invalid settings. Settings that a script may supply are checked when the target
// is opened.
func (d Destination) Validate() error { return cmp.Or(d.validate(), d.checkHostKey()) }

var errMissingHostKey = Invalidf("SftpSettings.HostKeyFingerprint is required, so that files go to no other server. " +
	"Test the target to see it, or run on the SFTP server: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub")

func (d Destination) checkHostKey() error {
	if d.SFTP != nil && d.script() == nil && d.SFTP.HostKeyFingerprint == "" {
		return errMissingHostKey
	}
	return nil
}

// IgnoreMissingHostKey returns err, or nil if err reports SFTP settings without a host key, which
// validation checks last. Such a target can be tested: it sends no credentials, and each call
// returns an error that shows the server's key.
func IgnoreMissingHostKey(err error) error {
	if errors.Is(err, errMissingHostKey) {
		return nil
	}
	return err
}

// validate is like Validate, but accepts SFTP settings without HostKeyFingerprint, so that an
// attempt to connect can show the user the server's fingerprint. If the destination has a script,
// validate skips the checks that are specific to the kind of target, because the script may supply
// any of those settings.
func (d Destination) validate() error {
	var problem string
	switch script, secret := d.script(), d.secretName(); {
	case d.Subfolder != "" && CheckName(d.Subfolder) != nil:
		return CheckName(d.Subfolder)
	case secret != "" && !strings.HasPrefix(secret, secretPrefix):
		problem = "SecretName must start with " + secretPrefix + ", because other secrets are not sent to backup targets"
	case script != nil && (script.TimeoutInMs < 0 || script.TimeoutInMs > int64(programTimeoutMax/time.Millisecond)):
		problem = "GetBackupConfigurationScript.TimeoutInMs must be between 0 and 300000"
	case script != nil:
	case d.S3 != nil:
		problem = d.S3.problem()
	case d.Azure != nil:
		problem = d.Azure.problem()
	case d.SFTP != nil:
		problem = d.SFTP.problem()
	case d.Local == nil || strings.TrimSpace(d.Local.FolderPath) == "":
		problem = "FolderPath is required"
	case strings.ContainsRune(d.Local.FolderPath, 0), strings.Contains(d.Local.FolderPath, "://"):
		problem = "FolderPath must be the path of a folder on the server"
	}
	if problem != "" {
		return Invalidf("%sSettings.%s", d.Kind(), problem)
	}
	return nil
}

// script returns the destination's script, or nil if there is none. Some clients send a script that
// names no program, which also counts as none.
func (d Destination) script() *Script {
	var s *Script
	switch {
	case d.S3 != nil:
		s = d.S3.Script
	case d.Azure != nil:
		s = d.Azure.Script
	case d.SFTP != nil:
		s = d.SFTP.Script
	case d.Local != nil:
		s = d.Local.Script
	}
	if s == nil || s.Exec == "" {
		return nil
	}
	return s
}

func (d Destination) secretName() string {
	switch {
	case d.S3 != nil:
		return d.S3.SecretName
	case d.Azure != nil:
		return d.Azure.SecretName
	case d.SFTP != nil:
		return d.SFTP.SecretName
	}
	return ""
}

const lowerAndDigits = "abcdefghijklmnopqrstuvwxyz0123456789"

// isValidName reports whether text has between minLen and maxLen bytes, all from the allowed set.
// Bucket, region and account names become part of a host name, where a character such as "/" could
// direct requests to another host.
func isValidName(text, allowed string, minLen, maxLen int) bool {
	return len(text) >= minLen && len(text) <= maxLen && strings.Trim(text, allowed) == ""
}

// problem describes the first invalid setting, or returns "" if all are valid. The text starts with
// a property name, because validate prefixes it with "S3Settings.". The other problem functions in
// this file follow the same convention.
func (s *S3Settings) problem() string {
	switch {
	case !isValidName(unicode15.ToLower(s.BucketName), lowerAndDigits+".-_", 3, 63):
		return "BucketName must have 3 to 63 letters, digits, dots or hyphens. A folder in the bucket goes into RemoteFolderName"
	case !isValidName(unicode15.ToLower(s.AwsRegionName), lowerAndDigits+"-_", 0, 63):
		return "AwsRegionName must be a name such as us-east-1"
	case s.AwsAccessKey == "" && s.SecretName == "":
		return "AwsAccessKey is required. The credentials of the machine are never used: to get temporary ones, set GetBackupConfigurationScript"
	case s.AwsSecretKey == "" && s.SecretName == "":
		return "AwsSecretKey or SecretName is required"
	case strings.ContainsFunc(s.AwsAccessKey+s.AwsSessionToken, func(r rune) bool { return r <= ' ' || r > '~' }):
		return "AwsAccessKey and AwsSessionToken cannot have spaces or line breaks: copy them again"
	case s.ObjectLockMode != "" && s.ObjectLockMode != "Compliance" && s.ObjectLockMode != "Governance":
		return "ObjectLockMode must be Compliance or Governance"
	}
	if u, err := url.Parse(s.CustomServerURL); err == nil && u.Host != "" && strings.Trim(u.Path, "/") != "" {
		return "CustomServerUrl cannot have a path: the bucket goes into BucketName, and a folder into RemoteFolderName"
	}
	return cmp.Or(urlProblem(s.CustomServerURL), folderProblem(s.RemoteFolderName))
}

func (s *AzureSettings) problem() string {
	_, keyErr := base64.StdEncoding.DecodeString(s.AccountKey)
	token, tokenErr := url.ParseQuery(strings.TrimPrefix(s.SasToken, "?"))
	switch {
	case !isValidName(s.AccountName, lowerAndDigits, 3, 24):
		return "AccountName must have 3 to 24 lowercase letters or digits"
	case !isValidName(s.StorageContainer, lowerAndDigits+"-", 3, 63):
		return "StorageContainer must have 3 to 63 lowercase letters, digits or hyphens. A folder in the container goes into RemoteFolderName"
	case s.AccountKey == "" && s.SasToken == "" && s.SecretName == "":
		return "AccountKey, SasToken or SecretName is required"
	case s.AccountKey != "" && s.SasToken != "":
		return "AccountKey and SasToken are both set: remove one"
	case keyErr != nil:
		return "AccountKey is not Base64: copy it again from the storage account's access keys"
	case s.SasToken != "" && (tokenErr != nil || !token.Has("sig") || strings.Contains(s.SasToken, "://")):
		return "SasToken must be the part of a SAS URL after the question mark, such as sv=...&sig=..."
	}
	return cmp.Or(urlProblem(s.CustomServerURL), folderProblem(s.RemoteFolderName))
}

// problem is like S3Settings.problem. Host may contain colons because it may be an IPv6 address,
// but exactly one colon means "host:port", which is rejected.
func (s *SFTPSettings) problem() string {
	switch {
	case !isValidName(unicode15.ToLower(s.Host), lowerAndDigits+".-_:", 1, 253), strings.Count(s.Host, ":") == 1:
		return "Host must be a host name or an IP address, without a user, a port or a path"
	case s.Port < 0 || s.Port > 65535:
		return "Port must be between 1 and 65535"
	case s.UserName == "":
		return "UserName is required"
	case s.Password == "" && s.PrivateKey == "" && s.SecretName == "":
		return "Password, PrivateKey or SecretName is required"
	}
	for _, fingerprint := range s.Fingerprints() {
		digits, ok := strings.CutPrefix(fingerprint, "SHA256:")
		if hash, err := base64.RawStdEncoding.DecodeString(digits); !ok || err != nil || len(hash) != 32 {
			return "HostKeyFingerprint must be SHA256: and 43 characters, as ssh-keygen -l prints it"
		}
	}
	return folderProblem(s.RemoteFolderName)
}

// Fingerprints returns the fingerprints of the accepted host keys. It treats "=" as a separator,
// which removes any Base64 padding: SSH fingerprints have none.
func (s *SFTPSettings) Fingerprints() []string {
	return strings.FieldsFunc(s.HostKeyFingerprint, func(r rune) bool { return strings.ContainsRune(", \r\n=", r) })
}

func urlProblem(text string) string {
	u, err := url.Parse(text)
	if text != "" && (err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || u.User != nil ||
		u.RawQuery != "" || u.Fragment != "") {
		return "CustomServerUrl must look like https://storage.example.com:9000, without credentials or a query"
	}
	return ""
}

// folderProblem checks a RemoteFolderName. The folder, a slash and the longest file name must
// together fit in the 1,024 bytes that S3 and Azure allow for the name of an object.
func folderProblem(folder string) string {
	if folder = strings.Trim(folder, "/"); folder != "" && (CheckName(folder) != nil || len(folder) >= 1024-NameBytesMax) {
		return `RemoteFolderName must be a path such as backups/shop of at most 255 bytes, without "." or ".." parts or backslashes`
	}
	return ""
}
