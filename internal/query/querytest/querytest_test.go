package querytest_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/query/querytest"
)

// A query that matches no documents, or all of them, tests little, so at least a third of the
// generated queries must match some but not all.
func TestModel_DrawsSelectiveQueries(t *testing.T) {
	total, selective := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		model := querytest.Model{}
		for _, id := range []string{"things/1", "things/2", "things/3", "things/4", "things/5", "things/6"} {
			model[id] = querytest.DrawDocument(t)
		}
		for range 20 {
			q := model.DrawQuery(t)
			ids := model.Matches(t, q)
			total++
			if len(ids) > 0 && len(ids) < len(model) {
				selective++
			}
		}
	})
	t.Logf("%d of %d queries match some but not all documents", selective, total)
	if selective*3 < total {
		t.Errorf("only %d of %d queries match some but not all documents, want at least a third", selective, total)
	}
}
