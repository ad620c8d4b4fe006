package compression

import (
	"math/rand/v2"

	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// A reservoir holds a uniform random sample of the values offered to it (Vitter, "Random Sampling
// with a Reservoir", ACM TOMS 1985, algorithm R). It keeps at most samplesMax values of up to
// zdict.SampleBytesMax each.
type reservoir struct {
	seen  uint64
	items [][]byte
}

// offer may add a copy of value to the sample. For a long value, it keeps a randomly placed part.
func (s *reservoir) offer(value []byte, rng rand.Source) {
	s.seen++
	slot := uint64(len(s.items))
	if slot >= samplesMax {
		if slot = rng.Uint64() % s.seen; slot >= samplesMax {
			return
		}
	}
	if excess := len(value) - zdict.SampleBytesMax; excess > 0 {
		from := int(rng.Uint64() % uint64(excess+1))
		value = value[from : from+zdict.SampleBytesMax]
	}
	if slot == uint64(len(s.items)) {
		s.items = append(s.items, nil)
	}
	s.items[slot] = append(s.items[slot][:0], value...)
}

// merge moves the samples of t into s, and leaves t empty. Once s is full, each of its slots is
// replaced with a probability equal to t's share of all values seen.
func (s *reservoir) merge(t *reservoir, rng rand.Source) {
	seen := s.seen + t.seen
	for len(s.items) < samplesMax && len(t.items) > 0 {
		s.items = append(s.items, t.popRandom(rng))
	}
	for i := range s.items {
		if len(t.items) == 0 {
			break
		}
		if rng.Uint64()%seen < t.seen {
			s.items[i] = t.popRandom(rng)
		}
	}
	s.seen = seen
	t.items, t.seen = nil, 0
}

// popRandom removes and returns a random sample.
func (s *reservoir) popRandom(rng rand.Source) []byte {
	i, last := int(rng.Uint64()%uint64(len(s.items))), len(s.items)-1
	taken := s.items[i]
	s.items[i], s.items[last] = s.items[last], nil
	s.items = s.items[:last]
	return taken
}

// shuffled shuffles the samples and returns them. Without that, the earliest values would come
// first.
func (s *reservoir) shuffled(rng rand.Source) [][]byte {
	rand.New(rng).Shuffle(len(s.items), func(i, j int) { s.items[i], s.items[j] = s.items[j], s.items[i] })
	return s.items
}

// wipe overwrites the samples.
func (s *reservoir) wipe() {
	for _, b := range s.items {
		clear(b[:cap(b)])
	}
	s.items = nil
}
