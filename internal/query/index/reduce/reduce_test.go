package reduce_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// sumReducer is a reduce function that groups by K and computes Count, Sum and Max. It fails for
// rows with a field named Bad.
type sums struct {
	calls, rows int
	failIf      func(rows []jsondoc.Value) bool
}

var errBad = errors.New("a bad row")

func (*sums) AppendKey(dst []jsondoc.Value, row jsondoc.Value) ([]jsondoc.Value, error) {
	k, _ := row.Field("K")
	return append(dst, k), nil
}

func (s *sums) Reduce(_ context.Context, dst []byte, rows []jsondoc.Value) ([]byte, error) {
	s.calls++
	s.rows += len(rows)
	if s.failIf != nil && s.failIf(rows) {
		return nil, errBad
	}
	var key jsondoc.Value
	var count, sum, largest int64
	for i, r := range rows {
		if _, bad := r.Field("Bad"); bad {
			return nil, errBad
		}
		key, _ = r.Field("K")
		count += number(r, "Count")
		sum += number(r, "Sum")
		if m := number(r, "Max"); i == 0 || m > largest {
			largest = m
		}
	}
	var p jsondoc.Parser
	return p.Append(dst, fmt.Appendf(nil, `{"K":%s,"Count":%d,"Sum":%d,"Max":%d}`, key.Raw(), count, sum, largest))
}

func number(r jsondoc.Value, name string) int64 {
	v, _ := r.Field(name)
	n, _ := v.Int64()
	return n
}

// testDocument has one row for each item, with a group key and a number.
type testDocument []struct {
	key string
	n   int
	bad bool
}

func (th testDocument) rows() (rows []entry.Entry) {
	for _, it := range th {
		text := fmt.Sprintf(`{"K":%q,"Count":1,"Sum":%d,"Max":%d}`, it.key, it.n, it.n)
		doc, _ := jsondoc.Parse([]byte(text))
		var e entry.Entry
		for name, v := range doc.Root().Fields() {
			e.Fields = append(e.Fields, entry.Field{Name: name, Value: v})
		}
		if it.bad {
			e.Fields = append(e.Fields, entry.Field{Name: "Bad"})
		}
		rows = append(rows, e)
	}
	return rows
}

func must(t interface {
	Helper()
	Fatal(...any)
}, err error,
) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// flusher is the common interface of both writers.
type flusher interface {
	Delete(id string)
	Flush(ctx context.Context, tx *storage.WriteTx, changed func(reduce.Change) error) error
}

// resultTracker applies the reported changes to a copy of the results, as an index does.
type resultTracker map[reduce.GroupID]string

func (r resultTracker) flush(t rapid.TB, e *storagetest.Env, w flusher) {
	t.Helper()
	last := reduce.GroupID(0)
	must(t, e.Update(func(tx *storage.WriteTx) error {
		return w.Flush(context.Background(), tx, func(c reduce.Change) error {
			if c.Group <= last {
				t.Errorf("group %d was reported after %d", c.Group, last)
			}
			last = c.Group
			before, was := r[c.Group]
			delete(r, c.Group)
			if c.Row != nil {
				r[c.Group] = string(c.Row.Text())
			}
			if c.Err == nil && (!was && c.Row == nil || was && c.Row != nil && before == r[c.Group]) {
				t.Errorf("group %d was reported without a change: %s", c.Group, c.Row.Text())
			}
			return nil
		})
	}))
}

// check compares the reported results with the stored ones and with want, and runs View.Check.
func (r resultTracker) check(t rapid.TB, e *storagetest.Env, want []string) {
	t.Helper()
	must(t, e.View(func(tx *storage.ReadTx) error {
		v := reduce.NewView(tx)
		for err := range v.Check() {
			t.Errorf("check: %v", err)
		}
		stored := resultTracker{}
		for c, err := range v.Results(0) {
			must(t, err)
			if c.Row != nil {
				stored[c.Group] = string(c.Row.Text())
			}
		}
		if !maps.Equal(r, stored) {
			t.Errorf("reported %v\nstored   %v", r, stored)
		}
		return nil
	}))
	got := slices.Sorted(maps.Values(r))
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

// reduceFromScratch reduces all rows of all documents at once.
func fromScratch(docs map[string]testDocument) (results []string) {
	byKey := map[string][]jsondoc.Value{}
	for _, th := range docs {
		for i, r := range th.rows() {
			text := []byte("{")
			for _, f := range r.Fields {
				text = append(append(strconv.AppendQuote(text, f.Name), ':'), f.Value.AppendJSON(nil)...)
				text = append(text, ',')
			}
			text[len(text)-1] = '}'
			doc, err := jsondoc.Parse(text)
			if err != nil {
				panic(err)
			}
			byKey[th[i].key] = append(byKey[th[i].key], doc.Root())
		}
	}
	for _, rows := range byKey {
		if doc, err := new(sums).Reduce(context.Background(), nil, rows); err == nil {
			results = append(results, string(jsondoc.Doc(doc).Text()))
		}
	}
	return results
}

// After any sequence of changes, the results equal a reduce over all rows at once.
func TestRows_EqualRecomputation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		e := storagetest.NewEnv(t)
		defer e.MustClose(t)
		w, tracker, docs := reduce.NewRowWriter(&sums{}), resultTracker{}, map[string]testDocument{}
		spread := rapid.SampledFrom([]int{1, 3, 50}).Draw(t, "groups")
		rowsMax := rapid.SampledFrom([]int{3, 3, 30}).Draw(t, "rows")
		badOneIn := rapid.SampledFrom([]int{0, 0, 300}).Draw(t, "bad")
		random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				for range rapid.SampledFrom([]int{1, 10, 300}).Draw(t, "documents") {
					id := "things/" + strconv.Itoa(random.IntN(2000))
					th := make(testDocument, random.IntN(rowsMax))
					for i := range th {
						th[i].key, th[i].n = strconv.Itoa(random.IntN(spread)), random.IntN(1000)
						th[i].bad = badOneIn > 0 && random.IntN(badOneIn) == 0
					}
					err := w.Put(t.Context(), id, th.rows())
					if err == nil {
						docs[id] = th
					}
				}
			},
			"delete": func(t *rapid.T) {
				part := rapid.SampledFrom([]int{1, 2, 50}).Draw(t, "delete one in")
				for _, id := range slices.Sorted(maps.Keys(docs)) {
					if random.IntN(part) == 0 {
						delete(docs, id)
						w.Delete(id)
					}
				}
			},
			"restart": func(t *rapid.T) {
				tracker.flush(t, e, w)
				e.Reopen(t)
				w = reduce.NewRowWriter(&sums{})
			},
			"": func(t *rapid.T) {
				tracker.flush(t, e, w)
				tracker.check(t, e, fromScratch(docs))
			},
		})
	})
}

// A transient failure of the function for some rows, such as a timeout, leaves no permanent gap:
// the next change to the group retries the failed node.
func TestRows_RetriesFailedNodes(t *testing.T) {
	f := &sums{}
	e, w, tracker := storagetest.NewEnv(t), reduce.NewRowWriter(f), resultTracker{}
	defer e.MustClose(t)
	docs := map[string]testDocument{}
	put := func(i, n int) {
		id := fmt.Sprintf("%04d", i)
		docs[id] = testDocument{{key: "k", n: n}}
		must(t, w.Put(t.Context(), id, docs[id].rows()))
	}
	for i := range 2000 {
		put(i, 1)
	}
	tracker.flush(t, e, w)
	tracker.check(t, e, fromScratch(docs))

	f.failIf = func(rows []jsondoc.Value) bool { return number(rows[0], "Sum") == 2 }
	put(0, 2)
	tracker.flush(t, e, w)
	tracker.check(t, e, nil)

	f.failIf = nil
	put(1999, 3)
	tracker.flush(t, e, w)
	tracker.check(t, e, fromScratch(docs))
}

// averageReducer computes a naive average, as users often write it. It is wrong when applied to its
// own results, because it ignores their weights.
type averages struct{ sums }

func (*averages) Reduce(_ context.Context, dst []byte, rows []jsondoc.Value) ([]byte, error) {
	var count, sum int64
	for _, r := range rows {
		count += number(r, "Count")
		sum += number(r, "Sum")
	}
	key, _ := rows[0].Field("K")
	var p jsondoc.Parser
	return p.Append(dst, fmt.Appendf(nil, `{"K":%s,"Count":%d,"Sum":%d}`, key.Raw(), count, sum/count))
}

// The function receives all rows of a small group at once, from however many documents, and never
// receives the result for one document alone.
func TestRows_SmallGroupsAreReducedOnce(t *testing.T) {
	e, w, tracker := storagetest.NewEnv(t), reduce.NewRowWriter(&averages{}), resultTracker{}
	defer e.MustClose(t)
	document := func(key string, from, to int) (th testDocument) {
		for n := from; n < to; n++ {
			th = append(th, testDocument{{key: key, n: n}}...)
		}
		return th
	}
	must(t, w.Put(t.Context(), "a", document("few", 180, 185).rows()))
	must(t, w.Put(t.Context(), "b", document("few", 185, 191).rows()))
	must(t, w.Put(t.Context(), "c", document("few", 191, 192).rows()))
	must(t, w.Put(t.Context(), "d", document("many of one", 1000, 3001).rows()))
	tracker.flush(t, e, w)
	tracker.check(t, e, []string{`{"K":"few","Count":12,"Sum":185}`, `{"K":"many of one","Count":2001,"Sum":2000}`})
	must(t, w.Put(t.Context(), "b", document("few", 185, 190).rows()))
	w.Delete("c")
	tracker.flush(t, e, w)
	tracker.check(t, e, []string{`{"K":"few","Count":10,"Sum":184}`, `{"K":"many of one","Count":2001,"Sum":2000}`})
}

func TestGroupID_NamesSortLikeIDs(t *testing.T) {
	last := ""
	for _, g := range []reduce.GroupID{1, 9, 10, 11, 99, 100, 1 << 40, 1<<64 - 1} {
		name := g.String()
		if got, ok := reduce.ParseGroupID(name); got != g || !ok || name <= last {
			t.Errorf("GroupID(%d) has the name %s (previous name %s), which parses to %d, %t; want ascending names that round-trip", g, name, last, got, ok)
		}
		last = name
	}
	for _, name := range []string{"", "a", "1", "a12", "b1", "a0", "a-", "orders/1"} {
		if _, ok := reduce.ParseGroupID(name); ok {
			t.Errorf("ParseGroupID(%q) succeeded, want failure", name)
		}
	}
}
