package compression

import (
	"math/rand/v2"

	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// A reservoir holds a uniform random sample of the values offered to it (Vitter, "Random Sampling
// with a Reservoir", ACM TOMS 1985, algorithm R). It keeps at most samplesMax samples of up to
// zdict.SampleBytesMax each.
type reservoir struct {
	// number of values offered, whether or not they were kept
	seen uint64
	// the samples
	items [][]byte
}

// offer may keep a copy of value as a sample. Of a long value, it keeps a part at a random offset.
func (r *reservoir) offer(value []byte, rng rand.Source) {
	r.seen++
	slot := uint64(len(r.items))
	if slot >= samplesMax {
		if slot = rng.Uint64() % r.seen; slot >= samplesMax {
			return
		}
	}
	if excess := len(value) - zdict.SampleBytesMax; excess > 0 {
		from := int(rng.Uint64() % uint64(excess+1))
		value = value[from : from+zdict.SampleBytesMax]
	}
	if slot == uint64(len(r.items)) {
		r.items = append(r.items, nil)
	}
	r.items[slot] = append(r.items[slot][:0], value...)
}

// merge moves the samples of other into r, and leaves other empty. Once r is full, each of its
// slots is replaced with a probability equal to other's share of all values seen.
func (r *reservoir) merge(other *reservoir, rng rand.Source) {
	seen := r.seen + other.seen
	for len(r.items) < samplesMax && len(other.items) > 0 {
		r.items = append(r.items, other.popRandom(rng))
	}
	for i := range r.items {
		if len(other.items) == 0 {
			break
		}
		if rng.Uint64()%seen < other.seen {
			r.items[i] = other.popRandom(rng)
		}
	}
	r.seen = seen
	other.items, other.seen = nil, 0
}

// popRandom removes and returns a random sample.
func (r *reservoir) popRandom(rng rand.Source) []byte {
	i, last := int(rng.Uint64()%uint64(len(r.items))), len(r.items)-1
	taken := r.items[i]
	r.items[i], r.items[last] = r.items[last], nil
	r.items = r.items[:last]
	return taken
}

// shuffle shuffles the samples and returns them. Without that, the earliest values would come
// first.
func (r *reservoir) shuffle(rng rand.Source) [][]byte {
	rand.New(rng).Shuffle(len(r.items), func(i, j int) { r.items[i], r.items[j] = r.items[j], r.items[i] })
	return r.items
}

// wipe overwrites the samples.
func (r *reservoir) wipe() {
	for _, b := range r.items {
		clear(b[:cap(b)])
	}
	r.items = nil
}
