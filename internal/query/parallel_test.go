package query_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/shoptest"
	"github.com/rookerydb/rookery/internal/storage"
)

func newReportDatabase(t rapid.TB, r *rand.Rand) *testDatabase {
	d := newDatabase(t)
	oddValues := []any{true, "3", "2024-03-31", "01:00:00", []any{2, "ann", nil}, map[string]any{"Units": 1}, 1e308}
	d.update(t, func(tx *storage.WriteTx) error {
		for _, doc := range shoptest.DrawReportDocuments(r, oddValues...) {
			data, err := jsondoc.Parse([]byte(`{"@metadata":{"@collection":"` + doc.Collection + `"},` + doc.Body[1:]))
			if err == nil {
				_, err = d.store.Put(tx, docstore.Put{ID: doc.ID, Data: data})
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	return d
}

// scanRows returns the rows of a query, followed by its total and the number of filtered rows.
func (d *testDatabase) scanRows(ctx context.Context, p *query.Plan, workers *query.Workers) (rows []string, err error) {
	return d.scanPage(ctx, p, workers, query.Page{Size: 1000})
}

func (d *testDatabase) scanPage(ctx context.Context, p *query.Plan, workers *query.Workers, page query.Page) (rows []string, err error) {
	db := d.queryDatabase()
	db.Workers = workers
	err = d.env.View(func(tx *storage.ReadTx) error {
		r, err := p.Run(ctx, tx, db, page)
		if err != nil {
			return err
		}
		defer r.Close()
		for row, err := range r.Rows() {
			if err != nil {
				return err
			}
			text, err := r.AppendRow(nil, &row)
			if rows = append(rows, string(text)); err != nil {
				return err
			}
		}
		rows = append(rows, fmt.Sprint(r.Total, r.Scanned))
		return nil
	})
	return rows, err
}

func TestSameAnswer_OneWorkerAndFour(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		d := newReportDatabase(t, r)
		defer d.close(t)
		run := func(text string, workers *query.Workers) []string {
			p, err := planQuery(t, text, "")
			if err != nil {
				t.Fatalf("%s: %v", text, err)
			}
			rows, err := d.scanRows(t.Context(), p, workers)
			if err != nil || len(rows) == 0 {
				t.Fatalf("%s: got %d lines and %v", text, len(rows), err)
			}
			return rows
		}
		for range 10 {
			text := shoptest.DrawReport(r).RQL
			want := run(text, nil)
			parsed, _ := rql.Parse(text) // The printed query must mean the same.
			if diff := cmp.Diff(want, run(parsed.String(), query.NewEagerWorkers(3))); diff != "" {
				t.Fatalf("%s (-one +four):\n%s", text, diff)
			}
			p, _ := planQuery(t, text, "")
			page := query.Page{Size: 1 + r.IntN(5), SkipTotal: true}
			for _, workers := range []*query.Workers{nil, query.NewEagerWorkers(3)} {
				got, err := d.scanPage(t.Context(), p, workers, page)
				if err != nil || !cmp.Equal(got[:len(got)-1], want[:min(page.Size, len(want)-1)]) {
					t.Fatalf("%s without a total: got %v, %v, want the start of %v", text, got, err, want)
				}
			}
		}
	})
}

func TestRun_FilterOnNoGroupsScansNothing(t *testing.T) {
	t.Parallel()
	d := newReportDatabase(t, rand.New(rand.NewPCG(1, 0)))
	defer d.close(t)
	p, err := planQuery(t, "from Orders filter Missing = 1 and Units = 1 group by Units select Units", "")
	if err != nil {
		t.Fatal(err)
	}
	for _, workers := range []*query.Workers{nil, query.NewEagerWorkers(3)} {
		if got, err := d.scanRows(t.Context(), p, workers); err != nil || !cmp.Equal(got, []string{"0 0"}) {
			t.Errorf("got %q and %v, want no rows, and none scanned", got, err)
		}
	}
}

func TestVisitRows_BlocksHaveTheRowsInOrder(t *testing.T) {
	t.Parallel()
	d := newReportDatabase(t, rand.New(rand.NewPCG(1, 0)))
	defer d.close(t)
	db := d.queryDatabase()
	db.Workers = query.NewEagerWorkers(3)
	for text, isDivided := range map[string]bool{
		"from Orders": true, "from Orders select id(), Price, Lines[].Units, Missing": true,
		"from Orders limit 2, 100": false, "from Orders select distinct Company": false, "from Orders order by id() desc": false,
		"from Orders filter Units > 1": false, "from Orders select Units + 1 as N": false,
		"from Orders as o load o.Company as c select c.Name": false,
	} {
		p, err := planQuery(t, text, "")
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		var mu sync.Mutex
		blocks := map[uint32][]string{}
		newSink := func(worker *query.Result) (func(*query.Row) error, error) {
			return func(row *query.Row) error {
				text, err := worker.AppendRow(nil, row)
				mu.Lock()
				defer mu.Unlock()
				blocks[worker.Block()] = append(blocks[worker.Block()], string(text))
				return err
			}, nil
		}
		err = d.env.View(func(tx *storage.ReadTx) error {
			r, err := p.Run(t.Context(), tx, db, query.Page{Size: math.MaxInt32})
			if err != nil {
				return err
			}
			defer r.Close()
			return r.VisitRows(newSink)
		})
		want, wantErr := d.scanRows(t.Context(), p, nil)
		if err != nil || wantErr != nil || len(blocks) > 1 != isDivided {
			t.Fatalf("%s: got %d blocks and the errors %v and %v, want several blocks: %t", text, len(blocks), err, wantErr, isDivided)
		}
		var got []string
		for _, number := range slices.Sorted(maps.Keys(blocks)) {
			got = append(got, blocks[number]...)
		}
		if diff := cmp.Diff(want[:len(want)-1], got); diff != "" {
			t.Errorf("%s (-Rows +VisitRows):\n%s", text, diff)
		}
	}
}

// countdownContext is canceled after a number of calls of Err.
type countdownContext struct {
	context.Context //nolint:containedctx // It is a context.
	left            atomic.Int32
}

func (c *countdownContext) Err() error {
	if c.left.Add(-1) < 0 {
		return context.Canceled
	}
	return nil
}

// Each query would take years for its first document.
func TestRun_StopsInsideJoinsAndArrays(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	defer d.close(t)
	d.put(t, modelDoc{id: "a", collection: "A", refs: make([]string, 2000)})
	for _, text := range []string{
		"from A unnest refs as a unnest refs as b unnest refs as c unnest refs as d unnest refs as e select count()",
		"from A where " + strings.Repeat("any(refs as r where ", 5) + "r.n < 0)))))",
		"from A as a join A as b on " + strings.Repeat("a.refs[].to = b.refs[].to and ", 5) + "true select id()",
	} {
		p, err := planQuery(t, text, "")
		if err != nil {
			t.Fatal(err)
		}
		ctx := &countdownContext{Context: t.Context()}
		ctx.left.Store(20)
		if _, err := d.scanRows(ctx, p, nil); !errors.Is(err, context.Canceled) {
			t.Errorf("%s: got %v, want the error of the context", text, err)
		}
	}
}
