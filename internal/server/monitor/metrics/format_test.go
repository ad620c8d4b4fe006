package metrics

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/measure"
)

// randomHistories returns the history after each of n snapshots that are 2 s apart. Its series
// change, disappear and return.
func randomHistories(n int) (list []*History) {
	random := rand.New(rand.NewPCG(1, 2))
	values := []float64{0, 1, 1, -7, 0.1, 1 << 60, math.Inf(1)}
	h := &History{}
	for i := range n {
		s := &Snapshot{At: time.Unix(1e9+2*int64(i), 7).UTC()}
		for _, peer := range []string{"A", "B"}[:random.IntN(3)] {
			s.Add(PeerUp, Series{Labels: Labels{peer}, Value: values[random.IntN(len(values))], Note: "ab"[:random.IntN(3)]})
		}
		s.AddHistogram(DiskDurationSeconds, Labels{"journal"}, &measure.Distribution{SumSeconds: float64(i)})
		h = h.Add(s)
		list = append(list, h)
	}
	return list
}

func allPoints(h *History) (points [][]Point) {
	for _, peer := range []string{"A", "B"} {
		points = append(points, slices.Collect(h.Points(PeerUp, Labels{peer}, time.Time{})))
	}
	return append(points, slices.Collect(h.Points(DiskDurationSeconds, Labels{"journal"}, time.Time{})))
}

func roundTrip(t *testing.T, h *History, selection Selection) *History {
	t.Helper()
	data, err := AppendHistory(nil, h, selection)
	if err != nil {
		t.Fatal(err)
	}
	decoded, rest, err := DecodeHistory(append(data, 'x'))
	if err != nil || string(rest) != "x" {
		t.Fatalf("DecodeHistory: rest %q, error %v", rest, err)
	}
	return decoded
}

func TestAppendHistory_RoundTripsWithLatestSnapshot(t *testing.T) {
	const n = 20
	shared := randomHistories(n)
	for i, h := range shared {
		want := randomHistories(i + 1)[i]
		if i%3 != 0 {
			want = want.Record(want.Latest())
		}
		if diff := cmp.Diff(allPoints(roundTrip(t, h, Selection{})), allPoints(want)); diff != "" {
			t.Fatalf("history %d (-got +want):\n%s", i, diff)
		}
	}
	if !cmp.Equal(allPoints(shared[n-1]), allPoints(randomHistories(n)[n-1])) {
		t.Error("encoding a history changed its successor")
	}
}

func TestConcat_JoinsSelections(t *testing.T) {
	var parts []*History
	want := &History{}
	for i, h := range randomHistories(41) {
		if i%5 < 2 {
			parts = append(parts, roundTrip(t, h, Selection{After: Concat(parts...).Latest().At}))
		}
		if i%5 < 2 || i%3 == 0 {
			want = want.Record(h.Latest())
		}
	}
	if diff := cmp.Diff(allPoints(Concat(parts...)), allPoints(want)); diff != "" {
		t.Errorf("-got +want:\n%s", diff)
	}
}

// FuzzDecodeHistory also decodes its input as an uncompressed body, because random input would
// hardly get past the decompression.
func FuzzDecodeHistory(f *testing.F) {
	data, _ := AppendHistory(nil, randomHistories(9)[8], Selection{})
	f.Add(data)
	f.Add([]byte("\x02\x02\x02\x07peer_up\x01\x01A\x00\x00\x00\x02\x00\x04\x02\x01n\x00\x01\x01"))
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _, _ = DecodeHistory(data)
		d := decoder{rest: data}
		if h := d.history(); !d.failed {
			if got := roundTrip(t, Concat(h, h), Selection{}); !slices.Equal(got.Times(), h.Times()) {
				t.Errorf("times = %v, want %v", got.Times(), h.Times())
			}
		}
	})
}
