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

// Outcome is the result of an operation, as its client saw it.
type Outcome string

// The possible outcomes.
const (
	OK Outcome = "ok"
	// Conflict means that nothing was written. For a conditional write, the cause is that a value
	// had changed since it was read.
	Conflict Outcome = "conflict"
	Unknown  Outcome = "unknown" // the operation may take effect at any time after it began, or never
)

// never is the end time of an operation that got no response.
const never = time.Duration(math.MaxInt64)

// Op is one operation or transaction, as its client saw it. Reads, Lists and Writes hold, by key,
// the numbers read, the lists read, and the numbers written. Each checker defines their exact
// meaning.
type Op struct {
	Client string
	Node   string
	// Group names the set of keys that the operation works on; it is unrelated to a database group.
	// Operations of different groups share no keys, so each group is checked separately.
	Group      string
	Begin, End time.Duration // since the start of the run
	Outcome    Outcome
	Reads      map[string]int   `json:",omitempty"`
	Lists      map[string][]int `json:",omitempty"`
	Writes     map[string]int   `json:",omitempty"`
	// Final marks a read of the whole group, after all other clients have stopped.
	Final bool `json:",omitempty"`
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

// Anomaly is a violation of a guarantee that was found in a history.
type Anomaly struct {
	Kind     string
	Group    string
	Evidence []string
}

// evidenceMax is the maximum number of lines of evidence that are printed.
const evidenceMax = 10

func (a Anomaly) String() string {
	lines := a.Evidence
	if more := len(lines) - evidenceMax; more > 0 {
		lines = append(lines[:evidenceMax:evidenceMax], fmt.Sprintf("and %d more", more))
	}
	return fmt.Sprintf("%s in %s\n  %s", a.Kind, a.Group, strings.Join(lines, "\n  "))
}

// findings holds the evidence for each kind of anomaly in one group.
type findings map[string][]string

func (f findings) add(kind, format string, args ...any) {
	f[kind] = append(f[kind], fmt.Sprintf(format, args...))
}

// anomaliesMax is the number of anomalies after which a check stops. Groups with anomalies are slow
// to search, and more of them add no information.
const anomaliesMax = 5

// checkGroups calls check with a copy of each group's operations, sorted by start time. A group
// without a final read is reported as unchecked.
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

// observedValues is the set of values that any operation has read.
type observedValues map[int]bool

func collectObserved(ops []Op) observedValues {
	seen := observedValues{}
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

// tookEffect reports whether an operation with an unknown outcome took effect before the final
// read. Each value is written only once, and is read before it is overwritten, so the operation
// took effect if and only if one of its values was read. known is false for an operation that only
// deletes, because a delete writes 0, which is not unique.
func (seen observedValues) tookEffect(op Op) (happened, known bool) {
	for _, value := range op.Writes {
		if value != 0 {
			happened, known = happened || seen[value], true
		}
	}
	return happened, known
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
