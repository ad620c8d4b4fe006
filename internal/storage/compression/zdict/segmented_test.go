package zdict_test

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/klauspost/compress/s2"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b) // It never fails.
	return b
}

// The value ends with segments that do not compress, so they are stored as literals.
func TestSegmented_MatchesPlainValue(t *testing.T) {
	t.Parallel()
	original := slices.Concat(longValue(), randomBytes(100<<10))
	originalStored := zdict.EncodeFast(nil, original)
	size := rapid.OneOf(rapid.IntRange(0, 40), rapid.IntRange(0, 70_000))
	rapid.Check(t, func(t *rapid.T) {
		want, stored := bytes.Clone(original), originalStored
		for range 3 {
			s := zdict.OpenSegmented(stored)
			for range rapid.IntRange(0, 3).Draw(t, "steps") {
				n := size.Draw(t, "size")
				off := (len(want) - n) * rapid.IntRange(0, 100).Draw(t, "percent") / 100
				if rapid.Bool().Draw(t, "write") {
					copy(want[off:], original[:n])
					if count, err := s.WriteAt(original[:n], int64(off)); count != n || err != nil {
						t.Fatalf("WriteAt = %d, %v, want %d", count, err, n)
					}
				}
				got := make([]byte, n)
				if count, err := s.ReadAt(got, int64(off)); count != n || err != nil || !bytes.Equal(got, want[off:off+n]) {
					t.Fatalf("ReadAt = %d, %v, want the %d bytes at %d", count, err, n, off)
				}
			}
			stored = s.Encode()
			s.Release()
			if got, err := zdict.DecodeFast(nil, stored); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("a value of %d bytes decoded to %d other bytes, %v", len(want), len(got), err)
			}
		}
	})
}

func TestOpenSegmented_RejectsOtherForms(t *testing.T) {
	t.Parallel()
	value := longValue()
	segmented := zdict.EncodeFast(nil, value)
	for name, stored := range map[string][]byte{
		"empty":     nil,
		"plain":     zdict.AppendPlain(nil, value),
		"short":     zdict.EncodeFast(nil, value[:1000]),
		"one block": append([]byte{0xC2}, s2.Encode(nil, value)...),
		"truncated": segmented[:len(segmented)-1],
	} {
		if zdict.OpenSegmented(stored) != nil {
			t.Errorf("%s: got a value, want nil", name)
		}
	}
}

func TestSegmented_CannotGrow(t *testing.T) {
	t.Parallel()
	s := zdict.OpenSegmented(zdict.EncodeFast(nil, longValue()))
	if n, err := s.WriteAt([]byte("ab"), int64(s.Len()-1)); n != 1 || !errors.Is(err, io.EOF) {
		t.Errorf("WriteAt across the end = %d, %v, want 1, EOF", n, err)
	}
}

func TestSegmented_DoesNotEncodeIncompressibleValue(t *testing.T) {
	t.Parallel()
	s := zdict.OpenSegmented(zdict.EncodeFast(nil, longValue()))
	if _, err := s.WriteAt(randomBytes(s.Len()), 0); err != nil {
		t.Fatal(err)
	}
	if got := s.Encode(); got != nil {
		t.Errorf("Encode returned %d bytes, want nil", len(got))
	}
}

func FuzzSegmented_CorruptHeader(f *testing.F) {
	stored := zdict.EncodeFast(nil, longValue())
	f.Add(stored[:140])
	f.Add(slices.Concat(stored[:140], randomBytes(100)))
	f.Fuzz(func(_ *testing.T, head []byte) {
		corrupt := bytes.Clone(stored)
		copy(corrupt, head)
		if s := zdict.OpenSegmented(corrupt); s != nil {
			_, _ = s.WriteAt(head, 0) // Only a panic is a failure.
			s.Encode()
		}
	})
}
