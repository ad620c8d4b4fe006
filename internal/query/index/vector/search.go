package vector

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"
	"sync"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/vector/kernel"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// A Request describes a search.
type Request struct {
	Query embedding.Vector // must have the type and dimensions of the field
	// K is the number of results. Rows whose vectors are equal count as one result.
	K int
	// Effort scales the work of an approximate search; 0 means 1.
	Effort float64
	Exact  bool    // compare the query with every vector; this requires a Filter
	Filter *Filter // nil accepts all rows
	// Group, if not nil, maps rows to groups. Only the best row of a group is a result.
	Group func(row uint32) (uint32, error)
}

// A Filter is the set of rows among which a search chooses.
type Filter struct {
	Count int
	Has   func(row uint32) bool
	Rows  iter.Seq[uint32]
	// IndexedRowCount is the number of rows in the whole index that have a vector, or 0 if it is
	// unknown. The caller may set it only if every row of the filter has a vector. If it equals the
	// number of vectors, each row has exactly one, and the search need not look up which vectors a
	// row has.
	IndexedRowCount int
}

// search holds the state of one search. Its buffers are reused by later searches.
type search struct {
	*Reader
	Request
	pins *storage.ScanPins

	unit, rotated []float32 // the query
	prober        prober
	results       results
	bounds        bounds
	candidates    maxHeap[member] // by upper bound
	batch         []member        // the vectors to read next
	accepted      int             // the number of vectors that have reached the threshold
	value         []byte
	lookups       btree.Lookups
}

var searchPool = sync.Pool{New: func() any { return new(search) }}

// Search returns the rows that are most similar to the query, the best first. The cosines are
// exact, but an approximate search may miss rows. It returns fewer than K results only if no more
// rows pass the filter.
func (r *Reader) Search(ctx context.Context, req Request) (hits []Hit, err error) {
	if r.vectors == 0 {
		return nil, nil
	}
	if err := r.checkShape(req.Query); err != nil {
		return nil, err
	}
	s := searchPool.Get().(*search)
	defer s.release()
	s.Reader, s.Request = r, req
	s.Effort = cmp.Or(s.Effort, 1)
	s.results.reset(req.K)
	s.unit = slices.Grow(s.unit[:0], r.width())[:r.width()]
	decodeUnit(s.unit, req.Query)

	if req.Exact || s.hasSelectiveFilter() {
		err = s.scanRows(ctx)
	} else {
		err = s.scanPartitions(ctx)
	}
	s.results.trim()
	return slices.Clone(s.results.hits), err
}

// hasSelectiveFilter reports whether reading the vectors that pass the filter is cheaper than scanning
// partitions. For n of N rows, the first costs about n, and the second N/√n; see stableCodesMin.
func (s *search) hasSelectiveFilter() bool {
	return s.Filter != nil && s.Filter.Count <= max(exactRowsMax, int(math.Pow(float64(s.vectors), 2.0/3)))
}

func (s *search) release() {
	s.Reader, s.Request, s.pins = nil, Request{}, nil
	s.prober.reader, s.prober.root = nil, partition{}
	s.candidates, s.batch = s.candidates[:0], s.batch[:0]
	clear(s.value) // it may come from an encrypted database
	if len(s.results.hits) <= embedding.CandidatesMax {
		searchPool.Put(s)
	}
}

// scanRows scores all vectors of the rows that pass the filter.
func (s *search) scanRows(ctx context.Context) (err error) {
	s.pins = storage.NewScanPins(s.tx)
	hasOneVectorPerRow := s.Filter.IndexedRowCount == s.vectors
	for row := range s.Filter.Rows {
		if hasOneVectorPerRow {
			s.batch = append(s.batch, newMember(row, 0))
		} else if s.batch, err = s.appendMembers(s.batch, row); err != nil {
			return err
		}
		if len(s.batch) >= s.batchSize() {
			if err := cmp.Or(s.scoreBatch(), ctx.Err()); err != nil {
				return err
			}
		}
	}
	return s.scoreBatch()
}

// scanPartitions scans the nearest partitions until the results have been stable for long enough.
// Fewer codes are required once the partitions are much farther away than the results, so easy
// queries stop early, and difficult queries and filters scan further by themselves.
func (s *search) scanPartitions(ctx context.Context) error {
	root, err := s.storedPartition(rootNo)
	if err != nil {
		return err
	}
	s.pins = storage.NewScanPins(s.tx) // the root stays pinned
	s.rotated = append(s.rotated[:0], s.unit...)
	rotate(s.rotated)
	if err := s.prober.start(s.Reader, root, s.rotated); err != nil {
		return err
	}
	stableMin, deviations := s.stableCodesMin(), s.deviations()
	for scanned, lastChange := 0, 0; s.prober.hasNext(); {
		s.pins.ReleaseIfFull()
		at, err := s.prober.next()
		if err != nil {
			return err
		}
		n, err := s.scanPartition(at, deviations)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		scanned += n
		// The first threshold is better if it comes from several partitions.
		if scanned < 16*s.K {
			continue
		}
		before := s.accepted
		if err := s.scoreCandidates(); err != nil {
			return err
		}
		if s.accepted > before || s.results.threshold == noScore {
			lastChange = scanned
		} else if float64(scanned-lastChange)*s.distanceWeight(at) >= stableMin {
			break
		}
	}
	return s.scoreCandidates()
}

// distanceWeight grows with the ratio of a centroid's distance to the worst result's distance, and
// is 1 if they are equal. The exponent is empirical: at a recall of 0.99, it saves up to a quarter of
// the partitions. The bounds keep unusual data from ending a search at once, or never.
func (s *search) distanceWeight(at probe) float64 {
	ratio := float64((1 - 2*at.closeness) / max(2-2*s.results.threshold, 1e-9)) // of squared distances
	ratio = min(max(ratio, 0.8), 2)
	return ratio * ratio * ratio * ratio
}

// stableCodesMin returns the weighted number of codes that must pass the filter without changing the
// results.
func (s *search) stableCodesMin() float64 {
	codes := s.Effort * max(8192, 40*math.Sqrt(float64(s.vectors)), 64*float64(s.K))
	if s.Filter != nil {
		codes *= math.Sqrt(min(1, float64(s.Filter.Count)/float64(s.vectors)))
	}
	return codes
}

// deviations returns by how many standard deviations an estimate may fall short of the threshold
// before its vector is skipped. A small index skips practically none, and so is exact.
func (s *search) deviations() float32 {
	if s.vectors <= exactRowsMax {
		return 100
	}
	return float32(max(1, 2+0.2*math.Log2(s.Effort)))
}

// scanPartition adds the candidates of a partition, and returns how many of its members pass the
// filter.
func (s *search) scanPartition(at probe, deviations float32) (passed int, err error) {
	p, err := s.storedPartition(at.number)
	if err != nil {
		return 0, err
	}
	s.prober.computeBounds(&s.bounds, &p, at, deviations)
	passed = p.len()
	threshold := s.results.threshold
	for block, best := range s.bounds.blocks {
		if best < threshold && s.Filter == nil {
			continue
		}
		members, first := s.bounds.block(block)
		_, entries := p.block(first)
		for i, bound := range members {
			m := (*entry)(entries[i*entryBytes:]).member()
			if s.Filter != nil && !s.Filter.Has(m.row()) {
				passed--
			} else if bound >= threshold {
				s.candidates = append(s.candidates, scored[member]{bound, m})
			}
		}
	}
	return passed, nil
}

// scoreCandidates scores the candidates, best first, until the rest cannot reach the threshold.
func (s *search) scoreCandidates() error {
	s.candidates.init()
	for {
		for len(s.candidates) > 0 && s.candidates[0].score >= s.results.threshold && len(s.batch) < s.batchSize() {
			s.batch = append(s.batch, s.candidates.pop())
		}
		if len(s.batch) == 0 {
			s.candidates = s.candidates[:0]
			return nil
		}
		if err := s.scoreBatch(); err != nil {
			return err
		}
	}
}

// batchSize returns the number of vectors that are looked up together, so that their cache misses
// overlap.
func (s *search) batchSize() int {
	pieces, _ := s.pieces()
	return min(12, btree.LookupsMax/pieces)
}

// scoreBatch computes the exact scores of s.batch, and empties it.
func (s *search) scoreBatch() error {
	pieces, _ := s.pieces()
	for members := range slices.Chunk(s.batch, s.batchSize()) {
		s.pins.ReleaseIfFull()
		for i := range len(members) * pieces {
			s.lookups.Keys[i] = append(appendKey(s.lookups.Keys[i][:0], s.field, members[i/pieces]), byte(i%pieces))
		}
		s.views[valuesTree].GetMany(&s.lookups, len(members)*pieces)
		for _, piece := range s.lookups.Values[:len(members)*pieces] {
			kernel.Prefetch(piece)
		}
		for i, m := range members {
			if err := s.score(m, s.lookups.Values[i*pieces:][:pieces]); err != nil {
				return err
			}
		}
	}
	s.batch = s.batch[:0]
	s.results.updateThreshold()
	return nil
}

// score adds m to the results if it reaches the threshold. pieces may be incomplete, because
// GetMany is only a fast path.
func (s *search) score(m member, pieces [][]byte) (err error) {
	s.value = s.value[:0]
	for _, piece := range pieces {
		s.value = append(s.value, piece...)
	}
	if len(s.value) != s.valueBytes() {
		if s.value, err = s.readValue(s.value, m); err != nil {
			return err
		}
	}
	hit := Hit{Row: m.row(), Cosine: min(1, max(-1, cosine(&s.Query, s.unit, s.value))), group: m.row()}
	if hit.Cosine < s.results.threshold {
		return nil
	}
	hit.hash = xxh3.Hash(s.value)
	if s.Group != nil {
		hit.group, err = s.Group(hit.Row)
	}
	s.accepted++
	s.results.hits = append(s.results.hits, hit)
	return err
}
