package client_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/client/rql"
	"github.com/rookerydb/rookery/rookerytest"
)

// The tests in this file run copies of code blocks from docs/develop/go-client.md. This test checks
// that each copy matches its block, apart from white space.
func TestRecipes_MatchManual(t *testing.T) {
	readCollapsingSpace := func(name string) string {
		text, err := os.ReadFile(name)
		must(t, err)
		return strings.Join(strings.Fields(string(text)), " ")
	}
	manual, source := readCollapsingSpace("../docs/develop/go-client.md"), readCollapsingSpace("recipes_test.go")
	for _, heading := range []string{"Numbers without gaps", "Replace a document", "Build a query", "Define an index"} {
		block := regexp.MustCompile("(?s)# " + heading + ".*?```go(.*?)```").FindStringSubmatch(manual)
		if block == nil || !strings.Contains(source, block[1]) {
			t.Errorf("the code under %q differs from the code in this file", heading)
		}
	}
}

// bill is the document type of the invoices that the test passes to issue. Order identifies the
// goroutine that stored the invoice.
type bill struct {
	ID    string `json:"-" rookery:"id"`
	Order int
}

// issue stores invoice under the next invoice number. Its body is a code block of
// docs/develop/go-client.md, and must stay identical to it.
func issue(ctx context.Context, store *client.Store, invoice any) error {
	for range 100 {
		last, _, err := client.LoadValue[int](ctx, store, "last-invoice") // 0 before the first
		if err != nil {
			return err
		}
		s := store.SessionWith(client.SessionOptions{ClusterWide: true})
		err = errors.Join(
			s.PutValue("last-invoice", last.Value+1, last.Index),
			s.Store(ctx, invoice, fmt.Sprintf("invoices/%d", last.Value+1)),
		)
		if err == nil {
			err = s.SaveChanges(ctx) // the number and the invoice, or neither
		}
		if _, taken := errors.AsType[*client.ConcurrencyError](err); !taken {
			return err
		}
	}
	return errors.New("no free invoice number")
}

// Concurrent callers get the invoice numbers 1 to 8. Each caller first tries an invoice that cannot
// be saved, which must not use up a number.
func TestRecipe_NumbersWithoutGaps(t *testing.T) {
	const invoices = 8
	store := rookerytest.New(t)
	var all sync.WaitGroup
	for order := range invoices {
		all.Go(func() {
			if issue(t.Context(), store, &object{"Total": func() {}}) == nil {
				t.Error("saved an invoice that cannot be encoded as JSON")
			}
			if err := issue(t.Context(), store, &bill{Order: order}); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	orders := map[int]bool{}
	for number := range invoices {
		orders[load[bill](t, store.Session(), fmt.Sprint("invoices/", number+1)).Order] = true
	}
	if last, _, err := client.LoadValue[int](t.Context(), store, "last-invoice"); err != nil || last.Value != invoices || len(orders) != invoices {
		t.Errorf("the last number is %d (%v) with %d different invoices, want %d", last.Value, err, len(orders), invoices)
	}
}

func TestRecipe_ReplaceADocument(t *testing.T) {
	ctx, store := t.Context(), rookerytest.New(t)
	first := store.Session()
	must(t, first.Store(ctx, &object{"Name": "Ann", "Room": 7}, "employees/1-A", client.InCollection("Employees")))
	must(t, first.SaveChanges(ctx))
	s := store.Session()
	err := s.Store(ctx, &Employee{Name: "Nancy"}, "employees/1-A", client.Overwrite())
	if err == nil {
		err = s.SaveChanges(ctx)
	}
	must(t, err)
	if got := loadRaw(t, store, "employees/1-A"); got["Name"] != "Nancy" || got["Room"] != nil {
		t.Errorf("stored document = %v, want Name Nancy and no Room", got)
	}
}

func TestRecipe_BuildAQueryAndDefineAnIndex(t *testing.T) {
	type Order struct {
		Company string
		Freight int
		ShipTo  object
	}
	ctx, store := t.Context(), rookerytest.New(t)
	spain := object{"Country": "Spain"}
	putDocuments(t, store, map[string]any{"o/1": &Order{"a", 20, spain}, "o/2": &Order{"a", 30, spain}, "o/3": &Order{"b", 200, spain}})
	s := store.Session()
	err := store.PutIndexes(ctx, client.Index{
		Name: "Orders/ByCompany",
		Maps: []string{"from o in docs.Orders select new { o.Company, Count = 1, o.Freight }"},
		Reduce: `from r in results group r by r.Company into g
			select new { Company = g.Key, Count = g.Sum(x => x.Count), Freight = g.Sum(x => x.Freight) }`,
	})
	regulars := rql.FromIndex("Orders/ByCompany").Where(rql.Field("Count").Greater(1))
	must(t, err)
	totals, err := client.All(rql.Query[Order](ctx, s, regulars, nonStale))
	if err != nil || len(totals) != 1 || totals[0].Freight != 50 {
		t.Errorf("index query = %v, %v, want one result with Freight 50", totals, err)
	}
	q := rql.From("Orders").
		Where(rql.Field("ShipTo.Country").In("Spain", "Portugal"), rql.Field("Freight").Between(10, 100)).
		OrderBy(rql.Field("Freight").Descending()).
		Include("Company").
		Limit(25)
	orders, err := client.All(rql.Query[Order](ctx, s, q))
	if err != nil || len(orders) != 2 || orders[0].Freight != 30 {
		t.Errorf("collection query = %v, %v, want 2 orders, the first with Freight 30", orders, err)
	}
}
