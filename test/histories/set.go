package histories

import "slices"

// SetKey is the only key of a set history.
const SetKey = "set"

// CheckSet checks a history in which each operation adds the unique value Writes[SetKey] to a set.
// All final reads, in Lists[SetKey], must have the same elements. They must include each
// acknowledged value, no value twice, and no value that was refused or never sent.
func CheckSet(history []Op) []Anomaly {
	return checkGroups(history, func(ops []Op, found findings) {
		var first *Op
		for _, final := range ops {
			if !final.Final {
				continue
			}
			checkElements(ops, final, found)
			if first == nil {
				first = &final
			} else if a, b := sortedElements(*first), sortedElements(final); !slices.Equal(a, b) {
				found.add("divergence", "the %d elements on node %s differ from the %d on node %s", len(a), first.Node, len(b), final.Node)
			}
		}
	})
}

func sortedElements(read Op) []int { return slices.Sorted(slices.Values(read.Lists[SetKey])) }

// checkElements compares one final read with the additions in ops. It removes from counts each
// element that an acknowledged or unknown addition explains, so the elements that remain are
// unexpected.
func checkElements(ops []Op, final Op, found findings) {
	counts := map[int]int{}
	for _, element := range final.Lists[SetKey] {
		counts[element]++
	}
	for _, op := range ops {
		element, isAdd := op.Writes[SetKey]
		switch {
		case !isAdd || op.Outcome == Conflict:
			continue
		case counts[element] == 0 && op.Outcome == OK:
			found.add("lost write", "node %s lacks %v", final.Node, op)
		case counts[element] > 1:
			found.add("duplicate write", "node %s has %d copies of the element added by %v", final.Node, counts[element], op)
		}
		delete(counts, element)
	}
	for _, element := range final.Lists[SetKey] {
		if counts[element] > 0 {
			found.add("unexpected element", "node %s has %d, which was refused or never sent", final.Node, element)
		}
	}
}
