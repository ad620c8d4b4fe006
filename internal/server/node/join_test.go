package node_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/server/security/join"
)

// wantLogged waits until every node has logged the given error code.
func wantLogged(t *testing.T, code *errcode.Descriptor, nodes ...*nodetest.Node) {
	t.Helper()
	for _, n := range nodes {
		n.Log.Await(t, "["+code.Code+"]")
	}
}

func withClockOffset(offset time.Duration) func(*node.Options) {
	return func(o *node.Options) { o.Now = func() time.Time { return time.Now().Add(offset) } }
}

func TestJoin_ThreeNodesShareUsersAndEncryptedDatabases(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	a := nodetest.Start(t, t.TempDir())
	b := a.AddNodes(1)[1]
	a.WantStatus(a.Admin, 201, "PUT", "/admin/databases?name=Vault&replicationFactor=2", `{"DatabaseName":"Vault","Encrypted":true}`)
	a.WantStatus(a.Admin, 201, "PUT", "/databases/Vault/docs?id=a", `{"Text":"only for replicas"}`)

	c := b.StartJoining(t.TempDir(), b.CreateToken(`{"Role":"Watcher"}`), nil, "--ServerUrl.Tcp=tcp://127.0.0.1:0")
	c.Await("node C has joined", func() bool { return len(c.Server.Cluster().State().Nodes) == 3 })
	if self, _ := c.Server.Cluster().State().Node("C"); self.Role != "Watcher" {
		t.Errorf("role of the joined node = %q, want Watcher", self.Role)
	}
	c.WantStatus(a.Admin, 201, "PUT", "/admin/databases/node?name=Vault&node=C", "")
	c.Await("the replica on node C is a member", func() bool {
		d, ok := c.Server.Cluster().State().Database("Vault")
		return ok && len(d.Topology.Members) == 3
	})
	reader := b.Register(nodetest.ForeignCertificate(t, time.Now()), access.Grant{
		Clearance: access.ValidUser, Databases: map[string]access.Level{"Vault": access.Read},
	})
	c.CatchUp(b)
	wantText(t, c.WantStatus(reader, 200, "GET", "/databases/Vault/docs?id=a", ""), "only for replicas")
	wantText(t, c.WantStatus(reader, 200, "GET", "/topology?name=Vault", ""), b.URL)

	b.WantStatus(a.Admin, 204, "DELETE", "/admin/certificates?thumbprint="+cert.Thumbprint(reader.Leaf), "")
	for _, n := range []*nodetest.Node{a, b, c} {
		n.CatchUp(b)
		wantText(t, n.WantStatus(reader, 403, "GET", "/databases/Vault/docs?id=a", ""), errcode.UnregisteredCertificate.Code)
	}
	wantText(t, a.WantStatus(a.Admin, 400, "PUT", "/admin/cluster/node?url=http://127.0.0.1:1", ""), errcode.TokenMissing.Code)
}

// When a join is refused, both the joining node and node A, which it tries to join, log the error
// code, and neither logs the token. Some mistakes keep a node from starting at all: a missing or
// malformed token, or a data directory that already has its own CA or databases.
func TestJoin_BothSidesLogRefusalCode(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	var clockOffset atomic.Int64
	withClock := func(o *node.Options) {
		o.Now = func() time.Time { return time.Now().Add(time.Duration(clockOffset.Load())) }
	}
	a, err := nodetest.TryStart(t, t.TempDir(), withClock)
	if err != nil {
		t.Fatal(err)
	}
	wantRefused := func(code *errcode.Descriptor, token string, change func(*node.Options)) *nodetest.Node {
		t.Helper()
		n := a.StartJoining(t.TempDir(), token, change)
		wantLogged(t, code, n, a)
		if log := n.Log.Await(t, "") + a.Log.Await(t, ""); strings.Contains(log, token[len(token)-32:]) {
			t.Errorf("the token is in a log:\n%s", log)
		}
		return n
	}
	singleUseToken, shortLivedToken := a.CreateToken(`{"MaxUses":1,"Role":"Watcher"}`), a.CreateToken(`{"ValidForSec":30}`)
	clockOffset.Store(int64(time.Minute))
	if err := <-wantRefused(errcode.TokenExpired, shortLivedToken, nil).JoinFailed(); errcode.Of(err) != errcode.TokenExpired {
		t.Errorf("JoinFailed() received %v, want TokenExpired", err)
	}
	clockOffset.Store(0)
	wantRefused(errcode.TokenUnknown, join.NewToken(a.Admin.Issuers[0]).Text(), nil)
	wantRefused(errcode.TokenClusterMismatch, join.NewToken(nodetest.ForeignCertificate(t, time.Now()).Issuers[0]).Text(), nil)
	wantRefused(errcode.ClockSkew, singleUseToken, withClockOffset(time.Hour)).Close()
	// This node advertises A's URL instead of its own, so the cluster cannot connect to it. Since
	// it has not joined, it cannot admit other nodes either.
	unreachable := wantRefused(errcode.UnreachableFromCluster, singleUseToken, func(o *node.Options) { o.URL = a.URL })
	wantLogged(t, errcode.NotAMember, unreachable.StartJoining(t.TempDir(), singleUseToken, nil))
	unreachable.Close()

	a.StartJoining(t.TempDir(), singleUseToken, nil) // none of the failures above used up the token
	a.Log.Await(t, "a node has joined")
	wantRefused(errcode.TokenUsedUp, singleUseToken, nil)
	for _, part := range []string{"receive node credentials", "node B at https://", errcode.TokenExpired.Code} {
		wantText(t, a.WantStatus(a.Admin, 200, "GET", "/admin/audit", ""), part)
	}

	wantStartError := func(code *errcode.Descriptor, dir, token string) {
		t.Helper()
		if _, err := nodetest.TryStart(t, dir, nil, "--Cluster.Join="+a.URL, "--Cluster.Token="+token); errcode.Of(err) != code {
			t.Errorf("got %v, want %s", err, code.Code)
		}
	}
	wantStartError(errcode.TokenMissing, t.TempDir(), "")
	wantStartError(errcode.TokenMalformed, t.TempDir(), singleUseToken[:40])
	a.Close()
	other := nodetest.Start(t, t.TempDir())
	other.Close()
	wantStartError(errcode.HasOwnAuthority, other.Dir, singleUseToken)
	other = nodetest.Start(t, other.Dir)
	other.WantStatus(other.Admin, 201, "PUT", "/admin/databases?name=Shop", `{"DatabaseName":"Shop"}`)
	other.Close()
	wantStartError(errcode.HasDatabases, other.Dir, singleUseToken)
}

// Six nodes start to join with a token that allows six uses, and each is killed at a random step.
// All are then restarted on other ports with the same token. They must all join, and each must
// count as only one use of the token.
func TestJoin_KilledNodesResumeWithTheSameToken(t *testing.T) {
	if testing.Short() {
		t.Skip("starts six joining nodes twice")
	}
	t.Parallel()
	randomSeed := rand.Uint64()
	t.Log("seed", randomSeed)
	random := rand.New(rand.NewPCG(randomSeed, 0))
	a := nodetest.Start(t, t.TempDir())
	token := a.CreateToken(`{"MaxUses":6}`)
	var nodes []*nodetest.Node
	for range 6 {
		nodes = append(nodes, a.StartJoining(t.TempDir(), token, nil))
		<-time.After(time.Duration(random.IntN(15_000)) * time.Microsecond) // kill the node at an arbitrary moment
		nodes[len(nodes)-1].Close()
	}
	for i, n := range nodes {
		nodes[i] = a.StartJoining(n.Dir, token, nil)
	}
	for _, n := range nodes {
		n.AwaitVoters(7)
	}
	wantText(t, a.WantStatus(a.Admin, 200, "GET", "/admin/join-tokens", ""), `"Uses":6`)
}

// Node C first returns with a certificate that is not yet valid, and then a node of another cluster
// takes its address. In both cases, that node and node A log why the certificate was rejected.
func TestNodes_BothSidesLogRejectedCertificate(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	nodes := nodetest.Start(t, t.TempDir()).AddNodes(2)
	a, b, c := nodes[0], nodes[1], nodes[2]
	file := filepath.Join(c.Dir, "certificates", "node.pem")
	c.Close()

	// The node's clock is so far ahead that it renews its certificate, which is then not yet valid
	// for the other nodes.
	c = a.StartJoining(c.Dir, "", withClockOffset(100*24*time.Hour), "--ServerUrl="+c.URL)
	wantLogged(t, errcode.NodeCertificateExpired, c, a)
	c.Close()

	other := nodetest.Start(t, t.TempDir(), "--ServerUrl="+c.URL)
	wantLogged(t, errcode.OtherCluster, a, other)
	other.Close()

	// A node that finds another node's certificate in its directory replaces that certificate at
	// startup.
	borrowed, err := os.ReadFile(filepath.Join(b.Dir, "certificates", "node.pem"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, borrowed, 0o600); err != nil {
		t.Fatal(err)
	}
	c = a.StartJoining(c.Dir, "", nil)
	c.WantStatus(a.Admin, 201, "PUT", "/admin/databases?name=Shop", `{"DatabaseName":"Shop"}`)
}

// A rotation replaces the cluster's CA. While a node is stopped, the rotation does not finish and a
// second one is refused: the old CA stays in the state Trusted, and only becomes Retired when that
// node is back. Client certificates and join tokens from the first CA still work after rotations.
func TestRotation_WaitsForOfflineNode(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	nodes := nodetest.Start(t, t.TempDir()).AddNodes(2)
	a, b, c := nodes[0], nodes[1], nodes[2]
	token := a.CreateToken("{}")
	c.Close()
	const rotate = "/admin/certificates/authority/rotate"
	wantText(t, b.WantStatus(a.Admin, 200, "POST", rotate, ""), `"State":"Trusted"`)
	wantText(t, b.WantStatus(a.Admin, 400, "POST", rotate, ""), "still waits for node "+c.Server.NodeTag())

	c = a.StartJoining(c.Dir, "", nil)
	c.Await("the old authority is retired", func() bool {
		all := c.Server.Security().Authorities()
		// The newest CA comes first, so all[1] is the most recently replaced.
		return len(all) == 2 && all[1].State == "Retired"
	})
	c.WantStatus(a.Admin, 200, "POST", rotate, "") // the client trusts only the first CA
	c.Await("the second authority is retired", func() bool {
		all := c.Server.Security().Authorities()
		return len(all) == 3 && all[1].State == "Retired"
	})
	b.StartJoining(t.TempDir(), token, nil).AwaitVoters(4) // the token refers to the first CA
}

// With now=true, the old CA is retired without waiting for a stopped node. The cluster then rejects
// both that node's certificate and a join token from before the rotation. With a new token, the
// node joins again and still has its documents.
func TestRotation_ImmediateRotationLocksOutOfflineNode(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	nodes := nodetest.Start(t, t.TempDir()).AddNodes(2)
	a, c := nodes[0], nodes[2]
	a.WantStatus(a.Admin, 201, "PUT", "/admin/databases?name=Shop&replicationFactor=3", `{"DatabaseName":"Shop"}`)
	c.CatchUp(a)
	c.WantStatus(a.Admin, 201, "PUT", "/databases/Shop/docs?id=kept", "{}")
	oldToken := a.CreateToken("{}")
	c.Close()
	wantText(t, a.WantStatus(a.Admin, 200, "POST", "/admin/certificates/authority/rotate?now=true", ""), `"State":"Retired"`)
	nodes[1].CatchUp(a)

	c = a.StartJoining(c.Dir, oldToken, nil)
	wantLogged(t, errcode.NodeAuthorityRetired, a, c)
	wantLogged(t, errcode.TokenUnknown, a, c)
	c.Close()

	c = a.StartJoining(c.Dir, a.CreateToken("{}"), nil)
	c.CatchUp(a)
	c.AwaitVoters(3)
	c.WantStatus(a.Admin, 200, "GET", "/databases/Shop/docs?id=kept", "")
}

func TestRotation_WarnsBeforeAuthorityExpires(t *testing.T) {
	t.Parallel()
	n := nodetest.Start(t, t.TempDir())
	n.Close()
	const warning = "authority expires soon"
	if log := n.Log.Await(t, ""); strings.Contains(log, warning) {
		t.Errorf("got an expiration warning for a new CA:\n%s", log)
	}
	agedNode, err := nodetest.TryStart(t, n.Dir, withClockOffset(cert.AuthorityLifetime-24*time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	agedNode.Log.Await(t, warning)
}

// A removed node cannot join again with the single-use token that it has already used. With a new
// token it joins as a new node, and so gets the tag C instead of B.
func TestRemoval_TheNodeNeedsANewToken(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	a := nodetest.Start(t, t.TempDir())
	singleUseToken := a.CreateToken(`{"MaxUses":1}`)
	b := a.StartJoining(t.TempDir(), singleUseToken, nil)
	b.AwaitVoters(2)
	a.WantStatus(a.Admin, 200, "DELETE", "/admin/cluster/node?nodeTag=B", "")
	b.Await("node B has left the cluster", b.Server.Security().NeedsToJoin)
	b.WantStatus(a.Admin, 403, "GET", "/databases", "")
	b.Close()

	b = a.StartJoining(b.Dir, singleUseToken, nil)
	wantLogged(t, errcode.TokenUsedUp, a, b)
	b.Close()
	b = a.StartJoining(b.Dir, a.CreateToken("{}"), nil)
	b.AwaitVoters(2)
	wantText(t, b.WantStatus(a.Admin, 200, "GET", "/cluster/topology", ""), fmt.Sprintf(`"C":%q`, b.URL))
}
