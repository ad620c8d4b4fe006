package bundle_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
)

// useNewestFormat makes the replicas behave as those of a cluster at the newest version.
func useNewestFormat(replicas []*replica) {
	for _, r := range replicas {
		r.store.Configure(func(cfg *docpolicy.Config) {
			cfg.HasOtherReplicas = true
			cfg.StoresOrigins = true
			cfg.ReplicatesRetention = true
		})
	}
}

// clusterLog is the Raft log of cluster-wide writes to the document a.
type clusterLog struct {
	writes  []docstore.ClusterWrite
	applied map[*replica]int
}

// propose plans a put of version n on r, or a delete if collection is empty, and appends it to the log.
func (l *clusterLog) propose(t rapid.TB, r *replica, collection string, n int) {
	t.Helper()
	index := int64(len(l.writes) + 1)
	write := docstore.ClusterWrite{ID: "a", Tx: docstore.ClusterTx{Index: index, ID: "c123456789012345678901", At: time.Unix(1e9+index, 0)}}
	r.view(t, func(tx *storage.ReadTx) {
		var err error
		if collection != "" {
			write.Data, err = jsondoc.Parse(fmt.Appendf(nil, `{"n":%d,"@metadata":{"@collection":%q}}`, n, collection))
		}
		if err == nil {
			err = docstore.NewClusterPlanner(r.store.Documents(), tx).Plan(&write)
		}
		if err != nil {
			t.Fatal(err)
		}
	})
	l.writes = append(l.writes, write)
}

// catchUp applies the entries that the replicas lack.
func (l *clusterLog) catchUp(t rapid.TB, replicas ...*replica) {
	t.Helper()
	if l.applied == nil {
		l.applied = map[*replica]int{}
	}
	for _, r := range replicas {
		for _, write := range l.writes[l.applied[r]:] {
			r.update(t, func(tx *storage.WriteTx) error { return r.store.ApplyClusterWrite(tx, &write) })
		}
		l.applied[r] = len(l.writes)
	}
}

// describe returns the document a, and its history with the keys.
func (r *replica) describe(t rapid.TB) string {
	t.Helper()
	var b bytes.Buffer
	r.view(t, func(tx *storage.ReadTx) {
		d, exists, err := r.store.Get(tx, "a")
		if exists {
			fmt.Fprintf(&b, "%s\n", d.AppendJSON(nil))
		}
		if err := errors.Join(err, r.store.Revisions().Dump(tx, &b)); err != nil {
			t.Fatal(err)
		}
	})
	return b.String()
}

func TestClusterVersion_PutAfterDeleteOfMissingDocumentSurvives(t *testing.T) {
	replicas := newReplicas(t)
	useNewestFormat(replicas)
	enableRevisions(replicas)
	var log clusterLog
	log.propose(t, replicas[0], "", 0)
	log.catchUp(t, replicas[0])
	replicas[0].putInCollection(t, "a", "Kept", 1)
	converge(t, replicas)
	log.catchUp(t, replicas...)
	wantConvergedVersions(t, replicas, 1)
	for i, r := range replicas {
		if !r.exists(t, "a") {
			t.Errorf("replica %d has lost the document", i)
		}
	}
}

// The lagging replica gets the counter of the new document before that document, and before the delete.
func TestClusterVersion_LateDeleteKeepsCountersOfTheNextDocument(t *testing.T) {
	replicas := newReplicas(t)
	useNewestFormat(replicas)
	writer, lagging := replicas[0], replicas[2]
	writer.put(t, "a")
	writer.changeCounter(t, "a", counter.Op{Kind: counter.Increment, Name: "old", Value: 1})
	converge(t, replicas)
	var log clusterLog
	log.propose(t, writer, "", 0)
	log.catchUp(t, writer)
	writer.put(t, "a")
	writer.changeCounter(t, "a", counter.Op{Kind: counter.Increment, Name: "new", Value: 2})
	for _, item := range writer.feed(t, 0) {
		if bundle.Kind(item[0]) == bundle.Counters {
			lagging.apply(t, item)
		}
	}
	log.catchUp(t, lagging)
	converge(t, replicas)
	if diff := cmp.Diff(writer.counters(t, "a"), map[string]int64{"new": 2}); diff != "" {
		t.Errorf("counters (-got +want):\n%s", diff)
	}
}

// Replicas end up with the same document and the same ordered history, in whatever order they get
// the log and each other's rows.
func TestClusterVersion_ReplicasConverge(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		replicas := newReplicas(rt)
		useNewestFormat(replicas)
		configureCollections(replicas, map[string]docpolicy.Revisions{
			"kept": {}, "purged": {PurgeOnDelete: true}, "few": {Keep: new(int64(2))},
		})
		var log clusterLog
		n := 0
		drawReplica := func(t *rapid.T) *replica { return replicas[rapid.IntRange(0, 2).Draw(t, "replica")] }
		collections := []string{"Few", "Kept", "Purged", "None", ""}
		rt.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				r, collection := drawReplica(t), rapid.SampledFrom(collections[:4]).Draw(t, "collection")
				r.view(t, func(tx *storage.ReadTx) {
					if d, exists, _ := r.store.Get(tx, "a"); exists {
						collection = d.Collection
					}
				})
				n++
				r.putInCollection(t, "a", collection, n)
			},
			"propose": func(t *rapid.T) {
				n++
				log.propose(t, drawReplica(t), rapid.SampledFrom(collections).Draw(t, "collection"), n)
			},
			"delete": func(t *rapid.T) { drawReplica(t).delete(t, "a") },
			"apply":  func(t *rapid.T) { log.catchUp(t, drawReplica(t)) },
			"remove": func(t *rapid.T) { drawReplica(t).removeRevisions(t, "a", rapid.IntRange(1, 3).Draw(t, "limit")) },
			"deliver": func(t *rapid.T) {
				items := drawReplica(t).feed(t, 0)
				drawReplica(t).apply(t, items[:rapid.IntRange(0, len(items)).Draw(t, "count")]...)
			},
		})
		log.catchUp(rt, replicas...)
		converge(rt, replicas)
		for _, r := range replicas {
			r.check(rt)
			r.checkDescendantsFirst(rt, "a")
			if got, want := r.describe(rt), replicas[0].describe(rt); got != want {
				rt.Fatalf("the replicas differ:\n%s\n%s", got, want)
			}
		}
	})
}

// A document that is created after its tombstone was purged does not descend from the delete. If it
// then loses a conflict, its revision must still follow the delete revision.
func TestClusterVersion_OrdersLoserAfterPurgedDelete(t *testing.T) {
	for _, isWinnerClusterWide := range []bool{false, true} {
		replicas := newReplicasThatKeepConflicts(t)
		useNewestFormat(replicas)
		enableRevisions(replicas)
		first, second := replicas[0], replicas[2]
		var log clusterLog
		first.putInCollection(t, "a", "Kept", 1)
		log.propose(t, first, "", 0)
		log.catchUp(t, replicas...)
		converge(t, replicas)
		settled := first.knownVector(t).With(changevector.RaftTag, 1, "c123456789012345678901")
		for _, r := range replicas {
			r.purgeSettledTombstone(t, settled)
		}
		configureCollections(replicas, nil)
		first.putInCollection(t, "a", "Kept", 2)
		second.putInCollection(t, "a", "Kept", 3)
		converge(t, replicas)
		if isWinnerClusterWide {
			log.propose(t, first, "Kept", 4)
			log.catchUp(t, replicas...)
		} else {
			first.putInCollection(t, "a", "Kept", 4)
		}
		converge(t, replicas)
		for _, r := range replicas {
			r.wantVersions(t, "a", 1, 0, 2, 3)
			r.check(t)
		}
	}
}

// A write that loses to a cluster-wide delete comes before it, although it has the later time.
func TestClusterVersion_OrdersLoserBeforeTheWinningDelete(t *testing.T) {
	replicas := newReplicas(t)
	useNewestFormat(replicas)
	enableRevisions(replicas)
	first, lagging := replicas[0], replicas[2]
	var log clusterLog
	first.putInCollection(t, "a", "Kept", 1)
	converge(t, replicas)
	log.propose(t, first, "", 0)
	log.catchUp(t, first, replicas[1])
	configureCollections(replicas, nil)
	lagging.putInCollection(t, "a", "Kept", 2)
	first.apply(t, lagging.feed(t, 0)...)
	log.catchUp(t, lagging)
	converge(t, replicas)
	for _, r := range replicas {
		r.wantVersions(t, "a", 1, 2, 0)
	}
}

// purgeSettledTombstone advances the settled vector, and fails unless a tombstone can then be purged.
func (r *replica) purgeSettledTombstone(t *testing.T, settled changevector.Vector) {
	t.Helper()
	r.update(t, func(tx *storage.WriteTx) error {
		if err := r.store.AdvanceSettled(tx, settled); err != nil {
			return err
		}
		counts, err := r.store.PurgeTombstones(tx, bundle.PurgeLimitsAt(1e9), 100)
		if counts == (bundle.PurgeCounts{}) {
			t.Error("the tombstone was not purged")
		}
		return err
	})
}

// rebuildOrder rebuilds the order in small steps. Its first Rebuilder stops early, as after a crash.
func (r *replica) rebuildOrder(t rapid.TB, isReplicated bool) {
	t.Helper()
	r.update(t, revision.DropOrder)
	r.check(t)
	revisions := r.store.Revisions()
	r.update(t, func(tx *storage.WriteTx) error { return revisions.NewRebuilder(isReplicated).Step(tx, 2) })
	rebuilder := revisions.NewRebuilder(isReplicated)
	for isNeeded := true; isNeeded; {
		r.update(t, func(tx *storage.WriteTx) (err error) {
			if err = rebuilder.Step(tx, 2); err == nil {
				isNeeded, err = revisions.NeedsRebuild(tx)
			}
			return err
		})
	}
	r.check(t)
}

func TestRebuilder_KeepsTheStoredOrderOfASoleReplica(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	r := replicas[0]
	for _, id := range []string{"a", "b"} {
		r.putInCollection(t, id, "Kept", 7)
		r.importVersions(t, id, 2)
	}
	r.rebuildOrder(t, false)
	r.putInCollection(t, "a", "Kept", 8)
	r.wantVersions(t, "a", 7, 1, 2, 8)
	r.wantVersions(t, "b", 7, 1, 2)
}

// The imported version 2 and the cluster-wide version 9 have earlier times than the versions before them.
func TestRebuilder_GivesReplicasTheSameOrder(t *testing.T) {
	replicas := newReplicas(t)
	useNewestFormat(replicas)
	enableRevisions(replicas)
	writer, reader := replicas[0], replicas[2]
	writer.putInCollection(t, "a", "Kept", 7)
	writer.importVersions(t, "a", 2)
	var log clusterLog
	log.propose(t, writer, "Kept", 9)
	writer.putInCollection(t, "a", "Kept", 8)
	log.catchUp(t, writer)
	for _, item := range slices.Backward(writer.feed(t, 0)) {
		reader.apply(t, item)
	}
	for _, r := range []*replica{writer, reader} {
		r.wantVersions(t, "a", 1, 7, 2, 8, 9)
		r.rebuildOrder(t, true)
		r.wantVersions(t, "a", 1, 7, 2, 8, 9)
	}
	if got, want := reader.describe(t), writer.describe(t); got != want {
		t.Errorf("the replicas differ:\n%s\n%s", got, want)
	}
}

// BenchmarkLongHistory measures a put under retention, and a read of the newest revision, on a replica
// with peers.
func BenchmarkLongHistory(b *testing.B) {
	for _, count := range []int{100, 10_000} {
		replicas := newReplicas(b)
		useNewestFormat(replicas)
		configureCollections(replicas, map[string]docpolicy.Revisions{"kept": {Keep: new(int64(count))}})
		r := replicas[0]
		for n := range count {
			r.putInCollection(b, "a", "Kept", n)
		}
		b.Run(fmt.Sprint("put/revisions=", count), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				r.putInCollection(b, "a", "Kept", 0)
			}
		})
		b.Run(fmt.Sprint("newest/revisions=", count), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				r.view(b, func(tx *storage.ReadTx) {
					for _, err := range r.store.Revisions().List(tx, "a") {
						if err != nil {
							b.Fatal(err)
						}
						break
					}
				})
			}
		})
	}
}

// A replica that is upgraded later derives another key for a revision than its writer has assigned.
func TestRetention_CoversRevisionsWithDerivedKeys(t *testing.T) {
	for trimmer := range 2 {
		replicas := newReplicas(t)
		useNewestFormat(replicas)
		configureCollections(replicas, map[string]docpolicy.Revisions{"kept": {Keep: new(int64(2))}})
		var log clusterLog
		log.propose(t, replicas[0], "Kept", 1)
		log.catchUp(t, replicas...)
		replicas[1].rebuildOrder(t, true)
		replicas[trimmer].putInCollection(t, "a", "Kept", 2)
		replicas[trimmer].putInCollection(t, "a", "Kept", 3)
		changes := replicas[trimmer].feed(t, 0)
		for _, r := range replicas {
			r.apply(t, changes...)
			if got := r.revisions(t, "a"); len(got) != 2 {
				t.Errorf("after replica %d has trimmed the history, another has %q, want two revisions", trimmer, got)
			}
		}
	}
}
