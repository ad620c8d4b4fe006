//go:build operations && linux

package faults_test

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/test/nodes"
)

var (
	holds     = flag.String("holds", "short", `"short" shortens waits of minutes, "default" does not`)
	onlyFault = flag.String("fault", "", "names of the alerts to test, separated by commas; default: all")
)

// shortHold replaces the holds of minutes, unless -holds=default.
const shortHold = 15 * time.Second

func isShortened() bool { return *holds == "short" }

// fault is a failure and the signs that it must cause.
type fault struct {
	name     alert.Name
	plant    func(*fixture) (cure func())
	reporter int       // a node that must raise the alert
	metric   condition // on the reporter
	finding  string    // pattern for the doctor's first line, after the alert's name

	cause      alert.Name    // if set, the doctor names this alert first, and the finding below it
	raiseDelay time.Duration // how long the condition takes to become true
	clearDelay time.Duration // how long the rule remembers the fault
	single     bool          // plant starts a single node, and there is no cluster
	exclusive  bool          // needs a processor for itself
	restarts   bool          // the cure restarts the reporter, which therefore logs no clearing
	bothWays   bool          // each end of the link may raise its own alert
}

// timing is a row of the printed table. A duration is 0 if it was not measured.
type timing struct {
	hold, raise, clear time.Duration
	result             string
}

func TestFaults(t *testing.T) {
	if *holds != "short" && *holds != "default" {
		t.Fatalf("-holds is %q, want short or default", *holds)
	}
	selected := selectFaults(t)
	timings := make([]timing, len(selected))
	t.Cleanup(func() { printTimings(selected, timings) })
	for i, fault := range selected {
		t.Run(string(fault.name), func(t *testing.T) {
			if !fault.exclusive {
				t.Parallel()
			}
			t.Cleanup(func() {
				if t.Failed() {
					timings[i].result = "FAILED"
				}
			})
			fault.run(newFixture(t), &timings[i])
			timings[i].result = "ok"
		})
	}
}

func selectFaults(t *testing.T) (selected []fault) {
	t.Helper()
	if *onlyFault == "" {
		return faults
	}
	for name := range strings.SplitSeq(*onlyFault, ",") {
		i := slices.IndexFunc(faults, func(f fault) bool { return strings.EqualFold(string(f.name), name) })
		if i < 0 {
			t.Fatalf("unknown fault %q: use the name of an alert in table_test.go", name)
		}
		selected = append(selected, faults[i])
	}
	return selected
}

func (x *fault) run(f *fixture, times *timing) {
	rule, _ := alert.Lookup(x.name)
	times.hold = rule.Hold
	if isShortened() && rule.Hold > time.Minute {
		times.hold = shortHold
		f.settings = append(f.settings, fmt.Sprintf("--Monitoring.Alerts.%s.HoldInSec=%.0f", x.name, shortHold.Seconds()))
	}
	if x.single {
		f.urls = []string{"http://" + f.freeAddress()}
	} else {
		f.startCluster()
	}
	isListed := func() bool {
		return slices.ContainsFunc(f.alerts(), func(a alert.Alert) bool { return a.Name == x.name })
	}
	active := above(fmt.Sprintf("alert_active{alert=%q", x.name), 0)

	cure := x.plant(f)
	planted := time.Now()
	delay := x.raiseDelay
	if isShortened() {
		delay = min(delay, 2*time.Minute)
	}
	f.wait("the alert is raised", delay+times.hold, isListed)
	times.raise = time.Since(planted)
	f.wait("the alert is exported", 0, func() bool { return f.shows(x.reporter, active) })
	f.must(os.WriteFile(filepath.Join(f.out, "metrics.txt"), []byte(f.get(x.reporter, "/metrics")), 0o600))
	f.wait(x.metric.series+" shows the fault", 0, func() bool { return f.shows(x.reporter, x.metric) })
	f.wait("the raising is logged", 0, func() bool { return len(x.logLines(f, x.reporter, "raised")) > 0 })
	x.checkDoctor(f, rule.Severity)
	<-time.After(time.Until(planted.Add(times.raise + alert.ClearAfter + 3*time.Second)))
	if !isListed() || len(x.logLines(f, x.reporter, "cleared")) > 0 {
		f.t.Error("the alert cleared before the cure")
	}

	cure()
	cured := time.Now()
	// A short run does not wait for a rule to forget, except on the fast clock of the leaking node.
	if x.clearDelay == 0 || !isShortened() || x.name == alert.MemoryGrowing {
		f.wait("the alert clears", x.clearDelay, func() bool { return !isListed() })
		times.clear = time.Since(cured)
		if x.restarts {
			<-time.After(times.hold + 3*time.Second) // a cure without effect would raise the alert again
		} else {
			f.wait("the clearing is logged", 0, func() bool { return len(x.logLines(f, x.reporter, "cleared")) > 0 })
		}
		f.wait("the alert is no longer exported", 0, func() bool { return !f.shows(x.reporter, active) })
	}
	x.checkRaisedOnce(f)
}

func (x *fault) logLines(f *fixture, node int, change string) []string {
	return f.logLines(node, "alert "+change, "alert="+string(x.name)+" ")
}

func (x *fault) checkDoctor(f *fixture, severity alert.Severity) {
	report := f.doctor(f.savePackage(), 1)
	first, _, _ := strings.Cut(report, "\n")
	want := fmt.Sprintf("^%s %s .*%s.* Cure: ", severity, x.name, x.finding)
	if x.cause != "" {
		want = fmt.Sprintf(`^\w+ %s .*This explains .*%s.*\n(  .*\n)*  %s`, x.cause, x.name, want[1:])
	}
	if !regexp.MustCompile(want).MatchString(report) || strings.Contains(first, " until=") {
		f.t.Errorf("the doctor printed\n%swant a current fault that matches %s", report, want)
		return
	}
	f.t.Log(first)
}

// checkRaisedOnce checks that no node raised the alert twice, and that the nodes agree on its ID.
func (x *fault) checkRaisedOnce(f *fixture) {
	idPattern := regexp.MustCompile(` id=\S+`)
	byID := map[string]string{}
	for node := range f.urls {
		lines := x.logLines(f, node, "raised")
		if len(lines) > 1 {
			f.t.Errorf("node %s raised the alert %d times:\n%s", nodes.Tag(node), len(lines), strings.Join(lines, "\n"))
		}
		for _, line := range lines {
			byID[idPattern.FindString(line)] = line
		}
	}
	if len(byID) > 2 || len(byID) == 2 && !x.bothWays {
		f.t.Errorf("the nodes raised different alerts: %v", byID)
	}
}

func printTimings(selected []fault, timings []timing) {
	seconds := func(d time.Duration) string {
		if d == 0 {
			return "-"
		}
		return fmt.Sprintf("%.1f", d.Seconds())
	}
	const row = "%-20s %5v %7s %10s %8s  %s\n"
	fmt.Fprintln(os.Stdout, "\nSeconds from the fault until node A lists the alert, and from the cure until it does not:")
	fmt.Fprintf(os.Stdout, row, "alert", "hold", "raised", "over hold", "cleared", "result")
	for i, t := range timings {
		fmt.Fprintf(os.Stdout, row, selected[i].name, t.hold.Seconds(), seconds(t.raise), seconds(max(t.raise-t.hold, 0)),
			seconds(t.clear), cmp.Or(t.result, "skipped"))
	}
}
