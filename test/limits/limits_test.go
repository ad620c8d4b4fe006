package limits

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

var (
	mixedFlag  = flag.Uint64("mixed", 4, "the number of rounds in which each client sends another case")
	binaryFlag = flag.String("binary", "", "the absolute path of rookery")
	baseFlag   = flag.String("base", "", "the absolute path of a released rookery, for TestRefusals")
	memoryFlag = flag.Int64("memory", 512, "the memory of the node, in MiB")
	cgroupFlag = flag.String("cgroup", "", "the cgroup below which the test creates its own")
)

const (
	clients       = 32
	probeDatabase = "probes"
	probeTimeMax  = time.Second
)

var ownLimitPattern = regexp.MustCompile("script stopped: over the limit|the playground allows|the playground's time limit")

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
	text string // a fixed body, with "$client" for the number of the client and "$dir" for a directory
	// mayBeRefused allows that even the smallest request exceeds a limit.
	mayBeRefused bool
	// isInvalid allows the status 400, which otherwise shows that a case tests nothing.
	isInvalid bool
	// creates is the number of documents that a successful request adds, if that is known.
	creates int
	// cleanup, if set, removes what the case has left on the disk.
	cleanup func(n *node, t *testing.T)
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

func (n *node) newRequest(c *testCase, client int, body string) request {
	number := strconv.Itoa(client)
	if c.body == nil {
		body = strings.NewReplacer("$client", number, "$dir", n.dir).Replace(body)
	}
	return request{
		database: strings.ReplaceAll(c.database, "#", number), target: strings.ReplaceAll(c.target, "#", number),
		header: c.header, body: body, client: client + 1,
	}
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
	n := newNode(t, *binaryFlag)
	n.runAll(t)
	n.process.Kill()
	n.start()
	if got := n.countDocuments(t, probeDatabase); got < n.probes {
		t.Errorf("%d of %d small documents remain after a crash", got, n.probes)
	}
}

func TestPlayground(t *testing.T) {
	n := newNode(t, *binaryFlag)
	n.bodyBytesMax = 1<<20 - 4096
	n.isPlayground = true
	n.settings = []string{"--Playground.Enabled=true", "--Playground.MaxRequestsPerSec=100000", "--Playground.TrustedProxies=127.0.0.1"}
	n.runAll(t)
}

// The bodies that a playground receives before its time limit starts must not use up its memory.
func TestPlayground_ServesConcurrentLargeBodies(t *testing.T) {
	n := newNode(t, *binaryFlag)
	n.settings = []string{"--Playground.Enabled=true", "--Playground.MaxBodySizeInKb=16384", "--Memory.LimitInMb=96"}
	n.start()
	body := fmt.Sprintf(`{"Text":%q}`, strings.Repeat("a", 4<<20))
	var group sync.WaitGroup
	for i := range 12 {
		group.Go(func() {
			r := n.send(t.Context(), request{target: fmt.Sprint("PUT /databases/Northwind/docs?id=d", i), body: body})
			if r.status != http.StatusCreated {
				t.Errorf("got %s, want 201", r)
			}
		})
	}
	group.Wait()
}

func (n *node) runAll(t *testing.T) {
	t.Helper()
	n.start()
	checkAlive := func(name string) {
		if log := n.restartIfDead(); log != "" {
			t.Errorf("the node has died in %q:\n%s", name, log[max(0, len(log)-500):])
		}
	}
	run := func(cases []testCase) {
		for _, c := range cases {
			t.Run(strings.ReplaceAll(c.name, "/", "."), func(t *testing.T) { n.runCase(t, c) })
			checkAlive(c.name)
		}
	}
	run(dataCases())
	for seed := range *mixedFlag {
		name := fmt.Sprint("mixed ", seed)
		t.Run(name, func(t *testing.T) { n.runMixed(t, seed) })
		checkAlive(name)
	}
	run(n.generatedCases(t))
}

// prepareCase creates the databases of c. The result deletes the one that only c uses.
func (n *node) prepareCase(t *testing.T, c *testCase) (cleanup func()) {
	t.Helper()
	n.prepare(t, probeDatabase)
	cleanup = func() {}
	if c.database == "" {
		c.database = fmt.Sprint("scratch", len(n.fixtures))
		body := fmt.Sprintf(`{"DatabaseNames":[%q],"HardDelete":true}`, c.database)
		cleanup = func() { n.send(t.Context(), request{target: "DELETE /admin/databases", body: body}) }
	}
	n.prepare(t, c.database)
	return cleanup
}

// runMixed lets each client send another case, with a random size.
func (n *node) runMixed(t *testing.T, seed uint64) {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 0))
	shared := testCase{isInvalid: true}
	defer n.prepareCase(t, &shared)()
	cases := slices.DeleteFunc(dataCases(), func(c testCase) bool {
		return strings.Contains(c.database, "#") || strings.Contains(c.target, " /admin/")
	})
	requests := make([]request, clients)
	for i := range requests {
		c := cases[random.IntN(len(cases))]
		c.database = cmp.Or(c.database, shared.database)
		n.prepare(t, c.database)
		if c.body != nil {
			c.text = c.body(n.bodyBytesMax / (1 + random.IntN(8)))
		}
		requests[i] = n.newRequest(&c, i, c.text)
	}
	n.runRequests(t, &shared, requests)
}

func (n *node) runCase(t *testing.T, c testCase) {
	t.Helper()
	if n.isPlayground && c.isGenerated && c.database == "" { // A restart renews its quota of definitions.
		n.process.Kill()
		n.restartIfDead()
	}
	defer n.prepareCase(t, &c)()
	if c.cleanup != nil {
		defer c.cleanup(n, t)
	}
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
	c.target = strings.ReplaceAll(c.target, "#", strconv.Itoa(clients))
	for bytes := n.bodyBytesMax; bytes > concurrentBytes; bytes = bytes * 2 / 3 {
		if statuses := n.runRound(t, &c, 1, c.body(bytes)); statuses[http.StatusRequestEntityTooLarge] == 0 {
			break
		}
	}
}

// runRound sends a number of requests at once, and returns how often each status occurred.
func (n *node) runRound(t *testing.T, c *testCase, count int, body string) map[int]int {
	t.Helper()
	requests := make([]request, count)
	for i := range requests {
		requests[i] = n.newRequest(c, i, body)
	}
	return n.runRequests(t, c, requests)
}

func (n *node) runRequests(t *testing.T, c *testCase, requests []request) map[int]int {
	t.Helper()
	before := 0
	if c.creates > 0 {
		before = n.countDocuments(t, c.database)
	}
	responses := make([]response, len(requests))
	o := n.observe(func() {
		var senders sync.WaitGroup
		for i, r := range requests {
			senders.Go(func() { responses[i] = n.send(t.Context(), r) })
		}
		senders.Wait()
		if err := n.awaitIdle(t.Context(), c.database); err != nil {
			t.Errorf("background work does not end: %v", err)
		}
	})
	statuses, served := map[int]int{}, 0
	for i, r := range responses {
		statuses[r.status]++
		// A playground cuts off a response at its time limit.
		isCutOff := r.status == 0 && !n.isPlayground
		// A script that exceeds its own limit gets 500, like any script that fails.
		// So does a request that exceeds the time or the disk space of a playground.
		isOwnLimit := ownLimitPattern.MatchString(r.start)
		isMistaken := (r.status == http.StatusBadRequest || r.status == http.StatusNotFound) && !c.isInvalid && !n.isPlayground
		isFailure := isCutOff || isMistaken || r.status >= 500 && !c.isGenerated && !isOwnLimit
		if r.status/100 == 2 {
			served++
		} else if isFailure && statuses[r.status] == 1 {
			t.Errorf("%.100s: got %s", requests[i].target, r)
		}
	}
	t.Logf("%d x %d KiB: statuses %v, peak %d MiB, slowest probe %d ms",
		len(requests), len(requests[0].body)>>10, statuses, o.peakBytes>>20, o.slowestProbe.Milliseconds())
	if o.probeErr != nil {
		t.Fatalf("a small request failed: %v", o.probeErr)
	}
	if o.slowestProbe > probeTimeMax {
		t.Errorf("a small request took %v: %s", o.slowestProbe, o.slowestTarget)
	}
	if served == 0 && !c.mayBeRefused {
		t.Errorf("no request was served: %s", responses[0])
	}
	if c.creates > 0 {
		if got := n.countDocuments(t, c.database) - before; got != served*c.creates {
			t.Errorf("%d successful requests have added %d documents", served, got)
		}
	}
	return statuses
}
