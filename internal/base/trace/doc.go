// Package trace records the spans of distributed traces, and reads and writes the traceparent
// header of W3C Trace Context.
//
// A Tracer decides which requests are sampled, and queues their finished spans for an exporter. A
// span travels with its request in a context. Work that follows a write later, such as indexing,
// has no such context: it looks up the etag of each change in the database's Commits.
//
// A nil *Tracer, *Span or *Commits is valid and does nothing, without allocating. Callers therefore
// need no checks for whether tracing is on or a request is sampled. The package starts no
// goroutines.
package trace
