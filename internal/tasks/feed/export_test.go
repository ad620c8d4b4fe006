package feed

import (
	"context"
	"log/slog"

	"github.com/rookerydb/rookery/internal/database"
)

// FollowOnce runs a Follower's passes for one task until it has caught up, and writes a bookmark
// however few rows it skipped.
func FollowOnce(ctx context.Context, db *database.DB, task Task) error {
	f := &Follower{options: FollowerOptions{DB: db, Logger: slog.New(slog.DiscardHandler), Prefixes: []string{"tasks/"}, HeldTombstonesMax: 1 << 40}, stop: func() {}}
	defer f.Close()
	for more := true; more; {
		var err error
		if more, err = f.advanceAll(ctx, []Task{task}); err != nil {
			return err
		}
	}
	if t := f.tasks[task.Name]; t.position.epoch != 0 {
		return db.Do(ctx, setBookmarks{t.bookmarkKey: t.etag})
	}
	return nil
}

// StartsAfter returns the etag after which the next Read continues.
func (c *Cursor) StartsAfter() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.readPos
}

// AwaitScan waits for the cursor's background scan to finish.
func (c *Cursor) AwaitScan() { c.scanWG.Wait() }
