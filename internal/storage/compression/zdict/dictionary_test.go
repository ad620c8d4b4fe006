package zdict_test

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

func TestDictionary_RoundTripsEveryField(t *testing.T) {
	want := trainDictionary(t, 0x01020304)
	got, err := zdict.DecodeDictionary(zdict.AppendDictionary(nil, want))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("dictionary (-got +want):\n%s", diff)
	}
	if want.Samples == 0 || want.Ratio == 0 {
		t.Errorf("the test dictionary has %d samples and ratio %f, want both nonzero", want.Samples, want.Ratio)
	}
}

func TestDictionary_DetectsEveryFlippedBit(t *testing.T) {
	d := trainDictionary(t, 1)
	d.Bytes = d.Bytes[:50]
	b := zdict.AppendDictionary(nil, d)
	for bit := range len(b) * 8 {
		b[bit/8] ^= 1 << (bit % 8)
		if _, err := zdict.DecodeDictionary(b); fault.Of(err) != fault.Corrupt {
			t.Fatalf("flipped bit %d: got %v, want corrupt", bit, err)
		}
		b[bit/8] ^= 1 << (bit % 8)
	}
}

func TestCopies_RoundTrip(t *testing.T) {
	want := zdict.Copies{Next: 9, Dictionaries: []zdict.Dictionary{trainDictionary(t, 1), trainDictionary(t, 8)}}
	check := func(sealer zdict.Sealer) {
		t.Helper()
		file, err := zdict.AppendCopies(nil, want, sealer)
		if err != nil {
			t.Fatal(err)
		}
		got, err := zdict.DecodeCopies(file, sealer)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("copies (-got +want):\n%s", diff)
		}
	}
	check(nil)
	check(xorSealer{key: 0x5a})
}

// An encrypted file contains no fragments of the samples, and an unencrypted file is rejected when
// a Sealer is set.
func TestCopies_AreSealed(t *testing.T) {
	c := zdict.Copies{Next: 2, Dictionaries: []zdict.Dictionary{trainDictionary(t, 1)}}
	sealed, err := zdict.AppendCopies(nil, c, xorSealer{key: 0x5a})
	if err != nil {
		t.Fatal(err)
	}
	plaintext, err := zdict.AppendCopies(nil, c, nil)
	if err != nil {
		t.Fatal(err)
	}
	const fragment = `"companies/`
	if !contains(plaintext, fragment) || contains(sealed, fragment) {
		t.Errorf("%q is in the unencrypted file: %v, in the sealed file: %v; want true, false", fragment, contains(plaintext, fragment), contains(sealed, fragment))
	}
	var sealedErr *zdict.SealedError
	if _, err := zdict.DecodeCopies(sealed, nil); !errors.As(err, &sealedErr) || !sealedErr.Sealed || fault.Of(err) != fault.Forbidden {
		t.Errorf("sealed file without a key: got %v, want *SealedError with Sealed set, of kind Forbidden", err)
	}
	if _, err := zdict.DecodeCopies(plaintext, xorSealer{key: 0x5a}); !errors.As(err, &sealedErr) || sealedErr.Sealed {
		t.Errorf("unencrypted file with a key: got %v, want *SealedError with Sealed false", err)
	}
	if _, err := zdict.DecodeCopies(sealed, xorSealer{key: 0x5b}); fault.Of(err) != fault.Corrupt {
		t.Errorf("another key: got %v, want corrupt", err)
	}
	if _, err := zdict.AppendCopies(nil, c, brokenSealer{}); !errors.Is(err, errBroken) {
		t.Errorf("got %v, want the sealer's error", err)
	}
}

var errBroken = errors.New("sealer is broken")

type brokenSealer struct{ xorSealer }

func (brokenSealer) Seal(dst, _, _ []byte) ([]byte, error) { return dst, errBroken }

func contains(b []byte, fragment string) bool {
	for i := range len(b) - len(fragment) {
		if string(b[i:i+len(fragment)]) == fragment {
			return true
		}
	}
	return false
}

// The newer file is the one with the higher Next, whichever argument it is.
func TestMergeCopies_PrefersNewerFile(t *testing.T) {
	dictionary := func(id uint32, name string) zdict.Dictionary { return zdict.Dictionary{ID: id, Name: name} }
	older := zdict.Copies{Next: 3, Dictionaries: []zdict.Dictionary{dictionary(1, "a"), dictionary(2, "older")}}
	newer := zdict.Copies{Next: 4, Dictionaries: []zdict.Dictionary{dictionary(2, "newer"), dictionary(3, "c")}}
	want := zdict.Copies{Next: 4, Dictionaries: []zdict.Dictionary{dictionary(1, "a"), dictionary(2, "newer"), dictionary(3, "c")}}
	for _, got := range []zdict.Copies{zdict.MergeCopies(older, newer), zdict.MergeCopies(newer, older)} {
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("merged (-got +want):\n%s", diff)
		}
	}
}

// FuzzDecodeCopies checks that DecodeCopies never panics, and that every file it accepts encodes to
// the same bytes. It fixes the checksum first, because no input would get past it otherwise.
func FuzzDecodeCopies(f *testing.F) {
	d := trainDictionary(f, 1)
	d.Bytes = d.Bytes[:64]
	file, err := zdict.AppendCopies(nil, zdict.Copies{Next: 2, Dictionaries: []zdict.Dictionary{d, d}}, nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(file)
	f.Fuzz(func(t *testing.T, b []byte) {
		zdict.FixCopiesChecksum(b)
		c, err := zdict.DecodeCopies(b, nil)
		if err != nil {
			return
		}
		encoded, err := zdict.AppendCopies(nil, c, nil)
		if err != nil || string(encoded) != string(b) {
			t.Errorf("%q encodes again as %q, %v, want the same bytes", b, encoded, err)
		}
	})
}

// FuzzDecodeDictionary checks that DecodeDictionary never panics, and that every record it accepts
// encodes to the same bytes. It then decodes a made-up compressed value (kind 0xC1) with the
// dictionary, which may fail but must not panic.
func FuzzDecodeDictionary(f *testing.F) {
	d := trainDictionary(f, 1)
	f.Add(zdict.AppendDictionary(nil, d))
	d.Bytes = d.Bytes[:64]
	f.Add(zdict.AppendDictionary(nil, d))
	f.Fuzz(func(t *testing.T, b []byte) {
		zdict.FixRecordChecksum(b)
		d, err := zdict.DecodeDictionary(b)
		if err != nil {
			return
		}
		if encoded := zdict.AppendDictionary(nil, d); string(encoded) != string(b) {
			t.Errorf("%q encodes again as %q, want the same bytes", b, encoded)
		}
		dec, err := zdict.NewDecoder(&d, zdict.DecoderOptions{})
		if err != nil {
			return
		}
		_, _ = dec.Append(nil, []byte{0xC1, byte(d.ID), 100, 0x85, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17})
	})
}
