package api_test

import (
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func startSmallNode(t *testing.T) *apitest.Node {
	t.Helper()
	return apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), api.New, "--Memory.LimitInMb=128")
}

// fillPool takes all memory of a kind, apart from the reserve, until release is called.
func fillPool(n *apitest.Node, kind memory.Kind) (release func()) {
	budget := n.Server.Memory()
	first, second := budget.Open(memory.Holder{Kind: kind}), budget.Open(memory.Holder{Kind: kind})
	first.ForceGrow(budget.Stats().LimitBytes[kind] / 2)
	second.ForceGrow(budget.Stats().LimitBytes[kind] / 2)
	return func() {
		first.Close()
		second.Close()
	}
}

func documentOfSize(bytes int) string { return `{"a":"` + strings.Repeat("x", bytes) + `"}` }

func TestMemory_LargeWorkWaitsAndSmallWorkDoesNot(t *testing.T) {
	t.Parallel()
	n := startSmallNode(t)
	f := func(want int, method, path, body string) {
		t.Helper()
		release := fillPool(n, memory.Job)
		result := make(chan apitest.Response, 1)
		go func() {
			defer close(result)
			result <- n.Do(method, "/databases/db1/"+path, body)
		}()
		for n.Server.Memory().Stats().Waiting == 0 && len(result) == 0 {
			runtime.Gosched()
		}
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=small", `{}`)
		n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=small", "")
		if len(result) > 0 {
			t.Errorf("%s %s has not waited for memory", method, path)
		}
		release()
		if got := <-result; got.Status != want {
			t.Errorf("%s %s: got %d %.200s, want %d", method, path, got.Status, got.Body, want)
		}
	}
	f(http.StatusCreated, "PUT", "docs?id=large", documentOfSize(1<<20))
	f(http.StatusCreated, "POST", "bulk_docs", `{"Commands":[{"Type":"PUT","Id":"b","Document":`+documentOfSize(3<<20)+`}]}`)
	f(http.StatusOK, "GET", "docs?id=large", "")
	f(http.StatusOK, "GET", "docs?id=small&id=large", "")
	f(http.StatusOK, "GET", "docs?startsWith=large", "")
	f(http.StatusOK, "POST", "multi_get", `{"Requests":[{"Url":"/docs?id=large"}]}`)

	// Only the writer finds out that the second increment rewrites a large document. The first must
	// still count once.
	increment := `{"DocumentId":%q,"Operations":[{"Type":"Increment","CounterName":"n","Delta":1}]}`
	f(http.StatusOK, "POST", "counters", fmt.Sprintf(`{"Documents":[`+increment+","+increment+`]}`, "small", "large"))
	for _, id := range []string{"small", "large"} {
		counters := n.Want(http.StatusOK, "GET", "/databases/db1/counters?docId="+id, "")
		if got := counters.Get(t, "Counters", 0, "TotalValue"); got != 1.0 {
			t.Errorf("the counter of %s is %v, want 1", id, got)
		}
	}
}

func TestMemory_RefusesBodyThatExpandsBeyondTheLimit(t *testing.T) {
	t.Parallel()
	n := startSmallNode(t)
	got := n.Want(http.StatusRequestEntityTooLarge, "POST", apitest.DocsPath+"?include=A", `{"Ids":[`+strings.Repeat(`"",`, 400_000)+`""]}`)
	if !strings.Contains(got.Body, "Memory.LimitInMb") {
		t.Errorf("the error does not name the limit: %s", got.Body)
	}
}

func TestMemory_ServesRequestWhoseEstimateExceedsTheLimit(t *testing.T) {
	t.Parallel()
	n := apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), api.New, "--Memory.LimitInMb=64")
	n.Want(http.StatusOK, "POST", apitest.DocsPath, `{"Ids":[`+strings.Repeat(`"",`, 110_000)+`""]}`)
}

func TestMemory_SpooledDataIsUnchanged(t *testing.T) {
	t.Parallel()
	n := startSmallNode(t)
	defer fillPool(n, memory.Transfer)()
	var text strings.Builder
	for i := range 120_000 {
		fmt.Fprint(&text, i, " ")
	}
	for i := range 5 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprint(apitest.DocsPath, "?id=d", i), fmt.Sprintf(`{"Text":%q,"Next":"d%d"}`, &text, i+1))
	}
	// The load keeps only its first bodies, and reads the others again.
	const query = "?id=d0&id=d1&id=d2&id=d3&include=Next"
	direct := n.Want(http.StatusOK, "GET", apitest.DocsPath+query, "")
	if got := strings.Count(direct.Body, text.String()); got != 5 {
		t.Errorf("the response has %d of 5 texts", got)
	}
	lazy := n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[{"Url":"/docs`+query+`"}]}`)
	if !strings.HasPrefix(lazy.Body, `{"Results":[{"Result":`+direct.Body+`,"StatusCode":200`) {
		t.Error("multi_get differs from the direct response")
	}
	if got := n.Server.Memory().Stats().SpilledBytes; got != 0 {
		t.Errorf("%d bytes remain in temporary files", got)
	}
}
