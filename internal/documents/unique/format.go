package unique

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// The layout is described in docs/internals/format/unique.md.
const (
	indexesTree = "unique-indexes"
	entriesTree = "unique-entries"

	idBytes        = 8
	keyBytes       = 32
	keyPrefixBytes = 16

	offsetRemovedEtag = 8
	offsetDuplicates  = 16
	offsetFlag        = 24
	offsetDefinition  = 25

	// keyVersion ends the stored definition of an index whose entries are usable. It identifies the
	// way in which key.go computes keys.
	keyVersion = `,"KeyVersion":2}`
)

// The kinds of entries, and what follows the kind in their tree keys.
const (
	documentEntry  = 'd' // a document ID; the value holds the document's keys
	keyEntry       = 'k' // a key and a document ID
	duplicateEntry = 'm' // a key that several documents have
	oversizedEntry = 'o' // the ID of a document with more than KeysMax keys
)

// CopyParts returns the trees that storage.Copy needs to copy the indexes.
func CopyParts() []storage.Part {
	return []storage.Part{storage.TreePart(indexesTree), storage.TreePart(entriesTree)}
}

// header is the stored state of an index.
type header struct {
	writtenEtag int64 // the position among the collection's documents
	removedEtag int64 // the position among its tombstones and departures
	duplicates  int64 // the number of entries of kind duplicateEntry
	// isObsolete means that the entries must be deleted, because some of them may be gone already, or
	// because their keys are of another version.
	isObsolete bool
}

// buildHeader returns the header of an index that only a build can complete, and to which that build
// has written entryCount entries. Tombstones after removedEtag are kept for it.
func buildHeader(removedEtag, entryCount int64) header {
	return header{writtenEtag: -1 - entryCount, removedEtag: removedEtag, isObsolete: true}
}

func (h header) needsBuild() bool       { return h.isObsolete && h.writtenEtag < 0 }
func (h header) builtEntryCount() int64 { return -1 - h.writtenEtag }

// appendHeader appends h and a definition, which is a JSON object.
//
// Releases without key versions ignore KeyVersion, and omit it when they write a header. They read
// the flag as "being deleted". The flag is therefore always set: after a rollback, such a release
// rebuilds the index instead of comparing its keys with ours.
func appendHeader(dst []byte, h header, definition []byte) []byte {
	for _, n := range [...]int64{h.writtenEtag, h.removedEtag, h.duplicates} {
		dst = binary.BigEndian.AppendUint64(dst, uint64(n))
	}
	dst = append(append(dst, 1), definition...)
	if h.isObsolete {
		return dst
	}
	return append(dst[:len(dst)-len("}")], keyVersion...)
}

func decodeHeader(src []byte) (h header, definition []byte, err error) {
	if len(src) < offsetDefinition || src[offsetFlag] > 1 {
		return h, nil, corruptf("a header is invalid")
	}
	return header{
		writtenEtag: int64(binary.BigEndian.Uint64(src)),
		removedEtag: int64(binary.BigEndian.Uint64(src[offsetRemovedEtag:])),
		duplicates:  int64(binary.BigEndian.Uint64(src[offsetDuplicates:])),
		isObsolete:  !bytes.HasSuffix(src[offsetDefinition:], []byte(keyVersion)),
	}, src[offsetDefinition:], nil
}

func (x *Index) loadHeader(tx storage.Tx) (h header, exists bool, err error) {
	value, exists, err := get(tx, indexesTree, x.id[:])
	if err == nil && exists {
		h, _, err = decodeHeader(value)
	}
	return h, exists, err
}

func (x *Index) putHeader(tx *storage.WriteTx, h header) error {
	tree, err := tx.WriteTree(indexesTree)
	if err != nil {
		return err
	}
	return tree.Put(x.id[:], appendHeader(nil, h, x.encoded))
}

// List returns the stored indexes. Their definitions have no names.
func List(tx storage.Tx) (list []*Index, err error) {
	tree, ok := tx.Tree(indexesTree)
	if !ok {
		return nil, nil
	}
	c := tree.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		_, text, err := decodeHeader(c.Value())
		if err != nil {
			return nil, err
		}
		var d Definition
		err = json.Unmarshal(text, &d)
		x := NewIndex(d)
		if err != nil || !bytes.Equal(x.id[:], c.Key()) {
			return nil, corruptf("the definition of %x is invalid", c.Key())
		}
		list = append(list, x)
	}
	return list, c.Err()
}

// treeKey returns the tree key of an entry. Either of key and id may be nil.
func (x *Index) treeKey(kind byte, key, id []byte) []byte {
	return slices.Concat(x.id[:], []byte{kind}, key, id)
}

type entry struct{ treeKey, value []byte }

// key returns the key in an entry of kind keyEntry, and false for other kinds.
func (e entry) key() ([]byte, bool) {
	const start, end = idBytes + 1, idBytes + 1 + keyBytes
	if len(e.treeKey) < end || e.treeKey[idBytes] != keyEntry {
		return nil, false
	}
	return e.treeKey[start:end], true
}

// entries returns the entries of d, apart from those of kind duplicateEntry.
func (x *Index) entries(d *docstore.Document) (entries []entry) {
	id := docstore.FoldCase(d.ID)
	keys, isOversized := x.keys(d)
	if isOversized {
		entries = append(entries, entry{treeKey: x.treeKey(oversizedEntry, nil, id)})
	}
	if len(keys) > 0 {
		entries = append(entries, entry{treeKey: x.treeKey(documentEntry, nil, id), value: slices.Concat(keys...)})
	}
	for _, key := range keys {
		entries = append(entries, entry{treeKey: x.treeKey(keyEntry, key, id)})
	}
	return entries
}

func get(tx storage.Tx, treeName string, key []byte) (value []byte, exists bool, err error) {
	tree, ok := tx.Tree(treeName)
	if !ok {
		return nil, false, nil
	}
	return tree.Get(key)
}

// listSuffixes returns copies of the first tree keys that start with prefix, without the prefix.
func listSuffixes(tx storage.Tx, prefix []byte, limit int) (suffixes [][]byte, err error) {
	tree, ok := tx.Tree(entriesTree)
	if !ok {
		return nil, nil
	}
	c := tree.Cursor()
	for ok := c.Seek(prefix); ok && len(suffixes) < limit && bytes.HasPrefix(c.Key(), prefix); ok = c.Next() {
		suffixes = append(suffixes, bytes.Clone(c.Key()[len(prefix):]))
	}
	return suffixes, c.Err()
}
