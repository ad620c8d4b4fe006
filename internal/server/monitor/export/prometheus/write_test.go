package prometheus

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"testing"
	"testing/fstest"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"

	"github.com/rookerydb/rookery/internal/base/measure"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

const acceptProtobuf = "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited"

// scrape encodes s, and decodes it with the decoder of Prometheus.
func scrape(t *testing.T, accept string, s *metrics.Snapshot) map[string][]*dto.Metric {
	t.Helper()
	format := Negotiate(http.Header{"Accept": {accept}})
	if got, want := format.FormatType() == expfmt.TypeProtoDelim, accept == acceptProtobuf; got != want {
		t.Fatalf("Accept %q selects %s", accept, format)
	}
	var body bytes.Buffer
	if err := Write(&body, format, s, 1000); err != nil {
		t.Fatal(err)
	}
	byName := map[string][]*dto.Metric{}
	for decoder := expfmt.NewDecoder(&body, format); ; {
		var f dto.MetricFamily
		if err := decoder.Decode(&f); errors.Is(err, io.EOF) {
			return byName
		} else if err != nil {
			t.Fatal(err)
		}
		byName[f.GetName()] = f.Metric
	}
}

func TestWrite_EncodesAnyLabel(t *testing.T) {
	var s metrics.Snapshot
	const odd = "a\"} 1\n\\\x00,é"
	for _, name := range []string{odd, "\xff", "\xfe"} {
		s.AddValue(metrics.DatabaseUp, metrics.Labels{name}, 1)
	}
	for _, accept := range []string{"", "*/*", "application/json", acceptProtobuf} {
		byName := scrape(t, accept, &s)
		var got []string
		for _, m := range byName["rookery_database_up"] {
			got = append(got, m.Label[0].GetValue())
		}
		if want := []string{odd, "\ufffdff", "\ufffdfe"}; !slices.Equal(got, want) {
			t.Errorf("Accept %q: got %q, want %q", accept, got, want)
		}
		if byName["go_memstats_sys_bytes"][0].Gauge.GetValue() == 0 {
			t.Error("go_memstats_sys_bytes is 0")
		}
	}
	if got := s.Series[metrics.DatabaseUp][1].Labels[0]; got != "\xff" {
		t.Errorf("a label of the snapshot was changed to %q", got)
	}
}

func TestWrite_HasClassicAndNativeBuckets(t *testing.T) {
	var d measure.Distribution
	for _, ms := range []time.Duration{0, 250, 1000, 1000, 1100, 32000} {
		d.Observe(ms * time.Millisecond)
	}
	var s metrics.Snapshot
	s.AddHistogram(metrics.RequestDurationSeconds, metrics.Labels{"read"}, &d)
	h := scrape(t, acceptProtobuf, &s)["rookery_request_duration_seconds"][0].Histogram

	classic := map[float64]uint64{}
	for _, b := range h.Bucket {
		classic[b.GetUpperBound()] = b.GetCumulativeCount()
	}
	for bound, want := range map[float64]uint64{0x1p-12: 1, 0.125: 1, 0.25: 2, 1: 4, 2: 5, 16: 5} {
		if classic[bound] != want {
			t.Errorf("up to %v s: got %d, want %d", bound, classic[bound], want)
		}
	}
	native := map[int32]int64{} // bucket i ends at 2^(i/4) s
	var index int32
	var count int64
	for _, span := range h.PositiveSpan {
		index += span.GetOffset()
		for range span.GetLength() {
			count += h.PositiveDelta[len(native)]
			native[index] = count
			index++
		}
	}
	if want := map[int32]int64{-8: 1, 0: 2, 1: 1, 20: 1}; !maps.Equal(native, want) || h.GetZeroCount() != 1 {
		t.Errorf("got native buckets %v and %d zeros, want %v and 1", native, h.GetZeroCount(), want)
	}
}

func TestProcessFamilies(t *testing.T) {
	got := map[metrics.Name]float64{}
	for _, f := range processFamilies(fstest.MapFS{
		"self/stat":   {Data: []byte("7 (a) b) R 4 5 6 7 8 9 10 11 12 13 150 50 16 17 18 19 20 21 300 4096 2 25\n")},
		"self/limits": {Data: []byte("Max processes  1  1  processes\nMax open files  1024  4096  files\n")},
		"self/fd/0":   {},
		"stat":        {Data: []byte("cpu  1 2\nbtime 1000\n")},
	}) {
		got[f.Name] = f.Series[0].Value
	}
	want := map[metrics.Name]float64{
		"cpu_seconds_total": 2, "start_time_seconds": 1003, "open_fds": 1, "max_fds": 1024,
		"virtual_memory_bytes": 4096, "resident_memory_bytes": float64(2 * os.Getpagesize()),
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := processFamilies(fstest.MapFS{}); len(got) > 0 {
		t.Errorf("without /proc: got %v, want nothing", got)
	}
}
