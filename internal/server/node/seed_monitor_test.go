package node_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

// startSeededShop starts three seeds with the database Shop on all of them.
func startSeededShop(t *testing.T) (*seedFixture, []*nodetest.Node) {
	t.Helper()
	if testing.Short() {
		t.Skip("waits for several polls")
	}
	f := newSeedFixture(t, 3)
	nodes := []*nodetest.Node{f.startSeed(0, nil), f.startSeed(1, nil), f.startSeed(2, nil)}
	f.awaitOneCluster(nodes...)
	wantText(t, f.send(nodes[0], f.admin, "PUT /admin/databases?name=Shop&replicationFactor=3", `{"DatabaseName":"Shop"}`), "status 201")
	for _, n := range nodes {
		n.CatchUp(nodes[0])
	}
	return f, nodes
}

func TestSeeds_SoleSeedDetectsItsFormerCluster(t *testing.T) {
	f, nodes := startSeededShop(t)
	nodes[0].Close()
	f.dirs[0] = t.TempDir()
	a := f.startSeed(0, nil, "--Cluster.Seeds="+f.urls[0])
	a.Log.Await(t, "is already in cluster")
	wantLogged(t, errcode.NodeNotJoined, a)
	a.Close()

	f.dirs[0] = t.TempDir()
	a = f.startFounded(0, "--Cluster.Seeds="+f.urls[0])
	a.Log.Await(t, "different clusters")
	f.awaitReadiness(a, "[-]joined")
	wantText(t, f.send(a, f.admin, "PUT /admin/databases?name=Shop", `{"DatabaseName":"Shop"}`), "status 503")
	nodes[1].Log.Await(t, "different clusters")
	wantText(t, f.send(nodes[1], f.admin, "PUT /databases/Shop/docs?id=a", `{}`), "status 201")
}

func TestSeeds_FounderRejectsWritesUntilASecondNodeJoins(t *testing.T) {
	tiertest.Medium(t)
	f := newSeedFixture(t, 2)
	a := f.startFounded(0)
	a.Log.Await(t, "until a second node")
	wantText(t, f.send(a, f.admin, "PUT /admin/databases?name=Shop", `{"DatabaseName":"Shop"}`), "status 503")
}

func TestSeeds_ReplacedNodeKeepsItsTagAfterRotation(t *testing.T) {
	f, nodes := startSeededShop(t)
	a, tag := nodes[0], nodes[2].Server.NodeTag()
	nodes[2].Close()
	a.Await("the node can be replaced", func() bool {
		return strings.Contains(f.send(a, f.admin, "POST /admin/cluster/replace?nodeTag="+tag, ""), "status 200")
	})
	wantText(t, f.send(a, f.admin, "POST /admin/certificates/authority/rotate?now=true", ""), "status 200")
	c := f.startSeed(2, nil)
	c.Log.Await(t, "moved aside")
	f.awaitOneCluster(a, nodes[1], c)
	if got := c.Server.NodeTag(); got != tag {
		t.Errorf("tag = %s, want %s", got, tag)
	}
	wantText(t, f.send(c, f.admin, "GET /admin/cluster/events", ""), "rookery salvage")
}

func TestSeeds_RestartAfterMissedRecoveryKeepsWrites(t *testing.T) {
	t.Parallel()
	for _, rotate := range []bool{false, true} {
		t.Run(fmt.Sprint("rotate=", rotate), func(t *testing.T) {
			f, nodes := startSeededShop(t)
			nodes[1].Close()
			nodes[2].Close()
			wantText(t, f.send(nodes[0], f.admin, "PUT /databases/Shop/docs?id=a", `{"Text":"kept"}`), "status 201")
			nodes[0].Close()
			_, err := server.RecoverCluster(cluster.Options{
				FS: vfs.OS(), Dir: f.dirs[2], Now: time.Now, Rand: node.NewRand(), Logger: slog.New(slog.DiscardHandler),
			}, true)
			f.must(err)
			c := f.startSeed(2, nil)
			if rotate {
				wantText(t, f.send(c, f.admin, "POST /admin/certificates/authority/rotate?now=true", ""), "status 200")
			}
			a := f.startSeed(0, nil)
			a.Log.Await(t, "rookery export")
			wantText(t, fmt.Sprint(a.Server.Security().JoinSeed(t.Context(), "seed2.test:8080", f.urls[0])), "recovered without")
			f.awaitReadiness(a, "[-]joined")
			wantText(t, f.send(a, f.admin, "GET /databases/Shop/docs?id=a", ""), "kept")
			a.Close()
			f.dirs[0] = t.TempDir()
			f.awaitOneCluster(c, f.startSeed(0, nil))
		})
	}
}
