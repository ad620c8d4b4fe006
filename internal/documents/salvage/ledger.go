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
type ledger struct {
	rows   []entry
	max    int      // maximum number of rows in memory
	temp   tempFile // holds the rows that were spilled from memory
	stored int
}

// versionEntry describes one document, tombstone or conflicting version.
type entry struct {
	id   xxh3.Uint128 // hash of the lowercase ID
	etag int64
	what uint64 // the row's ordinal shifted left by flagBits, plus the bits below
}

const (
	tombstoneBit = 1 // a tombstone, or a conflicting version that is a deletion
	unusedBit    = 2 // the row was found in unused space
	versionBit   = 4 // a version of a document in conflict
	ownerBit     = 8 // a conflicting version that lists extensions
	whatBits     = 4

	entryBytes = 32
)

// add records a row.
func (l *ledger) add(f found) error {
	what := uint64(f.ordinal) << whatBits
	switch f.row.Kind() {
	case docrow.TombstoneKind:
		what |= tombstoneBit
	case docrow.ConflictKind:
		what |= versionBits(f.row)
	}
	if f.use == unused {
		what |= unusedBit
	}
	l.rows = append(l.rows, entry{id: idHash(f.row), etag: docrow.Etag(f.row), what: what})
	if len(l.rows) < l.max {
		return nil
	}
	return l.spill()
}

// conflictBits returns the flag bits for a conflicting version.
func versionBits(r *row.Row) uint64 {
	what := uint64(versionBit)
	if len(r.Field(docrow.FieldData)) == 0 {
		what |= tombstoneBit
	}
	if docrow.Is(r.Field(docrow.FieldFlags), docrow.HasExtensions) {
		what |= ownerBit
	}
	return what
}

// idHash returns the hash of the lowercase ID of a row's document.
func idHash(r *row.Row) xxh3.Uint128 {
	key := r.Field(docrow.FieldKey)
	if r.Kind() == docrow.ConflictKind {
		key = bytes.TrimSuffix(key, []byte{0})
	}
	return xxh3.Hash128(key)
}

// spill moves the rows in memory to the temporary file.
func (l *ledger) spill() error {
	block := make([]byte, 0, len(l.rows)*entryBytes)
	for _, e := range l.rows {
		block = binary.LittleEndian.AppendUint64(block, e.id.Hi)
		block = binary.LittleEndian.AppendUint64(block, e.id.Lo)
		block = binary.LittleEndian.AppendUint64(block, uint64(e.etag))
		block = binary.LittleEndian.AppendUint64(block, e.what)
	}
	l.stored += len(l.rows)
	l.rows = l.rows[:0]
	return l.temp.write(block, l.temp.reserve(len(block)))
}

// resolve decides the disposition of each row. rows is the total number of rows. For the rows of
// one ID, the rules are:
//
//   - Of the documents in use, the one with the highest etag is written. If a tombstone has a
//     higher etag, that document is possibly deleted instead.
//   - Of the documents in unused space, the one with the highest etag is possibly deleted, unless a
//     document in use is newer.
//   - Conflicting versions that are in use, and newer than all of the above, are all written: one
//     as the document, and the others as conflicts.
//   - All other rows are superseded.
//
// Apart from its conflicting versions, an ID is therefore written at most once to each file.
func (l *ledger) settle(rows int64) (verdicts, error) {
	v := newVerdicts(rows)
	if l.stored == 0 {
		decide(l.rows, v)
		return v, nil
	}
	if err := l.spill(); err != nil {
		return nil, err
	}
	parts := uint64(l.stored/l.max + 1) // partition the IDs, so that the rows of one partition fit into memory
	for part := range parts {
		if err := l.loadPart(part, parts); err != nil {
			return nil, err
		}
		decide(l.rows, v)
	}
	return v, nil
}

// loadPartition loads the spilled rows whose ID hashes fall into partition part of parts.
func (l *ledger) loadPart(part, parts uint64) error {
	l.rows = l.rows[:0]
	block := make([]byte, min(l.stored, 1<<15)*entryBytes)
	for at := 0; at < l.stored*entryBytes; at += len(block) {
		b := block[:min(len(block), l.stored*entryBytes-at)]
		if err := l.temp.read(b, int64(at)); err != nil {
			return err
		}
		for ; len(b) > 0; b = b[entryBytes:] {
			if id := binary.LittleEndian.Uint64(b[8:]); id%parts == part {
				l.rows = append(l.rows, entry{
					id:   xxh3.Uint128{Hi: binary.LittleEndian.Uint64(b), Lo: id},
					etag: int64(binary.LittleEndian.Uint64(b[16:])), what: binary.LittleEndian.Uint64(b[24:]),
				})
			}
		}
	}
	return nil
}

// decide sorts rows, and sets their dispositions in v.
func decide(rows []entry, v verdicts) {
	slices.SortFunc(rows, func(a, b entry) int {
		return cmp.Or(
			cmp.Compare(a.id.Hi, b.id.Hi), cmp.Compare(a.id.Lo, b.id.Lo), cmp.Compare(b.etag, a.etag),
			// a row in use precedes its stale copies
			cmp.Compare(a.what&unusedBit, b.what&unusedBit), cmp.Compare(a.what, b.what),
		)
	})
	for len(rows) > 0 {
		n := 1
		for n < len(rows) && rows[n].id == rows[0].id {
			n++
		}
		decideID(rows[:n], v)
		rows = rows[n:]
	}
}

// decideID sets the dispositions for the rows of one ID, which are sorted newest first.
func decideID(rows []entry, v verdicts) {
	deleted := false // a newer tombstone was seen
	written := false // a possibly deleted document was chosen, and one is enough
	for i, e := range rows {
		switch {
		case e.what&(versionBit|unusedBit) == versionBit && !deleted:
			decideConflict(rows[i:], v)
			return
		case e.what&versionBit != 0 && e.what&tombstoneBit != 0:
		case e.what&tombstoneBit != 0:
			deleted = true
		case e.what&unusedBit != 0 || deleted:
			if !written {
				v.set(e.ordinal(), possiblyDeleted)
				written = true
			}
			if e.what&unusedBit == 0 {
				return // this was the newest version in use
			}
		default:
			v.set(e.ordinal(), document)
			return
		}
	}
}

// decideConflict sets the dispositions for the versions of a document in conflict, which are sorted
// newest first. The version that is written as the document is chosen as in docstore.MainVersion.
func decideConflict(rows []entry, v verdicts) {
	var versions []entry
	main := -1
	for _, e := range rows {
		if e.what&(versionBit|unusedBit) != versionBit || len(versions) > 0 && versions[len(versions)-1].etag == e.etag {
			continue // an older row, or a stale copy
		}
		if e.what&tombstoneBit == 0 && (main < 0 || versions[main].what&ownerBit == 0) {
			main = len(versions)
		}
		versions = append(versions, e)
	}
	for i, e := range versions {
		if i == main {
			v.set(e.ordinal(), document)
		} else {
			v.set(e.ordinal(), inConflict)
		}
	}
}

func (e entry) ordinal() int64 { return int64(e.what >> whatBits) }

func (l *ledger) close() error { return l.temp.close() }

// disposition says whether and how a row is written.
type verdict uint8

const (
	superseded verdict = iota // not written; also used for tombstones
	document
	possiblyDeleted
	inConflict // a conflicting version other than the one that is written as the document
)

// dispositions holds the disposition of every row, indexed by ordinal, in two bits each.
type verdicts []uint8

func newVerdicts(rows int64) verdicts { return make(verdicts, (rows+3)/4) }

func (v verdicts) set(ordinal int64, to verdict) { v[ordinal/4] |= uint8(to) << (ordinal % 4 * 2) }

func (v verdicts) of(ordinal int64) verdict { return verdict(v[ordinal/4] >> (ordinal % 4 * 2) & 3) }
