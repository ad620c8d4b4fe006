package subscription

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/trace"
)

// Batch is a set of documents that is sent to a worker at once. It must not be modified. The memory
// of its items is reused after the worker has acknowledged the batch and called Next again.
type Batch struct {
	ID    string // unique among all batches of the database
	Items []Item
	// These fields hold the included documents, counters and time series. Each is the JSON object
	// that the official clients expect under the field's name, or nil if there is nothing to send.
	Includes, CounterIncludes, IncludedCounterNames, TimeSeriesIncludes []byte

	delivery *delivery // nil in a dry run
}

// ReleaseData frees the documents and includes of a batch that has been sent, so that they take no
// memory while the worker processes them. The caller must not read them afterwards.
func (b *Batch) ReleaseData() {
	d := b.delivery
	if d == nil {
		return
	}
	hub := d.worker.run.hub
	hub.mu.Lock()
	defer hub.mu.Unlock()
	if d.outcome != acknowledged { // Otherwise the buffer has become Worker.spareBuffer.
		hub.buffers.put(d.buffer)
	}
	for i := range b.Items {
		b.Items[i].Data = nil
	}
	b.Includes, b.CounterIncludes, b.IncludedCounterNames, b.TimeSeriesIncludes = nil, nil, nil, nil
	d.buffer = nil
	d.memory.Close()
}

// Item is one document of a batch.
type Item struct {
	ID, ChangeVector string
	Data             []byte // JSON, including @metadata
	Exception        string // set if the query's script failed for this document; Data then contains only the metadata
	// Try is 1 for the first delivery of this version, 2 for the second, and so on. When the task
	// gets a new owner, it may be too low: that owner knows only of the failed deliveries that a
	// stored retry has counted.
	Try int
	// Span traces the delivery if the commit was sampled. Workers may call only its Context method.
	Span *trace.Span
}

// Failure identifies a document of a batch that a worker could not process.
type Failure struct {
	ID, Error  string
	RetryAfter time.Duration // 0 means the subscription's backoff
}
