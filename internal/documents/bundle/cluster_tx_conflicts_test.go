package bundle_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

func newReplicasThatKeepConflicts(t cleanupTB) []*replica {
	t.Helper()
	replicas := newReplicas(t)
	for _, r := range replicas {
		r.store.Configure(func(cfg *docpolicy.Config) {
			cfg.HasOtherReplicas = true
			cfg.KeptConflicts = &docpolicy.KeptConflicts{All: true}
		})
	}
	return replicas
}

// describeDocument returns the change vector and the body of the document a.
func (r *replica) describeDocument(t rapid.TB) (text string) {
	t.Helper()
	r.view(t, func(tx *storage.ReadTx) {
		d, exists, err := r.store.Get(tx, "a")
		switch {
		case errors.As(err, new(*docstore.InConflictError)):
			text = "in conflict"
		case err != nil:
			t.Fatal(err)
		case exists:
			text = fmt.Sprint(d.ChangeVector, " ", string(d.Data.Text()))
		}
	})
	return text
}

// A replica receives the results of two transactions as a conflicting version, and only then
// applies the transactions itself.
func TestClusterTx_DoesNotOverwriteALaterConflictingVersion(t *testing.T) {
	f := func(laterPuts int, want string) {
		t.Helper()
		replicas := newReplicasThatKeepConflicts(t)
		first, lagging := replicas[0], replicas[2]
		first.putInCollection(t, "a", "Kept", -1)
		lagging.putInCollection(t, "a", "Kept", -2)
		lagging.apply(t, first.feed(t, 0)...)
		first.applyClusterTx(t, 1, "Kept")
		first.applyClusterTx(t, 2, "Kept")
		for range laterPuts {
			first.putInCollection(t, "a", "Kept", 3)
		}
		lagging.apply(t, first.feed(t, 0)...)
		lagging.applyClusterTx(t, 1, "Kept")
		lagging.applyClusterTx(t, 2, "Kept")
		converge(t, replicas)
		for _, r := range replicas {
			if got := r.describeDocument(t); !strings.Contains(got, want) {
				t.Errorf("document = %s, want %s", got, want)
			}
		}
	}
	f(0, `"n":2`)
	f(1, "in conflict")
}

// Each replica applies the transactions in order, but at any time relative to ordinary writes and
// replication. The result is the same everywhere, and never comes from a superseded transaction.
func TestClusterTx_ReplicasConvergeWithKeptConflicts(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		replicas := newReplicasThatKeepConflicts(rt)
		const transactions = 3
		applied := map[*replica]int64{}
		applyNext := func(r *replica) {
			if applied[r] < transactions {
				applied[r]++
				r.applyClusterTx(t, applied[r], "Kept")
			}
		}
		drawReplica := func(t *rapid.T) *replica { return replicas[rapid.IntRange(0, 2).Draw(t, "replica")] }
		puts := 0
		rt.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				puts++
				drawReplica(t).putInCollection(t, "a", "Kept", -puts)
			},
			"apply":     func(t *rapid.T) { applyNext(drawReplica(t)) },
			"replicate": func(t *rapid.T) { drawReplica(t).apply(t, drawReplica(t).feed(t, 0)...) },
		})
		for _, r := range replicas {
			for range transactions {
				applyNext(r)
			}
		}
		converge(rt, replicas)
		want := replicas[0].describeDocument(rt)
		if strings.Contains(want, `"n":1`) || strings.Contains(want, `"n":2`) {
			rt.Fatalf("a superseded transaction has won: %s", want)
		}
		for _, r := range replicas[1:] {
			if got := r.describeDocument(rt); got != want {
				rt.Fatalf("document = %s, want %s", got, want)
			}
		}
	})
}
