package limits

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

var (
	binaryFlag = flag.String("binary", "", "the absolute path of rookery")
	memoryFlag = flag.Int64("memory", 512, "the memory of the node, in MiB")
	cgroupFlag = flag.String("cgroup", "", "the cgroup below which the test creates its own")
)

const (
	clients       = 32
	probeDatabase = "probes"
	probeTimeMax  = time.Second
)

// A testCase is a request that is sent once, and then by all clients at once.
type testCase struct {
	name string
	// database names a fixture. If it is empty, the case gets a new database.
	database string
	// target is as in request. Each "#" in it becomes the number of the client.
	target string
	header http.Header
	// body returns a body of about the given size. The case runs with several sizes.
	body func(bytes int) string
	text string // a fixed body
	// mayBeRefused allows that even the smallest request gets a status in the 400s.
	mayBeRefused bool
	// creates is the number of documents that a successful request adds, if that is known.
	creates int
	// isGenerated selects smaller bodies, and allows the errors of nonsensical requests.
	isGenerated bool
}

func (c *testCase) route() string {
	target, _, _ := strings.Cut(c.target, "?")
	if strings.Contains(target, " /") {
		return target
	}
	return strings.Replace(target, " ", " /databases/{db}/", 1)
}

// readRoutes returns the second column of a table whose first column has routes.
func readRoutes(t *testing.T, path string) map[string]string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	routes := map[string]string{}
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n")[1:] {
		route, rest, _ := strings.Cut(line, "\t")
		routes[route] = rest
	}
	return routes
}

func TestRoutes_HaveCaseOrExemption(t *testing.T) {
	routes := readRoutes(t, "../../internal/server/api/testdata/access.tsv")
	covered := readRoutes(t, "testdata/routes.txt")
	for _, c := range dataCases() {
		covered[c.route()] = c.name
	}
	for route := range routes {
		if covered[route] == "" {
			t.Errorf("%s needs a case in cases_test.go, or a line in testdata/routes.txt", route)
		}
	}
	for route := range covered {
		if routes[route] == "" {
			t.Errorf("%s is not a route", route)
		}
	}
}

func TestNode(t *testing.T) {
	n := &node{bodyBytesMax: int(min(*memoryFlag<<20/8, 256<<20)) - 4096}
	n.runAll(t)
	n.process.Kill()
	n.start()
	if got := n.countDocuments(t, probeDatabase); got < n.probes {
		t.Errorf("%d of %d small documents remain after a crash", got, n.probes)
	}
}

func TestPlayground(t *testing.T) {
	n := &node{bodyBytesMax: 1<<20 - 4096, isPlayground: true}
	n.settings = []string{"--Playground.Enabled=true", "--Playground.MaxRequestsPerSec=100000", "--Playground.TrustedProxies=127.0.0.1"}
	n.runAll(t)
}

func (n *node) runAll(t *testing.T) {
	t.Helper()
	if *binaryFlag == "" {
		t.Skip(`run with "make limits"`)
	}
	n.t, n.dir, n.fixtures = t, t.TempDir(), map[string]bool{}
	n.group = newCgroup(t, *memoryFlag<<20)
	n.start()
	for _, c := range slices.Concat(dataCases(), n.generatedCases(t)) {
		t.Run(strings.ReplaceAll(c.name, "/", "."), func(t *testing.T) { n.runCase(t, c) })
		select {
		case <-n.process.Exited():
			log := n.process.Log()
			t.Errorf("the node has died in %q:\n%s", c.name, log[max(0, len(log)-500):])
			n.start()
			if n.isPlayground {
				clear(n.fixtures)
			}
		default:
		}
	}
}

func (n *node) runCase(t *testing.T, c testCase) {
	t.Helper()
	n.prepare(t, probeDatabase)
	if c.database == "" {
		c.database = fmt.Sprint("scratch", n.probes)
		defer n.send(t.Context(), request{target: "DELETE /admin/databases", body: fmt.Sprintf(`{"DatabaseNames":[%q],"HardDelete":true}`, c.database)})
	}
	n.prepare(t, c.database)
	c.mayBeRefused = c.mayBeRefused || c.isGenerated || n.isPlayground
	if c.body == nil {
		n.runRound(t, &c, clients, c.text)
		return
	}
	concurrentBytes := n.bodyBytesMax / 8
	switch {
	case n.isPlayground:
		concurrentBytes = n.bodyBytesMax
	case c.isGenerated:
		concurrentBytes = n.bodyBytesMax / 64
	}
	n.runRound(t, &c, clients, c.body(concurrentBytes))
	// The most dangerous body is the largest that is not refused for its size.
	c.mayBeRefused = true
	for bytes := n.bodyBytesMax; bytes > concurrentBytes; bytes = bytes * 2 / 3 {
		c.target = strings.ReplaceAll(c.target, "#", "#-")
		if statuses := n.runRound(t, &c, 1, c.body(bytes)); statuses[http.StatusRequestEntityTooLarge] == 0 {
			break
		}
	}
}

// runRound sends a number of requests at once, and returns how often each status occurred.
func (n *node) runRound(t *testing.T, c *testCase, count int, body string) map[int]int {
	t.Helper()
	before := 0
	if c.creates > 0 {
		before = n.countDocuments(t, c.database)
	}
	responses := make([]response, count)
	o := n.observe(func() {
		var requests sync.WaitGroup
		for i := range responses {
			number := strings.NewReplacer("#", strconv.Itoa(i))
			r := request{database: number.Replace(c.database), target: number.Replace(c.target), header: c.header, body: body, client: i + 1}
			requests.Go(func() { responses[i] = n.send(t.Context(), r) })
		}
		requests.Wait()
		if err := n.awaitIdle(t.Context(), c.database); err != nil {
			t.Errorf("background work does not end: %v", err)
		}
	})
	statuses, served := map[int]int{}, 0
	for _, r := range responses {
		statuses[r.status]++
		// A playground cuts off a response at its time limit.
		isCutOff := r.status == 0 && !n.isPlayground
		// A script that exceeds its own limit gets 500, like any script that fails.
		isScriptLimit := strings.Contains(r.start, "script stopped: over the limit")
		isFailure := isCutOff || r.status >= 500 && !c.isGenerated && !isScriptLimit
		if r.status/100 == 2 {
			served++
		} else if isFailure && statuses[r.status] == 1 {
			t.Errorf("got %d %.400s", r.status, r.start)
		}
	}
	t.Logf("%d x %d KiB: statuses %v, peak %d MiB, slowest probe %d ms", count, len(body)>>10, statuses, o.peakBytes>>20, o.slowestProbe.Milliseconds())
	if o.probeErr != nil {
		t.Fatalf("a small request failed: %v", o.probeErr)
	}
	if o.slowestProbe > probeTimeMax {
		t.Errorf("a small request took %v", o.slowestProbe)
	}
	if served == 0 && !c.mayBeRefused {
		t.Errorf("no request was served: %.400s", responses[0].start)
	}
	if c.creates > 0 {
		if got := n.countDocuments(t, c.database) - before; got != served*c.creates {
			t.Errorf("%d successful requests have added %d documents", served, got)
		}
	}
	return statuses
}
