package bundle_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// revisions returns the change vector, flags and body of each revision of a document, sorted as
// strings.
func (r *replica) revisions(t rapid.TB, id string) (list []string) {
	t.Helper()
	r.view(t, func(tx *storage.ReadTx) {
		for d, err := range r.store.Revisions(tx, id) {
			if err != nil {
				t.Fatal(err)
			}
			list = append(list, fmt.Sprint(d.ChangeVector, " ", d.Flags, " ", string(d.Data.Text())))
		}
	})
	slices.Sort(list)
	return list
}

// enableRevisions turns on revisions on all replicas. The collection Purged loses its revisions
// when a document is deleted, Few keeps two, and all others keep every revision.
func enableRevisions(replicas []*replica) {
	for _, r := range replicas {
		r.store.SetHasOtherReplicas(true)
		r.store.SetRevisionPolicies(&docpolicy.RevisionConfig{
			Default: &docpolicy.Revisions{}, Collections: map[string]docpolicy.Revisions{"purged": {PurgeOnDelete: true}, "few": {Keep: new(int64(2))}},
		})
	}
}

// removeRevisions removes up to limit revisions of a document, whatever their age.
func (r *replica) removeRevisions(t rapid.TB, id string, limit int) {
	t.Helper()
	r.update(t, func(tx *storage.WriteTx) error {
		_, err := r.store.DeleteRevisions(tx, id, docstore.RevisionFilter{To: time.Unix(1e11, 0)}, limit)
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
		replicas := newReplicas(t)
		enableRevisions(replicas)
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
	var known changevector.Vector
	remover.view(t, func(tx *storage.ReadTx) {
		var err error
		if known, err = remover.store.KnownVector(tx); err != nil {
			t.Fatal(err)
		}
	})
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
