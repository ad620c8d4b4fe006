package alert

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// Severity is the urgency of an alert.
type Severity string

// The severities.
const (
	Hint     Severity = "hint"     // nothing is broken, but something could be better
	Warning  Severity = "warning"  // an operator should act soon
	Critical Severity = "critical" // requests fail, or data is in danger
)

// Rank returns a number that grows with the urgency. It is 0 for an unknown severity.
func (s Severity) Rank() int { return slices.Index([]Severity{Hint, Warning, Critical}, s) + 1 }

// scope determines which node an alert is about, and so which reports describe the same fault.
type scope int

const (
	nodeScope    scope = iota // the reporting node
	linkScope                 // the link from the reporting node to the node in the subject
	peerScope                 // the node in the subject, whichever node reports it
	clusterScope              // no particular node
)

// Rule defines one alert or hint. Its texts are sentences, with commands and settings in backquotes.
type Rule struct {
	Name      Name
	Severity  Severity      // the highest severity of its alerts
	Hold      time.Duration // how long the condition must last, by default
	Condition string
	Cause     string
	Cure      string // an Alert replaces DATABASE, TAG and INDEX with the names that it knows
	Explains  []Name // the alerts that this fault can cause

	scope scope
	check func(*evaluation)
	// inputs is set if check depends only on the latest series of these metrics, and sets no Since.
	// A Tracker then repeats the rule's findings until one of the series changes. That pays for a
	// rule that can have a finding for each database of a healthy node.
	inputs []metrics.Name
}

// Rules returns all rules, causes before their effects. The caller must not modify the result.
func Rules() []Rule { return rules }

// Lookup returns the rule with the given name, and reports whether there is one.
func Lookup(name Name) (Rule, bool) {
	if i := ruleIndex(name); i < len(rules) {
		return rules[i], true
	}
	return Rule{}, false
}

// ruleIndex returns the position of a rule in the table, or len(rules) if the name is unknown.
func ruleIndex(name Name) int {
	for i := range rules {
		if rules[i].Name == name {
			return i
		}
	}
	return len(rules)
}

// Anchor returns the fragment of the rule's section in docs/reference/alerts.md.
func (r Rule) Anchor() string { return unicode15.ToLower(string(r.Name)) }

// Alert is a raised alert or hint, in the form that the HTTP API returns.
type Alert struct {
	// ID is equal on all nodes that report the same fault, and each time that the fault returns.
	ID       string `json:"Id"`
	Name     Name
	Severity Severity
	Node     string    // the node with the fault; for a fault of no particular node, a node that reports it
	Database string    // empty if the alert is not about a database
	Subject  string    // the peer, index, task, setting or kind, if the rule distinguishes them
	Since    time.Time // when the condition became true
	Text     string
	Cure     string

	Dismissed      bool
	PostponedUntil *time.Time // nil unless the alert is postponed now

	ReportedBy []string  // the tags of the nodes that have raised the alert
	CausedBy   string    `json:",omitempty"` // the ID of the alert that explains this one; set by Merge
	Examples   []Example `json:",omitempty"` // for a hint, newest first
}

// New returns the alert that the node with the tag reporter raises for f. The rule may be unknown,
// because the reporter may run a newer version.
func New(reporter string, f Finding) Alert {
	a := Alert{
		Name: f.Name, Severity: f.Severity, Node: reporter, Database: f.Database, Subject: f.Subject,
		Since: f.Since.UTC(), Text: f.Text, ReportedBy: []string{reporter},
	}
	rule, _ := Lookup(f.Name)
	if rule.scope == peerScope {
		a.Node = f.Subject
	}
	owner := a.Node
	if rule.scope == clusterScope {
		owner = ""
	}
	sum := sha256.Sum256([]byte(owner + "\x00" + a.Database + "\x00" + a.Subject))
	a.ID = fmt.Sprintf("%s-%x", a.Name, sum[:5])
	a.Cure = a.fillPlaceholders(rule.Cure)
	return a
}

func (a *Alert) fillPlaceholders(cure string) string {
	if a.Node != "" {
		cure = strings.ReplaceAll(cure, " TAG`", " "+a.Node+"`")
	}
	if a.Database != "" {
		cure = strings.ReplaceAll(cure, "URL/DATABASE", "URL/"+a.Database)
	}
	if a.Subject != "" {
		cure = strings.ReplaceAll(cure, " INDEX`", " "+shellQuote(a.Subject)+"`")
	}
	return cure
}

// Silenced reports whether an operator has dismissed or postponed the alert.
func (a *Alert) Silenced() bool { return a.Dismissed || a.PostponedUntil != nil }

// List is the response of the routes that list alerts, and each message of their live variants.
type List struct {
	Results []Alert // in the order of Merge
	Omitted int     `json:",omitempty"` // alerts of other nodes that did not fit in their health reports
}

// Health is the response of GET /admin/health.
type Health struct {
	Status string  // Ok, Warning or Critical
	Alerts []Alert // the alerts that determine the status
}

// HealthOf summarizes alerts. It ignores hints and silenced alerts.
func HealthOf(alerts []Alert) Health {
	h := Health{Status: "Ok", Alerts: []Alert{}}
	for _, a := range alerts {
		if a.Severity == Hint || a.Silenced() {
			continue
		}
		h.Alerts = append(h.Alerts, a)
		if a.Severity == Critical {
			h.Status = "Critical"
		} else if h.Status == "Ok" {
			h.Status = "Warning"
		}
	}
	return h
}
