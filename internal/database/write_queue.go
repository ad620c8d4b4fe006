package database

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
)

// signal is the reason why a waiting caller is woken.
type signal uint8

const (
	signalDone   signal = iota // the command has completed, and its outcome is in pending.err
	signalCommit               // the command is first in the queue, and its caller must commit the next batch
)

// pendingCommand is a command in the queue.
type pendingCommand struct {
	cmd  Command
	err  error
	tx   storage.TxID // the transaction that the command last ran in
	wake chan signal  // capacity 1; each signal is received before the next one is sent, so the sender never blocks

	traits      Traits // the result of cmd.Traits
	memoryBytes int    // see estimateMemory
	memory      writeMemory

	// tracked is set if the caller runs inside WithWriteConcern or RunBulkLoad. The committer then
	// records the last etag before and after the command, for DB.describeWrites.
	tracked               bool
	etagBefore, etagAfter int64

	spans []commitSpan // nil unless the command is traced
}

// writeQueue holds the commands that wait for a batch, and decides which caller commits the next
// one.
type writeQueue struct {
	name     string // the database name, for errors
	bytesMax int    // limits the size of the documents in one batch

	// wakeup wakes a committer whose batch can still grow, when a command arrives or the previous
	// write ends. It has capacity 1, so that signals coalesce.
	wakeup chan struct{}

	congested atomic.Bool // see DB.Congested; written while mu is held

	mu               sync.Mutex // guards the fields below
	waiting          []*pendingCommand
	waitingBytes     int64
	hasCommitter     bool // a caller is the committer, or has been signaled to become it
	growing          bool // the committer is waiting on wakeup
	unwrittenBatches int  // the number of batches that have run and are not written yet
	closed           bool
	idle             sync.Cond // signaled when unwrittenBatches decreases; uses mu
}

func newWriteQueue(name string, bytesMax int) *writeQueue {
	q := &writeQueue{name: name, bytesMax: bytesMax, wakeup: make(chan struct{}, 1)}
	q.idle.L = &q.mu
	return q
}

// add queues p. It returns true if the caller must commit the next batch.
func (q *writeQueue) add(p *pendingCommand) (isCommitter bool, err error) {
	p.memoryBytes = estimateMemory(p.cmd)
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return false, &ClosedError{Name: q.name}
	}
	if len(q.waiting) >= queueCountMax {
		return false, fault.Errorf(fault.Unavailable, "%d writes are pending, which is the limit: try again later",
			len(q.waiting))
	}
	q.waiting = append(q.waiting, p)
	q.addBytesLocked(p.memoryBytes)
	if q.growing {
		q.growing = false
		q.wakeCommitter()
	}
	if q.hasCommitter {
		return false, nil
	}
	q.hasCommitter = true
	return true, nil
}

// estimateMemory returns roughly how many bytes cmd takes while it is queued. In a Batch of small
// documents, the commands take much more than the documents.
func estimateMemory(cmd Command) int {
	if b, ok := cmd.(*Batch); ok {
		return b.SizeBytes() + len(b.Commands)*commandOverheadBytes
	}
	return cmd.SizeBytes()
}

// addBytesLocked accounts for a change of q.waiting.
func (q *writeQueue) addBytesLocked(delta int) {
	q.waitingBytes += int64(delta)
	q.congested.Store(len(q.waiting) >= congestedCount || q.waitingBytes >= int64(q.bytesMax))
}

// wait blocks until p has completed (false) or its caller must commit the next batch (true). If ctx
// ends while p is still queued, wait withdraws it. Once p is in a batch, it can no longer be
// canceled, so wait waits for its outcome.
func (q *writeQueue) wait(ctx context.Context, p *pendingCommand) (isCommitter bool, err error) {
	select {
	case s := <-p.wake:
		return s == signalCommit, nil
	case <-ctx.Done():
		if q.withdraw(p) {
			return false, ctx.Err()
		}
		return <-p.wake == signalCommit, nil
	}
}

// withdraw removes p from the queue. It returns false if p has been taken into a batch, or if it is
// still queued but a signal in p.wake has already made its caller the committer.
func (q *writeQueue) withdraw(p *pendingCommand) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(p.wake) > 0 {
		return false
	}
	for i, w := range q.waiting {
		if w == p {
			q.waiting = append(q.waiting[:i], q.waiting[i+1:]...)
			q.addBytesLocked(-p.memoryBytes)
			return true
		}
	}
	return false
}

// takeMore moves a few queued commands into b, within the batch's limits. An empty batch always
// gets at least one. takeMore returns false if it moved none. In that case, if wakeOnArrival is
// true, the next command that arrives signals wakeup.
func (q *writeQueue) takeMore(b *batch, wakeOnArrival bool) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	var n, takenBytes int
	for n < min(len(q.waiting), takeCountMax) && (len(b.commands) == 0 || b.hasCapacity()) {
		size := q.waiting[n].cmd.SizeBytes()
		if len(b.commands) > 0 && b.sizeBytes+size > q.bytesMax {
			b.sizeBytes = q.bytesMax // mark the batch as full
			break
		}
		b.commands = append(b.commands, q.waiting[n])
		b.sizeBytes += size
		takenBytes += q.waiting[n].memoryBytes
		n++
	}
	rest := copy(q.waiting, q.waiting[n:])
	clear(q.waiting[rest:])
	q.waiting = q.waiting[:rest]
	q.addBytesLocked(-takenBytes)
	q.growing = n == 0 && wakeOnArrival
	return n > 0
}

// handOver passes the committer role to the caller of the first queued command, or leaves it vacant
// if the queue is empty. The outgoing committer calls it before its batch is written, and must call
// finishWrite afterwards.
func (q *writeQueue) handOver() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.unwrittenBatches++
	if len(q.waiting) > 0 {
		q.waiting[0].wake <- signalCommit
		return
	}
	q.hasCommitter = false
}

// finishWrite records that an earlier committer's batch has been written or has failed. If the next
// batch has been taking in commands meanwhile, it must now stop and commit. finishWrite then yields
// the CPU, so that the next batch starts its write before any caller is woken.
func (q *writeQueue) finishWrite() {
	if q.markWritten() {
		runtime.Gosched()
	}
}

// markWritten counts one batch as written and wakes the current committer. It reports whether that
// committer was waiting for more commands.
func (q *writeQueue) markWritten() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.unwrittenBatches--
	q.wakeCommitter()
	q.idle.Broadcast()
	return q.growing
}

func (q *writeQueue) wakeCommitter() {
	select {
	case q.wakeup <- struct{}{}:
	default:
	}
}

// count returns the number of queued commands.
func (q *writeQueue) count() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting)
}

// close rejects new commands, and waits until the queued ones have completed.
func (q *writeQueue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	for q.hasCommitter || q.unwrittenBatches > 0 {
		q.idle.Wait()
	}
}
