package table_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// churnTable is a table whose rows are repeatedly replaced by others with the same size
// distribution.
type churnTable struct {
	*storagetest.Env
	table    *table.Table
	random   *rand.Rand
	sizes    []int // body sizes to choose from
	inserted uint64
	// live holds the rows that are in the table now.
	live []person
}

// add inserts n new rows, in transactions of 200 rows. Multiplying the row's number by a large
// constant, modulo a prime, scatters the primary keys and keeps them distinct.
func (c *churnTable) add(t rapid.TB, n int) {
	t.Helper()
	for chunk := range slices.Chunk(make([]struct{}, n), 200) {
		c.MustUpdate(t, func(tx *storage.WriteTx) error {
			for range chunk {
				c.inserted++
				p := person{
					key: fmt.Sprintf("people/%d", c.inserted*2654435761%1_000_003), number: c.inserted, town: fmt.Sprintf("%02d", c.inserted%50),
					name: fmt.Sprint(c.inserted), body: strings.Repeat("b", c.sizes[c.random.IntN(len(c.sizes))]),
				}
				if err := c.table.Put(tx, p.fields()); err != nil {
					return err
				}
				c.live = append(c.live, p)
			}
			return nil
		})
	}
}

// removeHalf deletes a random half of the rows.
func (c *churnTable) removeHalf(t rapid.TB) {
	t.Helper()
	c.random.Shuffle(len(c.live), func(i, j int) { c.live[i], c.live[j] = c.live[j], c.live[i] })
	half := len(c.live) / 2
	for chunk := range slices.Chunk(c.live[half:], 200) {
		c.MustUpdate(t, func(tx *storage.WriteTx) error {
			for _, p := range chunk {
				if ok, err := c.table.Delete(tx, []byte(p.key)); err != nil || !ok {
					return fmt.Errorf("delete %s: %v, %w", p.key, ok, err)
				}
			}
			return nil
		})
	}
	c.live = c.live[:half]
}

func (c *churnTable) check(t rapid.TB) {
	t.Helper()
	c.MustView(t, func(tx storage.Tx) {
		for problem := range storage.Check(tx) {
			t.Errorf("storage: %v", problem)
		}
		for problem := range c.table.Check(tx) {
			t.Errorf("table: %v", problem)
		}
	})
}

// TestTable_ReusesFreedSpace repeatedly deletes half of the rows and inserts as many of the same
// sizes. However many rounds run, the file must stay within 1.5 times its initial pages, plus one
// section. The factor allows for trees, which are two thirds full with random keys, and for data
// pages, which accept only rows that fit their holes. The extra section is as large as all earlier
// ones together, up to 512 pages.
func TestTable_ReusesFreedSpace(t *testing.T) {
	tiertest.Medium(t)
	rapid.Check(t, func(t *rapid.T) {
		sizes := rapid.SliceOfN(rapid.OneOf(rapid.IntRange(0, 300), rapid.IntRange(0, 4000), rapid.IntRange(0, 40_000)), 1, 5).Draw(t, "sizes")
		seed := rapid.Uint64().Draw(t, "seed")
		c := &churnTable{Env: storagetest.NewEnv(t), table: newPeople(), random: rand.New(rand.NewPCG(seed, 1)), sizes: sizes}
		defer c.MustClose(t)
		c.add(t, 1000)
		initialPages := c.Stats().UsedPages
		for range 6 {
			c.removeHalf(t)
			c.add(t, 500)
		}
		const sectionPagesMax = 512
		if finalPages := c.Stats().UsedPages; finalPages > initialPages*3/2+min(initialPages, sectionPagesMax) {
			t.Errorf("%d pages at first, %d after six rounds, want at most 1.5 times as many plus one section", initialPages, finalPages)
		}
		c.check(t)
	})
}
