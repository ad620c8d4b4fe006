package docapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// An include that finds nothing selects the general path.
func TestLoad_GivesSameResponseForVeryManyIDs(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"N":1}`)
	body := `{"Ids":["a",null,` + strings.Repeat(`"missing",`, 10_000) + `"A"]}`
	got := n.Want(http.StatusOK, "POST", apitest.DocsPath, body)
	want := n.Want(http.StatusOK, "POST", apitest.DocsPath+"?include=Other", body)
	if got.Body != want.Body || got.Header.Get("Etag") != want.Header.Get("Etag") {
		t.Errorf("got %v %.300s, want %v %.300s", got.Header, got.Body, want.Header, want.Body)
	}
}
