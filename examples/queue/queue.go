package queue

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/client"
)

// Name is the name of the subscription.
const Name = "payments"

// A Payment is a message. It stays in the queue for as long as its document exists.
type Payment struct {
	ID      string `json:"-" rookery:"id"`
	Account string
	Amount  int
}

// An Account is the document that payments are booked on.
type Account struct {
	Balance  int
	Payments []string // payment IDs, in the order in which they were booked
}

// A Queue gives one process access to the queue.
type Queue struct {
	Store *client.Store
	// Session holds the options for all sessions. Set ClusterWide if payments must be booked
	// exactly once even across a failover.
	Session client.SessionOptions
}

// Create creates the queue, or updates its definition.
//
// OrderBy makes the server deliver the payments of an account one after the other. A payment that
// keeps failing becomes a dead letter after the given number of Retries. Delayed holds a payment
// back until the time in its @refresh metadata, which Send sets.
func (q Queue) Create(ctx context.Context) error {
	return q.Store.Subscriptions().CreateOrUpdate(ctx, client.Subscription{
		Name:              Name,
		Query:             "from Payments",
		OrderBy:           "Account",
		VisibilityTimeout: 30 * time.Second,
		Retries:           3,
		RetryAfter:        100 * time.Millisecond,
		Delayed:           true,
	})
}

// Send adds a payment to the queue. It is not delivered before notBefore, which may be zero.
func (q Queue) Send(ctx context.Context, p *Payment, notBefore time.Time) error {
	s := q.Store.SessionWith(q.Session)
	if err := s.Store(ctx, p, ""); err != nil {
		return err
	}
	if !notBefore.IsZero() {
		metadata, err := s.Metadata(p)
		if err != nil {
			return err
		}
		metadata["@refresh"] = notBefore.UTC().Format(time.RFC3339Nano)
	}
	return s.SaveChanges(ctx)
}

// Work books payments until ctx is done. Any number of processes may run it concurrently.
//
// When a payment fails, Work skips the later payments of the same account in that batch. The server
// delivers them again after the failed one, which preserves their order.
func (q Queue) Work(ctx context.Context) error {
	options := client.WorkerOptions{Strategy: client.Concurrent, MaxDocs: 20}
	return client.Consume(ctx, q.Store, Name, options, func(ctx context.Context, b *client.Batch[Payment]) error {
		failed := map[string]bool{} // accounts
		for _, item := range b.Items {
			if item.Err != nil {
				item.Fail(item.Err) // the document is not a Payment
				continue
			}
			if failed[item.Doc.Account] {
				continue // it comes again, after the one that failed
			}
			err := q.Book(ctx, b, item)
			if ctx.Err() != nil {
				return ctx.Err() // not the payment's fault: the batch comes again
			}
			if err != nil {
				item.Fail(err)
				failed[item.Doc.Account] = true
			}
		}
		return nil
	})
}

// Book updates the account and deletes the payment in one transaction.
//
// A payment can be delivered more than once, but is booked only once: the deletion expects the
// change vector that was delivered, so the transaction fails if another worker has deleted the
// payment first. Book treats that case as a success.
func (q Queue) Book(ctx context.Context, b *client.Batch[Payment], item *client.Item[Payment]) error {
	s, err := b.SessionWith(q.Session, item)
	if err != nil {
		return err
	}
	account, ok, err := client.Load[Account](ctx, s, item.Doc.Account)
	if err != nil {
		return err
	}
	if !ok {
		return fmt.Errorf("there is no account %q", item.Doc.Account)
	}
	account.Balance += item.Doc.Amount
	account.Payments = append(account.Payments, item.ID)
	if err := s.Delete(item.Doc); err != nil { // expects the change vector that was delivered
		return err
	}
	err = s.SaveChanges(ctx)
	if _, refused := errors.AsType[*client.ConcurrencyError](err); refused {
		if waiting, err := s.Exists(ctx, item.ID); err == nil && !waiting {
			return nil // another worker has booked it
		}
	}
	return err
}
