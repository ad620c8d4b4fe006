package strict

import (
	"context"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
)

// Update starts the replica's goroutine if the database is strict. That goroutine lasts until Close,
// and is idle while the log is.
func (r *Replica) Update() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.isFollowing && r.ctx.Err() == nil && r.IsStrict() {
		r.isFollowing = true
		r.following.Go(r.follow)
	}
	r.wake()
}

func (r *Replica) wake() {
	select {
	case r.wakeup <- struct{}{}:
	default:
	}
}

// follow calls step when the log changes, at most once per followInterval, and at once after wake.
func (r *Replica) follow() {
	for r.ctx.Err() == nil {
		changed := r.cluster.StrictLogChanged(r.replica.Record.ID)
		pause := followInterval
		err := r.step()
		r.isIncomplete.Store(isNotReady(err))
		if err != nil {
			r.log.Debug("failed to follow the log of a strict database", "db", r.replica.Record.Name, "err", err)
			changed, pause = nil, followRetryDelay
		}
		r.awaitNextStep(pause, changed)
	}
}

// awaitNextStep waits for the pause, and then for changed unless that is nil. It returns early after
// wake or Close.
func (r *Replica) awaitNextStep(pause time.Duration, changed <-chan struct{}) {
	select {
	case <-time.After(pause):
	case <-r.wakeup:
		return
	case <-r.ctx.Done():
	}
	if changed == nil {
		return
	}
	select {
	case <-changed:
	case <-r.wakeup:
	case <-r.ctx.Done():
	}
}

// step enters strict mode, or applies the write sets of other nodes, so that indexes and tasks see
// them without waiting for a read. After a switch to the default mode, it applies the remaining ones.
func (r *Replica) step() error {
	d := r.record()
	log, err := r.readLog(d)
	if err != nil {
		return err
	}
	ctx, cancel := r.NewContext()
	defer cancel()
	switch tag := r.cluster.Tag(); {
	case d.IsStrict() && !log.Started && !slices.Contains(log.Entered, tag) && d.Topology.Has(tag):
		return r.enter(ctx, d)
	case log.LastTag == tag && r.readyGeneration.Load() != 0:
		return nil // The committer stores its own write set, after all earlier ones.
	}
	err = r.replica.ApplyUpTo(ctx, log.LastIndex)
	r.markIfIncomplete(err)
	return err
}

// enter reports to the log which writes the replica had when it stopped writing on its own.
func (r *Replica) enter(ctx context.Context, d *state.Database) error {
	// Merges must follow the rules of strict mode first. The server calls Update once they do.
	if !r.replica.DB.Store().Config().IsStrict {
		return nil
	}
	// A batch that began before the switch has ended once a later command has.
	if err := r.replica.DB.Do(ctx, &database.AdvanceKnown{}); err != nil {
		return err
	}
	known, err := r.knownVector()
	if err != nil {
		return err
	}
	// Each replica applies cluster-wide transactions from the log, but may learn their entries late.
	known = slices.DeleteFunc(known.Local(), changevector.IsClusterTxEntry)
	cmd := values.EnterStrictMode{StrictProposer: r.proposer(d), Known: known.String()}
	_, err = r.cluster.Propose(ctx, cluster.Proposal{Command: cmd})
	return err
}
