package client_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// With a single node, waiting for a majority succeeds, and waiting for one other replica fails. The
// timeout is longer than a day and has a fraction of a second, so that the server must parse every
// part of the time span that the client sends.
func TestSaveChanges_WaitsForReplicasOnSingleNode(t *testing.T) {
	store := rookerytest.New(t)
	save := func(o client.SessionOptions) error {
		s := store.SessionWith(o)
		must(t, s.Store(t.Context(), &user{Name: "Ada"}, "users/"))
		return s.SaveChanges(t.Context())
	}
	must(t, save(client.SessionOptions{Replicas: client.Majority, ReplicasTimeout: 26*time.Hour + 1500*time.Millisecond}))
	if err := save(client.SessionOptions{Replicas: 1}); !strings.Contains(errorAs[*client.TimeoutError](t, err).Error(), "nothing was written") {
		t.Errorf("SaveChanges = %v, want a message that nothing was written", err)
	}
}
