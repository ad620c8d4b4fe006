package queryapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestQueries_ComputeAggregates(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	put := func(id int, body string) {
		n.Want(http.StatusCreated, "PUT", fmt.Sprint(apitest.DocsPath, "?id=orders/", id), `{`+body+`,"@metadata":{"@collection":"Orders"}}`)
	}
	run := func(status int, query string) string {
		t.Helper()
		return n.Want(status, "POST", apitest.QueriesPath,
			`{"Query":"`+query+`","WaitForNonStaleResults":true,"QueryParameters":{"one":"1","signed":"+1"}}`).Body
	}
	metadata := regexp.MustCompile(`,"@metadata":\{[^}]*\}`)
	wantResults := func(query, want string) {
		t.Helper()
		var response struct{ Results json.RawMessage }
		err := json.Unmarshal([]byte(run(http.StatusOK, query)), &response)
		if got := metadata.ReplaceAllString(string(response.Results), ""); err != nil || got != want {
			t.Errorf("%s\ngot  %s, %v\nwant %s", query, got, err, want)
		}
	}
	wantResults("from Orders where K = 'a' select count(), sum(N), max(N)", `[{"Count":0,"N":0,"max(N)":null}]`)
	put(1, `"K":"a","N":1,"Count":5`)
	put(2, `"K":"a","N":10,"Count":5,"Next":"orders/1"`)
	put(3, `"K":"b"`)

	const grouped = "from Orders group by K order by max(N) desc select K, avg(N), min(N), max(N)"
	wantResults(grouped, `[{"K":"a","avg(N)":5.5,"min(N)":1,"max(N)":10},{"K":"b","avg(N)":null,"min(N)":null,"max(N)":null}]`)
	wantResults("from Orders group by K where A > 5 select avg(N) as A", `[{"A":5.5}]`)
	wantResults("from Orders group by Count order by count() select key() as K, count() as N", `[{"K":null,"N":1},{"K":5,"N":2}]`)
	wantResults("from Orders select count(*), avg(N)", `[{"Count":3,"avg(N)":5.5}]`)
	wantResults("from Orders as o load o.Next as next select sum(next.N) as S", `[{"S":1}]`)
	wantResults("from Orders select count() limit 1, 1", `[]`)
	wantResults("from Orders order by id() select N limit $one, $one", `[{"N":10}]`)
	wantResults("from Orders group by K where Count = 2 select count(), sum(Count) as S", `[{"Count":2,"S":10}]`)
	wantResults("from Orders group by K filter Count = 2 select K, count()", `[{"K":"a","Count":2}]`)
	wantResults("from Orders select max(N) include timings()", `[{"max(N)":10}]`)
	// A declared function hides the aggregate of the same name.
	wantResults("declare function max(k) { return k + '!'; } from Orders group by K order by K select max(K) as M", `[{"M":"a!"},{"M":"b!"}]`)
	wantResults("declare function min() { return 1; } from Orders select min() as M limit 2", `[{"M":1},{"M":1}]`)

	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=orders/2", "")
	put(1, `"K":"b","N":3`)
	wantResults(grouped, `[{"K":"b","avg(N)":3,"min(N)":3,"max(N)":3}]`)

	for query, want := range map[string]string{
		"from Orders select K, count()":                         "cannot be combined",
		"from Orders order by K select count()":                 "do not support order by",
		"from Orders select max(N), max(N)":                     "duplicate column",
		"from Orders group by K filter Next > 1 or count() > 1": "one condition cannot test both",
		"from Orders limit $signed":                             "non-negative integer",
	} {
		if got := run(http.StatusBadRequest, query); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want an error with %q", query, got, want)
		}
	}
}
