package timeseries_test

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// seriesGenerators generate the values of typical series. Benchmarks that need only one series use
// the random walk, at index 1.
var seriesGenerators = []struct {
	name     string
	generate func(r *rand.Rand, i int, prev []float64) []float64
}{
	{"heartbeat", func(r *rand.Rand, _ int, prev []float64) []float64 { // integers near 70 that often repeat
		if prev == nil {
			return []float64{70}
		}
		return []float64{math.Max(50, math.Min(120, prev[0]+float64(r.IntN(3)-1)))}
	}},
	{"walk", func(r *rand.Rand, _ int, prev []float64) []float64 { return nextRandomWalk(r, prev, 1) }},
	{"rows of 5", func(r *rand.Rand, _ int, prev []float64) []float64 { return nextRandomWalk(r, prev, 5) }},
	{"constant", func(*rand.Rand, int, []float64) []float64 { return []float64{21.5} }},
	{"random", func(r *rand.Rand, _ int, _ []float64) []float64 { return []float64{r.Float64()} }},
}

// nextRandomWalk returns the next step of a random walk that moves by up to one, with two decimals,
// like a price.
func nextRandomWalk(r *rand.Rand, prev []float64, columns int) []float64 {
	values := make([]float64, columns)
	for i := range values {
		last := 100.0
		if prev != nil {
			last = prev[i]
		}
		values[i] = math.Round(last*100+float64(r.IntN(201)-100)) / 100
	}
	return values
}

// generateEntries returns n entries, one per second, whose values come from next.
func generateEntries(n int, next func(*rand.Rand, int, []float64) []float64) []timeseries.Entry {
	r := rand.New(rand.NewPCG(1, 2))
	list := make([]timeseries.Entry, n)
	var prev []float64
	for i := range list {
		prev = next(r, i, prev)
		list[i] = timeseries.Entry{At: start + second*timeseries.Instant(i), Values: prev}
	}
	return list
}

// BenchmarkAppend builds segments in memory. plainB/entry is the uncompressed size: 8 bytes for the
// time, and 8 for each value.
func BenchmarkAppend(b *testing.B) {
	for _, shape := range seriesGenerators {
		list := generateEntries(10_000, shape.generate)
		b.Run("shape="+shape.name, func(b *testing.B) {
			b.ReportAllocs()
			var builder timeseries.Builder
			var out []byte
			total := 0
			for b.Loop() {
				total = 0
				builder.Reset()
				for _, e := range list {
					if !builder.Append(e) {
						out = builder.AppendTo(out[:0])
						total += len(out)
						builder.Reset()
						builder.Append(e)
					}
				}
				total += builder.SizeBytes()
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(list)), "ns/entry")
			b.ReportMetric(float64(total)/float64(len(list)), "B/entry")
			b.ReportMetric(float64(8+8*len(list[0].Values)), "plainB/entry")
		})
	}
}

// BenchmarkPlain is the baseline for the compressed format. It writes and reads the random walk
// uncompressed, as 8 bytes of time and 8 of value. "Plain" here means uncompressed, not the kind of
// series.
func BenchmarkPlain(b *testing.B) {
	list := generateEntries(10_000, seriesGenerators[1].generate)
	var buf []byte
	b.Run("do=append", func(b *testing.B) {
		for b.Loop() {
			buf = buf[:0]
			for _, e := range list {
				buf = binary.LittleEndian.AppendUint64(buf, uint64(e.At))
				buf = binary.LittleEndian.AppendUint64(buf, math.Float64bits(e.Values[0]))
			}
		}
		b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(list)), "ns/entry")
	})
	b.Run("do=read", func(b *testing.B) {
		sum := 0.0
		for b.Loop() {
			for src := buf; len(src) >= 16; src = src[16:] {
				if at := timeseries.Instant(binary.LittleEndian.Uint64(src)); at >= start {
					sum += math.Float64frombits(binary.LittleEndian.Uint64(src[8:]))
				}
			}
		}
		b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(list)), "ns/entry")
		if math.IsNaN(sum) {
			b.Fatal(sum)
		}
	})
}

// BenchmarkRead reads all entries of a series.
func BenchmarkRead(b *testing.B) {
	for _, shape := range seriesGenerators {
		list := generateEntries(10_000, shape.generate)
		store := &memoryStore{}
		s := timeseries.NewSeries(store, timeseries.Plain)
		if _, err := s.Append(list); err != nil {
			b.Fatal(err)
		}
		segments := make([]timeseries.Segment, len(store.rows))
		for i, r := range store.rows {
			segments[i], _ = timeseries.Open(r.data)
		}
		b.Run("shape="+shape.name, func(b *testing.B) {
			b.ReportAllocs()
			n := 0
			for b.Loop() {
				for _, segment := range segments {
					for c := segment.Cursor(); c.Next(); {
						n++
					}
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(n), "ns/entry")
		})
	}
}

// BenchmarkSeriesAppend adds one entry at a time to a series in a memoryStore. The times include
// the store's own work: it copies a segment on every read and on every write.
func BenchmarkSeriesAppend(b *testing.B) {
	for _, position := range []string{"end", "middle"} {
		b.Run("to="+position, func(b *testing.B) {
			b.ReportAllocs()
			store := &memoryStore{}
			s := timeseries.NewSeries(store, timeseries.Plain)
			if _, err := s.Append(generateEntries(10_000, seriesGenerators[1].generate)); err != nil {
				b.Fatal(err)
			}
			at := start + 10_000*second
			for i := 0; b.Loop(); i++ {
				if at += second; position == "middle" {
					at = start + 5000*second + timeseries.Instant(i%500)
				}
				if _, err := s.Append([]timeseries.Entry{{At: at, Values: []float64{float64(i%1000) / 100}}}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkSummary compares summarizing a series from its segment headers with decoding it.
func BenchmarkSummary(b *testing.B) {
	s := timeseries.NewSeries(&memoryStore{}, timeseries.Plain)
	list := generateEntries(100_000, seriesGenerators[1].generate)
	if _, err := s.Append(list); err != nil {
		b.Fatal(err)
	}
	b.Run("by=headers", func(b *testing.B) {
		for b.Loop() {
			if c, err := s.Summary(start+1, timeseries.InstantMax); err != nil || c[0].Count != len(list)-1 {
				b.Fatal(c, err)
			}
		}
	})
	b.Run("by=entries", func(b *testing.B) {
		for b.Loop() {
			n := 0
			for _, err := range s.Range(start+1, timeseries.InstantMax) {
				if err != nil {
					b.Fatal(err)
				}
				n++
			}
			if n != len(list)-1 {
				b.Fatal(n)
			}
		}
	})
}

// The sizes must stay within the figures in docs/internals/adr/0016-time-series-segments.md.
func TestSegment_BytesPerEntry(t *testing.T) {
	limits := map[string]float64{"heartbeat": 1.2, "walk": 2.5, "rows of 5": 12, "constant": 0.5, "random": 8}
	for _, shape := range seriesGenerators {
		store := &memoryStore{}
		list := generateEntries(10_000, shape.generate)
		_, err := timeseries.NewSeries(store, timeseries.Plain).Append(list)
		must(t, err)
		if got := float64(totalBytes(store)) / float64(len(list)); got > limits[shape.name] {
			t.Errorf("%s: %.2f bytes per entry, want at most %v", shape.name, got, limits[shape.name])
		} else {
			t.Logf("%-10s %.2f bytes per entry", shape.name, got)
		}
	}
}
