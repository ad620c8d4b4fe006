//go:build examples

package sharding_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/examples/sharding"
	"github.com/rookerydb/rookery/rookerytest"
)

// newShop returns a shop with three shards, each on a node of its own.
func newShop(t *testing.T) (*sharding.Shop, []*client.Store) {
	t.Helper()
	stores := []*client.Store{rookerytest.New(t), rookerytest.New(t), rookerytest.New(t)}
	shop, err := sharding.Open(t.Context(), stores)
	check(t, err)
	return shop, stores
}

func TestPlaceOrder_StoresOrderOnlyOnShardOfCustomer(t *testing.T) {
	t.Parallel()
	shop, stores := newShop(t)
	for n := range 20 {
		orderID, err := shop.PlaceOrder(t.Context(), n, n, 100)
		check(t, err)
		customerID := fmt.Sprintf("customers/%d", n)
		for shard, store := range stores {
			want := shard == shop.Layout().Shard(customerID)
			for _, id := range []string{orderID, customerID} {
				got, err := store.Session().Exists(t.Context(), id)
				check(t, err)
				if got != want {
					t.Errorf("shard %d has %s: %t, want %t", shard, id, got, want)
				}
			}
		}
	}
}

func TestPlaceOrder_CountsRepeatedOrderOnce(t *testing.T) {
	t.Parallel()
	shop, _ := newShop(t)
	for _, number := range []int{1, 2, 1} {
		_, err := shop.PlaceOrder(t.Context(), number, 7, 100)
		check(t, err)
	}
	if _, err := shop.PlaceOrder(t.Context(), 1, 7, 999); err == nil {
		t.Error("a different order with the same number was accepted")
	}
	got, ok, err := client.Get[sharding.Customer](t.Context(), shop.StoreFor("Customers/7"), "Customers/7")
	check(t, err)
	if want := (sharding.Customer{Orders: 2, Cents: 200}); !ok || *got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestLargestOrders_MergesAllShardsOrFails(t *testing.T) {
	t.Parallel()
	shop, stores := newShop(t)
	for n := range 30 {
		_, err := shop.PlaceOrder(t.Context(), n, n, int64(n))
		check(t, err)
	}
	orders, err := shop.LargestOrders(t.Context(), 6)
	check(t, err)
	var got []int64
	for _, order := range orders {
		got = append(got, order.Cents)
	}
	if want := []int64{29, 28, 27, 26, 25, 24}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}

	check(t, stores[1].Close(t.Context()))
	if _, err := shop.LargestOrders(t.Context(), 6); err == nil || !strings.Contains(err.Error(), "shard 1") {
		t.Errorf("got %v, want an error that names shard 1", err)
	}
}

func TestOpen_RejectsChangedShards(t *testing.T) {
	t.Parallel()
	_, stores := newShop(t)
	for _, changed := range [][]*client.Store{stores[:2], {stores[0], stores[2], stores[1]}} {
		if _, err := sharding.Open(t.Context(), changed); err == nil {
			t.Errorf("Open accepted a changed list of %d stores", len(changed))
		}
	}
	_, err := sharding.Open(t.Context(), stores)
	check(t, err)
}

func TestOpen_RejectsReplacedDatabase(t *testing.T) {
	t.Parallel()
	_, stores := newShop(t)
	_, otherShop := newShop(t)
	empty := rookerytest.New(t)
	for _, replacement := range []*client.Store{empty, otherShop[0]} {
		if _, err := sharding.Open(t.Context(), []*client.Store{replacement, stores[1], stores[2]}); err == nil {
			t.Error("Open accepted another database as shard 0")
		}
	}
	_, err := sharding.Open(t.Context(), []*client.Store{empty})
	check(t, err)
}

func TestOpen_DoesNotRecordRejectedList(t *testing.T) {
	t.Parallel()
	stores := []*client.Store{rookerytest.New(t), rookerytest.New(t)}
	if _, err := sharding.Open(t.Context(), []*client.Store{stores[1], stores[1]}); err == nil {
		t.Error("Open accepted a repeated database")
	}
	_, err := sharding.Open(t.Context(), stores)
	check(t, err)
}
