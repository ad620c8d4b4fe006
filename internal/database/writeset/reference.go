package writeset

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// ReferencedBytesMin is the size from which a write set refers to a content instead of including it. The
// replicas then have it already, as a blob or as a held upload. See ADR 0179.
const ReferencedBytesMin = 2 << 20

// ErrMissingContent reports that a replica lacks a content that a write set refers to. Nothing was stored.
var ErrMissingContent = errors.New("the replica lacks the content of an attachment")

type reference struct {
	hash    blob.Hash
	length  int64
	holdKey string // empty if the content was stored before the write set
}

func (b *Builder) addReference(r reference) {
	b.data = append(append(b.data, referenceRecord), r.hash[:]...)
	b.data = binary.AppendUvarint(b.data, uint64(8+len(r.holdKey)))
	b.data = append(binary.BigEndian.AppendUint64(b.data, uint64(r.length)), r.holdKey...)
	b.markAvailable(r.hash)
}

func decodeReference(src []byte) (r reference, rest []byte, err error) {
	data, rest, err := decodeBytes(src[copy(r.hash[:], src):])
	if err != nil || len(data) < 8 {
		return r, nil, bundle.InvalidItem("a write set is truncated")
	}
	r.length = int64(binary.BigEndian.Uint64(data))
	r.holdKey = string(data[8:])
	return r, rest, nil
}

// tryReference adds a reference to the content of a, and reports false if the write set must include it.
func (b *Builder) tryReference(a bundle.Attachment) bool {
	if b.HoldKey == nil || a.Length < ReferencedBytesMin {
		return false
	}
	r := reference{hash: a.Hash, length: a.Length}
	if i := slices.IndexFunc(b.Created, func(c blob.Blob) bool { return c.Hash == a.Hash }); i >= 0 {
		if r.holdKey = b.HoldKey(b.Created[i].Number); r.holdKey == "" {
			return false
		}
	}
	b.addReference(r)
	return true
}

// findReferenced returns the held uploads among references, or ErrMissingContent.
func findReferenced(tx storage.Tx, store *bundle.Store, references []reference) (map[blob.Hash]bundle.Content, error) {
	uploads := map[blob.Hash]bundle.Content{}
	for _, r := range references {
		isStored, err := store.HasContent(tx, r.hash)
		if err != nil {
			return nil, err
		}
		if isStored {
			continue
		}
		n, err := store.Blobs().FindHeld(tx, r.holdKey)
		if err != nil {
			return nil, err
		}
		if n == 0 {
			return nil, ErrMissingContent
		}
		uploads[r.hash] = bundle.Content{Number: n, Hash: r.hash, Length: r.length}
	}
	return uploads, nil
}
