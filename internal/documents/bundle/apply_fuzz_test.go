package bundle_test

import (
	"encoding/binary"
	"errors"
	"iter"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// wantRejectedOrConsistent calls apply, which applies an arbitrary row from another replica. The
// row must either be rejected as corrupt or leave the store consistent. The transaction is rolled
// back.
func wantRejectedOrConsistent(t *testing.T, r *replica, apply func(tx *storage.WriteTx) (bool, error)) {
	t.Helper()
	errRollback := errors.New("roll back the test's transaction")
	err := r.env.Update(func(tx *storage.WriteTx) error {
		if _, err := apply(tx); err != nil {
			return err
		}
		for err := range r.store.Check(tx) {
			t.Error(err)
		}
		return errRollback
	})
	if !errors.Is(err, errRollback) && fault.Of(err) != fault.Corrupt {
		t.Fatalf("got %v, want an error of kind corrupt", err)
	}
}

// rows yields the rows of the given kinds. Each row is valid until the next one is yielded.
func (r *replica) rows(t testing.TB, kinds ...bundle.Kind) iter.Seq[row.Row] {
	t.Helper()
	return func(yield func(row.Row) bool) {
		r.view(t, func(tx *storage.ReadTx) {
			for c, err := range r.store.Feed(tx, 0, bundle.NewKinds(kinds...)) {
				if err != nil {
					t.Fatal(err)
				}
				if !yield(c.Row) {
					return
				}
			}
		})
	}
}

// FuzzApplyCounters applies counter groups built from arbitrary fields, with the etag (field 2)
// fixed at 1. The seeds are the fields of a real counter group.
func FuzzApplyCounters(f *testing.F) {
	source := newReplica(f, "A", "0123456789012345678901")
	source.put(f, "d")
	source.changeCounter(f, "d", counter.Op{Kind: counter.Increment, Name: "Likes", Value: 3})
	source.changeCounter(f, "d", counter.Op{Kind: counter.Put, Name: "x", Value: -3})
	for r := range source.rows(f, bundle.Counters) {
		f.Add(r.Field(0), r.Field(1), r.Field(3), r.Field(4))
	}
	r := newReplica(f, "B", "0123456789012345678901")
	r.put(f, "d")
	f.Fuzz(func(t *testing.T, document, first, vector, counters []byte) {
		data := row.Append(nil, countrow.Kind, document, first, binary.BigEndian.AppendUint64(nil, 1), vector, counters)
		wantRejectedOrConsistent(t, r, func(tx *storage.WriteTx) (bool, error) { return r.store.ApplyCounters(tx, data) })
	})
}

// FuzzApplySeries applies time series segments and deleted ranges built from five arbitrary row
// fields. The seeds are the fields of real rows.
func FuzzApplySeries(f *testing.F) {
	source := newReplica(f, "A", "0123456789012345678901")
	source.put(f, "d")
	entry := func(at timeseries.Instant, value float64) []timeseries.Entry {
		return []timeseries.Entry{{At: at, Values: []float64{value}}}
	}
	source.changeSeries(f, bundle.SeriesChange{ID: "d", Name: "HR", Appends: append(entry(1000, 5), entry(2000, 6)...)})
	source.changeSeries(f, bundle.SeriesChange{ID: "d", Name: "HR", Deletes: []bundle.SeriesRange{{From: 1000, To: 1000}}})
	source.changeSeries(f, bundle.SeriesChange{ID: "d", Name: "HR", Appends: append(entry(1000, 3), entry(2000, 1)...)})
	source.changeSeries(f, bundle.SeriesChange{ID: "d", Name: "INC:Steps", Increments: entry(1000, 5)})
	for r := range source.rows(f, bundle.TimeSeries, bundle.DeletedRanges) {
		f.Add(r.Kind() == seriesrow.SegmentKind, r.Field(0), r.Field(1), r.Field(2), r.Field(3), r.Field(4))
	}
	r := newReplica(f, "B", "0123456789012345678901")
	r.put(f, "d")
	r.changeSeries(f, bundle.SeriesChange{ID: "d", Name: "HR", Appends: append(entry(1000, 4), entry(3000, 6)...)})
	r.changeSeries(f, bundle.SeriesChange{ID: "d", Name: "HR", Deletes: []bundle.SeriesRange{{From: 3000, To: 5000}}})
	f.Fuzz(func(t *testing.T, isSegment bool, first, second, third, fourth, fifth []byte) {
		if isSegment {
			data := row.Append(nil, seriesrow.SegmentKind, first, second, third, fourth, fifth)
			wantRejectedOrConsistent(t, r, func(tx *storage.WriteTx) (bool, error) { return r.store.ApplySegment(tx, data) })
			return
		}
		data := row.Append(nil, seriesrow.DeletedRangeKind, first, second, third, fourth, fifth)
		wantRejectedOrConsistent(t, r, func(tx *storage.WriteTx) (bool, error) { return r.store.ApplyDeletedRange(tx, data) })
	})
}

// The four inputs are nil, bytes that are not a row, a row of another table, and a counter row that
// has no fields and is followed by an extra byte.
func TestApply_RejectsInvalidRows(t *testing.T) {
	r := newReplica(t, "A", "0123456789012345678901")
	for _, data := range [][]byte{nil, []byte("x"), row.Append(nil, 1, []byte("d\x00")), append(row.Append(nil, countrow.Kind), 0)} {
		for _, apply := range []func(*storage.WriteTx, []byte) (bool, error){r.store.ApplyCounters, r.store.ApplySegment, r.store.ApplyDeletedRange} {
			err := r.env.Update(func(tx *storage.WriteTx) error { _, err := apply(tx, data); return err })
			if fault.Of(err) != fault.Corrupt {
				t.Errorf("applying %x: got %v, want an error of kind corrupt", data, err)
			}
		}
	}
}
