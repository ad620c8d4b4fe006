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

// newVector returns a vector with the given etags for replicas A and B. It omits an entry whose
// etag is 0.
func newVector(a, b int64) vector {
	return withoutZeros(vector{}.With("A", a, idA).With("B", b, idB))
}

func samplePosition() position {
	return position{
		epoch: 7, since: time.Date(2030, 1, 2, 3, 4, 5, 600, time.UTC), closedEtags: newVector(100, 0), listedBound: newVector(121, 80),
		cuts: []cut{{bound: newVector(50, 70), exceptions: versionSet{newVector(3, 4)}}, {bound: newVector(99, 60), coversDepartures: true}},
		listed: newVersionSet([]vector{
			newVector(101, 0), newVector(103, 0), newVector(105, 0), newVector(107, 0), newVector(109, 0), newVector(0, 80), newVector(120, 71), newVector(121, 2),
		}),
	}
}

// sampleText is in a format that existing Raft logs contain, so later versions must still decode
// it.
const sampleText = "AQAAAAAAAAAHh4GZ5Mq40SE2QTowLUFBQUFBQUFBQUFBQUFBQUFBQUFBQUEsIEI6MC1CQkJCQkJCQkJCQkJCQkJCQkJCQkJCAQEAAcgBAQIAAQHyAaABAgABAgABAWSMAQECAAEBBggBAQIAAQHGAXgAAwEABcoBBAADAgABAvABjgECiQEBAQGgAQ"

func TestFormat_MatchesSampleAndRejectsTruncation(t *testing.T) {
	want := samplePosition()
	if got := encode(want, want.listed); got != sampleText {
		t.Errorf("encode() = %s, want sampleText", got)
	}
	if got, err := decode(sampleText); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("decode() = %+v, %v, want %+v", got, err, want)
	}
	for n := 1; n < len(sampleText); n++ {
		if _, err := decode(sampleText[:n]); err == nil {
			t.Errorf("decode() accepted the first %d bytes of sampleText, want an error", n)
		}
	}
}

// Versions that do not fit are omitted, newest first.
func TestFormat_IsBounded(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var listed []vector
	for range listedMax / 4 {
		listed = append(listed, newVector(1+r.Int64N(1<<50), 1+r.Int64N(1<<50)))
	}
	text := encode(samplePosition(), listed)
	p, err := decode(text)
	if err != nil || len(text) > PositionBytesMax || len(p.cuts) != 2 || len(p.listed) < 1000 ||
		!slices.EqualFunc(p.listed, newVersionSet(listed[:len(p.listed)]), slices.Equal[vector]) {
		t.Errorf("decoding %d bytes gave %d cuts and %d versions (error %v); want 2 cuts and at least the 1000 oldest versions", len(text), len(p.cuts), len(p.listed), err)
	}
}

func FuzzDecode(f *testing.F) {
	data, _ := textEncoding.DecodeString(sampleText)
	f.Add(data)
	data, _ = textEncoding.DecodeString(encode(position{extensions: samplePosition().closedEtags}, nil))
	f.Add(data)
	f.Fuzz(func(t *testing.T, data []byte) {
		text := textEncoding.EncodeToString(data)
		p, err := decode(text)
		if err != nil {
			return
		}
		if again, err := decode(encode(p, p.listed)); err != nil || !reflect.DeepEqual(again, p) {
			t.Errorf("decode(encode(%+v)) = %+v, %v; want the original", p, again, err)
		}
		if _, err := changevector.Parse(ChangeVector(text)); err != nil {
			t.Error(err)
		}
	})
}

func FuzzParser(f *testing.F) {
	f.Add(newVector(1, 22).String())
	f.Add("B:1-" + idB + ", A:2-" + idA)
	f.Fuzz(func(t *testing.T, text string) {
		p := parser{replicas: newVector(1, 1)}
		got, err := p.parse([]byte(text))
		if want, wantErr := changevector.Parse(text); (err == nil) != (wantErr == nil) || !slices.Equal(got, want) {
			t.Errorf("parse(%q) = %v, %v, want %v, %v", text, got, err, want, wantErr)
		}
	})
}
