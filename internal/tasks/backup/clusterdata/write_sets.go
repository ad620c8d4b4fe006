package clusterdata

import (
	"context"
	"errors"
	"math"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// In a strict database, the documents of a cluster-wide transaction are part of a write set, which
// can be applied only after all earlier ones. See docs/internals/adr/0164.

// restoreWriteSet applies a write set, unless the documents lack earlier writes.
func (a *applier) restoreWriteSet(ctx context.Context, index uint64, set *values.WriteSet) error {
	base, baseErr := changevector.Parse(set.Base)
	written, writtenErr := changevector.Parse(set.Written)
	if baseErr != nil || writtenErr != nil {
		return &DamagedError{Reason: "a write set has an invalid change vector"}
	}
	err := a.DB.Do(ctx, &database.ApplyWriteSet{
		Position: docstore.ClusterTx{Index: int64(index), ID: a.head.DecisionID},
		Base:     base,
		Written:  written,
		Changes:  set.Changes,
	})
	if _, isIncomplete := errors.AsType[*database.IncompleteError](err); isIncomplete {
		return nil // reportMissingWriteSets tells the user.
	}
	return err
}

// reportMissingWriteSets adds a note if the values are ahead of the documents, because the log had
// dropped write sets that the backup's replica lacked.
func (a *applier) reportMissingWriteSets(context.Context) error {
	last, err := a.DB.LastClusterTx(a.head.DecisionID)
	if err == nil && uint64(last) < a.head.WriteSetIndex {
		a.addNote("The backup's node was still receiving earlier writes. The compare-exchange values of the last " +
			"cluster-wide transactions were restored, but their documents may be missing or older: check them, or " +
			"restore a later point.")
	}
	return err
}

// firstWriteSetAfter returns the index of the first listed change after the given index that belongs
// to a write set, or math.MaxUint64 if there is none.
func (d *Data) firstWriteSetAfter(index uint64) uint64 {
	for _, next := range d.laterCaptures {
		for i := range next.changes {
			if c := &next.changes[i]; c.HasWriteSet && c.Index > index {
				return c.Index
			}
		}
	}
	return math.MaxUint64
}
