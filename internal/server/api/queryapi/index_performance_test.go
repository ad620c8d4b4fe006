package queryapi_test

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestIndexPerformance_IsReportedAndStreamed(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	nextMessage := n.OpenSocket("/databases/db1/indexes/performance/live?name=users/byname")
	apitest.PutUsers(n, "Ada", "Bob")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes",
		`{"Indexes":[`+apitest.UsersByName+`,{"Name":"Other","Maps":["from u in docs.Users select new { u.age }"]}]}`)
	apitest.WaitForIndex(n, "Users/ByName")
	entries := 0.0
	for entries < 2 {
		var msg struct {
			Results []struct {
				Name        string
				Performance []struct{ OutputCount float64 }
			}
		}
		if err := json.Unmarshal([]byte(nextMessage()), &msg); err != nil {
			t.Fatal(err)
		}
		for _, b := range msg.Results[0].Performance {
			entries += b.OutputCount
		}
		if len(msg.Results) != 1 || msg.Results[0].Name != "Users/ByName" || entries > 2 {
			t.Fatalf("message = %+v, want only Users/ByName, with at most 2 entries in total", msg)
		}
	}
	resp := n.Want(http.StatusOK, "GET", "/databases/db1/indexes/performance?name=Users/ByName", "")
	resp.WantField(t, 1.0, "Results", 0, "Performance", 0, "Id")
	resp.WantField(t, "Done", "Results", 0, "Performance", 0, "EndedBy")
	n.Want(http.StatusNotFound, "GET", "/databases/db1/indexes/performance?name=None", "")
}
