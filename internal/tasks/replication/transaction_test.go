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

// A backlog of several batches must never show a part of a transaction's revisions, either in the
// same group or in another cluster.
func TestRevisions_OfOneTransactionArriveTogether(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: writes several batches")
	}
	const documents = 7 // in each transaction
	for _, c := range []struct {
		name                              string
		transactions, prefixes, textBytes int
	}{
		{"new documents", 400, 400, 10},
		// The first document alone fills a batch, which must not end before its revision.
		{"large documents", 2, 2, 1<<20 + 1},
		// Only the revisions of earlier transactions remain. Together they exceed the hard limit of
		// a batch, 16 MiB.
		{"replaced documents", 30, 1, 100 << 10},
	} {
		write := func(t *testing.T, source *testReplica) {
			t.Helper()
			for i := range c.transactions {
				source.putBatch(t, fmt.Sprint("p", i%c.prefixes), documents, c.textBytes+i)
			}
		}
		t.Run(c.name+"/group", func(t *testing.T) {
			withEnv(t, func(env *testEnv) {
				g := env.addGroup(2, keepRevisions)
				g.network.Cut("B")
				write(env.t, g.replicas[0])
				g.network.Heal("B")
				g.replicas[1].watchRevisions(env.t, c.transactions, documents)
			})
		})
		t.Run(c.name+"/external", func(t *testing.T) {
			withEnv(t, func(env *testEnv) {
				x, y := env.addGroup(1, keepRevisions), env.addGroup(1)
				task := env.addReplication(x, y)
				write(env.t, x.replicas[0])
				task.connect(0, 0)
				y.replicas[0].watchRevisions(env.t, c.transactions, documents)
			})
		})
	}
}

// watchRevisions waits for the revisions of transactions that each wrote size documents. After each
// commit, it checks that only whole transactions are visible.
func (r *testReplica) watchRevisions(t *testing.T, transactions, size int) {
	t.Helper()
	ctx, cancel := contextUntil(t, time.Now().Add(time.Minute))
	defer cancel()
	var etag, revisions int64
	for int(revisions) < transactions*size {
		var err error
		etag, err = r.db.Await(ctx, etag)
		must(t, err)
		must(t, r.db.View(func(tx *storage.ReadTx) error {
			revisions, _, err = r.db.Store().Revisions().Stats(tx, docstore.EmptyCollection)
			return err
		}))
		// Each document and each revision takes one etag.
		if int(revisions)%size != 0 || int(etag)%size != 0 {
			t.Fatalf("%d revisions are visible at etag %d, want multiples of %d", revisions, etag, size)
		}
	}
}
