package compressiontest

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// Orders generates JSON orders of about 1 KiB. Orders of the same Era share field names and words,
// and orders of different eras share none, so a dictionary trained on one era does not fit the
// next.
type Orders struct {
	random *rand.Rand
	Era    int
	words  map[[2]int]string // cache, keyed by era and word number
}

// NewOrders returns a generator that starts in the first era. Equal seeds produce equal orders.
func NewOrders(seed uint64) *Orders {
	return &Orders{random: rand.New(rand.NewPCG(seed, 20260101)), words: map[[2]int]string{}}
}

// Next returns a new order in a newly allocated slice.
func (o *Orders) Next() []byte {
	var b strings.Builder
	r := o.random
	fmt.Fprintf(&b, `{"%s":"companies/%d-A","%s":"employees/%d-A","%s":"1997-%02d-%02dT00:00:00.0000000"`,
		o.fieldName(0), r.IntN(5000), o.fieldName(1), r.IntN(100), o.fieldName(2), 1+r.IntN(12), 1+r.IntN(28))
	fmt.Fprintf(&b, `,"%s":{"%s":"%d %s %s","%s":"%s","%s":"%d","%s":%f,"%s":%f},"%s":[`,
		o.fieldName(3), o.fieldName(4), r.IntN(999), o.randomWord(), o.randomWord(), o.fieldName(5), o.randomWord(), o.fieldName(6), r.IntN(99999),
		o.fieldName(7), r.Float64()*90, o.fieldName(8), r.Float64()*90, o.fieldName(9))
	for i := range 8 + r.IntN(3) {
		if i > 0 {
			b.WriteByte(',')
		}
		fmt.Fprintf(&b, `{"%s":"products/%d-A","%s":"%s %s","%s":%d.%02d,"%s":%d}`, o.fieldName(10), r.IntN(77),
			o.fieldName(11), o.randomWord(), o.randomWord(), o.fieldName(12), r.IntN(100), r.IntN(100), o.fieldName(13), 1+r.IntN(60))
	}
	b.WriteString(`]}`)
	return []byte(b.String())
}

// randomWord returns one of the era's 64 words at random. Their word numbers start at 100, which
// keeps them apart from the numbers of the field names.
func (o *Orders) randomWord() string { return o.makeWord(100+o.random.IntN(64), 2) }

// fieldName returns the era's nth field name.
func (o *Orders) fieldName(n int) string { return o.makeWord(n, 3) }

// makeWord returns a word with the given number of syllables that depends only on the era and n.
func (o *Orders) makeWord(n, syllables int) string {
	if word, known := o.words[[2]int{o.Era, n}]; known {
		return word
	}
	const consonants, vowels = "bcdfghjklmnprstvwz", "aeiou"
	r := rand.New(rand.NewPCG(uint64(o.Era), uint64(n)))
	b := make([]byte, 0, 3*syllables)
	for range syllables {
		b = append(b, consonants[r.IntN(len(consonants))], vowels[r.IntN(len(vowels))], consonants[r.IntN(len(consonants))])
	}
	o.words[[2]int{o.Era, n}] = string(b)
	return string(b)
}

// Many returns n orders.
func (o *Orders) Many(n int) [][]byte {
	all := make([][]byte, n)
	for i := range all {
		all[i] = o.Next()
	}
	return all
}

// Noise returns n incompressible bytes.
func (o *Orders) Noise(n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(o.random.Uint32())
	}
	return b
}
