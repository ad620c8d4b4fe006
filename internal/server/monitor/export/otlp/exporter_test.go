package otlp

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/measure"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// pipeCollector responds to each request with the next status, on an in-memory connection. After
// the last status, it hangs.
type pipeCollector struct {
	t        *testing.T
	statuses []int
	requests atomic.Int64
}

func (c *pipeCollector) connect(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	go func() {
		request, err := http.ReadRequest(bufio.NewReader(server))
		if err != nil {
			return
		}
		if _, err := io.Copy(io.Discard, request.Body); err != nil || request.Header.Get("Key") != "k" {
			c.t.Errorf("got %v and the headers %v", err, request.Header)
		}
		if n := int(c.requests.Add(1)); n <= len(c.statuses) {
			fmt.Fprintf(server, "HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: 0\r\n\r\n", c.statuses[n-1])
		}
	}()
	return client, nil
}

func TestExporter_DeliversOrCountsSpans(t *testing.T) {
	for _, c := range []struct {
		name              string
		statuses          []int
		runFor            time.Duration
		forbidden         bool
		requests, dropped int64
		log               string
	}{
		{name: "flush", statuses: []int{200}, requests: 1},
		{name: "retry", statuses: []int{503, 429, 200}, runFor: time.Minute, requests: 3},
		{name: "refusal", statuses: []int{401}, runFor: time.Minute, requests: 1, dropped: 2, log: "401 Unauthorized"},
		{name: "hang", requests: 1, dropped: 2, log: "failed to export"},
		{name: "policy", forbidden: true, dropped: 2, log: "Outgoing.AllowLoopback"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log strings.Builder
			collector := &pipeCollector{t: t, statuses: c.statuses}
			tracer := trace.NewTracer(trace.Options{SampleRatio: 1, Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2))})
			signal := config.OTLPSignal{URL: "http://127.0.0.1/v1/traces", Header: http.Header{"Key": {"k"}}}
			e, err := Start(Options{
				Config: config.OpenTelemetry{Traces: signal, Timeout: 10 * time.Second},
				Policy: egress.Policy{AllowLoopback: !c.forbidden, Connect: collector.connect},
				Tracer: tracer, Logger: slog.New(slog.NewTextHandler(&log, nil)), NodeTag: func() string { return "A" },
			})
			if err != nil {
				t.Fatal(err)
			}
			span := tracer.StartRequest(trace.SpanContext{}, "request")
			span.SetString("text", "invalid \xff")
			span.Child("commit").End(nil)
			span.End(nil)
			<-time.After(c.runFor)
			start := time.Now()
			e.Close()
			if elapsed := time.Since(start); elapsed > flushTimeout {
				t.Errorf("%s: Close took %v", c.name, elapsed)
			}
			if collector.requests.Load() != c.requests || int64(tracer.Dropped()) != c.dropped || !strings.Contains(log.String(), c.log) {
				t.Errorf("got %d requests, %d dropped spans and the log %q, want %+v", collector.requests.Load(), tracer.Dropped(), &log, c)
			}
		})
	}
}

// At scale 2, OTLP's bucket i is (2^(i/4), 2^((i+1)/4)].
func TestEncodeBuckets_NumbersByLowerBound(t *testing.T) {
	var d measure.Distribution
	d.Observe(time.Second)
	d.Observe(1500 * time.Millisecond)
	if got := encodeBuckets(d.Counts[:]); got.Offset != -1 || !slices.Equal(got.BucketCounts, []uint64{1, 0, 0, 1}) {
		t.Errorf("got %v, want the buckets -1 and 2", got)
	}
}

func TestMetricsEncoder_MarksResetsAndOmitsInternalMetrics(t *testing.T) {
	encoder := metricsEncoder{seriesMax: 100, at: 1}
	var got []uint64
	for i, value := range []float64{5, 7, 2, 3} {
		snapshot := &metrics.Snapshot{At: time.Unix(0, int64(10+i))}
		snapshot.AddValue(metrics.AuthRefusalsTotal, metrics.Labels{}, value)
		snapshot.AddValue(metrics.IndexPosition, metrics.Labels{"db", "index"}, 1)
		list := encoder.encode(snapshot)
		if len(list) != 2 {
			t.Fatalf("got %v, want the counter and series_dropped", list)
		}
		got = append(got, list[0].GetSum().DataPoints[0].StartTimeUnixNano)
	}
	if want := []uint64{1, 1, 11, 11}; !slices.Equal(got, want) {
		t.Errorf("got the start times %v, want %v", got, want)
	}
}
