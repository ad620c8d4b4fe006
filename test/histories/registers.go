package histories

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// searchTimeout bounds the search in one group, which usually takes milliseconds. A search that
// times out counts as an anomaly.
const searchTimeout = time.Minute

// CheckRegisters checks that a history of registers is linearizable. An operation atomically
// compares registers with its Reads and, if all are equal, applies its Writes. It reads every
// register that it writes. 0 means that a register does not exist; every other value is written
// only once.
func CheckRegisters(history []Op) []Anomaly {
	model := porcupine.Model{
		Init:  func() any { return registers{} },
		Step:  func(state, input, _ any) (bool, any) { return state.(registers).step(input.(Op)) },
		Equal: func(a, b any) bool { return maps.Equal(a.(registers), b.(registers)) },
	}
	return checkGroups(history, func(ops []Op, found findings) {
		ops = resolveUnknown(ops)
		calls := make([]porcupine.Operation, len(ops))
		for i, op := range ops {
			calls[i] = porcupine.Operation{Input: op, Call: int64(op.Begin), Return: int64(op.End)}
		}
		switch result, info := porcupine.CheckOperationsVerbose(model, calls, searchTimeout); result {
		case porcupine.Ok:
		case porcupine.Unknown:
			found.add("unchecked", "no result for %d operations after %v", len(ops), searchTimeout)
		case porcupine.Illegal:
			explainFailure(ops, info.PartialLinearizations()[0], found)
		}
	})
}

// registers is the state of the model. It is never modified in place.
type registers map[string]int

// step reports whether op can happen when the registers are r, and returns the registers after it.
// If a register differs from what op read, op cannot have succeeded. If all are equal, op cannot
// have been a conflict, and its writes apply. An unknown outcome is possible in both cases.
func (r registers) step(op Op) (possible bool, next registers) {
	for key, value := range op.Reads {
		if r[key] != value {
			return op.Outcome != OK, r
		}
	}
	if op.Outcome == Conflict || len(op.Writes) == 0 {
		return op.Outcome != Conflict, r
	}
	next = maps.Clone(r)
	maps.Copy(next, op.Writes)
	return true, next
}

// resolveUnknown resolves unknown outcomes where possible, because each remaining one can double
// the search space. An operation whose value was read becomes OK, and one whose value was never
// read is dropped. An operation that only deletes stays unknown.
func resolveUnknown(ops []Op) (resolved []Op) {
	seen := collectObserved(ops)
	for _, op := range ops {
		if op.Outcome == Unknown {
			op.End = never
			if happened, known := seen.tookEffect(op); happened {
				op.Outcome = OK
			} else if known {
				continue
			}
		}
		resolved = append(resolved, op)
	}
	return resolved
}

// explainFailure reports the last operations of the longest valid linearization, and the operation
// that cannot follow them: of the remaining operations, the one that ended first. orders holds
// Porcupine's partial linearizations, as indexes into ops.
func explainFailure(ops []Op, orders [][]int, found findings) {
	const kind, shown = "not linearizable", 5
	longest := slices.MaxFunc(append(orders, nil), func(a, b []int) int { return cmp.Compare(len(a), len(b)) })
	state := registers{}
	for n, i := range longest {
		if _, state = state.step(ops[i]); n >= len(longest)-shown {
			found.add(kind, "%d. %v", n+1, ops[i])
		}
	}
	blocked := Op{End: never}
	for i, op := range ops {
		if op.End <= blocked.End && !slices.Contains(longest, i) {
			blocked = op
		}
	}
	found.add(kind, "the registers are now %v, which does not allow", state)
	found.add(kind, "%v", blocked)
}
