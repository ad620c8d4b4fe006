package database

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database/writeset"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// A Sequencer orders the writes of a strict database among its replicas, in a log; see
// docs/internals/adr/0155. Package strict implements it. Only the committer calls the methods after
// AwaitReady.
type Sequencer interface {
	// IsStrict reports whether the database is strict now. It must not block.
	IsStrict() bool
	// LogID returns the ID under which the store records its position in the log.
	LogID() string
	// AwaitReady waits a short time until this replica can write, and otherwise returns the reason.
	AwaitReady(ctx context.Context) error

	// NewContext returns the context for ordering one batch.
	NewContext() (context.Context, context.CancelFunc)
	// AwaitTurn waits for the replicas that have reserved a turn. If rejectedAfter is positive, the
	// last attempt was rejected after that much work, and AwaitTurn reserves a turn in any case.
	AwaitTurn(ctx context.Context, rejectedAfter time.Duration) error
	// Entries returns the commands that apply the log after a position. If more is true, they are
	// only its next part.
	Entries(after int64) (commands []Command, more bool, err error)
	// Append returns the position at which the log has accepted s. It returns ErrRejected if the
	// caller must catch up and run its commands again. After any error other than an
	// *UnknownOutcomeError, s has had no effect and never will.
	Append(ctx context.Context, s *WriteSet) (position int64, err error)
	// StartEpoch makes the replica write under a new ID, with etags above usedEtag.
	StartEpoch(usedEtag int64)
}

// WriteSet holds the effects of a batch, and describes the state on which it ran.
type WriteSet struct {
	After   int64               // the replica's position in the log
	Known   changevector.Vector // the replica's known vector
	Written changevector.Vector // the entry of the last write in Changes; nil without Changes
	Changes []byte              // encoded by package writeset; nil if the batch has changed nothing

	UniqueEtag   uint64                // the Etag of the UniqueConstraints that the batch satisfies
	Transactions []*OrderedTransaction // the cluster-wide transactions that have run without an error
}

// ErrRejected reports that the log has not accepted a write set.
var ErrRejected = errors.New("another write was ordered first")

// errResubmit rejects a command that must run in a later batch. It never reaches a caller.
var errResubmit = errors.New("the command did not fit into its batch")

// UnknownOutcomeError reports a write to a strict database that may still take effect. Its kind is
// not fault.Unavailable, which would make clients repeat the write on another node.
type UnknownOutcomeError struct{ Reason string }

func (e *UnknownOutcomeError) Kind() fault.Kind { return fault.Timeout }

func (e *UnknownOutcomeError) Error() string {
	return "a majority has not confirmed the write, so it may or may not take effect: " + e.Reason
}

func isUnknownOutcome(err error) bool {
	_, ok := errors.AsType[*UnknownOutcomeError](err)
	return ok
}

// IncompleteError reports that a replica of a strict database lacks writes that the log no longer
// has, or never had. Replication delivers them.
type IncompleteError struct{ Required, Known changevector.Vector }

func (e *IncompleteError) Kind() fault.Kind { return fault.Unavailable }

func (e *IncompleteError) Error() string {
	return fmt.Sprintf("this replica of a strict database is still receiving earlier writes (it has %q, and needs %q): "+
		"use another node, or try again later. If those writes are lost for good, restore a backup, "+
		"or switch the database to Available and back to continue without them", e.Known, e.Required)
}

// SetSequencer connects the database to its log. The caller calls it before the first write.
func (db *DB) SetSequencer(s Sequencer) { db.sequencer.Store(&s) }

// IsStrict reports whether the database's writes are ordered by its Sequencer.
func (db *DB) IsStrict() bool {
	s := db.sequencer.Load()
	return s != nil && (*s).IsStrict()
}

// ProposedEtag returns the highest etag in a write set that the log has accepted or may still
// accept. Other replicas may know that etag before this one has stored it.
func (db *DB) ProposedEtag() int64 { return db.proposedEtag.Load() }

// LacksProposedWrites reports whether the database was closed without a write set of its own that
// the log may have, or before it had stored a new epoch. The replica must then start an epoch when it
// is opened again.
func (db *DB) LacksProposedWrites() bool { return db.lacksProposedWrites.Load() }

// hasUnstoredEpoch reports whether the store has started an epoch, but committed no write in it. The
// files then still continue the previous epoch, which must not get further writes.
func (db *DB) hasUnstoredEpoch() bool {
	if db.store.Documents().HasPendingEpoch() {
		return true
	}
	var authored changevector.Vector
	err := db.env.View(func(tx *storage.ReadTx) (err error) {
		authored, err = db.store.AuthoredVector(tx)
		return err
	})
	tag, id := db.store.LastWriter()
	return err == nil && id != db.ID() && authored.Etag(tag, id) == 0
}

// checkProposedWrites starts an epoch if tx lacks a write set of this replica that the log may
// have, because its outcome was unknown or its commit failed. Otherwise later writes would reuse
// the etags of that write set. In the new epoch, it arrives like the write of another replica.
func (db *DB) checkProposedWrites(tx *storage.WriteTx) error {
	proposed := db.proposedEtag.Load()
	if proposed <= db.abandonedEtag {
		return nil
	}
	last, err := db.store.LastEtag(tx)
	if err == nil && last < proposed {
		(*db.sequencer.Load()).StartEpoch(proposed)
		db.abandonedEtag = proposed
	}
	return err
}

// prepareStrict runs before cmd is queued in a strict database.
func (db *DB) prepareStrict(ctx context.Context, cmd Command) error {
	if cmd.Traits().Has(Local) {
		return nil
	}
	if _, ok := cmd.(*ReplicationBatch); ok {
		return fault.Errorf(fault.Invalid, "database %q is strict, and takes no changes from other clusters", db.name)
	}
	return (*db.sequencer.Load()).AwaitReady(ctx)
}

// ApplyWriteSet stores a write set that the log has accepted, unless the replica has reached its
// position. Without Changes, it only advances the position past entries that the log has dropped.
type ApplyWriteSet struct {
	Position docstore.ClusterTx // only ID and Index are used
	// Base covers all earlier writes. If the replica lacks any of them, the command fails with an
	// *IncompleteError, unless AllowGap is set.
	Base     changevector.Vector
	AllowGap bool
	Written  changevector.Vector
	Changes  []byte
	IsLate   bool // see LogGap.LateTx
}

// Run implements Command.
func (c *ApplyWriteSet) Run(tx *storage.WriteTx, store *bundle.Store) error {
	last, err := store.LastClusterTx(tx, c.Position.ID)
	if err != nil || last >= c.Position.Index {
		return err
	}
	known, err := store.KnownVector(tx)
	if err != nil {
		return err
	}
	hasBase := changevector.ContainsLocalWrites(known, c.Base)
	if !hasBase && !c.AllowGap {
		return &IncompleteError{Required: c.Base, Known: known}
	}
	if !changevector.ContainsLocalWrites(known, c.Written) {
		apply := writeset.Apply
		if !hasBase {
			apply = writeset.ApplyAfterGap
		}
		switch err := apply(tx, store, c.Changes); {
		case errors.Is(err, writeset.ErrMissingContent) && c.AllowGap:
			hasBase = false // Replication delivers the write set.
		case errors.Is(err, writeset.ErrMissingContent):
			return &IncompleteError{Required: changevector.Merge(c.Base, c.Written), Known: known}
		case err != nil:
			return err
		}
	}
	if c.IsLate {
		if err := markLate(tx); err != nil {
			return err
		}
	}
	if hasBase {
		if err := store.AdvanceKnown(tx, c.Written); err != nil {
			return err
		}
	}
	return store.SetLastClusterTx(tx, c.Position)
}

// SizeBytes implements Command.
func (c *ApplyWriteSet) SizeBytes() int { return writeset.SizeBytes(c.Changes) }

// Traits implements Command.
func (c *ApplyWriteSet) Traits() Traits { return Local | Housekeeping | SkipsWriteGuard | Committed }

// AwaitLogPosition waits until the replica has applied the log with the given ID up to position.
func (db *DB) AwaitLogPosition(ctx context.Context, id string, position int64) error {
	for {
		committed := db.commitSignal.next() // before reading the snapshot, so that no commit is missed
		if last, err := db.LastClusterTx(id); err != nil || last >= position {
			return err
		}
		select {
		case <-committed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
