package clustertx

import (
	"errors"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// The tests in this file cover transactions that the Raft log has lost because the server's files
// were rolled back to an older copy, and whose documents external replication has returned from
// another database. In a change vector, RAFT is the tag of a cluster-wide transaction, FRFT the tag
// of a transaction that was returned, and FRGN the tag of an ordinary write that comes from another
// database.

const (
	testClusterTxID = "tttttttttttttttttttttt"
	testReplicaID   = "rrrrrrrrrrrrrrrrrrrrrr"
)

// expandIDs replaces the placeholders "tx" and "replica" in a change vector with complete IDs.
func expandIDs(vector string) string {
	return strings.NewReplacer("-tx", "-"+testClusterTxID, "-replica", "-"+testReplicaID).Replace(vector)
}

func parseVector(t *testing.T, text string) changevector.Vector {
	t.Helper()
	v, err := changevector.Parse(expandIDs(text))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// In each case, stored is the change vector of the document, guard is the Raft index of its guard
// (0 if it has none), and want is the expected result of isOutdated.
func TestGuards_DetectsMissingGuardOfReturnedDocument(t *testing.T) {
	for _, c := range []struct {
		name, stored string
		guard        uint64
		want         bool
	}{
		{name: "created by a lost transaction", stored: "FRFT:24-tx", want: true},
		{name: "created again by a lost transaction", stored: "FRFT:24-tx, RAFT:20-tx", want: true},
		{name: "recreated guard below the lost index", stored: "FRFT:24-tx", guard: 22},
		{name: "transaction that is in the log", stored: "FRFT:20-tx, RAFT:20-tx"},
		{name: "transaction of another database", stored: "FRFT:24-replica"},
	} {
		g := Guards{clusterTxID: testClusterTxID, indexByKey: map[string]uint64{values.GuardKey("docs/1"): c.guard}}
		if got := g.isOutdated("docs/1", parseVector(t, c.stored)); got != c.want {
			t.Errorf("%s: isOutdated = %v, want %v", c.name, got, c.want)
		}
	}
}

// Transaction 20 wrote the document. Transaction 24 deleted it, but the log has lost that
// transaction, so the guard of transaction 20 still exists when the tombstone is returned.
func TestGuards_RejectsSaveOverReturnedDelete(t *testing.T) {
	g := Guards{clusterTxID: testClusterTxID}
	tombstone := storedVersion{vector: parseVector(t, "A:1-replica, FRFT:24-tx, FRGN:5-replica, RAFT:20-tx")}
	_, err := g.expectedGuard("docs/1", expandIDs("A:1-replica, RAFT:20-tx"), tombstone)
	if _, isStale := errors.AsType[*StaleDocumentError](err); !isStale {
		t.Errorf("saving the version from before the delete: error = %v, want a *StaleDocumentError", err)
	}
	// A load of the missing document returns only its guard.
	if guard, err := g.expectedGuard("docs/1", expandIDs("RAFT:20-tx"), tombstone); guard != 20 || err != nil {
		t.Errorf("creating the document again: guard = %d, error = %v; want 20 and no error", guard, err)
	}
}
