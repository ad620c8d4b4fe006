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

// listMachine is a StateMachine whose state is a list of the first bytes of each proposal, in log
// order.
type list struct {
	Values  []string
	next    []string
	seen    int    // number of published values
	applied uint64 // index of the last applied entry
}

func (m *list) Apply(entries []raft.Entry) (inLog bool, err error) {
	m.next, m.applied = m.Values, entries[len(entries)-1].Index
	for _, e := range entries {
		if len(e.Data) > 0 {
			m.next = append(m.next, string(e.Data[:min(len(e.Data), 32)]))
		}
	}
	return len(m.next) > len(m.Values), nil
}

func (m *list) Install(_ *storage.WriteTx, snapshot []byte, index, _ uint64) error {
	m.next, m.applied = nil, index
	return json.Unmarshal(snapshot, &m.next)
}

func (m *list) Publish() { m.Values, m.seen = m.next, len(m.next) }

func (m *list) Stall(error) {}

func (m *list) Snapshot() []byte {
	text, err := json.Marshal(m.Values)
	if err != nil {
		panic(err)
	}
	return text
}

func (m *list) Tidy() (bool, error) { return false, nil }

// member is a node of a simulated cluster.
type member struct {
	id     uint64
	disk   *memfs.FS
	log    *raft.Log
	list   *list
	cutOff bool
	sent   int      // bytes of messages sent to it
	acked  []string // values that were proposed and published on this member
	joined bool     // it was an initial member, or was added
	gone   bool
	asked  []string // values that the log has accepted but that are not published yet
}

// simMessage is a message in flight.
type letter struct {
	from, to uint64
	bytes    []byte
	snapshot bool
}

// sim simulates a cluster without goroutines. Its seed determines each next event.
type sim struct {
	t        *testing.T
	rand     *rand.Rand
	members  []*member
	letters  []letter
	late     []letter           // messages that arrive much later, some of them as duplicates
	cuts     map[[2]uint64]bool // by direction {from, to}
	proposed int
	crashes  int
	refused  map[string]bool // values that were rejected, and must never be applied
	fills    int             // how many of them were rejected on a full disk
	known    uint64          // the highest index that any node has published
	reads    int
	installs int
	calmed   bool
	tune     func(*raft.Options) // adjusts each member's options; may be nil
	habits   []int               // relative frequency of each element of events
	trace    hash.Hash           // hash of everything that has happened
}

// simTransport is one member's Transport and SnapshotSender.
type port struct {
	sim  *sim
	from uint64
}

func (p port) Send(to uint64, message []byte, _ bool) bool {
	p.sim.members[to-1].sent += len(message)
	p.sim.letters = append(p.sim.letters, letter{from: p.from, to: to, bytes: message})
	return true
}

func (p port) Received() <-chan []byte { return nil }

func (p port) SendSnapshot(to uint64, message []byte) {
	p.sim.letters = append(p.sim.letters, letter{from: p.from, to: to, bytes: message, snapshot: true})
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

// bootstrap writes the initial snapshot of a cluster, for the member with the given ID.
func found(t testing.TB, store *raftstore.Store, id uint64, members ...uint64) {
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

// join writes the initial state of a node that waits to be added to a cluster.
func join(t testing.TB, store *raftstore.Store, id uint64) {
	t.Helper()
	if err := store.Save(raftstore.Batch{Identity: &raftstore.Identity{Tag: fmt.Sprint("N", id), RaftID: id}}); err != nil {
		t.Fatal(err)
	}
}

// newSim starts a cluster of size members, and spares more nodes that may join later.
func newSim(t *testing.T, seed uint64, size, spares int, tune func(*raft.Options)) *sim {
	t.Helper()
	cryptotest.SetGlobalRandom(t, seed) // the library draws election timeouts from it
	s := &sim{refused: map[string]bool{}, cuts: map[[2]uint64]bool{}, t: t, rand: rand.New(rand.NewPCG(seed, 1)), trace: sha256.New(), tune: tune}
	var ids []uint64
	for i := range size {
		ids = append(ids, uint64(i+1))
	}
	for i := range size + spares {
		m := &member{id: uint64(i + 1), disk: memfs.New(), joined: i < size}
		s.members = append(s.members, m)
		store, env := openStore(t, m.disk)
		if m.joined {
			found(t, store, m.id, ids...)
		} else {
			join(t, store, m.id)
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
	if m.list != nil {
		before = m.list.seen
	}
	m.list, m.asked = &list{}, nil
	if len(snap.GetData()) > 0 {
		if err := json.Unmarshal(snap.GetData(), &m.list.Values); err != nil {
			s.t.Fatal(err)
		}
	}
	m.list.applied = snap.GetMetadata().GetIndex()
	to := port{sim: s, from: m.id}
	o := raft.Options{
		Store: store, Machine: m.list, Logger: slog.New(slog.DiscardHandler), Transport: to, Courier: to, CheckpointEvery: 4, Start: s.rand.Uint64(),
	}
	if s.tune != nil {
		s.tune(&o)
	}
	m.log, err = raft.Open(o)
	if err != nil {
		s.t.Fatal(err)
	}
	if len(m.list.Values) < before {
		s.t.Fatalf("node %d had published %d values before it restarted, and now has %d", m.id, before, len(m.list.Values))
	}
}

// events lists what can happen to a member, with the relative frequency. Each function returns the
// member that has work to process, or nil.
var events = []struct {
	often  int
	steady bool // the weight is the same in all runs
	do     func(s *sim, m *member) *member
}{
	{250, true, func(_ *sim, m *member) *member { m.log.Tick(); return m }},
	{650, true, func(s *sim, _ *member) *member { return s.deliver() }},
	{80, true, func(s *sim, m *member) *member { s.propose(m); return m }},
	{10, false, func(s *sim, m *member) *member { m.cutOff = s.rand.IntN(4) == 0; return m }},
	{3, false, func(s *sim, m *member) *member { s.crash(m); return m }},
	{11, true, func(s *sim, m *member) *member { s.changeMembers(); return m }},
	{16, false, func(s *sim, m *member) *member { s.read(m); return m }},
	{4, false, func(_ *sim, m *member) *member { m.disk.SetSizeBytesMax(m.disk.UsedBytes()); return m }},
	{6, true, func(_ *sim, m *member) *member { m.disk.SetSizeBytesMax(0); return m }},
	{6, false, func(s *sim, m *member) *member {
		s.cuts[[2]uint64{m.id, uint64(s.rand.IntN(len(s.members)) + 1)}] = true
		return m
	}},
	{2, true, func(s *sim, m *member) *member { clear(s.cuts); return m }},
	{20, false, func(s *sim, _ *member) *member { return s.deliverLate() }},
}

// drawWeights chooses the frequency of each event for this run (swarm testing). A bug that needs a
// combination of a few events is more likely to show when those events are frequent and the others
// are absent.
func (s *sim) drawHabits() {
	s.habits = make([]int, len(events))
	for i, e := range events {
		if s.habits[i] = e.often; !e.steady {
			s.habits[i] *= []int{0, 1, 1, 6}[s.rand.IntN(4)]
		}
	}
}

// step runs one random event.
func (s *sim) step() {
	m := s.members[s.rand.IntN(len(s.members))]
	sum := 0
	for _, often := range s.habits {
		sum += often
	}
	what, at := 0, s.rand.IntN(sum)
	for ; at >= s.habits[what]; what++ {
		at -= s.habits[what]
	}
	fmt.Fprintln(s.trace, m.id, what)
	if m = events[what].do(s, m); m != nil {
		s.settle(m)
	}
}

// deliver delivers one message, not always in order. Some messages are lost, and some are
// duplicated.
func (s *sim) deliver() *member {
	if len(s.letters) == 0 {
		return nil
	}
	i := 0
	if s.rand.IntN(10) == 0 {
		i = s.rand.IntN(len(s.letters))
	}
	l := s.letters[i]
	s.letters = slices.Delete(s.letters, i, i+1)
	if !l.snapshot && s.rand.IntN(20) == 0 {
		s.late = append(s.late, l)
		if s.rand.IntN(2) == 0 {
			return nil
		}
	}
	if s.isCut(l) || s.rand.IntN(50) == 0 {
		if l.snapshot {
			s.members[l.from-1].log.SnapshotSent(l.to, false)
		}
		return nil
	}
	return s.bring(l)
}

// deliverDelayed delivers a delayed or duplicated message. It ignores partitions, since the message
// may have been sent before them.
func (s *sim) deliverLate() *member {
	if len(s.late) == 0 {
		return nil
	}
	i := s.rand.IntN(len(s.late))
	l := s.late[i]
	s.late = slices.Delete(s.late, i, i+1)
	return s.bring(l)
}

func (s *sim) bring(l letter) *member {
	fmt.Fprintf(s.trace, "%d to %d: %x\n", l.from, l.to, l.bytes)
	s.hand(l)
	return s.members[l.to-1]
}

// isCut reports whether a partition drops l.
func (s *sim) isCut(l letter) bool {
	return s.members[l.to-1].cutOff || s.members[l.from-1].cutOff || s.cuts[[2]uint64{l.from, l.to}]
}

// receive passes l to its recipient.
func (s *sim) hand(l letter) {
	s.t.Helper()
	to := s.members[l.to-1]
	if !l.snapshot {
		to.log.Receive(l.bytes)
		return
	}
	s.installs++
	err := to.log.Install(l.bytes)
	if _, full := errors.AsType[*storage.DiskFullError](err); err != nil && !full {
		s.t.Fatal(err)
	}
	s.settle(to)
	s.members[l.from-1].log.SnapshotSent(l.to, err == nil)
	s.settle(s.members[l.from-1])
}

// changeMembers adds, promotes or removes a random node. The first three voters always stay, so
// that a majority remains.
func (s *sim) changeMembers() {
	m := s.members[s.rand.IntN(len(s.members))]
	change := []raft.Change{raft.AddLearner, raft.AddVoter, raft.Remove}[s.rand.IntN(3)]
	if m.id <= 3 || m.gone || change != raft.AddLearner && !m.joined {
		return
	}
	for _, leader := range s.members {
		if leader.log.Leads() && !leader.cutOff {
			leader.log.ProposeChange(&raft.Proposal{Taken: func(_ uint64, err error) {
				if err == nil {
					m.joined, m.gone = true, change == raft.Remove
				}
			}}, change, m.id)
			s.settle(leader)
			return
		}
	}
}

// read starts a ReadIndex request on m. The result must not be lower than any index that was
// published before the request.
func (s *sim) read(m *member) {
	known := s.known
	m.log.Read(func(index uint64) {
		s.reads++
		if index < known {
			s.t.Errorf("a read at node %d was answered with index %d, and %d had been published before", m.id, index, known)
		}
	})
}

// crash cuts m's power, and restarts it from what its disk has retained. The new disk loses power
// by itself later, in the middle of a step.
func (s *sim) crash(m *member) {
	s.t.Helper()
	s.crashes++
	opts := []memfs.Option{memfs.DieAtOp(100 + s.rand.IntN(1500))}
	if s.calmed {
		opts = nil
	}
	m.disk = m.disk.AfterCrash(memfs.CrashModes()[s.rand.IntN(4)], s.rand.Uint64(), opts...)
	s.start(m)
}

func (s *sim) propose(m *member) {
	if i := slices.IndexFunc(s.members, func(m *member) bool { return m.log.Leads() }); i >= 0 && s.rand.IntN(4) > 0 {
		m = s.members[i]
	}
	s.proposed++
	value := fmt.Sprint("value ", s.proposed)
	m.log.Propose(&raft.Proposal{Data: []byte(value), Taken: func(_ uint64, err error) {
		if err == nil {
			m.asked = append(m.asked, value)
			return
		}
		s.refused[value] = true
		if _, full := errors.AsType[*storage.DiskFullError](err); full {
			s.fills++
		}
	}})
}

// processReady lets m process its pending work, records which of its proposals are now
// acknowledged, and checks that its values are a prefix of the longest list.
func (s *sim) settle(m *member) {
	s.t.Helper()
	before := len(m.list.Values)
	err := m.log.Settle()
	if err == nil {
		s.known = max(s.known, m.list.applied)
	}
	for _, value := range m.list.Values[min(before, len(m.list.Values)):] {
		if i := slices.Index(m.asked, value); i >= 0 {
			m.asked = slices.Delete(m.asked, i, i+1)
			m.acked = append(m.acked, value)
		}
	}
	if errors.Is(err, memfs.ErrPowerCut) {
		s.crash(m)
	} else if err != nil {
		s.t.Fatal(err)
	}
	longest := s.members[0].list.Values
	for _, other := range s.members {
		if len(other.list.Values) > len(longest) {
			longest = other.list.Values
		}
	}
	if now := m.list.Values; !slices.Equal(now, longest[:len(now)]) {
		s.t.Fatalf("node %d has %q, another one %q", m.id, now, longest)
	}
}

// runWithoutFaults ends all faults and runs the given number of ticks, so that the members can
// converge.
func (s *sim) calm(ticks int) {
	s.t.Helper()
	s.calmed = true
	clear(s.cuts)
	for _, m := range s.members {
		m.cutOff = false
		m.disk.SetSizeBytesMax(0)
	}
	for range ticks {
		for _, m := range s.members {
			m.log.Tick()
			s.settle(m)
		}
		s.deliverAll()
	}
}

// deliverAll delivers messages in order until none are left. Messages across a partition are lost.
func (s *sim) deliverAll() {
	s.t.Helper()
	for len(s.letters) > 0 {
		l := s.letters[0]
		s.letters = s.letters[1:]
		if to := s.members[l.to-1]; !s.isCut(l) {
			s.hand(l)
			s.settle(to)
		} else if l.snapshot {
			s.members[l.from-1].log.SnapshotSent(l.to, false)
		}
	}
}

// leader returns the leader and the other members.
func (s *sim) leader() (*member, []*member) {
	s.t.Helper()
	i := slices.IndexFunc(s.members, func(m *member) bool { return m.log.Leads() })
	if i < 0 {
		s.t.Fatal("no leader")
	}
	return s.members[i], slices.Delete(slices.Clone(s.members), i, i+1)
}

// coverage counts the events that must have happened in at least one run.
type rare struct{ acked, snapshots, reads, voters, removed, fills int }

// run runs one simulation, and returns the hash of its trace.
func run(t *testing.T, seed uint64, steps int, seen *rare) string {
	t.Helper()
	size, spares := 3, 2
	switch seed % 3 {
	case 1:
		size, spares = 5, 0
	case 2:
		size, spares = 1, 0
	}
	s := newSim(t, seed, size, spares, nil)
	s.drawHabits()
	for range steps {
		s.step()
	}
	s.calm(400)
	acked := 0
	leader, _ := s.leader()
	all, members := leader.list.Values, leader.log.ConfState()
	for _, m := range s.members {
		is := slices.Contains(members.GetVoters(), m.id) || slices.Contains(members.GetLearners(), m.id)
		if is && !slices.Equal(m.list.Values, all) {
			t.Errorf("node %d has %d values in the end, the leader has %d", m.id, len(m.list.Values), len(all))
		}
		acked += len(m.acked)
		for _, value := range m.acked {
			if !slices.Contains(all, value) {
				t.Errorf("%s was acknowledged by node %d and is gone", value, m.id)
			}
		}
	}
	for _, value := range all {
		if s.refused[value] {
			t.Errorf("%s was rejected, but is committed", value)
		}
	}
	if once := slices.Compact(slices.Sorted(slices.Values(all))); len(once) != len(all) {
		t.Errorf("%d values were committed, %d of them twice", len(all), len(all)-len(once))
	}
	seen.acked, seen.snapshots, seen.reads, seen.fills = seen.acked+acked, seen.snapshots+s.installs, seen.reads+s.reads, seen.fills+s.fills
	for _, m := range s.members[size:] {
		if slices.Contains(members.GetVoters(), m.id) {
			seen.voters++
		}
		if m.gone {
			seen.removed++
		}
	}
	t.Logf("%d proposed, %d acknowledged, %d committed, %d crashes, %d reads, %d snapshots, %s", s.proposed, acked, len(all), s.crashes, s.reads, s.installs, members)
	return fmt.Sprintf("%x", s.trace.Sum(nil))
}

// Under any faults of messages, nodes and disks, every acknowledged value is on all nodes exactly
// once and in the same order, no node loses what it has published, and no rejected value is
// applied. The same seed produces the same run.
func TestLog_KeepsItsPromises(t *testing.T) {
	tiertest.Medium(t)
	tiertest.SkipUnderRace(t)
	seeds, steps := 30, 4000
	if n, err := strconv.Atoi(os.Getenv("ROOKERY_RAFT_SEEDS")); err == nil {
		seeds = n
	}
	var seen rare
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			first := run(t, seed, steps, &seen)
			if seed%10 == 0 {
				if again := run(t, seed, steps, &seen); again != first {
					t.Errorf("two runs with the same seed differ: %s, %s", first, again)
				}
			}
		})
	}
	if seen.acked == 0 || seen.snapshots == 0 || seen.reads == 0 || seen.voters == 0 || seen.removed == 0 || seen.fills == 0 {
		t.Errorf("some event never happened: %+v", seen)
	}
}
