package section_test

import (
	"bytes"
	"errors"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/storage/section"
)

// drawLength generates the length of a row. The class "cell" is close to CellBytesMax, at which a
// row moves to an overflow run. "small" is listed twice to make it more likely.
func drawLength(t *rapid.T) int {
	switch rapid.SampledFrom([]string{"tiny", "small", "small", "medium", "cell", "long"}).Draw(t, "size") {
	case "tiny":
		return rapid.IntRange(0, 9).Draw(t, "n")
	case "small":
		return rapid.IntRange(10, 300).Draw(t, "n")
	case "medium":
		return rapid.IntRange(300, 3000).Draw(t, "n")
	case "cell":
		return rapid.IntRange(section.CellBytesMax-60, section.CellBytesMax+2).Draw(t, "n")
	}
	return rapid.IntRange(section.CellBytesMax+1, 30_000).Draw(t, "n")
}

// TestSections_MatchMap compares Sections with a map, across commits and round trips of the encoded
// State. The bytes 'x' and 'y' around the encoding show that AppendState appends and that
// DecodeState leaves the rest.
//
// Get must fail for a deleted row. The type of its error is checked only if the row's page is
// committed and still exists, because memPages returns its own error for a page that was freed with
// its section.
func TestSections_MatchMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pages, model, seed := newMemPages(), map[section.RowID][]byte{}, 0
		sections := section.New(pages, section.State{})
		drawID := func(t *rapid.T) (section.RowID, bool) {
			if len(model) == 0 {
				return 0, false
			}
			return rapid.SampledFrom(sortedIDs(model)).Draw(t, "id"), true
		}
		add := func(t *rapid.T, n int) {
			seed++
			data := newRow(seed, n)
			id, err := sections.Insert(data)
			must(t, err)
			if _, taken := model[id]; taken {
				t.Fatalf("ID %v was assigned twice", id)
			}
			model[id] = data
		}
		remove := func(t *rapid.T, id section.RowID) {
			must(t, sections.Delete(id))
			delete(model, id)
			var noRow *section.NoRowError
			var corrupt *section.CorruptError
			if _, err := sections.Get(id); err == nil {
				t.Fatalf("Get(%v) succeeded after Delete, want an error", id)
			} else if pages.committed[id.Page()] != nil && !errors.As(err, &noRow) && !errors.As(err, &corrupt) {
				t.Fatalf("Get of deleted row %v = %v, want *NoRowError or *CorruptError", id, err)
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"insert": func(t *rapid.T) { add(t, drawLength(t)) },
			"insert many": func(t *rapid.T) {
				n := drawLength(t) / 4
				for range rapid.IntRange(1, 60).Draw(t, "rows") {
					add(t, n)
				}
			},
			"replace": func(t *rapid.T) {
				id, ok := drawID(t)
				if !ok {
					t.Skip("no rows")
				}
				seed++
				n := drawLength(t)
				data := newRow(seed, n)
				newID, err := sections.Replace(id, data)
				must(t, err)
				oldLength := len(model[id])
				if newID != id && (n <= oldLength && oldLength <= section.CellBytesMax || model[newID] != nil) {
					t.Fatalf("a row of %d bytes moved from %v to %v when replaced by %d bytes, want no move if it fits, and an unused ID otherwise", oldLength, id, newID, n)
				}
				delete(model, id)
				model[newID] = data
			},
			"delete": func(t *rapid.T) {
				if id, ok := drawID(t); ok {
					remove(t, id)
				}
			},
			"delete most": func(t *rapid.T) {
				kept := rapid.IntRange(0, 5).Draw(t, "rows kept out of every 7")
				for i, id := range sortedIDs(model) {
					if i%7 >= kept {
						remove(t, id)
					}
				}
			},
			"commit and open again": func(t *rapid.T) {
				pages.commit(t)
				encoded := section.AppendState([]byte("x"), sections.State())
				state, rest, err := section.DecodeState(append(encoded[1:], 'y'))
				must(t, err)
				if !bytes.Equal(rest, []byte("y")) || len(encoded) != 1+section.StateBytes {
					t.Fatalf("DecodeState left %q of %d bytes, want only the byte after the state", rest, len(encoded))
				}
				sections = section.New(pages, state)
			},
			"": func(t *rapid.T) {
				wantValid(t, pages, sections.View)
				wantRows(t, sections.View, model)
			},
		})
		must(t, section.Drop(pages, sections.State()))
		if len(pages.allocated) != 0 {
			t.Fatalf("allocated runs after Drop = %v, want none", pages.allocated)
		}
	})
}

// TestSections_PropagatesPageErrors fails each page operation in turn, and checks that the error is
// returned without a panic.
func TestSections_PropagatesPageErrors(t *testing.T) {
	workload := func(m *memPages) error {
		s := section.New(m, section.State{})
		var ids []section.RowID
		for i := range 40 {
			id, err := s.Insert(newRow(i, 100+300*i))
			if err != nil {
				return err
			}
			ids = append(ids, id)
		}
		for i, id := range ids {
			newID, err := s.Replace(id, newRow(i, 9000-200*i))
			if err != nil {
				return err
			}
			ids[i] = newID
		}
		for _, err := range s.Rows() {
			if err != nil {
				return err
			}
		}
		for _, id := range ids[:30] {
			if err := s.Delete(id); err != nil {
				return err
			}
		}
		return section.Drop(m, s.State())
	}
	clean := newMemPages()
	must(t, workload(clean))
	for i := range clean.ops {
		broken := newMemPages()
		broken.failAt = i
		if err := workload(broken); !errors.Is(err, errInjected) {
			t.Fatalf("page operation %d of %d failed: got error %v, want the injected error", i, clean.ops, err)
		}
	}
}
