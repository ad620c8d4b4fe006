package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// Report is the result of Diagnose.
type Report struct {
	Nodes    []string  // tags of the nodes whose metrics were examined
	From, To time.Time `json:",omitzero"` // the first and the last sample
	// Findings has the current faults, then the past faults, newest first, and then the hints. Each
	// cause is followed by its effects.
	Findings []Finding
	Notes    []string // about missing or damaged evidence
}

// Finding is a current or past alert.
type Finding struct {
	alert.Alert
	Until   time.Time    `json:",omitzero"`  // zero if the fault lasts to the end of the evidence
	Effects []alert.Name `json:",omitempty"` // the alerts that this finding explains
}

// Diagnose examines the evidence. If window is positive, it omits faults that ended more than window
// before the last sample.
func Diagnose(evidence *Evidence, window time.Duration) Report {
	r := Report{Nodes: []string{}, Findings: []Finding{}, Notes: append([]string{}, evidence.notes...)}
	var episodes []episode
	for _, n := range evidence.nodes {
		r.addCoverage(n)
		episodes = append(episodes, n.episodes()...)
	}
	episodes = append(episodes, gossipedEpisodes(evidence.nodes)...)

	var current, past []episode
	for _, e := range episodes {
		switch {
		case e.until.IsZero():
			current = append(current, e)
		case e.Severity != alert.Hint && (window <= 0 || r.To.Sub(e.until) <= window):
			past = append(past, e)
		}
	}
	findings := merge(current)
	hints := slices.IndexFunc(findings, func(f Finding) bool { return f.Severity == alert.Hint && f.CausedBy == "" })
	if hints < 0 {
		hints = len(findings)
	}
	r.Findings = append(r.Findings, findings[:hints]...)
	for _, incident := range groupByTime(withoutLasting(past, findings)) {
		r.Findings = append(r.Findings, merge(incident)...)
	}
	r.Findings = append(r.Findings, findings[hints:]...)
	return r
}

// addCoverage adds n to the nodes and the period that the report covers.
func (r *Report) addCoverage(n *node) {
	if n.latest().At.IsZero() {
		return
	}
	r.Nodes = append(r.Nodes, eventlog.Printable(alert.NodeTag(n.latest())))
	for _, h := range slices.Concat(n.saved, n.recent) {
		if r.From.IsZero() || h.Times()[0].Before(r.From) {
			r.From = h.Times()[0]
		}
		if h.Latest().At.After(r.To) {
			r.To = h.Latest().At
		}
	}
}

// gossipedEpisodes returns the alerts of the nodes whose own recent metrics are missing.
func gossipedEpisodes(nodes []*node) (list []episode) {
	examined := map[string]bool{}
	for _, n := range nodes {
		examined[alert.NodeTag(n.latest())] = len(n.recent) > 0
	}
	for _, n := range nodes {
		for _, a := range n.alerts {
			if slices.ContainsFunc(a.ReportedBy, func(tag string) bool { return !examined[tag] }) {
				list = append(list, episode{Alert: a})
			}
		}
	}
	return list
}

// withoutLasting removes the past episodes of a fault that another node has reported ever since.
func withoutLasting(past []episode, current []Finding) []episode {
	since := map[string]time.Time{}
	for _, f := range current {
		since[f.ID] = f.Since
	}
	return slices.DeleteFunc(past, func(e episode) bool {
		start, isCurrent := since[e.ID]
		return isCurrent && !e.until.Before(start)
	})
}

// groupByTime returns groups of overlapping episodes, newest first. Only such episodes can explain
// each other.
func groupByTime(past []episode) (groups [][]episode) {
	slices.SortStableFunc(past, func(a, b episode) int { return b.until.Compare(a.until) })
	var start time.Time
	for i, e := range past {
		if i == 0 || e.until.Before(start) {
			groups = append(groups, nil)
		}
		if i == 0 || e.Since.Before(start) {
			start = e.Since
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], e)
	}
	return groups
}

// merge lists each fault among simultaneous episodes once, causes first.
func merge(episodes []episode) (findings []Finding) {
	var alerts []alert.Alert
	until := map[string]time.Time{}
	for _, e := range episodes {
		alerts = append(alerts, e.Alert)
		if e.until.After(until[e.ID]) {
			until[e.ID] = e.until
		}
	}
	cause := 0
	for i, a := range alert.Merge(alerts) {
		findings = append(findings, Finding{Alert: a, Until: until[a.ID]})
		if a.CausedBy == "" {
			cause = i
		} else if !slices.Contains(findings[cause].Effects, a.Name) {
			findings[cause].Effects = append(findings[cause].Effects, a.Name)
		}
	}
	return findings
}

// Warnings returns the number of findings that are not hints.
func (r *Report) Warnings() (count int) {
	for _, f := range r.Findings {
		if f.Severity != alert.Hint {
			count++
		}
	}
	return count
}

// String returns the finding as one line, which is indented if another finding explains it.
func (f Finding) String() string {
	var b strings.Builder
	if f.CausedBy != "" {
		b.WriteString("  ")
	}
	fmt.Fprintf(&b, "%s %s node=%s", f.Severity, f.Name, f.Node)
	if f.Database != "" {
		fmt.Fprintf(&b, " database=%s", f.Database)
	}
	fmt.Fprintf(&b, " since=%s", f.Since.Format(time.RFC3339))
	if !f.Until.IsZero() {
		fmt.Fprintf(&b, " until=%s", f.Until.Format(time.RFC3339))
	}
	fmt.Fprintf(&b, ": %s.", strings.TrimSuffix(f.Text, "."))
	if len(f.Effects) > 0 {
		names := make([]string, len(f.Effects))
		for i, name := range f.Effects {
			names[i] = string(name)
		}
		fmt.Fprintf(&b, " This explains %s.", strings.Join(names, ", "))
	}
	fmt.Fprintf(&b, " Cure: %s", cmp.Or(f.Cure, "Run the doctor of the server's version, which knows this alert."))
	return eventlog.Printable(b.String())
}
