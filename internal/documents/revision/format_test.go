package revision

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/changevector"
)

func FuzzScope(f *testing.F) {
	known := changevector.Vector{}.With("A", 7, "0123456789012345678901")
	f.Add(appendScope(nil, &scope{upTo: Key{ClusterTx: 1, Rank: -2, Ticks: 3}, known: known}))
	f.Add(appendScope(nil, &scope{vector: known.AppendText(nil), beforeTicks: 5}))
	f.Fuzz(func(t *testing.T, src []byte) {
		want, err := decodeScope(src)
		if err != nil {
			return
		}
		got, err := decodeScope(appendScope(nil, &want))
		if err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("decoded %v, %v, want %v", got, err, want)
		}
	})
}

func FuzzKey(f *testing.F) {
	f.Add("0.5.7", "3.-1.-1")
	f.Add("0.1.1", Key{ClusterTx: keyPartMax, Rank: keyPartMax, Ticks: keyPartMax}.String())
	f.Fuzz(func(t *testing.T, textA, textB string) {
		a, errA := ParseKey(textA)
		b, errB := ParseKey(textB)
		if errA != nil || errB != nil || b.IsZero() {
			return
		}
		if got, want := bytes.Compare(appendKey(nil, a), appendKey(nil, b)), a.Compare(b); got != want {
			t.Errorf("the encodings of %v and %v compare as %d, want %d", a, b, got, want)
		}
		next := a.After(b)
		if _, err := ParseKey(next.String()); err != nil || next.Compare(b) <= 0 || next.compareTimes(b) <= 0 {
			t.Errorf("%v.After(%v) = %v, %v, want a valid later key", a, b, next, err)
		}
	})
}
