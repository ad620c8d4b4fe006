package database_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/validation"
)

// The writer has no account, so it would accept the document if it checked it again.
func TestDo_DoesNotRepeatFailedValidationInWriter(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	schema, err := validation.Compile(t.Context(), `{"properties":{"A":{"pattern":"(?=(a|b)*$)"}}}`)
	if err != nil {
		t.Fatal(err)
	}
	db.Store().Configure(func(c *docpolicy.Config) { c.Schemas = validation.Set{"@empty": schema} })
	account := memory.NewBudget(memory.BudgetOptions{LimitBytes: 1 << 20}).Open(memory.Holder{})
	defer account.Close()

	data, _ := jsondoc.Parse([]byte(`{"A":"` + strings.Repeat("a", 30_000) + `"}`))
	put := &database.Put{In: docstore.Put{ID: "a", Data: data}}
	if err := db.Do(memory.NewContext(t.Context(), account), put); !memory.IsRefusal(err) {
		t.Errorf("got %v, want the limit of the account", err)
	}
	if err := db.Do(t.Context(), put); err != nil {
		t.Errorf("without an account: %v", err)
	}
}
