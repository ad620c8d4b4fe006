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
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// Options says what is replicated, and how other nodes are reached. All but Keys, Mentoring, Pacer, IsExcluded and Epochs are required.
type Options struct {
	DB     *database.DB
	Tag    string // of this node
	Now    func() time.Time
	Logger *slog.Logger
	// Dial connects to the node called tag for one of the services here.
	Dial func(ctx context.Context, tag, service string) (*transport.Conn, error)
	// Arrival returns a channel that is closed when the node called tag can be reached again.
	Arrival func(tag string) <-chan struct{}
	// Keys returns the keys derived from that of the database, which the caller wipes; nil: it is not encrypted.
	Keys func() *crypt.Outside
	// HeldTombstonesMax is how many tombstones stay for a copy that is away. Beyond that it is compared when it comes back.
	HeldTombstonesMax int64
	// Filled is called, once or more, when this copy has all that a member of the group had.
	Filled func(from Member)
	// Mentoring says how the copy on the node called tag is to be fed now. It is called for each batch. nil: all are members.
	Mentoring func(tag string) Mentoring
	// Pacer slows the feeding of other copies.
	Pacer *Pacer
	// HandsOver says that this copy is being deleted: it sends what only it has, and gets nothing any more.
	HandsOver bool
	// IsExcluded reports whether the cluster refuses this node. The replica then hands over, too.
	// nil: never.
	IsExcluded func() bool
	// Epochs protects against files that were rolled back; nil: the replica never starts an epoch.
	Epochs *EpochOptions
}

// Member is another node with a copy of the database.
type Member struct {
	Tag     string
	Replica string // id of its copy
}

// Set replicates one database with the other members of its group. Its methods may be called by any number of goroutines.
type Set struct {
	catchUp catchUp
	turn    mentorTurn
	outside outside
	epochs  *epochGuard
	staging staging
	quorum  atomic.Pointer[Quorum] // never nil
	o       Options
	ctx     context.Context //nolint:containedctx // of the links, which Close ends
	end     context.CancelFunc

	census *turns // held by who compares documents; and shared by who stores what another copy has sent
	counts int    // how often that was done; guarded by census

	sources map[string]int // how many sessions there are of each other copy that sends, by its id; guarded by mu

	mu      sync.Mutex       // guards what follows
	links   map[string]*link // by tag
	members []Member
	follows bool                     // Follow has been called
	ending  map[string]chan struct{} // by tag: closed when the last link that was stopped has ended
	traffic Traffic
	claims  map[string]changevector.Vector // what each other copy had when it sent what came last, by its id
	bell    chan struct{}                  // closed when there are new claims

	applied          string                         // see SetAppliedTransactions
	sentTransactions map[string]changevector.Vector // the last header.Transactions of each replica, by its ID

	confirmed chan struct{} // closed when another copy has more; nil while nobody waits for that
	backlog   backlog
	throttle  throttle
	waits     map[*time.Time]struct{} // since when each write has waited for other replicas
}

// New returns a set without members.
func New(o Options) *Set {
	s := &Set{o: o, links: map[string]*link{}, ending: map[string]chan struct{}{}, claims: map[string]changevector.Vector{}, sources: map[string]int{}, bell: make(chan struct{}), census: newTurns()}
	s.sentTransactions = map[string]changevector.Vector{}
	s.ctx, s.end = context.WithCancel(context.Background())
	s.outside.set, s.outside.wake = s, make(chan struct{}, 1)
	s.epochs = newEpochGuard(s)
	s.quorum.Store(&Quorum{})
	o.DB.SetReplicas(s)
	_ = o.DB.View(func(tx *storage.ReadTx) error { // what cannot be read here shows with the first batch
		known, err := o.DB.Store().Known(tx)
		s.outside.hasReceived = known.HasCrossed()
		external := s.outside.hasReceived
		for range o.DB.Store().Destinations(tx) { // a database that only sends is shared as well
			external = true
		}
		o.DB.Store().SetExternal(external)
		return err
	})
	return s
}

// handsOver reports whether this replica only sends what the others lack, and receives nothing.
func (s *Set) handsOver() bool { return s.o.HandsOver || s.o.IsExcluded != nil && s.o.IsExcluded() }

// replicas returns the IDs of all copies that the group has now, this one first.
func (s *Set) replicas() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	ids := []string{s.o.DB.ID()}
	for _, m := range s.members {
		ids = append(ids, m.Replica)
	}
	return ids
}

func lastEtagOf(db *database.DB) (last int64, err error) {
	err = db.View(func(tx *storage.ReadTx) (err error) {
		last, err = db.Store().LastEtag(tx)
		return err
	})
	return last, err
}

// Follow replicates with these members from now on, and with no others. Those that leave get nothing, but may still hand over what only they have: tombstones
// stay for them as for members that are away, so that their old changes meet the deletes that came later.
func (s *Set) Follow(members []Member, leaving ...Member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return
	}
	s.members = slices.Clone(members)
	all := slices.Concat(members, leaving)
	if !s.follows && !s.o.HandsOver {
		s.follows = true
		s.forgetGone(all)
	}
	s.o.DB.Store().SetGrouped(len(all) > 0)
	for tag, l := range s.links {
		if stays := slices.Contains(all, l.member); !stays || l.leaves != slices.Contains(leaving, l.member) {
			l.stop()
			delete(s.links, tag)
			ended := make(chan struct{})
			s.ending[tag] = ended
			go func() {
				defer close(ended)
				if <-l.done; !stays {
					s.forget(tag)
				}
			}()
		}
	}
	for _, m := range all {
		if s.links[m.Tag] == nil {
			s.start(m, slices.Contains(leaving, m))
		}
	}
}

// start starts a link, after the one before it to a node with that tag: they have one name in the change feed. s.mu is held.
func (s *Set) start(m Member, leaves bool) {
	ctx, stop := context.WithCancel(s.ctx)
	l := &link{set: s, member: m, leaves: leaves, stop: stop, done: make(chan struct{}), state: LinkState{Member: m, Since: s.o.Now()}}
	s.links[m.Tag] = l
	before := s.ending[m.Tag]
	delete(s.ending, m.Tag)
	go func() {
		if before != nil {
			<-before
		}
		l.run(ctx)
	}()
}

// forget ends what was kept for a member that is none any more.
func (s *Set) forget(tag string) {
	if err := s.o.DB.Unfollow(s.ctx, consumerPrefix+tag); err != nil && s.ctx.Err() == nil {
		s.o.Logger.Warn("the change feed still waits for a node that has left", "db", s.o.DB.Name(), "node", tag, "err", err)
	}
}

// forgetGone forgets the nodes that have left the group while this copy was closed: tombstones would stay for them for good. s.mu is held.
func (s *Set) forgetGone(all []Member) {
	err := s.o.DB.View(func(tx *storage.ReadTx) error {
		for c, err := range s.o.DB.Store().Consumers(tx) {
			if err != nil {
				return err
			}
			tag, ok := strings.CutPrefix(c.Name, consumerPrefix)
			if !ok || slices.ContainsFunc(all, func(m Member) bool { return m.Tag == tag }) {
				continue
			}
			ended := make(chan struct{})
			s.ending[tag] = ended
			go func() {
				defer close(ended)
				s.forget(tag)
			}()
		}
		return nil
	})
	if err != nil {
		s.o.Logger.Warn("the change feed may still wait for nodes that have left", "db", s.o.DB.Name(), "err", err)
	}
}

// isFeeding tells whether this node is filling the copy on the node called tag.
func (s *Set) isFeeding(tag string) bool {
	return slices.ContainsFunc(s.States(), func(l LinkState) bool { return l.Tag == tag && l.Feeding })
}

// Close ends all links and sessions, and waits for them.
func (s *Set) Close() {
	s.outside.mu.Lock()
	s.end() // no keeper or session starts after this
	s.outside.mu.Unlock()
	s.outside.running.Wait()
	s.mu.Lock()
	running := slices.Collect(maps.Values(s.ending))
	for _, l := range s.links {
		running = append(running, l.done)
	}
	s.mu.Unlock()
	for _, done := range running {
		<-done
	}
}

// States returns how the links are, by tag. How far behind the others are is as of the last Measure.
func (s *Set) States() []LinkState {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := make([]LinkState, 0, len(s.links))
	for _, l := range s.links {
		if l.leaves {
			continue
		}
		l.mu.Lock()
		state := l.state
		l.mu.Unlock()
		if len(s.backlog.marks) > 0 {
			state.Behind = s.behindLocked(state.Confirmed)
			state.Behind.For = min(state.Behind.For, s.o.Now().Sub(state.Since))
			state.Relays = s.backlog.isRelaying(&state, s.o.Now())
		}
		list = append(list, state)
	}
	slices.SortFunc(list, func(a, b LinkState) int { return compareTags(a.Tag, b.Tag) })
	return list
}

// Traffic is what has come from other copies since the set was made.
type Traffic struct {
	Changes, Bytes                 int
	RepeatedChanges, RepeatedBytes int // that were here already
}

// Traffic returns what has come. Where all copies reach each other, hardly anything comes twice.
func (s *Set) Traffic() Traffic {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.traffic
}

func (s *Set) countTraffic(cmd *database.Replicated) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.traffic.Changes += len(cmd.Items)
	s.traffic.Bytes += cmd.SizeBytes()
	s.traffic.RepeatedChanges += cmd.Repeated
	s.traffic.RepeatedBytes += cmd.RepeatedBytes
}

// claim notes what another copy had when it sent what came last.
func (s *Set) claim(replica string, known changevector.Vector) {
	s.mu.Lock()
	defer s.mu.Unlock()
	merged := changevector.Merge(s.claims[replica], known)
	if changevector.Compare(merged, s.claims[replica]) == changevector.Equal {
		return
	}
	s.claims[replica] = merged
	close(s.bell)
	s.bell = make(chan struct{})
}

// claimed returns a channel that is closed when there are new claims.
func (s *Set) claimed() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bell
}

// settled returns what all copies have, of which this one has what mine says.
func (s *Set) settled(mine changevector.Vector) changevector.Vector {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.links {
		if !l.isOverdue() {
			mine = changevector.Least(mine, s.claims[l.member.Replica])
		}
	}
	return mine
}

// settle notes what all copies have, when that is more than before. mine is what this one knows.
func (s *Set) settle(ctx context.Context, mine changevector.Vector) error {
	settled := s.settled(mine)
	var before changevector.Vector
	err := s.o.DB.View(func(tx *storage.ReadTx) (err error) {
		before, err = s.o.DB.Store().Settled(tx)
		return err
	})
	if err != nil || changevector.Compare(changevector.Merge(before, settled), before) == changevector.Equal {
		return err
	}
	return s.o.DB.Do(ctx, &database.Settle{Vector: settled})
}

// settleNow is settle for when nothing has come.
func (s *Set) settleNow(ctx context.Context) error {
	var mine changevector.Vector
	err := s.o.DB.View(func(tx *storage.ReadTx) (err error) {
		mine, err = s.o.DB.Store().Known(tx)
		return err
	})
	if err != nil {
		return err
	}
	return s.settle(ctx, mine)
}
