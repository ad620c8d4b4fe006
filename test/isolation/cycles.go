package isolation

import (
	"fmt"
	"slices"
)

// buildGraph adds the dependency edges that follow from the order of each list.
func (c *checker) connect() {
	c.edges = make([][]edge, len(c.txns))
	for key, order := range c.order {
		for i := 1; i < len(order); i++ {
			c.link(c.writer[element{key, order[i-1]}], c.writer[element{key, order[i]}], writeWrite, key)
		}
	}
	c.reads(func(reader int, key string, list []int) {
		order := c.order[key]
		if order == nil {
			return
		}
		if len(list) > 0 {
			c.link(c.writer[element{key, last(list)}], reader, writeRead, key)
		}
		for _, v := range order[len(list):] {
			next := c.writer[element{key, v}]
			if next == reader {
				continue
			}
			// otherwise it is an intermediate read, which checkValues has reported
			if len(list) == 0 || next != c.writer[element{key, last(list)}] {
				c.link(reader, next, readWrite, key)
			}
			break
		}
	})
}

func (c *checker) link(from, to int, kind edgeKind, key string) {
	e := edge{to: to, kind: kind, key: key}
	if from != to && !slices.Contains(c.edges[from], e) {
		c.edges[from] = append(c.edges[from], e)
	}
}

// findCycles searches, for each edge, for a path from its target back to its source. It uses as few
// kinds of edge as possible, since those kinds determine the kind of the anomaly.
func (c *checker) findCycles() {
	hopeless := c.hopeless()
	for from := range c.edges {
		for _, e := range c.edges[from] {
			if hopeless[from] {
				continue
			}
			if kind, way := c.cycle(from, e); way != nil {
				c.found = append(c.found, Anomaly{Kind: kind, Why: c.tell(from, append([]edge{e}, way...))})
			}
		}
	}
}

// findAcyclic marks the transactions from which no path leads to a cycle, by repeatedly removing
// those without outgoing edges. In a history without anomalies, it marks all of them.
func (c *checker) hopeless() []bool {
	before, ahead := make([][]int, len(c.txns)), make([]int, len(c.txns))
	for i := range c.txns {
		for _, e := range c.from(i, []edgeKind{writeWrite, writeRead, readWrite, inTime}) {
			before[e.to] = append(before[e.to], i)
			ahead[i]++
		}
	}
	hopeless := make([]bool, len(c.txns))
	var ends []int
	for i, n := range ahead {
		if n == 0 {
			ends = append(ends, i)
		}
	}
	for ; len(ends) > 0; ends = ends[1:] {
		hopeless[ends[0]] = true
		for _, i := range before[ends[0]] {
			if ahead[i]--; ahead[i] == 0 {
				ends = append(ends, i)
			}
		}
	}
	return hopeless
}

func (c *checker) cycle(from int, e edge) (Kind, []edge) {
	if e.kind != readWrite {
		if way := c.way(e.to, from, writeWrite); way != nil && e.kind == writeWrite {
			return DirtyWrite, way
		}
		if way := c.way(e.to, from, writeWrite, writeRead); way != nil {
			return DirtyRead, way
		}
		if way := c.way(e.to, from, writeWrite, writeRead, inTime); way != nil {
			return RealTime, way
		}
		return "", nil // a cycle with an anti-dependency is found when the search starts at that edge
	}
	if way := c.way(e.to, from, writeWrite, writeRead, inTime); way != nil {
		switch {
		case way[0].kind == inTime && len(way) == 1:
			return RealTime, way
		case isSet(e.key) && !slices.ContainsFunc(way, func(e edge) bool { return e.kind == writeRead }):
			return Phantom, way // the transaction wrote based on a query that another write invalidated
		case len(way) == 1:
			return FracturedRead, way
		}
		return ReadSkew, way
	}
	way := c.way(e.to, from, writeWrite, writeRead, inTime, readWrite)
	if isSet(e.key) || slices.ContainsFunc(way, func(e edge) bool { return e.kind == readWrite && isSet(e.key) }) {
		return Phantom, way
	}
	return WriteSkew, way
}

// shortestPath returns a shortest path that uses only the given kinds of edge, or nil if there is
// none.
func (c *checker) way(from, to int, kinds ...edgeKind) []edge {
	// the edge by which each transaction was reached, reversed: its field to is the predecessor
	came := map[int]edge{from: {}}
	for queue := []int{from}; len(queue) > 0; queue = queue[1:] {
		at := queue[0]
		for _, e := range c.from(at, kinds) {
			if _, seen := came[e.to]; seen {
				continue
			}
			came[e.to] = edge{to: at, kind: e.kind, key: e.key}
			if e.to == to {
				return wayBack(came, from, to)
			}
			queue = append(queue, e.to)
		}
	}
	return nil
}

func wayBack(came map[int]edge, from, to int) (way []edge) {
	for at := to; at != from; at = came[at].to {
		way = append(way, edge{to: at, kind: came[at].kind, key: came[at].key})
	}
	slices.Reverse(way)
	return way
}

// edgesFrom returns a transaction's outgoing edges of the given kinds. Real-time edges are computed
// on demand, because there are too many to store.
func (c *checker) from(at int, kinds []edgeKind) (list []edge) {
	for _, e := range c.edges[at] {
		if slices.Contains(kinds, e.kind) {
			list = append(list, e)
		}
	}
	if slices.Contains(kinds, inTime) {
		for i := range c.txns {
			if !c.txns[i].Aborted && c.txns[i].Begin > c.txns[at].End {
				list = append(list, edge{to: i, kind: inTime})
			}
		}
	}
	return list
}

func (c *checker) tell(from int, way []edge) (why []string) {
	for _, e := range way {
		why = append(why, fmt.Sprintf("%s %s %s %s", c.txns[from].Name, e.kind, c.txns[e.to].Name, e.key))
		from = e.to
	}
	return why
}
