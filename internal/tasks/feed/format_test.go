package feed

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
)

const idA, idB = "AAAAAAAAAAAAAAAAAAAAAA", "BBBBBBBBBBBBBBBBBBBBBB"

func vectorOf(a, b int64) vector {
	return withoutZeros(vector{}.With("A", a, idA).With("B", b, idB))
}

func sample() position {
	return position{
		epoch: 7, since: time.Date(2030, 1, 2, 3, 4, 5, 600, time.UTC), read: vectorOf(100, 0), reach: vectorOf(121, 80),
		cuts: []cut{{done: vectorOf(50, 70), owed: versionSet{vectorOf(3, 4)}}, {done: vectorOf(99, 60), departures: true}},
		beyond: newVersionSet([]vector{
			vectorOf(101, 0), vectorOf(103, 0), vectorOf(105, 0), vectorOf(107, 0), vectorOf(109, 0), vectorOf(0, 80), vectorOf(120, 71), vectorOf(121, 2),
		}),
	}
}

// sampleText is in a format that existing Raft logs contain, so later versions must still decode
// it.
const sampleText = "AQAAAAAAAAAHh4GZ5Mq40SE2QTowLUFBQUFBQUFBQUFBQUFBQUFBQUFBQUEsIEI6MC1CQkJCQkJCQkJCQkJCQkJCQkJCQkJCAQEAAcgBAQIAAQHyAaABAgABAgABAWSMAQECAAEBBggBAQIAAQHGAXgAAwEABcoBBAADAgABAvABjgECiQEBAQGgAQ"

func TestFormat(t *testing.T) {
	want := sample()
	if got := encode(want, want.beyond); got != sampleText {
		t.Errorf("encode() = %s, want sampleText", got)
	}
	if got, err := decode(sampleText); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("decode() = %+v, %v, want %+v", got, err, want)
	}
	for n := 1; n < len(sampleText); n++ {
		if _, err := decode(sampleText[:n]); err == nil {
			t.Errorf("the first %d bytes are read as a position", n)
		}
	}
}

// Versions that do not fit are omitted, newest first.
func TestFormat_IsBounded(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var beyond []vector
	for range beyondMax / 4 {
		beyond = append(beyond, vectorOf(1+r.Int64N(1<<50), 1+r.Int64N(1<<50)))
	}
	text := encode(sample(), beyond)
	p, err := decode(text)
	if err != nil || len(text) > PositionBytesMax || len(p.cuts) != 2 || len(p.beyond) < 1000 ||
		!slices.EqualFunc(p.beyond, newVersionSet(beyond[:len(p.beyond)]), slices.Equal[vector]) {
		t.Errorf("decoding %d bytes gave %d cuts and %d versions (error %v); want 2 cuts and at least the 1000 oldest versions", len(text), len(p.cuts), len(p.beyond), err)
	}
}

func FuzzDecode(f *testing.F) {
	data, _ := textEncoding.DecodeString(sampleText)
	f.Add(data)
	data, _ = textEncoding.DecodeString(encode(position{parts: sample().read}, nil))
	f.Add(data)
	f.Fuzz(func(t *testing.T, data []byte) {
		text := textEncoding.EncodeToString(data)
		p, err := decode(text)
		if err != nil {
			return
		}
		if again, err := decode(encode(p, p.beyond)); err != nil || !reflect.DeepEqual(again, p) {
			t.Errorf("decode(encode(%+v)) = %+v, %v; want the original", p, again, err)
		}
		if _, err := changevector.Parse(ChangeVector(text)); err != nil {
			t.Error(err)
		}
	})
}

func FuzzParser(f *testing.F) {
	f.Add(vectorOf(1, 22).String())
	f.Add("B:1-" + idB + ", A:2-" + idA)
	f.Fuzz(func(t *testing.T, text string) {
		p := parser{replicas: vectorOf(1, 1)}
		got, err := p.parse([]byte(text))
		if want, wantErr := changevector.Parse(text); (err == nil) != (wantErr == nil) || !slices.Equal(got, want) {
			t.Errorf("parse(%q) = %v, %v, want %v, %v", text, got, err, want, wantErr)
		}
	})
}
