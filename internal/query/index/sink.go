package index

import (
	"context"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// sink buffers the map output of a batch and writes it in one transaction. It lives as long as its
// index is open, but is replaced after a failed transaction.
type sink interface {
	// put replaces the entries of an item, and returns the number of entries that the item now has.
	// An error is specific to the item, which then keeps its previous entries.
	put(ctx context.Context, item entry.Item, entries []entry.Entry) (count int, err error)
	// remove removes the entries of an item. id is case-insensitive.
	remove(id string) error
	// bytes returns the approximate memory used by the buffered output.
	bytes() int
	// flush writes and clears the buffered output. It reports failed groups and step timings to b.
	flush(ctx context.Context, tx *storage.WriteTx, b *batch) error
	// hasChunk reports whether the buffered output is worth writing while the batch continues.
	hasChunk(batchBytesMax int) bool
	// detachChunk moves that output to a function, which another goroutine may call; see pipeline.go.
	detachChunk(ctx context.Context, b *batch) (write func(*storage.WriteTx) error, err error)
	// split moves the buffered output to a transition. A flush must be committed before its steps.
	split() transition
}

// mapSink is the sink of an index without a reduce. It indexes the map output directly.
type mapSink struct{ writer *inverted.Writer }

func (s mapSink) put(_ context.Context, item entry.Item, entries []entry.Entry) (int, error) {
	return len(entries), s.writer.Put(item.ID, entries)
}
func (s mapSink) remove(id string) error { return s.writer.Delete(id) }
func (s mapSink) bytes() int             { return s.writer.Bytes() }
func (s mapSink) flush(_ context.Context, tx *storage.WriteTx, _ *batch) error {
	return s.writer.Flush(tx)
}

func (s mapSink) split() transition { return mapTransition{s.writer.Split()} }

type mapTransition struct{ *inverted.Transition }

func (t mapTransition) write(_ context.Context, tx *storage.WriteTx, b *batch, size int) error {
	w := b.x.sink.(mapSink).writer
	if err := t.Buffer(tx, w, size); err != nil {
		return err
	}
	return w.Flush(tx)
}

// openSink returns a new sink for the index.
func (x *Index) openSink() (s sink, err error) {
	p := x.program
	err = x.env.View(func(tx *storage.ReadTx) error {
		writer, err := inverted.NewWriter(tx, p.options)
		if err != nil {
			return err
		}
		writer.UseCache(x.totalCache, tx)
		writer.UseTuner(x.tuner)
		writer.UseMeter(x.meter)
		if s = (mapSink{writer}); p.newGroupWriter != nil {
			groups := p.newGroupWriter()
			groups.UseMeter(x.meter)
			s = &reduceSink{
				groups: groups, results: writer, aliases: p.aliases, outputCollection: p.outputCollection,
				outputRefs: p.outputRefs, notations: keyNotations{keyCount: p.autoKeyCount},
			}
		}
		return nil
	})
	return s, err
}
