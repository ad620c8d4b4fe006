package replication

import (
	"context"
	"math/rand/v2"
	"sync"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// EpochOptions configure the protection against files that were rolled back; see
// docs/internals/adr/0106.
type EpochOptions struct {
	// Allowed reports whether the cluster version permits epochs.
	Allowed func() bool
	// IsNew means that the replica was created while this process ran. If its files contain no
	// write of its own, it cannot have lost any writes.
	IsNew bool
	// MayBeRestored means that the files were not closed cleanly, or were copied since. The replica
	// then starts an epoch even if its peers confirm the files: the peers may have been restored
	// too, to a time before the database had an external destination.
	MayBeRestored bool
	// HasUnverifiableReaders reports whether the replica's changes go to a system that stores how
	// far it has received them, such as the destination of an ETL task. Such a system cannot be
	// asked whether it is ahead of the files, so the replica then starts an epoch. It may be nil.
	HasUnverifiableReaders func() bool
	// ConsumedEtag returns the highest etag of this replica that any task, such as a subscription,
	// has saved as processed in the cluster state. An etag beyond the files shows that they were
	// rolled back. It may be nil.
	ConsumedEtag func() int64
	// Rand generates the ID of an epoch. The caller must not use it after passing it to New.
	Rand *rand.Rand
}

// epochGuard decides, at the first write after the database was opened, whether the replica
// continues its last epoch. If its files were rolled back, continuing would reuse etags that other
// databases have already seen, and they would skip the new writes.
//
// The files cannot prove that they are current; only the other replicas, the peers, can. The
// replica continues its epoch if it was closed cleanly, and every peer has confirmed that it has
// received nothing newer than the files. Databases outside the group cannot all be asked, so
// external replication causes a new epoch in the cases that externalState.needsEpoch describes.
type epochGuard struct {
	set        *Set
	etagAtOpen int64 // the last etag when the database was opened
	// the known vector when the database was opened
	knownAtOpen changevector.Vector
	// EpochOptions.IsNew is set, and the files contain no write of this replica
	isNew bool

	mu sync.Mutex
	// decided is set once the method decide has run, and from the start if epochs are disabled.
	decided    bool
	nextID     string // the ID of the next epoch, if writerID has already announced it to another cluster
	epochAfter int64  // the etag after which this process's latest epoch begins; 0 if it has started none
	// the highest etag known to a peer or task but missing from the files; 0 if there is none
	lostEtag int64
	fork     *forkCommand // the repair of reused etags (see fork.go), if one is planned and not yet committed
	// runFork is committing the fork
	isForking bool
	forked    chan struct{} // closed and replaced when a fork has committed
	// sentExternally is the highest position sent to any database outside the group since the
	// database was opened.
	sentExternally int64
	// sentEtags and acknowledgedEtags are keyed by the peer's tag, because a link reaches a node's new
	// replica under the ID of the old one until this node has applied the replacement.
	sentEtags         map[string]int64 // the highest position sent since the database was opened
	acknowledgedEtags map[string]int64 // the highest sent position that the peer has acknowledged

	// The maps below are keyed by the peer's replica ID.
	//
	// verifiedPeers is true for a peer that has nothing newer than this replica's files, and on
	// which no earlier session can still store a batch.
	verifiedPeers  map[string]bool
	attemptedPeers map[string]bool // the first handshake has ended, whatever the result
	changed        chan struct{}   // closed and replaced when attemptedPeers grows
}

func newEpochGuard(s *Set) *epochGuard {
	g := &epochGuard{
		set:               s,
		verifiedPeers:     map[string]bool{},
		attemptedPeers:    map[string]bool{},
		changed:           make(chan struct{}),
		forked:            make(chan struct{}),
		sentEtags:         map[string]int64{},
		acknowledgedEtags: map[string]int64{},
	}
	store := s.opts.DB.Store()
	var written changevector.Vector
	// If the read fails, etagAtOpen stays 0 and isNew stays false. A peer that has any write of
	// this replica then appears to be ahead, which errs toward starting an epoch.
	err := s.opts.DB.View(func(tx *storage.ReadTx) (err error) {
		if g.etagAtOpen, err = store.LastEtag(tx); err == nil {
			written, err = store.AuthoredVector(tx)
		}
		if err == nil {
			g.knownAtOpen, err = store.KnownVector(tx)
		}
		return err
	})
	if s.opts.Epochs == nil {
		g.decided = true
		return g
	}
	g.isNew = s.opts.Epochs.IsNew && err == nil && written.Latest(store.LastWriter()).Etag == 0
	store.SetEpochPolicy(g.decide)
	return g
}

// decide is the store's epoch policy: it runs at the first write after the database was opened. It
// returns the epoch to start, or false if the replica continues its last epoch.
func (g *epochGuard) decide() (docstore.Epoch, bool) {
	opts := &g.set.opts
	peers := g.set.linkedReplicas()
	hasUnverifiableReaders := opts.Epochs.MayBeRestored || g.set.external.needsEpoch()
	if opts.Epochs.HasUnverifiableReaders != nil && opts.Epochs.HasUnverifiableReaders() {
		hasUnverifiableReaders = true
	}
	var consumed int64
	if opts.Epochs.ConsumedEtag != nil {
		consumed = opts.Epochs.ConsumedEtag()
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	g.decided = true
	if consumed > g.etagAtOpen {
		opts.Logger.Warn("the replica's files are older than the position of a task",
			"db", opts.DB.Name(), "last_etag", g.etagAtOpen, "task_etag", consumed)
		g.lostEtag = max(g.lostEtag, consumed)
	}
	verified := g.isNew || !hasUnverifiableReaders && containsAll(g.verifiedPeers, peers)
	if verified && g.lostEtag == 0 || !opts.Epochs.Allowed() {
		return docstore.Epoch{}, false
	}
	epoch := g.newEpochLocked()
	opts.Logger.Info("started a new epoch because a rollback of the replica's files cannot be ruled out",
		"db", opts.DB.Name(), "epoch", epoch.ID, "last_etag", g.etagAtOpen)
	return epoch, true
}

// newEpochLocked returns the next epoch. Its etags start at the current time in Unix microseconds,
// which is higher than any etag that lost writes can have had. No etag is therefore used twice, so
// the positions that consumers have saved in the change feed stay valid, and document IDs generated
// from etags stay unique.
func (g *epochGuard) newEpochLocked() docstore.Epoch {
	opts := &g.set.opts
	g.epochAfter = min(opts.Now().UnixMicro(), epochClockMax)
	if used := max(g.etagAtOpen, g.lostEtag); g.epochAfter <= used { // The clock was set back.
		g.epochAfter = used + epochGapMin
	}
	epoch := docstore.Epoch{ID: g.nextIDLocked(), After: g.epochAfter}
	g.nextID = ""
	return epoch
}

// StartEpoch makes the replica write under a new ID, with etags above usedEtag. Only the database's
// committer may call it.
func (s *Set) StartEpoch(usedEtag int64) {
	g := s.epochs
	g.mu.Lock()
	epoch := g.newEpochLocked()
	epoch.After = max(epoch.After, usedEtag)
	g.epochAfter = epoch.After
	g.mu.Unlock()
	s.opts.DB.Store().StartEpoch(epoch)
}

func (g *epochGuard) nextIDLocked() string {
	if g.nextID == "" {
		g.nextID = changevector.NewEpochID(g.set.opts.DB.ID(), g.set.opts.Epochs.Rand)
	}
	return g.nextID
}

// writerID returns the ID under which the replica is expected to make its next write, for the hello
// of an external session. Before the first write, it does not run decide, but predicts the result:
// a replica with external replication starts an epoch unless it is new. It then reserves the ID of
// that epoch.
func (g *epochGuard) writerID() string {
	opts := &g.set.opts
	mayStartEpoch := opts.Epochs != nil && !g.isNew && opts.Epochs.Allowed()
	g.mu.Lock()
	decided, next := g.decided, ""
	if !decided && mayStartEpoch {
		next = g.nextIDLocked()
	}
	g.mu.Unlock()
	switch {
	case decided:
		return opts.DB.Store().WriterID()
	case mayStartEpoch:
		return next
	}
	_, id := opts.DB.Store().LastWriter()
	return id
}

func containsAll(set map[string]bool, keys []string) bool {
	for _, key := range keys {
		if !set[key] {
			return false
		}
	}
	return true
}

// recordSent records the end position of a batch before it is sent.
func (g *epochGuard) recordSent(tag string, to bundle.Position) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sentEtags[tag] = max(g.sentEtags[tag], to.Own, to.Relayed)
}

// recordAcknowledged records the end position of a batch that a peer has stored.
func (g *epochGuard) recordAcknowledged(tag string, to bundle.Position) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.acknowledgedEtags[tag] = max(g.acknowledgedEtags[tag], to.Own)
}

// verify compares a peer's response to the handshake with what this replica has written, and
// returns the position from which to read the change feed for that peer.
//
// Normally that is the position that the peer reports. If the peer has a position that neither the
// files nor this process can account for, or knows a write beyond the last etag, this replica was
// rolled back. verify then records the loss, and returns a position no later than etagAtOpen, so
// that everything written since is sent. If etags were already reused, it also plans a fork, which
// reissues those writes in a new epoch (see fork.go).
//
// A position that refers to other files of this replica does not show which rows of the present
// files the peer has. If it lacks any, verify returns the start of the feed.
func (g *epochGuard) verify(peer Member, response *openResponse, peerKnown changevector.Vector) (bundle.Position, error) {
	db := g.set.opts.DB
	var last int64
	var written changevector.Vector
	err := db.View(func(tx *storage.ReadTx) (err error) {
		if last, err = db.Store().LastEtag(tx); err == nil {
			written, err = db.Store().WrittenVector(tx)
		}
		return err
	})
	if err != nil {
		return bundle.Position{}, err
	}
	last = max(last, db.ProposedEtag())
	from := response.Position
	received := max(from.Own, from.Relayed)
	known := peerKnown.Latest(g.set.opts.Tag, db.ID()).Etag
	lacksRows := !changevector.ContainsLocalWrites(peerKnown, g.knownAtOpen)
	// A session of other files may have advanced the position, and ended before its known vector.
	var isSkipped bool
	if lacksRows && known < received && received <= g.etagAtOpen {
		if isSkipped, err = g.mayBeSkipped(received); err != nil {
			return bundle.Position{}, err
		}
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	if received <= max(g.etagAtOpen, g.sentEtags[peer.Tag]) && known <= last {
		g.verifiedPeers[peer.ReplicaID] = !response.Busy
		if isSkipped {
			return bundle.Position{}, nil
		}
		// The etags of a new epoch hide a rollback from the comparison above. The peer then knows
		// a write that these files never made, and its position may not have moved since.
		for _, e := range peerKnown.ReplicaEntries(g.set.opts.Tag, db.ID()) {
			if lacksRows && !written.Includes(e) && e.Etag >= min(known, received) {
				return bundle.Position{}, nil
			}
		}
		return from, nil
	}
	g.recordLostLocked(peer.Tag, max(received, known))
	// The peer's position alone does not show how much it has, because another replica may have
	// relayed writes to it.
	if known > last {
		received = max(received, known)
	}
	g.planForkLocked(peer, received, peerKnown)
	if lacksRows {
		return bundle.Position{}, nil
	}
	return bundle.Position{Own: min(from.Own, g.etagAtOpen), Relayed: min(from.Relayed, g.etagAtOpen)}, nil
}

// mayBeSkipped reports whether etag may be in a range that these files skipped at the start of an
// epoch, because no row has an etag shortly before it. The result is also true if all those rows
// were replaced, which only costs a scan of the feed.
func (g *epochGuard) mayBeSkipped(etag int64) (skipped bool, err error) {
	if etag <= skippedEtagsMin {
		return false, nil
	}
	db := g.set.opts.DB
	err = db.View(func(tx *storage.ReadTx) error {
		for c, err := range db.Store().Feed(tx, etag-skippedEtagsMin, bundle.ReplicatedKinds) {
			skipped = c.Etag > etag
			return err
		}
		skipped = true
		return nil
	})
	return skipped, err
}

// verifySource handles the OpenRequest of an incoming session, in which the peer reports the
// highest etag that it has received from this replica. An etag beyond the files shows that they
// were rolled back.
func (g *epochGuard) verifySource(tag string, received int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.decided && received > g.etagAtOpen {
		g.recordLostLocked(tag, received)
	}
}

func (g *epochGuard) recordLostLocked(tag string, etag int64) {
	if g.lostEtag == 0 {
		g.set.opts.Logger.Warn("the replica's files are older than what it has sent to another node: fetching the missing writes",
			"db", g.set.opts.DB.Name(), "node", tag, "last_etag", g.etagAtOpen, "sent_etag", etag)
	}
	g.lostEtag = max(g.lostEtag, etag)
}

// recordAttempt records that an attempt to connect to a peer has ended.
func (g *epochGuard) recordAttempt(replica string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.attemptedPeers[replica] {
		g.attemptedPeers[replica] = true
		close(g.changed)
		g.changed = make(chan struct{})
	}
}

// awaitHandshakes delays an incoming session until this replica has tried once to connect to every
// peer, for at most handshakeWaitMax. Storing a received batch is a write, and so runs decide.
// Without the wait, that would often happen before all peers have confirmed the files, and an
// ordinary restart would start an epoch.
func (g *epochGuard) awaitHandshakes(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, handshakeWaitMax)
	defer cancel()
	peers := g.set.replicaIDs()[1:]
	for ctx.Err() == nil {
		g.mu.Lock()
		done := g.decided || g.isNew || containsAll(g.attemptedPeers, peers)
		changed := g.changed
		g.mu.Unlock()
		if done {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// linkedReplicas returns the IDs of the other replicas, including replicas that are being deleted.
func (s *Set) linkedReplicas() (ids []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.links {
		ids = append(ids, l.member.ReplicaID)
	}
	return ids
}
