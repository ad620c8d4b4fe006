package vector

import (
	"cmp"
	"slices"
)

// A Hit is a row with the similarity of its best vector.
type Hit struct {
	Row    uint32
	Cosine float32

	group uint32
	hash  uint64 // of the stored vector
}

// results collects the best hit of each group, for the k best distinct vectors.
type results struct {
	k    int
	hits []Hit // the first sorted of them are in order
	// threshold is the cosine that a further hit needs. It is noScore until there are k results.
	threshold float32
	sorted    int
	seen      map[uint32]bool
}

func (r *results) reset(k int) {
	*r = results{k: k, hits: r.hits[:0], threshold: noScore, seen: r.seen}
}

// updateThreshold trims the hits if enough were added to make up for the cost of sorting.
func (r *results) updateThreshold() {
	if len(r.hits) >= r.k && len(r.hits) > r.sorted+r.sorted/16 {
		r.trim()
	}
}

// trim sorts the hits, and drops all that are not among the results. The hash breaks ties, so that
// equal vectors are adjacent, and the results do not depend on row numbers.
func (r *results) trim() {
	slices.SortFunc(r.hits, func(a, b Hit) int {
		if a.Cosine != b.Cosine {
			return cmp.Compare(b.Cosine, a.Cosine)
		}
		return cmp.Or(cmp.Compare(a.hash, b.hash), cmp.Compare(a.Row, b.Row))
	})
	if clear(r.seen); r.seen == nil {
		r.seen = map[uint32]bool{}
	}
	kept, distinct := r.hits[:0], 0
	for _, hit := range r.hits {
		if r.seen[hit.group] {
			continue
		}
		if len(kept) == 0 || hit.hash != kept[len(kept)-1].hash {
			if distinct == r.k {
				break
			}
			distinct++
		}
		r.seen[hit.group] = true
		kept = append(kept, hit)
	}
	r.hits, r.sorted = kept, len(kept)
	if distinct == r.k {
		r.threshold = kept[len(kept)-1].Cosine
	}
}
