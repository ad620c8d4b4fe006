package database

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/unique"
	"github.com/rookerydb/rookery/internal/storage"
)

// UniqueConstraints holds the constraints that the ordered commands of a strict database must
// satisfy; see docs/internals/adr/0156. It is immutable.
type UniqueConstraints struct {
	Etag    uint64 // identifies this set of constraints to the log
	Indexes []*unique.Index
}

// SetUniqueConstraints sets the function from which the committer gets the current constraints. It
// must not block. The caller sets it before the first write.
func (db *DB) SetUniqueConstraints(current func() UniqueConstraints) {
	db.uniqueConstraints.Store(&current)
}

// A uniqueChecker checks the ordered commands of one strictAttempt.
type uniqueChecker struct {
	UniqueConstraints
	store   *docstore.Store
	isStale []bool // for each index, in the current transaction
}

func newUniqueChecker(db *DB) uniqueChecker {
	c := uniqueChecker{store: db.store.Documents()}
	if current := db.uniqueConstraints.Load(); current != nil {
		c.UniqueConstraints = (*current)()
	}
	return c
}

// begin indexes the changes that precede the ordered commands in tx, unless there are too many.
func (c *uniqueChecker) begin(tx *storage.WriteTx) error {
	c.isStale = c.isStale[:0]
	for _, x := range c.Indexes {
		isUpToDate, err := x.Update(tx, c.store)
		if err != nil {
			return err
		}
		c.isStale = append(c.isStale, !isUpToDate)
	}
	return nil
}

// check checks the writes of p, which have the etags after etagBefore. If it rejects them, it sets
// the error of p.
func (c *uniqueChecker) check(tx *storage.WriteTx, p *pendingCommand, etagBefore int64) (mustRollBack bool) {
	if p.err != nil {
		return false
	}
	for i, x := range c.Indexes {
		if c.isStale[i] {
			p.err = c.checkNoPuts(tx, x, etagBefore)
		} else {
			p.err = x.Enforce(tx, c.store)
		}
		if p.err != nil {
			setFailedCommand(p.cmd, p.err)
			return true
		}
	}
	return false
}

func (c *uniqueChecker) checkNoPuts(tx storage.Tx, x *unique.Index, etagBefore int64) error {
	hasPuts, err := c.store.ChangeFeed().HasChangesSince(tx, x.Collection, etagBefore, math.MaxInt64)
	if err == nil && hasPuts {
		return &staleUniqueIndexError{index: x}
	}
	return err
}

// uniqueCheckedCommand checks the constraints for a command that the log does not order.
type uniqueCheckedCommand struct {
	Command
	checker *uniqueChecker
}

func (c uniqueCheckedCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	etag, err := store.LastEtag(tx)
	if err != nil {
		return err
	}
	if err := c.checker.begin(tx); err != nil {
		return err
	}
	p := pendingCommand{cmd: c.Command, err: c.Command.Run(tx, store)}
	c.checker.check(tx, &p, etag)
	return p.err
}

// setFailedCommand sets Batch.Failed to the last put of the document that err rejects, so that a
// bulk insert can store the documents before it.
func setFailedCommand(cmd Command, err error) {
	batch, isBatch := cmd.(*Batch)
	violation, isViolation := errors.AsType[*unique.ViolationError](err)
	if !isBatch || !isViolation {
		return
	}
	for i, sub := range slices.Backward(batch.Commands) {
		if put, ok := sub.(*Put); ok && put.Out.ID == violation.ID {
			batch.Failed = i
			return
		}
	}
}

// staleUniqueIndexError rejects a command that needs an index that is not up to date.
type staleUniqueIndexError struct{ index *unique.Index }

func (e *staleUniqueIndexError) Kind() fault.Kind { return fault.Unavailable }

func (e *staleUniqueIndexError) Error() string {
	return fmt.Sprintf("this replica is still building the index of unique constraint %q: use another node, or try again later",
		e.index.Name)
}

// retryAfterUniqueUpdate handles the result err of committing cmd. While that is a stale unique
// index, it updates the index and commits cmd again, for up to uniqueWaitMax.
func retryAfterUniqueUpdate(ctx context.Context, db *DB, cmd Command, err error) error {
	stale, ok := errors.AsType[*staleUniqueIndexError](err)
	if !ok {
		return err
	}
	for start := db.options.Now(); ok && db.options.Now().Sub(start) < uniqueWaitMax; {
		isUpToDate, updateErr := db.UpdateUniqueIndex(ctx, stale.index)
		if updateErr != nil {
			return updateErr
		}
		if !isUpToDate {
			continue
		}
		for err = errResubmit; errors.Is(err, errResubmit); {
			err = db.commitOnce(ctx, cmd)
		}
		stale, ok = errors.AsType[*staleUniqueIndexError](err)
	}
	return err
}

// UpdateUniqueIndex runs one step of building or updating an index; see unique.Updater.Update.
func (db *DB) UpdateUniqueIndex(ctx context.Context, x *unique.Index) (isUpToDate bool, err error) {
	return db.uniqueUpdater.Update(ctx, newUniqueDatabase(ctx, db, Bookkeeping), x)
}

// DeleteUniqueIndex runs one step of deleting an index; see unique.Index.Delete.
func (db *DB) DeleteUniqueIndex(ctx context.Context, x *unique.Index) error {
	return db.uniqueUpdater.Delete(ctx, newUniqueDatabase(ctx, db, Bookkeeping|FreesSpace), x)
}

// uniqueDatabase runs the transactions of a unique.Updater as commands.
type uniqueDatabase struct {
	*DB
	update func(func(*storage.WriteTx) error) error
}

func newUniqueDatabase(ctx context.Context, db *DB, traits Traits) uniqueDatabase {
	return uniqueDatabase{DB: db, update: func(fn func(*storage.WriteTx) error) error {
		return db.commit(ctx, &uniqueStep{run: fn, traits: traits})
	}}
}

func (d uniqueDatabase) Update(fn func(*storage.WriteTx) error) error { return d.update(fn) }

type uniqueStep struct {
	run    func(*storage.WriteTx) error
	traits Traits
}

func (c *uniqueStep) Run(tx *storage.WriteTx, _ *bundle.Store) error { return c.run(tx) }

// SizeBytes returns an estimate.
func (c *uniqueStep) SizeBytes() int { return mergeBytesMax / 4 }

func (c *uniqueStep) Traits() Traits { return c.traits }

// FindDuplicates reports the duplicates in an index that is nearly up to date. It is an ordered
// command, so in a strict database the log confirms that it has seen all earlier writes.
type FindDuplicates struct {
	Index *unique.Index
	Out   unique.Report
}

// Run implements Command.
func (c *FindDuplicates) Run(tx *storage.WriteTx, store *bundle.Store) error {
	isUpToDate, err := c.Index.Update(tx, store.Documents())
	if err != nil {
		return err
	}
	if !isUpToDate {
		return &staleUniqueIndexError{index: c.Index}
	}
	c.Out, err = c.Index.Report(tx, store.Documents())
	return err
}

// SizeBytes implements Command.
func (c *FindDuplicates) SizeBytes() int { return 0 }

// Traits implements Command.
func (c *FindDuplicates) Traits() Traits { return Housekeeping }
