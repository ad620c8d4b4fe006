package transfer

import (
	"bytes"
	"context"
	"iter"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// Subscriptions are those of the database. An item of a dump is the state of one as clients get it, so whoever serves the clients writes and reads it.
type Subscriptions interface {
	// All yields the items.
	All(ctx context.Context) iter.Seq2[[]byte, error]
	// Put defines a subscription as an item says. notes tell in which ways it differs here.
	Put(ctx context.Context, item jsondoc.Value) (notes []string, err error)
}

func (e *exporter) subscriptions() error {
	if e.options.Subscriptions == nil {
		return nil
	}
	for item, err := range e.options.Subscriptions.All(e.ctx) {
		if err != nil {
			return err
		}
		e.tally.counts[dump.Subscriptions].ReadCount++
		e.tally.counts[dump.Subscriptions].WrittenCount++
		if err := e.out.add(dump.Subscriptions, item); err != nil {
			return err
		}
	}
	return nil
}

// takeSubscription takes a definition. One that cannot be had here is left out, as indexes are.
func (m *importer) takeSubscription(ctx context.Context, item jsondoc.Doc, e *entry) error {
	root := jsondoc.Doc(bytes.Clone(item)).Root()
	if e.id = textOf(root, "SubscriptionName"); e.id == "" {
		return &dump.ShapeError{Msg: "the subscription has no SubscriptionName"}
	}
	name := e.id
	e.act = func() error {
		notes, err := m.options.Subscriptions.Put(ctx, root)
		if kind := fault.Of(err); err != nil && (kind == fault.Invalid || kind == fault.Conflict) {
			return &leftOutError{"subscription", name, err}
		}
		for _, note := range notes {
			m.committer.tally.note("subscription %q %s", name, note)
		}
		return err
	}
	return nil
}
