package database

import (
	"context"
)

// DoOnce queues cmd and waits for its outcome. Unlike Do, it does not retry a delete that fails
// because the disk is full.
func (db *DB) DoOnce(ctx context.Context, cmd Command) error { return db.commitOnce(ctx, cmd) }

// UploadBufferBytesMax limits the upload data that one request keeps in memory.
const UploadBufferBytesMax = uploadBufferBytesMax

// IsAwaited reports whether the channel that the next commit closes exists. A waiter creates the
// channel, and the commit removes it.
func (db *DB) IsAwaited() bool { return db.commitSignal.channel.Load() != nil }

// Wake wakes the waiters, as a commit does.
func (db *DB) Wake() { db.commitSignal.wake() }
