package inverted_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage"
)

func TestTransition_LeavesValidIndexAfterEachStep(t *testing.T) {
	long := strings.Repeat("x", 300)
	values := rapid.SliceOfN(rapid.SampledFrom([]any{nil, 1, 2, "", "a", "b", "c d", "d e d", long + "1", long + "2"}), 0, 6)
	row := rapid.Custom(func(t *rapid.T) jsondoc.Doc {
		return toDoc(t, rapid.MapOf(rapid.SampledFrom([]string{"a", "exact", "text"}), values).Draw(t, "fields"))
	})
	rapid.Check(t, func(t *rapid.T) {
		idx := newIndex(t)
		defer idx.close(t)
		for range 3 {
			want := map[string][]jsondoc.Doc{}
			for _, id := range rapid.SliceOfN(rapid.SampledFrom([]string{"x", "y"}), 1, 2).Draw(t, "ids") {
				want[id] = rapid.SliceOfN(row, 0, 3).Draw(t, "rows")
				idx.put(t, id, want[id]...)
			}
			transition := idx.writer.Split()
			idx.flush(t)
			for steps := 20 - rapid.IntRange(0, 20).Draw(t, "abandon"); steps > 0 && !transition.Done(); steps-- {
				size := rapid.IntRange(1, 12).Draw(t, "size")
				idx.MustUpdate(t, func(tx *storage.WriteTx) error {
					if err := transition.Buffer(tx, idx.writer, size); err != nil {
						return err
					}
					return idx.writer.Flush(tx)
				})
				transition.Advance()
				idx.check(t)
			}
			if !transition.Done() {
				continue
			}
			for id, rows := range want {
				idx.put(t, id, rows...)
			}
			idx.MustUpdate(t, func(tx *storage.WriteTx) error {
				err := idx.writer.Flush(tx)
				if tx.ChangedBytes() > 0 {
					t.Errorf("the stored rows differ from the target")
				}
				return err
			})
		}
	})
}
