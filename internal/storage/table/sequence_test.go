package table_test

import (
	"encoding/binary"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// No matter how its keys are divided among the calls of Take, a Sequence yields the same rows as
// Ascend, each with its key.
func TestSequence_MatchesAscend(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		e, rows := storagetest.NewEnv(t), newPeople()
		defer e.MustClose(t)
		numbers := rapid.SliceOfNDistinct(rapid.Uint64Range(0, 400), 0, 300, rapid.ID).Draw(t, "numbers")
		e.MustUpdate(t, func(tx *storage.WriteTx) error {
			for _, n := range numbers {
				must(t, rows.Put(tx, person{key: string(binary.BigEndian.AppendUint64(nil, n)), number: n, town: "a", name: string(encodeNumber(n))}.fields()))
			}
			return nil
		})
		e.MustView(t, func(tx storage.Tx) {
			from := rapid.Uint64Range(0, 450).Draw(t, "from")
			want, err := collect(rows.Ascend(tx, byNumber, encodeNumber(from)))
			must(t, err)
			if n, err := rows.CountFrom(tx, byNumber, from); int(n) != len(want) || err != nil {
				t.Fatalf("counted %d, want %d; %v", n, len(want), err)
			}
			s, err := rows.Sequence(tx, byNumber, from)
			must(t, err)
			var got []person
			for next, ok := s.Peek(); ok; next, ok = s.Peek() {
				last := next + rapid.Uint64Range(0, 150).Draw(t, "range width")
				if !s.Take(last, func(key uint64, row table.Row, err error) bool {
					must(t, err)
					if p := decodePerson(row); p.number != key || key > last {
						t.Fatalf("the row with number %d was yielded with key %d, want its own number and at most %d", p.number, key, last)
					}
					got = append(got, decodePerson(row))
					return true
				}) {
					t.Fatal("Take returned false, although yield always returned true")
				}
			}
			if diff := cmp.Diff(got, want, cmp.AllowUnexported(person{})); diff != "" {
				t.Fatalf("(-got +want):\n%s", diff)
			}
		})
	})
}

func must(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
