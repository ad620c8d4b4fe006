package timeseries

import (
	"iter"
	"math"
	"strings"
)

// In an incremental series, each replica has up to two entries per time: the total of its
// increments, and the total of its decrements. The first only grows and the second only falls, so
// of two copies of an entry, the value further from zero is the newer one. This is the PN-counter
// of Shapiro et al., "A comprehensive study of Convergent and Commutative Replicated Data Types",
// INRIA 2011, section 3.1.3.
const (
	incrementTag = "TC:INC-" // followed by the replica: its node tag, "-", and its database ID
	decrementTag = "TC:DEC-"
	sumTag       = "TC:INC" // tag of the sums that readers see
)

// splitIncrement splits e into a replica's decrement entry, which gets the negative values, and its
// increment entry, which gets all others. Each of the two has zeros in place of the other's values,
// and is omitted if it gets no value.
func splitIncrement(replica string, e Entry) []Entry {
	positive, negative := make([]float64, len(e.Values)), make([]float64, len(e.Values))
	hasNegative, hasPositive := false, false
	for i, v := range e.Values {
		if v < 0 {
			negative[i], hasNegative = v, true
		} else {
			positive[i], hasPositive = v, true
		}
	}
	var list []Entry
	if hasNegative {
		list = append(list, Entry{At: e.At, Values: negative, Tag: decrementTag + replica})
	}
	if hasPositive {
		list = append(list, Entry{At: e.At, Values: positive, Tag: incrementTag + replica})
	}
	return list
}

// checkIncrement returns an error if e is not a valid increment for the replica.
func checkIncrement(replica string, e Entry) error {
	if replica == "" || len(incrementTag)+len(replica) > TagBytesMax {
		return invalidf("the name of a replica has %d bytes: 1 to %d are allowed", len(replica), TagBytesMax-len(incrementTag))
	}
	if e.Tag != "" || e.Dead {
		return invalidf("an increment cannot have a tag: its node is used as the tag")
	}
	for _, v := range e.Values {
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return invalidf("the increment at %s must be a finite number", e.At)
		}
	}
	return e.check()
}

// addIncrement adds an increment to a replica's existing entry. A dead entry is replaced, in a new
// round.
func addIncrement(old, added Entry) Entry {
	if old.Dead {
		added.Round = max(added.Round, old.Round+1)
		return added
	}
	// keep the round, so that a concurrent delete also removes increments that it has not seen
	added.Round = old.Round
	added.Values = addValues(append([]float64(nil), old.Values...), added.Values)
	return added
}

// restoreIncrement is like mergeIncrements, for an entry from a dump, which has no rounds. Like any
// write, it replaces a dead entry.
func restoreIncrement(old, next Entry) Entry {
	if old.Dead && !next.Dead {
		next.Round = max(next.Round, old.Round+1)
		return next
	}
	next.Round = old.Round
	return mergeIncrements(old, next)
}

// addValues adds b to a, element by element, as if the shorter list were padded with zeros. It may
// modify a.
func addValues(a, b []float64) []float64 {
	for i, v := range b {
		if i < len(a) {
			a[i] += v
		} else {
			a = append(a, v)
		}
	}
	return a
}

// mergeIncrements merges two copies of a replica's entry. The higher round wins, and then a dead
// entry. Otherwise it takes, at each index, the value that is further from zero.
func mergeIncrements(a, b Entry) Entry {
	if a.Dead || b.Dead || a.Round != b.Round {
		return winner(a, b)
	}
	if len(a.Values) < len(b.Values) {
		a, b = b, a
	}
	a = a.Clone()
	for i, v := range b.Values {
		if math.Abs(v) > math.Abs(a.Values[i]) {
			a.Values[i] = v
		}
	}
	return a
}

// Sum is the value of an incremental series at one time.
type Sum struct {
	Entry                      // the sums over all nodes, tagged "TC:INC"
	Nodes map[string][]float64 // the net contribution of each node, by node tag
}

// Sums yields the values of an incremental series between from and to, inclusive. The caller may
// retain them. The sequence stops at the first error.
func (v View) Sums(from, to Instant) iter.Seq2[Sum, error] {
	return func(yield func(Sum, error) bool) {
		var sum Sum
		for e, err := range v.Range(from, to) {
			if err != nil {
				yield(Sum{}, err)
				return
			}
			if sum.Nodes != nil && sum.At != e.At {
				if !yield(sum, nil) {
					return
				}
				sum = Sum{}
			}
			sum.add(e)
		}
		if sum.Nodes != nil {
			yield(sum, nil)
		}
	}
}

func (s *Sum) add(e Entry) {
	if s.Nodes == nil {
		*s = Sum{At: e.At, Tag: sumTag, Nodes: map[string][]float64{}}
	}
	s.Values = addValues(s.Values, e.Values)
	// After its prefix, the tag contains the node tag, a hyphen and the database ID. Tags from
	// earlier releases end after the node tag.
	node, _, _ := strings.Cut(e.Tag[min(len(incrementTag), len(e.Tag)):], "-")
	s.Nodes[node] = addValues(s.Nodes[node], e.Values)
}

// sumEntries converts sums to entries, dropping the per-node values.
func sumEntries(sums iter.Seq2[Sum, error]) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		for s, err := range sums {
			if !yield(s.Entry, err) {
				return
			}
		}
	}
}
