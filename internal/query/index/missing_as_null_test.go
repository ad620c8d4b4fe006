package index_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// Missing fields can be indexed as null in both languages. Of the four order lines, two lack B and
// one has B = null. The first order has several entries, whose fields may share one backing array,
// so adding a null to one entry must not overwrite a field of the next.
func TestMissingFieldsAsNull(t *testing.T) {
	db := openDatabase(t)
	db.put("Orders", map[string]string{"o/1": `{"Lines":[{},{"A":1},{"B":2}]}`, "o/2": `{"Lines":[{"A":1,"B":null}]}`})
	for _, mapText := range []string{
		"from o in docs.Orders from l in o.Lines select new { l.A, l.B }", "map('Orders', o => o.Lines.map(l => ({ A: l.A, B: l.B })))",
	} {
		for setting, want := range map[string]int{"true": 3, "false": 1} {
			x := db.define("A", fmt.Sprintf(`{"Name":"A","Maps":[%q],"Configuration":{"Indexing.IndexMissingFieldsAsNull":%q}}`, mapText, setting))
			if got := db.countHits(x, inverted.Equal{Field: "B", Value: parseValue(t, "null")}); got != want {
				t.Errorf("%s, %s: %d entries with B = null, want %d", mapText, setting, got, want)
			}
			must(t, db.indexes.ApplyDefinitions(nil, nil))
		}
	}
	d, err := index.ParseDefinition([]byte(`{"Name":"A","Maps":["from o in docs.Orders select new { o.A }"],"Configuration":{"Indexing.IndexMissingFieldsAsNull":"yes"}}`))
	must(t, err)
	if err := db.indexes.Check(d); err == nil || !strings.Contains(err.Error(), `is "yes", not true or false`) {
		t.Errorf("Check() = %v, want an error about the invalid boolean setting", err)
	}
}

// An entry without fields is dropped unless the definition keeps it. In a map-reduce index, it
// belongs to the group with a null key.
func TestEntriesWithoutFields(t *testing.T) {
	db := openDatabase(t)
	db.put("Orders", map[string]string{"o/1": `{"A":1}`, "o/2": `{"A":null}`, "o/3": `{"B":1}`})
	for _, mapText := range []string{"from o in docs.Orders select new { o.A }", "map('Orders', o => ({ A: o.A }))"} {
		for setting, want := range map[string]int{"true": 3, "false": 2} {
			x := db.define("A", fmt.Sprintf(`{"Name":"A","Maps":[%q],"Configuration":{"Indexing.IndexEmptyEntries":%q}}`, mapText, setting))
			if got := db.countHits(x, inverted.All{}); got != want {
				t.Errorf("%s, %s: %d entries, want %d", mapText, setting, got, want)
			}
			must(t, db.indexes.ApplyDefinitions(nil, nil))
		}
	}
	x := db.define("B", `{"Name":"B","Maps":["from o in docs.Orders select new { o.A }"],"Reduce":"from r in results group r by r.A into g select new { A = g.Key }"}`)
	if got := db.countHits(x, inverted.All{}); got != 2 {
		t.Errorf("%d groups, want 2", got)
	}
}

// countHits waits for the index and returns the number of entries, not documents, that match q.
func (db *testDatabase) countHits(x *index.Index, q inverted.Query) int {
	db.t.Helper()
	must(db.t, x.Wait(db.t.Context()))
	sn, err := x.OpenSnapshot()
	must(db.t, err)
	defer sn.Close()
	found, err := sn.Reader.Search(db.t.Context(), inverted.Request{Query: q, KeepDuplicates: true})
	must(db.t, err)
	return found.Total
}
