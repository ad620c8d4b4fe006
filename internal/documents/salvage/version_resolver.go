package salvage

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// versionResolver collects all versions of all documents that the first pass finds, and decides
// which ones to write; see resolve.
//
// IDs are stored as 128-bit hashes. A collision is less likely than a valid checksum over damaged
// data.
type versionResolver struct {
	rows        []versionEntry
	inMemoryMax int      // maximum number of rows in memory
	temp        tempFile // holds the rows that were spilled from memory
	spilledRows int
}

// versionEntry describes one document, tombstone or conflicting version.
type versionEntry struct {
	id   xxh3.Uint128 // hash of the lowercase ID
	etag int64
	bits uint64 // the row's ordinal shifted left by flagBitCount, plus the flag bits such as tombstoneBit
}

const (
	tombstoneBit  = 1 // a tombstone, or a conflicting version that is a deletion
	unusedBit     = 2 // the row was found in unused space
	conflictBit   = 4 // a version of a document in conflict
	extensionsBit = 8 // a conflicting version that lists extensions
	flagBitCount  = 4

	// entryBytes is the size of a versionEntry in the temporary file: the two halves of id, etag
	// and bits, in 8 bytes each.
	entryBytes = 32
)

// add records a row.
func (r *versionResolver) add(f foundRow) error {
	bits := uint64(f.ordinal) << flagBitCount
	switch f.row.Kind() {
	case docrow.TombstoneKind:
		bits |= tombstoneBit
	case docrow.ConflictKind:
		bits |= conflictBits(f.row)
	}
	if f.usage == unused {
		bits |= unusedBit
	}
	r.rows = append(r.rows, versionEntry{id: idHash(f.row), etag: docrow.Etag(f.row), bits: bits})
	if len(r.rows) < r.inMemoryMax {
		return nil
	}
	return r.spill()
}

// conflictBits returns the flag bits for a conflicting version.
func conflictBits(r *row.Row) uint64 {
	bits := uint64(conflictBit)
	if len(r.Field(docrow.FieldData)) == 0 {
		bits |= tombstoneBit
	}
	if docrow.HasAnyFlag(r.Field(docrow.FieldFlags), docrow.HasExtensions) {
		bits |= extensionsBit
	}
	return bits
}

// idHash returns the hash of the lowercase ID of a row's document. In the key of a conflicting
// version, that ID is followed by a zero byte.
func idHash(r *row.Row) xxh3.Uint128 {
	key := r.Field(docrow.FieldKey)
	if r.Kind() == docrow.ConflictKind {
		key = bytes.TrimSuffix(key, []byte{0})
	}
	return xxh3.Hash128(key)
}

// spill moves the rows in memory to the temporary file.
func (r *versionResolver) spill() error {
	block := make([]byte, 0, len(r.rows)*entryBytes)
	for _, e := range r.rows {
		block = binary.LittleEndian.AppendUint64(block, e.id.Hi)
		block = binary.LittleEndian.AppendUint64(block, e.id.Lo)
		block = binary.LittleEndian.AppendUint64(block, uint64(e.etag))
		block = binary.LittleEndian.AppendUint64(block, e.bits)
	}
	r.spilledRows += len(r.rows)
	r.rows = r.rows[:0]
	return r.temp.write(block, r.temp.reserve(len(block)))
}

// resolve decides the disposition of each row. For the rows of one ID, the rules are:
//
//   - Of the documents in use, the one with the highest etag is written. If a tombstone has a
//     higher etag, that document is possibly deleted instead.
//   - Of the documents in unused space, the one with the highest etag is possibly deleted, unless a
//     document in use is newer.
//   - If a conflicting version in use is newer than all documents in use and all tombstones, the
//     document is in conflict. All conflicting versions in use are then written instead of a
//     document in use: one as the document, and the others as conflicts.
//   - A conflicting version that is in unused space or older than a tombstone is treated like a
//     document, unless it is a deletion.
//   - If several rows are possibly deleted by these rules, only the newest is written.
//   - All other rows are superseded.
//
// Apart from its conflicting versions, an ID is therefore written at most once to each file.
func (r *versionResolver) resolve(rowCount int64) (dispositions, error) {
	result := newDispositions(rowCount)
	if r.spilledRows == 0 {
		assignDispositions(r.rows, result)
		return result, nil
	}
	if err := r.spill(); err != nil {
		return nil, err
	}
	// partition the IDs, so that the rows of one partition fit into memory
	parts := uint64(r.spilledRows/r.inMemoryMax + 1)
	for part := range parts {
		if err := r.loadPartition(part, parts); err != nil {
			return nil, err
		}
		assignDispositions(r.rows, result)
	}
	return result, nil
}

// loadPartition loads the spilled rows whose ID hashes fall into the given partition.
func (r *versionResolver) loadPartition(part, parts uint64) error {
	r.rows = r.rows[:0]
	block := make([]byte, min(r.spilledRows, 1<<15)*entryBytes)
	for at := 0; at < r.spilledRows*entryBytes; at += len(block) {
		b := block[:min(len(block), r.spilledRows*entryBytes-at)]
		if err := r.temp.read(b, int64(at)); err != nil {
			return err
		}
		for ; len(b) > 0; b = b[entryBytes:] {
			if id := binary.LittleEndian.Uint64(b[8:]); id%parts == part {
				r.rows = append(r.rows, versionEntry{
					id:   xxh3.Uint128{Hi: binary.LittleEndian.Uint64(b), Lo: id},
					etag: int64(binary.LittleEndian.Uint64(b[16:])), bits: binary.LittleEndian.Uint64(b[24:]),
				})
			}
		}
	}
	return nil
}

// assignDispositions sorts rows, and sets their dispositions in result.
func assignDispositions(rows []versionEntry, result dispositions) {
	slices.SortFunc(rows, func(a, b versionEntry) int {
		return cmp.Or(
			cmp.Compare(a.id.Hi, b.id.Hi), cmp.Compare(a.id.Lo, b.id.Lo), cmp.Compare(b.etag, a.etag),
			// a row in use precedes its stale copies
			cmp.Compare(a.bits&unusedBit, b.bits&unusedBit), cmp.Compare(a.bits, b.bits),
		)
	})
	for len(rows) > 0 {
		n := 1
		for n < len(rows) && rows[n].id == rows[0].id {
			n++
		}
		assignDocumentDispositions(rows[:n], result)
		rows = rows[n:]
	}
}

// assignDocumentDispositions sets the dispositions for the rows of one ID, which are sorted newest
// first.
func assignDocumentDispositions(rows []versionEntry, result dispositions) {
	sawTombstone := false         // a newer tombstone was seen
	chosePossiblyDeleted := false // a possibly deleted version was chosen; each ID has at most one
	for i, e := range rows {
		switch {
		case e.bits&(conflictBit|unusedBit) == conflictBit && !sawTombstone:
			assignConflictDispositions(rows[i:], result)
			return
		case e.bits&conflictBit != 0 && e.bits&tombstoneBit != 0:
		case e.bits&tombstoneBit != 0:
			sawTombstone = true
		case e.bits&unusedBit != 0 || sawTombstone:
			if !chosePossiblyDeleted {
				result.set(e.ordinal(), possiblyDeleted)
				chosePossiblyDeleted = true
			}
			if e.bits&unusedBit == 0 {
				return // this was the newest version in use
			}
		default:
			result.set(e.ordinal(), liveDocument)
			return
		}
	}
}

// assignConflictDispositions sets the dispositions for the versions of a document in conflict,
// which are sorted newest first. As in docstore.MainVersion, the version that is written as the
// document is the one that lists extensions, or else the oldest one that is not a deletion.
func assignConflictDispositions(rows []versionEntry, result dispositions) {
	var versions []versionEntry
	main := -1
	for _, e := range rows {
		if e.bits&(conflictBit|unusedBit) != conflictBit || len(versions) > 0 && versions[len(versions)-1].etag == e.etag {
			continue // not a conflicting version in use, or a second copy of the previous one
		}
		if e.bits&tombstoneBit == 0 && (main < 0 || versions[main].bits&extensionsBit == 0) {
			main = len(versions)
		}
		versions = append(versions, e)
	}
	for i, e := range versions {
		if i == main {
			result.set(e.ordinal(), liveDocument)
		} else {
			result.set(e.ordinal(), inConflict)
		}
	}
}

func (e versionEntry) ordinal() int64 { return int64(e.bits >> flagBitCount) }

func (r *versionResolver) close() error { return r.temp.close() }

// disposition describes whether and how a row is written.
type disposition uint8

const (
	superseded disposition = iota // not written; also used for tombstones
	liveDocument
	possiblyDeleted
	inConflict // a conflicting version other than the one that is written as the document
)

// dispositions holds the disposition of every row, indexed by ordinal, in two bits each.
type dispositions []uint8

func newDispositions(rowCount int64) dispositions { return make(dispositions, (rowCount+3)/4) }

// set sets the disposition of a row, which must still be superseded, the zero value.
func (d dispositions) set(ordinal int64, to disposition) {
	d[ordinal/4] |= uint8(to) << (ordinal % 4 * 2)
}

func (d dispositions) get(ordinal int64) disposition {
	return disposition(d[ordinal/4] >> (ordinal % 4 * 2) & 3)
}
