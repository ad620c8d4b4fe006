package revision

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"hash/crc32"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// The on-disk format, also described in docs/internals/format/document.md. Package docrow describes
// the fields of the rows. All numbers are big-endian and 8 bytes long.
const (
	revisionsTable = "revisions"
	removalsTable  = "removed-revisions"

	etagIndex       = "etag"
	collectionIndex = "collection"
	vectorIndex     = "vector"

	// countsTree maps a lower-case document ID to its number of revisions.
	countsTree = "revision-counts"
	// collectionsTree maps a lower-case collection name to the number and size of its revisions.
	collectionsTree = "revision-collections"
	// deletesTree maps the etag of each delete revision to the prefix of its document.
	deletesTree = "deleted-revisions"
	// orderTree has an entry without a value for each revision; see appendEntry.
	orderTree = "revision-order"
	// keysTree maps the etag of a revision to its Key, unless that is the KeyAt of its time. While the
	// order is being rebuilt, rebuildKey maps to the prefix at which to continue.
	keysTree   = "revision-keys"
	rebuildKey = "rebuild"
)

// The sizes of an encoded Key, and of what follows the prefix in an entry of orderTree.
const (
	keyBytes   = 3 * 8
	entryBytes = keyBytes + 1 + 4 + 8
)

func newRevisionsTable() *table.Table {
	return table.New(table.Schema{
		Name: revisionsTable, Kind: docrow.RevisionKind, Fields: docrow.DocumentFields,
		Primary: table.Index{Name: "id", Fields: []int{docrow.FieldKey, docrow.FieldEtag}},
		Indexes: []table.Index{
			{Name: etagIndex, Fields: []int{docrow.FieldEtag}, Uint64: true},
			{Name: collectionIndex, Fields: []int{docrow.FieldCollectionKey, docrow.FieldEtag}, Unique: true},
			{Name: vectorIndex, Fields: []int{docrow.FieldVector}, HashLongKeys: true},
		},
	})
}

func newRemovalsTable() *table.Table {
	return table.New(table.Schema{
		Name: removalsTable, Kind: docrow.RemovalRecordKind, Fields: docrow.DocumentFields,
		Primary: table.Index{Name: "id", Fields: []int{docrow.FieldKey}},
		Indexes: []table.Index{{Name: etagIndex, Fields: []int{docrow.FieldEtag}, Uint64: true}},
	})
}

// CopyParts returns the tables and trees that storage.Copy needs to copy the store.
func CopyParts() []storage.Part {
	return []storage.Part{
		newRevisionsTable().Part(), storage.TreePart(countsTree), storage.TreePart(collectionsTree),
		storage.TreePart(deletesTree), storage.TreePart(orderTree), storage.TreePart(keysTree),
		newRemovalsTable().Part(),
	}
}

// appendEtag appends an etag in the encoding of table keys. It treats a negative etag as 0.
func appendEtag(dst []byte, etag int64) []byte {
	return binary.BigEndian.AppendUint64(dst, uint64(max(0, etag)))
}

// rowKey returns the primary key of a revision.
func rowKey(prefix []byte, etag int64) []byte { return appendEtag(slices.Clip(prefix), etag) }

// appendKey appends the three parts of k with their sign bits flipped, so that the bytes sort as the
// keys do.
func appendKey(dst []byte, k Key) []byte {
	for _, part := range [...]int64{k.ClusterTx, k.Rank, k.Ticks} {
		dst = binary.BigEndian.AppendUint64(dst, uint64(part)^1<<63)
	}
	return dst
}

// decodeKey decodes the first keyBytes of src.
func decodeKey(src []byte) Key {
	part := func(i int) int64 { return int64(binary.BigEndian.Uint64(src[8*i:]) ^ 1<<63) }
	return Key{ClusterTx: part(0), Rank: part(1), Ticks: part(2)}
}

// appendEntry appends a revision's entry in orderTree: the prefix, the key, two tie-breakers and the
// etag. Only concurrent versions have equal keys. The first tie-breaker puts the winner of their
// conflict last, and the second is arbitrary but the same on every replica.
func appendEntry(dst, prefix []byte, e entry, flags docrow.Flags, vector []byte) []byte {
	precedence := byte(1)
	if flags&docrow.DeleteRevision != 0 {
		precedence = 2
	} else if flags&docrow.Conflicted != 0 {
		precedence = 0
	}
	dst = append(appendKey(append(dst, prefix...), e.key), precedence)
	return appendEtag(binary.BigEndian.AppendUint32(dst, hashWrites(vector)), e.etag)
}

// decodeEntry decodes the key of an entry that starts with prefix.
func decodeEntry(src, prefix []byte) (entry, error) {
	if len(src) != len(prefix)+entryBytes {
		return entry{}, &docrow.CorruptError{Where: orderTree, Key: string(src), Reason: "invalid entry length"}
	}
	return entry{key: decodeKey(src[len(prefix):]), etag: int64(binary.BigEndian.Uint64(src[len(src)-8:]))}, nil
}

// hashWrites sums the checksums of a change vector's entries. It leaves out what differs between
// groups: the tags, and the entries that are no writes.
func hashWrites(vector []byte) (sum uint32) {
	for len(vector) > 0 {
		var text []byte
		text, vector, _ = bytes.Cut(vector, []byte(", "))
		tag, write, _ := bytes.Cut(text, []byte(":"))
		if string(tag) != changevector.ReceivedTag && string(tag) != changevector.HolderTag {
			sum += crc32.ChecksumIEEE(write)
		}
	}
	return sum
}

// appendScope appends the body of a removal record. An explicit removal has the revision's change
// vector, a zero byte, a time, and a second vector. A retention record has a zero byte, a key and a
// vector.
func appendScope(dst []byte, s *scope) []byte {
	dst = append(append(dst, s.vector...), 0)
	if s.isRetention() {
		dst = appendKey(dst, s.upTo)
	} else {
		dst = binary.BigEndian.AppendUint64(dst, uint64(s.beforeTicks))
	}
	return append(dst, s.known.String()...)
}

// decodeScope decodes the output of appendScope. The result points into src.
func decodeScope(src []byte) (s scope, err error) {
	var rest []byte
	s.vector, rest, _ = bytes.Cut(src, []byte{0})
	switch {
	case s.isRetention() && len(rest) >= keyBytes:
		s.upTo, rest = decodeKey(rest), rest[keyBytes:]
	case !s.isRetention() && len(rest) >= 8:
		s.beforeTicks, rest = int64(binary.BigEndian.Uint64(rest)), rest[8:]
	default:
		return s, &docrow.CorruptError{Where: removalsTable, Reason: "it does not identify the removed revision"}
	}
	s.known, err = changevector.Parse(string(rest))
	return s, err
}

// retentionPrefix returns the start of the keys of a document's retention records. It ends with a
// one in place of the zero, so that they can be read without the explicit removals.
func retentionPrefix(prefix []byte) []byte { return append(slices.Clip(lowerID(prefix)), 1) }

// removalKey returns the primary key of a removal record.
func removalKey(prefix []byte, s *scope) []byte {
	identity := s.vector
	if s.isRetention() {
		prefix, identity = retentionPrefix(prefix), appendScope(nil, s)
	}
	sum := sha256.Sum256(identity)
	return slices.Concat(prefix, sum[:16])
}

// lowerID returns a prefix without its zero byte.
func lowerID(prefix []byte) []byte { return prefix[:len(prefix)-1] }
