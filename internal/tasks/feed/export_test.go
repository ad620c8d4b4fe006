package feed

import (
	"context"
	"log/slog"

	"github.com/rookerydb/rookery/internal/database"
)

// FollowOnce does what a Follower does for one task until it has nothing left to do, and leaves a bookmark however short the way was.
func FollowOnce(ctx context.Context, db *database.DB, task Task) error {
	f := &Follower{o: FollowerOptions{DB: db, Logger: slog.New(slog.DiscardHandler), Prefixes: []string{"tasks/"}, HeldTombstonesMax: 1 << 40}, stop: func() {}}
	defer f.Close()
	for more := true; more; {
		var err error
		if more, err = f.pass(ctx, []Task{task}); err != nil {
			return err
		}
	}
	if t := f.tasks[task.Name]; t.position.epoch != 0 {
		return db.Do(ctx, setBookmarks{t.key: t.at})
	}
	return nil
}

// StartsAfter returns the etag after which the cursor reads on.
func (c *Cursor) StartsAfter() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.at
}

// AwaitSurvey returns when the cursor does nothing in the background.
func (c *Cursor) AwaitSurvey() { c.surveyor.Wait() }
