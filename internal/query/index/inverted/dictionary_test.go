package inverted

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/zeebo/xxh3"
	"pgregory.net/rapid"
)

// newTermArena copies terms into an arena.
func newTermArena(terms []string) (arena []byte, spans []span) {
	for _, term := range terms {
		spans = append(spans, span{uint32(len(arena)), uint32(len(term))})
		arena = append(arena, term...)
	}
	return arena, spans
}

// The dictionary assigns consecutive numbers to distinct terms, like a model built on a Go map. The
// generated terms are nearly identical: they differ only in length, or in one or two bytes at any
// position. That includes the middle of a term, which dictionaryEntry.head and dictionaryEntry.tail
// do not cover.
func TestDictionary_MatchesMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		terms := rapid.SliceOfN(rapid.StringMatching(`\x00{0,10}[\x00ab]{1,2}\x00{0,10}`), 0, 300).Draw(t, "terms")
		arena, spans := newTermArena(terms)
		var d dictionary
		model := map[string]uint32{}
		for i, term := range terms {
			if _, known := model[term]; !known {
				model[term] = uint32(len(model))
			}
			if got := d.intern(arena, spans[i]); got != model[term] {
				t.Fatalf("%q has the number %d, want %d", term, got, model[term])
			}
		}
	})
}

// If the hash function were known, an attacker could write values that all map to one slot, so that
// each insert probes all earlier values. The terms of this test collide under unseeded XXH3, and
// must still take few probes.
func TestDictionary_WithstandsACollisionFlood(t *testing.T) {
	const count, slots = 1000, 2048
	var terms []string
	var buf []byte
	for i := int64(0); len(terms) < count; i++ {
		if buf = strconv.AppendInt(buf[:0], i, 36); xxh3.Hash(buf)%slots == 0 {
			terms = append(terms, string(buf))
		}
	}
	arena, spans := newTermArena(terms)
	var d dictionary
	for _, termSpan := range spans {
		d.intern(arena, termSpan)
	}
	probes := 0
	for i, n := range d.slots {
		if n > 0 {
			probes += 1 + int((uint32(i)-d.terms[n-1].hash)%slots)
		}
	}
	if t.Logf("%.1f probes per term", float64(probes)/count); len(d.slots) != slots || probes > 5*count {
		t.Errorf("%d probes for %d terms in %d slots, want at most 5 per term and 2048 slots", probes, count, len(d.slots))
	}
}

// BenchmarkDictionary interns a batch of 500,000 Zipf-distributed words, with the dictionary and
// with a built-in map.
func BenchmarkDictionary(b *testing.B) {
	words, zipf := make([]string, 500_000), rand.NewZipf(rand.New(rand.NewPCG(1, 2)), 1.1, 1, 100_000)
	for i := range words {
		words[i] = fmt.Sprint("word", zipf.Uint64())
	}
	arena, spans := newTermArena(words)
	b.Run("own", func(b *testing.B) {
		var d dictionary
		b.ReportAllocs()
		for b.Loop() {
			d.reset()
			for _, termSpan := range spans {
				d.intern(arena, termSpan)
			}
		}
	})
	b.Run("built-in", func(b *testing.B) {
		numbers, changeCounts := map[string]uint32{}, []uint32{}
		b.ReportAllocs()
		for b.Loop() {
			clear(numbers)
			changeCounts = changeCounts[:0]
			for _, termSpan := range spans {
				term := arena[termSpan.off : termSpan.off+termSpan.bytes]
				n, known := numbers[string(term)]
				if !known {
					n, changeCounts = uint32(len(changeCounts)), append(changeCounts, 0)
					numbers[string(term)] = n
				}
				changeCounts[n]++
			}
		}
	})
}
