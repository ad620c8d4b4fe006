package logbuffer_test

import (
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
)

func TestHandler_AddsTraceIDAndStillSuppressesRepeats(t *testing.T) {
	tracer := trace.NewTracer(trace.Options{SampleRatio: 1, Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2))})
	var out strings.Builder
	h := logbuffer.New(slog.NewTextHandler(&out, nil), slog.LevelWarn)
	for range 10 {
		slog.New(h).ErrorContext(trace.NewContext(t.Context(), tracer.StartRequest(trace.SpanContext{}, "r")), "failed")
	}
	if got := strings.Count(out.String(), " trace_id="); got != 3 {
		t.Errorf("got %d lines with a trace ID, want 3:\n%s", got, &out)
	}
}
