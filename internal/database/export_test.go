package database

import (
	"context"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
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

// CopiedNames returns the names of the structures that a compaction can copy.
func CopiedNames() (names []string) {
	for _, part := range newCopyParts() {
		names = append(names, part.Names()...)
	}
	return names
}

// MarkLate commits a transaction that becomes LogGap.LateTx.
func (db *DB) MarkLate(ctx context.Context) error { return db.Do(ctx, &markLateCommand{}) }

type markLateCommand struct{ OpenLogGap }

func (*markLateCommand) Run(tx *storage.WriteTx, _ *bundle.Store) error { return markLate(tx) }
