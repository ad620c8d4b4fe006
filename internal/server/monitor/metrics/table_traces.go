package metrics

// SpansDroppedTotal exists only while tracing is on.
const SpansDroppedTotal Name = "spans_dropped_total"

var traceDefinitions = []Definition{
	{Name: SpansDroppedTotal, Type: Counter, Help: "Spans lost because the queue was full or the collector did not accept them."},
}
