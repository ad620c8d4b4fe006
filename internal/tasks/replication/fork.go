package replication

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// In this file, a peer is another replica of the same group.
//
// A virtual machine that is reverted together with its memory loses the writes that it made after
// its snapshot. It does not open its databases again, so nothing starts an epoch before it writes,
// and it reuses the etags of the lost writes. Its connections break, though, and in the next
// handshake the peer reports a position that the process never sent. The replica then forks: it
// ends its epoch at the last position that the peer had acknowledged, and reissues what it has
// written since as writes of a new epoch, which the peers accept as new.

// errForked ends a session whose handshake is based on the replica's state before a fork. The next
// attempt starts from the new state.
var errForked = errors.New("this replica was rolled back, and is being repaired")

// forkCommand repairs a replica that has reused etags.
type forkCommand struct {
	// the last write of the current epoch that stays valid
	end changevector.Entry
	// the epoch in which the later writes are reissued
	next docstore.Epoch
	// IDs of the other replicas
	peers []string
	set   *Set
}

// Run forks the store. It also resets this replica's positions in the peers' feeds, so that they
// send their changes again: they have skipped the lost writes, because the reused etags made it
// look as if this replica had them.
func (c *forkCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	if err := store.Fork(tx, c.end, c.next); err != nil {
		return err
	}
	for _, replica := range c.peers {
		if err := store.SetReplicaPosition(tx, replica, bundle.Position{}); err != nil {
			return err
		}
	}
	if !c.set.opts.DB.IsStrict() {
		return nil
	}
	// The reissued writes are not in the log. A write set of their epoch would make the peers count
	// them as received.
	last, err := store.LastEtag(tx)
	c.set.StartEpoch(last)
	return err
}

// SizeBytes returns 0 because the command carries no documents.
func (c *forkCommand) SizeBytes() int { return 0 }

// Traits makes the command local. A replica that needs a fork may lack writes, and cannot receive
// them before the fork.
func (c *forkCommand) Traits() database.Traits { return database.Local }

// isEpochShadowedLocked reports whether a peer's vector covers the epoch that this process has
// started, although the peer has no write of that epoch.
//
// A vector that lists changevector.EpochsMax epochs of a replica implies all epochs of that replica
// with lower etags. If this replica lost that many epochs in a rollback, and its clock was also set
// back, its new epoch has lower etags than the lost ones. A peer that knows the lost epochs would
// then treat the new writes as already known, and a census would delete them.
func (g *epochGuard) isEpochShadowedLocked(peerKnown changevector.Vector) bool {
	last, err := readLastEtag(g.set.opts.DB)
	if err != nil || g.epochAfter == 0 || last <= g.epochAfter {
		return false
	}
	tag, id := g.set.opts.DB.Store().LastWriter()
	return peerKnown.Etag(tag, id) == 0 && peerKnown.Includes(changevector.Entry{Tag: tag, Etag: last, DatabaseID: id})
}

// needsFork reports whether the replica has to fork before it accepts a source with this settled
// vector.
func (g *epochGuard) needsFork(settled changevector.Vector) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.fork != nil || g.isEpochShadowedLocked(settled)
}

// planForkLocked is called for a peer that has proved a rollback of this replica. It plans a fork
// if the peer has writes of the current epoch that this process never sent to it, or if the epoch
// is overtaken (see isEpochShadowedLocked). In the first case, the writes stay valid up to the last
// etag that the peer had acknowledged, and at least up to etagAtOpen. In the second case, the whole
// epoch is reissued. received is the highest etag of this replica that the peer has.
func (g *epochGuard) planForkLocked(peer Member, received int64, peerKnown changevector.Vector) {
	tag, id := g.set.opts.DB.Store().LastWriter()
	lastValidEtag := max(g.etagAtOpen, g.acknowledgedEtags[peer.Tag])
	isReused := g.decided && received > g.epochAfter && peerKnown.Etag(tag, id) > lastValidEtag
	if g.isEpochShadowedLocked(peerKnown) {
		lastValidEtag, isReused = 0, true
	}
	if !isReused || g.fork != nil || g.set.opts.Epochs == nil || !g.set.opts.Epochs.Allowed() {
		return
	}
	g.fork = &forkCommand{end: changevector.Entry{Tag: tag, Etag: lastValidEtag, DatabaseID: id}, next: g.newEpochLocked()}
}

// runFork runs the planned fork, if there is one, and then returns errForked. A fork that fails is
// tried again at the next handshake.
func (g *epochGuard) runFork(ctx context.Context) error {
	g.mu.Lock()
	planned, isRunning := g.fork, g.isForking
	g.isForking = planned != nil
	g.mu.Unlock()
	if planned == nil {
		return nil
	}
	if isRunning {
		return errForked
	}
	planned.peers, planned.set = g.set.linkedReplicas(), g.set
	// not cancelable, because the outcome must be known
	err := g.set.opts.DB.Do(context.WithoutCancel(ctx), planned)

	g.mu.Lock()
	defer g.mu.Unlock()
	g.isForking = false
	if err != nil {
		return err
	}
	g.fork = nil
	close(g.forked)
	g.forked = make(chan struct{})
	g.set.opts.Logger.Error("the replica was rolled back and has reused etags: reissued its recent writes, but counter increments may be lost",
		"db", g.set.opts.DB.Name(), "after_etag", planned.end.Etag)
	return errForked
}

// nextFork returns a channel that is closed when the replica has forked.
func (g *epochGuard) nextFork() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.forked
}
