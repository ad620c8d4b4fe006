package client_test

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"

	"github.com/rookerydb/rookery"
	"github.com/rookerydb/rookery/client"
)

func ExampleConnect() {
	ctx := context.Background()
	node, err := rookery.Open(rookery.Options{}) // in place of a running server
	check(err)
	defer node.Close()
	server := httptest.NewServer(node.Handler())
	defer server.Close()

	store, err := client.Connect(ctx, server.URL+"/shop")
	check(err)
	defer store.Close(ctx)
	check(store.CreateDatabase(ctx, "shop", client.DatabaseOptions{}))
	id, err := store.Put(ctx, &Employee{Name: "Nancy"}, "")
	check(err)
	fmt.Println(id)
	// Output: employees/1-A
}

func ExampleParseURL() {
	config, err := client.ParseURL("https://a.example:8080,b.example:8080/shop?read-balance=round-robin")
	check(err)
	fmt.Println(config.URLs, config.Database)
	// Output: [https://a.example:8080 https://b.example:8080] shop
}

func ExampleStore_Put() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()

	for _, name := range []string{"Nancy", "Robert"} { // the second put replaces the first
		_, err := store.Put(ctx, &Employee{Name: name}, "employees/1")
		check(err)
	}
	_, err := store.Put(ctx, &Employee{Name: "Anne"}, "employees/1", client.ExpectChangeVector("")) // only if it is new
	_, refused := errors.AsType[*client.ConcurrencyError](err)
	employee, _, err := client.Get[Employee](ctx, store, "employees/1")
	check(err)
	fmt.Println(employee.Name, refused)

	check(store.Delete(ctx, "employees/1"))
	_, exists, err := client.Get[Employee](ctx, store, "employees/1")
	check(err)
	fmt.Println(exists)
	// Output:
	// Robert true
	// false
}

func ExampleTraceFunc() {
	ctx := context.Background()
	node, err := rookery.Open(rookery.Options{})
	check(err)
	defer node.Close()

	logQueries := func(_ context.Context, request client.TraceRequest) func(client.TraceResult) {
		if request.Query == "" {
			return nil
		}
		return func(result client.TraceResult) { fmt.Println(result.Status, request.Query) }
	}
	store, err := node.StoreWith(ctx, client.Config{Database: "shop", Trace: logQueries})
	check(err)
	_, err = client.Count(ctx, store.Session(), "from Employees where Name = $name", client.Param("name", "Nancy"))
	check(err)
	// Output: 200 from Employees where Name = $name
}
