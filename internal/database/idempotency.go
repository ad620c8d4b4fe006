package database

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/storage"
)

// Idempotency makes a Batch take effect at most once, no matter how often and to which node it is
// sent. See ADR 0060.
type Idempotency struct {
	ID             receipt.ID
	AttemptedNodes []string // the tags of the nodes that may already have run the Batch
	// BuildResponse builds the response to store from the results of the commands. It runs in the
	// committer's goroutine, inside the transaction. An error rolls the Batch back.
	BuildResponse func() ([]byte, error)

	// Out is the result: the receipt, which holds the response.
	Out      receipt.Receipt
	Replayed bool // Out is the receipt of an earlier attempt; the commands have not run and have no results

	// isOrdered is set during a run that the log of a strict database will validate. Such a run finds
	// the receipt of any earlier attempt, so a retry is always safe.
	isOrdered bool
}

// run runs batch, unless a receipt shows that it has already run. In addition to the errors of the
// Batch, it returns an error of kind fault.Invalid if the same client (receipt.ID.Writer) has a
// later receipt, and an *UnsafeRetryError if the Batch could take effect twice.
func (i *Idempotency) run(tx *storage.WriteTx, store *bundle.Store, batch *Batch) error {
	last, ok, err := store.Receipts().Get(tx, i.ID.Writer)
	if err != nil {
		return err
	}
	if i.Replayed = ok && last.Number == i.ID.Number; i.Replayed {
		i.Out = last
		i.Out.Response = bytes.Clone(last.Response)
		return nil
	}
	if ok && last.Number > i.ID.Number {
		return fault.Errorf(fault.Invalid,
			"write %s is older than write %d of the same writer: give each write a higher number, and send one at a time",
			i.ID, last.Number)
	}
	if err := batch.runCommands(tx, store); err != nil {
		return err
	}
	// The check comes after the commands, because only then are the writes of scripts known. An
	// error rolls the commands back.
	if err := i.checkRetry(tx, store, batch); err != nil {
		return err
	}
	response, err := i.BuildResponse()
	if err != nil {
		return err
	}
	i.Out, err = store.PutReceipt(tx, i.ID, response)
	return err
}

// checkRetry rejects a Batch that would take effect twice if another node has also run it.
func (i *Idempotency) checkRetry(tx storage.Tx, store *bundle.Store, batch *Batch) (err error) {
	selfTag, _ := store.LastWriter()
	r := retryCheck{otherNodes: slices.DeleteFunc(slices.Clone(i.AttemptedNodes), func(tag string) bool { return tag == selfTag })}
	if len(r.otherNodes) == 0 || i.isOrdered {
		return nil
	}
	if r.known, err = store.KnownVector(tx); err != nil {
		return err
	}
	if reason := r.hazard(batch); reason != "" {
		return &UnsafeRetryError{ID: i.ID, Nodes: r.otherNodes, Reason: reason}
	}
	return nil
}

// retryCheck holds what this replica knows about the other nodes that may have run a write.
type retryCheck struct {
	otherNodes []string
	known      changevector.Vector
}

// hazard returns the reason why it is unsafe to run cmd both here and on one of the other nodes, or
// "" if it is safe. It is safe if replication turns the two runs into the result of a single one,
// as for two puts under the same ID. It is unsafe if the effects add up, as for generated IDs or
// increments. cmd must have run, because hazard examines its results.
func (r *retryCheck) hazard(cmd Command) string {
	switch c := cmd.(type) {
	case *Batch:
		for _, sub := range c.Commands {
			if reason := r.hazard(sub); reason != "" {
				return reason
			}
		}
	case *Put:
		if c.In.ID == "" || c.Identity || !strings.EqualFold(c.In.ID, c.Out.ID) {
			return "it generates a document ID"
		}
		return r.overtakenHazard(c.Out.ChangeVector)
	case *Delete:
		return r.overtakenHazard(c.Out.ChangeVector)
	case *Patch:
		if c.plan == nil { // It has found no document.
			return r.overtakenHazard(c.Out.ChangeVector)
		}
		for w := range c.plan.Writes() {
			if !isOwnDocument(w, c.In.ID) {
				return "its script writes more than its own document"
			}
		}
		return r.overtakenHazard(c.Out.ChangeVector)
	case *ChangeCounters:
		if slices.ContainsFunc(c.Ops, func(op counter.Op) bool { return op.Kind == counter.Increment || op.Kind == counter.Put }) {
			return "it changes a counter"
		}
	case *ChangeSeries:
		if len(c.In.Increments) > 0 {
			return "it increments a time series"
		}
	case *PutAttachment, *DeleteAttachment, *CopyAttachment, *MoveAttachment, *SaveRevision, *DeletePrefix:
	default:
		return "one of its commands cannot be repeated"
	}
	return ""
}

func isOwnDocument(w *patch.Write, id string) bool {
	return w.IsDocument() && strings.EqualFold(w.ID, id)
}

// overtakenHazard returns a reason if vector, the document's change vector, includes a change by
// one of the other nodes that this replica's known vector lacks, and "" otherwise. Such a change
// came through a third node, and so has overtaken the writes that its own node sends in order. The
// change may be the first attempt of this very write, which has then arrived here before its
// receipt.
func (r *retryCheck) overtakenHazard(vector string) string {
	v, err := changevector.Parse(vector)
	if err != nil || slices.ContainsFunc(v, r.isUnknownChange) {
		return "its document has a newer change from that node"
	}
	return ""
}

// isUnknownChange reports whether e is a write by one of the other nodes that this replica's known
// vector does not include.
func (r *retryCheck) isUnknownChange(e changevector.Entry) bool {
	if !slices.Contains(r.otherNodes, e.Tag) {
		return false
	}
	if r.known.Latest(e.Tag, e.DatabaseID).Etag > 0 {
		return !r.known.Includes(e)
	}
	// This replica knows no writes under the entry's database ID. If it knows the node's tag under
	// another ID, the entry belongs to the database that the document was imported from, and is not
	// a recent write of that node.
	return !slices.ContainsFunc(r.known, func(k changevector.Entry) bool { return k.Tag == e.Tag })
}

// UnsafeRetryError reports a retry that could be applied twice. Nothing was written on this node.
// Nodes lists the tags of the other nodes that may have applied the write.
type UnsafeRetryError struct {
	ID     receipt.ID
	Nodes  []string
	Reason string
}

func (e *UnsafeRetryError) Kind() fault.Kind { return fault.Unavailable }

func (e *UnsafeRetryError) Error() string {
	return fmt.Sprintf("write %s may have been applied on node %s, and %s: retry when that node is reachable", e.ID,
		strings.Join(e.Nodes, " or "), e.Reason)
}
