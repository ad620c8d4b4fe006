package doctor

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// episode is one occurrence of an alert on one node.
type episode struct {
	alert.Alert
	until    time.Time // zero if the alert lasts to the end of the evidence
	recorded bool      // the node itself had raised the alert
}

// replay feeds the samples of one node to a tracker.
type replay struct {
	tracker alert.Tracker
	last    time.Time           // of the previous sample
	open    map[string]*episode // the tracker's raised alerts, by ID
	ended   []episode
}

// episodes returns all alerts in the evidence of n.
func (n *node) episodes() []episode {
	r := replay{open: map[string]*episode{}}
	starts := slices.DeleteFunc(slices.Clone(n.events), func(e eventlog.Event) bool { return !e.IsStart() })
	for _, h := range append(n.savedRuns(starts), n.recent...) {
		for i, at := range h.Times() {
			if i == 0 && isInterrupted(starts, r.last, at) {
				r.restart()
			}
			r.step(h.Until(at))
		}
	}
	list := r.ended
	for _, id := range slices.Sorted(maps.Keys(r.open)) {
		list = append(list, *r.open[id])
	}
	return appendCrashLoop(list, starts, r.last)
}

// savedRuns joins the saved records into one history for each uninterrupted run. It omits the
// samples that the recent history has too.
func (n *node) savedRuns(starts []eventlog.Event) (runs []*metrics.History) {
	first := 0
	for i, h := range n.saved {
		if i+1 < len(n.saved) && !isInterrupted(starts, h.Latest().At, n.saved[i+1].Times()[0]) {
			continue
		}
		run := metrics.Concat(n.saved[first : i+1]...)
		if len(n.recent) > 0 {
			run = run.Until(n.recent[0].Times()[0].Add(-1))
		}
		runs = append(runs, run)
		first = i + 1
	}
	return runs
}

// isInterrupted reports whether there is a restart, a gap or a change of the clock between two
// consecutive samples.
func isInterrupted(starts []eventlog.Event, from, to time.Time) bool {
	return !to.After(from) || to.Sub(from) > sampleGapMax ||
		slices.ContainsFunc(starts, func(e eventlog.Event) bool { return e.At.After(from) && !e.At.After(to) })
}

// restart ends all alerts at the previous sample.
func (r *replay) restart() {
	for _, a := range r.tracker.Active() {
		r.end(a.ID)
	}
	r.tracker = alert.Tracker{}
}

func (r *replay) end(id string) {
	if e := r.open[id]; e != nil {
		if e.until.IsZero() {
			e.until = r.last
		}
		r.ended = append(r.ended, *e)
		delete(r.open, id)
	}
}

func (r *replay) step(h *metrics.History) {
	latest := h.Latest()
	r.last = latest.At
	r.tracker.Holds = map[alert.Name]time.Duration{}
	for _, s := range latest.Series[metrics.AlertHoldSeconds] {
		r.tracker.Holds[alert.Name(s.Labels[0])] = time.Duration(s.Value * float64(time.Second))
	}
	_, cleared := r.tracker.ReplayStep(h)
	for _, a := range cleared {
		r.end(a.ID)
	}
	recorded := latest.ByLabels(metrics.AlertActive)
	for _, a := range r.tracker.Active() {
		e := r.open[a.ID]
		if e == nil {
			e = &episode{}
			r.open[a.ID] = e
		}
		e.Alert = a
		// The node has already waited before it cleared the alert. The tracker would wait again.
		if _, ok := recorded[metrics.Labels{string(a.Name), string(a.Severity), a.Database, a.Subject}]; ok {
			e.recorded, e.until = true, time.Time{}
		} else if e.recorded && e.until.IsZero() {
			e.until = latest.At
		}
	}
}

// appendCrashLoop adds the latest crash loop in the event log, unless the metrics show it too. A
// node that crashes while it starts saves no metrics.
func appendCrashLoop(list []episode, starts []eventlog.Event, lastSample time.Time) []episode {
	unclean := slices.DeleteFunc(slices.Clone(starts), func(e eventlog.Event) bool { return !e.IsUncleanStart() })
	for i := len(unclean) - crashLoopStarts; i >= 0; i-- {
		last := unclean[i+crashLoopStarts-1]
		end := unclean[i].At.Add(alert.CrashWindow)
		if last.At.After(end) {
			continue
		}
		isSame := func(e episode) bool {
			return e.Name == alert.CrashLoop && (e.until.IsZero() || !e.until.Before(last.At))
		}
		if slices.ContainsFunc(list, isSame) {
			break
		}
		text := fmt.Sprintf("Node %s started %d times in %v after a crash or a kill.",
			last.Node, crashLoopStarts, last.At.Sub(unclean[i].At).Round(time.Second))
		finding := alert.Finding{Name: alert.CrashLoop, Severity: alert.Warning, Text: text, Since: last.At}
		e := episode{Alert: alert.New(last.Node, finding)}
		if lastSample.After(end) || starts[len(starts)-1].At.After(end) {
			e.until = end
		}
		return append(list, e)
	}
	return list
}
