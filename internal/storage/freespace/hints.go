package freespace

// Hints caches what earlier searches learned about each span, so that a file without free pages is
// not scanned again on every allocation. The zero value holds no information and is always valid.
//
// Hints belongs to an environment's single writer and outlives its transactions. It may
// overestimate the free space but must never underestimate it, because a run that it rules out
// would never be reused. Call Drop when a transaction that used the hints is rolled back.
type Hints struct{ spans []hint }

// hint holds what is known about one span.
type hint struct {
	fullWords int // number of leading words that have no free cell
	runMax    int // upper bound on the length of a free run
}

// Drop discards all hints.
func (h *Hints) Drop() { h.spans = h.spans[:0] }

// spanHint returns the hint for a span. The pointer is valid until the next call.
func (h *Hints) spanHint(span int) *hint {
	for len(h.spans) <= span {
		h.spans = append(h.spans, hint{runMax: SpanPages})
	}
	return &h.spans[span]
}

// recordMiss records that the span has no free run of n cells.
func (h *hint) recordMiss(n int) { h.runMax = min(h.runMax, n-1) }

// recordAlloc advances fullWords after an allocation in the span, whose bitmap is cells.
func (h *hint) recordAlloc(cells Cells) {
	for h.fullWords < cells.words() && cells.word(h.fullWords) == ^uint64(0) {
		h.fullWords++
	}
}

// recordFree records that the n cells starting at cell are now free. In the worst case they join
// two runs of length runMax, which gives the new upper bound.
func (h *hint) recordFree(cell, n int) {
	h.fullWords = min(h.fullWords, cell/wordBits)
	h.runMax = min(2*h.runMax+n, SpanPages)
}
