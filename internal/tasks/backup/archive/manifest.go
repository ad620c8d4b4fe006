package archive

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Kind is the kind of a backup.
type Kind string

// The kinds of backups.
const (
	Logical  Kind = "Logical"  // an export
	Snapshot Kind = "Snapshot" // pages and journal records
)

// Manifest describes one backup: a full backup, or an incremental backup that builds on its parent.
// A full backup and its incremental backups form a chain, which is stored in one folder.
//
// To write a backup, set Kind, Owner, Database, Node and Encrypted, and call StartChain or
// ExtendChain. Name the files with PartName and the related methods, store them, and then call Put.
//
// In memory, file names are relative to the root of the target. In the stored manifest they are
// relative to the chain's folder, which can therefore be moved or renamed.
type Manifest struct {
	ID     ID
	Parent ID     `json:",omitempty"` // empty for a full backup
	Folder string `json:",omitempty"` // the chain's folder, empty for the root of the target; not stored
	Kind   Kind
	Owner
	Database  string // database name
	Node      string // the tag of the node that made the backup
	ReplicaID string `json:",omitempty"` // the ID that the node's replica has in change vectors
	Timeline  string `json:",omitempty"` // Timeline.Name; set for every snapshot, even if no log is shipped

	// Time is when the database was in the state that the backup contains. The writer of a snapshot
	// must read the clock just before it calls storage.Export.Tail, so that no transaction after
	// Documents.End is earlier than Time.
	Time     time.Time
	Finished time.Time `json:",omitzero"`
	// end of the object lock: a target that supports locks keeps the files until then
	KeepUntil time.Time `json:",omitzero"`

	Encrypted         bool   // the files are encrypted with the user's key
	DatabaseEncrypted bool   `json:",omitempty"`
	DatabaseKey       []byte `json:",omitempty"` // the encrypted database's own key, wrapped by Key.Wrap
	Continuous        bool   `json:",omitempty"` // the timeline's log is shipped to a sibling of the chain's folder

	Documents *Environment `json:",omitempty"` // snapshots only
	// Indexes lists all indexes that a restore to this backup includes. It is set only for
	// snapshots.
	Indexes []Environment `json:",omitempty"`
	Export  *Stream       `json:",omitempty"` // logical backups only

	Cluster *Stream `json:",omitempty"` // all cluster data, not a delta
	// ClusterIndex is the clusterdata.Mark.Index of Cluster: a number that grows whenever the
	// cluster data changes. Comparing it with ClusterFile.Index shows which files of cluster data
	// in the shipped log are newer than this backup.
	ClusterIndex uint64 `json:",omitempty"`

	// Counts holds the number of exported items of each kind. It is set only for logical backups.
	Counts map[string]int64 `json:",omitempty"`
	Resume json.RawMessage  `json:",omitempty"` // a logical.Point: where the next incremental logical backup begins
}

// Environment is a snapshot's copy of one storage environment.
type Environment struct {
	// Name is the index's folder within the database's Indexes folder. It is empty for the
	// documents.
	Name     string `json:",omitempty"`
	Identity storage.Identity
	// Header is the environment's storage header, as of Start.
	Header    []byte
	DataBytes int64 // size of the data file, to check whether a restore has enough disk space

	// Since is 0 if Parts contains all pages. Otherwise Parts contains only the pages written after
	// Since, and the parent backup holds the rest.
	Since storage.TxID `json:",omitempty"`
	// Start is the last commit when the copy began, and End is the last commit when it ended. The
	// pages changed while they were being copied, so they are consistent only after Tail has been
	// replayed. End is therefore the earliest commit to which the copy can be restored.
	Start, End storage.LogPoint
	Parts      []Part    // a page in a later part replaces the same page in an earlier one
	Tail       []LogFile // the records after Start, up to End
}

// StartChain makes m a full backup, with a new ID and a new folder. If random is nil, it uses
// crypto/rand.
func (m *Manifest) StartChain(now time.Time, random io.Reader) {
	suffix := snapshotsSuffix
	if m.Kind == Logical {
		suffix = exportsSuffix
	}
	m.ID, m.Parent = NewID(m.Owner, now, random), ""
	m.Folder = folderName(m.ID, m.Database, m.Node, suffix)
}

// ExtendChain makes m an incremental backup that builds on parent. Its ID sorts after the parent's,
// even if the clock went back.
func (m *Manifest) ExtendChain(parent *Manifest, now time.Time, random io.Reader) {
	if earliest := parent.ID.Time().Add(time.Millisecond); now.Before(earliest) {
		now = earliest
	}
	m.ID, m.Parent, m.Folder = NewID(m.Owner, now, random), parent.ID, parent.Folder
}

// Full reports whether m is a full backup, which depends on no other.
func (m *Manifest) Full() bool { return m.Parent == "" }

// Name returns the name of the manifest's own file.
func (m *Manifest) Name() string {
	if m.Kind == Logical {
		return m.nameWithSuffix(logicalManifestSuffix)
	}
	return m.nameWithSuffix(officialSuffix(m.Kind, m.Full(), m.Encrypted))
}

// FileName returns the name by which users and RavenDB's official clients know the backup, without
// its folder: the name of a snapshot's manifest, or of a logical backup's export.
func (m *Manifest) FileName() string {
	return string(m.ID) + officialSuffix(m.Kind, m.Full(), m.Encrypted)
}

// ExportName returns the file name for m.Export.
func (m *Manifest) ExportName() string { return join(m.Folder, m.FileName()) }

// PartName returns the name for a part of any environment of this backup.
func (m *Manifest) PartName(p Part) string {
	return m.nameWithSuffix(fmt.Sprintf("%s/%08d-%08d-%s.part", pagesSuffix, p.First, p.Last, p.SHA256[:sumDigits]))
}

// TailName returns the name for a file of any environment's Tail.
func (m *Manifest) TailName(f LogFile) string {
	return m.nameWithSuffix(fmt.Sprintf("%s/%d-%d-%s%s", tailSuffix, f.First, f.Last, f.SHA256[:sumDigits], logSuffix))
}

// ClusterName returns the file name for m.Cluster. The name includes the file's hash. Files are
// never overwritten, so without the hash a resumed backup could not store newer cluster data than
// its interrupted attempt did.
func (m *Manifest) ClusterName(s Stream) string {
	return m.nameWithSuffix("." + s.SHA256[:sumDigits] + clusterSuffix)
}

func (m *Manifest) nameWithSuffix(suffix string) string { return join(m.Folder, string(m.ID)+suffix) }

// Objects returns all files of this backup except the manifest.
func (m *Manifest) Objects() []Object {
	var all []Object
	m.forEachObject(func(o *Object) { all = append(all, *o) })
	return all
}

// Bytes returns the total size of Objects.
func (m *Manifest) Bytes() int64 {
	var n int64
	m.forEachObject(func(o *Object) { n += o.Size })
	return n
}

func (m *Manifest) environments() []*Environment {
	var all []*Environment
	if m.Documents != nil {
		all = append(all, m.Documents)
	}
	for i := range m.Indexes {
		all = append(all, &m.Indexes[i])
	}
	return all
}

func (m *Manifest) forEachObject(visit func(*Object)) {
	for _, e := range m.environments() {
		for i := range e.Parts {
			visit(&e.Parts[i].Object)
		}
		for i := range e.Tail {
			visit(&e.Tail[i].Object)
		}
	}
	for _, s := range []*Stream{m.Export, m.Cluster} {
		if s != nil {
			visit(&s.Object)
		}
	}
}

// Put stores the manifest and reads it back, which completes the backup. For a full backup it
// stores README.txt first.
func (m *Manifest) Put(ctx context.Context, t objstore.Target, key *Key) error {
	o, b, err := m.Encode(key)
	if err != nil {
		return err
	}
	if m.Full() {
		text := m.readme(key)
		if err := PutBytes(ctx, t, Describe(join(m.Folder, readmeFile), text), text, m.KeepUntil); err != nil {
			return err
		}
	}
	return PutBytes(ctx, t, o, b, m.KeepUntil)
}

// Encode returns the manifest's file. It rejects a manifest that DecodeManifest would reject.
func (m *Manifest) Encode(key *Key) (Object, []byte, error) {
	var stored Manifest // a deep copy, whose names can be changed
	b, err := json.Marshal(m)
	if err == nil {
		err = json.Unmarshal(b, &stored)
	}
	stored.Folder = ""
	stored.forEachObject(func(o *Object) { o.Name = strings.TrimPrefix(o.Name, join(m.Folder, "")) })
	if err == nil {
		err = stored.check(key != nil)
	}
	if err != nil {
		return Object{}, nil, fmt.Errorf("BUG: manifest %q: %w", m.Name(), err)
	}
	return encodeEnvelope(m.Name(), &stored, key)
}

// DecodeManifest decodes b, the contents of the named manifest file. Errors are *DamagedError,
// *KeyError and *NewerFormatError.
func DecodeManifest(name string, b []byte, key *Key) (*Manifest, error) {
	m := &Manifest{}
	encrypted, err := decodeEnvelope(name, b, key, m)
	if err != nil {
		return nil, err
	}
	if err := m.check(encrypted); err != nil {
		return nil, newDamagedError(name, "%v", err)
	}
	if m.Folder = parentFolder(name); m.Name() != name {
		return nil, newDamagedError(name, "it describes another backup")
	}
	m.forEachObject(func(o *Object) { o.Name = join(m.Folder, o.Name) })
	return m, nil
}

// check validates a manifest in its stored form. encrypted is true if the manifest's own file is
// encrypted.
func (m *Manifest) check(encrypted bool) error {
	switch {
	case !m.ID.valid() || !m.ID.BelongsTo(m.Owner) || !m.Full() && (!m.Parent.valid() || m.Parent >= m.ID):
		return errors.New("its ID or parent ID is invalid")
	case m.Encrypted != encrypted:
		return errors.New("its encryption does not match what it declares")
	case m.Time.IsZero():
		return errors.New("it has no time")
	case m.Kind == Logical && m.Export != nil && m.Documents == nil && len(m.Indexes) == 0:
	case m.Kind == Snapshot && m.Export == nil && m.Documents != nil && m.Documents.Name == "" && m.Timeline != "":
	default:
		return errors.New("it is neither a complete logical backup nor a complete snapshot")
	}
	var err error
	m.forEachObject(func(o *Object) {
		if err == nil && (!m.ownsName(o.Name) || o.Size < 0 || len(o.SHA256) != 64 || !isHex(o.SHA256)) {
			err = fmt.Errorf("file %q does not belong to this backup, or has no size or SHA-256", o.Name)
		}
	})
	names := map[string]bool{}
	for i, e := range m.environments() {
		if i > 0 && (!isSafeElement(e.Name) || names[e.Name]) {
			return fmt.Errorf("%q is not a valid index folder name", e.Name)
		}
		names[e.Name] = true
		if err == nil {
			err = e.check(m.Full())
		}
	}
	return err
}

// ownsName reports whether name is a valid name for a file of this backup. The check ensures that a
// manifest cannot make a restore read, or retention delete, any other file.
func (m *Manifest) ownsName(name string) bool {
	first, second, nested := strings.Cut(name, "/")
	return strings.HasPrefix(first, string(m.ID)+".") && isSafeElement(first) && (!nested || isSafeElement(second))
}

func (e *Environment) check(full bool) error {
	if full && e.Since != 0 {
		return errors.New("a full backup must contain all pages of an environment, not only changed ones")
	}
	for _, p := range e.Parts {
		if err := p.check(); err != nil {
			return err
		}
	}
	lastTx := e.Start.Tx
	for _, f := range e.Tail {
		if f.First != lastTx+1 || f.Last < f.First {
			return fmt.Errorf("log file %q does not follow transaction %d", f.Name, lastTx)
		}
		lastTx = f.Last
	}
	if lastTx != e.End.Tx {
		return fmt.Errorf("its log ends with transaction %d instead of %d", lastTx, e.End.Tx)
	}
	return nil
}

// TailLog returns the records that must be replayed to make the environment's pages consistent.
func (e *Environment) TailLog(encrypted bool) Log {
	return Log{After: e.Start, Files: e.Tail, UpTo: e.End.Tx, Encrypted: encrypted}
}

// Merge returns the environments of the last backup in a chain of snapshots, which must begin with
// the full backup. In each environment, the parts of the earlier backups come first.
func Merge(chain []*Backup) (documents Environment, indexes []Environment, err error) {
	var previous map[string]Environment
	for _, b := range chain {
		current := map[string]Environment{}
		indexes = indexes[:0]
		for i, e := range b.environments() {
			merged := *e
			merged.Parts = slices.Clone(e.Parts)
			if e.Since != 0 {
				parent, ok := previous[e.Name]
				if !ok || parent.Start.Tx < e.Since {
					return Environment{}, nil, newDamagedError(b.Name(), "it builds on pages missing from the previous backup")
				}
				merged.Since, merged.Parts = 0, append(parent.Parts, e.Parts...)
			}
			if current[e.Name] = merged; i > 0 {
				indexes = append(indexes, merged)
			}
		}
		previous = current
	}
	return previous[""], indexes, nil
}

func (m *Manifest) readme(key *Key) []byte {
	text := fmt.Sprintf(`This folder is a backup of the Rookery database %q.
It has one full backup and the incremental backups that build on it. Do not rename or delete single files.

To restore the newest backup in it as a new database:

    rookery restore URL/NEWDB FOLDER

URL is the address of a running server, and FOLDER is this folder. See "rookery restore --help" for more.
`, m.Database)
	if m.Continuous {
		text += "\nLater transactions are in the folder beside this one whose name ends with \"" + m.Timeline + ".ravendb-...-log\".\n" +
			"To restore them too, or to restore to a point in time, give the parent folder as FOLDER.\n"
	}
	if key != nil {
		text += "\nThe backup is encrypted. It cannot be restored without its key (key ID " + key.ID() + ").\n"
	}
	return []byte(text)
}
