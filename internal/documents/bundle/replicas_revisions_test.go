package bundle_test

import (
	"bytes"
	"fmt"
	"math"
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

// history returns the revisions of a document, newest first.
func (r *replica) history(t rapid.TB, id string) (history []docstore.Document) {
	t.Helper()
	r.view(t, func(tx *storage.ReadTx) {
		for d, err := range r.store.Revisions().List(tx, id) {
			if err != nil {
				t.Fatal(err)
			}
			d.Data = bytes.Clone(d.Data)
			history = append(history, d)
		}
	})
	return history
}

// revisions returns the change vector, flags and body of each revision of a document, newest first.
func (r *replica) revisions(t rapid.TB, id string) (list []string) {
	t.Helper()
	for _, d := range r.history(t, id) {
		list = append(list, fmt.Sprint(d.ChangeVector, " ", d.Flags, " ", string(d.Data.Text())))
	}
	return list
}

// enableRevisions turns on revisions on all replicas. The collection Purged loses its revisions
// when a document is deleted, Few keeps two, and all others keep every revision.
func enableRevisions(replicas []*replica) {
	for _, r := range replicas {
		r.store.Configure(func(cfg *docpolicy.Config) { cfg.HasOtherReplicas = true })
		r.store.Configure(func(cfg *docpolicy.Config) {
			cfg.Revisions = &docpolicy.RevisionConfig{
				Default: &docpolicy.Revisions{}, Collections: map[string]docpolicy.Revisions{"purged": {PurgeOnDelete: true}, "few": {Keep: new(int64(2))}},
			}
		})
	}
}

// removeRevisions removes up to limit revisions of a document, whatever their age.
func (r *replica) removeRevisions(t rapid.TB, id string, limit int) {
	t.Helper()
	r.update(t, func(tx *storage.WriteTx) error {
		_, err := r.store.Revisions().Delete(tx, id, revision.Filter{To: time.Unix(1e11, 0)}, revision.RemoveOptions{Limit: limit})
		return err
	})
}

func (r *replica) putInCollection(t rapid.TB, id, collection string, n int) {
	t.Helper()
	r.update(t, func(tx *storage.WriteTx) error {
		doc, err := jsondoc.Parse(fmt.Appendf(nil, `{"n":%d,"@metadata":{"@collection":%q}}`, n, collection))
		if err == nil {
			_, err = r.store.Put(tx, docstore.Put{ID: id, Data: doc, Expected: docstore.Any()})
		}
		return err
	})
}

// Replicas end up with the same revisions, wherever they were written or removed, even if the
// replicated items are delivered out of order or repeatedly. A revision that was removed does not
// reappear.
func TestReplicas_AgreeOnRevisions(t *testing.T) {
	collectionByID := map[string]string{"a": "Kept", "b": "Purged", "c": "Few"}
	rapid.Check(t, func(rt *rapid.T) {
		replicas := newReplicas(rt)
		enableRevisions(replicas)
		if rapid.Bool().Draw(rt, "newest format") {
			useNewestFormat(replicas)
		}
		var inFlight []encodedItem
		removed := map[string]bool{}
		n := 0
		drawReplica := func(t *rapid.T) *replica { return rapid.SampledFrom(replicas).Draw(t, "replica") }
		drawDocumentID := func(t *rapid.T) string { return rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "id") }
		rt.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				n++
				docID := drawDocumentID(t)
				drawReplica(t).putInCollection(t, docID, collectionByID[docID], n)
			},
			"delete": func(t *rapid.T) { drawReplica(t).delete(t, drawDocumentID(t)) },
			"remove": func(t *rapid.T) {
				r, docID := drawReplica(t), drawDocumentID(t)
				before := r.revisions(t, docID)
				r.removeRevisions(t, docID, rapid.IntRange(1, 3).Draw(t, "limit"))
				after := r.revisions(t, docID)
				for _, text := range before {
					if !slices.Contains(after, text) {
						removed[docID+" "+text] = true
					}
				}
			},
			"save": func(t *rapid.T) {
				r, docID := drawReplica(t), drawDocumentID(t)
				if r.exists(t, docID) {
					r.update(t, func(tx *storage.WriteTx) error { _, _, err := r.store.SaveRevision(tx, docID); return err })
				}
			},
			"send": func(t *rapid.T) { inFlight = append(inFlight, drawReplica(t).feed(t, 0)...) },
			"deliver": func(t *rapid.T) {
				if len(inFlight) > 0 {
					drawReplica(t).apply(t, rapid.SampledFrom(inFlight).Draw(t, "item"))
				}
			},
			"": func(t *rapid.T) {
				for _, r := range replicas {
					r.check(t)
				}
			},
		})
		converge(rt, replicas)
		for docID := range collectionByID {
			for _, r := range replicas[1:] {
				if diff := cmp.Diff(replicas[0].revisions(rt, docID), r.revisions(rt, docID)); diff != "" {
					rt.Fatalf("revisions of %s differ between replicas:\n%s", docID, diff)
				}
			}
			for _, text := range replicas[0].revisions(rt, docID) {
				if removed[docID+" "+text] {
					rt.Fatalf("%s: removed revision %s has reappeared", docID, text)
				}
			}
		}
	})
}

// A removed revision stays removed on every replica, even if older items are delivered again.
// Document "a" loses one revision explicitly, and document "b" loses its revisions when it is
// deleted.
//
// The record of a removal is purged only once it is settled: the first PurgeTombstones at the end
// removes no record, and the second, after AdvanceSettled, removes the records for both documents.
func TestReplicas_RemovedRevisionsStayRemoved(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	remover, receiver := replicas[0], replicas[2]
	remover.putInCollection(t, "a", "Kept", 1)
	remover.putInCollection(t, "a", "Kept", 2)
	remover.putInCollection(t, "b", "Purged", 1)
	staleItems := remover.feed(t, 0)
	converge(t, replicas)
	remover.removeRevisions(t, "a", 1)
	remover.delete(t, "b")
	for _, item := range staleItems {
		remover.apply(t, item)
	}
	converge(t, replicas)
	for _, r := range replicas {
		if revisionsOfA, revisionsOfB := len(r.revisions(t, "a")), len(r.revisions(t, "b")); revisionsOfA != 1 || revisionsOfB != 0 {
			t.Errorf("document a has %d revisions and document b has %d, want 1 and 0", revisionsOfA, revisionsOfB)
		}
		r.check(t)
	}
	known := remover.knownVector(t)
	receiver.update(t, func(tx *storage.WriteTx) error {
		for _, want := range []int{0, 2} {
			counts, err := receiver.store.PurgeTombstones(tx, bundle.PurgeLimitsAt(1e9), 100)
			if err != nil || counts.RemovedRevisions != want {
				t.Errorf("purged %d removal records, want %d; %v", counts.RemovedRevisions, want, err)
			}
			if err := receiver.store.AdvanceSettled(tx, known); err != nil {
				return err
			}
		}
		return nil
	})
}

// A replica that has received a history in reverse order answers queries by time correctly, and
// lists the deleted document.
func TestReplicas_ReorderHistoryThatArrivedInReverse(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	writer, reader := replicas[0], replicas[2]
	writer.putInCollection(t, "a", "Kept", 1)
	writer.putInCollection(t, "a", "Kept", 2)
	writer.delete(t, "a")
	for _, item := range slices.Backward(writer.feed(t, 0)) {
		reader.apply(t, item)
	}
	history := writer.history(t, "a")
	reader.view(t, func(tx *storage.ReadTx) {
		for _, want := range history {
			for _, find := range []func(storage.Tx, string, time.Time) (docstore.Document, bool, error){
				reader.store.Revisions().Before, reader.store.Revisions().AsOf,
			} {
				if got, _, err := find(tx, "a", want.LastModified); err != nil || got.ChangeVector != want.ChangeVector {
					t.Errorf("the revision at %v is %q, want %q; %v", want.LastModified, got.ChangeVector, want.ChangeVector, err)
				}
			}
		}
		if _, found, err := reader.store.Revisions().AsOf(tx, "a", time.Unix(1, 0)); found || err != nil {
			t.Errorf("RevisionAsOf found a revision before the document was created; %v", err)
		}
		var deleted []string
		for d, err := range reader.store.Revisions().Bin(tx, math.MaxInt64) {
			if err != nil {
				t.Fatal(err)
			}
			deleted = append(deleted, d.ID)
		}
		if !slices.Equal(deleted, []string{"a"}) {
			t.Errorf("deleted documents = %q, want a", deleted)
		}
	})
}

// importVersions imports a document that has had the given number of versions, with its revisions.
func (r *replica) importVersions(t rapid.TB, id string, count int) {
	t.Helper()
	version := func(n int) docstore.RestoredRevision {
		doc, err := jsondoc.Parse(fmt.Appendf(nil, `{"n":%d,"@metadata":{"@collection":"Kept"}}`, n))
		if err != nil {
			t.Fatal(err)
		}
		vector := fmt.Sprintf("Z:%d-AAAAAAAAAAAAAAAAAAAAAA", n)
		return docstore.RestoredRevision{ID: id, ChangeVector: vector, At: time.Unix(int64(n), 0), Data: doc}
	}
	r.update(t, func(tx *storage.WriteTx) error {
		current := version(count)
		options := docstore.RestoreOptions{At: current.At, HasRevisions: true}
		_, err := r.store.Put(tx, docstore.Put{ID: id, Data: current.Data, Restore: options})
		for n := 1; n <= count && err == nil; n++ {
			_, _, err = r.store.RestoreRevision(tx, version(n), nil)
		}
		return err
	})
}

// wantVersions compares the property n of a document's revisions, oldest first. It is 0 in a delete
// revision.
func (r *replica) wantVersions(t *testing.T, id string, want ...int64) {
	t.Helper()
	var got []int64
	for _, d := range r.history(t, id) {
		field, _ := d.Data.Root().Field("n")
		n, _ := field.Int64()
		got = append(got, n)
	}
	if slices.Reverse(got); !slices.Equal(got, want) {
		t.Errorf("versions = %v, want %v", got, want)
	}
}

func TestReplicas_OrderImportedVersionAfterTheOneThatItReplaced(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	writer, reader := replicas[0], replicas[2]
	writer.putInCollection(t, "a", "Kept", 7)
	writer.importVersions(t, "a", 2)
	writer.putInCollection(t, "a", "Kept", 8)
	for _, item := range slices.Backward(writer.feed(t, 0)) {
		reader.apply(t, item)
	}
	writer.wantVersions(t, "a", 1, 7, 2, 8)
	reader.wantVersions(t, "a", 1, 7, 2, 8)
}

// A dump has the revisions after the documents, so another replica can write between the two.
func TestReplicas_OrderImportedLoserBeforeTheWinner(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	for _, r := range replicas {
		r.store.Configure(func(cfg *docpolicy.Config) { cfg.StoresOrigins = true })
	}
	importer, writer := replicas[0], replicas[2]
	importer.putInCollection(t, "a", "Kept", 1)
	dumped := importer.history(t, "a")[0]
	importer.putInCollection(t, "a", "Kept", 2)
	converge(t, replicas)
	importer.update(t, func(tx *storage.WriteTx) error {
		options := docstore.RestoreOptions{At: dumped.LastModified, HasRevisions: true}
		_, err := importer.store.Put(tx, docstore.Put{ID: "a", Data: dumped.Data, Restore: options})
		return err
	})
	writer.putInCollection(t, "a", "Kept", 3)
	importer.update(t, func(tx *storage.WriteTx) error {
		in := docstore.RestoredRevision{ID: "a", ChangeVector: dumped.ChangeVector, At: dumped.LastModified, Data: dumped.Data}
		_, _, err := importer.store.RestoreRevision(tx, in, nil)
		return err
	})
	converge(t, replicas)
	for _, r := range replicas {
		r.wantVersions(t, "a", 1, 2, 1, 3)
	}
}

// Without the tombstone, the imported version does not descend from the deleted one.
func TestReplicas_OrderImportedVersionAfterPurgedDelete(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	first, second := replicas[0], replicas[2]
	first.putInCollection(t, "a", "Kept", 7)
	first.delete(t, "a")
	converge(t, replicas)
	second.purgeSettledTombstone(t, first.knownVector(t))
	second.importVersions(t, "a", 1)
	second.wantVersions(t, "a", 7, 0, 1)
}

func (r *replica) knownVector(t rapid.TB) (known changevector.Vector) {
	t.Helper()
	r.view(t, func(tx *storage.ReadTx) {
		var err error
		if known, err = r.store.KnownVector(tx); err != nil {
			t.Fatal(err)
		}
	})
	return known
}

func TestReplicas_OrderLosersBeforeTheWinner(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	replicas[0].putInCollection(t, "a", "Kept", 1)
	converge(t, replicas)
	replicas[0].putInCollection(t, "a", "Kept", 2)
	replicas[0].putInCollection(t, "a", "Kept", 3)
	replicas[2].putInCollection(t, "a", "Kept", 4)
	converge(t, replicas)
	for _, r := range replicas {
		r.wantVersions(t, "a", 1, 2, 3, 4)
	}
}

// A write that changes only a counter loses to a concurrent put or delete, although it is later.
func TestReplicas_EndHistoryWithTheWinner(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	for _, r := range replicas {
		r.store.Configure(func(cfg *docpolicy.Config) { cfg.StoresOrigins = true })
	}
	writer, stale := replicas[0], replicas[2]
	writer.putInCollection(t, "updated", "Kept", 1)
	writer.putInCollection(t, "deleted", "Kept", 1)
	converge(t, replicas)
	writer.putInCollection(t, "updated", "Kept", 2)
	writer.delete(t, "deleted")
	for _, id := range []string{"updated", "deleted"} {
		stale.changeCounter(t, id, counter.Op{Kind: counter.Increment, Name: "c", Value: 1})
	}
	converge(t, replicas)
	for _, r := range replicas {
		r.wantVersions(t, "updated", 1, 1, 2)
		r.wantVersions(t, "deleted", 1, 1, 0)
	}
	stale.putInCollection(t, "deleted", "Kept", 3)
	stale.wantVersions(t, "deleted", 1, 1, 0, 3)
}

func TestReplicas_ImportOnAnotherReplicaDoesNotDoubleRevisions(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	first, second := replicas[0], replicas[2]
	first.importVersions(t, "a", 3)
	for _, item := range slices.Backward(first.feed(t, 0)) {
		second.apply(t, item)
	}
	second.importVersions(t, "a", 4)
	if got := second.revisions(t, "a"); len(got) != 4 {
		t.Errorf("got the revisions %q, want 4", got)
	}
}

func TestReplicas_KeepImportedRevisionsBeyondTheLimitForConflicts(t *testing.T) {
	replicas := newReplicas(t)
	for _, r := range replicas {
		r.store.Configure(func(cfg *docpolicy.Config) {
			cfg.HasOtherReplicas = true
			cfg.ConflictRevisions = &docpolicy.Revisions{Keep: new(int64(2))}
		})
	}
	replicas[0].importVersions(t, "a", 4)
	converge(t, replicas)
	for i, r := range replicas {
		if got := r.revisions(t, "a"); len(got) != 4 {
			t.Errorf("replica %d has the revisions %q, want 4", i, got)
		}
	}
}

// The revision of the current version has the document's change vector. A replica may already have
// the document, and would not receive that revision unless it is late.
func TestRestoreRevision_MarksImportedRevisionsAsLate(t *testing.T) {
	replicas := newReplicas(t)
	enableRevisions(replicas)
	r := replicas[0]
	r.importVersions(t, "a", 2)
	late := 0
	r.view(t, func(tx *storage.ReadTx) {
		for c, err := range r.store.Feed(tx, 0, bundle.NewKinds(bundle.Revisions)) {
			if err != nil {
				t.Fatal(err)
			}
			if c.IsLate() {
				late++
			}
		}
	})
	if late != 2 {
		t.Errorf("%d revisions are late, want 2", late)
	}
}
