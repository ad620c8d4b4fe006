package queryapi_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestQueries_FilterStopsAtFullPageWithoutTotal(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	for i := range 30 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprint("/databases/db1/docs?collection=Items&id=items/", 100+i), fmt.Sprintf(`{"N":%d}`, i))
	}
	for _, source := range []string{"from Items", "from Items where N >= 0", "from Items where N >= 0 order by N"} {
		etags := map[string]bool{}
		for skips, want := range map[bool][2]float64{false: {10, 30}, true: {3, 7}} {
			const format = `{"Query":"%s filter N %% 3 = 0 limit 1, 2","SkipStatistics":%t,"WaitForNonStaleResults":true}`
			response := n.Want(http.StatusOK, "POST", apitest.QueriesPath, fmt.Sprintf(format, source, skips))
			response.WantField(t, want[0], "TotalResults")
			response.WantField(t, want[1], "ScannedResults")
			response.WantField(t, 3.0, "Results", 0, "N")
			response.WantField(t, 6.0, "Results", 1, "N")
			etags[response.Header.Get("ETag")] = true
		}
		if len(etags) != 2 {
			t.Errorf("%s: the partial and the exact total have the same ETag", source)
		}
	}
}

// A document of more than 16 KiB is printed and parsed for its row, and a small one is not.
func TestStreams_CSVIsSameForSmallAndLargeDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	export := func(padding int) (files []string) {
		for i, value := range []string{`"a,b"`, `1.50`, `null`, `{"B":"07"}`, `{}`, `[{"B":1},{"B":[2]}]`, `"true"`, `"\u00e9\n"`} {
			body := fmt.Sprintf(`{"A":%s,"a.b":%d,"@metadata":{"@collection":"Items","Pad":%q}}`, value, i, strings.Repeat("x", padding))
			n.Want(http.StatusCreated, "PUT", fmt.Sprint("/databases/db1/docs?id=Items/", i), body)
		}
		for _, clause := range []string{"", "select A", "select A.B, Missing", "select A[].B as A, A.Length", "select id(), A"} {
			for _, fields := range []string{"", "&field=A", "&field=A.B&field=@collection&field=@id"} {
				path := "/databases/db1/streams/queries?format=csv&query=" + url.QueryEscape("from Items "+clause) + fields
				files = append(files, n.Want(http.StatusOK, "GET", path, "").Body)
			}
		}
		return files
	}
	if diff := cmp.Diff(export(0), export(20_000)); diff != "" {
		t.Errorf("CSV files (-small +large):\n%s", diff)
	}
}

// The collection is large enough for several workers, and only one of them sees its last document.
func TestStreams_CSVOfLargeCollectionHasOneFormAndOrder(t *testing.T) {
	t.Parallel()
	tiertest.Medium(t)
	const count = 10 * 2048
	n := apitest.Start(t)
	var commands []string
	var plain, quoted strings.Builder
	for i := range count {
		commands = append(commands, fmt.Sprintf(`{"Type":"PUT","Id":"i/%d","Document":{"N":%[1]d,"S":"x","@metadata":{"@collection":"Items"}}}`, i))
		fmt.Fprintf(&plain, "%d,x\n", i)
		fmt.Fprintf(&quoted, "%d,\"x\"\n", i)
	}
	n.Want(http.StatusCreated, "POST", "/databases/db1/bulk_docs", `{"Commands":[`+strings.Join(commands, ",")+"]}")
	wantCSV := func(want string) {
		t.Helper()
		for _, source := range []string{"queries?query=from+Items+select+N,S", "queries?query=from+Items", "docs?fromEtag=0"} {
			got := n.Want(http.StatusOK, "GET", "/databases/db1/streams/"+source+"&format=csv&field=N&field=S", "").Body
			if got != want {
				t.Errorf("%s: got %d bytes that begin with %.20q, want %d that begin with %.20q", source, len(got), got, len(want), want)
			}
		}
	}
	wantCSV("N,S\n" + plain.String())
	n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?collection=Items&id=last", `{"N":"y","S":"z"}`)
	wantCSV(`"N","S"` + "\n" + quoted.String() + `"y","z"` + "\n")
}
