package column_test

import (
	"encoding/binary"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/query/index/column"
)

func value(n int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }

// build returns a column in which each row has its number as its value.
func build(rows int) *column.Column {
	b := column.NewBuilder(rows)
	b.Split(value(0))
	for row := range rows {
		if b.IsBucketFull() {
			b.Split(value(row))
		}
		b.Add(uint32(row))
	}
	return b.Column()
}

func TestSelect_AgreesWithGetForAllRanges(t *testing.T) {
	const rows = 300
	c := build(0)
	for row := range uint32(rows) {
		c.Set(row, int(row*7%column.BucketsMax))
	}
	for first := 1; first < column.BucketsMax; first++ {
		for end := first + 1; end <= column.BucketsMax; end += 1 + first%3 {
			words := make([]uint64, 5)
			c.Select(words, first, end)
			for row := range uint32(64 * len(words)) {
				if got, want := words[row/64]>>(row%64)&1 == 1, first <= c.Get(row) && c.Get(row) < end; got != want {
					t.Fatalf("Select(%d, %d) has row %d of bucket %d: %v", first, end, row, c.Get(row), got)
				}
			}
		}
	}
}

func TestCoveredBuckets_DecidesAllButTwoBuckets(t *testing.T) {
	const rows = 5000
	c := build(rows)
	rapid.Check(t, func(t *rapid.T) {
		from := rapid.IntRange(0, rows).Draw(t, "from")
		to := rapid.IntRange(from, rows+1).Draw(t, "to")
		first, end := c.CoveredBuckets(value(from), value(to))
		undecided := 0
		for row := range rows {
			switch bucket := c.Get(uint32(row)); {
			case bucket == first-1 || bucket == end:
				undecided++
			case (first <= bucket && bucket < end) != (from <= row && row < to):
				t.Fatalf("CoveredBuckets = [%d, %d), but row %d has bucket %d", first, end, row, bucket)
			}
		}
		if undecided > rows/100 {
			t.Fatalf("%d of %d rows are undecided", undecided, rows)
		}
	})
}

func TestClone_LeavesOriginalUnchanged(t *testing.T) {
	original := build(100)
	want := original.Get(50)
	clone := original.Clone()
	clone.Set(50, 3)
	clone.Set(100_000, 4)
	if original.Get(50) != want || original.Get(100_000) != 0 || clone.Get(50) != 3 || clone.Get(100_000) != 4 {
		t.Error("a change of the clone is missing, or has changed the original")
	}
}

func BenchmarkSelect(b *testing.B) {
	const rows = 1 << 20
	c, words := build(rows), make([]uint64, rows/64)
	b.SetBytes(rows)
	b.ReportAllocs()
	for b.Loop() {
		c.Select(words, 20, 200)
	}
}
