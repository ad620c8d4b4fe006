package prometheus

import (
	"io"
	"net/http"
	"os"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"

	"github.com/rookerydb/rookery/internal/base/measure"
	"github.com/rookerydb/rookery/internal/server/monitor/export"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// Format is an exposition format. Its value is the Content-Type of the response.
type Format = expfmt.Format

// Negotiate returns the format that the Accept header prefers. The default is text.
func Negotiate(h http.Header) Format {
	return expfmt.NegotiateAccept(h, expfmt.NewFormat(expfmt.TypeTextPlain), expfmt.NewFormat(expfmt.TypeProtoDelim))
}

// Write writes the series of s that export.Select returns, and the usual go_* and process_* metrics.
func Write(w io.Writer, format Format, s *metrics.Snapshot, seriesMax int) error {
	if err := WriteFamilies(w, format, metrics.Prefix, export.Select(s, seriesMax)...); err != nil {
		return err
	}
	if err := WriteFamilies(w, format, "process_", processFamilies(os.DirFS("/proc"))...); err != nil {
		return err
	}
	if err := WriteFamilies(w, format, "go_", runtimeFamilies()...); err != nil {
		return err
	}
	return expfmt.NewEncoder(w, format).Encode(gcPauses())
}

// WriteFamilies writes metrics with a prefix before their names. Labels must be valid UTF-8.
func WriteFamilies(w io.Writer, format Format, prefix string, families ...export.Family) error {
	encoder := expfmt.NewEncoder(w, format)
	for _, f := range families {
		if len(f.Series) == 0 {
			continue
		}
		if err := encoder.Encode(newMetricFamily(prefix, f)); err != nil {
			return err
		}
	}
	return nil
}

func newMetricFamily(prefix string, f export.Family) *dto.MetricFamily {
	var metricType dto.MetricType
	family := &dto.MetricFamily{Name: new(prefix + string(f.Name)), Help: &f.Help, Type: &metricType}
	for i := range f.Series {
		series := &f.Series[i]
		m := &dto.Metric{Label: make([]*dto.LabelPair, len(f.Labels))}
		for j := range f.Labels {
			m.Label[j] = &dto.LabelPair{Name: &f.Labels[j], Value: &series.Labels[j]}
		}
		switch f.Type {
		case metrics.Gauge:
			metricType = dto.MetricType_GAUGE
			m.Gauge = &dto.Gauge{Value: &series.Value}
		case metrics.Counter:
			metricType = dto.MetricType_COUNTER
			m.Counter = &dto.Counter{Value: &series.Value}
		case metrics.Histogram:
			metricType = dto.MetricType_HISTOGRAM
			m.Histogram = newHistogram(series.Distribution)
		}
		family.Metric = append(family.Metric, m)
	}
	return family
}

func newHistogram(d *measure.Distribution) *dto.Histogram {
	spans, deltas := nativeBuckets(d)
	return &dto.Histogram{
		SampleCount: new(d.Count()),
		SampleSum:   &d.SumSeconds,
		Bucket:      classicBuckets(d),
		Schema:      new(int32(measure.Schema)),
		// The first bucket counts all durations from zero, so it is the zero bucket. A positive
		// threshold also marks an empty histogram as native.
		ZeroThreshold: new(measure.UpperBound(0)),
		ZeroCount:     &d.Counts[0],
		PositiveSpan:  spans,
		PositiveDelta: deltas,
	}
}

// classicBuckets returns cumulative counts. The infinite bucket is implicit.
func classicBuckets(d *measure.Distribution) []*dto.Bucket {
	var buckets []*dto.Bucket
	var total uint64
	next := 0
	for exponent := export.ClassicExponentMin; exponent <= export.ClassicExponentMax; exponent++ {
		last := exponent<<measure.Schema - measure.FirstIndex
		for ; next <= last; next++ {
			total += d.Counts[next]
		}
		buckets = append(buckets, &dto.Bucket{CumulativeCount: new(total), UpperBound: new(measure.UpperBound(last))})
	}
	return buckets
}

// nativeBuckets returns a span for each run of non-empty buckets, and for each of those buckets the
// difference from the previous count.
func nativeBuckets(d *measure.Distribution) (spans []*dto.BucketSpan, deltas []int64) {
	var previousCount int64
	spanEnd := 0 // the Prometheus index after the last span
	for i, count := range &d.Counts {
		if i == 0 || count == 0 {
			continue
		}
		index := i + measure.FirstIndex
		if len(spans) == 0 || index != spanEnd {
			spans = append(spans, &dto.BucketSpan{Offset: new(int32(index - spanEnd)), Length: new(uint32)})
		}
		*spans[len(spans)-1].Length++
		deltas = append(deltas, int64(count)-previousCount)
		previousCount = int64(count)
		spanEnd = index + 1
	}
	return spans, deltas
}
