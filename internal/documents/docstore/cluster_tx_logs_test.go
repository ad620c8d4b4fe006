package docstore_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

const (
	testLogID     = "LLLLLLLLLLLLLLLLLLLLLA"
	originalEntry = "RAFT:7-OOOOOOOOOOOOOOOOOOOOOA" // a transaction from before a restore
	earlyStamp    = "FRFT:900-ClusterTxTimestampAAAA"
	lateStamp     = "FRFT:1000-ClusterTxTimestampAAAA"
)

// putInClusterTx applies a cluster-wide transaction that writes its own index to the document x.
func (r *replica) putInClusterTx(t *testing.T, index int64, base string) {
	t.Helper()
	err := r.env.Update(func(tx *storage.WriteTx) error {
		data, err := jsondoc.Parse(fmt.Appendf(nil, `{"Index":%d}`, index))
		if err != nil {
			return err
		}
		clusterTx := docstore.ClusterTx{Index: index, ID: testLogID, At: r.now, Base: &base}
		return r.ApplyClusterWrite(tx, &docstore.ClusterWrite{Tx: clusterTx, ID: "x", Data: data}, nil)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Only some nodes may add timestamps, and a lagging node does not know the previous timestamp.
// Replicas must still store the same change vector, or a save on one node would be refused after a
// load on another.
func TestClusterTx_LaggingProposerLeavesReplicasIdentical(t *testing.T) {
	t.Parallel()
	for _, bases := range [][2]string{
		{lateStamp, ""},
		{lateStamp, earlyStamp},
		{lateStamp + ", " + originalEntry, earlyStamp + ", " + originalEntry},
	} {
		replicas := newReplicas(t, 2)
		var vectors []string
		for _, r := range replicas {
			r.putInClusterTx(t, 1, bases[0])
			r.putInClusterTx(t, 2, bases[1])
			vectors = append(vectors, r.readBatch(t, r, 0, 1).rows[0].ChangeVector)
		}
		if vectors[0] != vectors[1] {
			t.Errorf("bases %q: got the change vectors %q, want identical ones", bases, vectors)
		}
	}
}

// One replica can have a timestamp that another lacks, because the second has purged the tombstone
// that carried it.
func TestClusterTx_IndexOutranksTimestampWithinOneLog(t *testing.T) {
	t.Parallel()
	replicas := newReplicas(t, 2)
	a, b := replicas[0], replicas[1]
	a.putInClusterTx(t, 1, lateStamp)
	b.putInClusterTx(t, 2, "")
	b.apply(t, 0, a.readBatch(t, b, 0, 1))
	if got, want := string(b.readBatch(t, a, 0, 1).rows[0].Data.Text()), `{"Index":2}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The destinations of the original database may have later transactions than the backup, even on
// documents that the backup lacks.
func TestClusterTxBase_RestoredDatabaseAddsTimestamp(t *testing.T) {
	t.Parallel()
	for known, want := range map[string]bool{"RAFT:7-" + testLogID: false, originalEntry: true} {
		r := newReplicas(t, 1)[0]
		var base changevector.Vector
		err := r.env.Update(func(tx *storage.WriteTx) (err error) {
			if err := r.AdvanceKnown(tx, parseVector(t, known)); err != nil {
				return err
			}
			base, err = r.ClusterTxBase(tx, docstore.ClusterTxProposal{DocumentID: "x", ClusterTxID: testLogID, At: r.now})
			return err
		})
		if got := slices.ContainsFunc(base, changevector.IsTimestamp); err != nil || got != want {
			t.Errorf("known vector %q: got base %q, %v; want a timestamp: %t", known, base, err, want)
		}
	}
}
