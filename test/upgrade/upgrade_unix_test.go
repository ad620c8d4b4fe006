//go:build unix

package upgrade_test

import (
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/test/nodes"
)

var (
	binaryFlag = flag.String("binary", "", "the rookery of this build")
	oldFlag    = flag.String("old", "", "commits to upgrade from, separated by spaces")
	outFlag    = flag.String("out", "", "folder for the older binaries and the logs of the nodes")
)

const nodeA, nodeB, nodeC = 0, 1, 2

// For each commit in the flag -old, TestUpgrade starts a cluster with the build of that commit.
// While clients write, it upgrades the nodes to this build, and downgrades them (rolls them back),
// in several orders.
//
// Finally it raises the cluster version, which determines which commands may appear in the Raft
// log. From then on the older build must be refused. No acknowledged write may be lost.
func TestUpgrade(t *testing.T) {
	if testing.Short() || *binaryFlag == "" {
		t.Skip("runs real processes: use 'make upgrade'")
	}
	for commit := range strings.FieldsSeq(*oldFlag) {
		t.Run(commit, func(t *testing.T) {
			old, current := buildOld(t, commit), *binaryFlag
			u := startCluster(t, old, filepath.Join(*outFlag, "logs-"+commit))
			u.rollingRestart("upgrade", current, nodeA)
			awaitGroups := u.changeGroups()
			u.rollingRestart("upgrade", current, nodeB, nodeC)
			awaitGroups()
			u.rollingRestart("roll back", old, nodeC, nodeB, nodeA)

			// Simulate two operators who work against each other: one upgrades A, B and C, while
			// the other downgrades C, B and A. C is upgraded beforehand, so that there is something
			// to downgrade. At two points, two nodes are down at once.
			u.rollingRestart("upgrade", current, nodeC)
			u.restartTogether("two operators: upgrade A, downgrade C", map[int]string{nodeA: current, nodeC: old})
			u.rollingRestart("two operators: upgrade", current, nodeB)
			u.rollingRestart("two operators: downgrade", old, nodeB)
			u.restartTogether("two operators: upgrade C, downgrade A", map[int]string{nodeA: old, nodeC: current})

			u.rollingRestart("upgrade", current, nodeA, nodeB)
			u.raiseClusterVersion()
			u.wantOldBuildRefused(old)
			u.load.stop()
			u.load.check(t, u.Cluster)
			u.VerifyReplicas(nodeA, nodes.Database)
		})
	}
}

// upgradeCluster is a cluster under load whose nodes switch between builds.
type upgradeCluster struct {
	*nodes.Cluster
	t      *testing.T
	load   *load
	builds []string // the binary of each node
	// steps counts the calls of settle, which uses the count for unique document IDs.
	steps int
}

func startCluster(t *testing.T, old, logs string) *upgradeCluster {
	t.Helper()
	if err := os.MkdirAll(logs, 0o750); err != nil {
		t.Fatal(err)
	}
	u := &upgradeCluster{Cluster: nodes.Start(t, nodes.Options{Binary: old, LogDir: logs}), t: t, builds: []string{old, old, old}}
	u.load = startLoad(t, u.Cluster)
	u.settle("before")
	return u
}

// rollingRestart restarts nodes with a binary, one after the other.
func (u *upgradeCluster) rollingRestart(label, binary string, order ...int) {
	u.t.Helper()
	for _, node := range order {
		nodeLabel := label + " " + nodes.Tag(node)
		if u.Leader() == node {
			nodeLabel += " (leader)"
		}
		u.restartTogether(nodeLabel, map[int]string{node: binary})
	}
}

// restartTogether restarts nodes at the same time, each with its own binary. It checks that the
// cluster version cannot be raised while a node runs the older build.
func (u *upgradeCluster) restartTogether(label string, binaries map[int]string) {
	u.t.Helper()
	var changed []int
	for node, binary := range binaries {
		changed, u.builds[node] = append(changed, node), binary
	}
	u.Stop(changed...)
	for _, node := range changed {
		u.RestartWithBinary(node, binaries[node])
	}
	u.settle(label)
	currentBuildNode, olderBuildNode := slices.Index(u.builds, *binaryFlag), slices.IndexFunc(u.builds, func(binary string) bool { return binary != *binaryFlag })
	if currentBuildNode >= 0 && olderBuildNode >= 0 {
		u.wantRefused(currentBuildNode, "POST /admin/cluster/upgrade", "Node "+nodes.Tag(olderBuildNode)+" runs an older build")
	}
}

// settle ends a step of the test. It writes a document on each node, and waits until these
// documents have reached all nodes and all clients make progress. It then logs the clients' longest
// gap between acknowledgments, and their failures, under the given label.
func (u *upgradeCluster) settle(label string) {
	u.t.Helper()
	u.steps++
	var ids []string
	for node := range nodes.Count {
		id := fmt.Sprintf("load/step/%d/%d", u.steps, node)
		ids = append(ids, id)
		u.WaitUntil("node "+nodes.Tag(node)+" accepts a write", func() error {
			return errors.Join(u.saveAsNewClient(node, id+"/client"),
				u.Do(u.t.Context(), node, "POST bulk_docs", nodes.Batch(nodes.Put(id, nodes.Object{"Value": 1})), nil))
		})
	}
	for node := range nodes.Count {
		u.WaitUntil("node "+nodes.Tag(node)+" has the writes of the others", func() error {
			found, err := u.Load(u.t.Context(), node, ids...)
			if i := slices.IndexFunc(found, func(d nodes.Document) bool { return d.Value == 0 }); i >= 0 {
				return fmt.Errorf("the node lacks %s", ids[i])
			}
			return err
		})
	}
	u.load.awaitProgress(u.Cluster)
	u.t.Logf("%-28s %s", label, u.load.takeStats())
}

// saveAsNewClient stores a document with a client that has just connected to one node. Unlike the
// long-running clients, it uses the features that this node's build offers, such as retryable
// writes.
func (u *upgradeCluster) saveAsNewClient(node int, id string) error {
	ctx := u.t.Context()
	store, err := client.Open(ctx, client.Config{URLs: u.PublicURLs()[node : node+1], Database: nodes.Database})
	if err != nil {
		return err
	}
	s := store.SessionWith(client.SessionOptions{LastWriteWins: true})
	return errors.Join(s.Store(ctx, &entry{1}, id), s.SaveChanges(ctx), store.Close(ctx))
}

// wantRefused waits until a request fails with status 409 and a message that contains text. The
// request must never succeed.
func (u *upgradeCluster) wantRefused(node int, request, text string) {
	u.t.Helper()
	u.WaitUntil(request+" is refused", func() error {
		err := u.Do(u.t.Context(), node, request, nil, nil)
		if err == nil {
			u.t.Fatalf("%s succeeded, want a refusal that contains %q", request, text)
		}
		if nodes.Status(err) == http.StatusConflict && strings.Contains(err.Error(), text) {
			return nil
		}
		return err
	})
}

// raiseClusterVersion finishes the upgrade as an operator would.
func (u *upgradeCluster) raiseClusterVersion() {
	u.t.Helper()
	awaitOutput := func(want string, args ...string) {
		u.t.Helper()
		u.WaitUntil(fmt.Sprintf("%v prints %q", args, want), func() error {
			out, err := exec.CommandContext(u.t.Context(), *binaryFlag,
				slices.Concat([]string{"cluster"}, args, []string{"--output=table"})...).CombinedOutput()
			if err != nil || !strings.Contains(string(out), want) {
				return fmt.Errorf("%s%w", out, err)
			}
			return nil
		})
	}
	urls := u.PublicURLs()
	awaitOutput("Run 'rookery cluster upgrade'", "status", urls[nodeA])
	awaitOutput("All nodes can switch", "upgrade", urls[nodeB], "--dry-run")
	awaitOutput("the newest that its nodes know", "upgrade", urls[nodeB])
	u.settle("raise the cluster version")
}

// wantOldBuildRefused checks that the older build can now neither join nor start, and that its
// attempts do no harm.
func (u *upgradeCluster) wantOldBuildRefused(old string) {
	u.t.Helper()
	joiner := nodes.StartProcess(u.t, exec.Command(old, "serve", "--ServerUrl=http://127.0.0.1:0", "--DataDir="+u.t.TempDir()))
	u.wantRefused(nodeA, "PUT /admin/cluster/node?url="+joiner.URL, "it runs an older build")

	u.Stop(nodeC)
	match, stopOld := serveUntil(u.t, old, `.*(newer version|newer server|older build).*`, u.Settings(nodeC)...)
	stopOld()
	u.t.Logf("the older build says: %s", match[0])
	u.RestartWithBinary(nodeC, *binaryFlag)
	u.settle("downgrade C too late")
}
