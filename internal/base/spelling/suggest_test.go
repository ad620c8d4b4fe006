package spelling_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/spelling"
)

func TestSuggest(t *testing.T) {
	f := func(word, want, candidates string) {
		t.Helper()
		if got := spelling.Suggest(word, strings.Fields(candidates)...); got != want {
			t.Errorf("%s among %s: got %q, want %q", word, candidates, got, want)
		}
	}
	f("price", "Price", "prices pride Price")
	f("first_name", "FirstName", "first_names FirstName")
	f("Category", "Categories", "Catgory Categories")
	f("People", "Person", "Person")
	f("Szie", "Size", "Side Size")
	f("Prise", "PricePerUnit", "Name PricePerUnit")
	f("Price", "UnitPrice", "PrizeMoney UnitPrice")
	f("X", "", "Y") // no edits are allowed in very short names
	f("Weight", "", "Width Name")
	f("Name", "", "Name")
}
