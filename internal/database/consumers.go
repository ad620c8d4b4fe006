package database

import (
	"context"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// Consumer is somebody who follows the change feed of a database (bundle.Store.Feed) and is running. Until it says that it has taken something in, the tombstones of that stay, also while it is not running. Its
// methods may be called by any number of goroutines.
type Consumer struct {
	db   *DB
	name string

	mu       sync.Mutex // guards what follows
	position int64
	why      string // it stands still; empty: it does not
	overdue  bool   // see Abandon
}

// consumers are those that are running. Which there are besides is in the tree of bundle.Store.Consumers.
type consumers struct {
	mu      sync.Mutex // guards running
	running map[string]*Consumer
}

// Follow begins to run the consumer with that name, which says what it is for: replication/…, subscriptions/…. One that is not registered is from now on: it begins at etag 0, with all there is. It goes on where it was
// after a restart, and is there until Unfollow.
//
// fault.Invalid, fault.Conflict, and those of Do.
func (db *DB) Follow(ctx context.Context, name string) (*Consumer, error) {
	c := &Consumer{db: db, name: name}
	if !db.consumers.add(c) {
		return nil, fault.Errorf(fault.Conflict, "consumer %q of the change feed is already running", name)
	}
	cmd := follow{name: name}
	if err := db.Do(ctx, &cmd); err != nil {
		c.Close()
		return nil, err
	}
	c.advance(cmd.position)
	return c, nil
}

// Unfollow removes a consumer that is not needed any more, and so what only it has held back. That there is none is no error. One that is running learns of it from Take.
func (db *DB) Unfollow(ctx context.Context, name string) error {
	return db.Do(ctx, &unfollow{name: name})
}

// UnfollowAll is Unfollow for the consumers with a prefix of which goes says so. It gets the name, and how many traces of deletes stay for it.
func (db *DB) UnfollowAll(ctx context.Context, prefix string, goes func(name string, heldBack int64) bool) error {
	var all Batch
	err := db.View(func(tx *storage.ReadTx) error {
		for c, err := range db.store.Consumers(tx) {
			if err != nil {
				return err
			}
			if !strings.HasPrefix(c.Name, prefix) {
				continue
			}
			held, err := db.store.CountTraces(tx, c.Position)
			if err != nil {
				return err
			}
			if goes(c.Name, held) {
				all.Commands = append(all.Commands, &unfollow{name: c.Name})
			}
		}
		return nil
	})
	if err != nil || len(all.Commands) == 0 {
		return err
	}
	return db.Do(ctx, &all)
}

// Position returns the etag after which the consumer has to read on.
func (c *Consumer) Position() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.position
}

// Take says that the consumer needs nothing any more that was written up to an etag. That is durable when Take returns, together with what the other commands have written: all or nothing. It is a write, so who
// takes many small batches should not say so after each.
//
// *bundle.MissingConsumerError after Unfollow, and those of Do.
func (c *Consumer) Take(ctx context.Context, upto int64, with ...Command) error {
	take := takeIn{name: c.name, upto: upto}
	if err := c.db.Do(ctx, &Batch{Commands: append(slices.Clip(with), &take), Failed: -1}); err != nil {
		return err
	}
	c.advance(take.position)
	return nil
}

func (c *Consumer) advance(position int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.position = max(c.position, position)
}

// Stand says why the consumer does not go on, for people who wonder why tombstones stay: "disk full". Empty: it goes on.
func (c *Consumer) Stand(why string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.why = why
}

// HeldBack returns how many tombstones stay for the consumer.
func (c *Consumer) HeldBack() (n int64, err error) {
	err = c.db.View(func(tx *storage.ReadTx) (err error) {
		n, err = c.db.store.CountTombstones(tx, c.Position())
		return err
	})
	return n, err
}

// Abandon says whether tombstones go although the consumer has not seen them: it has been away for too long, and will learn in another way of what was deleted. Deleted ranges of time series still stay.
func (c *Consumer) Abandon(overdue bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.overdue = overdue
}

// Close says that the consumer is not running any more. It stays registered. Idempotent.
func (c *Consumer) Close() { c.db.consumers.remove(c) }

func (c *Consumer) isOverdue() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.overdue
}

func (c *Consumer) status() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.why != "" {
		return c.why
	}
	return "Running"
}

// add is false when one of that name runs already.
func (l *consumers) add(c *Consumer) bool {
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

func (l *consumers) remove(c *Consumer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.running[c.name] == c {
		delete(l.running, c.name)
	}
}

func (l *consumers) status(name string) (status string, overdue bool) {
	l.mu.Lock()
	c := l.running[name]
	l.mu.Unlock()
	if c == nil {
		return "Not running", false
	}
	return c.status(), c.isOverdue()
}

// ConsumerState says how far a consumer of the change feed is.
type ConsumerState struct {
	Name     string // of an index with indexes/ before it
	Position int64  // etag up to which it needs nothing of what tells of deletes
	HeldBack int64  // tombstones, and deleted ranges of time series, that were written after that
	Overdue  bool   // tombstones do not stay for it
	Status   string // Running, Starting, Not running, Paused, Disabled, Error, or why it stands still in words of its own
}

// Consumers returns all who follow the database, the indexes first, each kind by name.
func (db *DB) Consumers() (list []ConsumerState, err error) {
	err = db.View(func(tx *storage.ReadTx) (err error) {
		if list, err = db.consumersIn(tx); err != nil {
			return err
		}
		for i := range list {
			if list[i].Overdue {
				continue
			}
			if list[i].HeldBack, err = db.store.CountTraces(tx, list[i].Position); err != nil {
				return err
			}
		}
		return nil
	})
	return list, err
}

// consumersIn returns them without what they hold back.
func (db *DB) consumersIn(tx *storage.ReadTx) (list []ConsumerState, err error) {
	followers, known, err := db.indexes.Followers(tx)
	if err != nil {
		return nil, err
	}
	if !known {
		list = append(list, ConsumerState{Name: "indexes", Status: "Starting"})
	}
	for _, f := range followers {
		list = append(list, ConsumerState{Name: "indexes/" + f.Name, Position: f.Upto, Status: f.Status})
	}
	for c, err := range db.store.Consumers(tx) {
		if err != nil {
			return nil, err
		}
		status, overdue := db.consumers.status(c.Name)
		list = append(list, ConsumerState{Name: c.Name, Position: c.Position, Status: status, Overdue: overdue})
	}
	return list, nil
}

// takenIn returns the etags up to which nobody needs what tells of deletes.
func (db *DB) takenIn(tx *storage.ReadTx) (bundle.Upto, error) {
	upto := bundle.UptoEtag(math.MaxInt64)
	list, err := db.consumersIn(tx)
	for _, c := range list {
		if planted.Is(planted.ForgetEarly) {
			continue
		}
		upto.Ranges = min(upto.Ranges, c.Position)
		if !c.Overdue {
			upto.Tombstones = min(upto.Tombstones, c.Position)
		}
	}
	return upto, err
}

// follow registers a consumer.
type follow struct {
	name     string
	position int64
}

// Run implements Command.
func (c *follow) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.position, err = store.Follow(tx, c.name)
	return err
}

// SizeBytes implements Command.
func (c *follow) SizeBytes() int { return len(c.name) }

// takeIn moves a consumer on.
type takeIn struct {
	name           string
	upto, position int64
}

// Run implements Command.
func (c *takeIn) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.position, err = store.TakeIn(tx, c.name, c.upto)
	return err
}

// SizeBytes implements Command.
func (c *takeIn) SizeBytes() int { return len(c.name) }

// unfollow removes a consumer.
type unfollow struct{ name string }

// Run implements Command.
func (c *unfollow) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return store.Unfollow(tx, c.name)
}

// SizeBytes implements Command.
func (c *unfollow) SizeBytes() int { return len(c.name) }
