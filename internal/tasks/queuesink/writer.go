package queuesink

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/unique"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// errContended is the failure of a message that could not be stored in attemptsMax transactions.
var errContended = fmt.Errorf("other writes keep changing what the script reads, and it takes over %s, so it cannot run while they wait: make it faster",
	replanTimeMax)

// store commits items, in one transaction unless they are large or slow or a write is rejected. It
// returns the database's last etag after the last commit. After an error, the first
// total.processedCount items are committed.
//
// A rejected write rolls back the whole transaction, so store marks that item as failed and tries
// again. After a transaction that stored only some of the items, the next one takes at most twice
// as many plus one, which avoids planning many items that would not be committed either.
func (s *sink) store(ctx context.Context, items []item) (total commitResult, etag int64, err error) {
	// The scripts of a sink run concurrently, so each call has its own account.
	account := s.DB.Memory().Open(memory.Holder{Kind: memory.Job, Database: s.DB.Name(), Name: "queue sink"})
	defer account.Close()
	ctx = memory.NewContext(ctx, account)
	reserved := backpressure.NewPeak(account)
	if err := reserved.Raise(ctx, storeBytes(items)); err != nil {
		return total, 0, err
	}
	for itemsMax, attemptsWithoutProgress := len(items), 0; len(items) > 0; {
		n, err := s.planAhead(ctx, items[:min(itemsMax, len(items))])
		if err == nil {
			err = s.Task.Confirm(ctx)
		}
		if err != nil {
			return total, etag, err
		}
		cmd := commitCommand{sink: s, items: items[:n], rejectedIndex: -1}
		if err := s.DB.Do(ctx, &cmd); err != nil {
			// A strict database checks its size limit and its constraints on the whole transaction.
			isRejectedAsWhole := fault.Of(err) == fault.TooLarge || errors.As(err, new(*unique.ViolationError))
			if cmd.rejectedIndex < 0 && isRejectedAsWhole && (n > 1 || !items[0].writeRejected) {
				if n > 1 {
					itemsMax = n / 2
					continue
				}
				cmd.rejectedIndex = 0
			}
			if cmd.rejectedIndex < 0 || !isMessageFault(err) {
				return total, etag, err
			}
			it := &items[cmd.rejectedIndex]
			// End the next transaction at this item, so that earlier messages are not rolled back
			// repeatedly.
			it.plan, it.failure, it.failureIsFinal, it.writeRejected, itemsMax = nil, err, true, true, cmd.rejectedIndex+1
			continue
		}
		s.status.recordCommit(&cmd)
		total.processedCount += cmd.processedCount
		total.failed, etag, items, itemsMax = append(total.failed, cmd.failed...), cmd.etag, items[cmd.processedCount:], 2*cmd.processedCount+1
		if attemptsWithoutProgress++; cmd.processedCount > 0 {
			attemptsWithoutProgress = 0
		} else if attemptsWithoutProgress == attemptsMax {
			items[0].plan, items[0].failure, items[0].failureIsFinal = nil, errContended, true
		}
	}
	return total, etag, nil
}

// planAhead runs the scripts of items on snapshots, outside the write transaction. Each script sees
// the planned writes of the earlier ones. It returns the number of items that fit into one
// transaction.
func (s *sink) planAhead(ctx context.Context, items []item) (n int, err error) {
	planState, start, bytes := patch.PlanState{Background: true}, time.Now(), 0
	guard := s.DB.Guard("queue sink " + s.Definition.Name + "/" + items[0].message.Queue)
	plannedReceipts := map[string]bool{} // the receipts that earlier items of this batch will write, by ID
	for ; n < len(items) && (n == 0 || bytes < transactionBytesMax && time.Since(start) < planTimeMax); n++ {
		it := &items[n]
		if it.message.Marker || it.failureIsFinal {
			continue
		}
		it.plan, it.failure, planState.TimeLeft = nil, nil, scriptTimeMax
		err := s.DB.View(func(tx *storage.ReadTx) error {
			receiptID, seen, err := s.isDuplicate(tx, it.message)
			if err != nil || seen || plannedReceipts[receiptID] {
				return err
			}
			if guard != nil {
				if err := guard.Begin(quarantineItem(it.message)); err != nil {
					return err
				}
				defer guard.Done()
			}
			if it.plan, err = it.program.plan(ctx, tx, it.message, &planState); err == nil && receiptID != "" {
				plannedReceipts[receiptID] = true
			}
			return err
		})
		switch {
		case ctx.Err() != nil:
			return 0, ctx.Err()
		case err != nil && !isMessageFault(err):
			return 0, err
		case err != nil:
			// An exception thrown by the script is final only for the first item, which saw nothing
			// but committed data. A later script also saw the planned writes of earlier items,
			// which may differ from what is committed, so it gets another run inside the
			// transaction.
			_, thrown := errors.AsType[*script.ScriptError](err)
			it.failure, it.failureIsFinal = err, n == 0 || !thrown
		case it.plan != nil:
			_ = it.plan.Validate(ctx, s.DB.Store()) // Plan.Apply reports the verdict.
			for w := range it.plan.Writes() {
				if w.IsDocument() {
					planState.RecordWrite(w.ID, w.Data)
				}
			}
		}
		bytes += it.sizeBytes()
	}
	return n, nil
}

// quarantineItem identifies a message across deliveries, even if it has neither an ID nor an offset.
func quarantineItem(m *consume.Message) quarantine.Item {
	const idBytesMax = 256
	id := m.ID[:min(len(m.ID), idBytesMax)]
	if m.Place != nil {
		id = fmt.Sprintf("partition %d, offset %d", m.Place.Partition, m.Place.Offset)
	}
	return quarantine.Item{ID: id, Version: int64(len(m.Body))<<32 | int64(crc32.ChecksumIEEE(m.Body))}
}

// isDuplicate reports whether a message with m's ID was already stored, as shown by its receipt:
// the document that records the ID. receiptID is empty if m is not subject to deduplication.
//
// A previous owner's receipt does not count if it was replicated here after this pass began to
// write, because the writes that came with it may have lost a conflict with the writes of this
// pass. A receipt with an etag above sink.firstWriteAfter therefore counts only if its change
// vector shows that this pass wrote it. A strict database has no conflicts, so all receipts count.
func (s *sink) isDuplicate(tx storage.Tx, m *consume.Message) (receiptID string, seen bool, err error) {
	if m.ID == "" || s.Definition.Window() == 0 {
		return "", false, nil
	}
	receiptID = s.checkpoints.receiptID(m)
	d, seen, err := s.DB.Store().Get(tx, receiptID)
	if s.DB.IsStrict() {
		return receiptID, seen, err
	}
	if firstWriteAfter := s.firstWriteAfter.Load(); seen && firstWriteAfter != nil && d.Etag > *firstWriteAfter {
		vector, _ := changevector.Parse(d.ChangeVector) // stored vectors are valid
		seen = vector.Etag(s.DB.Store().LastWriter()) > *firstWriteAfter
	}
	return receiptID, seen, err
}

// storeBytes estimates the memory for storing items: their messages, documents of the same size, and
// the commit.
func storeBytes(items []item) int64 {
	var n int64
	for i := range items {
		n += int64(len(items[i].message.Body))
	}
	return 2*n + database.CommitBytes(min(n, transactionBytesMax))
}
