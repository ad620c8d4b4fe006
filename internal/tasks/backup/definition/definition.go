package definition

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// KeyBytes is the length of a backup's key.
const KeyBytes = 32

// The values of BackupType.
const (
	Logical  = "Backup"
	Snapshot = "Snapshot"
)

// The values of EncryptionMode.
const (
	NoEncryption   = "None"
	UseDatabaseKey = "UseDatabaseKey"
	UseProvidedKey = "UseProvidedKey"
)

// Task is a definition with what the cluster keeps beside it: the body of the routes.
type Task struct {
	TaskID            uint64 `json:"TaskId"`
	Name              string
	Disabled          bool
	MentorNode        *string
	PinToMentorNode   bool
	CreatedAt         any      // only shown
	ExcludedDatabases []string `json:",omitzero"` // of a server-wide one
	Definition
}

// Definition says what a backup task does, when, and where to. It holds secrets: show only what Split returns.
type Definition struct {
	BackupType       string
	BackupUploadMode string `json:",omitempty"` // only kept

	FullBackupFrequency        *string
	IncrementalBackupFrequency *string
	TimeZone                   string `json:",omitempty"`
	Continuous                 bool

	MaxBytesPerSec int64          `json:",omitempty"`
	ObjectLockFor  *timespan.Span `json:",omitempty"`
	SkipDrill      bool           `json:",omitempty"`

	RetentionPolicy          *Retention
	SnapshotSettings         *SnapshotSettings
	BackupEncryptionSettings *Encryption
	target.Settings
}

// Retention says which backups stay.
type Retention struct {
	Disabled               bool
	MinimumBackupAgeToKeep *timespan.Span
	PointInTimeFor         *timespan.Span `json:",omitempty"`
	MinimumChains          int            `json:",omitempty"`
}

// SnapshotSettings say how files are compressed, and whether a snapshot has the pages of indexes.
type SnapshotSettings struct {
	CompressionAlgorithm string `json:",omitempty"`
	CompressionLevel     string `json:",omitempty"`
	ExcludeIndexes       bool
}

// Encryption says with which key backups are encrypted.
type Encryption struct {
	EncryptionMode string
	Key            string // base64
}

// InvalidError reports a definition that cannot be used. It never quotes a secret.
type InvalidError struct{ Why string }

// Kind implements the fault package's contract.
func (e *InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string { return "invalid backup definition: " + e.Why }

func invalid(format string, args ...any) error {
	return &InvalidError{Why: fmt.Sprintf(format, args...)}
}

// Parse reads a task. Properties that it does not know are ignored, because newer clients send some. The error is an *InvalidError.
func Parse(text []byte) (t Task, err error) {
	err = json.Unmarshal(text, &t)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		got, _, _ := strings.Cut(wrong.Value, " ") // the rest would be the value
		if wrong.Field == "" {
			return t, invalid("it must be a JSON object, not a JSON %s", got)
		}
		return t, invalid("%s cannot be this %s (at byte %d)", strings.TrimPrefix(strings.TrimPrefix(wrong.Field, "Definition."), "Settings."), got, wrong.Offset)
	}
	if _, ok := errors.AsType[*timespan.SyntaxError](err); ok {
		return t, invalid("%v", err)
	}
	if broken, ok := errors.AsType[*json.SyntaxError](err); ok {
		return t, invalid("it is not valid JSON at byte %d", broken.Offset)
	}
	if err != nil {
		return t, err
	}
	return t, t.normalize()
}

// normalize gives each choice its usual spelling.
func (d *Definition) normalize() error {
	d.BackupType = cmp.Or(d.BackupType, Logical)
	err := choose("BackupType", &d.BackupType, Logical, Snapshot)
	if s := d.SnapshotSettings; s != nil {
		err = cmp.Or(err, choose("SnapshotSettings.CompressionAlgorithm", &s.CompressionAlgorithm, "Zstd", "S2", "Deflate", "Gzip"),
			choose("SnapshotSettings.CompressionLevel", &s.CompressionLevel, "Optimal", "Fastest", "SmallestSize", "NoCompression"))
	}
	switch e := d.BackupEncryptionSettings; {
	case e == nil:
	case e.EncryptionMode == "" && e.Key == "": // which is no wish for clear text
		d.BackupEncryptionSettings = nil
	default:
		e.EncryptionMode = cmp.Or(e.EncryptionMode, UseProvidedKey)
		err = cmp.Or(err, choose("BackupEncryptionSettings.EncryptionMode", &e.EncryptionMode, NoEncryption, UseDatabaseKey, UseProvidedKey))
	}
	return err
}

func choose(property string, value *string, choices ...string) error {
	if i := slices.IndexFunc(choices, func(c string) bool { return strings.EqualFold(c, *value) }); i >= 0 {
		*value = choices[i]
	} else if *value != "" {
		return invalid("%s must be one of %s", property, strings.Join(choices, ", "))
	}
	return nil
}

// Validate refuses what is wrong even in a task that is disabled.
func (d *Definition) Validate() error {
	_, badTimes := d.Timetable()
	_, badKey := d.ProvidedKey()
	switch r := d.RetentionPolicy; {
	case badTimes != nil || badKey != nil:
		return cmp.Or(badTimes, badKey)
	case d.Continuous && d.BackupType != Snapshot:
		return invalid("Continuous needs the BackupType Snapshot")
	case d.MaxBytesPerSec < 0:
		return invalid("MaxBytesPerSec must be 0 for no limit, or more")
	case r != nil && r.MinimumChains < 0:
		return invalid("RetentionPolicy.MinimumChains must be 0 or more")
	}
	return nil
}

// ValidateRun is Validate for a backup that is to be made.
func (d *Definition) ValidateRun() error {
	switch err := cmp.Or(d.Validate(), d.Settings.Validate()); {
	case err != nil:
		return err
	case len(d.Enabled()) == 0:
		return invalid("it has no enabled target: add LocalSettings, S3Settings, AzureSettings or SftpSettings")
	case d.ObjectLockFor.Duration() > 0 && !slices.ContainsFunc(d.Enabled(), target.Destination.CanLock):
		return invalid("ObjectLockFor needs an S3 or Azure target, because the others cannot lock files")
	}
	return nil
}

// ValidateSchedule is Validate for a task that is enabled.
func (d *Definition) ValidateSchedule() error {
	if times, err := d.Timetable(); err == nil && times.Full == nil && times.Incremental == nil && !d.Continuous {
		return invalid(`it would never run: set FullBackupFrequency (such as "0 2 * * *"), IncrementalBackupFrequency or Continuous`)
	}
	return d.ValidateRun()
}

// EncryptionMode returns how the backups of a database are encrypted. Those of an encrypted one are in clear only if the definition says so.
func (d *Definition) EncryptionMode(databaseIsEncrypted bool) string {
	switch {
	case d.BackupEncryptionSettings != nil:
		return d.BackupEncryptionSettings.EncryptionMode
	case databaseIsEncrypted:
		return UseDatabaseKey
	}
	return NoEncryption
}

// ProvidedKey returns the key of a definition with the mode UseProvidedKey; nil for others.
func (d *Definition) ProvidedKey() (*[KeyBytes]byte, error) {
	e := d.BackupEncryptionSettings
	switch {
	case e == nil || e.EncryptionMode != UseProvidedKey && e.Key == "":
		return nil, nil
	case e.EncryptionMode != UseProvidedKey:
		return nil, invalid("BackupEncryptionSettings has a Key and the EncryptionMode %s: set that to UseProvidedKey, or remove the key", e.EncryptionMode)
	}
	key, err := base64.StdEncoding.DecodeString(strings.TrimSpace(e.Key))
	if err != nil || len(key) != KeyBytes {
		return nil, invalid("BackupEncryptionSettings.Key must be %d random bytes in Base64, such as from: openssl rand -base64 %[1]d", KeyBytes)
	}
	return (*[KeyBytes]byte)(key), nil
}

// TargetKinds names the targets that are enabled.
func (d *Definition) TargetKinds() []string {
	kinds := []string{}
	for _, to := range d.Enabled() {
		kinds = append(kinds, string(to.Kind()))
	}
	return kinds
}

// FreeName returns a name for a task that has none, as official clients expect it.
func (d *Definition) FreeName(isTaken func(name string) bool) string {
	base := d.BackupType + " w/o destinations"
	if kinds := d.TargetKinds(); len(kinds) > 0 {
		base = d.BackupType + " to " + strings.Join(kinds, ", ")
	}
	name := base
	for n := 2; isTaken(name); n++ {
		name = fmt.Sprintf("%s #%d", base, n)
	}
	return name
}
