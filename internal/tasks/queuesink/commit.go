package queuesink

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// item is a message that is being stored.
type item struct {
	message           *consume.Message
	program           *program
	retriedDeadLetter *deadletter.Entry // the dead letter being retried; nil if the message came from the broker

	plan    *patch.Plan // nil if the script has not run yet or has failed
	failure error
	// failureIsFinal is set if failure would occur whatever the database's state at commit, or if
	// the sink has given up on the item. The script is then not run again.
	failureIsFinal bool
	// the script succeeded, and failure is the error with which the database rejected its writes
	writeRejected bool
}

// commitCommand is a database.Command that stores items in order and updates the sink's
// checkpoints. If a script has to run again inside the transaction and replanTimeMax is used up,
// the command commits only the items before that one, rather than block other writers for long.
type commitCommand struct {
	*sink
	items []item

	commitResult
	rejectedIndex int // index of the item whose write failed the command, or -1
	// etag is the database's last etag after the command's writes.
	etag int64

	// topics holds the offsets of the topics in this batch, by topic name. Run stores them last.
	topics    map[string]*topicOffsets
	planState patch.PlanState
}

// commitResult describes the outcome of a commit.
type commitResult struct {
	processedCount int // number of leading items that were processed
	duplicates     int // how many of the processed items were dropped because their message ID had a receipt
	// failed has one entry for each message that was applied (false) or became a dead letter
	// (true). Duplicates and other skipped items have no entry.
	failed []bool
}

// errScriptBudget reports that the command has used up replanTimeMax for running scripts. Run then
// ends the batch before the current item, without failing.
var errScriptBudget = errors.New("the time limit for scripts in the writer is exceeded")

func (c *commitCommand) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.commitResult, c.rejectedIndex, c.topics, c.planState = commitResult{}, -1, map[string]*topicOffsets{}, patch.PlanState{TimeLeft: replanTimeMax, Urgent: true}
	for ; c.processedCount < len(c.items); c.processedCount++ {
		if err := c.storeItem(tx, store, &c.items[c.processedCount]); errors.Is(err, errScriptBudget) {
			break
		} else if err != nil {
			return err
		}
	}
	for _, o := range c.topics {
		if len(o.Next) == 0 {
			continue
		}
		if err := c.checkpoints.putOffsets(tx, store, o); err != nil {
			return err
		}
	}
	c.etag, err = store.LastEtag(tx)
	return err
}

// storeItem stores an item, unless it was stored before. A message that has an offset is skipped if
// the offset is already stored; apply also drops a message whose ID has a receipt. A retried dead
// letter is skipped if its entry is gone or is no longer marked for retry.
func (c *commitCommand) storeItem(tx *storage.WriteTx, store *bundle.Store, it *item) error {
	if it.retriedDeadLetter != nil {
		entry, exists, err := c.deadLetters.Get(tx, it.retriedDeadLetter.Key())
		if err != nil || !exists || entry.Dead {
			return err
		}
		return c.apply(tx, store, it)
	}
	position := it.message.Place
	if position == nil {
		return c.apply(tx, store, it)
	}
	o, err := c.loadOffsets(tx, store, it.message)
	if err != nil {
		return err
	}
	// The message is already stored: a previous owner's batch was replicated here after this batch
	// was read from the broker.
	if next, ok := o.Next[position.Partition]; ok && position.Offset < next {
		return nil
	}
	if !it.message.Marker {
		if err := c.apply(tx, store, it); err != nil {
			return err
		}
	}
	o.Next[position.Partition] = position.Offset + 1
	return nil
}

// loadOffsets returns the entry of c.topics for m's topic, and reads it from the database on first
// use. It starts with empty offsets if the stored ones do not apply: they belong to another topic
// of the same name, or were stored before the sink's last Restart.
func (c *commitCommand) loadOffsets(tx storage.Tx, store *bundle.Store, m *consume.Message) (*topicOffsets, error) {
	if o := c.topics[m.Queue]; o != nil {
		return o, nil
	}
	o, err := c.checkpoints.offsets(tx, store, m.Queue)
	if o.Log != m.Place.Log || o.Next == nil || !c.restart.accepts(o.Restart) {
		o = topicOffsets{Topic: m.Queue, Log: m.Place.Log, Restart: string(c.restart), Next: map[int32]int64{}}
	}
	c.topics[m.Queue] = &o
	return &o, err
}

// apply applies the script's writes for a message, or stores the message as a dead letter, or drops
// it as a duplicate. A failed message gets no receipt, so that it is not dropped as a duplicate if
// its producer sends it again with the same ID. A retried dead letter is removed unless it has
// failed again.
func (c *commitCommand) apply(tx *storage.WriteTx, store *bundle.Store, it *item) error {
	receiptID, isDuplicate, err := c.isDuplicate(tx, it.message)
	if err == nil && !isDuplicate {
		err = c.ensurePlan(tx, store, it)
	}
	if err != nil {
		return err
	}
	record := deadletter.Record{Task: c.Key}
	switch {
	case isDuplicate:
		c.duplicates++
	case it.failure != nil:
		letter, err := it.deadLetter(c.Now())
		if err != nil {
			return err
		}
		c.failed, record.Put = append(c.failed, true), []deadletter.Entry{letter}
		return record.Run(tx, store)
	default:
		if err := c.recordFirstWrite(tx, store); err != nil {
			return err
		}
		if _, err := it.plan.Apply(tx, store); err != nil {
			c.rejectedIndex = c.processedCount
			return err
		}
		if c.failed = append(c.failed, false); receiptID != "" {
			if err := putCheckpoint(tx, store, receiptID, receiptBody); err != nil {
				return err
			}
		}
	}
	if it.retriedDeadLetter != nil {
		record.Remove = []deadletter.Key{it.retriedDeadLetter.Key()}
	}
	return record.Run(tx, store)
}

// recordFirstWrite sets sink.firstWriteAfter, unless this pass has set it already. It must be
// called before a script's writes are applied. isDuplicate uses the value to recognize receipts
// that were replicated here too late.
func (c *commitCommand) recordFirstWrite(tx storage.Tx, store *bundle.Store) error {
	if c.firstWriteAfter.Load() != nil {
		return nil
	}
	etag, err := store.LastEtag(tx)
	if err == nil {
		c.firstWriteAfter.Store(&etag)
	}
	return err
}

// ensurePlan gives the item either a plan that is still valid or a failure, running its script
// again on the current state if necessary.
func (c *commitCommand) ensurePlan(tx *storage.WriteTx, store *bundle.Store, it *item) error {
	if it.failureIsFinal {
		return nil
	}
	if it.plan != nil {
		if isValid, err := it.plan.IsValid(tx, store); isValid || err != nil {
			return err
		}
	}
	if c.planState.TimeLeft <= 0 {
		return errScriptBudget
	}
	plan, err := it.program.plan(context.Background(), tx, it.message, &c.planState)
	if script.IsTimeout(err) {
		return errScriptBudget
	}
	if err != nil && !isMessageFault(err) {
		return err
	}
	it.plan, it.failure = plan, err
	return nil
}

func (c *commitCommand) SizeBytes() (n int) {
	for i := range c.items {
		n += c.items[i].sizeBytes()
	}
	return n
}

func (c *commitCommand) Traits() database.Traits { return database.Ordinary }

func (it *item) sizeBytes() int {
	if it.plan != nil {
		return it.plan.SizeBytes()
	}
	return 2 * len(it.message.Body) // estimated size of its dead letter
}
