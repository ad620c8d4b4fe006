package node_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/server/security/join"
	"github.com/rookerydb/rookery/internal/server/seed"
)

// seedFixture starts nodes with identical settings. It is also their network, and resolves the
// stable names of the seeds to the ports of the running nodes.
type seedFixture struct {
	*certFixture
	admin      *cert.Pair
	urls, dirs []string
	settings   []string
	addresses  sync.Map
}

func newSeedFixture(t *testing.T, count int) *seedFixture {
	t.Helper()
	f := &seedFixture{certFixture: newCertFixture(t)}
	f.admin = f.newCert()
	for i := range count {
		f.urls = append(f.urls, fmt.Sprintf("https://seed%d.test:8080", i))
		f.dirs = append(f.dirs, t.TempDir())
	}
	f.settings = []string{
		"--Cluster.Seeds=" + strings.Join(f.urls, ";"),
		"--Cluster.SecretFile=" + f.writeFile("secret", seed.GenerateSecret()),
		"--Security.WellKnownIssuers.Admin=" + f.writeFile("ca.pem", cert.PEM(f.ca.Leaf)),
	}
	return f
}

func (f *seedFixture) Dial(ctx context.Context, address string) (net.Conn, error) {
	target, ok := f.addresses.Load("https://" + address)
	if !ok {
		return nil, errors.New("the node is down")
	}
	return new(net.Dialer).DialContext(ctx, "tcp", target.(string))
}

func (f *seedFixture) tryStartSeed(i int, disk vfs.FS, settings ...string) (*nodetest.Node, error) {
	return nodetest.TryStart(f.t, f.dirs[i], func(o *node.Options) {
		o.URL, o.Network, o.FS = f.urls[i], f, disk
		f.addresses.Store(o.URL, o.Listeners[0].Addr().String())
	}, append(f.settings, settings...)...)
}

func (f *seedFixture) startSeed(i int, disk vfs.FS, settings ...string) *nodetest.Node {
	f.t.Helper()
	n, err := f.tryStartSeed(i, disk, settings...)
	f.must(err)
	kill := n.Close
	n.Close = func() { f.addresses.Delete(f.urls[i]); kill() }
	return n
}

// startFounded starts a seed that already has a cluster of its own.
func (f *seedFixture) startFounded(i int, settings ...string) *nodetest.Node {
	f.t.Helper()
	f.startSeed(i, nil, "--Cluster.Seeds=", "--Cluster.SecretFile=").Close()
	return f.startSeed(i, nil, settings...)
}

// send sends a request such as "GET /livez" as a kubelet does: to the IP address, and without
// verifying the server. It returns the status and the body.
func (f *seedFixture) send(n *nodetest.Node, client *cert.Pair, request, body string) string {
	f.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	req, err := http.NewRequestWithContext(f.t.Context(), method, n.URL+path, strings.NewReader(body))
	f.must(err)
	config := &tls.Config{InsecureSkipVerify: true}
	if client != nil {
		config.Certificates = []tls.Certificate{*client.TLS()}
	}
	resp, err := (&http.Transport{TLSClientConfig: config, DisableKeepAlives: true, ForceAttemptHTTP2: true}).RoundTrip(req)
	f.must(err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	f.must(err)
	return fmt.Sprintf("status %d %s", resp.StatusCode, text)
}

func (f *seedFixture) awaitReadiness(n *nodetest.Node, want string) {
	f.t.Helper()
	for deadline := time.Now().Add(45 * time.Second); ; <-time.After(100 * time.Millisecond) {
		got := f.send(n, nil, "GET /readyz", "")
		if strings.Contains(got, want) {
			return
		}
		if time.Now().After(deadline) {
			f.t.Fatalf("/readyz = %q, want %q\n%s", got, want, n.Log.Await(f.t, ""))
		}
	}
}

func (f *seedFixture) awaitOneCluster(nodes ...*nodetest.Node) (id string) {
	f.t.Helper()
	for _, n := range nodes {
		f.awaitReadiness(n, "status 200")
		n.AwaitVoters(len(nodes))
		id = nodes[0].Server.Cluster().State().ClusterID
		if st := n.Server.Cluster().State(); st.ClusterID != id || len(st.Nodes) != len(nodes) {
			f.t.Fatalf("got cluster %s with nodes %+v, want cluster %s", st.ClusterID, st.Nodes, id)
		}
	}
	return id
}

func TestSeeds_WaitingNodeIsLiveAndJoinsOnlyWithTheSecret(t *testing.T) {
	tiertest.Medium(t)
	f := newSeedFixture(t, 2)
	b := f.startSeed(1, nil)
	a := f.startSeed(0, nil, "--Cluster.SecretFile="+f.writeFile("wrong", seed.GenerateSecret()))
	wantLogged(t, errcode.ClusterSecretMismatch, a, b)
	for request, want := range map[string]string{
		"GET /livez":       "status 200 ok",
		"GET /setup/alive": "status 200 ok",
		"GET /readyz":      "status 503 [-]joined failed\n[-]caught-up failed\nnot ready",
		"GET /readyz?verbose&exclude=joined,caught-up": "status 200 [+]joined excluded\n[+]databases ok",
		"GET /readyz?exclude=typo":                     "status 400",
		"GET /build/version?health=check":              "status 503",
		"GET /databases/Shop/docs?id=a":                "status 503",
	} {
		wantText(t, f.send(a, nil, request, ""), want)
	}
	wantText(t, f.send(a, f.admin, "PUT /admin/databases?name=Shop", `{"DatabaseName":"Shop"}`), "has not joined")
	a.Close()
	f.awaitOneCluster(f.startSeed(0, nil), b)
}

func TestSeeds_BothSidesRejectAWrongProof(t *testing.T) {
	f := newSeedFixture(t, 1)
	a := f.startFounded(0)
	config := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{seed.Protocol}, Certificates: []tls.Certificate{*f.admin.TLS()}}
	conn, err := tls.Dial("tcp", strings.TrimPrefix(a.URL, "https://"), config)
	f.must(err)
	defer conn.Close()
	f.must(join.Send(conn, seed.Request{}))
	err = join.Receive(conn, &seed.Response{})
	if rest, _ := io.ReadAll(conn); errcode.Of(err) != errcode.ClusterSecretMismatch || len(rest) > 0 {
		t.Errorf("got %v and %q, want only a refusal", err, rest)
	}

	echo, err := tls.Listen("tcp", "127.0.0.1:0", config)
	f.must(err)
	defer echo.Close()
	go func() {
		if conn, err := echo.Accept(); err == nil {
			defer conn.Close()
			_, _ = io.Copy(conn, conn)
		}
	}()
	f.addresses.Store("https://echo.test:1", echo.Addr().String())
	if _, err := a.Server.Security().FetchSeedStatus(t.Context(), "echo.test:1"); errcode.Of(err) != errcode.ClusterSecretMismatch {
		t.Errorf("a seed that echoes the proof: got %v, want a mismatch", err)
	}
}

func TestSeeds_BadSettingsPreventTheStart(t *testing.T) {
	f := newSeedFixture(t, 1)
	for setting, want := range map[string]string{
		"--Cluster.Seeds=":                          "set Cluster.Seeds",
		"--Cluster.Seeds=;":                         "1 to 64 URLs",
		"--Cluster.Seeds=http://a":                  "https URLs",
		"--Cluster.Seeds=https://a;https://A:443/":  "twice",
		"--Cluster.Join=https://a":                  "remove one",
		"--Security.Certificate.KeyPath=key":        "set Security.Certificate.Path",
		"--Cluster.SecretFile=":                     "rookery cluster secret",
		"--Cluster.SecretFile=" + f.dir + "/absent": "cannot read Cluster.SecretFile",
		"--Cluster.SecretFile=" + f.dir:             "32 to 4096 bytes",
	} {
		_, err := f.tryStartSeed(0, nil, setting, "--RunInMemory=true")
		wantText(t, fmt.Sprint(err), want)
	}
}

func TestAllowGroupAccess_AcceptsOnlyTheGroup(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs file modes")
	}
	f := newSeedFixture(t, 1)
	a := f.startFounded(0)
	a.Close()
	const allow = "--Security.AllowGroupAccess=true"
	for _, file := range []string{a.Dir + "/master.key", a.Dir + "/certificates/node.pem", f.dir + "/secret"} {
		f.must(os.Chmod(file, 0o664))
		_, err := f.tryStartSeed(0, nil, allow)
		wantText(t, fmt.Sprint(err), file)
		f.must(os.Chmod(file, 0o660))
		_, err = f.tryStartSeed(0, nil)
		wantText(t, fmt.Sprint(err), file)
	}
	f.awaitReadiness(f.startSeed(0, nil, allow), "status 200")
}

func TestKeyPath_SwitchesWhenBothFilesAreReplaced(t *testing.T) {
	f := newSeedFixture(t, 1)
	writeKey := func(pair *cert.Pair) string {
		der, err := x509.MarshalPKCS8PrivateKey(pair.Key)
		f.must(err)
		return f.writeFile("tls.key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	}
	old, renewed := f.newCert(), f.newCert()
	sec := f.startSeed(0, nil, "--Security.Certificate.Path="+f.writeFile("tls.crt", cert.PEM(old.Leaf)),
		"--Security.Certificate.KeyPath="+writeKey(old)).Server.Security()
	f.writeFile("tls.crt", cert.PEM(renewed.Leaf))
	if err := sec.ReloadServerCertificate(t.Context()); err == nil || !sec.ServedCertificates()[0].Leaf.Equal(old.Leaf) {
		t.Errorf("with the old key: got %v, want an error and the old certificate", err)
	}
	writeKey(renewed)
	if err := sec.ReloadServerCertificate(t.Context()); err != nil || !sec.ServedCertificates()[0].Leaf.Equal(renewed.Leaf) {
		t.Errorf("with the new key: got %v, want the renewed certificate", err)
	}
}

func TestSeeds_FormOneClusterInAnyOrder(t *testing.T) {
	if testing.Short() {
		t.Skip("starts six clusters")
	}
	t.Parallel()
	for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		t.Run(fmt.Sprint(order), func(t *testing.T) {
			f := newSeedFixture(t, 3)
			first, second := f.startSeed(order[0], nil), f.startSeed(order[1], nil)
			second.Log.Await(t, "the node is down")
			f.awaitOneCluster(first, second, f.startSeed(order[2], nil))
		})
	}
}

func TestSeeds_EmptiedFirstSeedWaitsForItsReplacement(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for a node to be marked as down")
	}
	f := newSeedFixture(t, 3)
	a, b, c := f.startSeed(0, nil), f.startSeed(1, nil), f.startSeed(2, nil)
	id := f.awaitOneCluster(a, b, c)
	wantText(t, f.send(b, f.admin, "PUT /admin/databases?name=Shop&replicationFactor=3", `{"DatabaseName":"Shop"}`), "status 201")
	wantText(t, f.send(b, f.admin, "PUT /databases/Shop/docs?id=a", `{"Text":"kept"}`), "status 201")
	a.Close()
	b.Close()
	c.Close()

	f.dirs[0] = t.TempDir()
	a = f.startSeed(0, nil)
	a.Log.Await(t, "the node is down")
	b = f.startSeed(1, nil)
	f.awaitReadiness(b, "status 200") // without a majority
	c = f.startSeed(2, nil)
	a.Log.Await(t, "rookery node replace URL A")
	f.awaitReadiness(a, "[-]joined")
	wantText(t, f.send(b, f.admin, "POST /admin/cluster/replace?nodeTag=A", ""), "status 200")
	if got := f.awaitOneCluster(a, b, c); got != id || a.Server.NodeTag() != "A" {
		t.Errorf("got node %s of cluster %s, want node A of %s", a.Server.NodeTag(), got, id)
	}
	wantText(t, f.send(a, f.admin, "GET /databases/Shop/docs?id=a", ""), "kept")
}

// The founder or the joining node is stopped at each file that it replaces, and restarted.
func TestSeeds_InterruptedFoundingOrJoiningResumes(t *testing.T) {
	if testing.Short() {
		t.Skip("starts six clusters")
	}
	t.Parallel()
	for victim := range 2 {
		for step := range int32(3) {
			t.Run(fmt.Sprintf("node %d file %d", victim, step), func(t *testing.T) {
				f := newSeedFixture(t, 2)
				disk := errorfs.New(vfs.OS())
				n := f.startSeed(victim, disk)
				var renames atomic.Int32
				failed, fail := context.WithTimeout(t.Context(), time.Minute)
				defer fail()
				disk.Fail(func(op errorfs.Op) error {
					if op.Kind == errorfs.Rename && filepath.Base(filepath.Dir(op.Name)) == "certificates" && renames.Add(1) > step {
						fail()
						return errors.New("injected")
					}
					return nil
				})
				other := f.startSeed(1-victim, nil)
				if <-failed.Done(); renames.Load() <= step {
					t.Fatal("the node did not reach the file")
				}
				n.Close()
				f.awaitOneCluster(f.startSeed(victim, nil), other)
			})
		}
	}
}

func TestProbes_ReportOpeningDatabasesHangingDiskAndDrain(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for a disk stall to be noticed and forgotten")
	}
	f := newSeedFixture(t, 3)
	disk := errorfs.New(vfs.OS())
	a, b := f.startSeed(0, disk), f.startSeed(1, nil)
	f.awaitOneCluster(a, b, f.startSeed(2, nil))
	hang := func(path string) (resume func()) {
		resumed := make(chan error)
		disk.Fail(func(op errorfs.Op) error {
			if strings.Contains(op.Name, path) && op.HasKind(errorfs.MutatingKinds()...) {
				return &errorfs.WaitError{Until: resumed}
			}
			return nil
		})
		resume = sync.OnceFunc(func() { close(resumed) })
		t.Cleanup(resume)
		return resume
	}
	resume := hang("")
	f.awaitReadiness(a, "[-]disk")
	wantText(t, f.send(a, nil, "GET /livez", ""), "status 200")
	resume()
	f.awaitReadiness(a, "status 200")

	a.Close()
	wantText(t, f.send(b, f.admin, "PUT /admin/databases?name=Shop&replicationFactor=3", `{"DatabaseName":"Shop"}`), "status 201")
	wantText(t, f.send(b, f.admin, "PUT /databases/Shop/docs?id=a", `{"Text":"missed"}`), "status 201")
	resume = hang("/shop")
	defer resume()
	a = f.startSeed(0, disk)
	f.awaitReadiness(a, "[-]databases")
	f.awaitReadiness(a, "[-]caught-up")
	resume()
	f.awaitReadiness(a, "status 200")
	wantText(t, f.send(a, f.admin, "GET /databases/Shop/docs?id=a", ""), "missed")

	wantText(t, f.send(b, f.admin, "POST /admin/cluster/drain?nodeTag=A", ""), "status 20")
	f.awaitReadiness(a, "[-]draining")
}

func TestSeeds_ExistingClusterAdmitsASeedAndAnUnlistedNode(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for several polls")
	}
	f := newSeedFixture(t, 3)
	old := f.startSeed(1, nil, "--Cluster.Seeds=", "--Cluster.SecretFile=")
	id := old.Server.Cluster().State().ClusterID
	old.Close()
	twoSeeds := "--Cluster.Seeds=" + strings.Join(f.urls[:2], ";")
	old = f.startSeed(1, nil, twoSeeds)
	unlisted := f.startSeed(2, nil, twoSeeds)
	unlisted.Log.Await(t, "only when two seeds")
	if got := f.awaitOneCluster(f.startSeed(0, nil, twoSeeds), old, unlisted); got != id {
		t.Errorf("cluster = %s, want %s", got, id)
	}
}
