package raft_test

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"testing/cryptotest"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// listMachine is a StateMachine whose state is a list of values in log order. A value is the first
// 32 bytes of a proposal's data.
type listMachine struct {
	Values []string
	// next holds the result of the last Apply or Install, which Publish moves to Values.
	next      []string
	published int    // number of published values
	applied   uint64 // index of the last applied entry
}

func (m *listMachine) Apply(entries []raft.Entry) (logOnly bool, err error) {
	m.next, m.applied = m.Values, entries[len(entries)-1].Index
	for _, e := range entries {
		if len(e.Data) > 0 {
			m.next = append(m.next, string(e.Data[:min(len(e.Data), 32)]))
		}
	}
	return len(m.next) > len(m.Values), nil
}

func (m *listMachine) Install(_ *storage.WriteTx, snapshot []byte, index, _ uint64) error {
	m.next, m.applied = nil, index
	return json.Unmarshal(snapshot, &m.next)
}

func (m *listMachine) Publish() { m.Values, m.published = m.next, len(m.next) }

func (m *listMachine) FailPending(error) {}

func (m *listMachine) Snapshot() []byte {
	text, err := json.Marshal(m.Values)
	if err != nil {
		panic(err)
	}
	return text
}

func (m *listMachine) Cleanup() (bool, error) { return false, nil }

// member is a node of the simulation. It need not be in the Raft configuration: it may be a spare
// that has not been added yet (see newSim), or may have been removed.
type member struct {
	id          uint64
	disk        *memfs.FS
	log         *raft.Log
	machine     *listMachine
	partitioned bool
	bytesSentTo int      // total size of the messages that were sent to this member
	acked       []string // values that were proposed and published on this member
	joined      bool     // the node was an initial member, or was added
	removed     bool
	reads       []simRead
	pending     []string // values that the log has accepted but that are not published yet
}

// simMessage is a message in flight.
type simMessage struct {
	from, to uint64
	bytes    []byte
	snapshot bool
}

// sim simulates a cluster without goroutines. Its seed determines each next event.
type sim struct {
	t                  *testing.T
	rand               *rand.Rand
	members            []*member
	inFlight           []simMessage
	delayed            []simMessage       // messages that arrive much later, some of them as duplicates
	cutLinks           map[[2]uint64]bool // links that drop messages, as {from, to}
	proposalCount      int
	crashes            int
	rejected           map[string]bool // values that were rejected, and must never be applied
	diskFullRejections int             // how many of them were rejected on a full disk
	publishedIndex     uint64          // the highest index that any node has published
	completedReads     int
	snapshotsReceived  int
	faultsStopped      bool
	tune               func(*raft.Options) // adjusts each member's options; may be nil
	weights            []int               // relative frequency of each element of events
	trace              hash.Hash           // hash of everything that has happened
}

// simTransport is one member's Transport and SnapshotSender.
type simTransport struct {
	sim  *sim
	from uint64
}

func (s simTransport) Send(to uint64, message []byte, _ bool) bool {
	s.sim.members[to-1].bytesSentTo += len(message)
	s.sim.inFlight = append(s.sim.inFlight, simMessage{from: s.from, to: to, bytes: message})
	return true
}

func (s simTransport) Received() <-chan []byte { return nil }

func (s simTransport) SendSnapshot(to uint64, message []byte) {
	s.sim.inFlight = append(s.sim.inFlight, simMessage{from: s.from, to: to, bytes: message, snapshot: true})
}

func openStore(t testing.TB, disk *memfs.FS) (*raftstore.Store, *storage.Env) {
	t.Helper()
	env, err := storage.Open(storage.Options{
		FS: disk, Dir: "raft", Logger: slog.New(slog.DiscardHandler), Now: func() time.Time { return time.Unix(0, 0) },
		Rand: rand.New(rand.NewPCG(1, 2)), ManualFlush: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = env.Close() })
	store, err := raftstore.Open(env)
	if err != nil {
		t.Fatal(err)
	}
	return store, env
}

// bootstrap writes the initial snapshot of a cluster, for the member with the Raft ID id. members
// lists the Raft IDs of all voters.
func bootstrap(t testing.TB, store *raftstore.Store, id uint64, members ...uint64) {
	t.Helper()
	err := store.Save(raftstore.Batch{
		Identity: &raftstore.Identity{Tag: fmt.Sprint("N", id), RaftID: id},
		Snapshot: &raftpb.Snapshot{Data: []byte("null"), Metadata: &raftpb.SnapshotMetadata{
			Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: members},
		}},
		HardState: &raftpb.HardState{Term: new(uint64(1)), Vote: new(uint64(0)), Commit: new(uint64(1))},
	})
	if err != nil {
		t.Fatal(err)
	}
}

// prepareJoiningNode writes the initial state of a node that waits to be added to a cluster.
func prepareJoiningNode(t testing.TB, store *raftstore.Store, id uint64) {
	t.Helper()
	if err := store.Save(raftstore.Batch{Identity: &raftstore.Identity{Tag: fmt.Sprint("N", id), RaftID: id}}); err != nil {
		t.Fatal(err)
	}
}

// newSim starts a cluster with size members. spares is the number of further nodes that may join
// later.
func newSim(t *testing.T, seed uint64, size, spares int, tune func(*raft.Options)) *sim {
	t.Helper()
	cryptotest.SetGlobalRandom(t, seed) // the library draws election timeouts from the global random source
	s := &sim{rejected: map[string]bool{}, cutLinks: map[[2]uint64]bool{}, t: t, rand: rand.New(rand.NewPCG(seed, 1)), trace: sha256.New(), tune: tune}
	var ids []uint64
	for i := range size {
		ids = append(ids, uint64(i+1))
	}
	for i := range size + spares {
		m := &member{id: uint64(i + 1), disk: memfs.New(), joined: i < size}
		s.members = append(s.members, m)
		store, env := openStore(t, m.disk)
		if m.joined {
			bootstrap(t, store, m.id, ids...)
		} else {
			prepareJoiningNode(t, store, m.id)
		}
		if err := env.Close(); err != nil {
			t.Fatal(err)
		}
		s.start(m)
	}
	return s
}

// start opens m from its disk, and checks that it immediately has everything that it had published
// before.
func (s *sim) start(m *member) {
	s.t.Helper()
	store, _ := openStore(s.t, m.disk)
	snap, err := store.Snapshot()
	if err != nil {
		s.t.Fatal(err)
	}
	before := 0
	if m.machine != nil {
		before = m.machine.published
	}
	m.machine, m.pending = &listMachine{}, nil
	if len(snap.GetData()) > 0 {
		if err := json.Unmarshal(snap.GetData(), &m.machine.Values); err != nil {
			s.t.Fatal(err)
		}
	}
	m.machine.applied = snap.GetMetadata().GetIndex()
	transport := simTransport{sim: s, from: m.id}
	o := raft.Options{
		Store: store, Machine: m.machine, Logger: slog.New(slog.DiscardHandler), Transport: transport, SnapshotSender: transport,
		CheckpointEvery: 4, SessionID: s.rand.Uint64(),
	}
	if s.tune != nil {
		s.tune(&o)
	}
	m.log, err = raft.Open(o)
	if err != nil {
		s.t.Fatal(err)
	}
	if len(m.machine.Values) < before {
		s.t.Fatalf("node %d had published %d values before it restarted, and now has %d", m.id, before, len(m.machine.Values))
	}
}

// events lists what can happen to a member, with the relative frequency. Each function returns the
// member that has work to process, or nil. In order, the events are:
//   - a tick, the delivery of a message, and a proposal;
//   - the member being partitioned from all others or reconnected, a crash, a membership change,
//     and a read;
//   - the disk becoming full, and getting space again;
//   - the cut of one link, the repair of all links, and the delivery of a delayed message.
var events = []struct {
	weight int
	fixed  bool // the weight is the same in all runs
	run    func(s *sim, m *member) *member
}{
	{250, true, func(_ *sim, m *member) *member { m.log.Tick(); return m }},
	{650, true, func(s *sim, _ *member) *member { return s.deliver() }},
	{80, true, func(s *sim, m *member) *member { s.propose(m); return m }},
	{10, false, func(s *sim, m *member) *member { m.partitioned = s.rand.IntN(4) == 0; return m }},
	{3, false, func(s *sim, m *member) *member { s.crash(m); return m }},
	{11, true, func(s *sim, m *member) *member { s.changeMembers(); return m }},
	{16, false, func(s *sim, m *member) *member { s.read(m); return m }},
	{4, false, func(_ *sim, m *member) *member { m.disk.SetSizeBytesMax(m.disk.UsedBytes()); return m }},
	{6, true, func(_ *sim, m *member) *member { m.disk.SetSizeBytesMax(0); return m }},
	{6, false, func(s *sim, m *member) *member {
		s.cutLinks[[2]uint64{m.id, uint64(s.rand.IntN(len(s.members)) + 1)}] = true
		return m
	}},
	{2, true, func(s *sim, m *member) *member { clear(s.cutLinks); return m }},
	{20, false, func(s *sim, _ *member) *member { return s.deliverDelayed() }},
}

// drawWeights chooses the frequency of each event for this run (swarm testing). A bug that needs a
// combination of a few events is more likely to show when those events are frequent and the others
// are absent.
func (s *sim) drawWeights() {
	s.weights = make([]int, len(events))
	for i, e := range events {
		if s.weights[i] = e.weight; !e.fixed {
			s.weights[i] *= []int{0, 1, 1, 6}[s.rand.IntN(4)]
		}
	}
}

// step runs one random event.
func (s *sim) step() {
	m := s.members[s.rand.IntN(len(s.members))]
	sum := 0
	for _, weight := range s.weights {
		sum += weight
	}
	eventIndex, pick := 0, s.rand.IntN(sum)
	for ; pick >= s.weights[eventIndex]; eventIndex++ {
		pick -= s.weights[eventIndex]
	}
	fmt.Fprintln(s.trace, m.id, eventIndex)
	if m = events[eventIndex].run(s, m); m != nil {
		s.processReady(m)
	}
}

// deliver delivers one message, not always in order. Some messages are lost, and some are
// duplicated.
func (s *sim) deliver() *member {
	if len(s.inFlight) == 0 {
		return nil
	}
	i := 0
	if s.rand.IntN(10) == 0 {
		i = s.rand.IntN(len(s.inFlight))
	}
	msg := s.inFlight[i]
	s.inFlight = slices.Delete(s.inFlight, i, i+1)
	if !msg.snapshot && s.rand.IntN(20) == 0 {
		s.delayed = append(s.delayed, msg)
		if s.rand.IntN(2) == 0 {
			return nil
		}
	}
	if s.isCut(msg) || s.rand.IntN(50) == 0 {
		if msg.snapshot {
			s.members[msg.from-1].log.ReportSnapshot(msg.to, false)
		}
		return nil
	}
	return s.traceAndReceive(msg)
}

// deliverDelayed delivers a delayed or duplicated message. It ignores partitions, since the message
// may have been sent before them.
func (s *sim) deliverDelayed() *member {
	if len(s.delayed) == 0 {
		return nil
	}
	i := s.rand.IntN(len(s.delayed))
	msg := s.delayed[i]
	s.delayed = slices.Delete(s.delayed, i, i+1)
	return s.traceAndReceive(msg)
}

func (s *sim) traceAndReceive(msg simMessage) *member {
	fmt.Fprintf(s.trace, "%d to %d: %x\n", msg.from, msg.to, msg.bytes)
	s.receive(msg)
	return s.members[msg.to-1]
}

// isCut reports whether a partition drops msg.
func (s *sim) isCut(msg simMessage) bool {
	return s.members[msg.to-1].partitioned || s.members[msg.from-1].partitioned || s.cutLinks[[2]uint64{msg.from, msg.to}]
}

// receive passes msg to its recipient.
func (s *sim) receive(msg simMessage) {
	s.t.Helper()
	to := s.members[msg.to-1]
	if !msg.snapshot {
		to.log.Receive(msg.bytes)
		return
	}
	s.snapshotsReceived++
	err := to.log.InstallSnapshot(msg.bytes)
	if _, full := errors.AsType[*storage.DiskFullError](err); err != nil && !full {
		s.t.Fatal(err)
	}
	s.processReady(to)
	s.members[msg.from-1].log.ReportSnapshot(msg.to, err == nil)
	s.processReady(s.members[msg.from-1])
}

// changeMembers adds, promotes or removes a random node. It leaves the nodes 1 to 3 alone, so that
// a majority remains, and never adds a removed node again.
func (s *sim) changeMembers() {
	m := s.members[s.rand.IntN(len(s.members))]
	change := []raft.ChangeType{raft.AddLearner, raft.AddVoter, raft.Remove}[s.rand.IntN(3)]
	if m.id <= 3 || m.removed || change != raft.AddLearner && !m.joined {
		return
	}
	for _, leader := range s.members {
		if leader.log.IsLeader() && !leader.partitioned {
			leader.log.ProposeConfChange(&raft.Proposal{OnAccepted: func(_ uint64, err error) {
				if err == nil {
					m.joined, m.removed = true, change == raft.Remove
				}
			}}, change, m.id)
			s.processReady(leader)
			return
		}
	}
}

// crash cuts m's power, and restarts it from what its disk has retained. The new disk loses power
// by itself later, in the middle of a step.
func (s *sim) crash(m *member) {
	s.t.Helper()
	s.crashes++
	opts := []memfs.Option{memfs.DieAtOp(100 + s.rand.IntN(1500))}
	if s.faultsStopped {
		opts = nil
	}
	m.disk = m.disk.AfterCrash(memfs.CrashModes()[s.rand.IntN(4)], s.rand.Uint64(), opts...)
	s.start(m)
}

// propose proposes a new value. Three times out of four it does so on the leader, if there is one,
// and otherwise on m.
func (s *sim) propose(m *member) {
	if i := slices.IndexFunc(s.members, func(m *member) bool { return m.log.IsLeader() }); i >= 0 && s.rand.IntN(4) > 0 {
		m = s.members[i]
	}
	s.proposalCount++
	value := fmt.Sprint("value ", s.proposalCount)
	m.log.Propose(&raft.Proposal{Data: []byte(value), OnAccepted: func(_ uint64, err error) {
		if err == nil {
			m.pending = append(m.pending, value)
			return
		}
		s.rejected[value] = true
		if _, full := errors.AsType[*storage.DiskFullError](err); full {
			s.diskFullRejections++
		}
	}})
}

// processReady lets m process its pending work, records which of its proposals are now
// acknowledged, and checks that its values are a prefix of the longest list on any member.
func (s *sim) processReady(m *member) {
	s.t.Helper()
	before := len(m.machine.Values)
	err := m.log.ProcessReady()
	s.checkReads(m)
	if err == nil {
		s.publishedIndex = max(s.publishedIndex, m.machine.applied)
	}
	for _, value := range m.machine.Values[min(before, len(m.machine.Values)):] {
		if i := slices.Index(m.pending, value); i >= 0 {
			m.pending = slices.Delete(m.pending, i, i+1)
			m.acked = append(m.acked, value)
		}
	}
	if errors.Is(err, memfs.ErrPowerCut) {
		s.crash(m)
	} else if err != nil {
		s.t.Fatal(err)
	}
	longest := s.members[0].machine.Values
	for _, other := range s.members {
		if len(other.machine.Values) > len(longest) {
			longest = other.machine.Values
		}
	}
	if values := m.machine.Values; !slices.Equal(values, longest[:len(values)]) {
		s.t.Fatalf("node %d has %q, want a prefix of %q", m.id, values, longest)
	}
}

// runWithoutFaults ends all faults and runs the given number of ticks, so that the members can
// converge.
func (s *sim) runWithoutFaults(ticks int) {
	s.t.Helper()
	s.faultsStopped = true
	clear(s.cutLinks)
	for _, m := range s.members {
		m.partitioned = false
		m.disk.SetSizeBytesMax(0)
	}
	for range ticks {
		for _, m := range s.members {
			m.log.Tick()
			s.processReady(m)
		}
		s.deliverAll()
	}
}

// deliverAll delivers messages in order until none are left. Messages across a partition are lost.
func (s *sim) deliverAll() {
	s.t.Helper()
	for len(s.inFlight) > 0 {
		msg := s.inFlight[0]
		s.inFlight = s.inFlight[1:]
		if to := s.members[msg.to-1]; !s.isCut(msg) {
			s.receive(msg)
			s.processReady(to)
		} else if msg.snapshot {
			s.members[msg.from-1].log.ReportSnapshot(msg.to, false)
		}
	}
}

// leader returns the leader and the other members.
func (s *sim) leader() (*member, []*member) {
	s.t.Helper()
	i := slices.IndexFunc(s.members, func(m *member) bool { return m.log.IsLeader() })
	if i < 0 {
		s.t.Fatal("no leader")
	}
	return s.members[i], slices.Delete(slices.Clone(s.members), i, i+1)
}

// coverage counts outcomes that must occur in at least one run, or else the simulation has tested
// too little. The spares are the nodes that were not initial members (see newSim).
type coverage struct{ acked, snapshots, reads, sparesVoting, sparesRemoved, diskFullRejections int }

// runSimulation runs one simulation, adds its outcomes to the counts in seen, and returns the hash
// of its trace. Depending on the seed, the cluster has three members and two spares, five members,
// or one.
func runSimulation(t *testing.T, seed uint64, steps int, seen *coverage) string {
	t.Helper()
	size, spares := 3, 2
	switch seed % 3 {
	case 1:
		size, spares = 5, 0
	case 2:
		size, spares = 1, 0
	}
	s := newSim(t, seed, size, spares, nil)
	s.drawWeights()
	for range steps {
		s.step()
	}
	s.runWithoutFaults(400)
	acked := 0
	leader, _ := s.leader()
	all, members := leader.machine.Values, leader.log.ConfState()
	for _, m := range s.members {
		isMember := slices.Contains(members.GetVoters(), m.id) || slices.Contains(members.GetLearners(), m.id)
		if isMember && !slices.Equal(m.machine.Values, all) {
			t.Errorf("node %d has %d values in the end, the leader has %d", m.id, len(m.machine.Values), len(all))
		}
		acked += len(m.acked)
		for _, value := range m.acked {
			if !slices.Contains(all, value) {
				t.Errorf("%s was acknowledged by node %d, but is missing from the log", value, m.id)
			}
		}
	}
	for _, value := range all {
		if s.rejected[value] {
			t.Errorf("%s was rejected, but is committed", value)
		}
	}
	if distinct := slices.Compact(slices.Sorted(slices.Values(all))); len(distinct) != len(all) {
		t.Errorf("%d values were committed, %d of them twice", len(all), len(all)-len(distinct))
	}
	seen.acked, seen.snapshots, seen.reads, seen.diskFullRejections = seen.acked+acked, seen.snapshots+s.snapshotsReceived, seen.reads+s.completedReads, seen.diskFullRejections+s.diskFullRejections
	for _, m := range s.members[size:] {
		if slices.Contains(members.GetVoters(), m.id) {
			seen.sparesVoting++
		}
		if m.removed {
			seen.sparesRemoved++
		}
	}
	t.Logf("%d proposed, %d acknowledged, %d committed, %d crashes, %d reads, %d snapshots, %s", s.proposalCount, acked,
		len(all), s.crashes, s.completedReads, s.snapshotsReceived, members)
	return fmt.Sprintf("%x", s.trace.Sum(nil))
}

// Under any faults of messages, nodes and disks, every acknowledged value is on all nodes exactly
// once and in the same order, no node loses what it has published, and no rejected value is
// applied. The same seed produces the same run. ROOKERY_RAFT_SEEDS sets the number of seeds.
func TestLog_StaysConsistentUnderFaults(t *testing.T) {
	tiertest.Medium(t)
	tiertest.SkipUnderRace(t)
	seeds, steps := 30, 4000
	if n, err := strconv.Atoi(os.Getenv("ROOKERY_RAFT_SEEDS")); err == nil {
		seeds = n
	}
	var seen coverage
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			first := runSimulation(t, seed, steps, &seen)
			if seed%10 == 0 {
				if again := runSimulation(t, seed, steps, &seen); again != first {
					t.Errorf("two runs with the same seed differ: %s, %s", first, again)
				}
			}
		})
	}
	if seen.acked == 0 || seen.snapshots == 0 || seen.reads == 0 || seen.sparesVoting == 0 || seen.sparesRemoved == 0 || seen.diskFullRejections == 0 {
		t.Errorf("coverage = %+v, want every count above 0", seen)
	}
}
