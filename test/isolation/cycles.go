package isolation

import (
	"fmt"
	"slices"
)

// buildGraph adds the dependency edges that follow from the order of each list:
//   - writeWrite, from the writer of each element to the writer of the next.
//   - writeRead, from the writer of the last element that a transaction read to that reader.
//   - readWrite, from a reader to the writer of the first element that it did not see.
func (c *checker) buildGraph() {
	c.edges = make([][]edge, len(c.txns))
	for key, order := range c.order {
		for i := 1; i < len(order); i++ {
			c.addEdge(c.writerOf[element{key, order[i-1]}], c.writerOf[element{key, order[i]}], writeWrite, key)
		}
	}
	c.forEachRead(func(reader int, key string, list []int) {
		order := c.order[key]
		if order == nil {
			return
		}
		if len(list) > 0 {
			c.addEdge(c.writerOf[element{key, lastElement(list)}], reader, writeRead, key)
		}
		for _, v := range order[len(list):] {
			next := c.writerOf[element{key, v}]
			if next == reader {
				continue
			}
			// If the next element has the same writer as the last one read, this is an intermediate
			// read, which checkValues has reported.
			if len(list) == 0 || next != c.writerOf[element{key, lastElement(list)}] {
				c.addEdge(reader, next, readWrite, key)
			}
			break
		}
	})
}

func (c *checker) addEdge(from, to int, kind edgeKind, key string) {
	e := edge{to: to, kind: kind, key: key}
	if from != to && !slices.Contains(c.edges[from], e) {
		c.edges[from] = append(c.edges[from], e)
	}
}

// findCycles reports an anomaly for each edge that is part of a cycle. See classifyCycle.
func (c *checker) findCycles() {
	acyclic := c.findAcyclic()
	for from := range c.edges {
		for _, e := range c.edges[from] {
			if acyclic[from] {
				continue
			}
			if kind, path := c.classifyCycle(from, e); path != nil {
				c.found = append(c.found, Anomaly{Kind: kind, Evidence: c.describePath(from, append([]edge{e}, path...))})
			}
		}
	}
}

// findAcyclic marks the transactions from which no path leads to a cycle, by repeatedly removing
// those without outgoing edges. In a history without anomalies, it marks all of them.
func (c *checker) findAcyclic() []bool {
	predecessors, outDegree := make([][]int, len(c.txns)), make([]int, len(c.txns))
	for i := range c.txns {
		for _, e := range c.edgesFrom(i, []edgeKind{writeWrite, writeRead, readWrite, realTimeEdge}) {
			predecessors[e.to] = append(predecessors[e.to], i)
			outDegree[i]++
		}
	}
	acyclic := make([]bool, len(c.txns))
	var sinks []int
	for i, n := range outDegree {
		if n == 0 {
			sinks = append(sinks, i)
		}
	}
	for ; len(sinks) > 0; sinks = sinks[1:] {
		acyclic[sinks[0]] = true
		for _, i := range predecessors[sinks[0]] {
			if outDegree[i]--; outDegree[i] == 0 {
				sinks = append(sinks, i)
			}
		}
	}
	return acyclic
}

// classifyCycle searches for a path that closes a cycle with the edge e, which starts at
// c.txns[source]. It returns the kind of anomaly, and the path from e.to back to source, which is
// nil if there is none.
//
// The kinds of edge in a cycle determine the anomaly, so the search allows as few kinds as possible
// at first:
//   - Only writeWrite edges: DirtyWrite. With writeRead edges: DirtyRead. With real-time edges too:
//     RealTime.
//   - Exactly one readWrite edge, which is e: FracturedRead if a single edge leads back, and
//     otherwise ReadSkew. If the single edge is a real-time edge, the anomaly is RealTime instead.
//     If e is about a set and the path has no writeRead edge, it is Phantom.
//   - Several readWrite edges: WriteSkew, or Phantom if one of them is about a set.
func (c *checker) classifyCycle(source int, e edge) (Kind, []edge) {
	if e.kind != readWrite {
		if path := c.shortestPath(e.to, source, writeWrite); path != nil && e.kind == writeWrite {
			return DirtyWrite, path
		}
		if path := c.shortestPath(e.to, source, writeWrite, writeRead); path != nil {
			return DirtyRead, path
		}
		if path := c.shortestPath(e.to, source, writeWrite, writeRead, realTimeEdge); path != nil {
			return RealTime, path
		}
		return "", nil // a cycle with a readWrite edge is found when the search starts at that edge
	}
	if path := c.shortestPath(e.to, source, writeWrite, writeRead, realTimeEdge); path != nil {
		switch {
		case path[0].kind == realTimeEdge && len(path) == 1:
			return RealTime, path
		case isSet(e.key) && !slices.ContainsFunc(path, func(e edge) bool { return e.kind == writeRead }):
			return Phantom, path // the transaction wrote based on a query that another write invalidated
		case len(path) == 1:
			return FracturedRead, path
		}
		return ReadSkew, path
	}
	path := c.shortestPath(e.to, source, writeWrite, writeRead, realTimeEdge, readWrite)
	if isSet(e.key) || slices.ContainsFunc(path, func(e edge) bool { return e.kind == readWrite && isSet(e.key) }) {
		return Phantom, path
	}
	return WriteSkew, path
}

// shortestPath returns a shortest path that uses only the given kinds of edge, or nil if there is
// none.
func (c *checker) shortestPath(from, to int, kinds ...edgeKind) []edge {
	// parent holds the edge by which each transaction was reached, reversed: edge.to is the
	// predecessor on the path.
	parent := map[int]edge{from: {}}
	for queue := []int{from}; len(queue) > 0; queue = queue[1:] {
		at := queue[0]
		for _, e := range c.edgesFrom(at, kinds) {
			if _, seen := parent[e.to]; seen {
				continue
			}
			parent[e.to] = edge{to: at, kind: e.kind, key: e.key}
			if e.to == to {
				return tracePath(parent, from, to)
			}
			queue = append(queue, e.to)
		}
	}
	return nil
}

func tracePath(parent map[int]edge, from, to int) (path []edge) {
	for at := to; at != from; at = parent[at].to {
		path = append(path, edge{to: at, kind: parent[at].kind, key: parent[at].key})
	}
	slices.Reverse(path)
	return path
}

// edgesFrom returns a transaction's outgoing edges of the given kinds. Real-time edges are computed
// on demand, because there are too many to store.
func (c *checker) edgesFrom(at int, kinds []edgeKind) (list []edge) {
	for _, e := range c.edges[at] {
		if slices.Contains(kinds, e.kind) {
			list = append(list, e)
		}
	}
	if slices.Contains(kinds, realTimeEdge) {
		for i := range c.txns {
			if !c.txns[i].Aborted && c.txns[i].Begin > c.txns[at].End {
				list = append(list, edge{to: i, kind: realTimeEdge})
			}
		}
	}
	return list
}

func (c *checker) describePath(from int, path []edge) (steps []string) {
	for _, e := range path {
		steps = append(steps, fmt.Sprintf("%s %s %s %s", c.txns[from].Name, e.kind, c.txns[e.to].Name, e.key))
		from = e.to
	}
	return steps
}
