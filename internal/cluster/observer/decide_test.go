package observer_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/observer"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

var defaults = observer.Options{
	ElectionTimeout: 300 * time.Millisecond, SuspectAfter: 5 * time.Second, Stabilization: 5 * time.Second,
	RotateAfter: 5 * time.Second, RehabAfter: time.Minute, ReplaceAfter: 15 * time.Minute, DistanceMax: 10_000, HardDelete: true,
}

const databaseID = "kR0AAAAAAAAAAAAAAAAAAA"

// testCluster simulates a cluster with one database. The leader is not one of its nodes. Time
// passes only in calls of advance.
type testCluster struct {
	t           *testing.T
	options     observer.Options
	state       *state.State
	now         time.Time
	detector    *observer.FailureDetector
	nodes       map[string]*node
	lastContact map[uint64]time.Time
}

// node describes the behavior of a simulated node. It does not respond if down is set, and reports
// that its database has failed if failed is set.
type node struct {
	down, failed  bool
	slow, hangs   bool // state of its disk
	data, indexes bool // whether its data and indexes are up to date, if it is not a member
	links         []gossip.Link
}

// newTestCluster returns a cluster with a node for each letter of tags, and a database whose group
// has a member for each letter of members. dynamic enables the replacement of lost replicas.
func newTestCluster(t *testing.T, o observer.Options, tags, members string, dynamic bool) *testCluster {
	t.Helper()
	s, err := state.New("cluster", state.Node{Tag: "A"})
	if err != nil {
		t.Fatal(err)
	}
	c := &testCluster{t: t, options: o, state: s, now: time.Unix(1e9, 0).UTC(), nodes: map[string]*node{"A": {}}, lastContact: map[uint64]time.Time{}}
	c.apply(state.RaiseVersion{To: state.ObserverVersion})
	for _, tag := range strings.Split(tags, "")[1:] {
		c.apply(state.AddNode{Tag: tag, RaftID: 100 + state.RaftID(tag), Instance: tag, Address: tag + ":1", URL: "http://" + tag})
		c.nodes[tag] = &node{}
	}
	record := fmt.Sprintf(`{"Topology":{"Members":%s,"DynamicNodesDistribution":%t}}`, state.MustMarshal(strings.Split(members, "")), dynamic)
	c.apply(state.CreateDatabase{Name: "db", Record: json.RawMessage(record), DatabaseID: databaseID, TopologyID: databaseID, ClusterTransactionID: databaseID})
	c.electNewLeader()
	c.advance(6 * time.Second)
	return c
}

func (c *testCluster) electNewLeader() {
	c.detector = observer.NewFailureDetector(c.options, c.now, "")
}

func (c *testCluster) apply(cmd state.Command) state.Result {
	c.t.Helper()
	next, result := state.Apply(c.state, state.Entry{Index: c.state.Index + 1, Term: 1, At: c.now, Command: cmd})
	if c.state = next; result.Err != nil {
		c.t.Fatalf("%+v: %v", cmd, result.Err)
	}
	return result
}

func (c *testCluster) group() *state.Topology {
	d, _ := c.state.Database("db")
	return &d.Topology
}

// advance lets d pass, in ticks of 250 ms. The leader checks the nodes in each tick. To save time,
// it evaluates the group only in every 16th tick, and in each of the last 16.
func (c *testCluster) advance(d time.Duration) {
	c.t.Helper()
	const tick = 250 * time.Millisecond
	for i := int(d/tick) - 1; i >= 0; i-- {
		c.now = c.now.Add(tick)
		for j := range c.state.Nodes {
			if n := &c.state.Nodes[j]; !c.nodes[n.Tag].down {
				c.lastContact[n.ID()] = c.now
			}
		}
		for _, cmd := range c.detector.Check(c.state, c.now, func(id uint64) time.Time { return c.lastContact[id] }) {
			c.apply(cmd)
		}
		if i < 16 || i%16 == 0 {
			c.decide()
		}
	}
}

func (c *testCluster) decide() {
	c.t.Helper()
	reports := map[string]*gossip.Record{}
	for tag, n := range c.nodes {
		r := &gossip.Record{
			Databases:  []gossip.Database{{Name: "db", Links: n.links}},
			CatchingUp: []gossip.CatchUp{{ID: databaseID, Stamp: c.group().Stamp.Index, Data: n.data, Indexes: n.indexes}},
		}
		if n.failed {
			r.Problems = []gossip.Problem{{Kind: gossip.DatabaseFailed, Database: "db", Text: "broken"}}
		}
		if n.slow {
			r.Problems = append(r.Problems, gossip.Problem{Kind: gossip.SlowDisk, Hangs: n.hangs, Text: "slow"})
		}
		if !n.down {
			reports[tag] = r
		}
	}
	if changes := observer.Decide(c.detector.View(c.state, reports), c.options); len(changes) > 0 {
		if result := c.apply(state.Regroup{Term: 1, Changes: changes}); !result.Outcomes[0].Done {
			c.t.Fatalf("changes %+v to group %s had no effect (%s), want them applied", changes, c.formatGroup(), result.Outcomes[0].Reason)
		}
	}
}

// formatGroup formats the group: the members, then +promotables, ~rehabs and -leaving replicas.
func (c *testCluster) formatGroup() string {
	g := c.group()
	text := strings.Join(g.Members, "")
	for _, tag := range g.Promotables {
		text += " +" + tag
	}
	for _, tag := range g.Rehabs {
		text += " ~" + tag
	}
	for _, l := range g.Leaving {
		text += " -" + l.Tag
	}
	return text
}

// runScript runs steps that are separated by "; ". A step such as "5s CB" lets the duration pass,
// and then expects that group, in the form of formatGroup. Any other step is a verb, usually
// followed by a tag:
//   - stop, start: the node stops or resumes responding.
//   - break, repair: the node's database fails or recovers.
//   - slow, hang, fast: the node's disk becomes slow, stalls, or recovers.
//   - filled, current: the replica's data (filled), or its data and indexes (current), are up to
//     date.
//   - lags, cut: the replication link from the first of two nodes to the second has a backlog just
//     beyond the limits. With cut, the link is also down.
//   - reaches, relays: that link is healthy. With relays, it also forwards the writes of other
//     replicas.
//   - elect: a new leader takes over.
//   - drain, add, promote: an operator drains the node, adds a replica on it, or promotes that
//     replica.
//   - fix: an operator fixes the order of the members to the given tags.
//   - suspend, resume: an operator suspends or resumes the observer.
//   - static, disable: an operator turns off the replacement of lost replicas, or disables the
//     database.
func (c *testCluster) runScript(script string) {
	c.t.Helper()
	for step := range strings.SplitSeq(script, "; ") {
		verb, arg, _ := strings.Cut(step, " ")
		if d, err := time.ParseDuration(verb); err == nil {
			if c.advance(d); c.formatGroup() != arg {
				c.t.Fatalf("step %q: group = %q, want the group in the step; decisions: %+v", step, c.formatGroup(), c.state.Decisions())
			}
			continue
		}
		switch n := c.nodes[arg]; verb {
		case "stop", "start":
			n.down = verb == "stop"
		case "break", "repair":
			n.failed = verb == "break"
		case "slow", "hang", "fast":
			n.slow, n.hangs = verb != "fast", verb == "hang"
		case "filled":
			n.data = true
		case "current":
			n.data, n.indexes = true, true
		case "lags", "cut", "reaches": // "lags AB": B is missing many of A's changes
			l := gossip.Link{To: arg[1:], IsDown: verb == "cut"}
			if verb != "reaches" {
				l.Items, l.Lag = 10_001, 5*time.Second
			}
			c.nodes[arg[:1]].links = append(c.nodes[arg[:1]].links, l)
		case "relays":
			c.nodes[arg[:1]].links = append(c.nodes[arg[:1]].links, gossip.Link{To: arg[1:], Relays: true})
		case "drain":
			c.apply(state.SetDraining{Tag: arg, Draining: true})
		case "add":
			c.apply(state.AddReplica{Name: "db", Tag: arg})
		case "promote":
			c.apply(state.PromoteReplica{Name: "db", Tag: arg})
		case "fix":
			c.apply(state.ReorderMembers{Name: "db", Order: strings.Split(arg, ""), Fixed: true})
		case "suspend", "resume":
			c.apply(state.SuspendObserver{Suspended: verb == "suspend"})
		case "static":
			c.apply(state.SetDynamicDistribution{Name: "db"})
		case "disable":
			c.apply(state.SetDisabled{Names: []string{"db"}, Disabled: true})
		case "elect":
			c.electNewLeader()
		default:
			c.t.Fatalf("no such step: %q", step)
		}
	}
}

// Each case has a name, the tags of the nodes, the initial members of the group, and a script (see
// runScript). The times in the scripts probe the limits in defaults: counted from a failure, the
// first member rotates after 5 s, moves to rehab after 60 s, and is replaced after 15 minutes.
func TestDecide_ReactsToFailureScenarios(t *testing.T) {
	check := func(name, tags, members, script string) {
		t.Helper()
		t.Run(name, func(t *testing.T) { newTestCluster(t, defaults, tags, members, true).runScript(script) })
	}
	const replacementStarted = "stop B; 16m C +A ~B; "
	check("a short pause changes nothing", "ABC", "BC", "stop B; 4s BC; start B; 2m BC")
	check("a node stays down", "ABC", "BC", "stop B; 5s BC; 1s CB; 54s CB; 1s C ~B; 839s C ~B; 1s C +A ~B")
	check("a rehab returns", "ABC", "BC", "stop B; 90s C ~B; start B; current B; 4s C ~B; 2s CB")
	check("the replacement wins", "ABC", "BC", replacementStarted+"start B; 10s C +A ~B; current A; 1s CA -B; current B; 1m CA -B")
	check("the old replica wins", "ABC", "BC", replacementStarted+"start B; current B; 6s CB -A")
	check("a tie goes to the old replica", "ABC", "BC", replacementStarted+"start B; 6s C +A ~B; current A; current B; 1s CB -A")
	check("indexes delay the promotion", "ABC", "BC", replacementStarted+"filled A; 1m C +A ~B; current A; 1s CA -B")
	check("an operator promotes both", "ABC", "BC", replacementStarted+"start B; 6s C +A ~B; promote A; promote B; 1s CB -A")
	check("a replica that an operator adds does not end the replacement", "ABCD", "BC", replacementStarted+"add D; current D; 1s CD +A ~B; current A; 1s CDA -B")
	check("a replacement is lost", "ABCD", "BC", replacementStarted+"stop A; 16m C +D ~B -A")
	check("no replacement without dynamic distribution", "ABC", "BC", "static; stop B; 16m C ~B")
	check("no replacement on an away node", "ABC", "BC", "stop A; stop B; 16m C ~B; start A; 6s C +A ~B")
	check("no replacement on a draining node", "ABCD", "BC", "drain A; stop B; 16m C +D ~B")
	check("a fixed order stays", "ABC", "BC", "fix BC; stop B; 30s BC; 40s C ~B; start B; current B; 6s BC")
	check("a database fails", "ABC", "BC", "break B; 4s BC; 2s CB; 56s C ~B; current B; 10s C ~B; repair B; 1s CB")
	check("all members are down", "ABC", "BC", "stop B; stop C; 16m BC")
	check("a rehab is promoted when all members are down", "ABC", "BC", "stop B; 90s C ~B; start B; 10s C ~B; stop C; 4s C ~B; 3s BC; 1m B ~C")
	check("a promotable does not rescue the group", "ABC", "C", "add A; stop C; 2m C +A")
	check("a member lags", "ABC", "ABC", "lags AC; reaches BC; 1s AB ~C")
	check("a member gets changes through another member", "ABC", "ABC", "cut AC; reaches BC; 1m ABC")
	check("a relay bypasses a slow link", "ABC", "ABC", "lags AC; reaches AB; relays BC; 1m ABC")
	check("the first member relays for two members with a slow link", "ABC", "ABC", "lags BC; lags CB; reaches BA; reaches CA; relays AB; relays AC; 1m ABC")
	check("a relay that lags does not count", "ABC", "ABC", "lags AC; lags AB; relays BC; 1s AB ~C")
	check("two members are cut off from each other", "ABC", "AB", "cut AB; cut BA; 1m A ~B")
	check("a flapping node stays away", "ABC", "BC", "fix BC; "+strings.Repeat("stop B; 1s BC; start B; 3s BC; ", 15)+"stop B; 1s C ~B")
	check("a new leader waits, and keeps counting the downtime", "ABC", "CB", "stop B; 59s CB; elect; 4s CB; 2s C ~B")
	check("a new leader promotes at once", "ABC", "C", "add A; elect; current A; 1s CA")
	check("a suspended observer changes nothing", "ABC", "BC", "suspend; stop B; 2m BC; resume; 1s C ~B")
	check("the group of a disabled database does not change", "ABC", "BC", "disable; stop B; 2m BC")
}

// Under random failures the group stays consistent. Once all nodes are healthy, it has as many
// members as its replication factor.
func TestDecide_RestoresReplicationFactor(t *testing.T) {
	for seed := range uint64(40) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 1))
			randomSeconds := func(n int) time.Duration { return time.Duration(r.IntN(n)) * time.Second }
			o := defaults
			o.Stabilization, o.RotateAfter, o.RehabAfter, o.ReplaceAfter = randomSeconds(3), randomSeconds(3), randomSeconds(4), randomSeconds(6)
			members := "ABC"[:1+r.IntN(3)]
			c := newTestCluster(t, o, "ABCDE", members, r.IntN(4) > 0)
			for range 60 {
				tag, before := string(rune('A'+r.IntN(5))), c.state
				stored := state.AppendState(nil, before)
				*c.nodes[tag] = node{down: r.IntN(3) == 0, failed: r.IntN(6) == 0, data: true, indexes: r.IntN(3) == 0}
				if _, isLeaving := c.group().LeavingReplica(tag); isLeaving && !c.nodes[tag].down {
					c.apply(state.ConfirmDeletion{Name: "db", DatabaseID: databaseID, Tag: tag})
				}
				if r.IntN(20) == 0 {
					c.electNewLeader()
				}
				c.advance(randomSeconds(4))
				g := c.group()
				all := slices.Concat(g.Nodes(), c.state.DeletingNodes("db"))
				if slices.Sort(all); len(g.Members) == 0 || len(slices.Compact(slices.Clone(all))) != len(all) || g.ReplicationFactor != len(members) ||
					len(g.Nodes()) != len(members)+len(g.Replacements) || len(g.Demotions) != len(g.Rehabs) {
					t.Fatalf("group = %+v; want at least one member, no node listed twice, the original replication factor, one extra replica per replacement, and one demotion per rehab", g)
				}
				if !bytes.Equal(state.AppendState(nil, before), stored) {
					t.Fatal("an earlier State was modified, want it immutable")
				}
			}
			for _, n := range c.nodes {
				*n = node{data: true, indexes: true}
			}
			c.advance(8 * time.Second)
			if g := c.group(); len(g.Members) != len(members) || len(g.Nodes()) != len(members) ||
				slices.ContainsFunc(c.state.Nodes, func(n state.Node) bool { return n.IsAway() }) {
				t.Errorf("group = %s, nodes = %+v; want the original number of members and no away nodes", c.formatGroup(), c.state.Nodes)
			}
			stored := state.AppendState(nil, c.state)
			if decoded, err := state.DecodeState(stored); err != nil || !bytes.Equal(state.AppendState(nil, decoded), stored) ||
				!slices.Equal(decoded.Decisions(), c.state.Decisions()) {
				t.Errorf("the State changed in a snapshot round trip (error: %v)", err)
			}
		})
	}
}

// A change has no effect once the conditions that it was based on no longer hold. Each case has the
// term of the change (the current term is 1), the node to demote (A is not a member), a command
// that is applied first, and whether the change takes effect.
func TestRegroup_IgnoresStaleChanges(t *testing.T) {
	checkApplied := func(term uint64, node string, intervening state.Command, want bool) {
		t.Helper()
		c := newTestCluster(t, defaults, "ABC", "BC", true)
		cmd := state.Regroup{Term: term, Changes: []state.Change{{Database: "db", Stamp: c.group().Stamp.Index, Action: state.ActionRehab, Node: node}}}
		c.apply(intervening)
		if got := c.apply(cmd).Outcomes[0]; got.Done != want || len(c.group().Rehabs) > 0 != want {
			t.Errorf("after %+v: outcome = %+v, group = %s; want a demotion only if the change is still valid", intervening, got, c.formatGroup())
		}
	}
	checkApplied(1, "B", nil, true)
	checkApplied(1, "A", nil, false)
	checkApplied(0, "B", nil, false)
	checkApplied(1, "B", state.ReorderMembers{Name: "db", Order: []string{"C", "B"}}, false)
	checkApplied(1, "B", state.SuspendObserver{Suspended: true}, false)
	checkApplied(1, "B", state.SetDisabled{Names: []string{"db"}, Disabled: true}, false)
}

// No node responds in this test, and a node is silent after 600 ms. wantAway lets time pass and
// lists the nodes for which Check returns a command. It does not apply the commands, so a silent
// node is listed each time.
func TestFailureDetector_MarksSilentNodesAway(t *testing.T) {
	c := newTestCluster(t, defaults, "ABC", "ABC", false)
	wantAway := func(after time.Duration, want string) {
		t.Helper()
		c.now = c.now.Add(after)
		got := ""
		for _, cmd := range c.detector.Check(c.state, c.now, func(id uint64) time.Time { return c.lastContact[id] }) {
			got += cmd.Tag
		}
		if got != want {
			t.Errorf("away nodes are %q, want %q", got, want)
		}
	}
	// A leader that was paused does not count the pause as silence of other nodes.
	wantAway(time.Minute, "")
	wantAway(300*time.Millisecond, "")
	wantAway(299*time.Millisecond, "")
	wantAway(time.Millisecond, "ABC")
	// A new leader already knows that the previous leader was silent.
	c.detector = observer.NewFailureDetector(defaults, c.now, "B")
	wantAway(0, "")
	wantAway(150*time.Millisecond, "B")
	wantAway(300*time.Millisecond, "B")
	wantAway(150*time.Millisecond, "ABC")
}

// The State keeps only the latest 256 decisions of the observer.
func TestDecisions_AreBounded(t *testing.T) {
	c := newTestCluster(t, defaults, "AB", "AB", false)
	for i := range 300 {
		c.apply(state.SetAway{Tag: "B", Away: i%2 == 0})
	}
	if list := c.state.Decisions(); len(list) != 256 || list[255].Index != c.state.Index || !strings.HasPrefix(list[255].Text(), "Node B is back: ") {
		t.Errorf("%d decisions, the last is %+v; want 256, ending with the return of node B", len(list), list[len(list)-1])
	}
}

func TestDecide_TreatsStalledDiskAsFailure(t *testing.T) {
	newTestCluster(t, defaults, "ABC", "AB", false).runScript("slow A; 90s AB; hang A; 3s AB; 7s BA; 60s B ~A; current A; 10s B ~A; fast A; 1s BA")
}
