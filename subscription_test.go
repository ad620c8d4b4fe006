package rookery_test

import (
	"context"
	"errors"
	"testing"

	"github.com/rookerydb/rookery"
	"github.com/rookerydb/rookery/client"
)

// A subscription worker runs without a socket, stops when its node is closed, and after a restart
// resumes with the documents that it had not acknowledged.
//
// The test opens the node twice, and expects two deliveries each time. The handler blocks on the
// second delivery until the node closes, so that document is not acknowledged. The second run
// therefore starts with another delivery of teas/2, which is the only expected document that the
// test does not save just before its delivery.
func TestOpen_SubscriptionWorkerResumesAfterRestart(t *testing.T) {
	o := rookery.Options{Dir: t.TempDir()}
	for _, want := range [][2]string{{"teas/1", "teas/2"}, {"teas/2", "teas/3"}} {
		node := openNode(t, o)
		store, err := node.Store(t.Context(), "shop")
		must(t, err)
		must(t, store.Subscriptions().CreateOrUpdate(t.Context(), client.Subscription{Name: "teas", Query: "from @all_docs"}))
		deliveredIDs, consumeErr := make(chan string), make(chan error, 1)
		go func() {
			consumeErr <- client.Consume(t.Context(), store, "teas", client.WorkerOptions{MaxDocs: 1}, func(ctx context.Context, b *client.Batch[tea]) error {
				if deliveredIDs <- b.Items[0].Doc.ID; b.Items[0].ID == want[1] {
					<-ctx.Done()
				}
				return ctx.Err()
			})
		}()
		for i, id := range want {
			if i > 0 || id == "teas/1" {
				saveTea(t, store, id, "Assam")
			}
			select {
			case delivered := <-deliveredIDs:
				if delivered != id {
					t.Errorf("delivered document = %s, want %s", delivered, id)
				}
			case err := <-consumeErr:
				t.Fatal(err)
			}
		}
		must(t, node.Close())
		if err := <-consumeErr; !errors.Is(err, client.ErrClosed) {
			t.Errorf("Consume() after Close = %v, want ErrClosed", err)
		}
	}
}
