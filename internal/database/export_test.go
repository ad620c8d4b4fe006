package database

import (
	"context"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/storage"
)

// DoOnce queues cmd and waits for its outcome. Unlike Do, it does not retry a delete that fails
// because the disk is full.
func (db *DB) DoOnce(ctx context.Context, cmd Command) error { return db.commitOnce(ctx, cmd) }

// PlanPatch returns the status and the size of the plan of c.
func (db *DB) PlanPatch(ctx context.Context, c *Patch) (status patch.Status, sizeBytes int, err error) {
	run := newPlannedRun(ctx)
	defer run.finish(c)
	if err := run.retryWithMemory(ctx, func() error { return c.makePlan(ctx, db, &run.planning, nil) }); err != nil {
		return status, 0, err
	}
	defer c.releasePlan()
	return c.plan.Status(), c.SizeBytes(), nil
}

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
