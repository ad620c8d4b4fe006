package api_test

import (
	"net/http"
	"runtime"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// Large bodies take many times their length in memory: who finds no room waits for it, and small ones do not.
func TestPutDocument_WaitsForRoomForALargeBody(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	release := api.FillParseBudget(n.Handler)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=small", `{}`)
	large := make(chan apitest.Response, 1)
	go func() {
		defer close(large)
		large <- n.Do("PUT", apitest.DocsPath+"?id=large", `{"a":"`+strings.Repeat("x", web.LargeBodyBytes)+`"}`)
	}()
	for api.ParseBudgetWaiters(n.Handler) == 0 && len(large) == 0 {
		runtime.Gosched()
	}
	n.Want(http.StatusNotFound, "HEAD", apitest.DocsPath+"?id=large", "")
	release()
	if a := <-large; a.Status != http.StatusCreated {
		t.Errorf("got %d %s", a.Status, a.Body)
	}
	api.FillParseBudget(n.Handler)() // all of it was given back
}
