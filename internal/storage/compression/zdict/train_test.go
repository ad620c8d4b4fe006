package zdict_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// A dictionary must improve the ratio on orders like its samples, and much less after a drift, that
// is, on orders with another vocabulary. The ratio that Train estimates must be within 10% of the
// real one.
func TestTrain_ImprovesCompressionRatio(t *testing.T) {
	d := trainDictionary(t, 1)
	ratio := func(e *zdict.Encoder, orders *compressiontest.Orders) float64 {
		raw, stored := 0, 0
		for _, v := range orders.Many(500) {
			raw += len(v)
			stored += len(e.Append(nil, v))
		}
		return float64(raw) / float64(stored)
	}
	noDictionaryRatio := ratio(newEncoder(t, nil), compressiontest.NewOrders(9))
	trainedRatio := ratio(newEncoder(t, &d), compressiontest.NewOrders(9))
	drifted := compressiontest.NewOrders(9)
	drifted.Era = 1
	driftedRatio := ratio(newEncoder(t, &d), drifted)
	t.Logf("ratio: %.2f without a dictionary, %.2f with, %.2f with it after a drift", noDictionaryRatio, trainedRatio, driftedRatio)
	if trainedRatio < 2*noDictionaryRatio || trainedRatio < 4 {
		t.Errorf("ratio %.2f with the dictionary, %.2f without, want at least 4 and twice as much", trainedRatio, noDictionaryRatio)
	}
	if driftedRatio > trainedRatio/1.5 {
		t.Errorf("ratio after a drift = %.2f, before = %.2f, want it lower by a factor of 1.5", driftedRatio, trainedRatio)
	}
	if d.Ratio < trainedRatio*0.9 || d.Ratio > trainedRatio*1.1 {
		t.Errorf("training estimated a ratio of %.2f, but it is %.2f", d.Ratio, trainedRatio)
	}
}

func TestTrain_SameSamplesGiveSameDictionary(t *testing.T) {
	if !bytes.Equal(trainDictionary(t, 5).Bytes, trainDictionary(t, 5).Bytes) {
		t.Error("equal samples produced different dictionaries")
	}
}

// Any kind of samples must produce either a working dictionary or an *UntrainableError. In the
// cases with mustFail, only the error is acceptable.
func TestTrain_HandlesDegenerateSamples(t *testing.T) {
	orders := compressiontest.NewOrders(1)
	generate := func(n int, sample func(i int) []byte) [][]byte {
		all := [][]byte{}
		for i := range n {
			all = append(all, sample(i))
		}
		return all
	}
	check := func(name string, samples [][]byte, mustFail bool) {
		t.Helper()
		got, err := zdict.Train(3, samples, nil)
		if mustFail || err != nil {
			if _, ok := errors.AsType[*zdict.UntrainableError](err); !ok {
				t.Errorf("%s: got %v, want *UntrainableError", name, err)
			}
			return
		}
		d := zdict.Dictionary{ID: 3, Bytes: got.Bytes}
		enc, dec := newEncoder(t, &d), newDecoder(t, &d)
		for _, v := range samples {
			if decoded, err := dec.Append(nil, enc.Append(nil, v)); err != nil || !bytes.Equal(decoded, v) {
				t.Fatalf("%s: a sample does not round-trip (error: %v)", name, err)
			}
		}
	}
	check("none", nil, true)
	check("too few", orders.Many(zdict.SamplesMin-1), true)
	check("just enough", orders.Many(zdict.SamplesMin), false)
	check("empty", generate(100, func(int) []byte { return nil }), true)
	check("noise", generate(100, func(int) []byte { return orders.Noise(500) }), false)
	check("all the same", generate(100, func(int) []byte { return []byte("the same value again and again, whatever the number") }), false)
	check("one byte each", generate(100, func(i int) []byte { return []byte{byte(i)} }), true)
	check("one letter", generate(100, func(i int) []byte { return bytes.Repeat([]byte{'a'}, 100+i) }), false)
	check("two letters", generate(100, func(i int) []byte { return bytes.Repeat([]byte{'a', 'b'}, 50+i) }), false)
	check("longer than SampleBytesMax", generate(100, func(int) []byte { return bytes.Repeat(orders.Next(), 5) }), false)
}

// FuzzTrain checks that Train returns either a working dictionary or an *UntrainableError. The
// samples are suffixes of text that start step bytes apart, each with one more byte appended.
func FuzzTrain(f *testing.F) {
	f.Add([]byte(`{"Name":"Ada","City":"London"}`), uint8(3))
	f.Add(compressiontest.NewOrders(1).Next(), uint8(50))
	f.Fuzz(func(t *testing.T, text []byte, step uint8) {
		var samples [][]byte
		for i := range zdict.SamplesMin {
			from := min(len(text), i*int(step)%(len(text)+1))
			samples = append(samples, append(bytes.Clone(text[from:]), byte(i)))
		}
		got, err := zdict.Train(1, samples, nil)
		if err != nil {
			if _, ok := errors.AsType[*zdict.UntrainableError](err); !ok {
				t.Fatal(err)
			}
			return
		}
		d := zdict.Dictionary{ID: 1, Bytes: got.Bytes}
		if decoded, err := newDecoder(t, &d).Append(nil, newEncoder(t, &d).Append(nil, text)); err != nil || !bytes.Equal(decoded, text) {
			t.Fatalf("a value of %d bytes decoded to %d bytes, %v, want the original", len(text), len(decoded), err)
		}
	})
}
