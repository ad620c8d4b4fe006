package model_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// variant is one combination of the options that change how data is stored, but must not change the
// data.
type variant struct{ encrypted, compressed, unmapped bool }

// allVariants returns all combinations, starting with the plain one: not encrypted, not compressed,
// and memory-mapped.
func allVariants() (all []variant) {
	for i := range 8 {
		all = append(all, variant{encrypted: i&1 != 0, compressed: i&2 != 0, unmapped: i&4 != 0})
	}
	return all
}

func (v variant) apply(h *harness) {
	h.options.Encryption, h.options.Storage.NoMmap = nil, v.unmapped
	if v.encrypted {
		h.options.Encryption = storagetest.Encryption(0, 1)
	}
	h.compression = docpolicy.Compression{All: v.compressed, Revisions: v.compressed}
}

// TestDatabase_GivesTheSameAnswerUnderAllOptions runs each history under all variants, and compares
// the dump after every tenth step with the dump of the plain variant. Memory mapping, encryption,
// compression and the randomly chosen journal size must not change any result, including etags and
// change vectors.
//
// A run is one history under one variant. ROOKERY_SAME_ANSWER_RUNS is the number of runs that the
// storage layer tests. This test uses a quarter of that number, if that is more than its default.
// ROOKERY_SAME_ANSWER_SEED selects the first history.
func TestDatabase_GivesTheSameAnswerUnderAllOptions(t *testing.T) {
	tiertest.SkipUnderRace(t)
	const steps = 120
	variants := allVariants()
	runs := 2 * len(variants)
	if testing.Short() {
		runs = len(variants)
	}
	runs = max(runs, int(envUint("ROOKERY_SAME_ANSWER_RUNS", 0))/4)
	engine := script.New(script.Options{})
	defer engine.Close()
	first := envUint("ROOKERY_SAME_ANSWER_SEED", 1)
	for seed := first; seed < first+uint64(runs/len(variants)); seed++ {
		var plainDumps []string
		for variantIndex, variant := range variants {
			h := &harness{t: t, gen: newGenerator(rand.New(rand.NewPCG(seed, 1))), model: newDBModel()}
			h.options, h.compression = drawOptions(rand.New(rand.NewPCG(seed, 2+uint64(variantIndex))), engine)
			variant.apply(h)
			h.actionLog = []string{fmt.Sprintf("ROOKERY_SAME_ANSWER_SEED=%d, %+v", seed, variant)}
			h.open()
			for step := range steps {
				h.step()
				if step%10 != 9 {
					continue
				}
				got := h.dump()
				if checkpoint := step / 10; variantIndex == 0 {
					plainDumps = append(plainDumps, got)
				} else if got != plainDumps[checkpoint] {
					t.Fatalf("ROOKERY_SAME_ANSWER_SEED=%d, %+v, step %d (-plain +variant):\n%s", seed, variant, step,
						truncate(cmp.Diff(strings.Split(plainDumps[checkpoint], "\n"), strings.Split(got, "\n"))))
				}
			}
			h.check()
			must(t, h.db.Close())
		}
	}
}

// dump returns the complete contents of the newest state, including etags and change vectors.
func (h *harness) dump() (text string) {
	h.t.Helper()
	h.must("view", h.db.View(func(tx *storage.ReadTx) (err error) {
		text, err = dumpDatabase(tx, h.db.Store(), true)
		return err
	}))
	return text
}
