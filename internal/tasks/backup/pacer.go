package backup

import (
	"context"
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// pacer throttles long-running work. The work runs at full speed while the database is idle. While
// clients write, it runs for a quarter of the time (a twelfth if firstRound is set), in slices well
// below a millisecond. Pauses are proportional to the measured duration of the work, so the pacer
// suits slow and fast disks and CPUs alike.
type pacer struct {
	env *storage.Env
	// firstRound is set during the first round of a snapshot; see firstRoundPauseFactor.
	firstRound bool
	lastTx     storage.TxID
	hasLastTx  bool
	// lastBusy is the last time at which step saw a new commit.
	lastBusy  time.Time
	workStart time.Time // start of the current slice of work; zero before the first step
}

// resetWork starts a new slice of work. Call it after waiting for something else, so that the wait
// does not count as work.
func (p *pacer) resetWork() { p.workStart = time.Now() }

// factor returns the ratio of pause time to work time.
func (p *pacer) factor() time.Duration {
	if p.firstRound {
		return firstRoundPauseFactor
	}
	return pauseFactor
}

// step pauses if necessary. Call it after each small unit of work. It returns an error once ctx is
// done.
func (p *pacer) step(ctx context.Context) error {
	now, tx := time.Now(), p.env.LastCommit().Tx
	if p.hasLastTx && tx != p.lastTx {
		p.lastBusy = now
	}
	p.lastTx, p.hasLastTx = tx, true
	if p.workStart.IsZero() || now.Sub(p.lastBusy) > busyWindow {
		p.workStart = now
	} else if pause := now.Sub(p.workStart) * p.factor(); pause >= pauseMin {
		_ = retry.Sleep(ctx, min(pause, pauseMax))
		p.resetWork()
	}
	return context.Cause(ctx)
}

// yieldingTarget is a target that pauses between the chunks of an upload or a download while
// clients write.
type yieldingTarget struct {
	objstore.Target
	env *storage.Env
}

// yieldFunc returns the function that is called between the chunks of one file; see
// objstore.Content.Yield. The function pauses if the last commit was within busyWindow, and reports
// whether it did.
func (t yieldingTarget) yieldFunc(ctx context.Context) func() bool {
	return func() bool {
		age := time.Since(t.env.LastCommit().Time)
		busy := age.Abs() < busyWindow
		if busy {
			_ = retry.Sleep(ctx, yieldPause)
		}
		return busy
	}
}

func (t yieldingTarget) Put(ctx context.Context, name string, c objstore.Content, keepUntil time.Time) error {
	c.Yield = t.yieldFunc(ctx)
	return t.Target.Put(ctx, name, c, keepUntil)
}

func (t yieldingTarget) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	r, err := t.Target.Get(ctx, name, from, length)
	if err != nil {
		return nil, err
	}
	return &yieldingReader{ReadCloser: r, yield: t.yieldFunc(ctx)}, nil
}

type yieldingReader struct {
	io.ReadCloser
	yield     func() bool
	readBytes int // bytes since the last pause
}

func (r *yieldingReader) Read(b []byte) (int, error) {
	if r.readBytes >= yieldBytes {
		r.readBytes = 0
		r.yield()
	}
	n, err := r.ReadCloser.Read(b)
	r.readBytes += n
	return n, err
}
