package archive

import (
	"crypto/sha256"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"io"
	"path"
	"strings"
	"time"
)

// Owner identifies the backup task that writes a file; it is unrelated to the node that owns the
// task. Only that task may delete the file. Task is the task's ID, or 0 for one-time backups.
type Owner struct {
	DatabaseID string // ID of the database group, which is the same on all nodes
	Task       uint64
}

// ID identifies a backup or a timeline: "2026-12-24-02-00-00-123-<owner>-<random>". IDs sort by
// time. The owner tag identifies the owner of a file even if its manifest is missing or unreadable.
type ID string

const (
	// stampLayout is the format of the timestamp with which an ID begins. In the ID, the period is
	// replaced by a dash.
	stampLayout = "2006-01-02-15-04-05.000"
	// databaseTagBytes is the length of the prefix of an owner tag that identifies the database.
	databaseTagBytes = 6
	// ownerTagBytes is the length of Owner.Tag.
	ownerTagBytes = 10
	// randomBytes is the length of the random suffix, which is 5 random bytes in base32.
	randomBytes = 8
	ownerTagOff = len(stampLayout) + 1
	randomOff   = ownerTagOff + ownerTagBytes + 1
	idBytes     = randomOff + randomBytes
	// alphabet is Crockford's base32 in lower case.
	alphabet = "0123456789abcdefghjkmnpqrstvwxyz"
)

var tagEncoding = base32.NewEncoding(alphabet).WithPadding(base32.NoPadding)

// NewID returns a unique ID. If random is nil, it uses crypto/rand.
func NewID(o Owner, now time.Time, random io.Reader) ID {
	var b [5]byte
	fillRandom(random, b[:])
	stamp := strings.Replace(now.UTC().Format(stampLayout), ".", "-", 1)
	return ID(stamp + "-" + o.Tag() + "-" + tagEncoding.EncodeToString(b[:]))
}

// Tag returns the short string that represents the owner in names: 6 base32 characters of a hash of
// the database ID, followed by 4 characters for the low 20 bits of the task ID.
func (o Owner) Tag() string {
	database := sha256.Sum256([]byte(o.DatabaseID))
	task := binary.BigEndian.AppendUint32(nil, uint32(o.Task<<12))
	return tagEncoding.EncodeToString(database[:4])[:databaseTagBytes] + tagEncoding.EncodeToString(task)[:ownerTagBytes-databaseTagBytes]
}

// Time returns when the ID was created, to the millisecond, or zero if id is malformed.
func (id ID) Time() time.Time {
	if len(id) != idBytes {
		return time.Time{}
	}
	const dot = len(stampLayout) - 4
	t, _ := time.Parse(stampLayout, string(id[:dot]+"."+id[dot+1:len(stampLayout)])) // zero after an error
	return t
}

// Short returns the random suffix of the ID, by which users refer to a timeline.
func (id ID) Short() string { return string(id[min(len(id), randomOff):]) }

// BelongsTo reports whether the ID contains the tag of o.
func (id ID) BelongsTo(o Owner) bool {
	return len(id) == idBytes && string(id[ownerTagOff:randomOff-1]) == o.Tag()
}

// BelongsToDatabase reports whether the ID contains the tag of any task of the database.
func (id ID) BelongsToDatabase(databaseID string) bool {
	return len(id) == idBytes && string(id[ownerTagOff:][:databaseTagBytes]) == Owner{DatabaseID: databaseID}.Tag()[:databaseTagBytes]
}

func (id ID) valid() bool {
	return len(id) == idBytes && strings.Trim(string(id), alphabet+"-") == "" && !id.Time().IsZero()
}

// cutID splits the name of a file or folder into its leading ID and the rest.
func cutID(element string) (id ID, rest string, ok bool) {
	if len(element) <= idBytes || element[idBytes] != '.' || !ID(element[:idBytes]).valid() {
		return "", "", false
	}
	return ID(element[:idBytes]), element[idBytes:], true
}

// The fixed parts of names; docs/internals/format/backup.md shows the whole layout. The suffixes
// that begin with a period end the names of files, and of a backup's subfolders. The suffixes that
// begin with a dash mark a folder as a chain of snapshots, a chain of logical backups, or a
// timeline (see folderName). For the names that RavenDB's official clients recognize, see
// officialSuffix.
const (
	logicalManifestSuffix = ".manifest"
	pagesSuffix           = ".pages"
	tailSuffix            = ".tail"
	clusterSuffix         = ".cluster"
	logSuffix             = ".log"
	snapshotsSuffix       = "-snapshot"
	exportsSuffix         = "-backup"
	timelineSuffix        = "-log"
	timelineFile          = "timeline.json"
	readmeFile            = "README.txt"
)

// folderName returns the name of a chain's folder, in the form that RavenDB's clients know. A
// timeline's folder is named the same way.
func folderName(id ID, database, node, suffix string) string {
	return fmt.Sprintf("%s.ravendb-%s-%s%s", id, sanitizeName(database), sanitizeName(node), suffix)
}

// isOwnFolder reports whether the owner's task could have generated the folder's name.
func isOwnFolder(owner Owner, folder string) bool {
	id, rest, ok := cutID(folder)
	return ok && id.BelongsTo(owner) &&
		(strings.HasSuffix(rest, snapshotsSuffix) || strings.HasSuffix(rest, exportsSuffix) || strings.HasSuffix(rest, timelineSuffix))
}

// sanitizeName replaces the characters that some file system or URL does not accept, and truncates
// the name. The result is only a label: the ID makes a folder unique.
func sanitizeName(name string) string {
	name = strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '-' || r == '.' {
			return r
		}
		return '_'
	}, name)
	return name[:min(len(name), databaseNameBytesMax)]
}

// officialSuffix returns the file name suffix by which RavenDB's official clients recognize a kind
// of backup.
func officialSuffix(kind Kind, full, encrypted bool) string {
	suffix := ".ravendb-"
	if encrypted {
		suffix += "encrypted-"
	}
	switch {
	case kind == Snapshot && full:
		return suffix + "snapshot"
	case kind == Snapshot:
		return suffix + "incremental-snapshot"
	case full:
		return suffix + "full-backup"
	}
	return suffix + "incremental-backup"
}

func isManifestSuffix(suffix string) bool {
	switch suffix {
	case logicalManifestSuffix, ".ravendb-snapshot", ".ravendb-incremental-snapshot", ".ravendb-encrypted-snapshot", ".ravendb-encrypted-incremental-snapshot":
		return true
	}
	return false
}

// isSafeElement reports whether name is a single path element on every operating system, and cannot
// refer to another directory.
func isSafeElement(name string) bool {
	return name != "" && len(name) <= nameBytesMax && strings.Trim(name, ". ") != "" &&
		!strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r == '/' || r == '\\' || r == ':' })
}

// parentFolder returns the folder of a name, which is empty at the root of the target.
func parentFolder(name string) string {
	folder, _ := path.Split(name)
	return strings.TrimSuffix(folder, "/")
}

func join(folder, name string) string {
	if folder == "" {
		return name
	}
	return folder + "/" + name
}

// encodeTime encodes a time for storage, as nanoseconds since 1970; 0 means unknown.
func encodeTime(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return max(t.UnixNano(), 0)
}

// decodeTime is the inverse of encodeTime.
func decodeTime(nanoseconds int64) time.Time {
	if nanoseconds <= 0 {
		return time.Time{}
	}
	return time.Unix(0, nanoseconds).UTC()
}

// FolderID returns the leading ID in the name of a chain's or timeline's folder, or "" if there is
// none.
func FolderID(folder string) ID {
	id, _, _ := cutID(path.Base(folder))
	return id
}

// MissingManifestError returns the error for the missing manifest of a backup of which only the ID
// is known.
func MissingManifestError(folder string, id ID) *DamagedError {
	return &DamagedError{Name: join(folder, string(id)+".*"), Damage: Missing, Detail: "it is the manifest of backup " + string(id)}
}
