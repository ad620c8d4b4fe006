package index

import (
	"context"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// sink gathers what a batch makes of documents, and brings it into one transaction. It lives as long as its index is open, but is made anew when a
// transaction fails.
type sink interface {
	// put replaces what a document gave before by rows, and returns how many it gives now. What it refuses is the document's fault, which then has what it had.
	put(ctx context.Context, item entry.Item, rows []entry.Entry) (made int, err error)
	// remove takes away what a document gave. id is in any case.
	remove(id string) error
	// bytes is about how much memory is taken by what was gathered.
	bytes() int
	// flush writes what was gathered, and forgets it. b is told of groups that have no result, and of what takes time.
	flush(ctx context.Context, tx *storage.WriteTx, b *batch) error
}

// rowSink keeps the rows of documents as they are.
type rowSink struct{ writer *inverted.Writer }

func (s rowSink) put(_ context.Context, item entry.Item, rows []entry.Entry) (int, error) {
	return len(rows), s.writer.Put(item.ID, rows)
}
func (s rowSink) remove(id string) error { return s.writer.Delete(id) }
func (s rowSink) bytes() int             { return s.writer.Bytes() }
func (s rowSink) flush(_ context.Context, tx *storage.WriteTx, _ *batch) error {
	return s.writer.Flush(tx)
}

// openSink returns the sink of an index with this program.
func (p *program) openSink(env *storage.Env, totals *inverted.TotalCache) (s sink, err error) {
	err = env.View(func(tx *storage.ReadTx) error {
		writer, err := inverted.NewWriter(tx, p.options)
		if err != nil {
			return err
		}
		writer.Cache(totals, tx)
		if s = (rowSink{writer}); p.groups != nil {
			s = &groupSink{groups: p.groups(), results: writer, aliases: p.aliases, output: p.output, lists: p.lists}
		}
		return nil
	})
	return s, err
}
