package replication

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/database"
)

func TestBatchTraces_AreNegotiatedAndValidated(t *testing.T) {
	tracer := trace.NewTracer(trace.Options{SampleRatio: 1, Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2))})
	commits := trace.NewCommits(tracer, "db")
	commits.Add(tracer.StartRequest(trace.SpanContext{}, "commit"), 11, 13)
	b := batch{spans: commits.NewBatch("replicate", trace.Client)}
	for etag := int64(11); etag <= 14; etag++ {
		b.traceNextItem(etag)
		b.Items++
	}
	parent := b.spans.Add(12).Context()
	for _, invalid := range [][2]int{{-1, 1}, {2, 4}, {3, 5}, {4, 3}} {
		b.Traces = append(b.Traces, itemTrace{From: invalid[0], To: invalid[1], Parent: parent.Traceparent()})
	}
	b.Traces = append(b.Traces, itemTrace{From: 3, To: 4, Parent: "invalid"})
	if got, want := b.tracedItems(), []database.TracedItems{{From: 1, To: 3, Parent: parent}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}

	var sent sentSpans
	if sent.add(&b); b.Traces != nil {
		t.Error("a receiver that has not asked for traces gets them")
	}
	sent.abort()
	if got := (<-tracer.Finished()).ErrorType; got != "unavailable" {
		t.Errorf("got the error type %q for an unacknowledged batch", got)
	}
}
