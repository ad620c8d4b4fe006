// Command demo runs the queue from docs/develop/queues.md on an embedded server:
//
//	go run ./examples/queue/demo
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/rookerydb/rookery"
	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/examples/queue"
)

func main() {
	if err := run(context.Background(), os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// run starts a server, four workers and three producers, and then calls demonstrate. An error of a
// worker or a producer cancels the others, and becomes the cause of the cancellation.
func run(ctx context.Context, out io.Writer) (err error) {
	node, err := rookery.Open(rookery.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, node.Close()) }()
	store, err := node.Store(ctx, "bank")
	if err != nil {
		return err
	}
	q := queue.Queue{Store: store}
	if err := errors.Join(q.Create(ctx), openAccount(ctx, store, "accounts/ann"), openAccount(ctx, store, "accounts/bob")); err != nil {
		return err
	}

	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	for range 4 {
		running.Go(func() { stop(q.Work(ctx)) })
	}
	for range 3 {
		running.Go(func() {
			if err := produce(ctx, q); err != nil {
				stop(err)
			}
		})
	}
	return demonstrate(ctx, q, out)
}

func openAccount(ctx context.Context, store *client.Store, id string) error {
	s := store.Session()
	return errors.Join(s.Store(ctx, &queue.Account{}, id), s.SaveChanges(ctx))
}

// produce sends ten payments of 1 to each of the two accounts, so three producers bring each
// balance to 30.
func produce(ctx context.Context, q queue.Queue) error {
	for range 10 {
		for _, account := range []string{"accounts/ann", "accounts/bob"} {
			if err := q.Send(ctx, &queue.Payment{Account: account, Amount: 1}, time.Time{}); err != nil {
				return err
			}
		}
	}
	return nil
}

// demonstrate waits until the producers' payments are booked. It then shows a delayed payment, and
// a payment that becomes a dead letter because its account does not exist yet, and is booked on a
// retry.
func demonstrate(ctx context.Context, q queue.Queue, out io.Writer) error {
	if err := errors.Join(awaitBalance(ctx, q, "accounts/ann", 30), awaitBalance(ctx, q, "accounts/bob", 30)); err != nil {
		return err
	}
	fmt.Fprintln(out, "3 producers, 4 workers: accounts/ann and accounts/bob have 30 each")

	if err := q.Send(ctx, &queue.Payment{Account: "accounts/ann", Amount: 100}, time.Now().Add(300*time.Millisecond)); err != nil {
		return err
	}
	if err := awaitBalance(ctx, q, "accounts/ann", 130); err != nil {
		return err
	}
	fmt.Fprintln(out, "a delayed payment has arrived: accounts/ann has 130")

	if err := q.Send(ctx, &queue.Payment{ID: "payments/early", Account: "accounts/cy", Amount: 7}, time.Time{}); err != nil {
		return err
	}
	var dead []client.DeadLetter
	err := await(ctx, func() (_ bool, err error) {
		dead, _, err = q.Store.Subscriptions().DeadLetters(ctx, queue.Name, client.DeadLetterQuery{})
		return len(dead) > 0, err
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "%s is a dead letter after %d tries: %s\n", dead[0].ID, dead[0].Tries, dead[0].Error)

	if err := openAccount(ctx, q.Store, "accounts/cy"); err != nil {
		return err
	}
	if _, err := q.Store.Subscriptions().Retry(ctx, queue.Name, dead[0].ID); err != nil {
		return err
	}
	if err := awaitBalance(ctx, q, "accounts/cy", 7); err != nil {
		return err
	}
	_, err = fmt.Fprintln(out, "opened the account and retried: accounts/cy has 7")
	return err
}

func awaitBalance(ctx context.Context, q queue.Queue, id string, want int) error {
	return await(ctx, func() (bool, error) {
		account, ok, err := client.Load[queue.Account](ctx, q.Store.Session(), id)
		return ok && account.Balance == want, err
	})
}

// await polls done until it returns true or an error. If ctx is canceled first, await returns the
// cause.
func await(ctx context.Context, done func() (bool, error)) error {
	for {
		ok, err := done()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if ok || err != nil {
			return err
		}
		<-time.After(20 * time.Millisecond)
	}
}
