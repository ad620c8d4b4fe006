package queryapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/monitor/advisor"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
)

const queryStatsPath = "/databases/db1/debug/queries/"

func decodeResults[T any](t *testing.T, response apitest.Response) []T {
	t.Helper()
	var body struct{ Results []T }
	if err := json.Unmarshal([]byte(response.Body), &body); err != nil {
		t.Fatal(err)
	}
	return body.Results
}

func TestShapes_CountEveryKindOnceWithoutValues(t *testing.T) {
	t.Parallel()
	n := apitest.StartWith(t, memfs.New(), apitest.NewHandler, "--Monitoring.SlowQueryInMs=0")
	var puts []string
	for i := range 101 {
		puts = append(puts, fmt.Sprintf(`{"Type":"PUT","Id":"secret/%d","Document":{"N":"secret%[1]d","@metadata":{"@collection":"A"}}}`, i))
	}
	n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, `{"Commands":[`+strings.Join(puts, ",")+`]}`)
	body := func(text string) string { return fmt.Sprintf(`{"Query":%q,"QueryParameters":{"p":"secret1"}}`, text) }
	for _, text := range []string{
		"from A where N = $p // secret", "from A where N = 'secret2'", "from A filter N = 'secret2'",
		"from A where N = $p select facet(N)", "from A select suggest(N, 'secret')",
		"declare function f(a, b = 'secret') { throw a.N } from A as a select f(a)",
		"from A where N = 'secret", "from A where N = secret", "from A filter N = secret", "from A limit $p",
	} {
		n.Do("POST", apitest.QueriesPath, body(text))
	}
	inner := func(text string) string {
		return `{"Method":"POST","Url":"` + apitest.QueriesPath + `","Content":` + body(text) + `}`
	}
	n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[`+inner("from A where N = $p")+","+inner("secret")+`]}`)
	n.Want(http.StatusOK, "POST", apitest.QueriesPath+"?debug=explain", body("from A where N = $p"))
	n.Want(http.StatusOK, "POST", "/databases/db1/streams/queries?format=csv", body("from A where N = $p"))
	n.AwaitStartedOperation(n.Do("PATCH", apitest.QueriesPath, `{"Query":`+body("from A update { throw 'secret' }")+`}`))
	n.AwaitStartedOperation(n.Do("DELETE", apitest.QueriesPath, body("from A where N in ($p, 'secret2')")))

	shapes := n.Want(http.StatusOK, "GET", queryStatsPath+"shapes", "")
	type row struct {
		Kind, Shape            string
		Calls, Errors, Results int
		Advice                 []any
	}
	scriptHash := regexp.MustCompile(` script \w{8} `)
	got := map[string][4]int{}
	for _, s := range decodeResults[row](t, shapes) {
		got[s.Kind+": "+scriptHash.ReplaceAllString(s.Shape, "")] = [4]int{s.Calls, s.Errors, s.Results, len(s.Advice)}
	}
	want := map[string][4]int{
		"query: from A where N = ?":                 {3, 0, 3, 0},
		"query: from A filter N = ?":                {1, 0, 1, 1},
		"query: from A where N = ? select facet(N)": {1, 0, 1, 0},
		"query: from A select suggest(N, ?)":        {1, 0, 1, 0},
		"invalid: (invalid queries)":                {4, 4, 0, 0},
		"query: from A filter N = <field>":          {1, 0, 0, 0},
		"stream: from A where N = ?":                {1, 0, 1, 0},
		"patch: from A update {}":                   {1, 1, 101, 0},
		"delete: from A where N in (?)":             {1, 0, 2, 0},

		"query: declare function f(a, b = ?) {} from A as a select f(a)": {1, 1, 1, 0},
	}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("calls, errors, results and advice (-got +want):\n%s", diff)
	}
	slow := n.Want(http.StatusOK, "GET", queryStatsPath+"slow", "")
	if got := len(decodeResults[any](t, slow)); got != 15 {
		t.Errorf("%d slow queries, want 15", got)
	}
	hints := fmt.Sprint(n.Server.Hints().Examples(alert.SlowQuery, "db1"))
	if !strings.Contains(hints, "uses an index. Its shape is: from A filter N = ?") || strings.Contains(hints, "A stream") {
		t.Errorf("hints = %s, want the filter with its advice, and no stream", hints)
	}
	if all := shapes.Body + slow.Body + hints; strings.Contains(all, "secret") {
		t.Errorf("a value appears in %s", all)
	}
	page := n.Want(http.StatusOK, "GET", queryStatsPath+"shapes?pageSize=2", "")
	page.WantField(t, 15.0, "Calls")
	if got := len(decodeResults[any](t, page)); got != 2 {
		t.Errorf("%d shapes on the page, want 2", got)
	}
	n.Want(http.StatusBadRequest, "GET", queryStatsPath+"slow?pageSize=-1", "")
}

func TestIndexAdvice_DeletingSavesIndexing(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	const shops = `"Maps":["from s in docs.Shops `
	definitions := map[string]string{
		"Wide":      shops + `select new { s.City, s.Size }"],"Fields":{"Size":{"Storage":"Yes"}}`,
		"Narrow":    shops + `select new {City = s.City}"]`,
		"Exact":     shops + `select new { s.City }"],"Fields":{"City":{"Indexing":"Exact"}}`,
		"Filtered":  shops + `where s.Size > 9 select new { s.City }"]`,
		"Renamed":   shops + `select new { City = s.Owner }"]`,
		"Forgotten": shops + `select new { s.Tags }"]`,
	}
	for name, definition := range definitions {
		n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes", fmt.Sprintf(`{"Indexes":[{"Name":%q,%s}]}`, name, definition))
	}
	db, err := n.Server.Database(t.Context(), "db1")
	if err != nil {
		t.Fatal(err)
	}
	mapped := func() (count int64) {
		for _, x := range db.Indexes().All() {
			if err := x.Wait(t.Context()); err != nil {
				t.Fatal(err)
			}
			stats, err := x.Stats()
			if err != nil {
				t.Fatal(err)
			}
			count += stats.Attempts
		}
		return count
	}
	// step checks the advice and the number of maps that one write causes.
	step := func(wantAdvice string, wantMapped int64) []advisor.Advice {
		t.Helper()
		before := mapped()
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=shops/", `{"Size":1,"@metadata":{"@collection":"Shops"}}`)
		gotMapped := mapped() - before
		list := decodeResults[advisor.Advice](t, n.Want(http.StatusOK, "GET", queryStatsPath+"index-advice", ""))
		got := ""
		for _, a := range list {
			got += fmt.Sprintf("%s(%s): %s", a.Kind, a.CoveredBy, a.Command)
		}
		if got != wantAdvice || gotMapped != wantMapped {
			t.Fatalf("advice %q and %d maps, want %q and %d", got, gotMapped, wantAdvice, wantMapped)
		}
		n.Server.Advisor().ReportIndexes(t.Context())
		if hints := n.Server.Hints().Examples(alert.UnusedIndex, "db1"); len(hints) != len(list) {
			t.Errorf("hints = %v, want one for each of %v", hints, list)
		}
		return list
	}
	follow := func(a advisor.Advice) {
		n.Want(http.StatusNoContent, "DELETE", "/databases/db1/indexes?name="+url.QueryEscape(a.Index), "")
	}

	want := decodeResults[any](t, runQuery(n, "from index Narrow where City = 'ulm'"))
	follow(step("CoveredIndex(Wide): rookery index delete URL/db1 'Narrow'", 6)[0])
	if diff := cmp.Diff(decodeResults[any](t, runQuery(n, "from index Wide where City = 'ulm'")), want); diff != "" {
		t.Errorf("results of the covering index (-got +want):\n%s", diff)
	}
	n.AdvanceClock(6 * 24 * time.Hour)
	step("", 5)
	for _, name := range []string{"Wide", "Exact", "Filtered", "Renamed"} {
		runQuery(n, "from index "+name)
	}
	n.AdvanceClock(24 * time.Hour)
	follow(step("UnusedIndex(): rookery index delete URL/db1 'Forgotten'", 5)[0])
	step("", 4)
}
