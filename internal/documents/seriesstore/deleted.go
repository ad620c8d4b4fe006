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

// rangeTombstone is a deleted range. It deletes the entries in its span whose round is at most its
// own.
type grave struct {
	span
	round  uint32
	etag   []byte // encoded as in the row
	vector []byte
}

// covers reports whether g deletes everything that o deletes.
func (g *grave) has(o *grave) bool { return g.from <= o.from && g.to >= o.to && g.round >= o.round }

// addTombstone stores a range that was deleted on this replica, replacing the recent tombstones
// that it covers. It does not affect the entries written from now on, which have a later round.
func (s *Store) keepDeleted(tx *storage.WriteTx, place []byte, gone span, round uint32, stamp Stamp) error {
	etag, vector, err := stamp(tx)
	if err != nil {
		return err
	}
	g := grave{span: gone, round: round, etag: numberField(etag), vector: bytes.Clone(vector)}
	graves, err := s.gravesOf(tx, place, rangesJoinedMax)
	if err != nil {
		return err
	}
	return s.putGrave(tx, place, &g, graves)
}

// putTombstone stores g, replacing the given tombstones that it covers, and starts the series' next
// round.
func (s *Store) putGrave(tx *storage.WriteTx, place []byte, g *grave, graves []grave) (err error) {
	for i := range graves {
		if !g.has(&graves[i]) {
			continue
		}
		if g.vector, err = changevector.AppendMerged(nil, g.vector, graves[i].vector); err != nil {
			return err
		}
		if _, err := s.deleted.Delete(tx, append(bytes.Clone(place), graves[i].etag...)); err != nil {
			return err
		}
	}
	err = s.deleted.Put(tx, [][]byte{
		place, g.etag, g.vector, timeseries.AppendKey(nil, timeseries.Key{At: g.from}), seriesrow.AppendLast(nil, g.to, g.round),
	})
	if err != nil {
		return err
	}
	return changeNote(tx, place, func(n *note) { n.round = max(n.round, g.round+1) })
}

// tombstonesOf returns up to limit tombstones of a series, newest first. A limit of 0 means all.
func (s *Store) gravesOf(tx storage.Tx, place []byte, most int) (list []grave, err error) {
	if s.deleted.Count(tx) == 0 {
		return nil, nil
	}
	for row, err := range s.deleted.Descend(tx, "", append(bytes.Clone(place), 0xff)) {
		if err != nil || !bytes.Equal(row.Field(seriesrow.FieldPlace), place) || most > 0 && len(list) == most {
			return list, err
		}
		g := grave{
			round: seriesrow.DecodeRound(row.Field(seriesrow.FieldTo)),
			etag:  bytes.Clone(row.Field(seriesrow.FieldDeletedEtag)), vector: bytes.Clone(row.Field(seriesrow.FieldDeletedVector)),
		}
		if g.span, err = decodeDeleted(&row); err != nil {
			return nil, err
		}
		list = append(list, g)
	}
	return list, nil
}

func decodeDeleted(row *table.Row) (span, error) {
	from, to, err := seriesrow.DecodeRange(row.Field(seriesrow.FieldFrom), row.Field(seriesrow.FieldTo))
	return span{from: from, to: to}, err
}

// tombstoneKey is the primary key of a deleted range.
type trace struct{ place, etag []byte }

// purgeable returns up to limit of the oldest deleted ranges whose etag is at most upTo and whose
// change vector canPurge accepts.
func (s *Store) forgettable(tx storage.Tx, upto int64, most int, may func(vector []byte) (bool, error)) (list []trace, err error) {
	for row, err := range s.deleted.Ascend(tx, etagIndex, numberField(0)) {
		if err != nil {
			return nil, err
		}
		etag := row.Field(seriesrow.FieldDeletedEtag)
		if int64(binary.BigEndian.Uint64(etag)) > upto || len(list) == most {
			break
		}
		ok, err := may(row.Field(seriesrow.FieldDeletedVector))
		if err != nil {
			return nil, err
		}
		if ok {
			list = append(list, trace{bytes.Clone(row.Field(seriesrow.FieldPlace)), bytes.Clone(etag)})
		}
	}
	return list, nil
}

// HasPurgeable reports whether PurgeRanges would remove anything.
func (s *Store) HasForgettable(tx storage.Tx, upto int64, may func(vector []byte) (bool, error)) (bool, error) {
	list, err := s.forgettable(tx, upto, 1, may)
	return len(list) > 0, err
}

// PurgeRanges removes up to limit deleted ranges whose etag is at most upTo and whose change vector
// canPurge accepts. It returns the number removed.
func (s *Store) ForgetRanges(tx *storage.WriteTx, upto int64, most int, may func(vector []byte) (bool, error)) (int, error) {
	list, err := s.forgettable(tx, upto, most, may)
	if err != nil {
		return 0, err
	}
	for _, t := range list {
		if _, err := s.deleted.Delete(tx, append(bytes.Clone(t.place), t.etag...)); err != nil {
			return 0, err
		}
		graves, err := s.gravesOf(tx, t.place, 1)
		if err == nil && len(graves) == 0 {
			err = forgetRound(tx, t.place)
		}
		if err != nil {
			return 0, err
		}
	}
	return len(list), nil
}
