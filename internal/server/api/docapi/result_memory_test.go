package docapi

import (
	"slices"
	"strconv"
	"testing"
	"time"
	"unsafe"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/storage"
)

func TestEstimateDistinctCounters_IsSlightlyLowAtMost(t *testing.T) {
	t.Parallel()
	const operations = 100_000
	for _, names := range []int64{1, 2, 5000, operations} {
		c := &database.ChangeCounters{Ops: make([]counter.Op, operations)}
		for i := range c.Ops {
			c.Ops[i].Name = "c" + strconv.FormatInt(int64(i)%names, 10)
		}
		got, want := estimateDistinctCounters([]*database.ChangeCounters{c, {}, c}), 2*names
		if got > want || got*100 < want*93 {
			t.Errorf("the estimate is %d for %d counters", got, want)
		}
	}
}

// counterReadBytesMin relies on this.
func TestChangeCounters_ReadsShareTheirStrings(t *testing.T) {
	t.Parallel()
	db := databasetest.Open(t, time.Unix(1e9, 0))
	defer db.MustClose()
	db.MustPut("d", `{}`)
	increment := counter.Op{Kind: counter.Increment, Name: "Likes", Value: 1}
	read := counter.Op{Kind: counter.Get, Name: "Likes"}
	c := &database.ChangeCounters{ID: "d", Ops: []counter.Op{increment, read, read, increment, read}}
	db.MustDo(c)
	out := c.Out.Outcomes
	if unsafe.StringData(out[1].Name) != unsafe.StringData(out[2].Name) {
		t.Error("each read has a copy of the name")
	}
	if unsafe.StringData(out[1].ChangeVector) != unsafe.StringData(out[2].ChangeVector) {
		t.Error("each read has a copy of the change vector")
	}
	if out[4].ChangeVector == out[2].ChangeVector {
		t.Errorf("the change vector is still %s after an increment", out[4].ChangeVector)
	}
}

func TestMissingCounterOps_ExcludesStoredAndCreatedCounters(t *testing.T) {
	t.Parallel()
	db := databasetest.Open(t, time.Unix(1e9, 0))
	defer db.MustClose()
	db.MustPut("d", `{}`)
	db.MustDo(&database.ChangeCounters{ID: "d", Ops: []counter.Op{{Kind: counter.Increment, Name: "stored"}}})
	changes := []*database.ChangeCounters{
		{ID: "d", Ops: []counter.Op{
			{Kind: counter.Get, Name: "missing"},
			{Kind: counter.Delete, Name: "missing"},
			{Kind: counter.Get, Name: "created"}, // It does not exist yet.
			{Kind: counter.Put, Name: "created"},
			{Kind: counter.Get, Name: "STORED"},
			{Kind: counter.GetAll},
		}},
		{ID: "D", Ops: []counter.Op{{Kind: counter.Get, Name: "Created"}, {Kind: counter.Delete, Name: "stored"}}},
	}
	db.MustView(func(tx *storage.ReadTx) error {
		var got []string
		for op := range missingCounterOps(tx, db.DB, changes, 1000) {
			got = append(got, op.Name)
		}
		if want := []string{"missing", "missing", "created"}; !slices.Equal(got, want) {
			t.Errorf("the operations on %q find no counter, want %q", got, want)
		}
		return nil
	})
}
