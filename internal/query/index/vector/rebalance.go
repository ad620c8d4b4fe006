package vector

import (
	"cmp"
	"errors"
	"slices"

	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/vector/kernel"
)

// createPartition adds an empty partition.
func (w *Writer) createPartition(c centroid) (partitionNo, error) {
	w.lastPartition++
	number := w.lastPartition
	w.dirty[number] = newPartition(w.width())
	w.isRootDirty = true
	if err := w.put(centroidsTree, w.key(number), c); err != nil {
		return 0, err
	}
	if number >= w.recenterAt {
		return number, w.rebuildRoot(append(w.root.members(), number))
	}
	return number, w.addToRoot(number)
}

// addToRoot adds the codes of centroids to the root, with a bias that turns the estimate of a dot
// product into an estimate of the closeness.
func (w *Writer) addToRoot(numbers ...partitionNo) error {
	center, err := w.centroid(rootNo)
	if err != nil {
		return err
	}
	x := make([]float32, w.width())
	for _, number := range numbers {
		c, err := w.centroid(number)
		if err != nil {
			return err
		}
		w.root.add(number, c.decode(x), center, -c.halfSquare())
	}
	return nil
}

// rebuildRoot encodes all centroids relative to their current mean. It runs again after as many new
// partitions as there are now, so its amortized cost is constant.
func (w *Writer) rebuildRoot(numbers []partitionNo) error {
	mean, x := make([]float32, w.width()), make([]float32, w.width())
	for _, number := range numbers {
		c, err := w.centroid(number)
		if err != nil {
			return err
		}
		kernel.AddTo(mean, c.decode(x))
	}
	scaleBy(mean, 1/float32(len(numbers)))
	if err := w.put(centroidsTree, w.key(rootNo), newCentroid(mean)); err != nil {
		return err
	}
	w.root = newPartition(w.width())
	w.recenterAt = w.lastPartition + partitionNo(len(numbers))
	return w.addToRoot(numbers...)
}

// dropPartition removes a partition and returns its members, which the caller must assign again.
func (w *Writer) dropPartition(number partitionNo) ([]member, error) {
	p, err := w.readPartition(number)
	if err != nil {
		return nil, err
	}
	members := p.members()
	delete(w.dirty, number)
	w.isRootDirty = true
	return members, errors.Join(w.root.remove(number), w.delete(partitionsTree, w.key(number)), w.delete(centroidsTree, w.key(number)))
}

// loadRotated writes the rotated vector of m to x.
func (w *Writer) loadRotated(x []float32, m member) (err error) {
	if w.value, err = w.readValue(w.value, m); err != nil {
		return err
	}
	if v := w.asVector(w.value); v.Type == embedding.Single { // already normalized
		clear(x[len(v.Decode(x)):])
	} else {
		decodeUnit(x, v)
	}
	rotate(x)
	return nil
}

// dissolveIfUnderfull moves the members of a small partition to other partitions.
func (w *Writer) dissolveIfUnderfull(number partitionNo) error {
	if _, exists, err := w.views[centroidsTree].Get(w.key(number)); !exists {
		return err
	}
	p, err := w.readPartition(number)
	if err != nil || p.len() >= membersMin || w.root.len() == 1 && p.len() > 0 {
		return err
	}
	members, err := w.dropPartition(number)
	if err != nil {
		return err
	}
	for _, m := range members {
		if err := w.loadRotated(w.point, m); err != nil {
			return err
		}
		if err := w.insert(m, w.point); err != nil {
			return err
		}
	}
	return nil
}

// A splitMember is a member of the partition that is being split.
type splitMember struct {
	member member
	point  []float32
	key    float32 // the current sort key
}

func sortMembers(members []splitMember, key func(point []float32) float32) {
	for i := range members {
		members[i].key = key(members[i].point)
	}
	slices.SortFunc(members, func(a, b splitMember) int { return cmp.Compare(a.key, b.key) })
}

// split replaces a partition with two new ones. The new centroids change which partition is nearest
// to the vectors around them, so members then move out of and into the new partitions. A move never
// causes another split.
func (w *Writer) split(number partitionNo) error {
	members, err := w.dropPartition(number)
	if err != nil {
		return err
	}
	for i, m := range members {
		if i == len(w.splitMembers) {
			w.splitMembers = append(w.splitMembers, splitMember{point: make([]float32, w.width())})
		}
		w.splitMembers[i].member = m
		if err := w.loadRotated(w.splitMembers[i].point, m); err != nil {
			return err
		}
	}
	halves := bisect(w.splitMembers[:len(members)])
	for i := range halves {
		if halves[i].number, err = w.createPartition(halves[i].centroid); err != nil {
			return err
		}
	}
	for _, step := range []func(*half) error{w.assignMembers, w.takeFromNeighbors} {
		for i := range halves {
			if err := step(&halves[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// A half is one of the two results of a split.
type half struct {
	members  []splitMember
	centroid centroid
	number   partitionNo
}

func newHalf(members []splitMember) half {
	mean := make([]float32, len(members[0].point))
	for _, m := range members {
		kernel.AddTo(mean, m.point)
	}
	scaleBy(mean, 1/float32(len(members)))
	return half{members: members, centroid: newCentroid(mean)}
}

// bisect divides members by 2-means. Each half gets at least a quarter, even if all are equal.
func bisect(members []splitMember) (halves [2]half) {
	sortMembers(members, newCentroid(members[len(members)-1].point).dot)
	cut := len(members) / 2
	for round := 1; ; round++ {
		halves = [2]half{newHalf(members[:cut]), newHalf(members[cut:])}
		if round == splitRounds {
			return halves
		}
		sortMembers(members, func(x []float32) float32 { return halves[1].centroid.closeness(x) - halves[0].centroid.closeness(x) })
		for cut = len(members) / 4; cut < len(members)*3/4 && members[cut].key < 0; {
			cut++
		}
	}
}

// moveGainMin is the gain in closeness for which a member moves. It exceeds rounding errors, so equal
// vectors stay where they are.
const moveGainMin = 1e-5

// assignMembers fills a new partition. Its outliers go to a nearer partition if there is one.
func (w *Writer) assignMembers(h *half) error {
	sortMembers(h.members, h.centroid.closeness)
	for i, m := range h.members {
		target := h.number
		if i < len(h.members)/outlierDivisor {
			nearest, err := w.findNearest(m.point)
			if err != nil {
				return err
			}
			p, err := w.readPartition(nearest.number)
			if err != nil {
				return err
			}
			if nearest.closeness > m.key+moveGainMin && p.len() < 2*membersMax {
				target = nearest.number
			}
		}
		if _, err := w.assign(m.member, m.point, target); err != nil {
			return err
		}
	}
	return nil
}

// takeFromNeighbors moves those members of the surrounding partitions to h that are nearer to it.
func (w *Writer) takeFromNeighbors(h *half) error {
	candidates, err := w.findMoves(h)
	if err != nil {
		return err
	}
	for size := 0; len(candidates) > 0 && size < 2*membersMax; {
		move := candidates.pop()
		if err := w.loadRotated(w.point, move.member); err != nil {
			return err
		}
		if h.centroid.closeness(w.point) <= move.closeness+moveGainMin {
			continue
		}
		if err := w.unassign(move.member, move.from); err != nil {
			return err
		}
		if size, err = w.assign(move.member, w.point, h.number); err != nil {
			return err
		}
	}
	return nil
}

// A move is a member that may be nearer to a new centroid than to its own.
type move struct {
	member    member
	from      partitionNo
	closeness float32 // to its own centroid
}

// findMoves scans the codes around h, and returns the possible moves by their estimated gain.
func (w *Writer) findMoves(h *half) (moves maxHeap[move], err error) {
	if err := w.prober.start(w.Reader, *w.root, h.centroid.decode(w.point)); err != nil {
		return nil, err
	}
	var estimates bounds
	for n := 0; n <= neighborsMax && w.prober.hasNext(); n++ {
		neighbor, err := w.prober.next()
		if err != nil {
			return nil, err
		}
		if neighbor.number == h.number {
			continue
		}
		p, err := w.readPartition(neighbor.number)
		if err != nil {
			return nil, err
		}
		w.prober.computeBounds(&estimates, &p, neighbor, 0)
		for i, dot := range estimates.members {
			e := p.entry(i)
			if gain := dot - h.centroid.halfSquare() - e.closeness(); gain > 10*moveGainMin {
				moves.push(gain, move{e.member(), neighbor.number, e.closeness()})
			}
		}
	}
	return moves, nil
}
