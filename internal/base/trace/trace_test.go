package trace_test

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/trace"
)

const header = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

func newTracer(ratio float64, now func() time.Time) *trace.Tracer {
	return trace.NewTracer(trace.Options{SampleRatio: ratio, Now: now, Rand: rand.New(rand.NewPCG(1, 2))})
}

// The parser must agree with the grammar of the standard.
func FuzzParseTraceparent(f *testing.F) {
	for _, seed := range []string{
		header, "", header[:54], header + "-x", header[:53] + "02", strings.ToUpper(header), "ff" + header[2:],
		"cc" + header[2:] + "-x", "cc" + header[2:] + "x", header[:36] + "0000000000000000-01",
	} {
		f.Add(seed)
	}
	grammar := regexp.MustCompile(`(?s)^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-[0-9a-f]([0-9a-f])(-.*)?$`)
	f.Fuzz(func(t *testing.T, text string) {
		want := ""
		m := grammar.FindStringSubmatch(text)
		if m != nil && m[1] != "ff" && (m[1] != "00" || m[5] == "") && strings.Trim(m[2], "0") != "" && strings.Trim(m[3], "0") != "" {
			want = "00-" + m[2] + "-" + m[3] + "-00"
			if strings.Contains("13579bdf", m[4]) {
				want = want[:54] + "1"
			}
		}
		if got := trace.ParseTraceparent(text).Traceparent(); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	})
}

func TestTracer_SamplesByRatioAndFollowsParent(t *testing.T) {
	tracer := newTracer(0.1, time.Now)
	for range 10_000 {
		tracer.StartRequest(trace.SpanContext{}, "r").End(nil)
	}
	if got := len(tracer.Finished()); got < 900 || got > 1100 {
		t.Errorf("got %d spans, want about 1000", got)
	}
	parent := trace.ParseTraceparent(header)
	span := newTracer(0, time.Now).StartRequest(parent, "r")
	if span.Context().TraceID != parent.TraceID || span.Parent != parent.SpanID {
		t.Errorf("got %+v, want a child of %s", span, header)
	}
}

func TestTracer_LimitsChildrenAndQueue(t *testing.T) {
	tracer := newTracer(1, time.Now)
	root := tracer.StartRequest(trace.SpanContext{}, "r")
	for range trace.QueueSpansMax {
		root.Child("c").End(nil)
		tracer.StartRequest(trace.SpanContext{}, "r").End(nil)
	}
	if got := tracer.Dropped(); got != 128 {
		t.Errorf("got %d dropped spans, want 128", got)
	}
}

func TestCommits_FindsOnlyRecentSuccessfulCommits(t *testing.T) {
	now := time.Unix(0, 0)
	tracer := newTracer(1, func() time.Time { return now })
	commits := trace.NewCommits(tracer, "db")
	add := func(after, last int64) *trace.Span {
		span := tracer.StartRequest(trace.SpanContext{}, "commit")
		commits.Add(span, after, last)
		return span
	}
	wantFrom := func(etag int64, spans ...*trace.Span) {
		t.Helper()
		for i, span := range spans {
			if got := commits.Find(etag + int64(i)); got != span.Context() {
				t.Errorf("etag %d: got %v, want %v", etag+int64(i), got, span.Context())
			}
		}
	}
	a, b := add(1, 3), add(4, 6)
	wantFrom(1, nil, a, a, nil, b, b, nil)
	reused := add(4, 5)
	wantFrom(3, a, nil, reused, nil)
	commits.Remove(reused)
	wantFrom(3, a, nil, nil)

	batch := commits.NewBatch("index", trace.Internal)
	if span := batch.Add(2); span != batch.Add(3) || span.Parent != a.Context().SpanID || batch.Add(4) != nil {
		t.Error("want one span for the sampled commit")
	}

	oldest := add(3, 4)
	for i := range int64(trace.CommitsMax - 1) {
		add(4+i, 5+i)
	}
	wantFrom(3, nil, oldest)
	now = now.Add(time.Hour)
	wantFrom(4, nil)
}

func TestUnsampledWork_DoesNotAllocate(t *testing.T) {
	unsampled := header[:54] + "0"
	for _, tracer := range []*trace.Tracer{nil, newTracer(0, time.Now)} {
		commits := trace.NewCommits(tracer, "db")
		got := testing.AllocsPerRun(100, func() {
			ctx := trace.NewContext(t.Context(), tracer.StartRequest(trace.ParseTraceparent(unsampled), "r"))
			span := trace.FromContext(ctx).Child("c")
			batch := commits.NewBatch("index", trace.Internal)
			span.SetString("k", batch.Add(1).Context().Traceparent())
			span.End(nil)
			batch.End(nil)
		})
		if got != 0 {
			t.Errorf("got %v allocations, want 0", got)
		}
	}
}
