//go:build operations && linux

package faults_test

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/rookerydb/rookery/test/nodes"
)

const (
	diskBytes        = 256 << 20
	day              = 24 * time.Hour
	adminCertificate = "A/certificates/admin.pem"
	totalsMap        = "map('Orders', o => ({ Total: o.Total }))"
)

func order(total int, text string) nodes.Object {
	return nodes.Object{"Total": total, "Text": text, "@metadata": nodes.Object{"@collection": "Orders"}}
}

func (f *fixture) putOrder(node int, id, text string) {
	body, err := json.Marshal(order(1, text))
	f.must(err)
	f.run("document", "put", f.db(node), id, f.write("order.json", string(body)))
}

func (f *fixture) putIndex(name, source string) {
	f.run("index", "put", f.db(nodeA), f.write("map.js", source), "--name", name)
}

// keepWriting writes new documents to node C until the test ends.
func (f *fixture) keepWriting(sizeBytes int) (stop func()) {
	return f.repeat(250*time.Millisecond, func(ctx context.Context) {
		noise := make([]byte, sizeBytes/2)
		rand.Read(noise)
		_ = f.Do(ctx, nodeC, "PUT docs?id=orders/", order(1, hex.EncodeToString(noise)), nil) // the fault may fail it
	})
}

// hooksVariable returns the environment variable that makes a node follow setHooks.
func (f *fixture) hooksVariable() string { return "ROOKERY_TEST_FAULTS=" + f.path("faults.json") }

// setHooks replaces the injected faults. The type faults of package launch defines the fields.
func (f *fixture) setHooks(hooks nodes.Object) {
	text, err := json.Marshal(hooks)
	f.must(err)
	f.write("faults.json", string(text))
}

// inject restarts node C with hooks, and then sets them.
func (f *fixture) inject(hooks nodes.Object) (cure func()) {
	f.restartWith(fmt.Sprintf(`exec env '%s' "$@"`, f.hooksVariable()))
	f.waitForPeers()
	f.putOrder(nodeC, "orders/1", "")
	f.setHooks(hooks)
	return func() { f.setHooks(nodes.Object{}) }
}

func killNode(f *fixture) func() {
	f.Kill(nodeC)
	return func() { f.Restart(nodeC) }
}

func killTwoNodes(f *fixture) func() {
	f.Kill(nodeB)
	f.Kill(nodeC)
	return func() { f.Restart(nodeB) }
}

func cutLink(f *fixture) func() {
	f.Cut(nodes.Cut{From: nodeA, To: nodeB})
	return f.Heal
}

func pauseLeaders(f *fixture) func() {
	for range 3 {
		leader := f.Leader()
		waitForSuccessor := func(node int) {
			f.wait("another node leads", 0, func() bool {
				tag := f.LeaderSeenBy(node)
				return tag != "" && tag != nodes.Tag(leader)
			})
		}
		f.Signal(leader, syscall.SIGSTOP)
		waitForSuccessor((leader + 1) % nodes.Count)
		f.Signal(leader, syscall.SIGCONT)
		waitForSuccessor(leader)
	}
	return func() {}
}

func killRepeatedly(f *fixture) func() {
	for i := range 3 {
		f.Kill(nodeC)
		f.Restart(nodeC)
		f.wait("the start is counted", 0, func() bool { return f.shows(nodeC, above("unclean_starts_total", float64(i))) })
	}
	return func() {}
}

func advanceClock(f *fixture) func() { return f.inject(nodes.Object{"ClockOffset": 10 * time.Second}) }

func changeTimeout(f *fixture) func() {
	f.restartWith(`exec "$@" --Cluster.OperationTimeoutInSec=17`)
	return f.restart
}

// occupyDisk moves node C to a tmpfs that only its process sees, and leaves freeBytes of it free.
func (f *fixture) occupyDisk(freeBytes int64) (cure func()) {
	if out, err := exec.Command("unshare", "-rm", "mount", "-t", "tmpfs", "tmpfs", f.dir).CombinedOutput(); err != nil {
		f.t.Skipf("cannot mount a tmpfs in a user namespace: %v: %s", err, out)
	}
	dir := f.dataDir(nodeC)
	// The working directory still refers to the files that the mount hides.
	f.restartWith(fmt.Sprintf(
		`exec unshare -rm sh -ec 'cd "$0"; mount -t tmpfs -o size=%d tmpfs "$0"; cp -a . "$0"; cd /; exec "$@"' '%s' "$@"`,
		diskBytes, dir))
	f.waitForPeers()
	f.putOrder(nodeC, "orders/1", "")
	file, err := os.Create(fmt.Sprintf("/proc/%d/root%s/filler", f.PID(nodeC), dir))
	f.must(err)
	defer file.Close()
	n, err := file.Write(make([]byte, diskBytes))
	if !errors.Is(err, syscall.ENOSPC) {
		f.t.Fatalf("filling the disk returned %v, want ENOSPC", err)
	}
	f.must(file.Truncate(int64(n) - freeBytes))
	return func() { f.must(os.Remove(file.Name())) }
}

func fillMostOfDisk(f *fixture) func() { return f.occupyDisk(diskBytes / 20) }

func fillDisk(f *fixture) func() {
	free := f.occupyDisk(0)
	stop := f.keepWriting(1 << 20)
	return func() {
		stop()
		free()
		f.keepWriting(100)
	}
}

func delayDisk(delay time.Duration) func(*fixture) func() {
	return func(f *fixture) func() {
		cure := f.inject(nodes.Object{"DiskDelay": delay})
		f.keepWriting(100)
		return cure
	}
}

// limitMemory raises the threshold above the available memory. A real limit would need a cgroup.
func limitMemory(f *fixture) func() {
	f.restartWith(`exec "$@" --Memory.LowMemoryLimitInMb=16777216`)
	return f.restart
}

// leakMemory shortens the rule's half hour, which is not a setting, with a fast clock.
func leakMemory(f *fixture) func() {
	speed := 1
	if isShortened() {
		speed = 20
	}
	f.setHooks(nodes.Object{"ClockGain": speed - 1, "LeakBytesPerSecond": speed * 300_000})
	// Frequent collections keep the heap profile current, also on the fast clock.
	f.startSingle("A", f.urls[nodeA], []string{f.hooksVariable(), "GOGC=10"})
	return func() { f.setHooks(nodes.Object{"ClockGain": speed - 1}) }
}

func exhaustFiles(f *fixture) func() {
	const limit = 300
	pid := strconv.Itoa(f.PID(nodeC))
	setLimit := func(n int) { f.must(exec.Command("prlimit", "--pid", pid, fmt.Sprintf("--nofile=%d:", n)).Run()) }
	setLimit(limit)
	open, err := os.ReadDir("/proc/" + pid + "/fd")
	f.must(err)
	for range limit*9/10 - len(open) {
		conn, err := net.Dial("tcp", strings.TrimPrefix(f.urls[nodeC], "http://"))
		f.must(err)
		f.t.Cleanup(func() { conn.Close() })
		_, err = io.WriteString(conn, "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n")
		f.must(err)
	}
	return func() { setLimit(3 * limit) }
}

func addCostlyIndex(f *fixture) func() {
	f.startSingle("A", f.urls[nodeA], []string{"GOMAXPROCS=1"})
	f.run("database", "create", f.db(nodeA))
	var puts []nodes.Object
	for i := range 30_000 {
		puts = append(puts, nodes.Put(strconv.Itoa(i), order(i, "")))
	}
	body, err := json.Marshal(nodes.Batch(puts...))
	f.must(err)
	resp, err := f.http.Post(f.urls[nodeA]+"/databases/db/bulk_docs", "application/json", bytes.NewReader(body))
	f.must(err)
	resp.Body.Close()
	if resp.StatusCode >= http.StatusBadRequest {
		f.t.Fatalf("put documents: %s", resp.Status)
	}
	f.putIndex("Costly", "map('Orders', o => ({ A: 'ab'.repeat(3e4).split('').sort().length }))")
	return func() { f.run("index", "disable", f.db(nodeA), "Costly") }
}

func useWrongKey(f *fixture) func() {
	key := strings.Repeat("right-key", 4)[:32]
	f.settings = append(f.settings, "--Security.UnsecuredEncryption.Allowed=true", "--Security.MasterKey.Path="+f.write("master.key", key))
	stop := f.startSingle("A", f.urls[nodeA], nil)
	f.run("database", "create", f.db(nodeA), "--encrypted")
	f.putOrder(nodeA, "orders/1", "")
	stop()
	f.write("master.key", strings.ToUpper(key))
	stop = f.startSingle("A", f.urls[nodeA], nil)
	return func() {
		stop()
		f.write("master.key", key)
		f.startSingle("A", f.urls[nodeA], nil)
		f.putOrder(nodeA, "orders/2", "")
	}
}

func flipPage(f *fixture) func() {
	marker := rand.Text()
	f.putOrder(nodeC, "orders/1", strings.Repeat("x", 20_000)+marker)
	f.wait("the document is replicated", 0, func() bool {
		return f.Do(f.t.Context(), nodeA, "GET docs?id=orders/1", nil, nil) == nil &&
			f.Do(f.t.Context(), nodeB, "GET docs?id=orders/1", nil, nil) == nil
	})
	f.Stop(nodeC)
	file := filepath.Join(f.dataDir(nodeC), "Databases", nodes.Database, "data")
	data := f.read(file)
	at := bytes.Index(data, []byte(marker))
	if at < 0 {
		f.t.Fatalf("%s lacks the document", file)
	}
	data[at] ^= 1
	f.must(os.WriteFile(file, data, 0o600))
	f.Restart(nodeC)
	f.wait("a read finds the damage", 0, func() bool {
		err := f.Do(f.t.Context(), nodeC, "GET docs?id=orders/1", nil, nil)
		return err != nil && strings.Contains(err.Error(), "checksum")
	})
	return func() {
		f.run("database", "replica", "remove", f.db(nodeA), "C", "--yes")
		f.wait("the replica is added again", 0, func() bool {
			return f.command(f.t.Context(), "database", "replica", "add", f.db(nodeA), "C").Run() == nil
		})
		f.WaitUntil("the document is back", func() error { return f.Do(f.t.Context(), nodeC, "GET docs?id=orders/1", nil, nil) })
	}
}

func stallReplication(f *fixture) func() {
	f.Cut(nodes.Cut{From: nodeC, To: nodeA, Traffic: nodes.Replication})
	f.keepWriting(100)
	return f.Heal
}

func addThrowingIndex(f *fixture) func() {
	f.putOrder(nodeA, "orders/1", "")
	f.putIndex("Totals", "map('Orders', o => { if (o.Total) throw new Error('planted'); return { Total: o.Total } })")
	return func() { f.putIndex("Totals", totalsMap) }
}

func pauseIndex(f *fixture) func() {
	f.putIndex("Totals", totalsMap)
	f.WaitUntil("the index is paused", func() error { return f.command(f.t.Context(), "index", "pause", f.db(nodeC), "Totals").Run() })
	f.putOrder(nodeC, "orders/1", "")
	return func() { f.run("index", "resume", f.db(nodeC), "Totals") }
}

func stopETLTarget(f *fixture) func() {
	f.startSingle("A", f.urls[nodeA], nil)
	f.run("database", "create", f.db(nodeA))
	target := "http://" + f.freeAddress()
	stop := f.startSingle("target", target, nil)
	f.run("database", "create", target+"/copy")
	f.run("connection-string", "put", f.db(nodeA), "target", "--rookery", target+"/copy")
	f.run("etl", "put", f.db(nodeA), "copy", "--to", "target", "--collection", "Orders")
	f.putOrder(nodeA, "orders/1", "")
	f.wait("the task works", 0, func() bool { return f.shows(nodeA, above(`task_processed_total{database="db",kind="RavenEtl"`, 0)) })
	stop()
	f.putOrder(nodeA, "orders/2", "")
	return func() { f.startSingle("target", target, nil) }
}

func stopWorker(f *fixture) func() {
	f.run("subscription", "create", f.db(nodeA), "mail", "from Orders", "--node", "A")
	work := func() { f.run("subscribe", f.db(nodeA), "--name", "mail", "--until-caught-up") }
	f.putOrder(nodeA, "orders/1", "")
	work()
	f.putOrder(nodeA, "orders/2", "")
	return work
}

func putPoisonDocument(f *fixture) func() {
	webhook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err != nil || bytes.Contains(body, []byte("poison")) {
			w.WriteHeader(http.StatusUnprocessableEntity)
		}
	}))
	f.t.Cleanup(webhook.Close)
	f.run("subscription", "create", f.db(nodeA), "mail", "from Orders", "--node", "A", "--retries", "1", "--webhook", webhook.URL)
	f.putOrder(nodeA, "orders/1", "poison")
	return func() { f.run("subscription", "discard", f.db(nodeA), "mail", "--all") }
}

// blockBackupTarget replaces the target folder with a file, because permissions do not stop root.
func blockBackupTarget(f *fixture) func() {
	f.startSingle("A", f.urls[nodeA], nil)
	f.run("database", "create", f.db(nodeA))
	f.putOrder(nodeA, "orders/1", "")
	target := f.path("backups")
	f.run("backup", "schedule", f.db(nodeA), "nightly", target, "--no-continuous", "--no-drill")
	backup := []string{"backup", "run", f.db(nodeA), "nightly"}
	f.run(backup...)
	f.must(os.Rename(target, target+".moved"))
	f.write("backups", "")
	if f.command(f.t.Context(), backup...).Run() == nil {
		f.t.Fatal("the backup succeeded without its target")
	}
	return func() {
		f.must(os.Remove(target))
		f.must(os.Rename(target+".moved", target))
		f.run(backup...)
	}
}

func installShortCertificate(f *fixture) func() {
	f.urls[nodeA] = "https://" + f.freeAddress()
	f.startSingle("A", f.urls[nodeA], nil, "--Security.Certificate.Path="+f.writeCertificate(3*day))
	admin, err := tls.LoadX509KeyPair(f.path(adminCertificate), f.path(adminCertificate))
	f.must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(f.read(f.path("A/certificates/ca.pem")))
	f.http.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{admin}}}
	return func() { f.writeCertificate(90 * day) }
}

// writeCertificate writes a server certificate with its key, and returns the path.
func (f *fixture) writeCertificate(validity time.Duration) string {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	f.must(err)
	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: "db.example"},
		DNSNames:    []string{"db.example"},
		NotBefore:   time.Now().Add(-time.Hour),
		NotAfter:    time.Now().Add(validity),
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	f.must(err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	f.must(err)
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
	text = append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...)
	return f.write("server.pem", string(text))
}
