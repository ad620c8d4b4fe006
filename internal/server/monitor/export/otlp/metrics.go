package otlp

import (
	"context"
	"fmt"
	"strings"
	"time"

	collectorpb "go.opentelemetry.io/proto/slim/otlp/collector/metrics/v1"
	commonpb "go.opentelemetry.io/proto/slim/otlp/common/v1"
	metricspb "go.opentelemetry.io/proto/slim/otlp/metrics/v1"

	"github.com/rookerydb/rookery/internal/base/measure"
	"github.com/rookerydb/rookery/internal/server/monitor/export"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// exportMetrics sends the latest snapshot after each interval, and when the Exporter is closing.
func (e *Exporter) exportMetrics(ctx context.Context) {
	s := sender{Exporter: e, signal: e.opts.Config.Metrics}
	encoder := metricsEncoder{seriesMax: e.opts.SeriesMax, at: unixNano(e.opts.StartedAt)}
	ticker := time.NewTicker(e.opts.Config.MetricsInterval)
	defer ticker.Stop()
	for isLast := false; !isLast; {
		select {
		case <-ticker.C:
		case <-e.closing:
			isLast = true
		}
		snapshot := e.opts.Snapshot()
		if len(snapshot.Series) == 0 {
			continue
		}
		request := &collectorpb.ExportMetricsServiceRequest{ResourceMetrics: []*metricspb.ResourceMetrics{{
			Resource: e.resource(), ScopeMetrics: []*metricspb.ScopeMetrics{{Scope: e.scope(), Metrics: encoder.encode(snapshot)}},
		}}}
		var response collectorpb.ExportMetricsServiceResponse
		err := s.send(ctx, request, &response)
		if rejected := response.GetPartialSuccess().GetRejectedDataPoints(); rejected > 0 {
			err = fmt.Errorf("the collector rejected %d data points", rejected)
		}
		s.logOutcome(err)
	}
}

// metricsEncoder converts consecutive snapshots. OTLP marks the reset of a cumulative series, as
// when its database is reopened, with a new start time, so the encoder remembers the last values.
type metricsEncoder struct {
	seriesMax         int
	at, previousAt    uint64 // times of the snapshots, in Unix nanoseconds
	current, previous map[seriesKey]cumulativeState
}

type seriesKey struct {
	name   metrics.Name
	labels metrics.Labels
}

type cumulativeState struct {
	startedAt uint64
	value     float64
}

func (e *metricsEncoder) encode(snapshot *metrics.Snapshot) (list []*metricspb.Metric) {
	e.previousAt, e.previous = e.at, e.current
	e.at = unixNano(snapshot.At)
	e.current = make(map[seriesKey]cumulativeState, len(e.previous))
	const cumulative = metricspb.AggregationTemporality_AGGREGATION_TEMPORALITY_CUMULATIVE
	for _, family := range export.Select(snapshot, e.seriesMax) {
		d, series := family.Definition, family.Series
		if len(series) == 0 {
			continue
		}
		m := &metricspb.Metric{Name: metrics.Prefix + string(d.Name), Description: d.Help, Unit: unit(d.Name)}
		switch d.Type {
		case metrics.Gauge:
			m.Data = &metricspb.Metric_Gauge{Gauge: &metricspb.Gauge{DataPoints: e.numberPoints(&d, series)}}
		case metrics.Counter:
			m.Data = &metricspb.Metric_Sum{Sum: &metricspb.Sum{
				AggregationTemporality: cumulative, IsMonotonic: true, DataPoints: e.numberPoints(&d, series),
			}}
		case metrics.Histogram:
			m.Data = &metricspb.Metric_ExponentialHistogram{ExponentialHistogram: &metricspb.ExponentialHistogram{
				AggregationTemporality: cumulative, DataPoints: e.histogramPoints(&d, series),
			}}
		}
		list = append(list, m)
	}
	return list
}

// startTime records the value of a cumulative series, and returns since when it has been counting.
func (e *metricsEncoder) startTime(name metrics.Name, s metrics.Series) uint64 {
	key := seriesKey{name, s.Labels}
	state, ok := e.previous[key]
	if !ok || s.Value < state.value {
		state.startedAt = e.previousAt
	}
	state.value = s.Value
	e.current[key] = state
	return min(state.startedAt, e.at) // the clock may have been set back
}

func (e *metricsEncoder) numberPoints(d *metrics.Definition, series []metrics.Series) []*metricspb.NumberDataPoint {
	points := make([]*metricspb.NumberDataPoint, len(series))
	for i, s := range series {
		points[i] = &metricspb.NumberDataPoint{
			Attributes: labelAttributes(d, s.Labels), TimeUnixNano: e.at, Value: &metricspb.NumberDataPoint_AsDouble{AsDouble: s.Value},
		}
		if d.Type == metrics.Counter {
			points[i].StartTimeUnixNano = e.startTime(d.Name, s)
		}
	}
	return points
}

func (e *metricsEncoder) histogramPoints(d *metrics.Definition, series []metrics.Series) []*metricspb.ExponentialHistogramDataPoint {
	points := make([]*metricspb.ExponentialHistogramDataPoint, len(series))
	for i, s := range series {
		points[i] = &metricspb.ExponentialHistogramDataPoint{
			Attributes:        labelAttributes(d, s.Labels),
			StartTimeUnixNano: e.startTime(d.Name, s),
			TimeUnixNano:      e.at,
			Count:             s.Distribution.Count(),
			Sum:               &s.Distribution.SumSeconds,
			Scale:             measure.Schema,
			Positive:          encodeBuckets(s.Distribution.Counts[:]),
		}
	}
	return points
}

// encodeBuckets omits the empty buckets at both ends. OTLP numbers a bucket by its lower bound, and
// package measure by its upper bound, so the indexes differ by one.
func encodeBuckets(counts []uint64) *metricspb.ExponentialHistogramDataPoint_Buckets {
	offset := int32(measure.FirstIndex - 1)
	for len(counts) > 0 && counts[len(counts)-1] == 0 {
		counts = counts[:len(counts)-1]
	}
	for len(counts) > 0 && counts[0] == 0 {
		counts = counts[1:]
		offset++
	}
	return &metricspb.ExponentialHistogramDataPoint_Buckets{Offset: offset, BucketCounts: counts}
}

func labelAttributes(d *metrics.Definition, labels metrics.Labels) (list []*commonpb.KeyValue) {
	for i, name := range d.Labels {
		if labels[i] != "" {
			list = append(list, stringAttribute(name, labels[i]))
		}
	}
	return list
}

// unit returns the UCUM code of the unit at the end of a metric's name, or "".
func unit(name metrics.Name) string {
	switch base := strings.TrimSuffix(string(name), "_total"); {
	case strings.HasSuffix(base, "_seconds"):
		return "s"
	case strings.HasSuffix(base, "_bytes"):
		return "By"
	}
	return ""
}
