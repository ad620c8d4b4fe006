// Command demo places 300 orders in a sharded shop, and prints where they are stored. Each argument
// names the database of one shard:
//
//	go run ./examples/sharding/demo URL/DATABASE...
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/examples/sharding"
)

func main() {
	if err := run(context.Background(), os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, urls []string, out io.Writer) (err error) {
	if len(urls) == 0 {
		return errors.New("usage: demo URL/DATABASE... (one for each shard)")
	}
	stores := make([]*client.Store, len(urls))
	for shard, url := range urls {
		if stores[shard], err = client.Connect(ctx, url); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, stores[shard].Close(ctx)) }()
	}
	shop, err := sharding.Open(ctx, stores)
	if err != nil {
		return err
	}
	for number := 1; number <= 300; number++ {
		customer := 1 + number%100
		cents := int64(number * 7919 % 10000) // arbitrary, but the same in each run
		if _, err := shop.PlaceOrder(ctx, number, customer, cents); err != nil {
			return err
		}
	}

	for shard, store := range stores {
		count, err := client.Count(ctx, store.Session(), "from Orders")
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "shard %d has %d orders\n", shard, count)
	}
	largest, err := shop.LargestOrders(ctx, 3)
	if err != nil {
		return err
	}
	fmt.Fprintln(out, "the largest orders:")
	for _, o := range largest {
		fmt.Fprintf(out, "  %d cents: %s of %s, on shard %d\n", o.Cents, o.ID, o.CustomerID, shop.Layout().Shard(o.ID))
	}
	return nil
}
