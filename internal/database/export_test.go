package database

import (
	"context"
)

// DoOnce is Do without trying again.
func (db *DB) DoOnce(ctx context.Context, cmd Command) error { return db.commitOnce(ctx, cmd) }

// HeldBytesMax is what uploads of one request keep in memory.
const HeldBytesMax = heldBytesMax

// IsAwaited says whether somebody waits for a commit, and NextCommit returns what the next one closes.
func (db *DB) IsAwaited() bool             { return db.awaited.channel.Load() != nil }
func (db *DB) NextCommit() <-chan struct{} { return db.awaited.next() }

// Wake is what a commit does for those who wait.
func (db *DB) Wake() { db.awaited.wake() }
