package validation_test

import (
	"fmt"
	"runtime"
	"testing"
	"weak"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/validation"
)

func TestCache_EnforcesSchemasThatDoNotFit(t *testing.T) {
	budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 64 << 10})
	cache := validation.NewCache(budget)
	var schemas []*validation.Schema
	for i := range 10 {
		text := fmt.Appendf(nil, `{"ValidatorsPerCollection":{"a":{"Schema":"{\"maxProperties\":%d}"}}}`, i%2)
		set, err := cache.ParseConfiguration(text, nil)
		if err != nil {
			t.Fatal(err)
		}
		schemas = append(schemas, set["a"])
	}
	if stats := budget.Stats(); stats.HeldBytes[memory.Cache] == 0 || stats.HeldBytes[memory.Cache] > stats.LimitBytes[memory.Cache] {
		t.Errorf("the schemas hold %d of %d bytes", stats.HeldBytes[memory.Cache], stats.LimitBytes[memory.Cache])
	}
	runtime.GC()
	doc, _ := jsondoc.Parse([]byte(`{"A":1}`))
	for i, s := range schemas {
		if verdict, err := s.Check(t.Context(), doc); err != nil || (verdict == s.Accepted()) != (i%2 == 1) {
			t.Errorf("schema %d: got %+v, %v", i, verdict, err)
		}
	}
}

// The budget of a server refers to its schemas, so a closed server would never be collected.
func TestCache_SchemaDoesNotKeepTheBudgetAlive(t *testing.T) {
	budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 64 << 20})
	weakBudget := weak.Make(budget)
	text := []byte(`{"ValidatorsPerCollection":{"a":{"Schema":"{}"}}}`)
	set, err := validation.NewCache(budget).ParseConfiguration(text, nil)
	if err != nil {
		t.Fatal(err)
	}
	runtime.GC()
	if weakBudget.Value() != nil {
		t.Error("the budget is still reachable")
	}
	runtime.KeepAlive(set)
}
