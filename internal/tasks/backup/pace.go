package backup

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// pacer lets long work run at full speed while the database is idle, and for a quarter of the time while clients write, in slices well below a
// millisecond. It measures the work itself, so it suits a slow disk or processor as well as a fast one.
type pacer struct {
	env      *storage.Env
	tx       storage.TxID
	seen     bool
	lastBusy time.Time
	working  time.Time // since when; zero before the first step
}

// rest says that the caller has waited for something else.
func (p *pacer) rest() { p.working = time.Now() }

// step is called after each small piece of work. It fails when ctx has ended.
func (p *pacer) step(ctx context.Context) error {
	now, tx := time.Now(), p.env.LastCommit().Tx
	if p.seen && tx != p.tx {
		p.lastBusy = now
	}
	p.tx, p.seen = tx, true
	if p.working.IsZero() || now.Sub(p.lastBusy) > busyFor {
		p.working = now
	} else if owed := now.Sub(p.working) * pauseFactor; owed >= pauseMin {
		pause(ctx, min(owed, pauseMax))
		p.rest()
	}
	return context.Cause(ctx)
}
