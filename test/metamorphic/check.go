package metamorphic

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// comparison says which two things differ.
type comparison string

const (
	withReference   comparison = "reference"   // the client's node, and the database with one replica
	betweenReplicas comparison = "replicas"    // two replicas of one run
	withBackup      comparison = "backup"      // a restored backup, and the replica that made it
	withDump        comparison = "dump"        // an imported dump, and the replica that made it
	withDestination comparison = "destination" // the two ends of an external replication
	withExpectation comparison = "expectation" // a replica, and what the script or a rule demands
)

// symptom classifies a difference. Shrinking preserves it.
type symptom struct {
	configuration string
	comparison    comparison
	aspect        aspect
}

// difference is one failed comparison.
type difference struct {
	symptom
	// script ends with the step after which the difference was seen.
	script    script
	id        string // empty if the difference concerns no single document
	place     string // where got was read
	got, want observation
}

func (d difference) String() string {
	return fmt.Sprintf("%s, %s: %s of %q %s\ngot:  %s\nwant: %s",
		d.configuration, d.comparison, d.aspect, d.id, d.place, d.got[d.aspect], d.want[d.aspect])
}

// check runs a script in its configurations, and returns all differences. It also
// returns the results by configuration.
func check(t *testing.T, s script) ([]difference, map[string]result) {
	t.Helper()
	names := s.configurations
	if !s.concurrent {
		names = slices.Compact(append([]string{reference}, names...))
	}
	var found []difference
	results := map[string]result{}
	for _, name := range names {
		results[name] = run(t, s, name)
		c := checker{script: s, configuration: name, result: results[name]}
		switch {
		case s.concurrent:
		case name == reference:
			c.checkSchema()
		default:
			c.compareWithReference(results[reference])
		}
		c.checkFinalState()
		found = append(found, c.found...)
	}
	return found, results
}

// checker collects the differences of one run.
type checker struct {
	result
	script        script
	configuration string
	found         []difference
}

// newDifference starts a difference that is seen after a number of steps.
func (c *checker) newDifference(kind comparison, steps int, place string) difference {
	d := difference{configuration: c.configuration, comparison: kind, script: c.script, place: place}
	d.script.steps = d.script.steps[:steps]
	return d
}

// compare adds a copy of d for each of the aspects of each document in which got differs from want.
func (c *checker) compare(d difference, got, want snapshot, compared ...aspect) {
	for _, d.id = range slices.Sorted(maps.Keys(want)) {
		d.got, d.want = got[d.id], want[d.id]
		for _, d.aspect = range compared {
			// The details of two histories can only be compared if they list the same revisions.
			isDetail := slices.Contains([]aspect{history, historyFlags, lookups, versions}, d.aspect)
			if d.got[d.aspect] != d.want[d.aspect] && (!isDetail || d.got[values] == d.want[values]) {
				c.found = append(c.found, d)
			}
		}
	}
}

func (c *checker) compareText(d difference, a aspect, got, want string) {
	c.compare(d, snapshot{d.id: {a: got}}, snapshot{d.id: {a: want}}, a)
}

// compareWithReference stops at the first step that differs, because later steps depend on it.
func (c *checker) compareWithReference(want result) {
	portable := slices.DeleteFunc(slices.Clone(aspects), func(a aspect) bool { return a == versions })
	node := c.backupHost
	for i, st := range c.script.steps {
		if c.dependsOnTiming(want, i) || c.isDelayedPurge(want, i) || c.isRefusedOverwrite(want, i) {
			return
		}
		d := c.newDifference(withReference, i+1, fmt.Sprintf("after step %d (%s)", i+1, st))
		c.compareText(d, status, c.steps[i].response.outcome(), want.steps[i].response.outcome())
		c.compare(d, c.steps[i].after, want.steps[i].after, portable...)
		if len(c.found) > 0 {
			return
		}
		if len(c.replicas) > 1 {
			node = st.node
		}
	}
	if c.isIdle {
		d := c.newDifference(withReference, len(c.steps), "at the end on node "+node)
		c.compare(d, c.replicas[node], want.replicas["a"], portable...)
	}
}

// dependsOnTiming reports whether step i may have another effect in the other run, because the runs
// differ in speed, and a revision may have reached the age limit in only one of them.
func (c *checker) dependsOnTiming(other result, i int) bool {
	hasAgeLimit := c.script.mentions("age") || c.script.mentions("age-keep-2")
	if !hasAgeLimit || c.steps[i].response.status == 0 {
		return false
	}
	for j, earlier := range c.steps[:i] {
		least := min(c.steps[i].start.Sub(earlier.end), other.steps[i].start.Sub(other.steps[j].end))
		most := max(c.steps[i].end.Sub(earlier.start), other.steps[i].end.Sub(other.steps[j].start))
		if earlier.response.status != 0 && least <= revisionAge && revisionAge <= most {
			return true
		}
	}
	return false
}

// checkSchema checks that no step gives a document a value that the schema forbids. A write that
// skips validation does so in every configuration, so no comparison would find it.
func (c *checker) checkSchema() {
	validated := "none"
	previous := map[string]string{}
	for i, st := range c.script.steps {
		if st.operation == "schema" {
			validated = st.args[0]
		}
		for id, o := range c.steps[i].after {
			value, _, _ := strings.Cut(o[values], ":")
			n, err := strconv.Atoi(value)
			if err == nil && n%2 == 1 && value != previous[id] && strings.Contains(o[body], strconv.Quote(validated)) {
				d := c.newDifference(withExpectation, i+1, fmt.Sprintf("after step %d (%s)", i+1, st))
				d.id = id
				c.compareText(d, schema, value, "an even value")
			}
			previous[id] = value
		}
	}
}

func (c *checker) checkFinalState() {
	atEnd := func(kind comparison, place string) difference { return c.newDifference(kind, len(c.steps), place) }
	if !c.isIdle {
		c.compareText(atEnd(withExpectation, "after "+settleTimeout.String()), idle, "stuck or still writing", "idle")
		return
	}
	for _, host := range slices.Sorted(maps.Keys(c.replicas)) {
		c.compare(atEnd(betweenReplicas, "on node "+host+", against node a"), c.replicas[host], c.replicas["a"], aspects...)
		for _, w := range c.script.wants {
			d := atEnd(withExpectation, "on node "+host)
			d.id = w.id
			c.compareText(d, w.aspect, strings.Join(strings.Fields(c.replicas[host][w.id][w.aspect]), " "), w.value)
		}
	}
	place := fmt.Sprintf("in a restored %s of node %s", c.script.backupType(), c.backupHost)
	c.compare(atEnd(withBackup, place), c.restored, c.replicas[c.backupHost], aspects...)
	c.compare(atEnd(withBackup, place+", after a revert and an enforce"), c.rewrittenBackup, c.rewrittenSource, body, values)
	if c.imported != nil {
		// An import makes new versions, which have their own flags.
		d := atEnd(withDump, "in an imported dump of node "+c.backupHost)
		c.compare(d, c.imported, c.replicas[c.backupHost], body, attachments, counters, series, values, history)
	}
	if c.destination != nil {
		// The destination is another database, with its own retention of revisions and time series.
		compared := []aspect{body, attachments, counters}
		if !c.script.mentions(seriesJob) {
			compared = append(compared, series, lists)
		}
		c.compare(atEnd(withDestination, "in the destination"), c.destination, c.replicas["a"], compared...)
	}
}
