package client_test

import (
	"net/http"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// notModifiedCounter is an http.RoundTripper that counts 304 responses.
type notModifiedCounter struct {
	mu          sync.Mutex
	notModified int
}

func (c *notModifiedCounter) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := http.DefaultTransport.RoundTrip(req)
	if err == nil && resp.StatusCode == http.StatusNotModified {
		c.mu.Lock()
		c.notModified++
		c.mu.Unlock()
	}
	return resp, err
}

// Unchanged data is not transferred again, and changed data is never served from the cache. The map
// gives the expected number of 304 responses for each Config.CacheBytes: 0 selects the default
// size, and -1 disables the cache.
func TestCache_RevalidatesAndIsNeverStale(t *testing.T) {
	for cacheBytes, want := range map[int64]int{0: 5, -1: 0} {
		counter := &notModifiedCounter{}
		node := rookerytest.Node(t)
		store := rookerytest.Open(t, node, client.Config{
			URLs: []string{rookerytest.URL(t, node)}, CacheBytes: cacheBytes, HTTPClient: &http.Client{Transport: counter},
		})
		putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada"}, "users/2": &user{Name: "Grace"}})
		check := func(wantName string) {
			t.Helper()
			if u := load[user](t, store.Session(), "users/1"); u.Name != wantName {
				t.Errorf("loaded %q, want %q", u.Name, wantName)
			}
			rows, err := client.All(client.Query[user](t.Context(), store.Session(), "from Users where id() = 'users/1'"))
			if err != nil || len(rows) != 1 || rows[0].Name != wantName {
				t.Errorf("Query = %v, %v, want one user with the current name", rows, err)
			}
		}
		check("Ada")
		check("Ada") // two 304 responses
		if u := load[user](t, store.Session(), "users/1"); u.Name != "Ada" {
			t.Error(u) // this load gets the third 304 response
		}
		putDocuments(t, store, map[string]any{"users/1": &user{Name: "Ada Lovelace"}})
		check("Ada Lovelace")
		check("Ada Lovelace") // two more 304 responses
		if counter.notModified != want {
			t.Errorf("CacheBytes %d: %d responses with status 304, want %d", cacheBytes, counter.notModified, want)
		}
	}
}
