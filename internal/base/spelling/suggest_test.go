package spelling_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/spelling"
)

// The arguments of check are a word, the expected suggestion ("" for none), and the candidates,
// separated by spaces. The expected suggestion is always the last candidate, so that it has to win
// by its rank and not by its position.
func TestSuggest(t *testing.T) {
	check := func(word, want, candidates string) {
		t.Helper()
		if got := spelling.Suggest(word, strings.Fields(candidates)...); got != want {
			t.Errorf("%s among %s: got %q, want %q", word, candidates, got, want)
		}
	}
	check("price", "Price", "prices pride Price")
	check("first_name", "FirstName", "first_names FirstName")
	check("Category", "Categories", "Catgory Categories")
	check("People", "Person", "Person")
	check("Szie", "Size", "Side Size")
	check("Prise", "PricePerUnit", "Name PricePerUnit")
	check("Price", "UnitPrice", "PrizeMoney UnitPrice")
	check("X", "", "Y") // no edits are allowed in very short names
	check("Weight", "", "Width Name")
	check("Name", "", "Name")
}
