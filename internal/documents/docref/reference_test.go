package docref_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docref"
)

// Each case gives an include path and the IDs that it yields. Every value at the path adds its
// IDs and a space, so a value that is not a reference adds only the space.
func TestParse_DerivesIDs(t *testing.T) {
	doc, err := jsondoc.Parse([]byte(`{"A":"companies/1","N":7,"S":"x","L":[{"P":1},{"P":""},{"P":"2"}],"D":{"k/1":{"P":"v/1"}}}`))
	if err != nil {
		t.Fatal(err)
	}
	check := func(include, want string) {
		t.Helper()
		r, got := docref.Parse(include), ""
		fieldpath.Parse(r.Path).WalkReferences(doc.Root(), func(v jsondoc.Value) bool {
			got += strings.Join(r.AppendIDs(nil, v), ",") + " "
			return true
		})
		if got != want {
			t.Errorf("%s: got %q, want %q", include, got, want)
		}
	}
	check("A", "companies/1 ")
	check("N", " ")
	check("N(products/)", "products/7 ")
	check("S[products/{0}-A]", "x,products/x-A ")
	check("L[].P(products/)", "products/1  2,products/2 ")
	check("L[].P", "  2 ")
	check("D.$Keys", "k/1 ")
	check("D.$Values[].P", "v/1 ")
}
