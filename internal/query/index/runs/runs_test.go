package runs_test

import (
	"bytes"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/index/runs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

type record struct{ key, value string }

func ignoreRecord(_, _ []byte) error { return nil }

func addRecords(tx *storage.WriteTx, records []record) error {
	w, err := runs.NewWriter(tx)
	if err != nil {
		return err
	}
	for _, r := range records {
		if err := w.Add([]byte(r.key), []byte(r.value)); err != nil {
			return err
		}
	}
	return w.Flush()
}

// drawRecords returns records whose values consist of the given byte.
func drawRecords(t *rapid.T, fill byte) (records []record) {
	key := rapid.StringOfN(rapid.RuneFrom([]rune("\x00ab")), 1, 20, -1)
	keys := rapid.SliceOfN(key, 0, 30).Draw(t, "keys")
	if rapid.IntRange(0, 3).Draw(t, "order") > 0 {
		slices.Sort(keys)
	}
	for _, key := range keys {
		size := rapid.SampledFrom([]int{1, 2, 0, 5000, runs.SegmentBytes}).Draw(t, "size")
		records = append(records, record{key, string(bytes.Repeat([]byte{fill}, size))})
	}
	return records
}

// Each step has other limits, and may follow a restart or a step that was rolled back.
func TestMerge_MatchesModel(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		env := storagetest.NewEnv(t)
		defer env.MustClose(t)
		env.MustUpdate(t, runs.Create)
		model := map[string]string{}
		for i := range rapid.IntRange(0, 12).Draw(t, "runs") {
			records := drawRecords(t, byte(i))
			env.MustUpdate(t, func(tx *storage.WriteTx) error { return addRecords(tx, records) })
			for _, r := range records {
				model[r.key] += r.value
			}
		}
		var got, want []record
		for _, key := range slices.Sorted(maps.Keys(model)) {
			want = append(want, record{key, model[key]})
		}
		emit := func(key, value []byte) error {
			got = append(got, record{string(key), string(value)})
			return nil
		}
		for done := false; !done; {
			limits := runs.Limits{
				FanIn: rapid.IntRange(0, 9).Draw(t, "fan-in"),
				Bytes: rapid.SampledFrom([]int{1 << 20, 20_000, 1}).Draw(t, "bytes"),
			}
			switch rapid.IntRange(0, 50).Draw(t, "event") {
			case 20:
				env.Reopen(t)
			case 21:
				env.MustRollBack(t, func(tx *storage.WriteTx) { _, _ = runs.Merge(tx, limits, ignoreRecord) })
			}
			env.MustUpdate(t, func(tx *storage.WriteTx) (err error) {
				done, err = runs.Merge(tx, limits, emit)
				return err
			})
			env.MustView(t, func(tx storage.Tx) {
				if err := runs.Check(tx, ignoreRecord); err != nil || runs.Exists(tx) == done {
					t.Fatalf("Check = %v, Exists = %v, done = %v", err, runs.Exists(tx), done)
				}
			})
		}
		if !slices.Equal(got, want) {
			t.Fatalf("the %d merged records differ from the %d expected ones", len(got), len(want))
		}
	})
}

// A sort with any state and any segment either fails as corrupt, or ends with ascending keys.
func FuzzMerge(f *testing.F) {
	state := make([]byte, 20)
	f.Add(state, []byte("\x00\x02\x01abx\x01\x01\x00c"))
	f.Add(state, []byte("\x00\x01\x00b\x00\x01\x00a"))
	f.Add(state, []byte("\x05\x01\x00b"))
	f.Add(state, []byte("\x00\x01\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01b"))
	f.Add(state, []byte{})
	f.Add([]byte{8: 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xfe, 19: 0}, []byte("\x00\x01\x00c")) // the output gets the last number
	f.Add(state[:3], []byte("\x00"))
	f.Fuzz(func(t *testing.T, state, segment []byte) {
		env := storagetest.NewEnv(t)
		defer env.MustClose(t)
		env.MustUpdate(t, runs.Create)
		env.MustUpdate(t, func(tx *storage.WriteTx) error { return addRecords(tx, []record{{"b", "1"}, {"a", "2"}}) })
		var previous []byte
		emit := func(key, _ []byte) error {
			if bytes.Compare(key, previous) <= 0 {
				t.Fatalf("key %q follows %q", key, previous)
			}
			previous = bytes.Clone(key)
			return nil
		}
		err := env.Update(func(tx *storage.WriteTx) error {
			tree, err := tx.WriteTree("runs")
			if err == nil {
				err = tree.Put([]byte{0}, state)
			}
			if err == nil {
				err = tree.Put([]byte{3: 9, 11: 0}, segment)
			}
			_ = runs.Check(tx, ignoreRecord)
			for done := false; !done && err == nil; {
				done, err = runs.Merge(tx, runs.Limits{FanIn: 2, Bytes: 4}, emit)
			}
			return err
		})
		if err != nil && fault.Of(err) != fault.Corrupt {
			t.Fatal(err)
		}
	})
}
