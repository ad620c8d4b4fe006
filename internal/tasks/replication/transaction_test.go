package replication_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// putBatch writes n documents in one transaction, with the IDs prefix/0, prefix/1 and so on. Each
// has a string of textBytes bytes.
func (r *testReplica) putBatch(t *testing.T, prefix string, n, textBytes int) {
	t.Helper()
	batch := &database.Batch{Failed: -1}
	for i := range n {
		doc, err := jsondoc.Parse([]byte(`{"text":"` + strings.Repeat("x", textBytes) + `"}`))
		must(t, err)
		batch.Commands = append(batch.Commands, &database.Put{In: docstore.Put{ID: fmt.Sprint(prefix, "/", i), Data: doc}})
	}
	must(t, r.db.Do(t.Context(), batch))
}

// countByPrefix returns the number of documents whose IDs begin with prefix followed by a slash.
func (r *testReplica) countByPrefix(t *testing.T, prefix string) (n int) {
	t.Helper()
	must(t, r.db.View(func(tx *storage.ReadTx) error {
		for _, err := range r.db.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: prefix + "/"}) {
			if n++; err != nil {
				return err
			}
		}
		return nil
	}))
	return n
}

// A transaction becomes visible atomically on other replicas, even if it exceeds the normal batch
// size by its number of documents ("many") or by its bytes ("long"). Only transactions over 16 MiB
// ("huge") are split. The test checks B each time that it has new writes, for one minute.
func TestSet_AppliesTransactionsAtomically(t *testing.T) {
	tiertest.Medium(t)
	withGroup(t, 2, func(g *group) {
		t, a, b := g.t, g.replicas[0], g.replicas[1]
		g.network.Cut("B")
		documentCounts := map[string]int{"few": 3, "many": 3000, "next": 10, "long": 600, "last": 3}
		for _, prefix := range []string{"few", "many", "next", "long", "last"} {
			textBytes := 10
			if prefix == "long" {
				textBytes = 5000
			}
			a.putBatch(t, prefix, documentCounts[prefix], textBytes)
		}
		a.putBatch(t, "huge", 20, 1<<20)
		g.network.Heal("B")
		for until := time.Now().Add(time.Minute); time.Now().Before(until); {
			ctx, cancel := contextUntil(t, until)
			lastEtag := int64(0)
			must(t, b.db.View(func(tx *storage.ReadTx) (err error) { lastEtag, err = b.db.Store().LastEtag(tx); return err }))
			for prefix, want := range documentCounts {
				if got := b.countByPrefix(t, prefix); got != 0 && got != want {
					t.Fatalf("%d documents of a transaction are visible, want 0 or %d", got, want)
				}
			}
			_, _ = b.db.Await(ctx, lastEtag)
			cancel()
		}
		if got := b.countByPrefix(t, "huge"); got != 20 {
			t.Errorf("%d documents of the transaction over 16 MiB have arrived, want 20", got)
		}
		g.wantSame()
	})
}
