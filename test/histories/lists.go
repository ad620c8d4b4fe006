package histories

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/test/isolation"
)

// CheckLists checks that a list-append history is strictly serializable. Each transaction reads the
// lists in Lists, and appends the unique values in Writes to them.
//
// A transaction with an unknown outcome counts as committed if one of its values was read, and
// otherwise as aborted. It has no end time, because it may have taken effect at any later time.
func CheckLists(history []Op) []Anomaly {
	return checkGroups(history, func(ops []Op, found findings) {
		seen := collectObserved(ops)
		txns := make([]isolation.Txn, len(ops))
		for i, op := range ops {
			if op.Outcome == Unknown {
				op.End, op.Outcome = never, Conflict
				if happened, _ := seen.tookEffect(op); happened {
					op.Outcome = OK
				}
			}
			// Only the order of times matters, and an int may be too small for durations. Represent
			// each time by the number of transactions that had begun by then.
			end, _ := slices.BinarySearchFunc(ops, op, func(other, op Op) int {
				if other.Begin <= op.End {
					return -1
				}
				return 1
			})
			txns[i] = toTxn(op, i+1, end)
			if op.Final {
				findLostAppends(ops, op, found)
			}
		}
		for _, a := range isolation.Check(txns) {
			found.add(string(a.Kind), "%s", strings.Join(a.Evidence, "; "))
		}
	})
}

// toTxn converts op to a transaction for isolation.Check, with the logical times begin and end. The
// reads precede the appends.
func toTxn(op Op, begin, end int) isolation.Txn {
	txn := isolation.Txn{
		Name: fmt.Sprintf("(%s on %s at %.6f)", op.Client, op.Node, op.Begin.Seconds()), Aborted: op.Outcome != OK, Begin: begin, End: end,
	}
	for _, key := range sortedKeys(op.Lists) {
		txn.Ops = append(txn.Ops, isolation.Op{Key: key, Read: op.Lists[key]})
	}
	for _, key := range sortedKeys(op.Writes) {
		txn.Ops = append(txn.Ops, isolation.Op{Key: key, Append: op.Writes[key]})
	}
	return txn
}

// findLostAppends reports acknowledged appends that are missing from a final read. isolation.Check
// cannot find them, because it orders the appends by the lists that were read, and these appends
// may be in none.
func findLostAppends(ops []Op, final Op, found findings) {
	for _, op := range ops {
		for _, key := range sortedKeys(op.Writes) {
			if op.Outcome == OK && !slices.Contains(final.Lists[key], op.Writes[key]) {
				found.add("lost write", "%s on node %s lacks %v", key, final.Node, op)
			}
		}
	}
}
