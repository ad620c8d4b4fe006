package docapi_test

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"runtime"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The server does not hold a copy of a large document for each slow client, and every client still
// receives all of it.
func TestLargeDocuments_AreNotBufferedForSlowClients(t *testing.T) {
	// Not parallel: it measures the heap.
	tiertest.Medium(t)
	const size, clients = 16 << 20, 3 // The document is larger than the socket buffers.
	n := apitest.Start(t)
	text := strings.Repeat("0123456789abcdef", size/16)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=large", `{"Text":"`+text+`","N":1,"@metadata":{"Mine":1,"@collection":"Logs"}}`)
	heapBytes := func() int64 {
		runtime.GC()
		runtime.GC() // the second cycle frees the contents of sync.Pools
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	unreservedBytes := func() int64 {
		bytes := heapBytes()
		for _, account := range n.Server.Memory().Stats().Holders {
			bytes -= account.HeldBytes
		}
		return bytes
	}
	check := func(path string, measure func() int64) {
		t.Helper()
		before := measure()
		var responses []*http.Response
		for range clients {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.URL+path, http.NoBody)
			if err != nil {
				t.Fatal(err)
			}
			req.Header.Set("Accept-Encoding", "identity") // Compressed, the document would fit into the socket buffers.
			resp, err := n.Client.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = resp.Body.Close() }()
			responses = append(responses, resp) //nolint:bodyclose // the body is closed above
		}
		current := measure()
		// Retry until the server has filled the socket buffers and blocks.
		for tries := 0; current > before+size && tries < 300; tries++ {
			current = measure()
		}
		if current > before+size {
			t.Errorf("%s: the heap grew for %d slow clients by %d bytes, want at most the document size %d", path, clients, current-before, size)
		}
		for _, resp := range responses {
			got, err := io.ReadAll(resp.Body)
			if err != nil || !strings.Contains(string(got), `{"Text":"`+text+`","N":1,"@metadata":{"Mine":1,`) || !strings.HasSuffix(string(got), "}") {
				t.Errorf("%s: read %.300q (%d bytes) with error %v, want the complete document", path, got, len(got), err)
			}
			if length := resp.Header.Get("Content-Length"); strings.HasSuffix(path, "?id=large") && length != fmt.Sprint(len(got)) {
				t.Errorf("Content-Length is %q, the body has %d bytes", length, len(got))
			}
		}
	}
	queryPath := func(query string) string {
		return "/databases/db1/queries?waitForNonStaleResults=true&query=" + url.QueryEscape(query)
	}
	check(apitest.DocsPath+"?id=large", heapBytes)
	check(queryPath("from @all_docs"), heapBytes)
	// These responses do keep the document, so the memory budget must count it.
	check(apitest.DocsPath+"?id=large&include=Other", unreservedBytes)
	check(queryPath("from Logs a join Logs b on id(b) = id(a) select b"), unreservedBytes)
	if testing.Short() {
		return
	}
	for _, query := range []string{
		"from @all_docs",
		"from @all_docs where id() = 'large'",
		"from @all_docs where startsWith(id(), 'l')",
		"from @all_docs order by id() desc",
		"from @all_docs filter N = 1",
		"from @all_docs include Other",
		"from @all_docs where N = 1",
		"from @all_docs order by N",
		"from @all_docs order by N + 1",
	} {
		check(queryPath(query), heapBytes)
		if !strings.Contains(query, "include") {
			check("/databases/db1/streams/queries?query="+url.QueryEscape(query), heapBytes)
		}
	}
	check(apitest.DocsPath+"?startsWith=l", heapBytes)
	check("/databases/db1/streams/docs?startsWith=l", heapBytes)
}

// Concurrent requests share pooled buffers, and each must see only its own document. The sizes
// cover a buffered response, a streamed response, and a request body that outgrows its first buffer.
func TestLargeDocuments_KeepContentsInPooledBuffers(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for i, size := range []int{40 << 10, 300 << 10, 300 << 10, 1 << 20} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			url := fmt.Sprint(n.URL, apitest.DocsPath, "?id=", i)
			f := func(method, body, want string) {
				t.Helper()
				req, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
				if err != nil {
					t.Fatal(err)
				}
				resp, err := n.Client.Do(req)
				if err != nil {
					t.Fatal(err)
				}
				defer resp.Body.Close()
				if got, err := io.ReadAll(resp.Body); err != nil || !strings.Contains(string(got), want) {
					t.Fatalf("%s: got %.100q, %v, want %.100q in it", method, got, err, want)
				}
			}
			text := `"Text":"` + strings.Repeat(fmt.Sprint(i), size) + `"`
			f("PUT", `{"N":9,`+text+`}`, "ChangeVector")
			f("PATCH", `{"Patch":{"Script":"this.N++"}}`, `{"N":10,`+text)
			for _, n := range []string{"11", "12"} {
				for range 6 { // The last reads share a cached body, which the patch makes outdated.
					f("GET", "", `,`+text)
				}
				f("PATCH", `{"Patch":{"Script":"this.N++"}}`, `{"N":`+n+`,`+text)
				f("GET", "", `{"N":`+n+`,`+text)
			}
		})
	}
}
