package alert

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// Example is one occurrence of the reason for a hint.
type Example struct {
	// Key identifies the document, index or query shape. An example replaces an earlier one with
	// the same key. Keys stay out of metrics, events and logs.
	Key string
	// Text is a sentence with names, figures and any advice, but no values from documents or
	// queries. The text of the latest example is the text of the hint.
	Text string
	At   time.Time
}

// Hints collects the examples of one node, for each hint and database. The zero value is ready to
// use, and its methods are safe for concurrent use.
type Hints struct {
	mu    sync.Mutex
	hints map[hintKey]hint
}

type hintKey struct {
	name     Name
	database string
}

type hint struct {
	occurrences int
	examples    []Example // newest first; never empty, and replaced instead of modified
}

// Record adds an example, which raises the hint or extends it until HintLifetime after e.At.
func (h *Hints) Record(name Name, database string, e Example) {
	e = Example{Key: oneLine(e.Key), Text: oneLine(e.Text), At: e.At.UTC()}
	key := hintKey{name, database}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.hints == nil {
		h.hints = map[hintKey]hint{}
	}
	old := h.hints[key]
	h.hints[key] = hint{occurrences: old.occurrences + 1, examples: mergeExamples([]Example{e}, old.examples)}
}

// Replace sets all examples of a hint that describes a state, such as UnusedIndex. Without
// examples, the hint ends.
func (h *Hints) Replace(name Name, database string, examples []Example) {
	var fresh Hints
	for _, e := range examples {
		fresh.Record(name, database, e)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.hints == nil {
		h.hints = map[hintKey]hint{}
	}
	delete(h.hints, hintKey{name, database})
	maps.Copy(h.hints, fresh.hints)
}

// Examples returns the examples of a hint, newest first. The caller must not modify the result.
func (h *Hints) Examples(name Name, database string) []Example {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.hints[hintKey{name, database}].examples
}

// Expire ends the hints whose latest example is HintLifetime old, or whose database no longer
// exists. exists must not block.
func (h *Hints) Expire(now time.Time, exists func(database string) bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.hints, func(key hintKey, value hint) bool {
		return now.Sub(value.examples[0].At) >= HintLifetime || !exists(key.database)
	})
}

// AddTo adds a series for each hint to s, where the rules find it.
func (h *Hints) AddTo(s *metrics.Snapshot) {
	h.mu.Lock()
	defer h.mu.Unlock()
	keys := slices.SortedFunc(maps.Keys(h.hints), func(a, b hintKey) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.database, b.database))
	})
	for _, key := range keys {
		s.Add(metrics.HintOccurrences, metrics.Series{
			Labels: metrics.Labels{string(key.name), key.database},
			Value:  float64(h.hints[key].occurrences),
			Note:   h.hints[key].examples[0].Text,
		})
	}
}

// mergeExamples returns a new list of the newest ExamplesMax examples with distinct keys.
func mergeExamples(a, b []Example) []Example {
	all := slices.Concat(a, b)
	slices.SortStableFunc(all, func(x, y Example) int { return y.At.Compare(x.At) })
	merged := all[:0]
	for _, e := range all {
		if len(merged) < ExamplesMax && !slices.ContainsFunc(merged, func(m Example) bool { return m.Key == e.Key }) {
			merged = append(merged, e)
		}
	}
	return merged
}
