package trace

import (
	"encoding/binary"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// Options configures a Tracer. Now and Rand are required.
type Options struct {
	// SampleRatio is the share, from 0 to 1, of the requests without a sampled parent that are traced.
	SampleRatio float64
	Now         func() time.Time
	Rand        *rand.Rand // owned by the Tracer
}

// Tracer starts the spans of one node, and queues them when they end. It is safe for concurrent use.
type Tracer struct {
	sampleRatio float64
	now         func() time.Time
	finished    chan *Span
	dropped     atomic.Uint64

	mu   sync.Mutex // guards rand
	rand *rand.Rand
}

// NewTracer returns a Tracer with an empty queue.
func NewTracer(o Options) *Tracer {
	return &Tracer{sampleRatio: o.SampleRatio, now: o.Now, rand: o.Rand, finished: make(chan *Span, QueueSpansMax)}
}

// StartRequest starts the span of an incoming request, or returns nil if the request is not
// sampled. A sampled parent is always followed. The parent may be the zero value.
func (t *Tracer) StartRequest(parent SpanContext, name string) *Span {
	if t == nil || !parent.Sampled && !t.sample() {
		return nil
	}
	return t.start(parent, name, Server)
}

func (t *Tracer) sample() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.rand.Float64() < t.sampleRatio
}

func (t *Tracer) start(parent SpanContext, name string, kind Kind) *Span {
	s := &Span{Name: name, Kind: kind, Parent: parent.SpanID, StartedAt: t.now(), tracer: t}
	s.context = SpanContext{TraceID: parent.TraceID, Sampled: true}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !parent.IsValid() {
		binary.BigEndian.PutUint64(s.context.TraceID[:8], t.rand.Uint64())
		binary.BigEndian.PutUint64(s.context.TraceID[8:], max(t.rand.Uint64(), 1))
	}
	binary.BigEndian.PutUint64(s.context.SpanID[:], max(t.rand.Uint64(), 1))
	return s
}

// Finished returns the queue of finished spans, which the exporter drains. t must not be nil.
func (t *Tracer) Finished() <-chan *Span { return t.finished }

// CountDropped counts spans that the exporter could not deliver. t must not be nil.
func (t *Tracer) CountDropped(spans int) { t.dropped.Add(uint64(spans)) }

// Dropped returns the number of spans that were lost, in the queue or by the exporter.
func (t *Tracer) Dropped() uint64 {
	if t == nil {
		return 0
	}
	return t.dropped.Load()
}
