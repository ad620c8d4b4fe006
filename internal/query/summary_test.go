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
	d.queryEach(t, text, params, unlimitedPage, func(r *query.Result, row *query.Row) {
		out, err := r.AppendRow(nil, row)
		if err != nil {
			t.Fatal(err)
		}
		rows = append(rows, string(out))
	})
	return rows
}

func TestRun_Facets(t *testing.T) {
	d := newIndexedDatabase(t)
	d.write(t, "a", `{"city":"Ulm","size":7,"n":1}`)
	d.write(t, "b", `{"city":"Bonn","size":30,"n":2}`)
	d.write(t, "c", `{"city":"ulm","size":12.5,"n":3}`)
	d.write(t, "d", `{"size":1,"n":4}`)
	wantRows := func(text, params string, want ...string) {
		t.Helper()
		got := d.querySummaries(t, text, params)
		if a, b := strings.Join(got, "\n"), strings.Join(want, "\n"); a != b {
			t.Errorf("%s\n got %s\nwant %s", text, a, b)
		}
	}
	const noAggregates = `"Sum":null,"Min":null,"Max":null,"Average":null}`
	const end = `],"RemainingTerms":[],"RemainingTermsCount":0,"RemainingHits":0}`
	wantRows("from Shops select facet(city)", "",
		`{"Name":"city","Values":[{"Name":null,"Range":"NULL","Count":1,`+noAggregates+`,{"Name":null,"Range":"bonn","Count":1,`+
			noAggregates+`,{"Name":null,"Range":"ulm","Count":2,`+noAggregates+end)
	wantRows("from Shops where size > 5 order by size select facet(city, sum(size), avg(size), max(n) as Last, $o) as Towns",
		`{"o":{"termSortMode":"CountDesc","pageSize":1,"includeRemainingTerms":true,"Start":null}}`,
		`{"Name":"Towns","Values":[{"Name":"size","Range":"ulm","Count":2,"Sum":19.5,"Min":null,"Max":null,"Average":9.75},`+
			`{"Name":"Last","Range":"ulm","Count":2,"Sum":null,"Min":null,"Max":3,"Average":null}],"RemainingTerms":["bonn"],"RemainingTermsCount":1,"RemainingHits":1}`)
	wantRows("from index X select facet(size < $a, size >= $a and size <= 20, min(size)), facet(sum(n))", `{"a":7}`,
		`{"Name":"size","Values":[{"Name":"size","Range":"size < 7","Count":1,"Sum":null,"Min":1,"Max":null,"Average":null},`+
			`{"Name":"size","Range":"size >= 7 and size <= 20","Count":2,"Sum":null,"Min":7,"Max":null,"Average":null}`+end,
		`{"Name":"@AllResults","Values":[{"Name":"n","Range":"@AllResults","Count":4,"Sum":10,"Min":null,"Max":null,"Average":null}`+end)
}

func TestRun_FacetsMergeSpellings(t *testing.T) {
	d := newIndexedDatabase(t)
	d.write(t, "a", `{"at":"2024-03-08","took":"01:00:00"}`)
	d.write(t, "b", `{"at":"2024-03-08T01:00:00+01:00","took":"0.01:00:00.000"}`)
	for _, field := range []string{"at", "took"} {
		got := d.querySummaries(t, "from Shops select facet("+field+")", "")[0]
		if strings.Count(got, `"Range"`) != 1 || !strings.Contains(got, `"Count":2`) {
			t.Errorf("facet(%s) = %s, want one value with a count of 2", field, got)
		}
	}
}

func TestRun_Suggestions(t *testing.T) {
	d := newIndexedDatabase(t)
	d.write(t, "a", `{"name":"John"}`)
	d.write(t, "b", `{"name":"Johan"}`)
	d.write(t, "c", `{"name":"Wolfgang"}`)
	wantRows := func(text, params, want string) {
		t.Helper()
		if got := strings.Join(d.querySummaries(t, text, params), " "); got != want {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
	wantRows("from Users select suggest(name, 'johne')", "", `{"Name":"name","Suggestions":["john","johan"]}`)
	wantRows("from Users select suggest(name, $w, $o) as Hints, suggest(name, 'xyz')", `{"w":["wolfgan","jon"],"o":{"pageSize":1,"distance":"JaroWinkler"}}`,
		`{"Name":"Hints","Suggestions":["wolfgang"]} {"Name":"name","Suggestions":[]}`)
}
