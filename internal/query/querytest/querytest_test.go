package querytest_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/query/querytest"
)

// Queries that match no documents, or all of them, test little.
func TestShelf_AsksWhatMatches(t *testing.T) {
	asked, telling := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		shelf := querytest.Shelf{}
		for _, id := range []string{"things/1", "things/2", "things/3", "things/4", "things/5", "things/6"} {
			shelf[id] = querytest.Document(t)
		}
		for range 20 {
			q := shelf.Question(t)
			ids := shelf.Matches(t, q)
			asked++
			if len(ids) > 0 && len(ids) < len(shelf) {
				telling++
			}
		}
	})
	t.Logf("%d of %d queries match some but not all documents", telling, asked)
	if telling*3 < asked {
		t.Errorf("only %d of %d queries match some but not all documents", telling, asked)
	}
}
