package executor_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/shape"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// measure returns the statistics of the queries in run. They must have one shape, with the given
// advice, or with none if wantAdvice is empty.
func (n *node) measure(wantAdvice shape.AdviceKind, run func()) shape.Stats {
	n.t.Helper()
	table := shape.NewTable(shape.Options{Now: time.Now})
	stop := n.Track(n.db, table)
	defer stop()
	run()
	list := table.List()
	var got shape.AdviceKind
	for _, a := range list[0].Advice {
		got += a.Kind
	}
	if len(list) != 1 || got != wantAdvice {
		n.t.Fatalf("statistics = %+v, want one shape with the advice %q", list, wantAdvice)
	}
	return list[0]
}

func (n *node) putItems(count int) {
	batch := &database.Batch{}
	for i := range count {
		data := n.parse(fmt.Sprintf(`{"N":%d,"Name":"Item%[1]d","@metadata":{"@collection":"Items"}}`, i))
		batch.Commands = append(batch.Commands, &database.Put{In: docstore.Put{ID: fmt.Sprint("items/", i), Data: data}})
	}
	n.must(n.db.Do(n.t.Context(), batch))
}

func TestAdvice_FilterToWhereScansNothing(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.putItems(300)
	for _, c := range [][]string{
		{"from Items filter N = ? and Name = ?", "7", "'item7'"},
		{"from Items as i filter i.N between ? and ?", "7", "8"},
		{"from Items filter not N > ?", "1"},
		{"from Items filter exists(N) and (N in (?) or startsWith(Name, ?))", "7", "'Item299'"},
		{"from Items where startsWith(id(), ?) filter exact(Name = ?)", "'items/'", "'Item7'"},
	} {
		run := func(text string) []string {
			for _, value := range c[1:] {
				text = strings.Replace(text, "?", value, 1)
			}
			return slices.Sorted(slices.Values(n.queryIDs(executor.NewRequest(text, nil))))
		}
		var got, want []string
		before := n.measure(shape.FilterToWhere, func() { want = run(c[0]) })
		after := n.measure("", func() { got = run(before.Advice[0].Query) })
		if len(want) == 0 || !slices.Equal(got, want) || before.Scanned != 300 || after.Scanned != 0 {
			t.Errorf("%s: results %v, want %v; scanned %d and then %d, want 300 and 0", c[0], got, want, before.Scanned, after.Scanned)
		}
	}
}

func TestAdvice_StreamResultsSkipsNothing(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.putItems(10_100)
	var got, want []string
	before := n.measure(shape.StreamResults, func() {
		for start := 0; start < 10_100; start += 2010 {
			want = append(want, n.queryIDs(executor.NewRequest(fmt.Sprintf("from Items limit %d, 2010", start), nil))...)
		}
	})
	after := n.measure("", func() {
		q, err := n.Query(t.Context(), n.source(), executor.NewRequest(before.Advice[0].Query, nil))
		n.must(err)
		q.Stream = true
		n.must(q.Run(t.Context(), func(result *query.Result) error {
			for row, err := range result.Rows() {
				n.must(err)
				got = append(got, row.Document.ID)
			}
			return nil
		}))
	})
	if !slices.Equal(got, want) || before.Skipped+before.Results != 40_250 || after.Skipped+after.Results != 10_100 {
		t.Errorf("paging: %+v, streaming: %+v; want the same results from 40250 and 10100 documents", before.Counters, after.Counters)
	}
}

func TestAdvice_StopWaitingEndsWaits(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t)
		n.putShops()
		request := executor.NewRequest("from Shops where City = 'Ulm'", nil)
		request.Freshness = executor.Freshness{Wait: true, Timeout: time.Second}
		run := func() {
			n.queryIDs(request)
			// As in a multi_get, the index is opened before the query is planned again and runs.
			var snapshots executor.IndexSnapshotSet
			defer snapshots.Close()
			q, err := n.Query(t.Context(), n.source(), request)
			n.must(err)
			q, err = n.Query(t.Context(), executor.Source{DB: n.db, Index: snapshots.Open(t.Context(), q)}, request)
			n.must(err)
			n.must(q.Run(t.Context(), func(*query.Result) error { return nil }))
		}
		n.measure("", run) // the index keeps up
		n.db.Indexes().Pause()
		synctest.Wait()
		n.putShops()
		before := n.measure(shape.StopWaiting, run)
		request.Freshness.Wait = false
		after := n.measure("", run)
		if before.Waits != 2 || before.TotalSeconds != 2 || after.Waits != 0 || after.StaleCalls != 2 || after.Results != before.Results {
			t.Errorf("before: %+v, after: %+v; want two waits of a second, and then none", before, after)
		}
	})
}
