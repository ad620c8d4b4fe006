package virtual

import (
	"bytes"
	"math/rand/v2"
)

// A Damage is a way in which a disk corrupts a data file.
type Damage int

// The kinds of damage.
const (
	FlippedBits Damage = iota
	MisdirectedWrites
	LostWrites
)

// Apply damages up to three of the pages in which file differs from older, an earlier content of it.
func (d Damage) Apply(random *rand.Rand, file, older []byte) []byte {
	const pageBytes = 8192
	page := func(b []byte, i int) []byte { return b[i*pageBytes:][:pageBytes] }
	older = append(older, make([]byte, len(file)-len(older))...)
	var written []int
	for i := range len(file) / pageBytes {
		if !bytes.Equal(page(file, i), page(older, i)) {
			written = append(written, i)
		}
	}
	for range 1 + random.IntN(3) {
		switch i := written[random.IntN(len(written))]; d {
		case FlippedBits:
			page(file, i)[random.IntN(pageBytes)] ^= 1 << random.IntN(8)
		case MisdirectedWrites:
			copy(page(file, i), page(file, written[random.IntN(len(written))]))
		case LostWrites:
			copy(page(file, i), page(older, i))
		}
	}
	return file
}
