package client_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/client"
)

func ExampleConsume() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()
	s := store.Session()
	check(s.Store(ctx, &Employee{Name: "Nancy"}, "employees/nancy"))
	check(s.Store(ctx, &Employee{Name: "Robert", Manager: "employees/nancy"}, "employees/robert"))
	check(s.SaveChanges(ctx))

	name, err := store.Subscriptions().Create(ctx, client.Subscription{Query: "from Employees where Manager != null include Manager"})
	check(err)
	// Without CloseWhenNoDocsLeft, the worker waits for more documents until ctx is done.
	options := client.WorkerOptions{CloseWhenNoDocsLeft: true}
	check(client.Consume(ctx, store, name, options, func(ctx context.Context, b *client.Batch[Employee]) error {
		s, err := b.Session()
		if err != nil {
			return err
		}
		for _, item := range b.Items {
			manager, _, err := client.Load[Employee](ctx, s, item.Doc.Manager)
			if err != nil {
				return err // stops the worker; the batch will be delivered again
			}
			fmt.Println(item.Doc.Name, "works for", manager.Name, "-", s.Requests(), "requests")
		}
		return nil // acknowledges the batch
	}))
	// Output: Robert works for Nancy - 0 requests
}

// This example fails one item and acknowledges the rest of the batch. With Retries set to 1, a
// document becomes a dead letter after its first failure.
func ExampleItem_Fail() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()
	s := store.Session()
	check(s.Store(ctx, &Employee{Name: "Nancy"}, "employees/nancy"))
	check(s.Store(ctx, &Employee{}, "employees/unknown"))
	check(s.SaveChanges(ctx))

	subscriptions := store.Subscriptions()
	check(subscriptions.CreateOrUpdate(ctx, client.Subscription{Name: "badges", Query: "from Employees", Retries: 1}))
	check(client.Consume(ctx, store, "badges", client.WorkerOptions{CloseWhenNoDocsLeft: true}, func(_ context.Context, b *client.Batch[Employee]) error {
		for _, item := range b.Items {
			if item.Doc.Name == "" {
				item.Fail(errors.New("a badge needs a name"))
			}
		}
		return nil
	}))
	dead, _, err := subscriptions.DeadLetters(ctx, "badges", client.DeadLetterQuery{})
	check(err)
	for _, d := range dead {
		fmt.Println(d.ID+":", d.Error)
	}
	// Output: employees/unknown: a badge needs a name
}
