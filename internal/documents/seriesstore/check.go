package seriesstore

import (
	"bytes"
	"errors"
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Check reads all segments, records and deleted ranges, and yields every inconsistency that it
// finds. It continues after each one.
func (s *Store) Check(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		c := checker{store: s, tx: tx, yield: yield}
		for _, t := range [...]*table.Table{s.segments, s.deletedRanges} {
			for err := range t.Check(tx) {
				c.report(err)
			}
		}
		c.checkSegments()
		c.checkRecords()
		c.checkDeletedRanges()
		c.checkLastExpired()
	}
}

// checker holds the state of one call to Check.
type checker struct {
	store   *Store
	tx      storage.Tx
	yield   func(error) bool
	stopped bool
}

func (c *checker) report(err error) {
	if err != nil && !c.stopped {
		c.stopped = !c.yield(err)
	}
}

// checkSegments checks that each segment is valid, follows the previous one without overlap, and
// belongs to a series with a record.
func (c *checker) checkSegments() {
	var seriesKey []byte
	var prevEnd timeseries.Instant
	for row, err := range c.store.segments.Ascend(c.tx, "", nil) {
		if err != nil || c.stopped {
			return // the table's own check has reported it
		}
		sameSeries := bytes.Equal(seriesKey, row.Field(seriesrow.FieldSeriesKey))
		if !sameSeries {
			seriesKey = bytes.Clone(row.Field(seriesrow.FieldSeriesKey))
			if _, ok, err := c.store.loadRecord(c.tx, seriesKey); err == nil && !ok {
				c.report(&CorruptError{
					Where: segmentsTable, SeriesKey: string(seriesKey), Reason: "a segment of a series that has no record",
				})
			}
		}
		key, err := timeseries.DecodeKey(row.Field(seriesrow.FieldKey))
		segment, err2 := timeseries.Open(row.Field(seriesrow.FieldData))
		if err = errors.Join(err, err2); err == nil {
			err = segment.Check()
		}
		switch {
		case err != nil:
			c.report(fmt.Errorf("series %q: %w", seriesKey, err))
			continue
		case key.At != segment.Start():
			c.report(&CorruptError{Where: segmentsTable, SeriesKey: string(seriesKey), Reason: "a segment's start does not match its key"})
		case sameSeries && key.At < prevEnd:
			c.report(&CorruptError{
				Where: segmentsTable, SeriesKey: string(seriesKey), Reason: "segments overlap at " + key.At.String(),
			})
		}
		prevEnd = segment.End()
	}
}

// checkRecords compares each record with the entries of its series.
func (c *checker) checkRecords() {
	for r, err := range c.store.AllRecords(c.tx, nil) {
		if c.report(err); err != nil || c.stopped {
			return
		}
		st, err := c.store.View(c.tx, []byte(r.Document), r.Name).Stats()
		if r.Entries == 0 {
			st.Start, st.End = r.Start, r.End // meaningless for an empty series
		}
		if err == nil && (st != timeseries.Stats{Entries: r.Entries, Start: r.Start, End: r.End}) {
			seriesKey := string(seriesrow.AppendSeriesKey(nil, []byte(r.Document), r.Name))
			err = &CorruptError{Where: recordsTree, SeriesKey: seriesKey, Reason: fmt.Sprintf(
				"the record has %d entries from %s to %s, but found %d from %s to %s", r.Entries, r.Start, r.End, st.Entries, st.Start, st.End)}
		}
		c.report(err)
	}
}

func (c *checker) checkDeletedRanges() {
	for row, err := range c.store.deletedRanges.Ascend(c.tx, "", nil) {
		if err != nil || c.stopped {
			return
		}
		if r, err := decodeDeletedSpan(&row); err != nil || r.empty() {
			c.report(&CorruptError{
				Where: deletedTable, SeriesKey: string(row.Field(seriesrow.FieldSeriesKey)), Reason: fmt.Sprintf("invalid range: %v", err),
			})
		}
	}
}

func (c *checker) checkLastExpired() {
	tree, ok := c.tx.Tree(expiredTree)
	if !ok {
		return
	}
	cursor := tree.Cursor()
	for ok := cursor.Seek(nil); ok && !c.stopped; ok = cursor.Next() {
		_, err := loadLastExpired(c.tx, cursor.Key())
		c.report(err)
	}
	c.report(cursor.Err())
}
