package vector

import (
	"math"

	"github.com/rookerydb/rookery/internal/query/index/vector/kernel"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// noScore is less than every score.
const noScore = -math.MaxFloat32

// A prober yields partitions in the approximate order of their distance from a query. It estimates
// the closeness of all centroids from the root, and reads a centroid only when no other can be
// expected to be nearer.
type prober struct {
	estimator
	reader *Reader
	root   partition
	bounds bounds // by position in the root; noScore once the centroid has been read
	// unread orders the blocks of the root by their best bounds. Most blocks are never looked at
	// again, so this is cheaper than a heap of all positions.
	unread maxHeap[int]
	read   maxHeap[probe]

	batchSize int
	lookups   btree.Lookups
}

// start begins a search for the rotated query. The root must not change until the search ends.
func (p *prober) start(r *Reader, root partition, query []float32) error {
	center, err := r.centroid(rootNo)
	if err != nil {
		return err
	}
	const deviations = 0.5
	p.reset(query)
	p.reader = r
	p.root = root
	p.batchSize = 1
	p.computeBounds(&p.bounds, &root, p.newProbe(rootNo, center), deviations)
	p.unread, p.read = p.unread[:0], p.read[:0]
	for block, best := range p.bounds.blocks {
		p.unread = append(p.unread, scored[int]{best, block})
	}
	p.unread.init()
	return nil
}

// popUnread removes and returns the unread partition with the best bound.
func (p *prober) popUnread() partitionNo {
	block := p.unread.pop()
	members, first := p.bounds.block(block)
	i, _ := findLargest(members)
	members[i] = noScore
	if _, next := findLargest(members); next > noScore {
		p.unread.push(next, block)
	}
	return p.root.entry(first + i).member()
}

func (p *prober) hasNext() bool { return len(p.unread)+len(p.read) > 0 }

func (p *prober) next() (probe, error) {
	for range centroidChecksMax / centroidBatchMax {
		if len(p.unread) == 0 || len(p.read) > 0 && p.read[0].score >= p.unread[0].score {
			break
		}
		if err := p.readCentroids(); err != nil {
			return probe{}, err
		}
	}
	if len(p.read) == 0 {
		return probe{}, corrupt("the root has no valid centroid")
	}
	return p.read.pop(), nil
}

// readCentroids reads the most promising centroids together, so that their cache misses overlap. The
// batches start small, because an insert often needs only one centroid.
func (p *prober) readCentroids() (err error) {
	numbers := make([]partitionNo, 0, centroidBatchMax)
	for len(p.unread) > 0 && len(numbers) < p.batchSize {
		number := p.popUnread()
		key := &p.lookups.Keys[len(numbers)]
		*key = appendKey((*key)[:0], p.reader.field, number)
		numbers = append(numbers, number)
	}
	p.batchSize = min(2*p.batchSize, centroidBatchMax)
	p.reader.views[centroidsTree].GetMany(&p.lookups, len(numbers))
	for _, c := range p.lookups.Values[:len(numbers)] {
		kernel.Prefetch(c)
	}
	for i, number := range numbers {
		c := p.lookups.Values[i]
		if len(c) != p.reader.width()+centroidTrailerBytes {
			if c, err = p.reader.centroid(number); err != nil {
				return err
			}
		}
		found := p.newProbe(number, c)
		p.read.push(found.closeness, found)
	}
	return nil
}
