package replication

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/database"
)

// itemTrace assigns the items [From, To) of a batch to a trace.
type itemTrace struct {
	From, To int
	Parent   string // the source's span, in the format of a traceparent header

	span *trace.Span // set only at the source
}

// traceNextItem adds the item that is about to be appended to the trace of its commit, if that was
// sampled.
func (b *batch) traceNextItem(etag int64) {
	span := b.spans.Add(etag)
	if span == nil {
		return
	}
	if n := len(b.Traces); n > 0 && b.Traces[n-1].span == span && b.Traces[n-1].To == b.Items {
		b.Traces[n-1].To++
	} else if n < trace.CommitsMax {
		b.Traces = append(b.Traces, itemTrace{From: b.Items, To: b.Items + 1, Parent: span.Context().Traceparent(), span: span})
	}
}

// tracedItems returns the valid traces of a received batch. It skips the others, because a bad trace
// must not stop replication.
func (h *batchHeader) tracedItems() (list []database.TracedItems) {
	end := 0
	for _, t := range h.Traces[:min(len(h.Traces), trace.CommitsMax)] {
		parent := trace.ParseTraceparent(t.Parent)
		if parent.Sampled && end <= t.From && t.From < t.To && t.To <= h.Items {
			list = append(list, database.TracedItems{From: t.From, To: t.To, Parent: parent})
			end = t.To
		}
	}
	return list
}

// sentSpans holds the spans of a session's unacknowledged messages, oldest first.
type sentSpans struct {
	peer       string
	peerTraces bool // the receiver has asked for batchHeader.Traces
	batches    []trace.Batch
}

// add takes the spans of a batch that is about to be encoded, and removes its Traces unless the
// receiver has asked for them.
func (s *sentSpans) add(b *batch) {
	if !s.peerTraces {
		b.Traces = nil
	}
	b.spans.SetString("rookery.peer", s.peer)
	s.batches = append(s.batches, b.spans)
}

// acknowledge ends the spans of the n oldest messages.
func (s *sentSpans) acknowledge(n int) {
	n = min(n, len(s.batches))
	for i := range n {
		s.batches[i].End(nil)
	}
	s.batches = slices.Delete(s.batches, 0, n)
}

// abort ends the remaining spans as failed.
func (s *sentSpans) abort() {
	for i := range s.batches {
		s.batches[i].End(fault.Errorf(fault.Unavailable, "the session has ended"))
	}
}
