package histories

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
)

// Outcome is what a client was told.
type Outcome string

// The outcomes.
const (
	OK       Outcome = "ok"
	Conflict Outcome = "conflict" // nothing was written; of a conditional write: because something had changed since it was read
	Unknown  Outcome = "unknown"  // it may take effect at any time after it began, or never
)

// never is the end of an operation whose client got no response.
const never = time.Duration(math.MaxInt64)

// Op is one operation or transaction, as its client knows it. Each checker says what its reads and writes mean.
type Op struct {
	Client     string
	Node       string
	Group      string        // operations of different groups share no keys
	Begin, End time.Duration // since the start of the run
	Outcome    Outcome
	Reads      map[string]int   `json:",omitempty"`
	Lists      map[string][]int `json:",omitempty"` // that were read
	Writes     map[string]int   `json:",omitempty"`
	Final      bool             `json:",omitempty"` // a read of the whole group, after all other clients have stopped
}

func (o Op) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s on %s at %.6f", o.Client, o.Node, o.Begin.Seconds())
	if o.End != never {
		fmt.Fprintf(&b, "-%.6f", o.End.Seconds())
	}
	for _, key := range sortedKeys(o.Reads) {
		fmt.Fprintf(&b, ", read %s=%d", key, o.Reads[key])
	}
	for _, key := range sortedKeys(o.Writes) {
		fmt.Fprintf(&b, ", write %s=%d", key, o.Writes[key])
	}
	return b.String() + ": " + string(o.Outcome)
}

// Anomaly is something in a history that must not happen.
type Anomaly struct {
	Kind     string
	Group    string
	Evidence []string
}

// evidenceMax is how many lines of evidence are printed.
const evidenceMax = 10

func (a Anomaly) String() string {
	lines := a.Evidence
	if more := len(lines) - evidenceMax; more > 0 {
		lines = append(lines[:evidenceMax:evidenceMax], fmt.Sprintf("and %d more", more))
	}
	return fmt.Sprintf("%s in %s\n  %s", a.Kind, a.Group, strings.Join(lines, "\n  "))
}

// findings are the evidence for each kind of anomaly in one group.
type findings map[string][]string

func (f findings) add(kind, format string, args ...any) {
	f[kind] = append(f[kind], fmt.Sprintf(format, args...))
}

// anomaliesMax ends a check: groups with anomalies are slow to search, and more of them tell nothing new.
const anomaliesMax = 5

// checkGroups calls check with a copy of the operations of each group, in the order in which they began.
func checkGroups(history []Op, check func(ops []Op, found findings)) (anomalies []Anomaly) {
	groups := map[string][]Op{}
	for _, op := range history {
		groups[op.Group] = append(groups[op.Group], op)
	}
	for _, name := range sortedKeys(groups) {
		ops, found := groups[name], findings{}
		slices.SortStableFunc(ops, func(a, b Op) int { return cmp.Compare(a.Begin, b.Begin) })
		if slices.ContainsFunc(ops, func(op Op) bool { return op.Final }) {
			check(ops, found)
		} else {
			found.add("unchecked", "there is no final read")
		}
		for _, kind := range sortedKeys(found) {
			anomalies = append(anomalies, Anomaly{Kind: kind, Group: name, Evidence: found[kind]})
		}
		if len(anomalies) >= anomaliesMax {
			break
		}
	}
	return anomalies
}

// observed is the set of numbers that anybody has read.
type observed map[int]bool

func observedIn(ops []Op) observed {
	seen := observed{}
	for _, op := range ops {
		for _, value := range op.Reads {
			seen[value] = true
		}
		for _, list := range op.Lists {
			for _, value := range list {
				seen[value] = true
			}
		}
	}
	return seen
}

// settle tells whether an operation with an unknown outcome took effect before the final read. Each number is written once and read before it is
// overwritten, so it did if one of its numbers was seen. That cannot be known of an operation that only deletes.
func (seen observed) settle(op Op) (happened, known bool) {
	for _, value := range op.Writes {
		if value != 0 {
			happened, known = happened || seen[value], true
		}
	}
	return happened, known
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
