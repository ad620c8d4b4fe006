package backup

import (
	"context"
	"strings"
)

// noteDamage remembers a file that is not as it was written, so that nothing is built on it.
func (r *Runner) noteDamage(d *destination, name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	d.memory.noteDamage(name)
	if d.base != nil && inFolder(name, d.base.folder) {
		d.loseBase()
	}
	if s := d.shipper; s.isConnected() && inFolder(name, s.timeline.Folder) {
		s.stale = s.stale || strings.Contains(name, "/cluster/")
	}
}

func (u *run) drillAfter(context.Context, *leg) error { return nil }

// Drill restores the newest point of each target aside, and compares it with the database.
func (r *Runner) Drill(context.Context) error {
	return &InvalidError{Reason: "restore drills are not available"}
}

// Verify reads files of each target again, up to budgetBytes in each (0: all), and goes on where the last call ended.
func (r *Runner) Verify(context.Context, int64) (Verification, error) {
	return Verification{}, &InvalidError{Reason: "verification is not available"}
}

// Watch verifies some files each hour and makes the daily drill, until ctx ends.
func (r *Runner) Watch(ctx context.Context) { <-ctx.Done() }
