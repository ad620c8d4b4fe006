package client_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// Concurrent goroutines on two stores never get the same ID.
func TestHiLo_IDsAreUnique(t *testing.T) {
	node := rookerytest.Node(t)
	stores := []*client.Store{rookerytest.Open(t, node, client.Config{}), rookerytest.Open(t, node, client.Config{})}
	var mu sync.Mutex
	seen := map[string]bool{}
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			s := stores[i%2].Session()
			for range 50 {
				u := &user{}
				if err := s.Store(t.Context(), u, ""); err != nil {
					t.Error(err)
					return
				}
				mu.Lock()
				if seen[u.ID] || !strings.HasPrefix(u.ID, "users/") {
					t.Errorf("duplicate or malformed ID %q", u.ID)
				}
				seen[u.ID] = true
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	if len(seen) != 400 {
		t.Errorf("got %d distinct IDs, want 400", len(seen))
	}
}

// A store generates IDs from a range of numbers that the server reserves for it (the HiLo
// algorithm). Close gives the unused part of that range back to the server, so the next store
// continues without a gap.
func TestHiLo_CloseReturnsUnusedRange(t *testing.T) {
	node := rookerytest.Node(t)
	for i := 1; i <= 3; i++ {
		store := rookerytest.Open(t, node, client.Config{})
		u := &user{}
		must(t, store.Session().Store(t.Context(), u, ""))
		if want := fmt.Sprintf("users/%d-A", i); u.ID != want {
			t.Errorf("ID = %q, want %q", u.ID, want)
		}
		must(t, store.Close(t.Context()))
	}
}
