package monitorapi

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// getPerfMetrics returns metrics about a database's transactions, batches and write stalls. A batch
// here is one group commit: the queued commands that were committed together (see
// database.BatchRun). A stall is a slow batch, which delayed the writes queued after it.
func (h *handler) getPerfMetrics(r *web.Request) error {
	stats, err := r.DB.Stats()
	if err != nil {
		return err
	}
	batches := r.DB.BatchStats()
	r.IntField(`{"Transactions":{"Count":`, int64(stats.Storage.Commits))
	r.IntField(`,"Size":`, stats.Storage.JournaledBytes)
	r.IntField(`},"Queue":{"Waiting":`, int64(stats.WritesQueued))
	r.IntField(`},"Batches":{"Count":`, int64(batches.Count))
	r.IntField(`,"Commands":`, int64(batches.Commands))
	r.IntField(`,"Refused":`, int64(batches.Refused))
	r.IntField(`,"LargestBatch":`, int64(batches.Largest))
	r.IntField(`,"Size":`, batches.Bytes)
	writeDurations(r.Response, batches.Time, batches.Longest, batches.Count)
	writeHistogram(r.Response, &batches.Histogram)
	r.Str(`,"Recent":[`)
	for i, run := range batches.Recent {
		r.Comma(i)
		writeBatchRun(r.Response, run)
		r.Str(`}`)
	}
	r.Str(`]},"Stalls":[`)
	for i, stall := range r.DB.Stalls() {
		r.Comma(i)
		writeBatchRun(r.Response, stall.BatchRun)
		r.Str(`,"Cause":`)
		r.Quote(string(stall.Cause))
		if stall.Index != "" {
			r.Str(`,"Index":`)
			r.Quote(stall.Index)
		}
		r.Str(`}`)
	}
	r.Str(`]}`)
	return nil
}

// writeBatchRun opens a JSON object that describes a batch. The caller must close it. Refused is
// the number of the batch's commands that failed.
func writeBatchRun(r *web.Response, run database.BatchRun) {
	writeTime(r, `{"Start":`, run.Start)
	writeDuration(r, `,"Duration":`, run.Duration)
	r.IntField(`,"Commands":`, int64(run.Commands))
	r.IntField(`,"Refused":`, int64(run.Refused))
	r.IntField(`,"Size":`, int64(run.Bytes))
}

// getTransactionInfo lists the open transactions in the environments of a database. The property
// Readers lists the long-lived snapshots: snapshots that a client keeps open for several requests
// (database.Lease), and snapshots of requests whose clients are slow. HeldBytes is the size of the
// journal records that must stay on disk until a snapshot is closed.
func (h *handler) getTransactionInfo(r *web.Request) error {
	r.Str(`{"Environments":[`)
	for i, env := range r.DB.Environments() {
		r.Comma(i)
		writeEnvironmentHead(r.Response, env)
		r.Str(`,"Transactions":[`)
		for i, tx := range env.Transactions() {
			r.Comma(i)
			writeTransaction(r.Response, tx)
		}
		r.Str(`]}`)
	}
	r.Str(`],"Readers":[`)
	for i, holder := range r.DB.SnapshotHolders() {
		r.Comma(i)
		r.Str(`{"Request":`)
		r.Quote(holder.Description)
		writeTime(r.Response, `,"Since":`, holder.Since)
		r.IntField(`,"TransactionId":`, int64(holder.TxID))
		r.IntField(`,"HeldBytes":`, holder.HeldBytes)
		r.Str(`}`)
	}
	r.Str(`]}`)
	return nil
}

// writeTransaction appends a write transaction, or all read transactions on one snapshot.
// storage.Transaction describes the values.
func writeTransaction(r *web.Response, tx storage.Transaction) {
	r.Str(`{"Kind":`)
	r.Quote(tx.Kind.String())
	r.IntField(`,"Id":`, int64(tx.ID))
	r.IntField(`,"Count":`, tx.Count)
	writeDuration(r, `,"Age":`, tx.OldestAge)
	writeDuration(r, `,"ReplacedAge":`, tx.ReplacedAge)
	r.IntField(`,"PagesHeld":`, int64(tx.PagesHeld))
	r.IntField(`,"HeldBytes":`, tx.HeldBytes)
	r.Str(`}`)
}

// getPerformanceHints returns problems that an operator should investigate: one hint for each
// environment that has had slow disk operations.
func (h *handler) getPerformanceHints(r *web.Request) error {
	r.Str(`{"Results":[`)
	hints := 0
	for _, env := range r.DB.Environments() {
		slow := env.IO.SlowCount()
		if slow == 0 {
			continue
		}
		r.Comma(hints)
		hints++
		r.Str(`{"Type":"SlowIO","Title":"Slow disk","Message":`)
		r.Quote(fmt.Sprintf("%d disk operations took longer than %v since the database was opened. A slow disk delays every commit. Check what else "+
			"uses the disk, and whether it is failing.", slow, env.IO.SlowAfter()))
		r.Str(`,"Database":`)
		r.Quote(r.DB.Name())
		r.Str(`,"Environment":`)
		r.Quote(env.Name)
		r.IntField(`,"Count":`, int64(slow))
		writeIORunning(r.Response, env.IO.Running())
		r.Str(`,"Recent":`)
		writeIOEvents(r.Response, env.IO.Slow())
		r.Str(`}`)
	}
	r.IntField(`],"TotalResults":`, int64(hints))
	r.Str(`}`)
	return nil
}
