package isolation

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Check returns the anomalies in a history. Each number may be appended to a list only once. The
// last transactions should read all lists, because a write that was never read has no place in the
// order.
func Check(history []Txn) []Anomaly {
	c := checker{txns: history, writerOf: map[element]int{}, order: map[string][]int{}}
	c.findWriters()
	c.checkValues()
	c.findOrders()
	c.findLostUpdatesAndDisorder()
	c.buildGraph()
	c.findCycles()
	return c.found
}

// element is a number in a list.
type element struct {
	key   string
	value int
}

type checker struct {
	txns     []Txn
	writerOf map[element]int  // index of the transaction that appended each element
	order    map[string][]int // longest list read for each key; nil if the reads contradict each other
	edges    [][]edge         // outgoing edges, by transaction
	found    []Anomaly
}

// edge is a dependency between two transactions: an edge in checker.edges[i] means that transaction
// i must precede transaction edge.to. key names the list that causes the dependency.
type edge struct {
	to   int
	kind edgeKind
	key  string
}

// edgeKind is the reason why one transaction must precede another. Its value is the phrase that
// joins the two in the evidence of an anomaly, as in "T1 was read by T2". See buildGraph for the
// kinds that follow from the lists.
type edgeKind string

const (
	writeWrite   edgeKind = "was overwritten by"
	writeRead    edgeKind = "was read by"
	readWrite    edgeKind = "did not see" // anti-dependency: the version that was read was overwritten later
	realTimeEdge edgeKind = "ended before"
)

func (c *checker) addAnomaly(kind Kind, format string, args ...any) {
	c.found = append(c.found, Anomaly{Kind: kind, Evidence: []string{fmt.Sprintf(format, args...)}})
}

func (c *checker) findWriters() {
	for i, t := range c.txns {
		for _, op := range t.Ops {
			if op.Append != 0 {
				c.writerOf[element{op.Key, op.Append}] = i
			}
		}
	}
}

// forEachRead calls fn for each read of a committed transaction. reader is the index of the
// transaction in c.txns, and list holds the numbers that it read, without its own appends.
func (c *checker) forEachRead(fn func(reader int, key string, list []int)) {
	for i, t := range c.txns {
		if t.Aborted {
			continue
		}
		for _, op := range t.Ops {
			if op.Append == 0 {
				fn(i, op.Key, slices.DeleteFunc(slices.Clone(op.Read), func(v int) bool {
					w, known := c.writerOf[element{op.Key, v}]
					return known && w == i
				}))
			}
		}
	}
}

// checkValues checks every number that was read. It must come from a committed transaction
// (otherwise AbortedRead). The last number of a list must also be the last that its transaction
// appended to that list, not an intermediate write (otherwise DirtyRead).
func (c *checker) checkValues() {
	c.forEachRead(func(reader int, key string, list []int) {
		for i, v := range list {
			w, known := c.writerOf[element{key, v}]
			switch {
			case !known || c.txns[w].Aborted:
				c.addAnomaly(AbortedRead, "%s read %d in %s, which no committed transaction wrote", c.txns[reader].Name, v, key)
			case i == len(list)-1 && v != lastElement(c.txns[w].appended(key)):
				c.addAnomaly(DirtyRead, "%s read %s between two appends of %s", c.txns[reader].Name, key, c.txns[w].Name)
			}
		}
	})
}

func lastElement(list []int) int { return list[len(list)-1] }

// findOrders takes the longest list that was read from each key as the order of its writes.
// findLostUpdatesAndDisorder then checks that all other reads are prefixes of it.
func (c *checker) findOrders() {
	c.forEachRead(func(_ int, key string, list []int) {
		if len(list) >= len(c.order[key]) {
			c.order[key] = list
		}
	})
}

// findLostUpdatesAndDisorder reports two transactions that read the same version of a list and both
// appended to it. Sets (see SetPrefix) are exempt, because their elements are separate documents,
// which do not overwrite each other.
//
// It also finds the keys with a read that is not a prefix of the key's order. It reports Disorder
// for them, unless a lost update explains the contradiction, and discards their order, so that they
// add no edges to the graph.
func (c *checker) findLostUpdatesAndDisorder() {
	readers := map[string]int{} // a transaction that read and appended to a list, by key and version of that list
	lost := map[string]bool{}
	c.forEachRead(func(reader int, key string, list []int) {
		if isSet(key) || len(c.txns[reader].appended(key)) == 0 {
			return
		}
		version := fmt.Sprint(key, list)
		if other, ok := readers[version]; ok && other != reader {
			lost[key] = true
			c.addAnomaly(LostUpdate, "%s and %s read %v in %s, and both appended to that", c.txns[other].Name, c.txns[reader].Name, list, key)
		}
		readers[version] = reader
	})
	contradicts := map[string]bool{}
	c.forEachRead(func(_ int, key string, list []int) {
		if !slices.Equal(list, c.order[key][:min(len(list), len(c.order[key]))]) {
			contradicts[key] = true
		}
	})
	for _, key := range slices.Sorted(maps.Keys(contradicts)) {
		if !lost[key] {
			c.addAnomaly(IncompatibleOrder, "lists in %s contradict each other", key)
		}
		c.order[key] = nil
	}
}

func isSet(key string) bool { return strings.HasPrefix(key, SetPrefix) }
