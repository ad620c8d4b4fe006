//go:build operations && linux

package faults_test

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/test/nodes"
)

var (
	minutes = flag.Float64("minutes", 1, "duration of the load of TestHealthy")
	rate    = flag.Float64("rate", 0, "requests per second in TestHealthy; 0 means half of the measured peak")
)

const (
	clients   = 24
	documents = 20_000 // the load overwrites them, so that the database stops growing
)

// workload sends puts, gets and queries to all nodes of a cluster that has indexes, a subscription
// and a continuous backup.
type workload struct {
	*fixture
	next, succeeded, failed atomic.Int64
	firstError              atomic.Pointer[error]
}

func newWorkload(t *testing.T) *workload {
	t.Helper()
	f := newFixture(t)
	f.startCluster()
	f.putIndex("Totals", totalsMap)
	f.run("index", "put", f.db(nodeA), f.write("counts.json", `{
		"Name": "Counts",
		"Maps": ["from o in docs.Orders select new { o.Total, Count = 1 }"],
		"Reduce": "from r in results group r by r.Total into g select new { Total = g.Key, Count = g.Sum(x => x.Count) }"
	}`))
	for node := range nodes.Count {
		f.WaitUntil("the indexes exist", func() error {
			return f.Do(t.Context(), node, "POST queries", nodes.Object{"Query": "from index Counts"}, nil)
		})
	}
	f.run("backup", "schedule", f.db(nodeA), "regular", f.path("backups"), "--full", "*/10 * * * *")
	f.run("subscription", "create", f.db(nodeA), "mail", "from Orders")
	f.repeat(time.Second, func(ctx context.Context) {
		_ = f.command(ctx, "subscribe", f.db(nodeA), "--name", "mail").Run() // checkTasks notices a failure
	})
	return &workload{fixture: f}
}

// send sends one request. Each document is written on only one node, so there are no conflicts.
func (w *workload) send(ctx context.Context) {
	n := int(w.next.Add(1))
	id := n/10%(documents/4)*4 + n%4
	node := id % nodes.Count
	var err error
	switch kind := n % 10; {
	case kind < 4:
		err = w.Do(ctx, node, fmt.Sprint("PUT docs?id=orders/", id), order(n%997, strings.Repeat("text ", 50)), nil)
	case kind < 8:
		if err = w.Do(ctx, node, fmt.Sprint("GET docs?id=orders/", id), nil, nil); nodes.Status(err) == http.StatusNotFound {
			err = nil // the put may still be running
		}
	default:
		query := "from index " + []string{"Totals", "Counts"}[kind-8] + " where Total = $total limit 10"
		err = w.Do(ctx, node, "POST queries", nodes.Object{"Query": query, "QueryParameters": nodes.Object{"total": n % 997}}, nil)
	}
	if err == nil {
		w.succeeded.Add(1)
	} else if ctx.Err() == nil {
		w.failed.Add(1)
		w.firstError.CompareAndSwap(nil, &err)
	}
}

// during sends requests while work runs, and returns the rate of the successful ones.
func (w *workload) during(perSecond float64, work func()) float64 {
	ctx, cancel := context.WithCancel(w.t.Context())
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	start, before := time.Now(), w.succeeded.Load()
	var scheduled atomic.Int64
	for range clients {
		wg.Go(func() {
			for ctx.Err() == nil {
				due := start.Add(time.Duration(float64(scheduled.Add(1)) / perSecond * float64(time.Second)))
				select {
				case <-time.After(time.Until(due)):
					w.send(ctx)
				case <-ctx.Done():
				}
			}
		})
	}
	work()
	return float64(w.succeeded.Load()-before) / time.Since(start).Seconds()
}

// checkTasks checks that the subscription and the backup have really run.
func (w *workload) checkTasks() {
	for _, series := range []string{`task_processed_total{database="db",kind="Subscription"`, "backup_last_success_timestamp_seconds"} {
		w.wait(series+" is set", 0, func() bool {
			return slices.ContainsFunc([]int{nodeA, nodeB, nodeC}, func(node int) bool { return w.shows(node, above(series, 0)) })
		})
	}
}

// checkWarnings fails the test for each logged alert that is neither a hint nor allowed.
func (f *fixture) checkWarnings(allowed ...alert.Name) {
	namePattern := regexp.MustCompile(`alert=(\w+)`)
	for node := range nodes.Count {
		for _, line := range f.logLines(node, "alert raised") {
			name := alert.Name(namePattern.FindStringSubmatch(line)[1])
			if strings.Contains(line, "severity=hint") || slices.Contains(allowed, name) {
				f.t.Logf("node %s raised %s", nodes.Tag(node), name)
			} else {
				f.t.Errorf("node %s: %s", nodes.Tag(node), line)
			}
		}
	}
}

func TestHealthy_RaisesNoWarning(t *testing.T) {
	if *minutes <= 0 || *rate < 0 {
		t.Fatal("-minutes must be positive, and -rate must not be negative")
	}
	target := *rate
	if target == 0 {
		// The peak has its own cluster, because an overloaded one may raise warnings.
		t.Run("Peak", func(t *testing.T) {
			const unlimited = 1e9
			peak := newWorkload(t).during(unlimited, func() { <-time.After(20 * time.Second) })
			t.Logf("the peak is %.0f requests a second", peak)
			target = peak / 2
		})
	}
	w := newWorkload(t)
	if target == 0 {
		t.Fatal("the peak rate is unknown")
	}
	got := w.during(target, func() { <-time.After(time.Duration(*minutes * float64(time.Minute))) })
	t.Logf("%.0f requests a second for %v min; the target was %.0f", got, *minutes, target)
	if err := w.firstError.Load(); err != nil {
		t.Errorf("%d requests failed, the first with: %v", w.failed.Load(), *err)
	}
	w.checkTasks()
	w.checkWarnings()
	t.Log(w.doctor(w.savePackage(), 0))
}

func TestRollingRestart_RaisesOnlyNodeDown(t *testing.T) {
	t.Parallel()
	w := newWorkload(t)
	got := w.during(200, func() {
		w.checkTasks()
		for node := range nodes.Count {
			w.Stop(node)
			w.wait("NodeDown is raised", 0, func() bool {
				return len(w.logLines((node+1)%nodes.Count, "alert raised", "alert=NodeDown", "subject="+nodes.Tag(node))) > 0
			})
			w.Restart(node)
			w.WaitUntil("the node is ready", func() error { return w.Do(t.Context(), node, "GET /readyz", nil, nil) })
		}
		w.waitForPeers()
		w.checkTasks()
	})
	t.Logf("%.0f requests a second succeeded", got)
	rule, _ := alert.Lookup(alert.NodeDown)
	w.checkWarnings(append([]alert.Name{alert.NodeDown}, rule.Explains...)...)
	for line := range strings.Lines(w.doctor(w.savePackage(), 1)) {
		if strings.HasPrefix(line, "critical ") || strings.HasPrefix(line, "warning ") && !strings.HasPrefix(line, "warning NodeDown ") {
			t.Errorf("NodeDown does not explain: %s", line)
		}
	}
}

func TestPackage_IsSmallWithTenDatabases(t *testing.T) {
	f := newFixture(t)
	f.startCluster()
	for i := range 9 {
		db := fmt.Sprint(f.db(nodeA), i)
		f.run("database", "create", db, "--replicas", "3")
		f.run("document", "put", db, "orders/1", f.write("order.json", `{"Total": 1}`), "--collection", "Orders")
		f.run("index", "put", db, f.write("map.js", totalsMap), "--name", "Totals")
	}
	measure := func(state string, wantCode int) string {
		start := time.Now()
		file := f.savePackage()
		info, err := os.Stat(file)
		f.must(err)
		t.Logf("%s: %.1f s, %.2f MB", state, time.Since(start).Seconds(), float64(info.Size())/1e6)
		if info.Size() > 5e6 {
			t.Error("the package is larger than 5 MB")
		}
		return f.doctor(file, wantCode)
	}
	measure("all nodes run", 0)
	f.Cut(nodes.Unreachable(nodeC)...)
	f.wait("NodeDown is raised", 0, func() bool { return f.shows(nodeA, above(`alert_active{alert="NodeDown"`, 0)) })
	measure("node C does not respond", 1)
	f.Kill(nodeC)
	f.Heal()
	if report := measure("node C is dead", 1); !strings.HasPrefix(report, "warning NodeDown node=C ") {
		t.Errorf("the doctor printed\n%swant NodeDown first", report)
	}
}
