package queue_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/examples/queue"
	"github.com/rookerydb/rookery/rookerytest"
)

var errKilled = errors.New("killed")

// killingTransport simulates a worker that is killed during one of its saves, either before the
// server receives the save or before the worker receives the response. A save is the request to
// /bulk_docs that SaveChanges sends.
type killingTransport struct {
	next      http.RoundTripper
	savesLeft int // saves until the kill
	// afterSave makes the kill happen after the server has applied the save, instead of before the
	// request is sent.
	afterSave bool
	// killedOn holds the payments on which a worker has been killed. A payment causes at most one
	// kill, because repeated failures would make it a dead letter.
	killedOn *sync.Map

	ctx  context.Context //nolint:containedctx // canceled when the simulated process dies
	kill context.CancelFunc
}

func (k *killingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	shouldKill := false
	if strings.HasSuffix(req.URL.Path, "/bulk_docs") {
		if k.savesLeft--; k.savesLeft <= 0 {
			body, _ := req.GetBody()
			text, _ := io.ReadAll(body)
			// The first command of the save deletes the payment, so it has the payment's ID.
			_, alreadyKilled := k.killedOn.LoadOrStore(regexp.MustCompile(`payments/[\d-]+`).FindString(string(text)), true)
			shouldKill = !alreadyKilled
		}
	}
	if shouldKill && !k.afterSave {
		k.kill()
	}
	if k.ctx.Err() != nil {
		return nil, errKilled
	}
	ctx, cancel := context.WithCancel(req.Context())
	context.AfterFunc(k.ctx, cancel)
	resp, err := k.next.RoundTrip(req.WithContext(ctx))
	if shouldKill && err == nil {
		k.kill()
		return nil, errors.Join(errKilled, resp.Body.Close())
	}
	return resp, err
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// runLocalAndClusterWide runs test with ordinary sessions and, unless -short is set, with
// cluster-wide ones. Each run is in a synctest bubble, so all durations are virtual time.
func runLocalAndClusterWide(t *testing.T, test func(*testing.T, client.SessionOptions)) {
	t.Helper()
	for _, clusterWide := range []bool{false, true} {
		if clusterWide && testing.Short() {
			return
		}
		t.Run(fmt.Sprint("ClusterWide=", clusterWide), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test(t, client.SessionOptions{ClusterWide: clusterWide}) })
		})
	}
}

func createQueueAndAccounts(t *testing.T, q queue.Queue, n int) (ids []string) {
	t.Helper()
	must(t, q.Create(t.Context()))
	s := q.Store.SessionWith(q.Session)
	for i := range n {
		ids = append(ids, fmt.Sprint("accounts/", i))
		must(t, s.Store(t.Context(), &queue.Account{}, ids[i]))
	}
	must(t, s.SaveChanges(t.Context()))
	return ids
}

func loadAccount(t *testing.T, q queue.Queue, id string) *queue.Account {
	t.Helper()
	account, _, err := client.Load[queue.Account](t.Context(), q.Store.Session(), id)
	must(t, err)
	return account
}

// Each worker is killed after a few saves, and then replaced by a new one. Payment i of each
// producer has the amount i and goes to account i modulo the number of accounts, so the test can
// compute the order and the balance that each account must have.
func TestQueue_BooksOnceAndInOrderWhileWorkersAreKilled(t *testing.T) {
	seed, err := strconv.ParseUint(os.Getenv("SEED"), 10, 64)
	if err != nil {
		seed = rand.Uint64()
	}
	t.Logf("SEED=%d", seed)
	const producers, workers = 3, 4
	paymentsPerProducer := 200
	if testing.Short() {
		paymentsPerProducer = 15
	}
	runLocalAndClusterWide(t, func(t *testing.T, session client.SessionOptions) {
		t.Helper()
		node := rookerytest.Node(t)
		q := queue.Queue{Store: rookerytest.Open(t, node, client.Config{}), Session: session}
		accounts := createQueueAndAccounts(t, q, 5)

		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		var kills atomic.Int64
		var killedOn sync.Map
		for w := range workers {
			running.Go(func() {
				for random := rand.New(rand.NewPCG(seed, uint64(w))); ctx.Err() == nil; kills.Add(1) {
					transport := &killingTransport{
						next: node.HTTPClient().Transport, savesLeft: 2 + random.IntN(9), afterSave: random.IntN(2) == 0, killedOn: &killedOn,
					}
					transport.ctx, transport.kill = context.WithCancel(ctx) //nolint:fatcontext // each worker has its own context
					store, err := client.Open(ctx, client.Config{
						URLs: []string{"http://node"}, Database: rookerytest.Database, HTTPClient: &http.Client{Transport: transport},
					})
					if err == nil {
						err = errors.Join(queue.Queue{Store: store, Session: session}.Work(transport.ctx), store.Close(ctx))
					}
					if transport.ctx.Err() == nil {
						t.Errorf("a worker ended without being killed: %v", err)
						return
					}
				}
			})
		}
		for p := range producers {
			running.Go(func() {
				for i := range paymentsPerProducer {
					payment := &queue.Payment{ID: fmt.Sprintf("payments/%d-%04d", p, i), Account: accounts[i%len(accounts)], Amount: i}
					if err := q.Send(ctx, payment, time.Time{}); err != nil {
						t.Error(err)
					}
				}
			})
		}
		<-time.After(20 * time.Second)
		killed := kills.Load()
		stop()
		running.Wait()

		t.Logf("%d workers were killed", killed)
		if killed < producers*int64(paymentsPerProducer)/20 {
			t.Error("too few workers were killed, want at least one for every 20 payments")
		}
		for a, id := range accounts {
			account, sum := loadAccount(t, q, id), 0
			for p := range producers {
				var want []string
				for i := a; i < paymentsPerProducer; i += len(accounts) {
					want, sum = append(want, fmt.Sprintf("payments/%d-%04d", p, i)), sum+i
				}
				got := slices.DeleteFunc(slices.Clone(account.Payments), func(id string) bool { return !strings.HasPrefix(id, fmt.Sprintf("payments/%d-", p)) })
				if !slices.Equal(got, want) {
					t.Errorf("payments booked on %s from producer %d =\n%v, want\n%v", id, p, got, want)
				}
			}
			if account.Balance != sum {
				t.Errorf("balance of %s = %d, want %d", id, account.Balance, sum)
			}
		}
	})
}

// The first worker receives a payment and disconnects without booking it, but the test keeps its
// batch. A second worker books the payment. The test then books the kept batch too, like a worker
// that resumes after a long pause.
func TestQueue_LateWorkerDoesNotBookTwice(t *testing.T) {
	runLocalAndClusterWide(t, func(t *testing.T, session client.SessionOptions) {
		t.Helper()
		q := queue.Queue{Store: rookerytest.New(t), Session: session}
		id := createQueueAndAccounts(t, q, 1)[0]
		must(t, q.Send(t.Context(), &queue.Payment{Account: id, Amount: 5}, time.Time{}))
		var late *client.Batch[queue.Payment]
		err := client.Consume(t.Context(), q.Store, queue.Name, client.WorkerOptions{}, func(_ context.Context, b *client.Batch[queue.Payment]) error {
			late = b
			return errKilled
		})
		if !errors.Is(err, errKilled) {
			t.Fatal(err)
		}
		synctest.Wait()
		runWorker(t, q, 5*time.Second)
		before := loadAccount(t, q, id).Balance
		must(t, q.Book(t.Context(), late, late.Items[0]))
		if after := loadAccount(t, q, id).Balance; before != 5 || after != 5 {
			t.Errorf("balance = %d before and %d after the late booking, want 5 both times", before, after)
		}
	})
}

// The payment of 10 is due after 10 seconds. The balance must be 1 after a worker has run for 9
// seconds, and 11 after 2 more.
func TestQueue_DelaysAPayment(t *testing.T) {
	runLocalAndClusterWide(t, func(t *testing.T, session client.SessionOptions) {
		t.Helper()
		q := queue.Queue{Store: rookerytest.New(t), Session: session}
		id := createQueueAndAccounts(t, q, 1)[0]
		must(t, q.Send(t.Context(), &queue.Payment{Account: id, Amount: 10}, time.Now().Add(10*time.Second)))
		must(t, q.Send(t.Context(), &queue.Payment{Account: id, Amount: 1}, time.Time{}))
		for _, step := range []struct {
			runFor time.Duration
			want   int
		}{{9 * time.Second, 1}, {2 * time.Second, 11}} {
			runWorker(t, q, step.runFor)
			if got := loadAccount(t, q, id).Balance; got != step.want {
				t.Errorf("the balance is %d, want %d", got, step.want)
			}
		}
	})
}

// failOnceTransport fails the first save.
type failOnceTransport struct {
	next      http.RoundTripper
	hasFailed atomic.Bool
}

func (f *failOnceTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if strings.HasSuffix(req.URL.Path, "/bulk_docs") && !f.hasFailed.Swap(true) {
		return nil, errors.New("refused")
	}
	return f.next.RoundTrip(req)
}

func TestQueue_KeepsTheOrderAcrossARetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := rookerytest.Node(t)
		q := queue.Queue{Store: rookerytest.Open(t, node, client.Config{})}
		id, want := createQueueAndAccounts(t, q, 1)[0], []string{"payments/1", "payments/2", "payments/3"}
		for _, payment := range want {
			must(t, q.Send(t.Context(), &queue.Payment{ID: payment, Account: id}, time.Time{}))
		}
		httpClient := &http.Client{Transport: &failOnceTransport{next: node.HTTPClient().Transport}}
		runWorker(t, queue.Queue{Store: rookerytest.Open(t, node, client.Config{URLs: []string{"http://node"}, HTTPClient: httpClient})}, 5*time.Second)
		if got := loadAccount(t, q, id).Payments; !slices.Equal(got, want) {
			t.Errorf("booked payments = %v, want %v", got, want)
		}
	})
}

// runWorker runs one worker for the duration d.
func runWorker(t *testing.T, q queue.Queue, d time.Duration) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	if err := q.Work(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatal(err)
	}
}
