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
// rows with a field named Bad, and whenever failIf is set and returns true. calls counts the calls
// of Reduce, and rows the rows passed to them.
type sumReducer struct {
	calls, rows int
	failIf      func(rows []jsondoc.Value) bool
}

var errBadRow = errors.New("a bad row")

func (*sumReducer) AppendKey(dst []jsondoc.Value, row jsondoc.Value) ([]jsondoc.Value, error) {
	k, _ := row.Field("K")
	return append(dst, k), nil
}

func (s *sumReducer) Reduce(_ context.Context, dst []byte, rows []jsondoc.Value) ([]byte, error) {
	s.calls++
	s.rows += len(rows)
	if s.failIf != nil && s.failIf(rows) {
		return nil, errBadRow
	}
	var key jsondoc.Value
	var count, sum, largest int64
	for i, r := range rows {
		if _, bad := r.Field("Bad"); bad {
			return nil, errBadRow
		}
		key, _ = r.Field("K")
		count += intField(r, "Count")
		sum += intField(r, "Sum")
		if m := intField(r, "Max"); i == 0 || m > largest {
			largest = m
		}
	}
	var p jsondoc.Parser
	return p.Append(dst, fmt.Appendf(nil, `{"K":%s,"Count":%d,"Sum":%d,"Max":%d}`, key.Raw(), count, sum, largest))
}

func intField(r jsondoc.Value, name string) int64 {
	v, _ := r.Field(name)
	n, _ := v.Int64()
	return n
}

// testDocument produces one row for each of its items. key is the row's group, n is the number to
// aggregate, and bad makes sumReducer fail for the row.
type testDocument []struct {
	key string
	n   int
	bad bool
}

func (testDoc testDocument) rows() (rows []entry.Entry) {
	for _, it := range testDoc {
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

// flush flushes w and applies the reported changes to r. It checks that groups are reported in ID
// order, and only if their result has changed or their reduce has failed.
func (r resultTracker) flush(t rapid.TB, env *storagetest.Env, w flusher) {
	t.Helper()
	last := reduce.GroupID(0)
	must(t, env.Update(func(tx *storage.WriteTx) error {
		return w.Flush(context.Background(), tx, func(c reduce.Change) error {
			if c.Group <= last {
				t.Errorf("group %d was reported after %d", c.Group, last)
			}
			last = c.Group
			before, existed := r[c.Group]
			delete(r, c.Group)
			if c.Result != nil {
				r[c.Group] = string(c.Result.Text())
			}
			if c.Err == nil && (!existed && c.Result == nil || existed && c.Result != nil && before == r[c.Group]) {
				t.Errorf("group %d was reported without a change: %s", c.Group, c.Result.Text())
			}
			return nil
		})
	}))
}

// check compares the reported results with the stored ones and with want, and runs View.Check.
func (r resultTracker) check(t rapid.TB, env *storagetest.Env, want []string) {
	t.Helper()
	must(t, env.View(func(tx *storage.ReadTx) error {
		v := reduce.NewView(tx)
		for err := range v.Check() {
			t.Errorf("check: %v", err)
		}
		stored := resultTracker{}
		for c, err := range v.Results(0) {
			must(t, err)
			if c.Result != nil {
				stored[c.Group] = string(c.Result.Text())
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
func reduceFromScratch(docs map[string]testDocument) (results []string) {
	byKey := map[string][]jsondoc.Value{}
	for _, testDoc := range docs {
		for i, r := range testDoc.rows() {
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
			byKey[testDoc[i].key] = append(byKey[testDoc[i].key], doc.Root())
		}
	}
	for _, rows := range byKey {
		if doc, err := new(sumReducer).Reduce(context.Background(), nil, rows); err == nil {
			results = append(results, string(jsondoc.Doc(doc).Text()))
		}
	}
	return results
}

// After any sequence of changes, the results equal a reduce over all rows at once. Put reduces the
// rows that one document has in the same group immediately. If one of these is bad, Put fails, and
// the document keeps its previous rows.
func TestRows_EqualRecomputation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		env := storagetest.NewEnv(t)
		defer env.MustClose(t)
		w, tracker, docs := reduce.NewRowWriter(&sumReducer{}), resultTracker{}, map[string]testDocument{}
		groupCount := rapid.SampledFrom([]int{1, 3, 50}).Draw(t, "groups")
		rowsMax := rapid.SampledFrom([]int{3, 3, 30}).Draw(t, "rows")
		badOneIn := rapid.SampledFrom([]int{0, 0, 300}).Draw(t, "bad")
		random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				for range rapid.SampledFrom([]int{1, 10, 300}).Draw(t, "documents") {
					id := "things/" + strconv.Itoa(random.IntN(2000))
					testDoc := make(testDocument, random.IntN(rowsMax))
					for i := range testDoc {
						testDoc[i].key, testDoc[i].n = strconv.Itoa(random.IntN(groupCount)), random.IntN(1000)
						testDoc[i].bad = badOneIn > 0 && random.IntN(badOneIn) == 0
					}
					err := w.Put(t.Context(), id, testDoc.rows())
					if err == nil {
						docs[id] = testDoc
					}
				}
			},
			"delete": func(t *rapid.T) {
				deleteOneIn := rapid.SampledFrom([]int{1, 2, 50}).Draw(t, "delete one in")
				for _, id := range slices.Sorted(maps.Keys(docs)) {
					if random.IntN(deleteOneIn) == 0 {
						delete(docs, id)
						w.Delete(id)
					}
				}
			},
			"restart": func(t *rapid.T) {
				tracker.flush(t, env, w)
				env.Reopen(t)
				w = reduce.NewRowWriter(&sumReducer{})
			},
			"": func(t *rapid.T) {
				tracker.flush(t, env, w)
				tracker.check(t, env, reduceFromScratch(docs))
			},
		})
	})
}

// A transient failure of the function for some rows, such as a timeout, leaves no permanent gap:
// the next change to the group retries the failed node. The function fails for the first leaf,
// which holds document 0, and the group then has no result. The next change is to document 1999, in
// the last leaf.
func TestRows_RetriesFailedNodes(t *testing.T) {
	reducer := &sumReducer{}
	env, w, tracker := storagetest.NewEnv(t), reduce.NewRowWriter(reducer), resultTracker{}
	defer env.MustClose(t)
	docs := map[string]testDocument{}
	put := func(i, n int) {
		id := fmt.Sprintf("%04d", i)
		docs[id] = testDocument{{key: "k", n: n}}
		must(t, w.Put(t.Context(), id, docs[id].rows()))
	}
	for i := range 2000 {
		put(i, 1)
	}
	tracker.flush(t, env, w)
	tracker.check(t, env, reduceFromScratch(docs))

	reducer.failIf = func(rows []jsondoc.Value) bool { return intField(rows[0], "Sum") == 2 }
	put(0, 2)
	tracker.flush(t, env, w)
	tracker.check(t, env, nil)

	reducer.failIf = nil
	put(1999, 3)
	tracker.flush(t, env, w)
	tracker.check(t, env, reduceFromScratch(docs))
}

// averageReducer computes a naive average, as users often write it, and returns it in the field
// Sum. It is wrong when applied to its own results, because it ignores their weights.
type averageReducer struct{ sumReducer }

func (*averageReducer) Reduce(_ context.Context, dst []byte, rows []jsondoc.Value) ([]byte, error) {
	var count, sum int64
	for _, r := range rows {
		count += intField(r, "Count")
		sum += intField(r, "Sum")
	}
	key, _ := rows[0].Field("K")
	var p jsondoc.Parser
	return p.Append(dst, fmt.Appendf(nil, `{"K":%s,"Count":%d,"Sum":%d}`, key.Raw(), count, sum/count))
}

// The function receives all rows of a small group at once, even if they come from several
// documents, as in the group "few". The group "many of one" has many rows of one document, whose
// result must not be passed to the function a second time. In either case, reducing a partial
// result would make averageReducer compute a wrong average. The averages are in the field Sum of
// the expected results.
func TestRows_SmallGroupsAreReducedOnce(t *testing.T) {
	env, w, tracker := storagetest.NewEnv(t), reduce.NewRowWriter(&averageReducer{}), resultTracker{}
	defer env.MustClose(t)
	document := func(key string, from, to int) (testDoc testDocument) {
		for n := from; n < to; n++ {
			testDoc = append(testDoc, testDocument{{key: key, n: n}}...)
		}
		return testDoc
	}
	must(t, w.Put(t.Context(), "a", document("few", 180, 185).rows()))
	must(t, w.Put(t.Context(), "b", document("few", 185, 191).rows()))
	must(t, w.Put(t.Context(), "c", document("few", 191, 192).rows()))
	must(t, w.Put(t.Context(), "d", document("many of one", 1000, 3001).rows()))
	tracker.flush(t, env, w)
	tracker.check(t, env, []string{`{"K":"few","Count":12,"Sum":185}`, `{"K":"many of one","Count":2001,"Sum":2000}`})
	must(t, w.Put(t.Context(), "b", document("few", 185, 190).rows()))
	w.Delete("c")
	tracker.flush(t, env, w)
	tracker.check(t, env, []string{`{"K":"few","Count":10,"Sum":184}`, `{"K":"many of one","Count":2001,"Sum":2000}`})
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
