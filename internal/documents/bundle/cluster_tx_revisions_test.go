package bundle_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
)

// applyClusterTx applies the cluster-wide transaction with the Raft index n. It puts version n of
// the document a, or deletes that document if collection is empty.
func (r *replica) applyClusterTx(t testing.TB, n int64, collection string) {
	t.Helper()
	clusterTx := docstore.ClusterTx{Index: n, ID: "c123456789012345678901", At: time.Unix(2e9+n, 0)}
	doc, err := jsondoc.Parse(fmt.Appendf(nil, `{"n":%d,"@metadata":{"@collection":%q}}`, n, collection))
	if err != nil {
		t.Fatal(err)
	}
	write := docstore.ClusterWrite{Tx: clusterTx, ID: "a", Data: doc}
	if collection == "" {
		write.Data = nil
	}
	r.update(t, func(tx *storage.WriteTx) error { return r.store.ApplyClusterWrite(tx, &write) })
}

// configureCollections enables revisions only for the given collections.
func configureCollections(replicas []*replica, policies map[string]docpolicy.Revisions) {
	for _, r := range replicas {
		r.store.Configure(func(cfg *docpolicy.Config) {
			cfg.HasOtherReplicas = true
			cfg.Revisions = &docpolicy.RevisionConfig{Collections: policies}
		})
	}
}

// newCollectionChange returns replicas, the first of which has stored version 1 of the document a
// in the collection Old, and version 2 in New. The others are empty.
func newCollectionChange(t *testing.T, policies map[string]docpolicy.Revisions) []*replica {
	t.Helper()
	replicas := newReplicas(t)
	configureCollections(replicas, policies)
	replicas[0].applyClusterTx(t, 1, "Old")
	replicas[0].applyClusterTx(t, 2, "New")
	return replicas
}

// enforce enforces the policy of the document a in batches, as the operation does.
func (r *replica) enforce(t *testing.T, batchSize int) {
	t.Helper()
	for removed := batchSize; removed == batchSize; {
		r.update(t, func(tx *storage.WriteTx) (err error) {
			removed, err = r.store.Revisions().Enforce(tx, "a", revision.EnforceOptions{}, revision.RemoveOptions{Limit: batchSize})
			return err
		})
	}
}

func (r *replica) forceRevision(t *testing.T) {
	t.Helper()
	r.update(t, func(tx *storage.WriteTx) error {
		_, _, err := r.store.SaveRevision(tx, "a")
		return err
	})
}

// wantConvergedVersions is like wantVersions for the document a on all replicas, after they have
// converged.
func wantConvergedVersions(t *testing.T, replicas []*replica, want ...int64) {
	t.Helper()
	converge(t, replicas)
	for _, r := range replicas {
		r.wantVersions(t, "a", want...)
		r.check(t)
	}
}

// Every replica applies a cluster-wide transaction itself. A replica that lags can first receive
// the revision of the write from another one, or the removal of that revision.
func TestReplicas_ApplyClusterTxAfterItsRevisionHasArrived(t *testing.T) {
	f := func(collection string, removals int, want ...int64) {
		t.Helper()
		replicas := newReplicas(t)
		enableRevisions(replicas)
		first, lagging := replicas[0], replicas[2]
		first.putInCollection(t, "a", "Kept", 1)
		converge(t, replicas)
		first.applyClusterTx(t, 2, collection)
		if removals > 0 {
			first.removeRevisions(t, "a", removals)
		}
		for _, encoded := range first.feed(t, 0) {
			item, _, err := bundle.DecodeItem(encoded)
			if err != nil {
				t.Fatal(err)
			}
			if item.Kind == bundle.Revisions || item.Kind == bundle.RemovedRevisions {
				lagging.apply(t, encoded)
			}
		}
		lagging.applyClusterTx(t, 2, collection)
		for _, r := range []*replica{first, lagging} {
			r.wantVersions(t, "a", want...)
			r.check(t)
		}
	}
	f("Kept", 0, 1, 2)
	f("Kept", 2)
	f("", 0, 1, 0) // only a delete
	f("", 2)
	f("Other", 0, 1, 0, 2)
}

func TestCollectionChange_ChangeVectorIdentifiesTheNewVersion(t *testing.T) {
	r := newCollectionChange(t, map[string]docpolicy.Revisions{"old": {}, "new": {}})[0]
	vector := r.history(t, "a")[0].ChangeVector
	r.view(t, func(tx *storage.ReadTx) {
		if d, _, err := r.store.Revisions().ByVector(tx, vector); err != nil || d.Collection != "New" {
			t.Errorf("the revision is in the collection %q, want New; %v", d.Collection, err)
		}
		for types, wantDelete := range map[revision.Types]bool{revision.Deletes: true, revision.Puts: false} {
			step, found, err := r.store.ChangeFeed().RevisionStep(tx, "a", 0, vector, types)
			if err != nil || !found {
				t.Fatalf("no step for the types %v; %v", types, err)
			}
			if got := step.Flags()&docstore.DeleteRevision != 0; got != wantDelete {
				t.Errorf("the step for the types %v is a delete = %t, want %t", types, got, wantDelete)
			}
		}
	})
}

func TestCollectionChange_NextWriteSavesTheNewVersion(t *testing.T) {
	replicas := newCollectionChange(t, map[string]docpolicy.Revisions{"old": {}})
	enableRevisions(replicas)
	replicas[0].applyClusterTx(t, 3, "New")
	wantConvergedVersions(t, replicas, 1, 0, 2, 3)
}

func TestCollectionChange_ForcedRevisionSurvivesEnforcement(t *testing.T) {
	replicas := newCollectionChange(t, map[string]docpolicy.Revisions{"old": {}})
	replicas[0].forceRevision(t)
	replicas[0].enforce(t, 10)
	wantConvergedVersions(t, replicas, 1, 0, 2)
	configureCollections(replicas, nil)
	replicas[0].enforce(t, 10)
	wantConvergedVersions(t, replicas, 0, 2)
}

func TestCollectionChange_DeleteIsOlderThanThePutInAnyOrderOfArrival(t *testing.T) {
	f := func(keep int64, want ...int64) {
		t.Helper()
		replicas := newCollectionChange(t, map[string]docpolicy.Revisions{"old": {}, "new": {}})
		replicas[0].applyClusterTx(t, 3, "New")
		configureCollections(replicas, map[string]docpolicy.Revisions{"old": {Keep: &keep}, "new": {Keep: &keep}})
		for _, item := range slices.Backward(replicas[0].feed(t, 0)) {
			replicas[2].apply(t, item)
		}
		replicas[2].wantVersions(t, "a", want...)
	}
	f(10, 1, 0, 2, 3)
	f(2, 2, 3)
}

func TestCollectionChange_EnforcementRemovesBothRevisionsOrNeither(t *testing.T) {
	f := func(keep int64, want ...int64) {
		t.Helper()
		for batchSize := 1; batchSize <= 4; batchSize++ {
			replicas := newCollectionChange(t, map[string]docpolicy.Revisions{"old": {}, "new": {}})
			replicas[0].applyClusterTx(t, 3, "New")
			converge(t, replicas)
			configureCollections(replicas, map[string]docpolicy.Revisions{"old": {Keep: &keep}, "new": {Keep: &keep}})
			replicas[0].enforce(t, batchSize)
			wantConvergedVersions(t, replicas, want...)
		}
	}
	f(3, 0, 2, 3)
	f(2, 0, 2, 3)
	f(1, 3)
}

func TestCollectionChange_EnforcementUsesThePolicyOfTheNewCollection(t *testing.T) {
	replicas := newCollectionChange(t, map[string]docpolicy.Revisions{"old": {Keep: new(int64(2))}, "new": {}})
	for n := int64(3); n <= 5; n++ {
		replicas[0].applyClusterTx(t, n, "New")
	}
	replicas[0].enforce(t, 10)
	wantConvergedVersions(t, replicas, 1, 0, 2, 3, 4, 5)
}

// Each revision gets its own entry in the change vector when it arrives from another group.
func TestCollectionChange_DeletesBothRevisionsFromAnotherGroup(t *testing.T) {
	history := newCollectionChange(t, map[string]docpolicy.Revisions{"old": {}, "new": {}})[0].history(t, "a")
	replicas := newReplicas(t)
	enableRevisions(replicas)
	r := replicas[0]
	r.store.Configure(func(cfg *docpolicy.Config) { cfg.HasExternalPeers = true })
	r.update(t, func(tx *storage.WriteTx) error {
		for i, d := range slices.Backward(history) {
			vector, err := changevector.Parse(d.ChangeVector)
			if err != nil {
				return err
			}
			vector = vector.Version().With(changevector.ReceivedTag, int64(len(history)-i), "0123456789012345678901")
			in := docstore.RestoredRevision{
				ID: d.ID, ChangeVector: vector.String(), At: d.LastModified, Flags: d.Flags, Data: d.Data, From: docstore.FromReplica,
			}
			if _, _, err := r.store.RestoreRevision(tx, in, nil); err != nil {
				return err
			}
		}
		return nil
	})
	filter := revision.Filter{To: time.Unix(1e11, 0), ChangeVectors: []string{r.history(t, "a")[0].ChangeVector}}
	r.update(t, func(tx *storage.WriteTx) error {
		_, err := r.store.Revisions().Delete(tx, "a", filter, revision.RemoveOptions{Limit: 10})
		return err
	})
	r.wantVersions(t, "a", 1)
	r.check(t)
}

// A late revision of the former collection must not apply that collection's limit to the history.
func TestCollectionChange_ReplicaUsesThePolicyOfTheNewCollection(t *testing.T) {
	replicas := newCollectionChange(t, map[string]docpolicy.Revisions{"old": {Keep: new(int64(2))}, "new": {}})
	for n := int64(3); n <= 5; n++ {
		replicas[0].applyClusterTx(t, n, "New")
	}
	for _, item := range slices.Backward(replicas[0].feed(t, 0)) {
		replicas[2].apply(t, item)
	}
	replicas[2].wantVersions(t, "a", 1, 0, 2, 3, 4, 5)
}

// The lagging replica's document, and then its tombstone, stay in the former collection.
func TestCollectionChange_LaggingReplicaKeepsTheHistoryOfADeletedDocument(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		replicas := newReplicas(rt)
		configureCollections(replicas, map[string]docpolicy.Revisions{"old": {Keep: new(int64(1))}, "new": {}})
		writer, lagging := replicas[0], replicas[2]
		writer.putInCollection(rt, "a", "Old", 1)
		converge(rt, replicas)
		writer.delete(rt, "a")
		for n := 2; n <= 4; n++ {
			writer.putInCollection(rt, "a", "New", n)
		}
		writer.delete(rt, "a")
		lagging.apply(rt, rapid.Permutation(writer.feed(rt, 0)).Draw(rt, "items")...)
		got := lagging.revisions(rt, "a")
		for _, want := range writer.revisions(rt, "a") {
			if !slices.Contains(got, want) {
				rt.Fatalf("the replica lacks the revision %s", want)
			}
		}
	})
}

func TestCollectionChange_PurgedRevisionDoesNotReturnFromAnotherReplica(t *testing.T) {
	replicas := newReplicas(t)
	useNewestFormat(replicas)
	configureCollections(replicas, map[string]docpolicy.Revisions{"old": {Keep: new(int64(1))}, "new": {}})
	replicas[0].applyClusterTx(t, 1, "Old")
	replicas[0].applyClusterTx(t, 2, "New")
	replicas[2].applyClusterTx(t, 1, "Old")
	replicas[0].apply(t, replicas[2].feed(t, 0)...)
	replicas[0].wantVersions(t, "a", 0, 2)
}

// New has no policy. Its forced revision arrives before the replica applies the change.
func TestCollectionChange_LaterRevisionsDoNotCountTowardTheFormerLimit(t *testing.T) {
	replicas := newCollectionChange(t, map[string]docpolicy.Revisions{"old": {Keep: new(int64(2))}})
	writer, lagging := replicas[0], replicas[2]
	lagging.applyClusterTx(t, 1, "Old")
	writer.forceRevision(t)
	items := writer.feed(t, 0)
	lagging.apply(t, items[len(items)-1])
	lagging.applyClusterTx(t, 2, "New")
	lagging.wantVersions(t, "a", 1, 0, 2)
}

func TestCollectionChange_DeleteStaysOlderThanThePutInADeletedDocument(t *testing.T) {
	replicas := newCollectionChange(t, map[string]docpolicy.Revisions{"old": {}})
	replicas[0].forceRevision(t)
	replicas[0].delete(t, "a")
	replicas[0].enforce(t, 10)
	wantConvergedVersions(t, replicas, 1, 0, 2)
}

// BenchmarkClusterTxWithRevisions measures a cluster-wide put of a document whose history grows by
// one revision in each iteration. With other replicas, the put first looks up its own revision.
func BenchmarkClusterTxWithRevisions(b *testing.B) {
	for _, peers := range []string{"none", "replicas", "external"} {
		b.Run("peers="+peers, func(b *testing.B) {
			replicas := newReplicas(b)
			enableRevisions(replicas)
			r := replicas[0]
			r.store.Configure(func(cfg *docpolicy.Config) {
				cfg.HasOtherReplicas = peers != "none"
				cfg.HasExternalPeers = peers == "external"
			})
			b.ReportAllocs()
			for n := int64(1); b.Loop(); n++ {
				r.applyClusterTx(b, n, "Kept")
			}
		})
	}
}
