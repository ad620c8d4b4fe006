//go:build operations && linux

package small_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"

	"github.com/rookerydb/rookery/test/nodes"
)

// The numbers of documents with which the shop starts.
const (
	products      = 500
	customers     = 500
	initialOrders = 3000
)

// writeNode takes all writes, as the preferred node of a client does. Reads go to all nodes in
// turn.
const writeNode = 0

var (
	words   = []string{"oak", "steel", "linen", "table", "lamp", "chair", "red", "round", "garden", "shelf", "small"}
	indexes = []nodes.Object{
		{
			"Name": "OrdersByCustomer",
			"Maps": []string{"from o in docs.Orders select new { o.Customer, o.Number, o.Status }"},
		},
		{
			"Name": "SalesByCustomer",
			"Maps": []string{"from o in docs.Orders select new { o.Customer, o.Total }"},
			"Reduce": "from r in results group r by r.Customer into g " +
				"select new { Customer = g.Key, Total = g.Sum(x => x.Total) }",
		},
		{
			"Name":   "ProductSearch",
			"Maps":   []string{"from p in docs.Products select new { p.Name, p.Stock }"},
			"Fields": nodes.Object{"Name": nodes.Object{"Indexing": "Search"}},
		},
	}
)

// requests maps the names in the table of limits to functions that send the nth such request.
var requests = map[string]func(s *shop, ctx context.Context, n int) error{
	"load an order with its customer":     (*shop).loadOrder,
	"list a customer's orders":            (*shop).listOrders,
	"search the products":                 (*shop).searchProducts,
	"report the best customers":           (*shop).reportSales,
	"place an order":                      (*shop).placeOrder,
	"ship an order, and wait for indexes": (*shop).shipOrder,
	"register a customer, cluster-wide":   (*shop).registerCustomer,
}

// shop is the database of a web shop on three small nodes.
type shop struct {
	*cluster
	newOrders, newCustomers atomic.Int64
}

func startShop(t *testing.T) *shop {
	t.Helper()
	s := &shop{cluster: startCluster(t, nodes.Count)}
	s.putAll(writeNode, 0, products, putProduct)
	s.putAll(writeNode, 0, customers, putCustomer)
	s.putAll(writeNode, 0, initialOrders, putOrder)
	s.must(s.Do(t.Context(), writeNode, "PUT admin/indexes", nodes.Object{"Indexes": indexes}, nil))
	s.waitForIndexes()
	return s
}

// waitForIndexes waits until every node has indexed every order.
func (s *shop) waitForIndexes() {
	s.waitForResults("from index OrdersByCustomer", initialOrders+int(s.newOrders.Load()))
	s.waitForResults("from index SalesByCustomer", customers)
	s.waitForResults("from index ProductSearch", products)
}

func (s *shop) loadOrder(ctx context.Context, n int) error {
	return s.Do(ctx, n%nodes.Count, "GET docs?include=Customer&id="+pickID("orders/", n, initialOrders), nil, nil)
}

func (s *shop) listOrders(ctx context.Context, n int) error {
	const query = "from index OrdersByCustomer where Customer = $p order by Number as long desc limit 10"
	return s.query(ctx, n, query, pickID("customers/", n, customers))
}

func (s *shop) searchProducts(ctx context.Context, n int) error {
	return s.query(ctx, n, "from index ProductSearch where search(Name, $p) limit 20", words[n%len(words)])
}

func (s *shop) reportSales(ctx context.Context, n int) error {
	return s.query(ctx, n, "from index SalesByCustomer order by Total as long desc limit $p", 10)
}

// placeOrder stores an order and lowers the stock of a product, in one transaction.
func (s *shop) placeOrder(ctx context.Context, n int) error {
	order := putOrder(initialOrders + int(s.newOrders.Add(1)))
	batch := nodes.Batch(order, patch(pickID("products/", n, products), "this.Stock--"))
	return s.Do(ctx, writeNode, "POST bulk_docs", batch, nil)
}

func (s *shop) shipOrder(ctx context.Context, n int) error {
	const request = "POST bulk_docs?waitForIndexesTimeout=00:00:30&waitForIndexThrow=true"
	batch := nodes.Batch(patch(pickID("orders/", n, initialOrders), "this.Status = 'shipped'; this.Parcels++"))
	return s.Do(ctx, writeNode, request, batch, nil)
}

func (s *shop) registerCustomer(ctx context.Context, _ int) error {
	number := customers + int(s.newCustomers.Add(1))
	_, err := s.Transact(ctx, writeNode, fmt.Sprint("customer-", number), putCustomer(number))
	return err
}

func (s *shop) query(ctx context.Context, n int, query string, parameter any) error {
	var response struct{ Results []struct{} }
	request := nodes.Object{"Query": query, "QueryParameters": nodes.Object{"p": parameter}}
	err := s.Do(ctx, n%nodes.Count, "POST queries", request, &response)
	if err == nil && len(response.Results) == 0 {
		return fmt.Errorf("%q has no results for %v", query, parameter)
	}
	return err
}

// pickID returns the nth of count IDs, in an order that scatters successive requests.
func pickID(prefix string, n, count int) string {
	const prime = 7919
	return fmt.Sprint(prefix, n%count*prime%count)
}

// putAll stores count documents, numbered from first, in one transaction.
func (c *cluster) putAll(node, first, count int, command func(n int) nodes.Object) {
	var commands []nodes.Object
	for i := range count {
		commands = append(commands, command(first+i))
	}
	c.must(c.Do(c.t.Context(), node, "POST bulk_docs", nodes.Batch(commands...), nil))
}

// putOrder returns a command that stores an order of about 1 KB.
func putOrder(n int) nodes.Object {
	random := rand.New(rand.NewPCG(uint64(n), 0))
	var lines []nodes.Object
	total := 0
	for range 14 {
		product, price := random.IntN(products), 1+random.IntN(10_000)
		total += price
		lines = append(lines, nodes.Object{
			"Product": fmt.Sprint("products/", product), "Name": productName(product), "Price": price,
		})
	}
	return nodes.Put(fmt.Sprint("orders/", n), nodes.Object{
		"Number":    n,
		"Customer":  pickID("customers/", n, customers),
		"Status":    "open",
		"Parcels":   0,
		"Lines":     lines,
		"Total":     total,
		"@metadata": nodes.Object{"@collection": "Orders"},
	})
}

func putProduct(n int) nodes.Object {
	return nodes.Put(fmt.Sprint("products/", n), nodes.Object{
		"Name":      productName(n),
		"Stock":     10_000,
		"@metadata": nodes.Object{"@collection": "Products"},
	})
}

func putCustomer(n int) nodes.Object {
	return nodes.Put(fmt.Sprint("customers/", n), nodes.Object{
		"Email":     fmt.Sprintf("customer%d@example.com", n),
		"@metadata": nodes.Object{"@collection": "Customers"},
	})
}

func productName(n int) string {
	return fmt.Sprintf("%s %s %d", words[n%len(words)], words[n/len(words)%len(words)], n)
}

func patch(id, script string) nodes.Object {
	return nodes.Object{"Type": "PATCH", "Id": id, "Patch": nodes.Object{"Script": script}}
}
