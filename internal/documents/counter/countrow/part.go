package countrow

import (
	"math"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/mutation"
)

// Part records what one replica has added to a counter, and how much of that was removed by
// deletes. Only that replica adds to the part. Its value is Sum - RemovedSum.
//
// An addition is identified by its etag on that replica. Etags only grow, so the version of a part
// with the larger Last is the newer one. Sum covers the additions from etag First to etag Last.
// When the replica adds to a part whose additions have all been deleted, the part starts over with
// a new First.
//
// For example, a replica adds 5 at etag 10 and 2 at etag 14, and another replica deletes the
// counter after it has received only the first addition. The merged part has First 10, Last 14, Sum
// 7, Removed 10 and RemovedSum 5, so its value is 2.
type Part struct {
	// Copy is the ID of the replica, that is, of one copy of the database. It consists of the node
	// tag and the database ID, as in A-2ZYfAzcv8Ee+U/12oFmTJQ.
	Copy        string
	First, Last int64 // the etags of the first and the last addition in Sum
	Sum         int64
	// the value of Last that the newest delete saw, never below First; 0 if no delete has seen any
	// addition in Sum
	Removed    int64
	RemovedSum int64 // the value of Sum that the same delete saw
}

// isLive reports whether the part has an addition that no delete has seen.
func (p *Part) isLive() bool { return p.Last > p.Removed }

// Parts is the state of a counter: one part for each replica, sorted by Copy. The counter exists as
// long as any part is live.
type Parts []Part

// Live reports whether the counter exists. A deleted counter keeps its parts, for merges.
func (ps Parts) Live() bool {
	return slices.ContainsFunc(ps, func(p Part) bool { return p.isLive() })
}

// Total returns the value of the counter: the sum of all additions that were not removed. If the
// parts of several replicas together overflow 64 bits, the total saturates and exact is false.
func (ps Parts) Total() (total int64, exact bool) { return ps.totalWithDelta(0) }

// totalWithDelta is like Total, but adds delta.
func (ps Parts) totalWithDelta(delta int64) (total int64, exact bool) {
	// Sum the high and the low 32 bits of the values separately, so that no intermediate sum can
	// overflow.
	high, low := delta>>32, delta&math.MaxUint32
	add := func(n, sign int64) {
		high += sign * (n >> 32)
		low += sign * (n & math.MaxUint32)
	}
	for i := range ps {
		if p := &ps[i]; p.isLive() {
			add(p.Sum, 1)
			add(p.RemovedSum, -1)
		}
	}
	high += low >> 32
	switch {
	case high > math.MaxInt32:
		return math.MaxInt64, false
	case high < math.MinInt32:
		return math.MinInt64, false
	}
	return high<<32 | low&math.MaxUint32, true
}

// ByReplica yields the value of each live part with its replica ID. A value that overflows 64 bits
// saturates.
func (ps Parts) ByReplica(yield func(replicaID string, value int64) bool) {
	for i := range ps {
		if value, _ := ps[i : i+1].Total(); ps[i].isLive() && !yield(ps[i].Copy, value) {
			return
		}
	}
}

// find returns the index of a replica's part, or the index at which it would be inserted.
func (ps Parts) find(replicaID string) (i int, ok bool) {
	return slices.BinarySearchFunc(ps, replicaID, func(p Part, id string) int { return strings.Compare(p.Copy, id) })
}

// Fits reports whether a replica can add delta without overflowing either the Sum of its own part
// or the counter's total. If the total is already out of range, which a merge can cause, a delta
// toward the range is allowed.
func (ps Parts) Fits(replicaID string, delta int64) bool {
	if i, ok := ps.find(replicaID); ok && ps[i].isLive() {
		if sum := ps[i].Sum + delta; (sum > ps[i].Sum) != (delta > 0) && delta != 0 {
			return false
		}
	}
	total, exact := ps.totalWithDelta(delta)
	return exact || delta == 0 || (total > 0) != (delta > 0)
}

// Add adds delta to a replica's part, as the write with the given etag. Like append, it may modify
// ps, and returns the updated parts. The caller must have checked delta with Fits.
func (ps Parts) Add(replicaID string, delta, etag int64) Parts {
	i, ok := ps.find(replicaID)
	if !ok {
		ps = slices.Insert(ps, i, Part{Copy: replicaID})
	}
	p := &ps[i]
	if !p.isLive() {
		*p = Part{Copy: replicaID, First: etag}
	}
	p.Sum += delta
	p.Last = etag
	return ps
}

// Remove marks all additions in ps as deleted, in place. The parts remain, so that concurrent
// additions on other replicas survive a merge.
func (ps Parts) Remove() {
	for i := range ps {
		ps[i].Removed, ps[i].RemovedSum = ps[i].Last, ps[i].Sum
	}
}

// Merge returns the counter that includes all additions and deletes of ps and other. It is
// commutative, associative and idempotent.
func (ps Parts) Merge(other Parts) Parts {
	merged := slices.Clone(ps)
	for _, p := range other {
		if i, ok := merged.find(p.Copy); ok {
			merged[i] = mergePart(merged[i], p)
		} else {
			merged = slices.Insert(merged, i, p)
		}
	}
	return merged
}

// mergePart merges two versions of one replica's part: it combines the newer sum with the later
// delete. It ignores a delete from before the first addition in that sum, because the sum does not
// contain the additions that such a delete removed.
func mergePart(a, b Part) Part {
	newer, laterDelete := a, a
	if b.Last > a.Last && !mutation.Is(mutation.LoseMergedIncrement) {
		newer = b
	}
	if b.Removed > a.Removed {
		laterDelete = b
	}
	newer.Removed, newer.RemovedSum = 0, 0
	if laterDelete.Removed >= newer.First {
		newer.Removed, newer.RemovedSum = laterDelete.Removed, laterDelete.RemovedSum
	}
	return newer
}

// Problem describes why ps is invalid, or returns "" if it is valid.
func (ps Parts) Problem() string {
	for i := range ps {
		if i > 0 && ps[i-1].Copy >= ps[i].Copy {
			return "parts out of order"
		}
		if reason := ps[i].problem(); reason != "" {
			return reason
		}
	}
	if len(ps) == 0 {
		return "no parts"
	}
	return ""
}

// problem describes why p is invalid, or returns "" if it is valid.
func (p *Part) problem() string {
	switch {
	case p.Copy == "":
		return "a part without a replica ID"
	case p.First < 1 || p.Last < p.First:
		return "a part with an invalid range of increments"
	case p.Removed != 0 && (p.Removed < p.First || p.Removed > p.Last):
		return "a deletion outside the part's range of increments"
	case p.Removed == 0 && p.RemovedSum != 0, p.Removed == p.Last && p.RemovedSum != p.Sum:
		return "a deletion whose sum does not match the increments it covers"
	}
	return ""
}
