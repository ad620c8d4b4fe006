package zdict_test

import (
	"bytes"
	"errors"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

func TestEncodeFast_RoundTripsRandomValues(t *testing.T) {
	set, err := zdict.NewSet()
	if err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, func(t *rapid.T) {
		value := bytes.Repeat(compressiontest.NewOrders(rapid.Uint64().Draw(t, "seed")).Next(), rapid.IntRange(0, 40).Draw(t, "repeated"))
		value = append(value, rapid.SliceOfN(rapid.Byte(), 0, 300).Draw(t, "noise")...)
		stored := zdict.EncodeFast([]byte("before"), value)[len("before"):]
		if len(stored) > len(value)+1 {
			t.Fatalf("a value of %d bytes is stored as %d, want at most one more", len(value), len(stored))
		}
		for name, decode := range map[string]func(dst, stored []byte) ([]byte, error){"DecodeFast": zdict.DecodeFast, "Set.Append": set.Append} {
			got, err := decode([]byte("before"), stored)
			if err != nil || string(got) != "before"+string(value) {
				t.Fatalf("%s: a value of %d bytes decoded to %d bytes, %v, want the original", name, len(value), len(got)-len("before"), err)
			}
		}
	})
}

func TestDecodeFast_RejectsDictionaryAndMalformedValues(t *testing.T) {
	d := trainDictionary(t, 7)
	got, err := zdict.DecodeFast([]byte("before"), newEncoder(t, &d).Append(nil, compressiontest.NewOrders(2).Next()))
	var unknown *zdict.UnknownDictionaryError
	if !errors.As(err, &unknown) || unknown.ID != 7 || string(got) != "before" {
		t.Errorf("DecodeFast = %q, %v, want dst unchanged and *UnknownDictionaryError", got, err)
	}
	// 0xC2 is the kind byte of a value from EncodeFast.
	for _, bad := range [][]byte{
		{0xC2},                            // no length
		{0xC2, 0},                         // zero length
		{0xC2, 0xFF, 0xFF, 0xFF, 0x7F, 1}, // length above RawBytesMax
		{0xC2, 100, 1},                    // truncated block
	} {
		if got, err := zdict.DecodeFast(nil, bad); err == nil || got != nil {
			t.Errorf("DecodeFast(% x) = %d bytes, %v, want an error", bad, len(got), err)
		}
	}
}
