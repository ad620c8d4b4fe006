package server_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// testNode is a node in a synctest bubble that can be restarted with different settings.
type testNode struct {
	machine     *memory.Machine // used at the next start; usually nil
	clockOffset time.Duration   // used at the next start
	*server.Server
	t       *testing.T
	network *clustertest.Network
	host    string
	disk    vfs.FS
	starts  uint64
	stop    func()

	mu  sync.Mutex // guards log
	log bytes.Buffer
}

// Write collects the output of the server's logger, for hasLogged.
func (n *testNode) Write(line []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.log.Write(line)
}

func (n *testNode) hasLogged(text string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return strings.Contains(n.log.String(), text)
}

func startNode(t *testing.T, network *clustertest.Network, host string, settings ...string) *testNode {
	t.Helper()
	n := &testNode{t: t, network: network, host: host, disk: memfs.New(memfs.WithoutCrashTracking()), stop: func() {}}
	t.Cleanup(func() { n.stop() })
	n.restart(settings...)
	return n
}

// restart stops the node if it is running, and starts it on the same disk. Only the given settings
// apply; earlier settings are not kept.
func (n *testNode) restart(settings ...string) {
	n.t.Helper()
	n.stop()
	n.starts++
	o, port := testOptions(n.disk, settings...), n.network.Join(n.host)
	o.Now, o.Rand, o.Logger = time.Now, rand.New(rand.NewPCG(n.starts, uint64(n.host[0]))), slog.New(slog.NewTextHandler(n, nil))
	o.URL, o.Network, o.Version, o.Machine = "http://"+n.host, port, "build of "+n.host, n.machine
	offset := n.clockOffset
	o.Now = func() time.Time { return time.Now().Add(offset) }
	s, err := server.Open(o)
	if err != nil {
		n.t.Fatal(err)
	}
	s.Membership().PublishAddress(o.URL, n.host)
	go func() { _ = s.Cluster().Serve(port) }() // returns when the port is closed
	n.Server, n.stop = s, sync.OnceFunc(func() {
		s.Membership().TransferLeadership(n.t.Context())
		if err := errors.Join(port.Close(), s.Close()); err != nil {
			n.t.Error(err)
		}
	})
}

// add joins the given node to n's cluster.
func (n *testNode) add(other *testNode) error {
	_, err := n.Membership().ChangeMembers(n.t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: other.host}})
	return err
}

// settingMismatches returns the mismatched settings that n reports, each prefixed with the tag of
// its node.
func (n *testNode) settingMismatches() (list []string) {
	for _, node := range n.Monitor().ClusterOverview().Nodes {
		for _, p := range node.Record.Problems {
			if p.Kind == gossip.SettingDiffers {
				list = append(list, node.Tag+": "+p.Text)
			}
		}
	}
	return list
}

func (n *testNode) hasEvent(text string) bool {
	events, _ := n.Monitor().Events(eventlog.Query{Limit: 1000})
	return slices.ContainsFunc(events, func(e eventlog.Event) bool { return strings.Contains(e.Text, text) })
}

// startThreeNodes starts a cluster with the nodes A, B and C.
func startThreeNodes(t *testing.T, settings ...string) (nodes []*testNode) {
	t.Helper()
	network := &clustertest.Network{}
	for _, host := range []string{"a", "b", "c"} {
		n := startNode(t, network, host, settings...)
		if nodes = append(nodes, n); host != "a" {
			if err := nodes[0].add(n); err != nil {
				t.Fatal(err)
			}
		}
	}
	<-time.After(3 * time.Second)
	return nodes
}

func TestSettings_MismatchAtJoinIsRefusedOrReported(t *testing.T) {
	t.Parallel()
	checkJoin := func(settings, wantRefusal, wantWarning string) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			network := &clustertest.Network{}
			a, b := startNode(t, network, "a"), startNode(t, network, "b", strings.Fields(settings)...)
			err := a.add(b)
			<-time.After(3 * time.Second)
			if wantRefusal != "" {
				if _, ok := errors.AsType[*cluster.JoinError](err); !ok || !strings.Contains(err.Error(), wantRefusal) || !b.hasLogged(wantRefusal) {
					t.Errorf("%s: error %v, want one with %q, also in the log", settings, err, wantRefusal)
				}
				if st := a.Cluster().State(); len(st.Nodes) != 1 || st.ClusterVersion() != state.FirstVersion {
					t.Errorf("%s: the refused join has changed the cluster", settings)
				}
				return
			}
			var want []string
			if wantWarning != "" {
				want = []string{"B: " + wantWarning + "."}
			}
			for _, n := range []*testNode{a, b} {
				if got := n.settingMismatches(); err != nil || !slices.Equal(got, want) {
					t.Errorf("%s: node %s shows %q, want %q; error %v", settings, n.host, got, want, err)
				}
				if key, _, _ := strings.Cut(wantWarning, " "); wantWarning != "" && (!n.hasEvent(wantWarning) || !n.hasLogged("setting="+key+" node=B value=")) {
					t.Errorf("%s: node %s lacks the event or the log line about the mismatch, want both", settings, n.host)
				}
			}
		})
	}
	// The arguments are the settings of the joining node, the expected reason for refusing it, and
	// the expected warning.
	//
	// In the first case nothing is reported: settings that concern only one node, or whose mismatch
	// shows up as errors anyway, are not compared, and different spellings of one value count as
	// equal.
	checkJoin("--Storage.SlowIoInMs=7 --Logs.Mode=None --PublicServerUrl=http://b:9 --Security.AllowedHosts=b --License=secret --Cluster.OperationTimeoutInSec=015",
		"", "")
	checkJoin("--Cluster.ElectionTimeoutInMs=60000", "Cluster.ElectionTimeoutInMs is 300 on node A (http://a) and 60000 on the joining node (http://b)", "")
	checkJoin("--Cluster.OperationTimeoutInSec=5", "", "Cluster.OperationTimeoutInSec is 5 on node B and 15 on node A")
	checkJoin("--Patching.MaxStepsForScript=9", "", "Patching.MaxStepsForScript is 9 on node B and 10000 on node A")
	checkJoin("--Cluster.MaximalAllowedClusterVersion=1", "", "Cluster.MaximalAllowedClusterVersion is 1 on node B and unset on node A")
}

// Even a setting that must match for a node to join can be changed one node at a time. After each
// restart, the mismatch is reported for the node that differs from the other two: first A, then C,
// and finally none.
func TestSettings_ChangeByRollingRestart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		nodes := startThreeNodes(t)
		const key = "Cluster.ElectionTimeoutInMs"
		for i, want := range [][]string{{"A: " + key + " is 1000 on node A and 300 on node B."}, {"C: " + key + " is 300 on node C and 1000 on node A."}, nil} {
			nodes[i].restart("--" + key + "=1000")
			<-time.After(5 * time.Second)
			for _, n := range nodes {
				if got := n.settingMismatches(); !slices.Equal(got, want) {
					t.Errorf("after %d restarts node %s shows %q, want %q", i+1, n.host, got, want)
				}
				if _, err := n.Propose(t.Context(), "", state.PutClientConfiguration{Configuration: []byte(`{}`)}); err != nil {
					t.Errorf("after %d restarts node %s cannot commit: %v", i+1, n.host, err)
				}
			}
		}
		if !nodes[0].hasEvent(key + " is the same on all nodes again") {
			t.Error("no event reports that the mismatch has ended")
		}
	})
}

// The cluster is left idle because traffic could mask heartbeats that are too infrequent.
func TestCluster_IdleHasNoElections(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	const idle = 10 * time.Minute
	synctest.Test(t, func(t *testing.T) {
		nodes := startThreeNodes(t)
		before := nodes[0].Cluster().Leadership()
		<-time.After(idle)
		for _, n := range nodes {
			if after := n.Cluster().Leadership(); after.Leader == "" || after.Term != before.Term || time.Since(after.Since) < idle {
				t.Errorf("node %s: leadership = %+v, want the same term as before the idle period: %+v", n.host, after, before)
			}
		}
	})
}

// All three nodes start with a setting that caps the cluster version at 1, and are then restarted
// without it. The upgrade is refused while node C is capped or unreachable. Until then, the cluster
// also rejects SetDraining, which needs version 2, and a RaiseVersion whose proposer has checked
// only A and B.
func TestFinishUpgrade_NeedsEveryNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const capped = "--Cluster.MaximalAllowedClusterVersion=1"
		nodes := startThreeNodes(t, capped)
		a, b, c := nodes[0], nodes[1], nodes[2]
		wantRefused := func(reason string) {
			t.Helper()
			<-time.After(3 * time.Second)
			_, err := a.Membership().FinishUpgrade(t.Context(), "")
			wantError[*state.UpgradeError](t, err, fault.Conflict)
			if !strings.Contains(fmt.Sprint(err), reason) || a.Cluster().State().ClusterVersion() != state.FirstVersion {
				t.Fatalf("error %v, want one with %q and no change", err, reason)
			}
		}
		a.restart()
		b.restart()
		wantRefused("Cluster.MaximalAllowedClusterVersion is 1 on node C.")
		if upgrade := a.Cluster().UpgradeStatus(); upgrade.State != cluster.UpgradeWaiting || upgrade.Nodes[1].Build != "build of b" || upgrade.Nodes[1].Obstacle != "" {
			t.Errorf("Upgrade() with one capped node = %+v, want UpgradeWaiting and no obstacle on node B", upgrade)
		}
		_, err := a.Propose(t.Context(), "", state.SetDraining{Tag: "A"})
		wantError[*state.VersionError](t, err, fault.Conflict)

		c.restart()
		<-time.After(3 * time.Second)
		if upgrade := b.Cluster().UpgradeStatus(); upgrade.State != cluster.UpgradeReady || !b.hasEvent(upgrade.Text) || !b.hasLogged(upgrade.Text) {
			t.Errorf("upgrade is not ready, or its event or log line is missing: %+v", upgrade)
		}
		c.stop() // C has reported the new version, but must also be reachable
		wantRefused("Node C is unreachable")
		_, err = a.Propose(t.Context(), "", state.RaiseVersion{To: state.NewestVersion, Asked: []uint64{a.Cluster().RaftID(), b.Cluster().RaftID()}})
		wantError[*state.UpgradeError](t, err, fault.Conflict)

		c.restart()
		<-time.After(3 * time.Second)
		for _, n := range nodes { // repeating the upgrade changes nothing
			if upgrade, err := n.Membership().FinishUpgrade(t.Context(), ""); err != nil || upgrade.State != cluster.UpgradeDone ||
				upgrade.ClusterVersion != state.NewestVersion {
				t.Errorf("FinishUpgrade() on node %s = %+v, %v; want UpgradeDone at the newest version", n.host, upgrade, err)
			}
		}
		if err := a.add(startNode(t, a.network, "d", capped)); !strings.Contains(fmt.Sprint(err), "MaximalAllowedClusterVersion is 1 there") {
			t.Errorf("adding a capped node: error = %v, want one that names MaximalAllowedClusterVersion", err)
		}
	})
}

// If a node is downgraded before it learns of the new cluster version, nothing in its own Raft log
// stops it, so the other nodes must refuse it. The test simulates the older build with a bare
// transport that has the identity of node C, but does not report the newest cluster version that it
// knows (NewestVersion).
func TestClusterVersion_RefusesAMemberWithAnOlderBuild(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		nodes := startThreeNodes(t)
		c := nodes[2].Cluster()
		self := transport.Identity{ClusterID: c.State().ClusterID, RaftID: c.RaftID(), Tag: c.Tag(), Instance: c.NodeID()}
		nodes[2].stop()
		port := nodes[2].network.Join("c")
		defer port.Close()
		olderBuild := transport.New(transport.Options{
			Network: port, Logger: slog.New(slog.DiscardHandler), Now: time.Now, Rand: rand.New(rand.NewPCG(1, 1)),
			Self: func() transport.Identity { return self },
		})
		defer olderBuild.Close()
		const want = "node C runs an older build, which only knows cluster version 1"
		if _, err := olderBuild.HandshakeAddress(t.Context(), "a"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("error %v, want one with %q", err, want)
		}
	})
}

// An ETL task raises the version only as far as ongoing tasks need. A task that replicates with
// another cluster, such as a hub, raises it to DurabilityVersion (see state.StartsReplication).
func TestClusterVersion_RisesWhenASingleServerStartsToReplicate(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t, &clustertest.Network{}, "a")
		wantVersionAfterTask := func(kind string, want int) {
			t.Helper()
			// The version is raised before the command is refused for its missing database.
			_, _ = n.Propose(t.Context(), "", state.PutOngoingTask{Name: "db", Task: state.OngoingTask{Kind: kind}})
			if got := n.Cluster().State().ClusterVersion(); got != want {
				t.Errorf("after a task of kind %s: got version %d, want %d", kind, got, want)
			}
		}
		wantVersionAfterTask(state.RavenEtlKind, state.OngoingVersion)
		wantVersionAfterTask(state.HubKind, state.DurabilityVersion)
	})
}

// SetAway serves as a command that needs ObserverVersion. A single node raises its version for it,
// unless a setting forbids that.
func TestClusterVersion_RisesOnDemandOnASingleNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t, &clustertest.Network{}, "a", "--Cluster.MaximalAllowedClusterVersion=1")
		_, err := n.Propose(t.Context(), "", state.SetAway{Tag: "A"})
		wantError[*state.VersionError](t, err, fault.Conflict)
		n.restart()
		if upgrade := n.Cluster().UpgradeStatus(); upgrade.State != cluster.UpgradeDone || upgrade.ClusterVersion != state.FirstVersion {
			t.Errorf("Upgrade() before a command needs the next version = %+v, want UpgradeDone at the first version", upgrade)
		}
		if _, err := n.Propose(t.Context(), "", state.SetAway{Tag: "A"}); err != nil || n.Cluster().State().ClusterVersion() != state.ObserverVersion {
			t.Errorf("without the limit: version %d, error %v; want ObserverVersion and no error", n.Cluster().State().ClusterVersion(), err)
		}
	})
}
