package job

import (
	"context"

	"github.com/rookerydb/rookery/internal/tasks/tombstone"
)

const tombstoneCleanupName = "TombstoneCleanup"

// tombstoneCleanup purges tombstones at the interval given in the node's settings.
var tombstoneCleanup = Job{
	Name: tombstoneCleanupName, Placement: EachNode,
	FailureMessage: "failed to remove tombstones",
	Definitions: FromRecord("", func(o Options, _ []byte) (Plan, error) {
		c := &tombstone.Cleaner{DB: o.DB}
		guard := newPassGuard(o.DB, tombstoneCleanupName)
		isFirstPass := true
		return Plan{Interval: o.TombstoneCleanupInterval, IsIdle: c.IsIdle, Pass: func(ctx context.Context) (int64, error) {
			removed, err := c.Pass(ctx)
			if err == nil && isFirstPass {
				isFirstPass = false
				removed, err = c.RemoveBacklog(ctx, o.Now().Add(-o.TombstoneCleanupInterval), guard.sleep)
			}
			if err == nil && removed > 0 {
				o.Logger.Debug("tombstones removed", "db", o.DB.Name(), "count", removed)
			}
			return int64(removed), err
		}}, nil
	}),
}
