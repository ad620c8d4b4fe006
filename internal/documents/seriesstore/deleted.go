package seriesstore

import (
	"bytes"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// rangeTombstone is a deleted range, called a tombstone in this package. It deletes each entry in
// its span whose round is not higher than the tombstone's round.
type rangeTombstone struct {
	span
	round  uint32
	etag   []byte // encoded as in the row
	vector []byte
	// isExpired is set if retention removed the range; see retention.go.
	isExpired bool
}

// deletes reports whether t applies to the entry e.
func (t *rangeTombstone) deletes(e timeseries.Entry) bool {
	return e.At >= t.from && e.At <= t.to && e.Round <= t.round
}

// covers reports whether t deletes everything that o deletes, with the same effect on rollups.
func (t *rangeTombstone) covers(o *rangeTombstone) bool {
	return t.from <= o.from && t.to >= o.to && t.round >= o.round && t.isExpired == o.isExpired
}

// addTombstone stores a range that was deleted on this replica. The new range replaces any
// tombstones that it covers among the series' newest rangesMergedMax. The range does not affect
// entries that are written afterwards, because they have a later round.
func (s *Store) addTombstone(tx *storage.WriteTx, seriesKey []byte, tombstone rangeTombstone, stamp StampFunc) error {
	etag, vector, err := stamp(tx)
	if err != nil {
		return err
	}
	tombstone.etag = encodeEtag(etag)
	tombstone.vector = bytes.Clone(vector)
	tombstones, err := s.listTombstones(tx, seriesKey, rangesMergedMax)
	if err != nil {
		return err
	}
	return s.putTombstone(tx, seriesKey, &tombstone, tombstones)
}

// putTombstone stores tombstone, and starts the series' next round. It removes each of the existing
// tombstones that the new one covers, and merges their change vectors into it.
func (s *Store) putTombstone(tx *storage.WriteTx, seriesKey []byte, tombstone *rangeTombstone, existing []rangeTombstone) (err error) {
	for i := range existing {
		if !tombstone.covers(&existing[i]) {
			continue
		}
		if tombstone.vector, err = changevector.AppendMerged(nil, tombstone.vector, existing[i].vector); err != nil {
			return err
		}
		if _, err := s.deletedRanges.Delete(tx, append(bytes.Clone(seriesKey), existing[i].etag...)); err != nil {
			return err
		}
	}
	appendEnd := seriesrow.AppendRangeEnd
	if tombstone.isExpired {
		appendEnd = seriesrow.AppendExpiredRangeEnd
	}
	err = s.deletedRanges.Put(tx, [][]byte{
		seriesKey, tombstone.etag, tombstone.vector, timeseries.AppendKey(nil, timeseries.Key{At: tombstone.from}),
		appendEnd(nil, tombstone.to, tombstone.round),
	})
	if err != nil {
		return err
	}
	return updateNote(tx, seriesKey, func(n *note) { n.round = max(n.round, tombstone.round+1) })
}

// listTombstones returns up to limit tombstones of a series, newest first. A limit of 0 means all.
// The key of a tombstone is the series key and a big-endian etag, so the scan starts at the series
// key followed by 0xff, which sorts after every etag.
func (s *Store) listTombstones(tx storage.Tx, seriesKey []byte, limit int) (list []rangeTombstone, err error) {
	if s.deletedRanges.Count(tx) == 0 {
		return nil, nil
	}
	for row, err := range s.deletedRanges.Descend(tx, "", append(bytes.Clone(seriesKey), 0xff)) {
		if err != nil || !bytes.Equal(row.Field(seriesrow.FieldSeriesKey), seriesKey) || limit > 0 && len(list) == limit {
			return list, err
		}
		tombstone, err := decodeTombstone(&row)
		if err != nil {
			return nil, err
		}
		list = append(list, tombstone)
	}
	return list, nil
}

// decodeTombstone decodes the row of a deleted range. The result does not point into the row.
func decodeTombstone(row *table.Row) (rangeTombstone, error) {
	deleted, err := decodeDeletedSpan(row)
	return rangeTombstone{
		span:      deleted,
		round:     seriesrow.DecodeRound(row.Field(seriesrow.FieldTo)),
		etag:      bytes.Clone(row.Field(seriesrow.FieldDeletedEtag)),
		vector:    bytes.Clone(row.Field(seriesrow.FieldDeletedVector)),
		isExpired: seriesrow.IsExpired(row.Field(seriesrow.FieldTo)),
	}, err
}

func decodeDeletedSpan(row *table.Row) (span, error) {
	from, to, err := seriesrow.DecodeRange(row.Field(seriesrow.FieldFrom), row.Field(seriesrow.FieldTo))
	return span{from: from, to: to}, err
}

// tombstoneKey is the primary key of a deleted range.
type tombstoneKey struct{ seriesKey, etag []byte }

// listPurgeableRanges returns up to limit of the oldest deleted ranges whose etag is at most upTo
// and whose change vector canPurge accepts.
func (s *Store) listPurgeableRanges(
	tx storage.Tx, upTo int64, limit int, canPurge func(vector []byte) (bool, error),
) (list []tombstoneKey, err error) {
	for row, err := range s.deletedRanges.Ascend(tx, etagIndex, encodeEtag(0)) {
		if err != nil {
			return nil, err
		}
		etag := row.Field(seriesrow.FieldDeletedEtag)
		if int64(binary.BigEndian.Uint64(etag)) > upTo || len(list) == limit {
			break
		}
		ok, err := canPurge(row.Field(seriesrow.FieldDeletedVector))
		if err != nil {
			return nil, err
		}
		if ok {
			list = append(list, tombstoneKey{bytes.Clone(row.Field(seriesrow.FieldSeriesKey)), bytes.Clone(etag)})
		}
	}
	return list, nil
}

// HasPurgeableRanges reports whether PurgeRanges would remove anything.
func (s *Store) HasPurgeableRanges(tx storage.Tx, upTo int64, canPurge func(vector []byte) (bool, error)) (bool, error) {
	list, err := s.listPurgeableRanges(tx, upTo, 1, canPurge)
	return len(list) > 0, err
}

// PurgeRanges removes up to limit deleted ranges whose etag is at most upTo and whose change vector
// canPurge accepts. It returns the number removed. If a series has no deleted ranges left,
// PurgeRanges also removes the round from the note of that series; see purgeRound.
func (s *Store) PurgeRanges(tx *storage.WriteTx, upTo int64, limit int, canPurge func(vector []byte) (bool, error)) (int, error) {
	list, err := s.listPurgeableRanges(tx, upTo, limit, canPurge)
	if err != nil {
		return 0, err
	}
	for _, t := range list {
		if _, err := s.deletedRanges.Delete(tx, append(bytes.Clone(t.seriesKey), t.etag...)); err != nil {
			return 0, err
		}
		tombstones, err := s.listTombstones(tx, t.seriesKey, 1)
		if err == nil && len(tombstones) == 0 {
			err = purgeRound(tx, t.seriesKey)
		}
		if err == nil {
			err = s.dropUnusedLastExpired(tx, t.seriesKey)
		}
		if err != nil {
			return 0, err
		}
	}
	return len(list), nil
}
