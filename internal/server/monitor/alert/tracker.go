package alert

import (
	"cmp"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// Tracker turns the findings of one node into alerts. The zero value is ready to use, with the
// default holds. A Tracker is not safe for concurrent use.
type Tracker struct {
	Holds map[Name]time.Duration // overrides Rule.Hold

	node       string
	lastStep   time.Time
	conditions map[conditionKey]*condition
	findings   []Finding // a buffer for Step
	results    map[Name]*ruleResult
	active     []Alert // the result of Active; nil if there is none, or if it must be rebuilt
}

type conditionKey struct {
	name              Name
	database, subject string
}

// condition is a finding that waits for its hold or has raised an alert.
type condition struct {
	finding    Finding   // the latest one
	found      bool      // the current step has the finding
	holdStart  time.Time // when the finding appeared, or its position last changed
	falseSince time.Time // zero unless the alert is about to be cleared
	alert      *Alert    // nil until it is raised
}

// Step evaluates the latest snapshot of h, and returns the alerts that it raises and clears.
func (t *Tracker) Step(h *metrics.History) (raised, cleared []Alert) {
	if t.results == nil {
		t.results = map[Name]*ruleResult{}
	}
	t.findings = appendFindings(t.findings[:0], h, t.results)
	return t.step(h.Latest(), t.findings)
}

func (t *Tracker) step(s *metrics.Snapshot, findings []Finding) (raised, cleared []Alert) {
	now := s.At
	if node := NodeTag(s); node != t.node { // the first step, or the node has joined a cluster
		cleared = slices.Clone(t.Active())
		t.node = node
		t.conditions = map[conditionKey]*condition{}
	}
	if now.Before(t.lastStep) { // the clock was set back
		for _, c := range t.conditions {
			c.shift(now.Sub(t.lastStep))
		}
	}
	t.lastStep = now
	for _, f := range findings {
		t.observe(f)
	}
	for key, c := range t.conditions {
		switch met := t.isMet(c, now); {
		case met && c.alert == nil:
			c.alert = new(New(t.node, c.finding))
			c.alert.Since = c.holdStart.UTC()
			raised = append(raised, *c.alert)
		case met:
			if c.alert.Text != c.finding.Text {
				c.alert.Text = c.finding.Text
				t.active = nil
			}
			c.falseSince = time.Time{}
		case c.alert == nil:
		case c.falseSince.IsZero():
			c.falseSince = now
		case now.Sub(c.falseSince) >= ClearAfter:
			cleared = append(cleared, *c.alert)
			c.alert = nil
			c.falseSince = time.Time{}
		}
		if !c.found && c.alert == nil {
			delete(t.conditions, key)
		}
		c.found = false
	}
	if len(raised)+len(cleared) > 0 {
		t.active = nil
	}
	slices.SortFunc(raised, compareAlerts)
	slices.SortFunc(cleared, compareAlerts)
	return raised, cleared
}

// observe records that f is true in the current step.
func (t *Tracker) observe(f Finding) {
	key := conditionKey{f.Name, f.Database, f.Subject}
	c := t.conditions[key]
	switch {
	case f.marginal && (c == nil || c.alert == nil):
		return
	case c == nil:
		c = &condition{holdStart: f.Since}
		t.conditions[key] = c
	case f.confirmed:
		f.position = c.finding.position
	case f.position != c.finding.position:
		c.holdStart = f.Since
	}
	c.finding = f
	c.found = true
}

// isMet reports whether c justifies an alert now.
func (t *Tracker) isMet(c *condition, now time.Time) bool {
	f := &c.finding
	if !c.found {
		return false
	}
	if f.confirmed || c.alert != nil && !f.hasPosition {
		return true
	}
	hold, ok := t.Holds[f.Name]
	if !ok {
		hold = rules[ruleIndex(f.Name)].Hold
	}
	if f.hasPosition {
		hold = max(hold, time.Second) // one snapshot cannot show a lack of progress
	}
	// Snapshots are not exactly a second apart. Without rounding, half of all holds would last a
	// second longer.
	return now.Sub(c.holdStart).Round(time.Second) >= hold
}

func (c *condition) shift(d time.Duration) {
	c.holdStart = c.holdStart.Add(d)
	if !c.falseSince.IsZero() {
		c.falseSince = c.falseSince.Add(d)
	}
}

// Active returns the raised alerts, the most severe first. It returns the same slice until they
// change, so the caller must not modify it.
func (t *Tracker) Active() []Alert {
	if t.active != nil {
		return t.active
	}
	var list []Alert
	for _, c := range t.conditions {
		if c.alert != nil {
			list = append(list, *c.alert)
		}
	}
	slices.SortFunc(list, compareAlerts)
	t.active = list
	return list
}

// compareAlerts orders alerts by falling severity, then as in the table of rules.
func compareAlerts(a, b Alert) int {
	if a.Name != b.Name || a.Severity != b.Severity {
		return cmp.Or(
			cmp.Compare(b.Severity.Rank(), a.Severity.Rank()),
			cmp.Compare(ruleIndex(a.Name), ruleIndex(b.Name)),
			cmp.Compare(a.Name, b.Name),
		)
	}
	return cmp.Or(cmp.Compare(a.Database, b.Database), cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Node, b.Node))
}

// ReplayStep is like Step, for a snapshot that was saved. It also raises the alerts in the
// snapshot's alert_active series: saved samples may be too far apart to show that a hold has
// passed, and the node may have had other holds.
func (t *Tracker) ReplayStep(h *metrics.History) (raised, cleared []Alert) {
	findings := Evaluate(h)
	for _, s := range h.Latest().Series[metrics.AlertActive] {
		findings = append(findings, Finding{
			Name: Name(s.Labels[0]), Severity: Severity(s.Labels[1]), Database: s.Labels[2], Subject: s.Labels[3],
			Text: oneLine(s.Note), Since: h.Latest().At, confirmed: true,
		})
	}
	return t.step(h.Latest(), findings)
}
