package raftstore

import (
	"encoding/binary"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/rookerydb/rookery/internal/storage"
)

// Names of the trees in the environment.
const (
	logTree   = "raft.log"   // index, 8 bytes big endian -> entry
	stateTree = "raft.state" // the keys below
)

// Keys of stateTree.
const (
	hardStateKey        = "hard-state" // term, vote, commit
	compactedKey        = "compacted"  // index and term of the last compacted entry
	snapshotMetadataKey = "snapshot-metadata"
	snapshotDataKey     = "snapshot-data"
	identityKey         = "identity" // an Identity, as JSON
	refusalsKey         = "refusals" // Refusals, as JSON
	incarnationsKey     = "runs"     // the last Incarnation of each peer, as a JSON object by Raft ID
)

// Layout of an entry, big endian:
//
//	offset  bytes  what
//	0       8      term
//	8       1      type: 0 normal, 1 ConfChange, 2 ConfChangeV2 (joint consensus)
//	9       …      data
const (
	entryTypeOff = 8
	entryDataOff = 9
)

func appendKey(dst []byte, index uint64) []byte { return binary.BigEndian.AppendUint64(dst, index) }

func decodeKey(b []byte) (uint64, error) {
	if len(b) != 8 {
		return 0, &CorruptError{What: "log", Reason: "has a key that is not an index"}
	}
	return binary.BigEndian.Uint64(b), nil
}

func appendEntry(dst []byte, e *raftpb.Entry) []byte {
	dst = binary.BigEndian.AppendUint64(dst, e.GetTerm())
	dst = append(dst, byte(e.GetType()))
	return append(dst, e.GetData()...)
}

// decodeEntry decodes an entry. The result does not point into b. An entry without data has nil
// Data.
func decodeEntry(index uint64, b []byte) (*raftpb.Entry, error) {
	if len(b) < entryDataOff {
		return nil, &CorruptError{What: "entry", Reason: "is shorter than its header"}
	}
	kind := raftpb.EntryType(b[entryTypeOff])
	if _, ok := raftpb.EntryType_name[int32(kind)]; !ok {
		return nil, &CorruptError{What: "entry", Reason: "has a type that only a newer version of Rookery may know"}
	}
	e := &raftpb.Entry{Index: &index, Term: new(binary.BigEndian.Uint64(b)), Type: &kind}
	if len(b) > entryDataOff {
		e.Data = append([]byte(nil), b[entryDataOff:]...)
	}
	return e, nil
}

// entryTerm decodes only the term of an entry.
func entryTerm(b []byte) (uint64, error) {
	if len(b) < entryDataOff {
		return 0, &CorruptError{What: "entry", Reason: "is shorter than its header"}
	}
	return binary.BigEndian.Uint64(b), nil
}

// Layout of the hard state, big endian: term 8 bytes, vote 8 bytes, commit 8 bytes.
const hardStateBytes = 24

func appendHardState(dst []byte, h *raftpb.HardState) []byte {
	dst = binary.BigEndian.AppendUint64(dst, h.GetTerm())
	dst = binary.BigEndian.AppendUint64(dst, h.GetVote())
	return binary.BigEndian.AppendUint64(dst, h.GetCommit())
}

func decodeHardState(b []byte) (*raftpb.HardState, error) {
	if len(b) != hardStateBytes {
		return nil, &CorruptError{What: "hard state", Reason: "is not 24 bytes long"}
	}
	return &raftpb.HardState{
		Term:   new(binary.BigEndian.Uint64(b)),
		Vote:   new(binary.BigEndian.Uint64(b[8:])),
		Commit: new(binary.BigEndian.Uint64(b[16:])),
	}, nil
}

// entryID identifies a log entry by its index and term. Layout, big endian: index 8 bytes, term 8
// bytes.
type entryID struct{ index, term uint64 }

const entryIDBytes = 16

func appendEntryID(dst []byte, id entryID) []byte {
	dst = binary.BigEndian.AppendUint64(dst, id.index)
	return binary.BigEndian.AppendUint64(dst, id.term)
}

func decodeEntryID(b []byte) (entryID, error) {
	if len(b) != entryIDBytes {
		return entryID{}, &CorruptError{What: "compaction point", Reason: "is not 16 bytes long"}
	}
	return entryID{index: binary.BigEndian.Uint64(b), term: binary.BigEndian.Uint64(b[8:])}, nil
}

// appendMetadata appends the metadata of a snapshot (index, term and configuration) as the Raft
// library's protobuf message, raftpb.SnapshotMetadata.
func appendMetadata(dst []byte, m *raftpb.SnapshotMetadata) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true}.MarshalAppend(dst, m)
}

func decodeMetadata(b []byte) (*raftpb.SnapshotMetadata, error) {
	var m raftpb.SnapshotMetadata
	if err := proto.Unmarshal(b, &m); err != nil {
		return nil, &CorruptError{What: "snapshot metadata", Reason: err.Error()}
	}
	return raftpb.EnsureSnapshotMetadata(&m), nil
}

// stateValue returns the value of key in stateTree. The value is not a copy, and is valid only
// until tx ends. ok is false if the key does not exist.
func stateValue(tx storage.Tx, key string) (value []byte, ok bool, err error) {
	tree, ok := tx.Tree(stateTree)
	if !ok {
		return nil, false, nil
	}
	return tree.Get([]byte(key))
}
