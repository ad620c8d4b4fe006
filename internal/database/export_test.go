package database

import (
	"context"
)

// DoOnce is like Do, but does not retry.
func (db *DB) DoOnce(ctx context.Context, cmd Command) error { return db.commitOnce(ctx, cmd) }

// UploadBufferBytesMax limits the upload data that one request keeps in memory.
const UploadBufferBytesMax = uploadBufferBytesMax

// IsAwaited reports whether a goroutine waits for a commit.
func (db *DB) IsAwaited() bool { return db.commitSignal.channel.Load() != nil }

// NextCommit returns the channel that the next commit closes.
func (db *DB) NextCommit() <-chan struct{} { return db.commitSignal.next() }

// Wake wakes the waiters, as a commit does.
func (db *DB) Wake() { db.commitSignal.wake() }
