package bundle_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
)

// checkDescendantsFirst fails if the history of a document, which starts with the newest revision,
// lists a version before one that descends from it.
func (r *replica) checkDescendantsFirst(t rapid.TB, id string) {
	t.Helper()
	var listed []changevector.Vector
	for _, d := range r.history(t, id) {
		vector, err := changevector.Parse(d.ChangeVector)
		if err != nil {
			t.Fatal(err)
		}
		for _, newer := range listed {
			if changevector.CompareVersions(newer, vector) == changevector.Before {
				t.Fatalf("%v is listed as newer than its descendant %v", newer, vector)
			}
		}
		listed = append(listed, vector)
	}
}

// checkPutsKeepOrder fails if puts change the order of a document's existing revisions. The first
// put may do so, because it ends the preference for the winner of the last conflict.
func (r *replica) checkPutsKeepOrder(t rapid.TB, id string) {
	t.Helper()
	r.putInCollection(t, id, "Kept", -1)
	before := r.history(t, id)
	for n := range 4 {
		r.putInCollection(t, id, "Kept", -2-n)
		if !slices.EqualFunc(r.history(t, id)[n+1:], before, func(a, b docstore.Document) bool { return a.Etag == b.Etag }) {
			t.Fatalf("put %d has changed the order of the earlier revisions", n+2)
		}
	}
}

// A revision is older than its descendants, whatever their times and their order of arrival.
// Ordinary writes do not reorder the history.
func TestReplicas_KeepHistoriesInCausalOrder(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		replicas := newReplicas(rt)
		enableRevisions(replicas)
		n := 0
		drawReplica := func(t *rapid.T) *replica { return rapid.SampledFrom(replicas).Draw(t, "replica") }
		rt.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				n++
				drawReplica(t).putInCollection(t, "a", "Kept", n)
			},
			"delete": func(t *rapid.T) { drawReplica(t).delete(t, "a") },
			"import": func(t *rapid.T) { drawReplica(t).importVersions(t, "a", rapid.IntRange(1, 4).Draw(t, "count")) },
			"increment": func(t *rapid.T) {
				if r := drawReplica(t); r.exists(t, "a") {
					r.changeCounter(t, "a", counter.Op{Kind: counter.Increment, Name: "c", Value: 1})
				}
			},
			"deliver": func(t *rapid.T) {
				items := rapid.Permutation(drawReplica(t).feed(t, 0)).Draw(t, "items")
				receiver := drawReplica(t)
				for _, item := range items[:rapid.IntRange(0, len(items)).Draw(t, "count")] {
					receiver.apply(t, item)
				}
			},
			"": func(t *rapid.T) {
				for _, r := range replicas {
					r.checkDescendantsFirst(t, "a")
				}
			},
		})
		converge(rt, replicas)
		for _, r := range replicas {
			r.checkPutsKeepOrder(rt, "a")
		}
	})
}

// newReplicaWithDeletes returns a replica with peers, on which the documents a and b were created
// and deleted in turn, count times each.
func newReplicaWithDeletes(t testing.TB, count int) *replica {
	t.Helper()
	replicas := newReplicas(t)
	enableRevisions(replicas)
	for n := range count {
		for _, id := range []string{"a", "b"} {
			replicas[0].putInCollection(t, id, "Kept", n)
			replicas[0].delete(t, id)
		}
	}
	return replicas[0]
}

func (r *replica) deletedIDs(t testing.TB) (ids []string) {
	t.Helper()
	r.view(t, func(tx *storage.ReadTx) {
		for d, err := range r.store.Revisions().Bin(tx, math.MaxInt64) {
			if err != nil {
				t.Fatal(err)
			}
			ids = append(ids, d.ID)
		}
	})
	return ids
}

// Sorting a history allocates for each revision, so the allocations show how often it is sorted.
func TestDeletedDocuments_CostIsLinearInTheDeletesOfADocument(t *testing.T) {
	countAllocations := func(deletes int) float64 {
		r := newReplicaWithDeletes(t, deletes)
		return testing.AllocsPerRun(1, func() {
			if got := fmt.Sprint(r.deletedIDs(t)); got != "[b a]" {
				t.Errorf("deleted documents = %s, want [b a]", got)
			}
		})
	}
	if few, many := countAllocations(10), countAllocations(100); many > 15*few {
		t.Errorf("10 deletes take %v allocations, and 100 take %v", few, many)
	}
}

// A peer scans the history only for the first record of a removal. The next removal has another
// scope, which also covers revision 3. The writer has purged that one to make space for revisions
// that the peer never receives.
func TestReplicas_ApplyTheScopeOfEachRemoval(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	writer, peer := replicas[0], replicas[2]
	writer.putInCollection(t, "a", "Few", 1)
	writer.putInCollection(t, "a", "Few", 2)
	converge(t, replicas)
	writer.removeRevisions(t, "a", 2)
	writer.putInCollection(t, "a", "Few", 3)
	converge(t, replicas)
	peer.wantVersions(t, "a", 3)

	writer.putInCollection(t, "a", "Few", 4)
	writer.putInCollection(t, "a", "Few", 5)
	writer.removeRevisions(t, "a", 2)
	peer.apply(t, writer.feed(t, 0)...)
	peer.wantVersions(t, "a")
}

// The other group keeps all revisions, whereas the source keeps two.
func TestExternalRemovalScope_CoversOnlyTheRemovedRevisions(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	source, archive := replicas[0], replicas[2]
	archive.store.Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
	})
	for n := 1; n <= 4; n++ {
		source.putInCollection(t, "a", "Few", n)
		archive.apply(t, source.feed(t, 0)...)
	}
	source.removeRevisions(t, "a", 2)
	source.view(t, func(from *storage.ReadTx) {
		for c, err := range source.store.Feed(from, 0, bundle.NewKinds(bundle.RemovedRevisions)) {
			if err != nil {
				t.Fatal(err)
			}
			archive.update(t, func(tx *storage.WriteTx) error {
				removal, err := revision.DecodeRemoval(&c.Row)
				if err != nil {
					return err
				}
				if removal.Scope, err = revision.ExternalScope(removal.Scope); err != nil {
					return err
				}
				return archive.store.Revisions().ApplyRemoval(tx, removal)
			})
		}
	})
	archive.wantVersions(t, "a", 1, 2)
}

// The second round also removes the revisions that the first one has imported.
func TestReplicas_ImportRemovedRevisionsAtTheirFormerPosition(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	writer := replicas[0]
	for n := 1; n <= 4; n++ {
		writer.putInCollection(t, "a", "Kept", n)
	}
	dump := writer.history(t, "a")
	for range 2 {
		writer.update(t, func(tx *storage.WriteTx) error {
			_, err := writer.store.Revisions().Delete(tx, "a", revision.Filter{To: dump[2].LastModified}, revision.RemoveOptions{Limit: 10})
			return err
		})
		converge(t, replicas)
		replicas[2].wantVersions(t, "a", 3, 4)
		for _, importer := range []*replica{writer, replicas[2]} {
			importer.update(t, func(tx *storage.WriteTx) error {
				for _, d := range slices.Backward(dump) {
					in := docstore.RestoredRevision{ID: d.ID, ChangeVector: d.ChangeVector, At: d.LastModified, Data: d.Data}
					if _, _, err := importer.store.RestoreRevision(tx, in, nil); err != nil {
						return err
					}
				}
				return nil
			})
		}
		converge(t, replicas)
		for _, r := range replicas {
			r.wantVersions(t, "a", 1, 2, 3, 4)
		}
	}
}

// A revision that is removed and saved again has an alias. No write may save that version once more,
// even if a concurrent revision has become the newest one.
func TestReplicas_SaveRemovedRevisionAgainOnlyOnce(t *testing.T) {
	save := func(t *testing.T, r *replica) {
		t.Helper()
		r.update(t, func(tx *storage.WriteTx) error { _, _, err := r.store.SaveRevision(tx, "a"); return err })
	}
	for _, test := range []struct {
		name  string
		write func(*testing.T, *replica)
		want  []int64
	}{
		{"save", save, []int64{1, 2}},
		{"put", func(t *testing.T, r *replica) {
			t.Helper()
			r.putInCollection(t, "a", "Kept", 3)
		}, []int64{1, 2, 3}},
		{"cluster-wide put", func(t *testing.T, r *replica) {
			t.Helper()
			var log clusterLog
			log.propose(t, r, "Kept", 3)
			log.catchUp(t, r)
		}, []int64{1, 2, 3}},
	} {
		for rounds := 1; rounds <= 2; rounds++ {
			t.Run(fmt.Sprintf("%s,rounds=%d", test.name, rounds), func(t *testing.T) {
				replicas := newReplicas(t)
				enableRevisions(replicas)
				useNewestFormat(replicas)
				r, other := replicas[0], replicas[2]
				r.putInCollection(t, "a", "Kept", 1)
				for range rounds {
					r.removeRevisions(t, "a", 1)
					save(t, r)
				}
				other.putInCollection(t, "a", "Kept", 2)
				for _, item := range other.feed(t, 0) {
					if bundle.Kind(item[0]) == bundle.Revisions {
						r.apply(t, item)
					}
				}
				test.write(t, r)
				r.wantVersions(t, "a", test.want...)
				r.removeRevisions(t, "a", 1)
				r.wantVersions(t, "a", test.want[1:]...)
				r.check(t)
			})
		}
	}
}

// All aliases of a vector with the etag 0 are equal, so the search for an unused one must give up.
func TestRestoreRevision_ImportsRemovedRevisionWithoutWrites(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	r := replicas[0]
	r.putInCollection(t, "a", "Kept", 1)
	d := r.history(t, "a")[0]
	in := docstore.RestoredRevision{ID: "b", ChangeVector: "Z:0-AAAAAAAAAAAAAAAAAAAAAA", At: d.LastModified, Data: d.Data}
	for range 2 {
		r.update(t, func(tx *storage.WriteTx) error { _, _, err := r.store.RestoreRevision(tx, in, nil); return err })
		r.wantVersions(t, "b", 1)
		r.removeRevisions(t, "b", 1)
	}
}

// The newest revision is a delete, but the document still has a version that is not deleted.
func TestBin_OmitsDocumentInConflict(t *testing.T) {
	replicas := newReplicasThatKeepConflicts(t)
	enableRevisions(replicas)
	writer, deleter := replicas[0], replicas[2]
	wantInBin := func(want ...string) {
		t.Helper()
		if got := deleter.deletedIDs(t); !slices.Equal(got, want) {
			t.Errorf("the bin has %q, want %q", got, want)
		}
	}
	writer.putInCollection(t, "a", "Kept", 1)
	deleter.putInCollection(t, "a", "Kept", 2)
	deleter.delete(t, "a")
	wantInBin("a")
	deleter.apply(t, writer.feed(t, 0)...)
	if got := deleter.describeDocument(t); got != "in conflict" {
		t.Fatalf("document = %q, want a conflict", got)
	}
	wantInBin()
	deleter.delete(t, "a")
	wantInBin("a")
}

// BenchmarkPurgeOnDelete measures a delete that removes a long history, together with its
// replication to one peer.
func BenchmarkPurgeOnDelete(b *testing.B) {
	for _, count := range []int{1000, 10000} {
		b.Run(fmt.Sprint("revisions=", count), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				b.StopTimer()
				replicas := newReplicas(b)
				enableRevisions(replicas)
				writer, peer := replicas[0], replicas[2]
				for n := range count {
					writer.putInCollection(b, "a", "Purged", n)
				}
				peer.apply(b, writer.feed(b, 0)...)
				b.StartTimer()
				writer.delete(b, "a")
				peer.apply(b, writer.feed(b, 0)...)
			}
		})
	}
}
