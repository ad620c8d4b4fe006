package transfer

import (
	"bytes"
	"context"
	"iter"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// Subscriptions exports and imports the subscriptions of a database. A dump item is a
// subscription's state in the clients' format, so the layer that serves clients implements this
// interface.
type Subscriptions interface {
	// All yields one encoded item per subscription.
	All(ctx context.Context) iter.Seq2[[]byte, error]
	// Put defines a subscription from an item. notes describes how the result differs from the
	// item.
	Put(ctx context.Context, item jsondoc.Value) (notes []string, err error)
}

func (e *exporter) exportSubscriptions() error {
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

// prepareSubscription prepares the import of a subscription. If Subscriptions.Put rejects it as
// invalid or as a conflict, the subscription is skipped and does not count as a Problem, like an
// index that cannot be created on this server.
func (imp *importer) prepareSubscription(ctx context.Context, item jsondoc.Doc, e *entry) error {
	root := jsondoc.Doc(bytes.Clone(item)).Root()
	if e.id = stringField(root, "SubscriptionName"); e.id == "" {
		return &dump.ShapeError{Msg: "the subscription has no SubscriptionName"}
	}
	name := e.id
	e.clusterOp = func() error {
		notes, err := imp.options.Subscriptions.Put(ctx, root)
		if kind := fault.Of(err); err != nil && (kind == fault.Invalid || kind == fault.Conflict) {
			return &skippedError{"subscription", name, err}
		}
		for _, note := range notes {
			imp.committer.tally.note("subscription %q %s", name, note)
		}
		return err
	}
	return nil
}
