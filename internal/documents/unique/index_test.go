package unique_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/unique"
	"github.com/rookerydb/rookery/internal/storage"
)

type fixture struct {
	t       rapid.TB
	env     *storage.Env
	store   *docstore.Store
	index   *unique.Index
	updater *unique.Updater
}

func newFixture(t rapid.TB, d unique.Definition) *fixture {
	random := rand.New(rand.NewPCG(1, 2))
	env, err := storage.Open(storage.Options{FS: memfs.New(memfs.WithoutCrashTracking()), Dir: "db", Now: time.Now, Rand: random})
	d.Collection = "users"
	store := docstore.New(docstore.Options{NodeTag: "A", DatabaseID: strings.Repeat("A", 22), Now: time.Now, Rand: random})
	f := &fixture{t: t, env: env, store: store, index: unique.NewIndex(d)}
	f.updater = unique.NewUpdater(store, nil, "db")
	f.must(err)
	return f
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) close() { f.must(f.env.Close()) }

func (f *fixture) put(tx *storage.WriteTx, id, collection, fields string) {
	data, err := jsondoc.Parse(fmt.Appendf(nil, `{%s,"@metadata":{"@collection":%q}}`, fields, collection))
	f.must(err)
	_, err = f.store.Put(tx, docstore.Put{ID: id, Data: data})
	f.must(err)
}

// update brings the index up to date, and returns the number of steps that it has taken.
func (f *fixture) update() (steps int) {
	for isUpToDate := false; !isUpToDate; steps++ {
		isUpToDate = f.step()
	}
	return steps
}

func (f *fixture) step() (isUpToDate bool) {
	isUpToDate, err := f.updater.Update(context.Background(), f.env, f.index)
	f.must(err)
	return isUpToDate
}

func (f *fixture) check() error {
	return f.env.View(func(tx *storage.ReadTx) error { return errors.Join(slices.Collect(unique.Check(tx, f.store))...) })
}

func (f *fixture) report() (report unique.Report) {
	f.must(f.env.View(func(tx *storage.ReadTx) (err error) {
		report, err = f.index.Report(tx, f.store)
		return err
	}))
	return report
}

func TestEnforce_ComparesValues(t *testing.T) {
	t.Parallel()
	d := unique.Definition{Fields: []string{"A"}}
	f := func(first, second string, wantRejected bool) {
		t.Helper()
		x := newFixture(t, d)
		defer x.close()
		err := x.env.Update(func(tx *storage.WriteTx) error {
			x.put(tx, "1", "Users", `"A":`+first)
			x.put(tx, "2", "Users", `"A":`+second)
			return x.index.Enforce(tx, x.store)
		})
		if got := errors.As(err, new(*unique.ViolationError)); got != wantRejected {
			t.Errorf("%.40s and %.40s: %v, want rejected = %v", first, second, err, wantRejected)
		}
	}
	long := strings.Repeat("x", 10_000)
	f(`"Äb"`, `"\u00e4B"`, true)
	f(`""`, `""`, true)
	f(`"`+long+`"`, `"`+long+`"`, true)
	f(`"`+long+`a"`, `"`+long+`b"`, false)
	f(`null`, `null`, false)
	f(`1`, `1.0`, true)
	f(`0.012`, `120E-4`, true)
	f(`0`, `-0.0`, true)
	f(`1`, `10`, false)
	f(`1`, `-1`, false)
	f(`1`, `"1"`, false)
	f(`9007199254740992`, `9007199254740993`, false)
	f(`true`, `false`, false)
	f(`[1,2]`, `2`, true)
	f(`[1,1,null]`, `[2,null]`, false)
	f(`{"x":1,"y":[2]}`, `{"y":[2.0],"x":1}`, true)
	f(`{"x":[1,2]}`, `{"x":[2,1]}`, false)
	f(`1`, "["+strings.Repeat("2,", unique.KeysMax)+"2]", true)
	f(`"ΟΔΟΣ"`, `"οδος"`, true)
	f(`"2024-05-01T10:00:00.0000000Z"`, `"2024-05-01T12:00:00+02:00"`, true)
	f(`"2024-05-01T10:00:00Z"`, `"2024-05-01T10:00:00+02:00"`, false)
	d.CaseSensitive = true
	f(`"2024-05-01T10:00:00.000Z"`, `"2024-05-01T10:00:00Z"`, true)
	f(`{"Day":"2024-05-01"}`, `{"Day":"2024-05-01T00:00:00Z"}`, true)
	f(`"01:30:00"`, `"01:30:00.0000000"`, true)
	f(`"01:30:00"`, `"01:30:01"`, false)
	f(`"a"`, `"A"`, false)
	d.Fields = []string{"A", "B.C"}
	f(`1`, `1`, false)
	f(`"ab","B":{"C":"c"}`, `"a","B":{"C":"bc"}`, false)
	f(`[1,2],"B":[{"C":3},{"C":4}]`, `2,"B":{"C":3}`, true)
}

// model maps the IDs of the documents in the collection to their values.
type model map[string][]int

func (m model) count(value int) (n int) {
	for _, values := range m {
		if slices.Contains(values, value) {
			n++
		}
	}
	return n
}

func (m model) hasNewDuplicate(before model) bool {
	for id, values := range m {
		if slices.ContainsFunc(values, func(v int) bool { return m.count(v) > 1 && !slices.Contains(before[id], v) }) {
			return true
		}
	}
	return false
}

const valueCount = 7

// writeRandomly puts, deletes and moves a few documents, and returns the resulting model.
func (f *fixture) writeRandomly(t *rapid.T, tx *storage.WriteTx, m model) model {
	m = maps.Clone(m)
	for _, id := range rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"A", "b", "C", "d"}), 1, 3, rapid.ID).Draw(t, "ids") {
		action := rapid.SampledFrom([]string{"put", "put", "put", "delete", "move"}).Draw(t, "action")
		if _, isInCollection := m[id]; !isInCollection || action != "put" {
			_, _, err := f.store.Delete(tx, id, docstore.Any())
			f.must(err)
			delete(m, id)
		}
		switch action {
		case "put":
			m[id] = rapid.SliceOfN(rapid.IntRange(0, valueCount-1), 0, 2).Draw(t, "values")
			f.put(tx, id, "Users", `"A":`+strings.ReplaceAll(fmt.Sprint(m[id]), " ", ","))
		case "move":
			f.put(tx, id, "Others", `"A":0`)
		}
	}
	return m
}

func TestIndex_MatchesModel(t *testing.T) {
	t.Parallel()
	tiertest.Medium(t)
	rapid.Check(t, func(t *rapid.T) {
		f := newFixture(t, unique.Definition{Fields: []string{"A"}})
		defer f.close()
		m := model{}
		t.Repeat(map[string]func(*rapid.T){
			"unchecked write": func(t *rapid.T) {
				tx, err := f.env.Write()
				f.must(err)
				defer tx.Rollback()
				m = f.writeRandomly(t, tx, m)
				f.must(tx.Commit())
			},
			"checked write": func(t *rapid.T) {
				f.update()
				tx, err := f.env.Write()
				f.must(err)
				defer tx.Rollback()
				next := f.writeRandomly(t, tx, m)
				if err = f.index.Enforce(tx, f.store); (err != nil) != next.hasNewDuplicate(m) {
					t.Fatalf("from %v to %v: Enforce = %v", m, next, err)
				}
				if err == nil {
					f.must(tx.Commit())
					m = next
				}
			},
			"purge": func(*rapid.T) {
				f.must(f.env.Update(func(tx *storage.WriteTx) error {
					_, err := f.store.PurgeTombstones(tx, math.MaxInt64, 100)
					return err
				}))
			},
			"report": func(t *rapid.T) {
				f.update()
				want := 0
				for v := range valueCount {
					if m.count(v) > 1 {
						want++
					}
				}
				if got := f.report(); got.TotalDuplicates != int64(want) || len(got.Duplicates) != want {
					t.Fatalf("the report of %v is %+v, want %d duplicates", m, got, want)
				}
			},
			"": func(*rapid.T) { f.must(f.check()) },
		})
	})
}

func TestUpdate_WorksInStepsAndRebuildsAPartlyDeletedIndex(t *testing.T) {
	t.Parallel()
	f := newFixture(t, unique.Definition{Fields: []string{"A"}})
	defer f.close()
	f.must(f.env.Update(func(tx *storage.WriteTx) error {
		for i := range 2500 {
			f.put(tx, fmt.Sprint(i), "Users", fmt.Sprint(`"A":`, i%125))
		}
		return nil
	}))
	for range 2 {
		if steps := f.update(); steps < 2 {
			t.Errorf("the build took %d steps, want several", steps)
		}
		f.must(f.check())
		if r := f.report(); r.TotalDuplicates != 125 || len(r.Duplicates) != 100 || !r.Duplicates[0].HasMoreIDs {
			t.Errorf("the report lists %d of %d duplicates, want 100 of 125 with more IDs", len(r.Duplicates), r.TotalDuplicates)
		}
		f.must(f.env.Update(f.index.Delete))
	}
	f.must(f.env.Update(f.index.Delete))
	f.must(f.env.Update(f.index.Delete))
	f.must(f.env.View(func(tx *storage.ReadTx) error {
		for name := range tx.Names() {
			if strings.HasPrefix(name, "unique") {
				t.Errorf("tree %s remains after the last index", name)
			}
		}
		return nil
	}))
}

func TestCheck_FindsEachMissingEntry(t *testing.T) {
	t.Parallel()
	f := newFixture(t, unique.Definition{Fields: []string{"A"}})
	defer f.close()
	f.must(f.env.Update(func(tx *storage.WriteTx) error {
		f.put(tx, "1", "Users", `"A":1`)
		f.put(tx, "2", "Users", `"A":1`)
		return nil
	}))
	f.update()
	for position := range 5 {
		tx, err := f.env.Write()
		f.must(err)
		tree, err := tx.WriteTree("unique-entries")
		f.must(err)
		c := tree.View().Cursor()
		c.First()
		c.Skip(position, 1)
		_, err = tree.Delete(slices.Clone(c.Key()))
		f.must(err)
		if len(slices.Collect(unique.Check(tx, f.store))) == 0 {
			t.Errorf("Check does not miss entry %d", position)
		}
		tx.Rollback()
	}
}
