package backup

import (
	"context"
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// pacer lets long work run at full speed while the database is idle, and for a quarter or a twelfth of the time while clients write, in slices well below a
// millisecond. It measures the work itself, so it suits a slow disk or processor as well as a fast one.
type pacer struct {
	env      *storage.Env
	gentle   bool
	tx       storage.TxID
	seen     bool
	lastBusy time.Time
	working  time.Time // since when; zero before the first step
}

// rest says that the caller has waited for something else.
func (p *pacer) rest() { p.working = time.Now() }

// factor is how much longer it pauses than it works.
func (p *pacer) factor() time.Duration {
	if p.gentle {
		return gentleFactor
	}
	return pauseFactor
}

// step is called after each small piece of work. It fails when ctx has ended.
func (p *pacer) step(ctx context.Context) error {
	now, tx := time.Now(), p.env.LastCommit().Tx
	if p.seen && tx != p.tx {
		p.lastBusy = now
	}
	p.tx, p.seen = tx, true
	if p.working.IsZero() || now.Sub(p.lastBusy) > busyFor {
		p.working = now
	} else if owed := now.Sub(p.working) * p.factor(); owed >= pauseMin {
		_ = retry.Sleep(ctx, min(owed, pauseMax))
		p.rest()
	}
	return context.Cause(ctx)
}

// yielding is a target whose files are written and read back in pieces with pauses, while clients write.
type yielding struct {
	target.Target
	env *storage.Env
}

// yielder returns a function for one file, which pauses if there was a commit a moment ago.
func (t yielding) yielder(ctx context.Context) func() bool {
	return func() bool {
		age := time.Since(t.env.LastCommit().Time)
		busy := age.Abs() < busyFor
		if busy {
			_ = retry.Sleep(ctx, yieldFor)
		}
		return busy
	}
}

func (t yielding) Put(ctx context.Context, name string, c target.Content, keepUntil time.Time) error {
	c.Yield = t.yielder(ctx)
	return t.Target.Put(ctx, name, c, keepUntil)
}

func (t yielding) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	r, err := t.Target.Get(ctx, name, from, length)
	if err != nil {
		return nil, err
	}
	return &yieldingReader{ReadCloser: r, yield: t.yielder(ctx)}, nil
}

type yieldingReader struct {
	io.ReadCloser
	yield func() bool
	read  int // since the last pause
}

func (r *yieldingReader) Read(b []byte) (int, error) {
	if r.read >= yieldBytes {
		r.read = 0
		r.yield()
	}
	n, err := r.ReadCloser.Read(b)
	r.read += n
	return n, err
}
