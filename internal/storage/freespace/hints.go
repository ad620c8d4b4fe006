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
	noRunOver int // upper bound on the length of a free run
}

// Drop discards all hints.
func (h *Hints) Drop() { h.spans = h.spans[:0] }

// forSpan returns the hint for a span. The pointer is valid until the next call.
func (h *Hints) of(span int) *hint {
	for len(h.spans) <= span {
		h.spans = append(h.spans, hint{noRunOver: SpanPages})
	}
	return &h.spans[span]
}

// recordMiss records that the span has no free run of n cells.
func (h *hint) missed(n int) { h.noRunOver = min(h.noRunOver, n-1) }

// recordAlloc advances fullWords after some of cells were marked busy.
func (h *hint) taken(cells Cells) {
	for h.fullWords < cells.words() && cells.word(h.fullWords) == ^uint64(0) {
		h.fullWords++
	}
}

// recordFree records that the n cells starting at cell are now free. They may join two runs of the
// maximum length.
func (h *hint) freed(cell, n int) {
	h.fullWords = min(h.fullWords, cell/wordBits)
	h.noRunOver = min(2*h.noRunOver+n, SpanPages)
}
