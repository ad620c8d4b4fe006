package database

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// cleaner removes unreferenced attachment contents, and uploads that were abandoned or interrupted
// by a crash. Package blob stores both as streams of chunks, each identified by a blob.Number. The
// cleaner has a goroutine only while there is work, and DB.Close waits for that goroutine.
//
// The cleaner never removes a blob that is being read. It first finds an unreferenced stream in a
// committed state, and then checks for readers. A reader first registers, and then checks that the
// blob is still referenced (content.go). At least one of them sees the other.
type cleaner struct {
	db *DB

	mu sync.Mutex // guards the fields below; never held while a command runs
	// uploads maps each stream of an active upload to its owner.
	uploads map[blob.Number]*Uploads
	// readers counts the open readers of each stream.
	readers map[blob.Number]int
	skipped bool // a stream was skipped because it has a reader
	running bool // the goroutine is running
	rerun   bool // the goroutine must make another pass
	closed  bool
	idle    sync.Cond // signaled when the goroutine exits; uses mu

	// staged holds the complete uploads that other replicas may read before a command attaches them
	// (see Uploads.Stage). It is guarded by mu.
	staged map[*Uploads][]blob.Blob

	// The goroutine owns these fields; see expireHolds.
	heldSince map[string]time.Time
	holdTimer *time.Timer
}

func (c *cleaner) init(db *DB) {
	c.db, c.uploads, c.readers = db, map[blob.Number]*Uploads{}, map[blob.Number]int{}
	c.idle.L = &c.mu
}

// close stops the cleaner and waits for its goroutine.
func (c *cleaner) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	for c.running {
		c.idle.Wait()
	}
	if c.holdTimer != nil {
		c.holdTimer.Stop()
	}
}

// wake schedules a pass if there are streams that no attachment references.
func (c *cleaner) wake() {
	var stats blob.Stats
	err := c.db.View(func(tx *storage.ReadTx) error {
		stats = c.db.store.Blobs().Stats(tx)
		return nil
	})
	if err != nil || stats.Unreferenced == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return
	}
	c.rerun = true
	if !c.running {
		c.running = true
		go c.run()
	}
}

// run makes passes until no more are requested.
func (c *cleaner) run() {
	for c.shouldRun() {
		if err := c.clean(); err != nil {
			if closed := (*ClosedError)(nil); !errors.As(err, &closed) {
				c.db.options.Logger.Warn("cleanup of unused attachments postponed", "db", c.db.name, "err", err)
			}
		}
	}
}

// shouldRun reports whether another pass is requested. If not, it marks the goroutine as stopped.
func (c *cleaner) shouldRun() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.rerun && !c.closed {
		c.rerun = false
		return true
	}
	c.running = false
	c.idle.Broadcast()
	return false
}

// clean removes all unreferenced streams that are not being uploaded or read.
func (c *cleaner) clean() error {
	var garbage []blob.Number
	var holdKeys []string
	err := c.db.View(func(tx *storage.ReadTx) error {
		for stream, err := range c.db.store.Blobs().UnreferencedStreams(tx) {
			if err != nil {
				return err
			}
			if stream.HoldKey == "" {
				garbage = append(garbage, stream.Number)
			} else if len(c.filterUnused([]blob.Number{stream.Number})) > 0 {
				holdKeys = append(holdKeys, stream.HoldKey)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, n := range c.filterUnused(garbage) {
		for cmd := (cleanContent{number: n}); !cmd.done; {
			if c.isClosed() {
				return nil
			}
			if err := c.db.Do(context.Background(), &cmd); err != nil {
				return err
			}
		}
	}
	return c.expireHolds(holdKeys)
}

// filterUnused returns the stream numbers that have neither an active upload nor a reader. If it
// omits a stream because of a reader, it sets c.skipped, so that endRead schedules another pass.
func (c *cleaner) filterUnused(numbers []blob.Number) []blob.Number {
	c.mu.Lock()
	defer c.mu.Unlock()
	unused := numbers[:0]
	for _, n := range numbers {
		if c.readers[n] > 0 && !mutation.Is(mutation.RemoveAttachmentDuringRead) {
			c.skipped = true
		} else if c.uploads[n] == nil {
			unused = append(unused, n)
		}
	}
	return unused
}

func (c *cleaner) isClosed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.closed
}

// beginUpload records that u owns the stream number n. The committer calls it inside the
// transaction that allocates n. If that transaction is rolled back, the number may be assigned to
// another upload, which then becomes its owner.
func (c *cleaner) beginUpload(u *Uploads, n blob.Number) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.uploads[n] = u
	u.numbers = append(u.numbers, n)
}

// endUploads releases the streams of u, which has finished writing, so that the cleaner may remove
// the ones that no attachment references.
func (c *cleaner) endUploads(u *Uploads) {
	c.mu.Lock()
	delete(c.staged, u)
	for _, n := range u.numbers {
		if c.uploads[n] == u {
			delete(c.uploads, n)
		}
	}
	c.mu.Unlock()
	c.wake()
}

// beginRead protects the stream n from removal until endRead. The removal may have begun already,
// so the caller must check afterwards that the content is still referenced.
func (c *cleaner) beginRead(n blob.Number) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readers[n]++
}

// endRead ends a beginRead. If a pass has skipped any content because of a reader, it schedules
// another pass.
func (c *cleaner) endRead(n blob.Number) {
	c.mu.Lock()
	if c.readers[n]--; c.readers[n] == 0 {
		delete(c.readers, n)
	}
	skipped := c.skipped
	c.skipped = false
	c.mu.Unlock()
	if skipped {
		c.wake()
	}
}

// cleanContent is the command that removes some of the chunks of an unreferenced stream.
type cleanContent struct {
	number blob.Number
	// done is the result: no chunks of the stream are left.
	done bool
}

// Run implements Command.
func (c *cleanContent) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	_, c.done, err = store.Blobs().Clean(tx, c.number, cleanChunksMax)
	return err
}

// SizeBytes implements Command.
func (c *cleanContent) SizeBytes() int { return 0 }

// Traits implements Command.
func (c *cleanContent) Traits() Traits { return Bookkeeping | FreesSpace }

// WaitCleaned waits until the background removal of unused attachment contents is idle. Tests call
// it to make the sequence of disk operations repeatable.
func (db *DB) WaitCleaned() {
	db.cleaner.mu.Lock()
	defer db.cleaner.mu.Unlock()
	for db.cleaner.running {
		db.cleaner.idle.Wait()
	}
}
