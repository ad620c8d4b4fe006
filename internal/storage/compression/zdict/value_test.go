package zdict_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"runtime"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

func TestValue_RoundTrips(t *testing.T) {
	d := trainDictionary(t, 300)
	orders := compressiontest.NewOrders(2)
	pairs := []struct {
		enc *zdict.Encoder
		dec *zdict.Decoder
	}{{newEncoder(t, nil), newDecoder(t, nil)}, {newEncoder(t, &d), newDecoder(t, &d)}}
	check := func(name string, value []byte, wantCompressed bool) {
		t.Helper()
		for _, p := range pairs {
			stored := p.enc.Append([]byte("before"), value)
			if string(stored[:6]) != "before" {
				t.Fatalf("%s: the existing contents of dst were overwritten", name)
			}
			stored = stored[6:]
			h, _, err := zdict.DecodeHeader(stored)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			want := zdict.Header{RawBytes: len(value), Compressed: wantCompressed}
			if wantCompressed {
				want.Dictionary = p.enc.ID()
			}
			if diff := cmp.Diff(h, want); diff != "" {
				t.Errorf("%s: header (-got +want):\n%s", name, diff)
			}
			got, err := p.dec.Append([]byte("before"), stored)
			if err != nil || string(got[:6]) != "before" || !bytes.Equal(got[6:], value) {
				t.Errorf("%s: a value of %d bytes decoded to %d bytes, %v, want the original", name, len(value), len(got)-6, err)
			}
			if len(stored) > len(value)+1 {
				t.Errorf("%s: %d bytes are stored as %d, want at most one more", name, len(value), len(stored))
			}
		}
	}
	order := orders.Next()
	check("order", order, true)
	check("empty", nil, false)
	check("one byte", []byte{7}, false)
	check("below CompressBytesMin", bytes.Repeat([]byte("a"), zdict.CompressBytesMin-1), false)
	check("just long enough", bytes.Repeat([]byte("a"), zdict.CompressBytesMin), true)
	check("noise", orders.Noise(5000), false)
	check("noise longer than a block", orders.Noise(300_000), false)
	check("long, across blocks", bytes.Repeat(order, 1000), true)
	if testing.Short() { // the remaining cases need four times their size in memory, too much for small machines
		return
	}
	check("RawBytesMax", make([]byte, zdict.RawBytesMax), true)
	check("too long", make([]byte, zdict.RawBytesMax+1), false)
}

func TestValue_EncodesDeterministically(t *testing.T) {
	d := trainDictionary(t, 1)
	orders := compressiontest.NewOrders(3)
	e, otherEncoder := newEncoder(t, &d), newEncoder(t, &d)
	for range 200 {
		v := orders.Next()
		first := e.Append(nil, v)
		e.Append(nil, orders.Next()) // encoding another value in between must not affect the output
		if !bytes.Equal(first, e.Append(nil, v)) || !bytes.Equal(first, otherEncoder.Append(nil, v)) {
			t.Fatal("encoding the same value twice gave different bytes")
		}
	}
}

func TestSet_RoundTripsRandomValues(t *testing.T) {
	d := trainDictionary(t, 7)
	enc, noDictionaryEncoder := newEncoder(t, &d), newEncoder(t, nil)
	set, err := zdict.NewSet()
	if err != nil {
		t.Fatal(err)
	}
	if err := set.Add(d); err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, func(t *rapid.T) {
		orders := compressiontest.NewOrders(rapid.Uint64().Draw(t, "seed"))
		orders.Era = rapid.IntRange(0, 2).Draw(t, "era")
		value := bytes.Repeat(orders.Next(), rapid.IntRange(0, 40).Draw(t, "repeated"))
		value = append(value, rapid.SliceOfN(rapid.Byte(), 0, 300).Draw(t, "noise")...)
		e := enc
		if rapid.Bool().Draw(t, "without dictionary") {
			e = noDictionaryEncoder
		}
		got, err := set.Append(nil, e.Append(nil, value))
		if err != nil || !bytes.Equal(got, value) {
			t.Fatalf("a value of %d bytes decoded to %d bytes, %v, want the original", len(value), len(got), err)
		}
	})
}

func TestDecoder_IsSafeForConcurrentUse(t *testing.T) {
	d := trainDictionary(t, 1)
	dec := newDecoder(t, &d)
	values := compressiontest.NewOrders(4).Many(64)
	stored := make([][]byte, len(values))
	enc := newEncoder(t, &d)
	for i, v := range values {
		stored[i] = enc.Append(nil, v)
	}
	var wg sync.WaitGroup
	for g := range 8 {
		wg.Go(func() {
			var dst []byte
			for i := range 300 {
				n := (i*7 + g) % len(values)
				var err error
				if dst, err = dec.Append(dst[:0], stored[n]); err != nil || !bytes.Equal(dst, values[n]) {
					t.Errorf("value %d does not round-trip (error: %v)", n, err)
					return
				}
			}
		})
	}
	wg.Wait()
}

func TestDecoder_RejectsWrongDictionary(t *testing.T) {
	one, two := trainDictionary(t, 1), trainDictionary(t, 2)
	stored := newEncoder(t, &one).Append(nil, compressiontest.NewOrders(5).Next())
	var unknown *zdict.UnknownDictionaryError
	if _, err := newDecoder(t, &two).Append(nil, stored); !errors.As(err, &unknown) || unknown.ID != 1 || fault.Of(err) != fault.Corrupt {
		t.Errorf("got %v, want *UnknownDictionaryError for dictionary 1", err)
	}
	set, err := zdict.NewSet()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := set.Append(nil, stored); !errors.As(err, &unknown) {
		t.Errorf("got %v, want *UnknownDictionaryError for dictionary 1", err)
	}
	wrong := one
	wrong.ID = 9
	if _, err := zdict.NewDecoder(&wrong, zdict.DecoderOptions{}); fault.Of(err) != fault.Corrupt {
		t.Errorf("a dictionary with a mismatched ID: got %v, want corrupt", err)
	}
	if _, err := zdict.NewEncoder(&wrong); fault.Of(err) != fault.Corrupt {
		t.Errorf("a dictionary with a mismatched ID: got %v, want corrupt", err)
	}
}

// A value whose header declares more than its blocks expand to, or less, must be rejected. The
// decoder may allocate the declared length only if the body is long enough to expand to it.
//
// The forged values start with 0xC1 and 0: compressed, without a dictionary. The bytes 3, 2, 0, 'a'
// are a final zstd block that repeats the letter 64 times.
func TestDecoder_AllocatesNoMoreThanTheHeaderAllows(t *testing.T) {
	bomb := newEncoder(t, nil).Append(nil, make([]byte, zdict.RawBytesMax))
	body := func(stored []byte) []byte {
		_, body, err := zdict.DecodeHeader(stored)
		if err != nil {
			t.Fatal(err)
		}
		return body
	}(bomb)
	wantRejected := func(name string, declared uint64, body []byte, allocMax uint64) {
		t.Helper()
		stored := binary.AppendUvarint([]byte{0xC1, 0}, declared)
		stored = append(stored, body...)
		dec := newDecoder(t, nil)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := dec.Append(nil, stored)
		runtime.ReadMemStats(&after)
		if fault.Of(err) != fault.Corrupt {
			t.Errorf("%s: got %v, want corrupt", name, err)
		}
		if got := after.TotalAlloc - before.TotalAlloc; got > allocMax {
			t.Errorf("%s: %d bytes were allocated, want at most %d", name, got, allocMax)
		}
	}
	const decoderBytes = 1 << 20 // the decoder's own memory
	wantRejected("decompression bomb with a small declared length", 100, body, decoderBytes)
	wantRejected("short body with a large declared length", zdict.RawBytesMax, body[:40], decoderBytes)
	wantRejected("declared length above RawBytesMax", zdict.RawBytesMax+1, body, decoderBytes)
	wantRejected("trailing second frame", 64, append([]byte{3, 2, 0, 'a'}, secondFrame(t)...), decoderBytes)
	// the race detector doubles the allocation
	wantRejected("body shorter than the declared length", zdict.RawBytesMax, body[:len(body)-4], 2*zdict.RawBytesMax+decoderBytes)
}

// secondFrame returns a complete zstd frame that expands to 32 MiB.
func secondFrame(t *testing.T) []byte {
	t.Helper()
	e, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	return e.EncodeAll(make([]byte, 32<<20), nil)
}

// FuzzDecodeValue checks that any input either fails as corrupt, or decodes to exactly the length
// that its header declares, without allocating much more. The last seed is a forged zstd value
// (kind 0xC1, no dictionary) that declares 100 bytes, but whose only block expands to none.
func FuzzDecodeValue(f *testing.F) {
	d := trainDictionary(f, 1)
	set, err := zdict.NewSet()
	if err != nil {
		f.Fatal(err)
	}
	if err := set.Add(d); err != nil {
		f.Fatal(err)
	}
	order := compressiontest.NewOrders(6).Next()
	f.Add(newEncoder(f, &d).Append(nil, order))
	f.Add(newEncoder(f, nil).Append(nil, order))
	f.Add(zdict.AppendPlain(nil, order))
	f.Add(zdict.EncodeFast(nil, bytes.Repeat(order, 3)))
	f.Add([]byte{0xC1, 0, 100, 3, 0, 0, 0})
	f.Fuzz(func(t *testing.T, stored []byte) {
		h, _, err := zdict.DecodeHeader(stored)
		if err == nil && h.RawBytes > 8<<20 {
			return // the declared length is allowed, but decoding that much would slow down the fuzzer
		}
		got, err := set.Append(nil, stored)
		if err != nil {
			if fault.Of(err) != fault.Corrupt || got != nil {
				t.Fatalf("Append = %d bytes, %v, want nil and a corruption error", len(got), err)
			}
			return
		}
		if len(got) != h.RawBytes || cap(got) > 2*h.RawBytes+1024 {
			t.Fatalf("Append = %d bytes with capacity %d, want the declared %d bytes and at most about twice that capacity", len(got), cap(got), h.RawBytes)
		}
	})
}
