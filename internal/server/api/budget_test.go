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

// Parsing a large body takes many times its length in memory, so large bodies share a memory budget
// (web.NewParseBudget). A request with a large body waits while that budget is exhausted. Small
// requests do not wait.
func TestPutDocument_LargeBodyWaitsForMemoryBudget(t *testing.T) {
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
	if resp := <-large; resp.Status != http.StatusCreated {
		t.Errorf("large PUT returned %d %s, want 201", resp.Status, resp.Body)
	}
	// Acquire the whole budget and release it at once. This blocks if a request has not released
	// its share.
	api.FillParseBudget(n.Handler)()
}
