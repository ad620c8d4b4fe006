package restore

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsonerror"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Source specifies a backup location and a restore point, with the property names of the API. It
// holds secrets: never log it.
type Source struct {
	Type           string          // Local (the default), S3, Azure or Sftp
	BackupLocation string          // for Local: a target's folder, a chain's folder, or a file in a chain's folder
	Settings       json.RawMessage // for the other types, as in a backup definition
	FromTask       *TaskSource     // replaces the three fields above

	// BackupEncryptionSettings.Key is the backup's key in base64. It takes precedence over the key
	// of FromTask.
	BackupEncryptionSettings struct{ Key, EncryptionMode string }

	SourceDatabase string // name or ID, if a folder has backups of several databases

	// At most one of these three fields selects the point. If none is set, the newest point is
	// used.
	PointInTime           string // RFC 3339
	Transaction           uint64
	LastFileNameToRestore string

	Timeline string // the timeline of Transaction, if there are several
	// OrEarlier selects the nearest earlier point if the requested one cannot be restored. The
	// notes of the result then say so.
	OrEarlier bool
}

// TaskSource refers to a target of a backup task, which is accessed with that task's credentials
// and key.
type TaskSource struct {
	Database string
	TaskID   uint64 `json:"TaskId"`
	Target   string // Local, S3, Azure or Sftp; empty means the task's first target
}

// Destination returns the folder from which the backups are read, ignoring FromTask. If s names a
// file, it returns the file's folder and the file's name.
func (s *Source) Destination() (d objstore.Destination, file string, err error) {
	var settings any
	var folder *string
	switch unicode15.ToLower(s.Type) {
	case "", "local":
		if s.BackupLocation == "" {
			return d, "", Invalidf("BackupLocation is missing: give the folder of the backups on the server, or Type and Settings for a remote target")
		}
		if strings.Contains(s.BackupLocation, "://") { // do not quote it: it may contain a password
			return d, "", Invalidf("BackupLocation must be a folder on the server, not a URL: give Type and Settings for a remote target")
		}
		d = objstore.LocalDestination(filepath.ToSlash(s.BackupLocation))
		file = cutFile(&d.Local.FolderPath, ".")
		return d, file, nil
	case "s3":
		d.S3 = &objstore.S3Settings{}
		settings, folder = d.S3, &d.S3.RemoteFolderName
	case "azure":
		d.Azure = &objstore.AzureSettings{}
		settings, folder = d.Azure, &d.Azure.RemoteFolderName
	case "sftp":
		d.SFTP = &objstore.SFTPSettings{}
		settings, folder = d.SFTP, &d.SFTP.RemoteFolderName
	case "googlecloud":
		return d, "", Invalidf("Google Cloud Storage is not supported: use its S3 interface with Type S3, or copy the files to a folder")
	default:
		return d, "", Invalidf("Type is %q, but must be Local, S3, Azure or Sftp", s.Type)
	}
	if !s.hasSettings() || s.BackupLocation != "" {
		return d, "", Invalidf("Type %s needs Settings, which name the folder, and no BackupLocation", s.Type)
	}
	if err := json.Unmarshal(s.Settings, settings); err != nil {
		return d, "", Invalidf("Settings: %s", jsonerror.Describe(err))
	}
	file = cutFile(folder, "")
	return d, file, nil
}

func (s *Source) hasSettings() bool { return len(s.Settings) > 0 && string(s.Settings) != "null" }

// cutFile removes the name of a backup file from the end of *location, and returns that name. If
// *location consists of the name alone, it is set to defaultFolder; if the file is in the root
// directory, *location is set to "/". A location that does not end with the name of a backup file
// is left unchanged, and the result is "".
func cutFile(location *string, defaultFolder string) (file string) {
	i := strings.LastIndexByte(*location, '/')
	if file = (*location)[i+1:]; backupSuffix(file) == "" {
		return ""
	}
	if i < 0 {
		*location = defaultFolder
	} else {
		*location = (*location)[:max(i, 1)]
	}
	return file
}

// The suffixes that RavenDB gives to backup files, without "encrypted-".
const (
	fullExport        = "full-backup"
	incrementalExport = "incremental-backup"
	fullSnapshot      = "snapshot"
)

// backupSuffix returns the part after ".ravendb-" in the name of a backup file. It returns "" for
// any other name, including the name of a chain's folder.
func backupSuffix(name string) string {
	suffix, ok := strings.CutPrefix(filepath.Ext(name), ".ravendb-")
	switch strings.TrimPrefix(suffix, "encrypted-") {
	case fullExport, incrementalExport, fullSnapshot, "incremental-snapshot":
		if ok {
			return suffix
		}
	}
	return ""
}

// validate rejects conflicting properties, an unknown encryption mode and a malformed PointInTime.
func (s *Source) validate() error {
	points := 0
	for _, given := range []bool{s.PointInTime != "", s.Transaction != 0, s.LastFileNameToRestore != ""} {
		if given {
			points++
		}
	}
	switch mode := s.BackupEncryptionSettings.EncryptionMode; {
	case points > 1:
		return Invalidf("give only one of PointInTime, Transaction and LastFileNameToRestore")
	case s.FromTask != nil && (s.BackupLocation != "" || s.hasSettings()):
		return Invalidf("FromTask cannot be combined with BackupLocation or Settings")
	case mode != "" && mode != "None" && mode != "UseDatabaseKey" && mode != "UseProvidedKey":
		return Invalidf("BackupEncryptionSettings.EncryptionMode must be None, UseDatabaseKey or UseProvidedKey")
	}
	_, err := s.parsePointInTime()
	return err
}

// parsePointInTime parses PointInTime, and returns zero if it is empty.
func (s *Source) parsePointInTime() (time.Time, error) {
	if s.PointInTime == "" {
		return time.Time{}, nil
	}
	at, err := time.Parse(time.RFC3339Nano, s.PointInTime)
	if err != nil || at.Unix() <= 0 {
		return at, Invalidf("PointInTime is %q, but must be a time with its zone, such as 2030-12-24T14:30:00Z or 2030-12-24T15:30:00+01:00",
			s.PointInTime)
	}
	return at, nil
}
