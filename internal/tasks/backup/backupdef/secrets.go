package backupdef

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

const keyProperty = "BackupEncryptionSettings.Key"

// Secrets holds the secrets of a definition, keyed by property name.
type Secrets map[string]string

// Split returns a copy of d in which each secret is replaced by redact.Mask, and the secrets.
func (d Definition) Split() (Definition, Secrets) {
	secrets := Secrets{}
	redacted, _ := d.mapSecrets(func(property, value string) (string, error) {
		secrets[property] = value
		return redact.Mask, nil
	})
	return redacted, secrets
}

// Join is the inverse of Split. It returns an error of kind fault.Invalid if a secret is missing,
// as is the case for a restored task.
func (d Definition) Join(secrets Secrets) (Definition, error) {
	return d.mapSecrets(func(property, value string) (string, error) {
		if secret, ok := secrets[property]; ok {
			return secret, nil
		}
		return value, newInvalidError("%s is not stored, because backups do not contain credentials or keys: edit the task and enter it", property)
	})
}

// WithSecretsOf returns d with each redact.Mask replaced by the stored secret. It is for a
// definition that a client has read, changed and sent back. old and secrets are the two results of
// Split for the stored definition.
func (d Definition) WithSecretsOf(old Definition, secrets Secrets) (_ Definition, err error) {
	old, _ = old.mapSecrets(func(property, _ string) (string, error) { return secrets[property], nil })
	if e := d.BackupEncryptionSettings; e != nil && e.Key == redact.Mask {
		key := secrets[keyProperty]
		switch {
		case e.EncryptionMode != UseProvidedKey:
			// the client changed the mode and sent the masked key back, so drop the key
			key = ""
		case key == "":
			return d, newInvalidError("%s is %s, which is only a placeholder for a stored key: send the key itself", keyProperty, redact.Mask)
		}
		d.BackupEncryptionSettings = &Encryption{EncryptionMode: e.EncryptionMode, Key: key}
	}
	d.Settings, err = d.Settings.WithSecretsOf(old.Settings)
	return d, err
}

// mapSecrets returns a copy of d in which each secret is replaced by the result of replace.
func (d Definition) mapSecrets(replace func(property, value string) (string, error)) (_ Definition, err error) {
	if d.Settings, err = d.MapSecrets(replace); err != nil {
		return d, err
	}
	if e := d.BackupEncryptionSettings; e != nil && e.Key != "" {
		d.BackupEncryptionSettings = &Encryption{EncryptionMode: e.EncryptionMode}
		d.BackupEncryptionSettings.Key, err = replace(keyProperty, e.Key)
	}
	return d, err
}

// Privileges returns the resources of the node that d uses: folders, programs and server secrets.
// It skips a target that is the same in old, the previous definition, because that target was
// authorized when it was defined.
func (d *Definition) Privileges(old *Definition) []connection.Privilege {
	return connection.TargetPrivileges(d.Settings, old.Settings)
}

// InDatabase returns a server-wide definition, which applies to all databases, as the
// administrators of one database see it. It appends folder, the database's subfolder, to the path
// of each target. Besides the secrets of the targets, it redacts the details that only the
// operators of the whole server may know: the S3 access key, and the arguments of any program that
// supplies a target's settings (objstore.Script).
func (d Definition) InDatabase(folder string) Definition {
	adaptTarget := func(dir *string, script **objstore.Script) {
		if *script != nil && (*script).Arguments != "" {
			*script = &objstore.Script{Exec: (*script).Exec, Arguments: redact.Mask, TimeoutInMs: (*script).TimeoutInMs}
		}
		if *dir != "" {
			*dir = strings.TrimRight(*dir, `/\`) + "/"
		}
		*dir += folder
	}
	d.Settings = d.Redacted() // Redacted copies the settings of all targets except Local, so they can be modified
	if d.Local != nil {
		d.Local = new(*d.Local)
		adaptTarget(&d.Local.FolderPath, &d.Local.Script)
	}
	if d.S3 != nil {
		d.S3.AwsAccessKey = redact.Mask
		adaptTarget(&d.S3.RemoteFolderName, &d.S3.Script)
	}
	if d.Azure != nil {
		adaptTarget(&d.Azure.RemoteFolderName, &d.Azure.Script)
	}
	if d.SFTP != nil {
		adaptTarget(&d.SFTP.RemoteFolderName, &d.SFTP.Script)
	}
	return d
}
