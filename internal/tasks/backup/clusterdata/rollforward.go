package clusterdata

import (
	"context"
	"io"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Cluster data is captured every few seconds, but documents can be restored to any commit. A
// restore therefore starts from the last capture before its point and replays the changes that the
// following captures list. It stops at one index of the original's Raft log, which is the higher of
//
//   - the last change that the node had applied at the point, and
//   - the last transaction that has written one of the restored documents. Replication can deliver
//     documents before the node applies their log entry.
//
// Values, identities and the documents of transactions are then all as of that index. The changes
// do not include write sets, so the index stays below the first one that the documents lack.

// Point is the point up to which changes are restored. The zero value selects no changes.
type Point struct {
	BeforeTx storage.TxID // selects the changes that the node applied before its replica made this commit
	Time     time.Time    // if not zero, also excludes the changes that were applied after this time
}

func (p Point) includes(commit values.CommitPoint) bool {
	return commit.Tx < p.BeforeTx && (p.Time.IsZero() || !commit.Time.After(p.Time))
}

// AddLaterCapture reads a capture that follows the restore point, for the changes that it lists.
// The caller adds captures in order. After an error d is unchanged. It returns the same errors as
// Add.
func (d *Data) AddLaterCapture(r io.Reader) error {
	next := &Data{isLater: true}
	if err := next.Add(r); err != nil {
		return err
	}
	if next.head.DatabaseID == d.head.DatabaseID {
		d.laterCaptures = append(d.laterCaptures, next)
	}
	return nil
}

// changesStartIndex returns the Raft log index after which the capture lists every change. For a
// capture that was taken without recording changes, that is the index at which it was taken
// (head.Index).
func (d *Data) changesStartIndex() uint64 {
	if d.head.ChangesAfter == nil {
		return d.head.Index
	}
	return *d.head.ChangesAfter
}

// rollForward advances the data to the restore point. It first determines end, the Raft log index
// described at the top of this file, and then replays the listed changes up to end.
func (a *applier) rollForward(context.Context) error {
	last, err := a.DB.LastClusterTx(a.head.DecisionID)
	if err != nil {
		return err
	}
	end := uint64(max(last, a.inventory.newest.Etag(docstore.ClusterTxTag, a.head.DecisionID)))
	firstMissing := a.firstWriteSetAfter(max(end, a.head.Index))
	for _, next := range a.laterCaptures {
		for i := range next.changes {
			if a.Point.includes(next.changes[i].Applied) && next.changes[i].Index < firstMissing {
				end = max(end, next.changes[i].Index)
			}
		}
	}
	replayed := map[uint64]bool{}
	reached := a.head.Index
	for _, next := range a.laterCaptures {
		if reached < next.changesStartIndex() && reached < end {
			a.bridgeGap(next, end)
			if next.head.WriteSetIndex > reached {
				a.addNote("The backup has a gap in its record of compare-exchange values before this point. The values of " +
					"the last cluster-wide transactions may be missing or older: check them, or restore another point.")
			}
		}
		for i := range next.changes {
			if c := &next.changes[i]; reached < c.Index && c.Index <= end {
				a.replay(c)
				replayed[c.Index] = true
			}
		}
		reached = max(reached, next.head.Index)
	}
	a.guardAndReportUnlisted(slices.DeleteFunc(a.inventory.newerDocuments, func(d writtenDocument) bool { return replayed[d.index] }))
	return nil
}

// replay applies one listed change to the entries. If the change was a cluster-wide transaction
// with documents, replay also adds that transaction, so that restoreTransactions writes them.
func (d *Data) replay(c *values.Change) {
	for i := range c.Values {
		if e := valueEntry(&c.Values[i]); c.Values[i].Value == nil {
			delete(d.entries, e.id())
		} else {
			d.put(e)
		}
	}
	for _, identity := range c.Identities {
		d.put(newEntry(identityKind, identity.Name, identity.Last))
	}
	if c.Transaction != nil {
		d.put(newEntry(transactionKind, strconv.FormatUint(c.Index, 10), c.Transaction))
	}
}

// bridgeGap approximates the changes up to the Raft log index end that happened before nextCapture
// begins to list them. Such a gap exists if the node crashed, or an older version wrote the backup.
//
// If the whole gap is at or before end, bridgeGap takes the values and guards from nextCapture,
// including its deletions. Otherwise it takes only the values that were last written at or before
// end. In both cases it skips the keys that the listed changes of nextCapture touch (changedLater),
// because it contains their state from after the gap. The result is exact unless a key changed
// again before nextCapture was taken, or was deleted in a gap that reaches beyond end.
func (d *Data) bridgeGap(nextCapture *Data, end uint64) {
	gapEnd := nextCapture.changesStartIndex()
	changedLater := map[entryID]bool{}
	for i := range nextCapture.changes {
		for j := range nextCapture.changes[i].Values {
			e := valueEntry(&nextCapture.changes[i].Values[j])
			changedLater[e.id()] = true
		}
	}
	for id, e := range nextCapture.entries {
		switch {
		case e.Kind == identityKind:
			// always take the later identity: one that is too high only leaves some IDs unused
			d.put(e)
		case changedLater[id] || e.Kind != valueKind && e.Kind != guardKind:
		case gapEnd <= end:
			d.put(e)
		case e.Kind == valueKind:
			if x, err := decode[exchangeValue](&e); err == nil && x.Index != 0 && x.Index <= end {
				d.put(e)
			}
		}
	}
	if gapEnd > end {
		return
	}
	maps.DeleteFunc(d.entries, func(id entryID, e entry) bool {
		_, present := nextCapture.entries[id]
		deleted := nextCapture.removed[id] || nextCapture.head.Base == "" && !present
		return deleted && !changedLater[id] && (e.Kind == valueKind || e.Kind == guardKind)
	})
}

// guardAndReportUnlisted handles restored documents whose cluster-wide transactions no capture
// lists, so that the compare-exchange values of those transactions may be missing. It adds the
// atomic guards of the documents, and warns the user.
func (a *applier) guardAndReportUnlisted(documents []writtenDocument) {
	if len(documents) == 0 {
		return
	}
	transactions := map[uint64]bool{}
	for _, d := range documents {
		transactions[d.index] = true
		if d.id != "" {
			a.put(guardEntry(d.id))
		}
	}
	a.addNote("The backup has no record of the compare-exchange values of the last cluster-wide transactions (%d) before "+
		"this point. Their documents were restored, but their values may be missing or older: check them, or "+
		"restore a point that is a few seconds earlier or later.", len(transactions))
}
