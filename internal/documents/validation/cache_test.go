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

func TestCache_ReusesPreparedSchemas(t *testing.T) {
	for _, limitBytes := range []int64{1 << 10, 64 << 20} { // without and with room for the schema
		cache := validation.NewCache(memory.NewBudget(memory.BudgetOptions{LimitBytes: limitBytes}))
		parse := func(text string) *validation.Schema {
			set, err := cache.ParseConfiguration([]byte(text), nil)
			if err != nil {
				t.Fatal(err)
			}
			return set["a"]
		}
		const text = `{"ValidatorsPerCollection":{"A":{"Schema":"false"}}}`
		prepared, err := cache.Prepare(t.Context(), []byte(text), nil)
		if err != nil {
			t.Fatal(err)
		}
		runtime.GC()
		s := parse(text)
		if parse(text) != s {
			t.Errorf("limit %d: a prepared schema was compiled again", limitBytes)
		}
		if parse(`{"ValidatorsPerCollection":{"A":{"Schema":"true"}}}`) == s {
			t.Errorf("limit %d: a prepared schema was used for another text", limitBytes)
		}
		prepared.Close()
		if parse(text) == s {
			t.Errorf("limit %d: the cache keeps a schema after Close", limitBytes)
		}
		doc, _ := jsondoc.Parse([]byte(`{}`))
		if verdict, err := s.Check(t.Context(), doc); err != nil || verdict == s.Accepted() {
			t.Errorf("limit %d: got %+v, %v, want a violation", limitBytes, verdict, err)
		}
	}
}

func TestCache_ReleasesRejectedConfiguration(t *testing.T) {
	budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 64 << 20})
	text := []byte(`{"ValidatorsPerCollection":{"a":{"Schema":"{}"},"b":{"Schema":"{"}}}`)
	if _, err := validation.NewCache(budget).Prepare(t.Context(), text, nil); err == nil {
		t.Fatal("an invalid schema was accepted")
	}
	if got := budget.Stats().HeldBytes[memory.Cache]; got != 0 {
		t.Errorf("the cache holds %d bytes, want 0", got)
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
