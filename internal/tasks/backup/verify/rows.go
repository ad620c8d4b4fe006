package verify

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/zeebo/xxh3"
)

var kindNames = map[bundle.Kind]string{
	bundle.Documents: "document", bundle.Tombstones: "tombstone", bundle.Revisions: "revision", bundle.Conflicts: "conflicting version",
	bundle.Attachments: "attachment", bundle.Counters: "counter group", bundle.TimeSeries: "time series segment",
	bundle.DeletedRanges: "deleted time series range", bundle.RemovedRevisions: "revision tombstone", bundle.Receipts: "receipt",
}

// visitChanges calls visit for the changes with etags in (after, upTo], as many as fit in one short
// transaction. It returns the etag that it reached, after which the next call continues. It never
// stops between rows that share an etag, since that call would skip the rest of them.
func visitChanges(
	db *database.DB, after, upTo int64, kinds bundle.Kinds, visit func(*storage.ReadTx, *bundle.Change) error,
) (reached int64, err error) {
	reached = upTo
	err = db.View(func(tx *storage.ReadTx) error {
		rows, size, last := 0, 0, after
		for c, err := range db.Store().Feed(tx, after, kinds) {
			if err != nil || c.Etag > upTo {
				return err
			}
			if rows > 0 && c.Etag > last && (rows >= visitRowsMax || size >= visitBytesMax || tx.PinnedBytes() >= visitBytesMax) {
				reached = last
				return nil
			}
			if err := visit(tx, &c); err != nil {
				return err
			}
			rows, size, last = rows+1, size+c.Row.FieldBytes(), c.Etag
		}
		return nil
	})
	return reached, err
}

// rowID identifies a row within a database.
type rowID struct {
	etag int64
	kind bundle.Kind
}

// rowDigest summarizes a row, so that it can be compared after its transaction has ended.
type rowDigest struct {
	rowID
	sum      xxh3.Uint128
	id       string          // lower-case document ID; set only for documents of the copy
	counters *countrow.Group // the counters of a counter group, which sum omits; nil for other rows
}

// digestRow returns the digest of a row. The hash omits the three parts that the database changes
// without a new etag:
//   - a document's flag docrow.HasSchedule, which is in the first byte of the big-endian flags;
//   - the flags field of a conflicting version, because it includes the list of attachments;
//   - the counters of a group and the lowest name that it covers (countrow.FieldFirst), because
//     some counters move out of a group when it is split. matches compares the counters separately.
func digestRow(h *xxh3.Hasher, c *bundle.Change) rowDigest {
	d := rowDigest{rowID: rowID{c.Etag, c.Kind}}
	h.Reset()
	for i := range c.Row.Fields() {
		field := c.Row.Field(i)
		switch {
		case c.Kind == bundle.Documents && i == docrow.FieldFlags && len(field) > 0:
			_, _ = h.Write([]byte{field[0] &^ byte(docrow.HasSchedule>>24)})
			field = field[1:]
		case c.Kind == bundle.Conflicts && i == docrow.FieldFlags, c.Kind == bundle.Counters && i == countrow.FieldFirst:
			continue
		case c.Kind == bundle.Counters && i == countrow.FieldCounters:
			if group := new(countrow.Group); group.Decode(bytes.Clone(field), "") {
				d.counters = group
				continue
			}
		}
		var length [4]byte
		binary.LittleEndian.PutUint32(length[:], uint32(len(field)))
		_, _ = h.Write(length[:]) // writing to a hash cannot fail
		_, _ = h.Write(field)
	}
	d.sum = h.Sum128()
	return d
}

// matches reports whether d, a row of the running database, matches the row of the copy. A counter
// group can be split without getting a new etag, so the live group may have only a contiguous part
// of the copy's counters. Its list of replica IDs may also continue beyond the end of the copy's
// list.
func (d rowDigest) matches(copied rowDigest) bool {
	live, old := d.counters, copied.counters
	if live == nil || old == nil {
		return d.sum == copied.sum && live == old
	}
	return d.sum == copied.sum && bytes.Contains(old.Entries, live.Entries) && len(old.Replicas) <= len(live.Replicas) &&
		slices.Equal(old.Replicas, live.Replicas[:len(old.Replicas)])
}

// compareRows compares the database with a restored snapshot that ends at backupEtag. For a sample,
// it divides the etags into windows, and compares every sampleFraction-th window, starting at the
// one that Round selects. The windows are sized so that a sample has about 16 of them, or more in a
// large database.
func (d *drill) compareRows(ctx context.Context, backupEtag int64) error {
	if !d.Sampled {
		return d.compareWindow(ctx, 0, backupEtag, backupEtag)
	}
	window := min(max(backupEtag/(16*sampleFraction), 1), windowEtagsMax)
	for after := int64(uint(d.Round)%sampleFraction) * window; after < backupEtag; after += sampleFraction * window {
		if err := d.compareWindow(ctx, after, min(after+window, backupEtag), backupEtag); err != nil {
			return err
		}
	}
	return nil
}

// compareWindow compares the rows with etags in (after, upTo]. It reads the copy first, and never
// during a transaction on the running database, because the copy is throttled and may be remote.
func (d *drill) compareWindow(ctx context.Context, after, upTo, backupEtag int64) error {
	h, copied := xxh3.New(), map[rowID]rowDigest{}
	for after < upTo {
		clear(copied)
		var lists [][]byte
		reached, err := visitChanges(d.restoredDB, after, upTo, bundle.AllKinds, func(_ *storage.ReadTx, c *bundle.Change) error {
			row := digestRow(h, c)
			if c.Kind == bundle.Documents {
				row.id = string(c.Row.Field(docrow.FieldKey))
			}
			copied[row.rowID], lists = row, appendAttachmentList(lists, c)
			return nil
		})
		for err == nil && after < reached {
			after, err = visitChanges(d.DB, after, reached, bundle.AllKinds,
				func(_ *storage.ReadTx, c *bundle.Change) error { return d.matchRow(copied, digestRow(h, c)) })
		}
		if err == nil {
			err = d.checkUnmatched(copied, backupEtag)
		}
		if err == nil {
			err = d.verifyAttachments(ctx, lists)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// matchRow compares a row of the running database with its counterpart in a map of the copy's rows.
// If they match, it counts the row and removes it from the map. Otherwise it returns a
// *MismatchError.
func (d *drill) matchRow(copied map[rowID]rowDigest, row rowDigest) error {
	copiedRow, ok := copied[row.rowID]
	if !ok {
		return mismatchf("it lacks the %s with etag %d", kindNames[row.kind], row.etag)
	}
	if !row.matches(copiedRow) {
		return mismatchf("its %s with etag %d differs from the database's", kindNames[row.kind], row.etag)
	}
	delete(copied, row.rowID)
	d.countEqual(row.kind)
	return nil
}

func (d *drill) countEqual(kind bundle.Kind) {
	if kind == bundle.Documents {
		d.Compared.Documents++
	} else {
		d.Compared.Other++
	}
}

// checkUnmatched checks the rows found only in the copy. For a document, the running database must
// have written or deleted it after the backup. Other rows can disappear without a tombstone, as
// purged revisions do, but only if the database has committed since the backup.
func (d *drill) checkUnmatched(unmatched map[rowID]rowDigest, backupEtag int64) error {
	d.ChangedSince += int64(len(unmatched))
	commit := d.restoredDB.Env().LastCommit()
	for _, row := range unmatched {
		if live := d.DB.Env().LastCommit(); live.Tx == commit.Tx && live.Hash == commit.Hash {
			return mismatchf("it has a %s with etag %d that the database does not have", kindNames[row.kind], row.etag)
		}
		if row.kind != bundle.Documents {
			continue
		}
		err := d.DB.View(func(tx *storage.ReadTx) error {
			written, err := isWrittenAfter(d.DB.Store(), tx, row.id, backupEtag)
			if err == nil && !written {
				return mismatchf("it has a document with etag %d that the database did not have", row.etag)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// isWrittenAfter reports whether a document was, or may have been, written or deleted after etag.
// It assumes so if the document is in conflict, or if it has left no trace and tombstones after
// etag have been purged.
func isWrittenAfter(s *bundle.Store, tx storage.Tx, id string, etag int64) (bool, error) {
	for _, err := range s.Versions(tx, id) {
		return true, err
	}
	if doc, ok, err := s.Get(tx, id); ok || err != nil {
		return doc.Etag > etag, err
	}
	if tombstone, ok, err := s.Tombstone(tx, id); ok || err != nil {
		return tombstone.Etag > etag, err
	}
	purgedUpTo, err := s.Documents().PurgedEtag(tx)
	return purgedUpTo > etag, err
}
