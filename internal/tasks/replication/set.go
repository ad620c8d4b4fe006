package replication

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/cpulabel"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// Options configures a Set. All fields except Keys, Mentoring, Pacer, IsExcluded and Epochs are
// required.
type Options struct {
	DB     *database.DB
	Tag    string // this node's tag
	Now    func() time.Time
	Logger *slog.Logger
	// Dial connects to one of this package's services on the node with the given tag.
	Dial func(ctx context.Context, tag, service string) (*transport.Conn, error)
	// Reachable returns a channel that is closed when the node with the given tag becomes reachable
	// again.
	Reachable func(tag string) <-chan struct{}
	// Keys returns keys derived from the database's key, which the caller must wipe. It is nil if
	// the database is not encrypted.
	Keys func() *crypt.ExternalKeys
	// HeldTombstonesMax limits the tombstones retained for an offline replica. Beyond the limit,
	// that replica is overdue, and needs a census (a comparison that finds the deletes it missed)
	// when it returns.
	HeldTombstonesMax int64
	// OnCaughtUp is called, possibly more than once, when this replica has received all changes
	// that another member had when it connected. Its argument is that member.
	OnCaughtUp func(from Member)
	// RefillState returns the state that this replica's batches report. Nil means Intact.
	RefillState func() RefillState
	// OnSourceState, if not nil, is called with AwaitsRefill before a batch of such a source is
	// stored, and with Intact when this replica has all changes of an intact source. An error ends
	// the session.
	OnSourceState func(RefillState) error
	// BeforeChanges, if not nil, is called before a batch with changes is stored. An error ends the
	// session.
	BeforeChanges func(context.Context) error
	// Mentoring returns the current mentoring state of the replica on the node with the given tag,
	// which determines the member that sends it changes. It is called for each batch. If it is nil,
	// all replicas are regular members.
	Mentoring func(tag string) Mentoring
	// Pacer limits the rate at which this replica, as a mentor, brings other replicas up to date.
	Pacer *Pacer
	// HandsOver indicates that this replica is being deleted. It sends the changes that only it
	// has, and receives nothing.
	HandsOver bool
	// IsExcluded, if set, reports whether this node has been excluded from the cluster. The replica
	// then behaves as if HandsOver were set.
	IsExcluded func() bool
	// Epochs protects against files that were rolled back. If it is nil, the replica never starts
	// an epoch.
	Epochs *EpochOptions
}

// Member identifies another node that has a replica of the database.
type Member struct {
	Tag       string
	ReplicaID string // replica ID
}

// Set replicates one database with the other members of its group. It is safe for concurrent use.
type Set struct {
	backlogDetector backlogDetector
	mentorTurn      mentorTurn
	external        externalState
	epochs          *epochGuard
	staging         staging
	skipsDamage     atomic.Bool            // see SkipDamage
	hasSkipped      atomic.Bool            // see HasSkipped
	quorum          atomic.Pointer[Quorum] // never nil
	opts            Options
	ctx             context.Context //nolint:containedctx // Close cancels it to stop the links
	cancel          context.CancelFunc

	censusLock  *rwLock // held exclusively during a census, and shared while storing a received batch
	censusCount int     // number of censuses received; guarded by censusLock

	sources map[string]int // number of incoming sessions by replica ID; guarded by mu

	mu      sync.Mutex       // guards the fields below
	links   map[string]*link // by tag
	members []Member
	// SetMembers has been called, even if with no members; stays false if Options.HandsOver is set
	knowsMembers bool
	stopping     map[string]chan struct{} // by tag; closed when the last stopped link has exited
	traffic      Traffic
	// by replica ID, the known vector that came with that replica's latest batch
	peerKnown map[string]changevector.Vector
	// closed and replaced when peerKnown or appliedTxVector changes, or when this replica adds
	// cluster-wide transactions to its known vector
	knownChanged chan struct{}

	appliedTxVector  string                         // see SetAppliedTransactions
	peerTransactions map[string]changevector.Vector // by replica ID, the last batchHeader.Transactions received

	confirmed chan struct{} // closed when another replica confirms more changes; nil if there are no waiters
	// samples of this replica's last etag and bytes written, from which lag is computed
	backlog        backlog
	throttle       throttle
	waitStartTimes map[*time.Time]struct{} // the start time of each call of awaitConfirmation that is in progress
}

// New returns a Set without members. It replicates nothing within the group until SetMembers is
// called.
func New(opts Options) *Set {
	s := &Set{
		opts: opts, links: map[string]*link{}, stopping: map[string]chan struct{}{},
		peerKnown: map[string]changevector.Vector{}, sources: map[string]int{}, knownChanged: make(chan struct{}),
		censusLock: newRWLock(),
	}
	s.peerTransactions = map[string]changevector.Vector{}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.external.set, s.external.wake = s, make(chan struct{}, 1)
	s.epochs = newEpochGuard(s)
	s.quorum.Store(&Quorum{})
	opts.DB.SetReplicas(s)
	_ = opts.DB.View(func(tx *storage.ReadTx) error { // a read error will surface again with the first batch
		known, err := opts.DB.Store().KnownVector(tx)
		s.external.hasReceived = known.HasExternalTag()
		external := s.external.hasReceived
		// SetHasExternalPeers makes writes keep the records that databases outside the group need.
		// That is also necessary if this database only sends, which its stored destination records
		// show.
		for range opts.DB.Store().Destinations(tx) { //nolint:errcheck // An unreadable record counts too.
			external = true
		}
		opts.DB.Store().Configure(func(cfg *docpolicy.Config) { cfg.HasExternalPeers = external })
		return err
	})
	return s
}

// handsOver reports whether this replica only sends what the others lack, and receives nothing.
func (s *Set) handsOver() bool {
	isDamaged := fault.Of(s.opts.DB.Failed()) == fault.Corrupt
	return s.opts.HandsOver || isDamaged || s.opts.IsExcluded != nil && s.opts.IsExcluded()
}

// replicaIDs returns the IDs of all current replicas of the group, starting with this one.
func (s *Set) replicaIDs() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	ids := []string{s.opts.DB.ID()}
	for _, m := range s.members {
		ids = append(ids, m.ReplicaID)
	}
	return ids
}

func readLastEtag(db *database.DB) (last int64, err error) {
	err = db.View(func(tx *storage.ReadTx) (err error) {
		last, err = db.Store().LastEtag(tx)
		return err
	})
	return last, err
}

// SetMembers replaces the set of replicas to replicate with.
//
// Leaving replicas are sent nothing, but may still hand over changes that only they have.
// Tombstones are retained for them as for offline members, so that their old changes are checked
// against later deletes.
func (s *Set) SetMembers(members []Member, leaving ...Member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return
	}
	s.members = slices.Clone(members)
	all := slices.Concat(members, leaving)
	if !s.knowsMembers && !s.opts.HandsOver {
		s.knowsMembers = true
		s.removeStaleConsumersLocked(all)
	}
	s.opts.DB.Store().Configure(func(cfg *docpolicy.Config) { cfg.HasOtherReplicas = len(all) > 0 })
	for tag, l := range s.links {
		if isStillListed := slices.Contains(all, l.member); !isStillListed || l.isLeaving != slices.Contains(leaving, l.member) {
			l.stop()
			delete(s.links, tag)
			ended := make(chan struct{})
			s.stopping[tag] = ended
			go func() {
				defer close(ended)
				if <-l.done; !isStillListed {
					s.removeConsumer(tag)
				}
			}()
		}
	}
	for _, m := range all {
		if s.links[m.Tag] == nil {
			s.startLinkLocked(m, slices.Contains(leaving, m))
		}
	}
}

// startLinkLocked starts a link. The link first waits for its predecessor with the same tag to
// exit, because both use the same consumer name. The caller must hold s.mu.
func (s *Set) startLinkLocked(m Member, isLeaving bool) {
	ctx, stop := context.WithCancel(s.ctx)
	l := &link{
		set: s, member: m, isLeaving: isLeaving, stop: stop, done: make(chan struct{}), state: LinkState{Member: m, Since: s.opts.Now()},
	}
	s.links[m.Tag] = l
	predecessorDone := s.stopping[m.Tag]
	delete(s.stopping, m.Tag)
	go func() {
		if predecessorDone != nil {
			<-predecessorDone
		}
		l.run(cpulabel.Set(ctx, cpulabel.Replication, s.opts.DB.Name(), "to node "+m.Tag))
	}()
}

// removeConsumer removes the change feed consumer of a former member.
func (s *Set) removeConsumer(tag string) {
	if err := s.opts.DB.RemoveConsumer(s.ctx, consumerPrefix+tag); err != nil && s.ctx.Err() == nil {
		s.opts.Logger.Warn("failed to remove the change feed consumer of a former member", "db", s.opts.DB.Name(), "node", tag, "err", err)
	}
}

// removeStaleConsumersLocked removes the consumers of nodes that left the group while this replica
// was closed, which would otherwise retain tombstones forever. The caller must hold s.mu.
func (s *Set) removeStaleConsumersLocked(all []Member) {
	err := s.opts.DB.View(func(tx *storage.ReadTx) error {
		for c, err := range s.opts.DB.Store().Consumers(tx) {
			if err != nil {
				return err
			}
			tag, ok := strings.CutPrefix(c.Name, consumerPrefix)
			if !ok || slices.ContainsFunc(all, func(m Member) bool { return m.Tag == tag }) {
				continue
			}
			ended := make(chan struct{})
			s.stopping[tag] = ended
			go func() {
				defer close(ended)
				s.removeConsumer(tag)
			}()
		}
		return nil
	})
	if err != nil {
		s.opts.Logger.Warn("failed to list the change feed consumers of former members", "db", s.opts.DB.Name(), "err", err)
	}
}

// isFeeding reports whether this node is the mentor of the replica on the node with the given tag.
func (s *Set) isFeeding(tag string) bool {
	return slices.ContainsFunc(s.States(), func(l LinkState) bool { return l.Tag == tag && l.Feeding })
}

// Close stops all links and sessions, and waits for them.
func (s *Set) Close() {
	s.external.mu.Lock()
	s.cancel() // no peerTracker or session starts after this
	s.external.mu.Unlock()
	s.external.running.Wait()
	s.mu.Lock()
	running := slices.Collect(maps.Values(s.stopping))
	for _, l := range s.links {
		running = append(running, l.done)
	}
	s.mu.Unlock()
	for _, done := range running {
		<-done
	}
}

// States returns the state of each link, sorted by tag. It omits the links to replicas that are
// leaving. The lag is as of the last call of SampleBacklog.
func (s *Set) States() []LinkState {
	s.mu.Lock()
	defer s.mu.Unlock()
	states := make([]LinkState, 0, len(s.links))
	for _, l := range s.links {
		if l.isLeaving {
			continue
		}
		l.mu.Lock()
		state := l.state
		l.mu.Unlock()
		if len(s.backlog.samples) > 0 {
			state.Lag = s.lagAfterLocked(state.AcknowledgedEtag)
			state.Lag.Duration = min(state.Lag.Duration, s.opts.Now().Sub(state.Since))
			state.IsRelaying = s.backlog.isRelaying(&state, s.opts.Now())
		}
		states = append(states, state)
	}
	slices.SortFunc(states, func(a, b LinkState) int { return compareTags(a.Tag, b.Tag) })
	return states
}

// AllConnected reports whether every link in States is connected.
func (s *Set) AllConnected() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.links {
		l.mu.Lock()
		connected := l.state.Connected
		l.mu.Unlock()
		if !connected && !l.isLeaving {
			return false
		}
	}
	return true
}

// Traffic counts the changes received from other replicas since the Set was created.
type Traffic struct {
	Changes, Bytes                 int
	RepeatedChanges, RepeatedBytes int // changes that this replica already had
}

// Traffic returns the counts of received changes. If all replicas can reach each other, hardly any
// change arrives twice.
func (s *Set) Traffic() Traffic {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.traffic
}

func (s *Set) countTraffic(cmd *database.ReplicationBatch) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.traffic.Changes += len(cmd.Items)
	s.traffic.Bytes += cmd.SizeBytes()
	s.traffic.RepeatedChanges += cmd.DuplicateItems
	s.traffic.RepeatedBytes += cmd.DuplicateBytes
}

// recordPeerKnown merges the known vector that another replica sent with its latest batch into
// s.peerKnown. If that changes anything, it wakes the sessions, because the settled vector may
// advance.
func (s *Set) recordPeerKnown(replica string, known changevector.Vector) {
	s.mu.Lock()
	defer s.mu.Unlock()
	merged := changevector.Merge(s.peerKnown[replica], known)
	if changevector.Compare(merged, s.peerKnown[replica]) == changevector.Equal {
		return
	}
	s.peerKnown[replica] = merged
	close(s.knownChanged)
	s.knownChanged = make(chan struct{})
}

// nextKnownChange returns a channel that is closed when sessions may have new vectors to send.
func (s *Set) nextKnownChange() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.knownChanged
}

// computeSettled returns the settled vector, which covers the writes that all replicas except
// overdue ones have. known is this replica's known vector.
//
// It uses the vectors that arrived with each replica's batches rather than acknowledgements. That
// guarantees that no version older than a settled delete is still in flight; see
// docs/internals/adr/0046.
func (s *Set) computeSettled(known changevector.Vector) changevector.Vector {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.links {
		if !l.isOverTombstoneLimit() {
			known = changevector.Intersect(known, s.peerKnown[l.member.ReplicaID])
		}
	}
	return known
}

// advanceSettled stores the settled vector if it has advanced. known is this replica's known
// vector.
func (s *Set) advanceSettled(ctx context.Context, known changevector.Vector) error {
	settled := s.computeSettled(known)
	var stored changevector.Vector
	err := s.opts.DB.View(func(tx *storage.ReadTx) (err error) {
		stored, err = s.opts.DB.Store().SettledVector(tx)
		return err
	})
	if err != nil || changevector.Compare(changevector.Merge(stored, settled), stored) == changevector.Equal {
		return err
	}
	return s.opts.DB.Do(ctx, &database.AdvanceSettled{Vector: settled})
}

// refreshSettled is like advanceSettled, for use when no batch has arrived.
func (s *Set) refreshSettled(ctx context.Context) error {
	var known changevector.Vector
	err := s.opts.DB.View(func(tx *storage.ReadTx) (err error) {
		known, err = s.opts.DB.Store().KnownVector(tx)
		return err
	})
	if err != nil {
		return err
	}
	return s.advanceSettled(ctx, known)
}
