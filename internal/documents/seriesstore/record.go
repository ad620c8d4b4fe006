package seriesstore

import (
	"encoding/binary"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// Record summarizes a series, so that callers need not read its segments.
type Record struct {
	Document   string // lowercase ID
	Name       string // in the casing that it was created with
	Collection string // lowercase collection of the document
	// number of distinct times with a live entry; 0 if the series was deleted and its rollups still
	// need updating
	Entries int
	// Start and End are the times of the first and the last live entry.
	Start, End timeseries.Instant

	changedSinceRollup span   // the range that has changed since the last rollup
	ruleFingerprint    uint32 // identifies the rule of the last rollup; see timeseries.Rule.Fingerprint
}

// span is a time range. Both ends are inclusive.
type span struct{ from, to timeseries.Instant }

// emptySpan returns the span that contains no time, which is the identity for union.
func emptySpan() span { return span{from: timeseries.InstantMax, to: timeseries.InstantMin} }

func (s span) empty() bool { return s.from > s.to }

// union returns the smallest span that contains both.
func (s span) union(o span) span { return span{from: min(s.from, o.from), to: max(s.to, o.to)} }

func (r *Record) append(dst []byte) []byte {
	dst = append(dst, recordVersion)
	dst = binary.BigEndian.AppendUint64(dst, uint64(r.Entries))
	for _, at := range [...]timeseries.Instant{r.Start, r.End, r.changedSinceRollup.from, r.changedSinceRollup.to} {
		dst = binary.BigEndian.AppendUint64(dst, uint64(at))
	}
	dst = binary.BigEndian.AppendUint32(dst, r.ruleFingerprint)
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(r.Collection)))
	return append(append(dst, r.Collection...), r.Name...)
}

// decodeRecord decodes the output of Record.append for the given series key.
func decodeRecord(seriesKey, value []byte) (Record, error) {
	document, name, ok := seriesrow.SplitSeriesKey(seriesKey)
	if !ok || len(value) < recordHeaderBytes || value[0] != recordVersion {
		return Record{}, &CorruptError{
			Where: recordsTree, SeriesKey: string(seriesKey), Reason: "unknown version, too short, or invalid series key",
		}
	}
	instant := func(off int) timeseries.Instant { return timeseries.Instant(binary.BigEndian.Uint64(value[off:])) }
	r := Record{
		Document: document, Entries: int(binary.BigEndian.Uint64(value[offEntries:])),
		Start: instant(offStart), End: instant(offEnd), changedSinceRollup: span{from: instant(offChangedFrom), to: instant(offChangedTo)},
		ruleFingerprint: binary.BigEndian.Uint32(value[offFingerprint:]),
	}
	rest := value[recordHeaderBytes:]
	n := int(binary.BigEndian.Uint16(value[offCollectionLen:]))
	if n > len(rest) {
		return Record{}, &CorruptError{Where: recordsTree, SeriesKey: string(seriesKey), Reason: "the collection name is truncated"}
	}
	r.Collection, r.Name = string(rest[:n]), string(rest[n:])
	if timeseries.FoldName(r.Name) != name {
		return Record{}, &CorruptError{Where: recordsTree, SeriesKey: string(seriesKey), Reason: "the name does not match the series key"}
	}
	return r, nil
}

// Record returns the record of a series, or false if the series does not exist. document is a
// lowercase ID.
func (s *Store) Record(tx storage.Tx, document []byte, name string) (Record, bool, error) {
	r, ok, err := s.loadRecord(tx, seriesrow.AppendSeriesKey(nil, document, name))
	return r, ok && r.Entries > 0, err
}

// loadRecord is like Record, but also returns the record of a series without entries.
func (s *Store) loadRecord(tx storage.Tx, seriesKey []byte) (Record, bool, error) {
	tree, ok := tx.Tree(recordsTree)
	if !ok {
		return Record{}, false, nil
	}
	value, ok, err := tree.Get(seriesKey)
	if err != nil || !ok {
		return Record{}, false, err
	}
	r, err := decodeRecord(seriesKey, value)
	return r, err == nil, err
}

// Records yields the records of a document's series, ordered by lowercase name. The sequence stops
// at the first error.
func (s *Store) Records(tx storage.Tx, document []byte) iter.Seq2[Record, error] {
	return s.scanRecords(tx, seriesrow.AppendDocumentPrefix(nil, document), false, func(r *Record) bool { return r.Document == string(document) })
}

// AllRecords yields the records of all documents in key order, including the records of series
// without entries. If last is not nil, it starts after last. The sequence stops at the first error.
func (s *Store) AllRecords(tx storage.Tx, last *Record) iter.Seq2[Record, error] {
	var from []byte
	if last != nil {
		from = append(seriesrow.AppendSeriesKey(nil, []byte(last.Document), last.Name), 0)
	}
	return s.scanRecords(tx, from, true, func(*Record) bool { return true })
}

// Documents yields the lowercase IDs of the documents that have series, in ascending order after the given
// ID. The sequence stops at the first error.
func (s *Store) Documents(tx storage.Tx, after string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		last := after
		for r, err := range s.scanRecords(tx, append([]byte(after), 1), false, func(*Record) bool { return true }) {
			if (err != nil || r.Document != last) && !yield(r.Document, err) {
				return
			}
			last = r.Document
		}
	}
}

// scanRecords yields the records whose series keys are at least startKey, as long as inRange
// accepts them. It skips series without entries unless includeEmpty is set.
func (s *Store) scanRecords(tx storage.Tx, startKey []byte, includeEmpty bool, inRange func(*Record) bool) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		tree, ok := tx.Tree(recordsTree)
		if !ok {
			return
		}
		c := tree.Cursor()
		for ok := c.Seek(startKey); ok; ok = c.Next() {
			r, err := decodeRecord(c.Key(), c.Value())
			if err == nil && !inRange(&r) {
				return
			}
			if err == nil && r.Entries == 0 && !includeEmpty {
				continue
			}
			if !yield(r, err) || err != nil {
				return
			}
		}
		if err := c.Err(); err != nil {
			yield(Record{}, err)
		}
	}
}
