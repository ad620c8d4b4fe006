package docapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The client returns its second range, 33 to 64, after using the numbers up to 34, so the third
// range starts at 35. The document Raven/Hilo/users records the highest number that has been
// reserved.
func TestHiLo_ReservesAndReturnsRanges(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantNextRange := func(query string, low, high float64) {
		t.Helper()
		resp := n.Want(http.StatusOK, "GET", "/databases/db1/hilo/next?tag=users&"+query, "")
		resp.WantField(t, low, "Low")
		resp.WantField(t, high, "High")
		resp.WantField(t, "users/", "Prefix")
		resp.WantField(t, "A", "ServerTag")
	}
	wantNextRange("lastBatchSize=0&lastRangeAt=0001-02-01T00%3A00%3A00.0000000&identityPartsSeparator=%2F&lastMax=0", 1, 32)
	wantNextRange("lastBatchSize=0&lastRangeAt=&identityPartsSeparator=/&lastMax=0", 33, 64)
	n.Want(http.StatusNoContent, "PUT", "/databases/db1/hilo/return?tag=users&end=64&last=34", "")
	wantNextRange("lastBatchSize=0&lastRangeAt=&lastMax=0", 35, 66)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=Raven/Hilo/users", "").WantField(t, 66.0, "Results", 0, "Max")
}
