package database

import (
	"context"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/unique"
	"github.com/rookerydb/rookery/internal/storage"
)

// Consumer is a running reader of a database's change feed (bundle.Store.Feed). Deletion markers
// are kept until the consumer has acknowledged them, even while it is not running. These are the
// tombstones of documents, the records of removed revisions, and the deleted ranges of time series.
// A Consumer is safe for concurrent use.
type Consumer struct {
	db   *DB
	name string

	mu                sync.Mutex // guards the fields below
	position          int64
	stallReason       string // why the consumer makes no progress; empty if it does
	retentionExceeded bool   // see SetRetentionExceeded
}

// runningConsumers tracks the running consumers. bundle.Store.Consumers lists all registered ones.
type runningConsumers struct {
	mu      sync.Mutex // guards running
	running map[string]*Consumer
}

// OpenConsumer starts the consumer with the given name. The name indicates its purpose, such as
// "replication/…" or "subscriptions/…". A consumer that is not registered yet is registered at etag
// 0, so it sees all existing data. A consumer keeps its position across restarts, and stays
// registered until RemoveConsumer.
//
// The error has kind fault.Invalid for an invalid name, and fault.Conflict if the consumer is
// already running. Other errors come from Do.
func (db *DB) OpenConsumer(ctx context.Context, name string) (*Consumer, error) {
	c := &Consumer{db: db, name: name}
	if !db.consumers.add(c) {
		return nil, fault.Errorf(fault.Conflict, "consumer %q of the change feed is already running", name)
	}
	cmd := registerConsumer{name: name}
	err := db.Do(ctx, &cmd)
	if fault.Of(err) == fault.Corrupt { // A damaged replica takes no writes, but must hand over its changes.
		err = db.View(func(tx *storage.ReadTx) (err error) {
			cmd.position, err = bundle.ConsumerPosition(tx, name)
			return err
		})
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	c.advance(cmd.position)
	return c, nil
}

// RemoveConsumer unregisters a consumer, so the tombstones kept only for it can be purged. It
// succeeds even if the consumer does not exist. A running consumer learns of its removal from
// Acknowledge.
func (db *DB) RemoveConsumer(ctx context.Context, name string) error {
	return db.Do(ctx, &unregisterConsumer{name: name})
}

// RemoveConsumers unregisters the consumers with the given name prefix for which shouldRemove
// returns true. shouldRemove receives the name, and the number of deletion markers that are kept
// for that consumer.
func (db *DB) RemoveConsumers(ctx context.Context, prefix string, shouldRemove func(name string, retained int64) bool) error {
	var batch Batch
	err := db.View(func(tx *storage.ReadTx) error {
		for c, err := range db.store.Consumers(tx) {
			if err != nil {
				return err
			}
			if !strings.HasPrefix(c.Name, prefix) {
				continue
			}
			retained, err := db.store.CountDeletionMarkers(tx, c.Position)
			if err != nil {
				return err
			}
			if shouldRemove(c.Name, retained) {
				batch.Commands = append(batch.Commands, &unregisterConsumer{name: c.Name})
			}
		}
		return nil
	})
	if err != nil || len(batch.Commands) == 0 {
		return err
	}
	return db.Do(ctx, &batch)
}

// Position returns the etag after which the consumer must continue reading.
func (c *Consumer) Position() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.position
}

// Acknowledge records that the consumer no longer needs any change up to the given etag. The new
// position is committed atomically with the given commands, and is durable when Acknowledge
// returns. Each call is a write, so a consumer that reads only a few changes at a time should not
// acknowledge after every read.
//
// It returns a *bundle.MissingConsumerError after RemoveConsumer, or an error from Do.
func (c *Consumer) Acknowledge(ctx context.Context, etag int64, commands ...Command) error {
	ack := advanceConsumer{name: c.name, etag: etag}
	if err := c.db.Do(ctx, &Batch{Commands: append(slices.Clip(commands), &ack), Failed: -1}); err != nil {
		return err
	}
	c.advance(ack.position)
	return nil
}

func (c *Consumer) advance(position int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.position = max(c.position, position)
}

// SetStallReason records why the consumer makes no progress, such as "disk full". DB.Consumers
// shows it, so that an operator can see why tombstones are retained. An empty reason means that the
// consumer is making progress.
func (c *Consumer) SetStallReason(reason string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stallReason = reason
}

// RetainedTombstones returns the number of tombstones that are kept for the consumer.
func (c *Consumer) RetainedTombstones() (n int64, err error) {
	err = c.db.View(func(tx *storage.ReadTx) (err error) {
		n, err = c.db.store.CountTombstones(tx, c.Position())
		return err
	})
	return n, err
}

// SetRetentionExceeded sets whether tombstones may be purged before the consumer has seen them. It
// is for a consumer that has been disconnected for too long, and will learn of the deletes in
// another way, as a replica does with ApplyCensus. The other deletion markers are still kept for
// it.
func (c *Consumer) SetRetentionExceeded(overdue bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.retentionExceeded = overdue
}

// Close marks the consumer as not running. It stays registered. Close is idempotent.
func (c *Consumer) Close() { c.db.consumers.remove(c) }

func (c *Consumer) isRetentionExceeded() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.retentionExceeded
}

func (c *Consumer) status() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stallReason != "" {
		return c.stallReason
	}
	return "Running"
}

// add adds c, and returns false if a consumer with that name is already running.
func (l *runningConsumers) add(c *Consumer) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.running[c.name] != nil {
		return false
	}
	if l.running == nil {
		l.running = map[string]*Consumer{}
	}
	l.running[c.name] = c
	return true
}

func (l *runningConsumers) remove(c *Consumer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.running[c.name] == c {
		delete(l.running, c.name)
	}
}

func (l *runningConsumers) status(name string) (status string, overdue bool) {
	l.mu.Lock()
	c := l.running[name]
	l.mu.Unlock()
	if c == nil {
		return "Not running", false
	}
	return c.status(), c.isRetentionExceeded()
}

// ConsumerState describes the progress of a consumer of the change feed.
type ConsumerState struct {
	Name              string // for an index, its name with the prefix "indexes/"
	Position          int64  // the etag up to which it needs no deletion markers
	RetainedMarkers   int64  // deletion markers after Position; 0 if RetentionExceeded
	RetentionExceeded bool   // tombstones are not kept for it
	Status            string // Running, Starting, Not running, Paused, Disabled, Error, or its stall reason
}

// Consumers returns all consumers of the change feed: first the indexes and then the others, each
// sorted by name.
func (db *DB) Consumers() (list []ConsumerState, err error) {
	err = db.View(func(tx *storage.ReadTx) (err error) {
		if list, err = db.listConsumers(tx); err != nil {
			return err
		}
		for i := range list {
			if list[i].RetentionExceeded {
				continue
			}
			if list[i].RetainedMarkers, err = db.store.CountDeletionMarkers(tx, list[i].Position); err != nil {
				return err
			}
		}
		return nil
	})
	return list, err
}

// listConsumers returns the consumers, without setting RetainedMarkers. Until the indexes have
// started, their positions are unknown, so a placeholder at position 0 keeps all deletion markers
// for them.
func (db *DB) listConsumers(tx *storage.ReadTx) (list []ConsumerState, err error) {
	followers, started, err := db.indexes.Followers(tx)
	if err != nil {
		return nil, err
	}
	if !started {
		list = append(list, ConsumerState{Name: "indexes", Status: "Starting"})
	}
	for _, f := range followers {
		list = append(list, ConsumerState{Name: "indexes/" + f.Name, Position: f.Etag, Status: f.Status})
	}
	for c, err := range db.store.Consumers(tx) {
		if err != nil {
			return nil, err
		}
		status, overdue := db.consumers.status(c.Name)
		list = append(list, ConsumerState{Name: c.Name, Position: c.Position, Status: status, RetentionExceeded: overdue})
	}
	return list, nil
}

// purgeLimits returns the etags up to which no consumer needs deletion markers.
func (db *DB) purgeLimits(tx *storage.ReadTx) (bundle.PurgeLimits, error) {
	limits := bundle.PurgeLimitsAt(math.MaxInt64)
	indexed, err := unique.PurgeLimit(tx, db.store.Documents())
	if err != nil {
		return limits, err
	}
	limits.Tombstones = indexed
	list, err := db.listConsumers(tx)
	for _, c := range list {
		if mutation.Is(mutation.PurgeTombstonesEarly) {
			continue
		}
		limits.Ranges = min(limits.Ranges, c.Position)
		if !c.RetentionExceeded {
			limits.Tombstones = min(limits.Tombstones, c.Position)
		}
	}
	return limits, err
}

// registerConsumer is the command that registers a consumer. Its result is position, which is 0
// unless the consumer was already registered.
type registerConsumer struct {
	name     string
	position int64
}

// Run implements Command.
func (c *registerConsumer) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.position, err = store.RegisterConsumer(tx, c.name)
	return err
}

// SizeBytes implements Command.
func (c *registerConsumer) SizeBytes() int { return len(c.name) }

// Traits implements Command.
func (c *registerConsumer) Traits() Traits { return Bookkeeping }

// advanceConsumer is the command that advances a consumer's position to etag. Its result is
// position, which may differ from etag: it never decreases, and never exceeds the database's last
// etag.
type advanceConsumer struct {
	name           string
	etag, position int64
}

// Run implements Command.
func (c *advanceConsumer) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.position, err = store.AdvanceConsumer(tx, c.name, c.etag)
	return err
}

// SizeBytes implements Command.
func (c *advanceConsumer) SizeBytes() int { return len(c.name) }

// Traits implements Command.
func (c *advanceConsumer) Traits() Traits { return Bookkeeping }

// unregisterConsumer is the command that removes a consumer.
type unregisterConsumer struct{ name string }

// Run implements Command.
func (c *unregisterConsumer) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return store.UnregisterConsumer(tx, c.name)
}

// SizeBytes implements Command.
func (c *unregisterConsumer) SizeBytes() int { return len(c.name) }

// Traits implements Command.
func (c *unregisterConsumer) Traits() Traits { return Bookkeeping | FreesSpace }
