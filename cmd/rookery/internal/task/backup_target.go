package task

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

const targetHelp = `
A target is a folder on the server, s3://BUCKET/FOLDER, azure://ACCOUNT/CONTAINER/FOLDER or sftp://USER@HOST/FOLDER.
The command sends the server the credentials that it finds in these environment variables:
  S3      AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN, AWS_REGION, and AWS_ENDPOINT_URL for other services
  Azure   AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN, and AZURE_STORAGE_SERVICE_ENDPOINT for another address
  SFTP    ROOKERY_SFTP_PASSWORD: the password, or the passphrase of --ssh-key`

// targetFlags holds the flags that commands need, besides the location, to connect to a backup
// target and read its files.
type targetFlags struct{ backupKey, sshKey, hostKey string }

// register adds the flags to cmd, and appends targetHelp to its long help.
func (f *targetFlags) register(cmd *cobra.Command) {
	cmd.Long = cmp.Or(cmd.Long, cmd.Short+".") + "\n" + targetHelp
	cmd.Flags().StringVar(&f.backupKey, "backup-key", "",
		"`file` with the key of encrypted backups, as 'rookery key generate' prints it; - reads standard input")
	cmd.Flags().StringVar(&f.sshKey, "ssh-key", "", "`file` with the private key for SFTP")
	cmd.Flags().StringVar(&f.hostKey, "host-key", "", "`fingerprint` of the SFTP server's key: SHA256:...")
}

// destination parses a target location, and adds the credentials from the flags and the
// environment. serverURL is the server that will access the target.
func (f *targetFlags) destination(serverURL, location string) (objstore.Destination, error) {
	dest, err := objstore.ParseURL(location)
	switch {
	case err != nil:
	case dest.Local != nil && cli.IsLoopbackURL(serverURL) && !strings.HasPrefix(location, "/"):
		// The server runs on this machine, but has a different working directory, so make a
		// relative path absolute.
		dest.Local.FolderPath, err = filepath.Abs(dest.Local.FolderPath)
	case dest.S3 != nil:
		dest.S3.AwsAccessKey = os.Getenv("AWS_ACCESS_KEY_ID")
		dest.S3.AwsSecretKey = os.Getenv("AWS_SECRET_ACCESS_KEY")
		dest.S3.AwsSessionToken = os.Getenv("AWS_SESSION_TOKEN")
		dest.S3.AwsRegionName = cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
		dest.S3.CustomServerURL = cmp.Or(os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"))
		dest.S3.ForcePathStyle = dest.S3.CustomServerURL != ""
		if dest.S3.AwsAccessKey == "" || dest.S3.AwsSecretKey == "" {
			err = cli.Usagef("no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
		}
	case dest.Azure != nil:
		dest.Azure.AccountKey, dest.Azure.SasToken = os.Getenv("AZURE_STORAGE_KEY"), os.Getenv("AZURE_STORAGE_SAS_TOKEN")
		dest.Azure.CustomServerURL = os.Getenv("AZURE_STORAGE_SERVICE_ENDPOINT")
		if dest.Azure.AccountKey == "" && dest.Azure.SasToken == "" {
			err = cli.Usagef("no credentials for Azure: set AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN")
		}
	case dest.SFTP != nil:
		err = f.addSFTPCredentials(dest.SFTP)
	}
	return dest, err
}

func (f *targetFlags) addSFTPCredentials(s *objstore.SFTPSettings) error {
	s.HostKeyFingerprint = f.hostKey
	password := os.Getenv("ROOKERY_SFTP_PASSWORD")
	switch {
	case f.hostKey == "":
		return cli.Usagef("SFTP needs --host-key: 'ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub' on that server prints the fingerprint")
	case f.sshKey == "" && password == "":
		return cli.Usagef("no credentials for SFTP: use --ssh-key, or set ROOKERY_SFTP_PASSWORD")
	case f.sshKey == "":
		s.Password = password
		return nil
	}
	key, err := os.ReadFile(f.sshKey)
	s.PrivateKey, s.PrivateKeyPassphrase = string(key), password
	return err
}

// targetSettings returns the settings of dest for its kind of target.
func targetSettings(dest objstore.Destination) any {
	return map[objstore.Kind]any{objstore.Local: dest.Local, objstore.S3: dest.S3, objstore.Azure: dest.Azure, objstore.SFTP: dest.SFTP}[dest.Kind()]
}

// definition returns the properties of a backup definition that specify its targets and its
// encryption key.
func (f *targetFlags) definition(cmd *cobra.Command, serverURL string, locations []string) (map[string]any, error) {
	body := map[string]any{}
	for _, location := range locations {
		dest, err := f.destination(serverURL, location)
		if err != nil {
			return nil, err
		}
		property := string(dest.Kind()) + "Settings"
		if body[property] != nil {
			return nil, cli.Usagef("two targets of the kind %s: a backup can have one of each kind", dest.Kind())
		}
		body[property] = targetSettings(dest)
	}
	return body, f.addEncryptionKey(cmd, body)
}

// source returns the properties of a restore request that specify which backups to read.
func (f *targetFlags) source(cmd *cobra.Command, serverURL, location string) (map[string]any, error) {
	dest, err := f.destination(serverURL, location)
	if err != nil {
		return nil, err
	}
	body := map[string]any{"Type": dest.Kind()}
	if dest.Local != nil {
		body["BackupLocation"] = dest.Local.FolderPath
	} else {
		body["Settings"] = targetSettings(dest)
	}
	return body, f.addEncryptionKey(cmd, body)
}

func (f *targetFlags) addEncryptionKey(cmd *cobra.Command, body map[string]any) error {
	if f.backupKey == "" {
		return nil
	}
	key, err := cli.ReadKeyFile(cmd, f.backupKey)
	body["BackupEncryptionSettings"] = map[string]string{"EncryptionMode": "UseProvidedKey", "Key": key}
	return err
}
