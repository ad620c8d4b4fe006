package rlz_test

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/compression/rlz"
)

func TestEncoder_RoundTrips(t *testing.T) {
	t.Parallel()
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 1))
		noise := func(n int) []byte {
			b := make([]byte, n)
			for i := range b {
				b[i] = byte(random.IntN(1 << (seed % 9)))
			}
			return b
		}
		dictionary := noise(rlz.DictionaryBytesMax >> (seed % 2 * 6))
		decoder := rlz.NewDecoder(dictionary)
		encoder := rlz.NewEncoder(decoder)
		for range 20 {
			var value []byte
			for range random.IntN(1 << random.IntN(9)) {
				// Pieces often end with the dictionary, and are followed by what its padding holds.
				piece := dictionary[max(0, len(dictionary)-random.IntN(1<<random.IntN(16))):]
				value = append(value, piece[:min(len(piece), random.IntN(150))]...)
				value = append(value, make([]byte, random.IntN(2)*random.IntN(80))...)
				value = append(value, noise(random.IntN(20))...)
			}
			value = value[:min(len(value), rlz.ValueBytesMax)]
			block := encoder.Append([]byte("x"), value)[1:]
			if got, ok := decoder.Append([]byte("y"), block, len(value)); !ok || string(got) != "y"+string(value) {
				t.Fatalf("seed %d: got %x, %t, want %x", seed, got, ok, value)
			}
			from := random.IntN(len(value) + 1)
			next := slices.Concat(value[:from], noise(random.IntN(9)), value[min(from+random.IntN(9), len(value)):])
			next = next[:min(len(next), rlz.ValueBytesMax)]
			for _, old := range [][]byte{block, noise(100)} {
				if got, ok := decoder.Append(nil, encoder.AppendUpdate(nil, next, old, len(value)), len(next)); !ok || !bytes.Equal(got, next) {
					t.Fatalf("seed %d: after an update, got %x, %t, want %x", seed, got, ok, next)
				}
			}
		}
	}
}

const (
	exampleDictionary = `........{"Name":"Ada","Country":"England"}`
	exampleValue      = `{"Name":"Grace","Country":"England"}`
	exampleBlock      = "\x0bGraceland\"}\x09\x20\x00\x50\x51\x00"
)

func TestFormat_IsStable(t *testing.T) {
	t.Parallel()
	decoder := rlz.NewDecoder([]byte(exampleDictionary))
	if got := rlz.NewEncoder(decoder).Append(nil, []byte(exampleValue)); string(got) != exampleBlock {
		t.Errorf("got %q, want %q", got, exampleBlock)
	}
}

// decodeSimply follows the description of the format.
func decodeSimply(dictionary, block []byte) (value []byte, ok bool) {
	count, n := binary.Uvarint(block)
	if n <= 0 || count > uint64(len(block)-n) {
		return nil, false
	}
	literals, phrases := block[n:][:count], block[n:][count:]
	for ; len(phrases) >= 3; phrases = phrases[3:] {
		p := int(phrases[0]) | int(phrases[1])<<8 | int(phrases[2])<<16
		length, literalCount, offset := p&63, p>>6&15, p>>10
		if length == 0 {
			literalCount += offset
		}
		if literalCount > len(literals) {
			return nil, false
		}
		value = append(append(value, literals[:literalCount]...), dictionary[offset:][:length]...)
		literals = literals[literalCount:]
	}
	return append(value, literals...), len(phrases) == 0
}

func FuzzDecoder(f *testing.F) {
	dictionary := make([]byte, rlz.DictionaryBytesMax+63)
	copy(dictionary, exampleDictionary)
	decoder := rlz.NewDecoder(dictionary)
	long := rlz.NewEncoder(decoder).Append(nil, bytes.Repeat([]byte(exampleValue), 9))
	f.Add([]byte(exampleBlock), uint16(3))
	f.Add(long, uint16(20))
	f.Add(append(long, bytes.Repeat([]byte{0xff}, 90)...), uint16(4000))
	f.Fuzz(func(t *testing.T, block []byte, declared uint16) {
		want, isValid := decodeSimply(dictionary, block)
		for _, n := range []int{len(want), int(declared)} {
			buf := bytes.Repeat([]byte{'#'}, n+2*rlz.SlackBytes)
			got, ok := decoder.Append(buf[:0], block, n)
			if ok != (isValid && n == len(want)) || ok && !bytes.Equal(got, want) {
				t.Errorf("for %d bytes, got %q, %t, want %q, %t", n, got, ok, want, isValid)
			}
			if bytes.Count(buf[n+rlz.SlackBytes:], []byte("#")) != rlz.SlackBytes {
				t.Error("the decoder has written beyond its slack")
			}
		}
	})
}
