package runs

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// Limits bounds one call of Merge. The limits may differ from call to call.
type Limits struct {
	FanIn int // the number of runs in one merge, each of which takes SegmentBytes of memory
	Bytes int // the size of the keys and values after which the call returns
}

// Merge performs one step of the sort in tx, and reports whether the sort has ended and its tree is
// dropped. After an error, the caller must roll back tx.
//
// While there are more than limits.FanIn runs, steps merge adjacent runs into longer ones. The
// steps of the final merge call emit for each key, in ascending order. The arguments of emit are
// valid only during the call. Each step deletes the segments that it has consumed.
func Merge(tx *storage.WriteTx, limits Limits, emit func(key, value []byte) error) (done bool, err error) {
	tree, err := tx.WriteTree(treeName)
	if err != nil {
		return false, err
	}
	state, err := loadState(tree.View())
	if err == nil && !state.hasStarted() {
		state, err = planMerge(tree.View(), 0, limits.FanIn)
	}
	if err != nil {
		return false, err
	}
	m, err := openMerger(tree, state)
	if err != nil {
		return false, err
	}
	output := Writer{tree: tree, run: state.last + 1, nextSegment: state.nextSegment}
	if !state.isFinal() {
		emit = output.Add
	}
	for size := 0; !m.isExhausted(); {
		if err := m.next(); err != nil {
			return false, err
		}
		if err := emit(m.key, m.value); err != nil {
			return false, err
		}
		size += len(m.key) + len(m.value)
		if size >= limits.Bytes || tx.MemoryShare() >= memoryShareMax {
			break
		}
	}
	if err := output.Flush(); err != nil {
		return false, err
	}
	switch {
	case !m.isExhausted():
		state.lastKey, state.nextSegment = m.key, output.nextSegment
	case state.isFinal():
		return true, tx.Drop(treeName)
	default:
		if state, err = planMerge(tree.View(), output.run, limits.FanIn); err != nil {
			return false, err
		}
	}
	return false, tree.Put([]byte(stateKey), appendState(nil, state))
}

// planMerge chooses the inputs of the next merge. They follow the output of the previous merge, so
// that a pass over all runs ends before any record is merged again. A merge takes no more inputs
// than are needed to leave fanIn runs for the final one.
func planMerge(tree btree.View, previousOutput runID, fanIn int) (mergeState, error) {
	fanIn = max(fanIn, fanInMin)
	all, err := listRuns(tree, 0, runIDMax)
	if err != nil || len(all) <= fanIn {
		return mergeState{last: runIDMax}, err
	}
	start, _ := slices.BinarySearch(all, previousOutput+1)
	if len(all)-start < fanInMin {
		start = 0
	}
	count := min(fanIn, len(all)-fanIn+1, len(all)-start)
	return mergeState{first: all[start], last: all[start+count-1]}, nil
}

// listRuns returns the runs from first to last that still have segments, in ascending order.
func listRuns(tree btree.View, first, last runID) (list []runID, err error) {
	cursor := tree.Cursor()
	for next := first; cursor.Seek(appendSegmentKey(nil, next, 0)); {
		run, _, err := decodeSegmentKey(cursor.Key())
		if err != nil || run > last {
			return list, err
		}
		if run < next || run == runIDMax {
			return nil, corruptError("a run has an invalid number")
		}
		list = append(list, run)
		next = run + 1
	}
	return list, cursor.Err()
}

// An input reads one run, and deletes each segment when it moves past the segment's last record.
type input struct {
	decoder
	run         runID
	segmentKey  []byte // nil before the first segment
	segment     []byte // a copy, because changes of the tree invalidate its values
	isExhausted bool
}

func (in *input) advance(tree *btree.Tree) error {
	if len(in.rest) > 0 {
		return in.next()
	}
	if in.segmentKey != nil {
		if _, err := tree.Delete(in.segmentKey); err != nil {
			return err
		}
	}
	in.segmentKey = appendSegmentKey(in.segmentKey[:0], in.run, 0)
	cursor := tree.View().Cursor()
	if !cursor.Seek(in.segmentKey) || !bytes.HasPrefix(cursor.Key(), in.segmentKey[:runIDBytes]) {
		in.isExhausted = true
		return cursor.Err()
	}
	in.segmentKey = append(in.segmentKey[:0], cursor.Key()...)
	in.segment = append(in.segment[:0], cursor.Value()...)
	if err := cursor.Err(); err != nil {
		return err
	}
	in.rest = in.segment
	return in.next()
}

// A merger combines its inputs with a tree of losers (Knuth, The Art of Computer Programming,
// 5.4.1), which needs one comparison per level for each record. Node n has the children 2n and
// 2n+1, and input i is the leaf len(inputs)+i.
type merger struct {
	tree   *btree.Tree
	inputs []input // oldest first
	losers []int   // for each inner node, the input that lost there
	winner int     // the input with the next record

	key, value []byte // the result of next
}

// openMerger returns a merger at the position of state.
func openMerger(tree *btree.Tree, state mergeState) (*merger, error) {
	list, err := listRuns(tree.View(), state.first, state.last)
	if err != nil {
		return nil, err
	}
	m := &merger{tree: tree, inputs: make([]input, len(list)), losers: make([]int, len(list))}
	for i, run := range list {
		in := &m.inputs[i]
		in.run = run
		for !in.isExhausted && bytes.Compare(in.key, state.lastKey) <= 0 {
			if err := in.advance(tree); err != nil {
				return nil, err
			}
		}
	}
	if len(list) > 0 {
		m.winner = m.initNode(1)
	}
	return m, nil
}

// initNode fills the subtree of a node, and returns its winner.
func (m *merger) initNode(node int) int {
	if node >= len(m.inputs) {
		return node - len(m.inputs)
	}
	winner, loser := m.initNode(2*node), m.initNode(2*node+1)
	if m.less(loser, winner) {
		winner, loser = loser, winner
	}
	m.losers[node] = loser
	return winner
}

// less orders two inputs by their current keys, and then by age. Exhausted inputs come last.
func (m *merger) less(i, k int) bool {
	a, b := &m.inputs[i], &m.inputs[k]
	if a.isExhausted || b.isExhausted {
		return !a.isExhausted
	}
	order := bytes.Compare(a.key, b.key)
	return order < 0 || order == 0 && i < k
}

func (m *merger) isExhausted() bool { return len(m.inputs) == 0 || m.inputs[m.winner].isExhausted }

// next consumes all records with the lowest key. The merger must not be exhausted.
func (m *merger) next() error {
	m.key = append(m.key[:0], m.inputs[m.winner].key...)
	m.value = m.value[:0]
	for {
		in := &m.inputs[m.winner]
		if in.isExhausted || !bytes.Equal(in.key, m.key) {
			return nil
		}
		m.value = append(m.value, in.value...)
		if err := in.advance(m.tree); err != nil {
			return err
		}
		for node := (len(m.inputs) + m.winner) / 2; node > 0; node /= 2 {
			if m.less(m.losers[node], m.winner) {
				m.winner, m.losers[node] = m.losers[node], m.winner
			}
		}
	}
}
