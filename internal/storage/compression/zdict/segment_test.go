package zdict_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/klauspost/compress/s2"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

func longValue() (value []byte) {
	for orders := compressiontest.NewOrders(1); len(value) < 2*zdict.SegmentedBytesMin; {
		value = append(value, orders.Next()...)
	}
	return value
}

// reencodeRoundTrips returns the property that a value survives any series of changes, starting
// from a block with or without segments, and that its stored form does not keep growing.
func reencodeRoundTrips() func(*rapid.T) {
	original := longValue()
	forms := [][]byte{zdict.EncodeFast(nil, original), append([]byte{0xC2}, s2.Encode(nil, original)...)}
	size := rapid.OneOf(rapid.IntRange(0, 400), rapid.IntRange(0, 70_000))
	return func(t *rapid.T) {
		previous := zdict.Previous{Value: original, Stored: forms[rapid.IntRange(0, 1).Draw(t, "form")]}
		for range 4 {
			old := previous.Value
			start := len(old) * rapid.IntRange(0, 100).Draw(t, "percent") / 100
			end := min(len(old), start+size.Draw(t, "removed"))
			value := slices.Concat(old[:start], original[:size.Draw(t, "inserted")], old[end:])
			previous.Shift = len(value) - len(old)
			if rapid.IntRange(0, 4).Draw(t, "wrong shift") == 4 {
				previous.Shift = rapid.IntRange(-1<<20, 1<<20).Draw(t, "shift")
			}
			stored := zdict.ReencodeFast([]byte("before"), value, previous)[len("before"):]
			if got, err := zdict.DecodeFast(nil, stored); err != nil || !bytes.Equal(got, value) {
				t.Fatalf("a value of %d bytes decoded to %d other bytes, %v", len(value), len(got), err)
			}
			previous = zdict.Previous{Value: value, Stored: stored}
		}
		if got, limit := len(previous.Stored), len(previous.Value)*2/3+zdict.CompressBytesMin+4096; got > limit {
			t.Fatalf("the stored form has %d bytes, want at most %d", got, limit)
		}
	}
}

func TestReencodeFast_RoundTrips(t *testing.T) { rapid.Check(t, reencodeRoundTrips()) }

func FuzzReencodeFast(f *testing.F) {
	f.Add(longValue()[:1000])
	f.Fuzz(rapid.MakeFuzz(reencodeRoundTrips()))
}

// A corrupt segment header must not cause a panic.
func FuzzReencodeFast_CorruptHeader(f *testing.F) {
	value := longValue()
	stored := zdict.EncodeFast(nil, value)
	f.Add(stored[:140])
	f.Fuzz(func(_ *testing.T, head []byte) {
		corrupt := bytes.Clone(stored)
		copy(corrupt, head)
		zdict.ReencodeFast(nil, value, zdict.Previous{Value: value, Stored: corrupt})
	})
}
