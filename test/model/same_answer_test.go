package model_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// variant is a choice of those options that work on the same bytes: each with and without each other.
type variant struct{ encrypted, compressed, unmapped bool }

// allVariants are all of them, plain first.
func allVariants() (all []variant) {
	for i := range 8 {
		all = append(all, variant{encrypted: i&1 != 0, compressed: i&2 != 0, unmapped: i&4 != 0})
	}
	return all
}

func (v variant) apply(l *landlord) {
	l.options.Encryption, l.options.Storage.NoMapping = nil, v.unmapped
	if v.encrypted {
		l.options.Encryption = storagetest.Encryption(0, 1)
	}
	l.compress = docstore.CompressionPolicy{All: v.compressed, Revisions: v.compressed}
}

// TestDatabase_GivesTheSameAnswerUnderAllOptions plays each history under all variants: whether pages are mapped, encrypted, compressed, and, at random, how large
// journals are must not change a byte of what is read, etags and change vectors included. ROOKERY_SAME_ANSWER_RUNS is how many runs the storage floor
// tries; this one takes a quarter. ROOKERY_SAME_ANSWER_SEED is the history to begin with.
func TestDatabase_GivesTheSameAnswerUnderAllOptions(t *testing.T) {
	tiertest.SkipUnderRace(t)
	const steps = 120
	variants := allVariants()
	runs := 2 * len(variants)
	if testing.Short() {
		runs = len(variants)
	}
	runs = max(runs, int(numberFrom("ROOKERY_SAME_ANSWER_RUNS", 0))/4)
	engine := script.New(script.Options{})
	defer engine.Close()
	first := numberFrom("ROOKERY_SAME_ANSWER_SEED", 1)
	for seed := first; seed < first+uint64(runs/len(variants)); seed++ {
		var answers []string
		for number, variant := range variants {
			l := &landlord{t: t, author: newAuthor(rand.New(rand.NewPCG(seed, 1))), want: newEstate()}
			l.options, l.compress = drawOptions(rand.New(rand.NewPCG(seed, 2+uint64(number))), engine)
			variant.apply(l)
			l.acts = []string{fmt.Sprintf("ROOKERY_SAME_ANSWER_SEED=%d, %+v", seed, variant)}
			l.open()
			for step := range steps {
				l.step()
				if step%10 != 9 {
					continue
				}
				answer := l.answer()
				if place := step / 10; number == 0 {
					answers = append(answers, answer)
				} else if answer != answers[place] {
					t.Fatalf("ROOKERY_SAME_ANSWER_SEED=%d, %+v, step %d (-plain +this one):\n%s", seed, variant, step,
						clip(cmp.Diff(strings.Split(answers[place], "\n"), strings.Split(answer, "\n"))))
				}
			}
			l.look()
			must(t, l.db.Close())
		}
	}
}

// answer is all that can be read of the newest state.
func (l *landlord) answer() (text string) {
	l.t.Helper()
	l.must("view", l.db.View(func(tx *storage.ReadTx) (err error) {
		text, err = surveyOf(tx, l.db.Store(), true)
		return err
	}))
	return text
}
