package sharding

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/client"
)

const (
	// resultsMax bounds the orders that LargestOrders reads from each shard.
	resultsMax = 1000
	// indexTimeout is how long a query waits for the index of a shard.
	indexTimeout = 30 * time.Second
)

// A Customer holds the totals of a customer's orders.
type Customer struct {
	Orders int
	Cents  int64
}

// An Order is stored on the shard of its customer.
type Order struct {
	ID         string `rookery:"id"`
	CustomerID string
	Cents      int64
}

// A Shop stores customers and orders in several databases. It is safe for concurrent use.
type Shop struct {
	layout Layout
	stores []*client.Store // by shard
}

// Open returns a shop with one shard for each store. The caller still owns the stores.
//
// With other databases, or another order, documents would seem to be missing. Open therefore
// records the list of databases on first use, and rejects any other list later.
func Open(ctx context.Context, stores []*client.Store) (*Shop, error) {
	layout, err := NewLayout(len(stores))
	if err != nil {
		return nil, err
	}
	if err := registerShards(ctx, stores); err != nil {
		return nil, err
	}
	return &Shop{layout: layout, stores: slices.Clone(stores)}, nil
}

// Layout returns the mapping of IDs to the shop's shards.
func (s *Shop) Layout() Layout { return s.layout }

// StoreFor returns the store that holds the document with the given ID.
func (s *Shop) StoreFor(id string) *client.Store { return s.stores[s.layout.Shard(id)] }

// PlaceOrder saves an order and adds it to its customer's totals, in one transaction. It creates
// the customer if necessary, and returns the ID of the order.
//
// The caller must give each order a number that is unique in the shop. Repeating a call changes
// nothing, so it is safe after an error.
func (s *Shop) PlaceOrder(ctx context.Context, number, customer int, cents int64) (string, error) {
	customerID := fmt.Sprintf("customers/%d", customer)
	id, err := s.layout.GenerateID(fmt.Sprintf("orders/%d", number), s.layout.Shard(customerID))
	if err != nil {
		return "", err
	}
	err = s.StoreFor(id).Transact(ctx, func(session *client.Session) error {
		return addOrder(ctx, session, Order{ID: id, CustomerID: customerID, Cents: cents})
	})
	if err != nil {
		return "", fmt.Errorf("place order %d: %w", number, err)
	}
	return id, nil
}

func addOrder(ctx context.Context, session *client.Session, order Order) error {
	existing, ok, err := client.Load[Order](ctx, session, order.ID)
	switch {
	case err != nil:
		return err
	case ok && *existing == order:
		return nil
	case ok:
		return errors.New("another order has this number")
	}
	customer, ok, err := client.Load[Customer](ctx, session, order.CustomerID)
	if err != nil {
		return err
	}
	if !ok {
		customer = &Customer{}
		if err := session.Store(ctx, customer, order.CustomerID); err != nil {
			return err
		}
	}
	customer.Orders++
	customer.Cents += order.Cents
	return session.Store(ctx, &order, order.ID)
}

// LargestOrders returns the limit largest orders, largest first. Any shard could hold them all, so
// it requests limit orders from each shard concurrently, and merges the results. If a shard fails,
// it returns an error instead of an incomplete list.
func (s *Shop) LargestOrders(ctx context.Context, limit int) ([]*Order, error) {
	if limit < 1 || limit > resultsMax {
		return nil, fmt.Errorf("got limit %d, want 1 to %d", limit, resultsMax)
	}
	const query = "from Orders order by Cents as long desc, id()"
	results := make([][]*Order, len(s.stores))
	errs := make([]error, len(s.stores))
	var queries sync.WaitGroup
	for shard, store := range s.stores {
		queries.Go(func() {
			results[shard], errs[shard] = client.All(client.Query[Order](ctx, store.Session(), query,
				client.Page(0, limit), client.WaitForNonStale(indexTimeout)))
		})
	}
	queries.Wait()
	for shard, err := range errs {
		if err != nil {
			return nil, fmt.Errorf("query shard %d: %w", shard, err)
		}
	}
	orders := slices.Concat(results...)
	slices.SortFunc(orders, func(a, b *Order) int {
		return cmp.Or(cmp.Compare(b.Cents, a.Cents), cmp.Compare(a.ID, b.ID))
	})
	return orders[:min(limit, len(orders))], nil
}
