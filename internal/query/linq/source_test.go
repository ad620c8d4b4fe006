package linq_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/entry/entrytest"
	"github.com/rookerydb/rookery/internal/query/linq"
)

func TestCompile_WhereEntityIsMapsEachCollection(t *testing.T) {
	item := entry.Item{ID: "x/1", Value: entrytest.Parse(t, `{"Name":"Tom"}`).Root()}
	wantCollections := func(text string, want ...string) {
		t.Helper()
		m, err := linq.Compile(text)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, m := range m.PerSource() {
			rows, err := m.Map(t.Context(), item, &entrytest.MapContext{})
			if err != nil || len(rows) != 1 || entrytest.Print(rows[0]) != ` Name="Tom"` {
				t.Errorf("%s: Map() = %v, %v; want one entry with the name Tom", text, rows, err)
			}
			got = append(got, m.Source().Collection)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", text, diff)
		}
	}
	wantCollections(`from a in docs.WhereEntityIs("Cats", "Dogs") select new { a.Name }`, "Cats", "Dogs")
	wantCollections(`from a in docs.WhereEntityIs<Animal>(new string[] { "Cats", "Dogs", "cats" }) select new { a.Name }`, "Cats", "Dogs")
	wantCollections(`docs.WhereEntityIs("Cats").Where(a => a.Name != null).Select(a => new { a.Name })`, "Cats")
	wantCollections(`from a in docs.Cats select new { a.Name }`, "Cats")
}

func TestCompile_RejectsInvalidWhereEntityIs(t *testing.T) {
	wantError := func(text, want string) {
		t.Helper()
		if _, err := linq.Compile(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
	wantError(`from a in docs.WhereEntityIs() select new { a.Name }`, "line 1, column 15: WhereEntityIs needs the names of collections")
	wantError(`from a in docs.WhereEntityIs(Cats) select new { a.Name }`, "line 1, column 30: expected the name of a collection")
	wantError(`from a in docs.Cats.WhereEntityIs("Dogs") select new { a.Name }`, "column 20: WhereEntityIs must be called directly on docs")
}
