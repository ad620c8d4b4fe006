package archive

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"path"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Timeline is one unbroken history of the transactions of one replica. A new timeline begins, for
// example, when the database is restored or compacted, or when the backup task moves to another
// node. The transactions of different timelines are unrelated.
//
// To create one, set Owner, Database, Node and Encrypted, and call Start. Call Put before shipping
// the first log file.
type Timeline struct {
	ID     ID
	Folder string `json:",omitempty"` // the folder of the timeline's log; not stored
	Owner
	Database  string
	Node      string
	ReplicaID string `json:",omitempty"`
	// Identity identifies the replica's storage environment. A compaction changes it.
	Identity  storage.Identity
	Encrypted bool
	Reason    string `json:",omitempty"` // human-readable reason why the timeline began
	// Parent is set on the first timeline of a restored database.
	Parent *Branch `json:",omitempty"`
}

// Branch is the point in another timeline from which a database was restored.
type Branch struct {
	DatabaseID string
	Timeline   string
	Point      storage.LogPoint
}

// Start gives the timeline a new ID and its folder. If random is nil, it uses crypto/rand.
func (tl *Timeline) Start(now time.Time, random io.Reader) {
	tl.ID = NewID(tl.Owner, now, random)
	tl.Folder = folderName(tl.ID, tl.Database, tl.Node, timelineSuffix)
}

// Name returns the name by which users and manifests refer to the timeline.
func (tl *Timeline) Name() string { return tl.ID.Short() }

// FileName returns the name of the file that Put stores, including the timeline's folder.
func (tl *Timeline) FileName() string { return join(tl.Folder, timelineFile) }

// Put stores the timeline file and reads it back. If the file already exists, Put only checks that
// it can be decoded.
func (tl *Timeline) Put(ctx context.Context, t objstore.Target, key *Key, keepUntil time.Time) error {
	if !tl.ID.valid() || tl.Encrypted != (key != nil) {
		return fmt.Errorf("BUG: timeline %q is not started, or has inconsistent encryption", tl.ID)
	}
	// Do not upload an existing file again. Encryption yields different bytes each time, and a
	// target rejects different bytes under an existing name.
	if b, err := fetchMetadataFile(ctx, t, tl.FileName()); err == nil {
		_, err = DecodeTimeline(tl.FileName(), b, key)
		return err
	} else if !isMissing(err) {
		return err
	}
	stored := *tl
	stored.Folder = ""
	o, b, err := encodeEnvelope(tl.FileName(), &stored, key)
	if err != nil {
		return err
	}
	return PutBytes(ctx, t, o, b, keepUntil)
}

// DecodeTimeline decodes b, the contents of the named timeline file. Errors are *DamagedError,
// *KeyError and *NewerFormatError.
func DecodeTimeline(name string, b []byte, key *Key) (*Timeline, error) {
	tl := &Timeline{}
	encrypted, err := decodeEnvelope(name, b, key, tl)
	if err != nil {
		return nil, err
	}
	tl.Folder = parentFolder(name)
	if id, _, ok := cutID(path.Base(tl.Folder)); !ok || id != tl.ID || !id.BelongsTo(tl.Owner) || tl.Encrypted != encrypted {
		return nil, newDamagedError(name, "it describes another timeline")
	}
	return tl, nil
}

// LogName returns the name for a log file. Each day has its own folder, so that no folder gets too
// many files.
func (tl *Timeline) LogName(f LogFile) string {
	return join(tl.Folder, f.Time.UTC().Format(time.DateOnly)+"/"+f.baseName())
}

// ClusterFile describes a file of cluster data that is shipped with the log. All its fields are
// encoded in the file's name.
type ClusterFile struct {
	Object
	Index    uint64       // orders the files; the value of clusterdata.Mark.Index, which grows with the Raft log
	Previous uint64       // Index of the timeline's previous file; 0 for the first
	Delta    bool         // the file contains only the changes since Previous
	Time     time.Time    // when the data was read
	Tx       storage.TxID // the database's last commit, read after Time
}

// PackCluster packs data as the file that f describes. It returns f with its Object filled in, and
// the file's bytes. data may take up three quarters of FileBytesMax, which leaves the rest for the
// overhead of packing.
func (tl *Timeline) PackCluster(f ClusterFile, data []byte, p Packing) (ClusterFile, []byte, error) {
	if len(data) > FileBytesMax*3/4 {
		return f, nil, &TooLargeError{What: "bytes of cluster data", Max: FileBytesMax * 3 / 4}
	}
	b := pack(append([]byte(f.label()), data...), p, streamContent)
	f.Object = Describe("", b)
	f.Name = join(tl.Folder, fmt.Sprintf("cluster/%s%d-%s%s", f.label(), f.Size, f.SHA256[:sumDigits], clusterSuffix))
	return f, b, nil
}

// label returns the common prefix of the file's name and its contents. Repeating it in the contents
// lets encryption authenticate the name.
func (f ClusterFile) label() string {
	return fmt.Sprintf("%016d-%d-%d-%d-%d-", f.Index, f.Previous, boolToDigit(f.Delta), f.Tx, encodeTime(f.Time))
}

// parseClusterName parses a name that PackCluster generated. The six numbers in the name are Index,
// Previous, Delta, Tx, Time and Size.
func parseClusterName(name, base string) (ClusterFile, bool) {
	var n [6]int64
	sum, ok := parseNumbers(n[:], base, clusterSuffix)
	f := ClusterFile{Object{name, n[5], sum}, uint64(n[0]), uint64(n[1]), n[2] == 1, decodeTime(n[4]), storage.TxID(n[3])}
	return f, ok && n[2] <= 1 && f.Previous < f.Index
}

// ReadClusterFile returns the data that was passed to PackCluster. If key is not nil, the file must
// be encrypted.
func ReadClusterFile(ctx context.Context, t objstore.Target, key *Key, f ClusterFile) ([]byte, error) {
	b, err := Fetch(ctx, t, f.Object, nil)
	if err != nil {
		return nil, err
	}
	if b, err = unpackFile(f.Name, b, key, streamContent); err != nil {
		return nil, err
	}
	data, ok := bytes.CutPrefix(b, []byte(f.label()))
	if !ok {
		return nil, newDamagedError(f.Name, "it was written under another name")
	}
	return data, nil
}
