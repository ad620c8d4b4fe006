package server

import (
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/server/monitor/export/otlp"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
)

// Tracer returns the node's tracer, or nil if tracing is off.
func (s *Server) Tracer() *trace.Tracer { return s.tracer }

// startTelemetry creates the tracer and the OTLP exporter if they are enabled. It must run before a
// database is opened.
func (s *Server) startTelemetry(url string) (err error) {
	settings := s.config.OpenTelemetry
	if !settings.Enabled {
		return nil
	}
	if settings.Traces.URL != "" {
		s.tracer = trace.NewTracer(trace.Options{SampleRatio: settings.SampleRatio, Now: s.now, Rand: s.newRand()})
		s.sampler.AddSource(sampler.Source{Name: "traces", Read: func(snapshot *metrics.Snapshot) {
			snapshot.AddValue(metrics.SpansDroppedTotal, metrics.Labels{}, float64(s.tracer.Dropped()))
		}})
	}
	s.otlp, err = otlp.Start(otlp.Options{
		Config: settings, Policy: s.config.EgressPolicy, Tracer: s.tracer, Logger: s.log,
		NodeTag: s.NodeTag, NodeURL: url, Version: s.version, StartedAt: s.startedAt,
		SeriesMax: s.config.Export.SeriesMax,
		Snapshot:  func() *metrics.Snapshot { return s.sampler.History().Latest() },
	})
	if err == nil {
		s.sampler.AddSource(sampler.Source{Name: "telemetry", Read: s.otlp.ReadMetrics})
	}
	return err
}
