package archive

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"path"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// Timeline is one history of transactions: that of one replica, from a restore, a compaction or a change of owner to the next.
// Transactions of two timelines have nothing in common.
//
// Set Owner, Database, Node and Encrypted, and call Start. Before the first log file is shipped, call Put.
type Timeline struct {
	ID     ID
	Folder string `json:",omitempty"` // of its log. It is not stored.
	Owner
	Database  string
	Node      string
	ReplicaID string `json:",omitempty"`
	Identity  storage.Identity
	Encrypted bool
	Reason    string  `json:",omitempty"` // why it began, for people
	Parent    *Branch `json:",omitempty"`
}

// Branch is the point of another timeline from which a database was restored.
type Branch struct {
	DatabaseID string
	Timeline   string
	Point      storage.LogPoint
}

// Start gives the timeline a new ID and its folder. A nil random is the system's.
func (l *Timeline) Start(now time.Time, random io.Reader) {
	l.ID = NewID(l.Owner, now, random)
	l.Folder = folderName(l.ID, l.Database, l.Node, timelineEnding)
}

// Name returns what users and manifests call the timeline.
func (l *Timeline) Name() string { return l.ID.Short() }

// FileName returns the name of the file that Put stores.
func (l *Timeline) FileName() string { return join(l.Folder, timelineFile) }

// Put stores the timeline's file and reads it back. It does nothing if the file is there.
func (l *Timeline) Put(ctx context.Context, t target.Target, key *Key, keepUntil time.Time) error {
	if !l.ID.valid() || l.Encrypted != (key != nil) {
		return fmt.Errorf("BUG: timeline %q is not started, or is wrong about its encryption", l.ID)
	}
	// Encrypted twice, it has other bytes, which the target would refuse.
	if b, err := fetchDocument(ctx, t, l.FileName()); err == nil {
		_, err = DecodeTimeline(l.FileName(), b, key)
		return err
	} else if !isMissing(err) {
		return err
	}
	stored := *l
	stored.Folder = ""
	o, b, err := encodeDocument(l.FileName(), &stored, key)
	if err != nil {
		return err
	}
	return PutBytes(ctx, t, o, b, keepUntil)
}

// DecodeTimeline reads the file of that name. Errors are *DamagedError, *KeyError and *NewerFormatError.
func DecodeTimeline(name string, b []byte, key *Key) (*Timeline, error) {
	l := &Timeline{}
	encrypted, err := decodeDocument(name, b, key, l)
	if err != nil {
		return nil, err
	}
	l.Folder = folderOf(name)
	if id, _, ok := cutID(path.Base(l.Folder)); !ok || id != l.ID || !id.IsOf(l.Owner) || l.Encrypted != encrypted {
		return nil, damaged(name, "it describes another timeline")
	}
	return l, nil
}

// LogName returns the name for a log file. Each day has a folder, so that none gets too many files.
func (l *Timeline) LogName(f LogFile) string {
	return join(l.Folder, f.Time.UTC().Format(time.DateOnly)+"/"+f.baseName())
}

// ClusterFile describes a file of cluster data beside the log. All of this is in its name.
type ClusterFile struct {
	Object
	Index    uint64       // rises with the cluster's log, and so from file to file
	Previous uint64       // Index of the timeline's file before this one; 0 for the first
	Delta    bool         // it has only the changes since Previous
	Time     time.Time    // when the data was read
	Tx       storage.TxID // the database's last commit, read after Time
}

// PackCluster returns the file for cluster data that f describes, and f with its Object.
func (l *Timeline) PackCluster(f ClusterFile, data []byte, p Packing) (ClusterFile, []byte, error) {
	if len(data) > FileBytesMax*3/4 {
		return f, nil, &TooLargeError{What: "bytes of cluster data", Max: FileBytesMax * 3 / 4}
	}
	b := pack(append([]byte(f.label()), data...), p, streamContent)
	f.Object = Describe("", b)
	f.Name = join(l.Folder, fmt.Sprintf("cluster/%s%d-%s%s", f.label(), f.Size, f.SHA256[:sumDigits], clusterEnding))
	return f, b, nil
}

// label is the start of the file's name and of its contents, so that encryption vouches for the name.
func (f ClusterFile) label() string {
	return fmt.Sprintf("%016d-%d-%d-%d-%d-", f.Index, f.Previous, digit(f.Delta), f.Tx, nanoseconds(f.Time))
}

func parseClusterName(name, base string) (ClusterFile, bool) {
	var n [6]int64
	sum, ok := parseNumbers(n[:], base, clusterEnding)
	f := ClusterFile{Object{name, n[5], sum}, uint64(n[0]), uint64(n[1]), n[2] == 1, timeOf(n[4]), storage.TxID(n[3])}
	return f, ok && n[2] <= 1 && f.Previous < f.Index
}

// ReadClusterFile returns the data that PackCluster was given. If key is not nil, the file must be encrypted.
func ReadClusterFile(ctx context.Context, t target.Target, key *Key, f ClusterFile) ([]byte, error) {
	b, err := Fetch(ctx, t, f.Object, nil)
	if err != nil {
		return nil, err
	}
	if b, err = unpackUnlisted(f.Name, b, key, streamContent); err != nil {
		return nil, err
	}
	data, ok := bytes.CutPrefix(b, []byte(f.label()))
	if !ok {
		return nil, damaged(f.Name, "it was written under another name")
	}
	return data, nil
}
