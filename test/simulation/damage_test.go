package simulation_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/test/virtual"
)

var damageSeedsFlag = flag.Uint64("damage-seeds", 0, "how many seeds TestDamage runs")

const (
	damagedFile   = dataDir + "/Databases/" + dbName + "/data"
	damageRecords = 18
)

// TestDamage damages one of three replicas under load and other faults. No client may read a wrong value,
// no acknowledged write may be lost, and the group must heal by itself.
func TestDamage(t *testing.T) {
	for i := range *damageSeedsFlag {
		t.Run(fmt.Sprint(*firstSeedFlag+i), func(t *testing.T) {
			t.Parallel()
			if result := runSeed(t, "TestDamageSeed", *firstSeedFlag+i); result.failed {
				t.Error(summarizeFailure(result.output))
			} else if result.covered["healing"] {
				t.Log("the replica was filled again")
			}
		})
	}
}

// TestDamageSeed runs one seed of TestDamage in this process.
func TestDamageSeed(t *testing.T) {
	if *seedFlag == 0 {
		t.Skip("no -seed")
	}
	simulate(t, func(sim *simulation) {
		sim.defaultObserver = true
		sim.consistency = consistency{startsStrict: sim.seed%4 < 2, encrypted: sim.seed%4 == 1}
		sim.settings = []string{"--Memory.LimitInMb=256"}
		sim.formCluster(3)
		d := &damageRun{sim: sim, victim: sim.nodes[sim.rand.IntN(3)], kind: virtual.Damage(sim.seed % 3)}
		if !sim.consistency.startsStrict {
			status, body := d.send(sim.nodes[0], "PUT", "/admin/configuration/settings", `{"Consistency.WriteConcern":"Majority"}`)
			if status >= 300 {
				sim.t.Fatal(body)
			}
		}
		sleep(time.Second)
		older := d.writeAll()
		d.writeAll()
		d.runWithFaults(older)
		sim.heal()
		d.checkHealed()
	})
}

// A damageRun is one seed of TestDamage. Each record is a document with an attachment, which one client
// overwrites with increasing versions.
type damageRun struct {
	sim      *simulation
	victim   *node
	kind     virtual.Damage
	handlers sync.Map // by *process
	records  [damageRecords]struct{ started, acknowledged atomic.Int64 }
	settled  int64 // the version that all replicas had before the damage
}

func (d *damageRun) send(n *node, method, path, body string) (status int, text string) {
	proc := n.current()
	if proc == nil || proc.Server == nil {
		return http.StatusServiceUnavailable, "the node is down"
	}
	stored, ok := d.handlers.Load(proc)
	if !ok {
		stored = api.New(api.Options{Server: proc.Server, Now: time.Now, Logger: d.sim.logger(n)})
		d.handlers.Store(proc, stored)
	}
	defer func() {
		r := recover()
		if r != nil && r != http.ErrAbortHandler { //nolint:errorlint // It is never wrapped.
			panic(r)
		}
		if r != nil || proc.dead.Load() {
			status, text = http.StatusServiceUnavailable, "the connection broke"
		}
	}()
	ctx, cancel := context.WithTimeout(d.sim.t.Context(), 5*time.Second)
	defer cancel()
	handler, _ := stored.(http.Handler)
	url := "http://" + n.address + "/databases/" + dbName + path
	status, text = virtual.Send(handler, httptest.NewRequestWithContext(ctx, method, url, strings.NewReader(body)), time.Second)
	if ctx.Err() != nil {
		return http.StatusGatewayTimeout, "the client gave up"
	}
	return status, text
}

func recordText(i int, version int64) string {
	return strings.Repeat(fmt.Sprintf("(record %d version %d)", i, version), 40)
}

var recordVersion = regexp.MustCompile(`\(record \d+ version (\d+)\)`)

// write stores the next version of record i on a node, and reports whether that was acknowledged.
func (d *damageRun) write(n *node, i int) bool {
	version := d.records[i].started.Add(1)
	status, body := d.send(n, "PUT", fmt.Sprint("/docs?id=r", i), `{"Text":"`+recordText(i, version)+`"}`)
	if status == http.StatusCreated {
		status, body = d.send(n, "PUT", fmt.Sprint("/attachments?name=a&id=r", i), recordText(i, version))
	}
	d.sim.tracef("%s writes version %d of record %d: %d %.200s", n.address, version, i, status, body)
	if status == http.StatusCreated {
		d.records[i].acknowledged.Store(version)
	}
	return status == http.StatusCreated
}

// read describes what is wrong with record i on a node. isRefused reports that it returned no value.
func (d *damageRun) read(n *node, i int, oldest int64) (problem string, isRefused bool) {
	for _, path := range []string{"/docs?id=r", "/attachments?name=a&id=r"} {
		status, body := d.send(n, "GET", fmt.Sprint(path, i), "")
		var version int64
		if match := recordVersion.FindStringSubmatch(body); match != nil {
			version, _ = strconv.ParseInt(match[1], 10, 64)
		}
		if version < oldest || version > d.records[i].started.Load() || !strings.Contains(body, recordText(i, version)) {
			problem = fmt.Sprintf("%s%d on %s is %d %.300s, want version %d or later", path, i, n.address, status, body, oldest)
			return problem, status >= http.StatusTooManyRequests
		}
	}
	return "", false
}

// writeAll gives all replicas the next version of all records, and returns the victim's data file.
func (d *damageRun) writeAll() []byte {
	for i := range damageRecords {
		if !d.write(d.sim.nodes[i%3], i) {
			d.sim.t.Fatal("a write has failed without a fault")
		}
	}
	d.settled++
	sleep(time.Second)
	d.sim.must("flush", d.victim.current().db(d.sim.t.Context()).Env().Flush())
	file, err := vfs.ReadFile(d.victim.disk, damagedFile)
	d.sim.must("read the data file", err)
	return file
}

// runClient writes a third of the records on one node, and reads all records on any node.
func (d *damageRun) runClient(number int, until time.Time) {
	random := rand.New(rand.NewPCG(d.sim.seed, uint64(number)<<8|21))
	for time.Now().Before(until) {
		sleep(time.Duration(random.IntN(300)) * time.Millisecond)
		i := random.IntN(damageRecords)
		if random.IntN(4) == 0 {
			d.write(d.sim.nodes[number], i-i%3+number)
			continue
		}
		oldest := d.settled
		if d.sim.consistency.startsStrict {
			oldest = d.records[i].acknowledged.Load()
		}
		n := []*node{d.victim, d.sim.nodes[random.IntN(3)]}[random.IntN(2)]
		if problem, isRefused := d.read(n, i, oldest); problem != "" && !isRefused {
			d.sim.reportViolation("wrong value", "%s", problem)
		}
	}
}

// resourceFaults lists the faults that only TestDamage has.
var resourceFaults = []fault{
	{"slow link", func(f *faultRun) {
		to := f.sim.nodes[f.rand.IntN(3)].address
		f.sim.network.LimitLink(f.node.address, to, 10_000+f.rand.IntN(200_000))
		sleep(f.randomDuration(10 * time.Second))
		f.sim.network.LimitLink(f.node.address, to, 0)
	}},
	{"exhausted memory", func(f *faultRun) {
		if proc := f.node.current(); proc != nil && proc.Server != nil {
			for range 2 {
				account := proc.Memory().Open(memory.Holder{Kind: memory.Job})
				defer account.Close()
				account.ForceGrow(account.BytesMax())
			}
			sleep(f.randomDuration(10 * time.Second))
		}
	}},
}

func (d *damageRun) runWithFaults(older []byte) {
	sim := d.sim
	synctest.Wait()
	d.victim.disk.Corrupt(damagedFile, func(file []byte) []byte { return d.kind.Apply(sim.rand, file, older) })
	sim.tracef("%s has damage of kind %d", d.victim.address, d.kind)
	sleep(50 * time.Millisecond) // the trust period of ADR 0175

	names := []string{"restart", "node cut off", "full disk", "leadership transfer", "power cut"}
	choices := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return !slices.Contains(names, f.name) })
	choices = append(choices, resourceFaults...)
	p := plan{length: 8 * time.Second, networkFaults: clustertest.Faults{DelayMax: 3 * time.Millisecond}}
	for at := time.Duration(0); ; {
		if at += time.Duration(sim.rand.Int64N(int64(p.length * 2 / 3))); at > p.length {
			break
		}
		e := event{at: at, number: len(p.events), node: sim.rand.IntN(3), fault: &choices[sim.rand.IntN(len(choices))]}
		p.events = append(p.events, e)
	}
	for i := range sim.nodes {
		sim.clients.Go(func() { d.runClient(i, time.Now().Add(p.length)) })
	}
	sim.runPlan(p)
}

func (d *damageRun) checkHealed() {
	sim := d.sim
	sim.waitUntil("the group has healed", 5*time.Minute, func() string {
		sleep(time.Second)
		for _, n := range sim.nodes {
			// This stands in for the weekly scrub.
			result, err := n.current().Integrity().Scrub(sim.t.Context(), func(_, _ int64) {})
			if err != nil || len(result.Problems) > 0 {
				return fmt.Sprint(n.address, result.Problems, err)
			}
		}
		for _, n := range sim.nodes {
			for i := range damageRecords {
				if problem, _ := d.read(n, i, d.records[i].acknowledged.Load()); problem != "" {
					return problem
				}
			}
		}
		if !d.write(d.victim, slices.Index(sim.nodes, d.victim)) {
			return "the replica takes no writes"
		}
		return ""
	})
	sim.checkVerification(d.victim.current())
	if slices.ContainsFunc(d.victim.disk.Files(), func(name string) bool { return strings.Contains(name, "/Former/") }) {
		sim.t.Log("exercised: healing")
	}
}
