package compression

import (
	"math/rand/v2"

	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// A reservoir holds a uniform random sample of the values offered to it (Vitter, "Random Sampling
// with a Reservoir", ACM TOMS 1985, algorithm R). It keeps at most samplesMax values of up to
// zdict.SampleBytesMax each.
type samples struct {
	seen uint64
	kept [][]byte
}

// offer may add a copy of value to the sample. For a long value, it keeps a randomly placed part.
func (s *samples) offer(value []byte, chance rand.Source) {
	s.seen++
	place := uint64(len(s.kept))
	if place >= samplesMax {
		if place = chance.Uint64() % s.seen; place >= samplesMax {
			return
		}
	}
	if beyond := len(value) - zdict.SampleBytesMax; beyond > 0 {
		from := int(chance.Uint64() % uint64(beyond+1))
		value = value[from : from+zdict.SampleBytesMax]
	}
	if place == uint64(len(s.kept)) {
		s.kept = append(s.kept, nil)
	}
	s.kept[place] = append(s.kept[place][:0], value...)
}

// merge moves the samples of t into s, and leaves t empty. Once s is full, each of its slots is
// replaced with a probability equal to t's share of all values seen.
func (s *samples) merge(t *samples, chance rand.Source) {
	seen := s.seen + t.seen
	for len(s.kept) < samplesMax && len(t.kept) > 0 {
		s.kept = append(s.kept, t.take(chance))
	}
	for i := range s.kept {
		if len(t.kept) == 0 {
			break
		}
		if chance.Uint64()%seen < t.seen {
			s.kept[i] = t.take(chance)
		}
	}
	s.seen = seen
	t.kept, t.seen = nil, 0
}

// popRandom removes and returns a random sample.
func (s *samples) take(chance rand.Source) []byte {
	i, last := int(chance.Uint64()%uint64(len(s.kept))), len(s.kept)-1
	taken := s.kept[i]
	s.kept[i], s.kept[last] = s.kept[last], nil
	s.kept = s.kept[:last]
	return taken
}

// shuffled shuffles the samples and returns them. Without that, the earliest values would come
// first.
func (s *samples) shuffled(chance rand.Source) [][]byte {
	rand.New(chance).Shuffle(len(s.kept), func(i, j int) { s.kept[i], s.kept[j] = s.kept[j], s.kept[i] })
	return s.kept
}

// wipe overwrites the samples.
func (s *samples) wipe() {
	for _, b := range s.kept {
		clear(b[:cap(b)])
	}
	s.kept = nil
}
