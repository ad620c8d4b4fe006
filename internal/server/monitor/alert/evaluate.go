package alert

import (
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// Finding is a condition that is true at one moment. Many findings are harmless, such as an index
// that is briefly behind: only a Tracker can decide whether a finding becomes an alert.
type Finding struct {
	Name     Name
	Severity Severity
	Database string
	Subject  string
	Text     string
	Since    time.Time // the time of the snapshot, or earlier if the condition covers an interval

	// marginal means that the finding keeps a raised alert from clearing, but raises none.
	marginal bool
	// If hasPosition is set, the finding is about a backlog, and its hold starts again whenever
	// position changes.
	hasPosition bool
	position    float64
	// confirmed means that the node had raised the alert, so a replay need not wait for the hold.
	confirmed bool
}

// Evaluate returns the findings for the latest snapshot of h, in the order of Rules. A rule whose
// metrics are absent finds nothing.
func Evaluate(h *metrics.History) []Finding { return appendFindings(nil, h, nil) }

// appendFindings appends the findings of all rules to dst. It uses and updates cache, unless that is
// nil.
func appendFindings(dst []Finding, h *metrics.History, cache map[Name]*ruleResult) []Finding {
	e := evaluation{history: h, now: h.Latest().At, node: NodeTag(h.Latest()), findings: dst}
	e.nextIndex = map[metrics.Name]int{}
	for i := range rules {
		e.rule = &rules[i]
		if cache == nil || e.rule.inputs == nil {
			e.rule.check(&e)
		} else {
			cache[e.rule.Name] = e.checkUnlessUnchanged(cache[e.rule.Name])
		}
	}
	return e.findings
}

// ruleResult holds the findings of a rule, and the series of its Rule.inputs that led to them.
type ruleResult struct {
	inputs   [][]metrics.Series
	findings []Finding
}

// checkUnlessUnchanged adds the findings of the current rule, and returns its result. It repeats the
// findings of previous, which may be nil, if the rule's inputs are the same.
func (e *evaluation) checkUnlessUnchanged(previous *ruleResult) *ruleResult {
	var inputs [][]metrics.Series
	for _, name := range e.rule.inputs {
		inputs = append(inputs, e.all(name))
	}
	if previous != nil && slices.EqualFunc(inputs, previous.inputs, isSameSlice) {
		for _, f := range previous.findings {
			f.Since = e.now
			e.findings = append(e.findings, f)
		}
		return previous
	}
	start := len(e.findings)
	e.rule.check(e)
	return &ruleResult{inputs: inputs, findings: slices.Clone(e.findings[start:])}
}

// isSameSlice reports whether a and b share their memory, as the unchanged series of consecutive
// snapshots do. Series in a snapshot are immutable.
func isSameSlice(a, b []metrics.Series) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0])
}

// NodeTag returns the tag of the node that took the snapshot, or "?" if the snapshot lacks it.
func NodeTag(s *metrics.Snapshot) string {
	if info := s.Series[metrics.BuildInfo]; len(info) > 0 && info[0].Labels[1] != "" {
		return info[0].Labels[1]
	}
	return "?"
}

// evaluation holds the state of one call of Evaluate.
type evaluation struct {
	history   *metrics.History
	now       time.Time
	node      string
	rule      *Rule // the rule that is being checked
	findings  []Finding
	byLabels  map[metrics.Name]map[metrics.Labels]metrics.Series // built on demand by find
	nextIndex map[metrics.Name]int                               // the position after the last series that find has found by scanning
}

// report adds a finding for the current rule. The result is valid until the next call.
func (e *evaluation) report(database, subject, format string, args ...any) *Finding {
	e.findings = append(e.findings, Finding{
		Name: e.rule.Name, Severity: e.rule.Severity, Database: database, Subject: subject,
		Text: oneLine(fmt.Sprintf(format, args...)), Since: e.now,
	})
	return &e.findings[len(e.findings)-1]
}

// setPosition marks f as a backlog that matters only while position does not change.
func (f *Finding) setPosition(position float64) {
	f.hasPosition = true
	f.position = position
}

// all returns the latest series of a metric.
func (e *evaluation) all(name metrics.Name) []metrics.Series { return e.history.Latest().Series[name] }

// above returns the latest series of a metric whose values exceed threshold.
func (e *evaluation) above(name metrics.Name, threshold float64) []metrics.Series {
	var list []metrics.Series
	for _, s := range e.all(name) {
		if s.Value > threshold {
			list = append(list, s)
		}
	}
	return list
}

// find returns one of the latest series in amortized constant time, and reports whether it exists.
func (e *evaluation) find(name metrics.Name, values ...string) (metrics.Series, bool) {
	const scanMax = 32
	var labels metrics.Labels
	copy(labels[:], values)
	list := e.all(name)
	if len(list) <= scanMax {
		return e.history.Latest().Find(name, labels)
	}
	// Most rules look up series in the order in which they are stored, which needs no map.
	start := e.nextIndex[name] % len(list)
	for i := start; i < min(start+scanMax, len(list)); i++ {
		if list[i].Labels == labels {
			e.nextIndex[name] = i + 1
			return list[i], true
		}
	}
	if e.byLabels == nil {
		e.byLabels = map[metrics.Name]map[metrics.Labels]metrics.Series{}
	}
	if e.byLabels[name] == nil {
		e.byLabels[name] = e.history.Latest().ByLabels(name)
	}
	s, ok := e.byLabels[name][labels]
	return s, ok
}

// get is like find, but returns the zero value for an absent series.
func (e *evaluation) get(name metrics.Name, labels ...string) metrics.Series {
	s, _ := e.find(name, labels...)
	return s
}

// isSet reports whether a series exists and is positive.
func (e *evaluation) isSet(name metrics.Name, labels ...string) bool {
	return e.get(name, labels...).Value > 0
}

// firstPoint returns the first sample of a series at or after since, and reports whether there is
// one.
func (e *evaluation) firstPoint(name metrics.Name, labels metrics.Labels, since time.Time) (metrics.Point, bool) {
	for p := range e.history.Points(name, labels, since) {
		return p, true
	}
	return metrics.Point{}, false
}

// increase returns by how much a counter has grown within window. Unlike History.Increase, it
// counts a series that appeared within the window from zero: a new index may have had all its
// errors before its first sample.
func (e *evaluation) increase(name metrics.Name, s metrics.Series, window time.Duration) float64 {
	since := e.now.Add(-window)
	times := e.history.Times()
	i, _ := slices.BinarySearchFunc(times, since, time.Time.Compare)
	if i == len(times) {
		return 0
	}
	first, ok := e.firstPoint(name, s.Labels, since)
	switch {
	case !ok:
		return s.Value
	case first.At.After(times[i]):
		return first.Value + e.history.Increase(name, s, since)
	}
	return e.history.Increase(name, s, since)
}

// isStarting reports whether a series appeared less than startGrace ago, and has always been zero.
func (e *evaluation) isStarting(name metrics.Name, labels metrics.Labels) bool {
	for p := range e.history.Points(name, labels, time.Time{}) {
		if p.Value != 0 || e.now.Sub(p.At) >= startGrace {
			return false
		}
	}
	return true
}

// secondsSince returns the age of a timestamp. It is negative for a time in the future.
func (e *evaluation) secondsSince(unixSeconds float64) float64 {
	return float64(e.now.UnixMilli())/1000 - unixSeconds
}
