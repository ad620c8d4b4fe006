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

// openSink returns a new sink for the program.
func (p *program) openSink(env *storage.Env, totalCache *inverted.TotalCache, tuner *inverted.Tuner) (s sink, err error) {
	err = env.View(func(tx *storage.ReadTx) error {
		writer, err := inverted.NewWriter(tx, p.options)
		if err != nil {
			return err
		}
		writer.UseCache(totalCache, tx)
		writer.UseTuner(tuner)
		if s = (mapSink{writer}); p.newGroupWriter != nil {
			s = &reduceSink{
				groups: p.newGroupWriter(), results: writer, aliases: p.aliases, outputCollection: p.outputCollection,
				outputRefs: p.outputRefs, notations: keyNotations{keyCount: p.autoKeyCount},
			}
		}
		return nil
	})
	return s, err
}
