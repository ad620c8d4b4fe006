package backupdef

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
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// KeyBytes is the length of a backup's encryption key.
const KeyBytes = 32

// The values of BackupType. A logical backup exports the documents; RavenDB's name for it is simply
// "Backup". A snapshot copies the pages of the database.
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

// Task is a definition together with the task properties that the cluster stores. It is the body of
// the HTTP requests and responses.
type Task struct {
	TaskID   uint64 `json:"TaskId"`
	Name     string
	Disabled bool
	// MentorNode is the tag of the node that should run the task, if any. The name comes from
	// RavenDB's clients, and is unrelated to the mentor of a replica. If PinToMentorNode is set, no
	// other node takes over.
	MentorNode      *string
	PinToMentorNode bool
	CreatedAt       any // set in responses, and ignored in requests
	// databases that a server-wide task (one task for all databases) skips
	ExcludedDatabases []string `json:",omitzero"`
	Definition
}

// Definition specifies what a backup task does, when, and to which targets. It holds secrets: show
// only the redacted copy that Split returns.
type Definition struct {
	BackupType       string
	BackupUploadMode string `json:",omitempty"` // stored, but has no effect

	// FullBackupFrequency and IncrementalBackupFrequency are cron expressions in TimeZone. Null or
	// empty means that such backups are not scheduled.
	FullBackupFrequency        *string
	IncrementalBackupFrequency *string
	TimeZone                   string `json:",omitempty"`
	// Continuous makes the task upload the database's journal records soon after each commit. This
	// continuous log allows a restore to any point in time. It requires the BackupType Snapshot.
	Continuous bool

	MaxBytesPerSec int64 `json:",omitempty"`
	// ObjectLockFor is how long the files of a restore point are protected from deletion, in S3 and
	// Azure targets.
	ObjectLockFor *timespan.Span `json:",omitempty"`
	// SkipDrill turns off restore drills, which are test restores of the backups.
	SkipDrill bool `json:",omitempty"`

	RetentionPolicy          *Retention
	SnapshotSettings         *SnapshotSettings
	BackupEncryptionSettings *Encryption
	objstore.Settings
}

// Retention specifies which backups are kept. The fields mirror plan.Rule, where
// MinimumBackupAgeToKeep is called MinAge. If Disabled is set, all backups are kept.
type Retention struct {
	Disabled               bool
	MinimumBackupAgeToKeep *timespan.Span
	PointInTimeFor         *timespan.Span `json:",omitempty"`
	MinimumChains          int            `json:",omitempty"`
}

// SnapshotSettings specifies how files are compressed, and whether a snapshot includes the pages of
// indexes. It accepts the algorithms and levels that official clients send, and
// schedule.RunnerConfig maps them to S2, Zstd or no compression.
type SnapshotSettings struct {
	CompressionAlgorithm string `json:",omitempty"`
	CompressionLevel     string `json:",omitempty"`
	ExcludeIndexes       bool
}

// Encryption specifies the key with which backups are encrypted.
type Encryption struct {
	EncryptionMode string
	Key            string // base64
}

func newInvalidError(format string, args ...any) error {
	return fault.Errorf(fault.Invalid, "invalid backup definition: %s", fmt.Sprintf(format, args...))
}

// Parse parses a task. It ignores unknown properties, because newer clients send some. The error
// has kind fault.Invalid.
func Parse(text []byte) (t Task, err error) {
	err = json.Unmarshal(text, &t)
	if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		jsonType, _, _ := strings.Cut(typeErr.Value, " ") // drop the value itself, which may be a secret
		if typeErr.Field == "" {
			return t, newInvalidError("it must be a JSON object, not a JSON %s", jsonType)
		}
		return t, newInvalidError("%s cannot be this %s (at byte %d)",
			strings.TrimPrefix(strings.TrimPrefix(typeErr.Field, "Definition."), "Settings."), jsonType, typeErr.Offset)
	}
	if _, ok := errors.AsType[*timespan.SyntaxError](err); ok {
		return t, newInvalidError("%v", err)
	}
	if syntaxErr, ok := errors.AsType[*json.SyntaxError](err); ok {
		return t, newInvalidError("it is not valid JSON at byte %d", syntaxErr.Offset)
	}
	if err != nil {
		return t, err
	}
	return t, t.normalize()
}

// normalize sets defaults, and converts each enumerated value to its canonical spelling.
func (d *Definition) normalize() error {
	d.BackupType = cmp.Or(d.BackupType, Logical)
	err := normalizeEnum("BackupType", &d.BackupType, Logical, Snapshot)
	if s := d.SnapshotSettings; s != nil {
		err = cmp.Or(err, normalizeEnum("SnapshotSettings.CompressionAlgorithm", &s.CompressionAlgorithm, "Zstd", "S2", "Deflate", "Gzip"),
			normalizeEnum("SnapshotSettings.CompressionLevel", &s.CompressionLevel, "Optimal", "Fastest", "SmallestSize", "NoCompression"))
	}
	switch e := d.BackupEncryptionSettings; {
	case e == nil:
	case e.EncryptionMode == "" && e.Key == "":
		// treat as absent, so that an encrypted database still gets encrypted backups
		d.BackupEncryptionSettings = nil
	default:
		e.EncryptionMode = cmp.Or(e.EncryptionMode, UseProvidedKey)
		err = cmp.Or(err, normalizeEnum("BackupEncryptionSettings.EncryptionMode", &e.EncryptionMode, NoEncryption,
			UseDatabaseKey, UseProvidedKey))
	}
	return err
}

func normalizeEnum(property string, value *string, choices ...string) error {
	if i := slices.IndexFunc(choices, func(c string) bool { return strings.EqualFold(c, *value) }); i >= 0 {
		*value = choices[i]
	} else if *value != "" {
		return newInvalidError("%s must be one of %s", property, strings.Join(choices, ", "))
	}
	return nil
}

// Validate performs the checks that apply even to a disabled task. ValidateRun and ValidateSchedule
// add stricter ones.
func (d *Definition) Validate() error {
	_, timesErr := d.Timetable()
	_, keyErr := d.ProvidedKey()
	switch r := d.RetentionPolicy; {
	case timesErr != nil || keyErr != nil:
		return cmp.Or(timesErr, keyErr)
	case d.Continuous && d.BackupType != Snapshot:
		return newInvalidError("Continuous needs the BackupType Snapshot")
	case d.MaxBytesPerSec < 0:
		return newInvalidError("MaxBytesPerSec must be 0 for no limit, or more")
	case r != nil && r.MinimumChains < 0:
		return newInvalidError("RetentionPolicy.MinimumChains must be 0 or more")
	}
	return nil
}

// ValidateRun is like Validate, and also checks that a backup can be taken.
func (d *Definition) ValidateRun() error {
	switch err := cmp.Or(d.Validate(), d.Settings.Validate()); {
	case err != nil:
		return err
	case len(d.Enabled()) == 0:
		return newInvalidError("it has no enabled target: add LocalSettings, S3Settings, AzureSettings or SftpSettings")
	case d.ObjectLockFor.Duration() > 0 && !slices.ContainsFunc(d.Enabled(), objstore.Destination.CanLock):
		return newInvalidError("ObjectLockFor needs an S3 or Azure target, because the others cannot lock files")
	}
	return nil
}

// ValidateSchedule is like ValidateRun, and also checks that the task has a schedule or a
// continuous log, without which it would never run.
func (d *Definition) ValidateSchedule() error {
	if times, err := d.Timetable(); err == nil && times.Full == nil && times.Incremental == nil && !d.Continuous {
		return newInvalidError(`it would never run: set FullBackupFrequency (such as "0 2 * * *"), IncrementalBackupFrequency or Continuous`)
	}
	return d.ValidateRun()
}

// EncryptionMode returns how the backups of a database are encrypted. Backups of an encrypted
// database are unencrypted only if the definition explicitly says so.
func (d *Definition) EncryptionMode(databaseIsEncrypted bool) string {
	switch {
	case d.BackupEncryptionSettings != nil:
		return d.BackupEncryptionSettings.EncryptionMode
	case databaseIsEncrypted:
		return UseDatabaseKey
	}
	return NoEncryption
}

// ProvidedKey returns the key of a definition with the mode UseProvidedKey, and nil for other
// modes.
func (d *Definition) ProvidedKey() (*[KeyBytes]byte, error) {
	e := d.BackupEncryptionSettings
	switch {
	case e == nil || e.EncryptionMode != UseProvidedKey && e.Key == "":
		return nil, nil
	case e.EncryptionMode != UseProvidedKey:
		return nil, newInvalidError("BackupEncryptionSettings has a Key and the EncryptionMode %s: set that to UseProvidedKey, or remove the key",
			e.EncryptionMode)
	}
	key, err := base64.StdEncoding.DecodeString(strings.TrimSpace(e.Key))
	if err != nil || len(key) != KeyBytes {
		return nil, newInvalidError("BackupEncryptionSettings.Key must be %d random bytes in Base64, such as from: openssl rand -base64 %[1]d",
			KeyBytes)
	}
	return (*[KeyBytes]byte)(key), nil
}

// TargetKinds returns the kinds of the enabled targets.
func (d *Definition) TargetKinds() []string {
	kinds := []string{}
	for _, dest := range d.Enabled() {
		kinds = append(kinds, string(dest.Kind()))
	}
	return kinds
}

// UnusedName generates an unused name for a task that has none, in the form that official clients
// expect.
func (d *Definition) UnusedName(isTaken func(name string) bool) string {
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
