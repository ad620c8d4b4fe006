package otlp

import (
	"context"
	"fmt"
	"time"

	collectorpb "go.opentelemetry.io/proto/slim/otlp/collector/trace/v1"
	commonpb "go.opentelemetry.io/proto/slim/otlp/common/v1"
	tracepb "go.opentelemetry.io/proto/slim/otlp/trace/v1"

	"github.com/rookerydb/rookery/internal/base/trace"
)

// exportSpans sends batches of spans until the Exporter is closing and the queue is empty.
func (e *Exporter) exportSpans(ctx context.Context) {
	s := sender{Exporter: e, signal: e.opts.Config.Traces}
	for ctx.Err() == nil {
		spans := e.nextSpans()
		if len(spans) == 0 {
			return
		}
		request := &collectorpb.ExportTraceServiceRequest{ResourceSpans: []*tracepb.ResourceSpans{{
			Resource: e.resource(), ScopeSpans: []*tracepb.ScopeSpans{{Scope: e.scope(), Spans: spans}},
		}}}
		var response collectorpb.ExportTraceServiceResponse
		err := s.send(ctx, request, &response)
		if err != nil {
			e.opts.Tracer.CountDropped(len(spans))
		} else if rejected := min(response.GetPartialSuccess().GetRejectedSpans(), int64(len(spans))); rejected > 0 {
			e.opts.Tracer.CountDropped(int(rejected))
			err = fmt.Errorf("the collector rejected %d spans", rejected)
		}
		s.logOutcome(err)
	}
}

// nextSpans waits for a batch. No timer runs while the queue is empty. The batch is empty only if
// the Exporter is closing.
func (e *Exporter) nextSpans() (spans []*tracepb.Span) {
	queue := e.opts.Tracer.Finished()
	var due <-chan time.Time
	for len(spans) < batchSpansMax {
		select {
		case span := <-queue:
			spans = append(spans, encodeSpan(span))
			if due == nil {
				due = time.After(batchDelay)
			}
		case <-due:
			return spans
		case <-e.closing:
			if len(queue) == 0 {
				return spans
			}
		}
	}
	return spans
}

func encodeSpan(s *trace.Span) *tracepb.Span {
	id := s.Context()
	span := &tracepb.Span{
		TraceId:           id.TraceID[:],
		SpanId:            id.SpanID[:],
		Name:              s.Name,
		Kind:              tracepb.Span_SpanKind(s.Kind),
		StartTimeUnixNano: unixNano(s.StartedAt),
		EndTimeUnixNano:   max(unixNano(s.StartedAt), unixNano(s.EndedAt)),
		Attributes:        []*commonpb.KeyValue{stringAttribute("db.system.name", "rookery")},
	}
	if s.Parent != (trace.SpanID{}) {
		span.ParentSpanId = s.Parent[:]
	}
	for _, a := range s.Attributes {
		attribute := stringAttribute(a.Key, a.Text)
		if a.Text == "" {
			attribute.Value.Value = &commonpb.AnyValue_IntValue{IntValue: a.Number}
		}
		span.Attributes = append(span.Attributes, attribute)
	}
	if s.ErrorType != "" {
		span.Attributes = append(span.Attributes, stringAttribute("error.type", s.ErrorType))
		span.Status = &tracepb.Status{Code: tracepb.Status_STATUS_CODE_ERROR}
	}
	return span
}
