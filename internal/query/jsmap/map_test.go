package jsmap_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/entry/entrytest"
)

// stallingContext blocks for five seconds in each of its first loads.
type stallingContext struct {
	entrytest.MapContext
	stalls int
}

func (c *stallingContext) Load(id, collection string) (entry.Item, bool, error) {
	if c.stalls > 0 {
		c.stalls--
		<-time.After(5 * time.Second)
	}
	return c.MapContext.Load(id, collection)
}

func TestMap_IndexesDocumentAfterTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := compileFirstMap(t, `map("Users", u => { load("a", "Users"); load("b", "Users"); return { Name: u.Name } })`)
		item := entry.Item{ID: "users/1", Value: entrytest.Parse(t, `{"Name":"Ann"}`).Root()}
		entries, err := m.Map(t.Context(), item, &stallingContext{stalls: 2})
		if err != nil || len(entries) != 1 {
			t.Errorf("got %d entries and the error %v, want one entry", len(entries), err)
		}
	})
}
