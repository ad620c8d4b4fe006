package docapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestHiLo(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	next := func(query string, low, high float64) {
		t.Helper()
		a := n.Want(http.StatusOK, "GET", "/databases/db1/hilo/next?tag=users&"+query, "")
		a.WantField(t, low, "Low")
		a.WantField(t, high, "High")
		a.WantField(t, "users/", "Prefix")
		a.WantField(t, "A", "ServerTag")
	}
	next("lastBatchSize=0&lastRangeAt=0001-02-01T00%3A00%3A00.0000000&identityPartsSeparator=%2F&lastMax=0", 1, 32)
	next("lastBatchSize=0&lastRangeAt=&identityPartsSeparator=/&lastMax=0", 33, 64)
	n.Want(http.StatusNoContent, "PUT", "/databases/db1/hilo/return?tag=users&end=64&last=34", "")
	next("lastBatchSize=0&lastRangeAt=&lastMax=0", 35, 66)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=Raven/Hilo/users", "").WantField(t, 66.0, "Results", 0, "Max")
}
