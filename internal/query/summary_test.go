package query_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query"
)

// querySummaries runs a facet or suggestion query and returns its rows as JSON.
func (d *indexedDatabase) querySummaries(t *testing.T, text, params string) []string {
	t.Helper()
	var rows []string
	d.queryEach(t, text, params, wholePage, func(r *query.Result, row *query.Row) {
		out, err := r.AppendRow(nil, row)
		if err != nil {
			t.Fatal(err)
		}
		rows = append(rows, string(out))
	})
	return rows
}

func TestRun_Facets(t *testing.T) {
	x := newIndexedDatabase(t)
	x.write(t, "a", `{"city":"Ulm","size":7,"n":1}`)
	x.write(t, "b", `{"city":"Bonn","size":30,"n":2}`)
	x.write(t, "c", `{"city":"ulm","size":12.5,"n":3}`)
	x.write(t, "d", `{"size":1,"n":4}`)
	f := func(text, params string, want ...string) {
		t.Helper()
		got := x.querySummaries(t, text, params)
		if a, b := strings.Join(got, "\n"), strings.Join(want, "\n"); a != b {
			t.Errorf("%s\n got %s\nwant %s", text, a, b)
		}
	}
	const none = `"Sum":null,"Min":null,"Max":null,"Average":null}`
	const end = `],"RemainingTerms":[],"RemainingTermsCount":0,"RemainingHits":0}`
	f("from Shops select facet(city)", "",
		`{"Name":"city","Values":[{"Name":null,"Range":"NULL","Count":1,`+none+`,{"Name":null,"Range":"bonn","Count":1,`+
			none+`,{"Name":null,"Range":"ulm","Count":2,`+none+end)
	f("from Shops where size > 5 order by size select facet(city, sum(size), avg(size), max(n) as Last, $o) as Towns",
		`{"o":{"termSortMode":"CountDesc","pageSize":1,"includeRemainingTerms":true,"Start":null}}`,
		`{"Name":"Towns","Values":[{"Name":"size","Range":"ulm","Count":2,"Sum":19.5,"Min":null,"Max":null,"Average":9.75},`+
			`{"Name":"Last","Range":"ulm","Count":2,"Sum":null,"Min":null,"Max":3,"Average":null}],"RemainingTerms":["bonn"],"RemainingTermsCount":1,"RemainingHits":1}`)
	f("from index X select facet(size < $a, size >= $a and size <= 20, min(size)), facet(sum(n))", `{"a":7}`,
		`{"Name":"size","Values":[{"Name":"size","Range":"size < 7","Count":1,"Sum":null,"Min":1,"Max":null,"Average":null},`+
			`{"Name":"size","Range":"size >= 7 and size <= 20","Count":2,"Sum":null,"Min":7,"Max":null,"Average":null}`+end,
		`{"Name":"@AllResults","Values":[{"Name":"n","Range":"@AllResults","Count":4,"Sum":10,"Min":null,"Max":null,"Average":null}`+end)
}

func TestRun_Suggestions(t *testing.T) {
	x := newIndexedDatabase(t)
	x.write(t, "a", `{"name":"John"}`)
	x.write(t, "b", `{"name":"Johan"}`)
	x.write(t, "c", `{"name":"Wolfgang"}`)
	f := func(text, params, want string) {
		t.Helper()
		if got := strings.Join(x.querySummaries(t, text, params), " "); got != want {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
	f("from Users select suggest(name, 'johne')", "", `{"Name":"name","Suggestions":["john","johan"]}`)
	f("from Users select suggest(name, $w, $o) as Hints, suggest(name, 'xyz')", `{"w":["wolfgan","jon"],"o":{"pageSize":1,"distance":"JaroWinkler"}}`,
		`{"Name":"Hints","Suggestions":["wolfgang","john"]} {"Name":"name","Suggestions":[]}`)
}
