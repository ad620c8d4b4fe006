package table_test

import (
	"encoding/binary"
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// newWalkTable returns a table that is indexed by name and by number.
func newWalkTable() *table.Table {
	return table.New(table.Schema{
		Name: "walked", Kind: 7, Fields: 3,
		Primary: table.Index{Name: "name", Fields: []int{0}},
		Indexes: []table.Index{{Name: "number", Fields: []int{1}, Uint64: true}},
	})
}

// openWithPulseBytes opens an in-memory environment in which a Walk renews its transaction each
// time it has read pulseBytes bytes (see storage.Options.RenewSnapshotBytes).
func openWithPulseBytes(t rapid.TB, pulseBytes int64) *storagetest.Env {
	t.Helper()
	opts := storagetest.InMemory()
	opts.RenewSnapshotBytes = pulseBytes
	return storagetest.NewEnvWith(t, opts)
}

// putWalkRow commits a row of newWalkTable with the given name and number, and a body of 100 bytes.
func putWalkRow(t rapid.TB, env *storagetest.Env, rows *table.Table, name string, number uint64) {
	t.Helper()
	env.MustUpdate(t, func(tx *storage.WriteTx) error {
		return rows.Put(tx, [][]byte{[]byte(name), binary.BigEndian.AppendUint64(nil, number), make([]byte, 100)})
	})
}

// Unchanged rows are yielded exactly once, whatever is written concurrently and wherever the walk
// renews its transaction. The row "last" has the largest possible number, after which the walk must
// end rather than wrap around to 0.
func TestWalk_YieldsUnchangedRowsExactlyOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		env, rows := openWithPulseBytes(t, int64(rapid.IntRange(1, 3000).Draw(t, "pulse"))), newWalkTable()
		defer env.MustClose(t)
		unseen := map[string]bool{}
		for i := range rapid.IntRange(0, 60).Draw(t, "rows") {
			name := fmt.Sprintf("%03d", i*10)
			putWalkRow(t, env, rows, name, uint64(i*10))
			unseen[name] = true
		}
		putWalkRow(t, env, rows, "last", ^uint64(0))
		unseen["last"] = true
		index := rapid.SampledFrom([]string{"", "number"}).Draw(t, "index")
		tx, err := env.Read()
		if err != nil {
			t.Fatal(err)
		}
		defer tx.Close()
		startTx, previous := tx.ID(), ""
		for row, err := range rows.Walk(tx, index, nil) {
			if err != nil {
				t.Fatal(err)
			}
			name := string(row.Field(0))
			if name <= previous {
				t.Fatalf("Walk yielded %q after %q, want ascending order", name, previous)
			}
			previous = name
			delete(unseen, name)
			for range rapid.IntRange(0, 2).Draw(t, "writes") {
				n := rapid.IntRange(0, 600).Draw(t, "number")
				if n%10 == 0 {
					continue // the initial rows, whose numbers are multiples of 10, must stay unchanged
				}
				putWalkRow(t, env, rows, fmt.Sprintf("%03d", n), uint64(n))
			}
		}
		if len(unseen) > 0 {
			t.Fatalf("Walk did not yield the unchanged rows %v", unseen)
		}
		if env.Stats().Tx > startTx+20 && tx.ID() == startTx && env.Stats().UsedPages > 0 {
			// not an error, because the drawn RenewSnapshotBytes may be too large to cause a
			// renewal
			t.Log("the walk never renewed its transaction")
		}
	})
}

// With a small RenewSnapshotBytes, the walk's snapshot keeps up with new commits, so it does not
// retain old pages and journals. With a large one, the snapshot stays where it was.
func TestWalk_RenewsSnapshotAfterPulseBytes(t *testing.T) {
	for pulse, wantRenewed := range map[int64]bool{1 << 10: true, 1 << 30: false} {
		env, rows := openWithPulseBytes(t, pulse), newWalkTable()
		for i := range 200 {
			putWalkRow(t, env, rows, fmt.Sprintf("%03d", i), uint64(i))
		}
		tx, err := env.Read()
		if err != nil {
			t.Fatal(err)
		}
		start, n := tx.ID(), 0
		for row, err := range rows.Walk(tx, "", nil) {
			if err != nil {
				t.Fatal(err)
			}
			putWalkRow(t, env, rows, string(row.Field(0)), uint64(n)+1000)
			if n++; n == 100 {
				break
			}
		}
		behind := env.Stats().Tx - tx.ID()
		if renewed := tx.ID() > start; renewed != wantRenewed || renewed && behind > 20 {
			t.Errorf("RenewSnapshotBytes %d: renewed = %v, %d transactions behind; want a renewal only for the small value, and then at most 20 behind", pulse, renewed, behind)
		}
		tx.Close()
		env.MustClose(t)
	}
}

// Walk resumes from the last key with a zero byte appended. After a row with the longest possible
// key, that is longer than any key that can be stored.
func TestWalk_ResumesAfterLongestKey(t *testing.T) {
	env, rows := openWithPulseBytes(t, 1), newWalkTable()
	defer env.MustClose(t)
	long := string(make([]byte, table.KeyBytesMax))
	putWalkRow(t, env, rows, long, 1)
	putWalkRow(t, env, rows, "z", 2)
	tx, err := env.Read()
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Close()
	n := 0
	for _, err := range rows.Walk(tx, "name", nil) {
		if err != nil {
			t.Fatal(err)
		}
		n++
	}
	if n != 2 {
		t.Errorf("%d rows, want 2", n)
	}
}
