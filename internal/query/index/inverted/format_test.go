package inverted_test

import (
	"bytes"
	"encoding/hex"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// The example in docs/internals/format/inverted.md matches the bytes that are written.
func TestFormat_RecordMatchesDocs(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/internals/format/inverted.md")
	if err != nil {
		t.Fatal(err)
	}
	_, example, _ := strings.Cut(string(page), "```text\n")
	example, _, _ = strings.Cut(example, "```")
	want, err := hex.DecodeString(regexp.MustCompile(`\|.*|\s`).ReplaceAllString(example, ""))
	if err != nil {
		t.Fatal(err)
	}
	idx := newIndex(t)
	defer idx.close(t)
	d, err := jsondoc.Parse([]byte(`{"first":"Ab","second":7}`))
	if err != nil {
		t.Fatal(err)
	}
	idx.put(t, "orders/1-A", d)
	idx.flush(t)
	idx.MustView(t, func(tx storage.Tx) {
		rows, _ := tx.Tree("inverted/rows")
		got, _, err := rows.Get([]byte{0, 0, 0, 0})
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("stored record (error: %v) differs from the example in the docs:\ngot  %x\nwant %x", err, got, want)
		}
	})
}

// The terms of two numbers, or of two values that are compared as text, sort like those values. No
// term of any kind is a prefix of another.
func TestTerm_SortsLikeItsValue(t *testing.T) {
	value := rapid.OneOf(rapid.Int64().AsAny(), rapid.Int64Range(1<<53-9, 1<<53+9).AsAny(), rapid.Float64().AsAny(),
		rapid.Float64Range(-20, 20).AsAny(), rapid.SampledFrom(sampleValues()))
	rapid.Check(t, func(t *rapid.T) {
		a, b := toDoc(t, value.Draw(t, "a")).Root(), toDoc(t, value.Draw(t, "b")).Root()
		x, y := inverted.EncodeTerm(a), inverted.EncodeTerm(b)
		want, comparable := 0, a.IsNull() == b.IsNull() && (a.Kind() == jsondoc.Number) == (b.Kind() == jsondoc.Number)
		if comparable && !a.IsNull() {
			want, _ = compareWithQueryValue(a, b, false)
		}
		if comparable && bytes.Compare(x, y) != want {
			t.Fatalf("the values %s and %s have the terms %x and %x, want terms that compare as %d", a.Raw(), b.Raw(), x, y, want)
		}
		if !bytes.Equal(x, y) && bytes.HasPrefix(x, y) {
			t.Fatalf("the term of %s is a prefix of the term of %s: %x and %x", b.Raw(), a.Raw(), y, x)
		}
	})
}

// After any changes, a posting block decodes to the same rows as a model set. Each change removes
// about a third of the rows and adds up to 1,200, so the block can switch between a list and a
// bitmap.
func TestBlock_MatchesASet(t *testing.T) {
	row := rapid.OneOf(rapid.Uint32Range(0, 8191), rapid.Uint32Range(0, 70))
	rapid.Check(t, func(t *rapid.T) {
		var block []byte
		want := map[uint32]bool{}
		for range rapid.IntRange(1, 5).Draw(t, "changes") {
			added := rapid.SliceOfN(row, 0, rapid.SampledFrom([]int{3, 100, 1200}).Draw(t, "max added")).Draw(t, "added")
			var removed []uint32
			for r := range want {
				if r%3 == uint32(len(added)%3) {
					removed = append(removed, r)
				}
			}
			for _, r := range removed {
				delete(want, r)
			}
			for _, r := range added {
				want[r] = true
			}
			block = inverted.ChangeBlock(block, removed, added)
			got, problem := inverted.DecodeBlock(block)
			if len(want) == 0 != (len(block) == 0) || len(want) > 0 && problem != "" || !slices.Equal(got, slices.Sorted(maps.Keys(want))) {
				t.Fatalf("block has the problem [%s] and the rows %v; want no problem and the rows %v (an empty block if there are none)", problem, got, slices.Sorted(maps.Keys(want)))
			}
		}
	})
}

// After any changes, a block of counts (counts.go) decodes to the same counts as a model map. A
// block covers the rows 0 to 511, the largest count that it can store is 32767, and a count of 0
// removes the row.
func TestCounts_MatchAMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var block []byte
		want := map[uint32]int{}
		for range rapid.IntRange(1, 5).Draw(t, "changes") {
			set := rapid.MapOf(rapid.Uint32Range(0, 511), rapid.IntRange(0, 32767)).Draw(t, "set")
			maps.Copy(want, set)
			maps.DeleteFunc(want, func(_ uint32, n int) bool { return n == 0 })
			block = inverted.ChangeCounts(block, set)
			if diff := cmp.Diff(inverted.DecodeCounts(block), want); diff != "" {
				t.Fatal(diff)
			}
		}
	})
}

// Decoding any input terminates without a panic.
func FuzzRecord(f *testing.F) {
	idx := newIndex(f)
	idx.put(f, "a", toDoc(f, map[string]any{
		"a": []any{"x", 1, nil, "a\x00b", int64(1)<<60 + 1}, "text": []any{"the red fox", "", nil, 7}, "row": map[string]any{"a": 1},
	}))
	idx.flush(f)
	idx.MustView(f, func(tx storage.Tx) {
		rows, _ := tx.Tree("inverted/rows")
		record, _, err := rows.Get([]byte{0, 0, 0, 0})
		if err != nil || inverted.DecodeRecord(record) != nil {
			f.Fatal(err, inverted.DecodeRecord(record))
		}
		f.Add(bytes.Clone(record))
	})
	f.Fuzz(func(_ *testing.T, record []byte) { _ = inverted.DecodeRecord(record) })
}

// A block that contains all of its rows takes one byte and decodes to every row.
func TestBlock_FullBlockTakesOneByte(t *testing.T) {
	all := make([]uint32, 8192)
	for i := range all {
		all[i] = uint32(i)
	}
	block := inverted.ChangeBlock(nil, nil, all)
	if got, problem := inverted.DecodeBlock(block); len(block) != 1 || problem != "" || !slices.Equal(got, all) {
		t.Errorf("full block: %d bytes, %d rows, problem %s; want 1 byte, 8192 rows and no problem", len(block), len(got), problem)
	}
	block = inverted.ChangeBlock(block, all[7:8], nil)
	if got, problem := inverted.DecodeBlock(block); problem != "" || len(got) != 8191 || got[7] != 8 {
		t.Errorf("after removing row 7: %d rows, problem %s; want 8191 rows and no problem", len(got), problem)
	}
	if block = inverted.ChangeBlock(block, nil, all[7:8]); len(block) != 1 {
		t.Errorf("after restoring row 7: %d bytes, want 1", len(block))
	}
}

// Totals and hits are right when a term's rows span more than one block, also after some of the
// rows are deleted. The document IDs are distinct, and do not sort in the order in which they are
// put.
func TestSearch_CountsRowsAcrossBlocks(t *testing.T) {
	idx := newIndex(t)
	defer idx.close(t)
	row := toDoc(t, map[string]any{"a": "x"})
	id := func(i int) string {
		return "d/" + strings.Repeat("0", i%3) + string(rune('A'+i%20)) + "/" + string(rune(0x4E00+i))
	}
	const count = 9000
	for i := range count {
		idx.put(t, id(i), row)
	}
	idx.flush(t)
	wantTotal := func(q inverted.Query, want int) {
		t.Helper()
		idx.withReader(t, func(r *inverted.Reader) {
			result, err := r.Search(t.Context(), inverted.Request{Query: q, Order: []inverted.Order{{By: inverted.ByText, Field: "a"}, {By: inverted.ByID}}})
			if err != nil {
				t.Fatal(err)
			}
			hits := 0
			for _, err := range result.Hits() {
				if hits++; err != nil {
					t.Fatal(err)
				}
			}
			if result.Total != want || hits != want {
				t.Errorf("%+v: total %d and %d hits, want %d", q, result.Total, hits, want)
			}
		})
	}
	equal := inverted.Equal{Field: "a", Value: toDoc(t, "X").Root()}
	wantTotal(equal, count)
	wantTotal(inverted.Exists{Field: "a"}, count)
	wantTotal(inverted.Not{Term: equal}, 0)
	for i := range 100 {
		if err := idx.writer.Delete(id(i * 7)); err != nil {
			t.Fatal(err)
		}
	}
	idx.flush(t)
	wantTotal(equal, count-100)
	idx.put(t, "new", toDoc(t, map[string]any{"a": "y"}))
	idx.flush(t)
	wantTotal(inverted.All{}, count-99)
	wantTotal(inverted.Not{Term: equal}, 1)
}
