package failover_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/internal/base/tiertest"
)

const (
	firstAccountPath = "/docs?id=accounts/1"
	likesPath        = "/counters?docId=accounts/1"
)

// deposit loads accounts/1 and adds 1 to its balance, so that saving the session sends a put.
func deposit(ctx context.Context, s *client.Session) error {
	a, _, err := client.Load[account](ctx, s, "accounts/1")
	if err == nil {
		a.Balance++
	}
	return err
}

func patchAccount(script string) func(context.Context, *client.Session) error {
	return func(_ context.Context, s *client.Session) error { return s.Patch("accounts/1", script) }
}

func createAccount(id string) func(context.Context, *client.Session) error {
	return func(ctx context.Context, s *client.Session) error { return s.Store(ctx, &account{}, id) }
}

func incrementLikes(_ context.Context, s *client.Session) error {
	return s.Counters("accounts/1").Increment("likes", 1)
}

// writeCases lists kinds of change. If the change was applied exactly once, a node's response to a
// GET of path contains want.
var writeCases = map[string]struct {
	change     func(context.Context, *client.Session) error
	path, want string
	// isIdempotent is true if applying the change on two nodes that have not seen each other's
	// attempt has the same result as applying it once. That holds even for the patch, because both
	// nodes produce the same document, and replication keeps one of the two. Counter increments add
	// up instead, and generated IDs differ.
	isIdempotent bool
}{
	"put":    {deposit, firstAccountPath, `"Balance":1,`, true},
	"create": {createAccount("accounts/2"), "/stats", `"CountOfDocuments":2,`, true},
	"patch":  {patchAccount("this.Balance++"), firstAccountPath, `"Balance":1,`, true},
	"attach": {func(_ context.Context, s *client.Session) error {
		return s.Attachments("accounts/1").Put("a.txt", strings.NewReader("text"), "text/plain")
	}, "/stats", `"CountOfAttachments":1,`, true},
	"increment":           {incrementLikes, likesPath, `"TotalValue":1`, false},
	"increment by script": {patchAccount("incrementCounter(this, 'likes', 1)"), likesPath, `"TotalValue":1`, false},
	"generated ID":        {createAccount("accounts/"), "/stats", `"CountOfDocuments":2,`, false},
}

// Node A replicates the write and goes down before it responds. The client retries on another node,
// which responds from the write's receipt. The session's position, a token that identifies its last
// write, therefore names node A.
func TestRetry_ReturnsOriginalResponseOfReplicatedWrite(t *testing.T) {
	for name, tt := range writeCases {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				s := c.store.SessionWith(client.SessionOptions{Replicas: 2})
				must(t, tt.change(t.Context(), s))
				c.setFault("a", faultCrash)
				must(t, s.SaveChanges(t.Context()))
				if !strings.HasPrefix(s.Position(), "A:") {
					t.Errorf("position %q, want the position of the first attempt, on node A", s.Position())
				}
				c.wantEverywhere(tt.path, tt.want)
			})
		})
	}
}

// Node A runs the write while it is cut off, and goes down before it responds, so no other node has
// a receipt. An idempotent write is repeated on another node. Any other write fails as uncertain,
// and a retry after healing does not apply it a second time.
func TestRetry_RepeatsUnreplicatedWriteOnlyIfIdempotent(t *testing.T) {
	tiertest.Medium(t)
	for name, tt := range writeCases {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				s := c.store.Session()
				must(t, tt.change(t.Context(), s))
				c.network.Cut("a")
				c.setFault("a", faultCrash)
				if err := s.SaveChanges(t.Context()); tt.isIdempotent {
					must(t, err)
				} else if !isError[*client.UncertainError](err) || !strings.Contains(err.Error(), "may have been applied on node A") {
					t.Fatalf("got %v, want an uncertain outcome", err)
				}
				c.healAndSettle()
				must(t, s.SaveChanges(t.Context()))
				c.wantEverywhere(tt.path, tt.want)
			})
		})
	}
}

// The increment has not been replicated, so repeating it on another node would count it twice. The
// client retries on A, which has the receipt.
func TestRetry_ReturnsToANodeWhoseConnectionBroke(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.network.Cut("a")
		c.setFault("a", faultReset)
		if n, err := c.store.Session().Counters("accounts/1").IncrementNow(t.Context(), "likes", 1); n != 1 || err != nil {
			t.Errorf("got %d, %v, want 1", n, err)
		}
		c.wantEverywhere(likesPath, `"TotalValue":1`)
	})
}

// The first attempt is replicated only after the client has made further writes. It must not
// overwrite them.
func TestRetry_LaterWritesWinOverTheFirstAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.network.Cut("a")
		c.setFault("a", faultCrash)
		for want := 1; want <= 3; want++ {
			p, err := client.PatchNow[account](t.Context(), c.store.Session(), "accounts/1", "this.Balance++")
			if must(t, err); p.Doc.Balance != want {
				t.Errorf("balance %d, want %d", p.Doc.Balance, want)
			}
		}
		c.wantEverywhere(firstAccountPath, `"Balance":3,`)
	})
}

// The write runs on a, which then goes down, and which can replicate to c but not to b. Node c
// changes the document right after the write, and sends b the result at once. It relays the write's
// receipt only a second later, so the retry on b finds the write's effect but no receipt.
func TestRetry_IsUncertainIfWriteArrivesBeforeItsReceipt(t *testing.T) {
	for _, name := range []string{"put", "patch"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				c.network.CutLink("a", "b")
				c.setFault("a", faultCrash)
				c.setFault("c", faultDown)
				time.AfterFunc(5*time.Millisecond, func() {
					c.mustDo("c", "PATCH", "/databases/shop"+firstAccountPath, `{"Patch":{"Script":"this.Balance += 10"}}`)
				})
				err := c.store.Transact(t.Context(), func(s *client.Session) error { return writeCases[name].change(t.Context(), s) })
				if !isError[*client.UncertainError](err) || isError[*client.ConcurrencyError](err) {
					t.Errorf("got %v, want only an uncertain outcome", err)
				}
				c.wantEverywhere(firstAccountPath, `"Balance":11,`)
			})
		})
	}
}

// The client recognizes a repeated save by its body, which includes the read set.
func TestRetry_SnapshotSessionRepeatsTheSameSave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		s, err := c.store.SnapshotSession(t.Context())
		must(t, err)
		defer s.End()
		for _, prefix := range "bcdefghijklm" {
			_, err := client.All(client.LoadStartingWith[account](t.Context(), s, client.PrefixQuery{Prefix: string(prefix)}))
			must(t, err)
		}
		must(t, incrementLikes(t.Context(), s))
		c.setFault("a", faultCrash)
		c.setFault("b", faultDown)
		c.setFault("c", faultDown)
		if err := s.SaveChanges(t.Context()); err == nil {
			t.Fatal("the save succeeded, want its response to be lost")
		}
		c.healAndSettle()
		must(t, s.SaveChanges(t.Context()))
		c.wantEverywhere(likesPath, `"TotalValue":1`)
	})
}

func TestRetry_AppliesOnceAfterReplicaWaitTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		s := c.store.SessionWith(client.SessionOptions{Replicas: 2, ReplicasTimeout: time.Second})
		must(t, incrementLikes(t.Context(), s))
		c.network.Cut("c")
		// The first attempt times out on a. The second fails over to b, which has the receipt, but
		// must also wait for c.
		for _, f := range []fault{healthy, faultDown} {
			c.setFault("a", f)
			if err := s.SaveChanges(t.Context()); !isError[*client.TimeoutError](err) {
				t.Fatalf("got %v, want a timeout", err)
			}
		}
		c.healAndSettle()
		must(t, s.SaveChanges(t.Context()))
		c.wantEverywhere(likesPath, `"TotalValue":1`)
	})
}

func TestRetry_FailsOverFromSilentNodeWithinASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		s := c.store.Session()
		must(t, deposit(t.Context(), s))
		c.setFault("a", faultSilent)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second) // in virtual time
		defer cancel()
		must(t, s.SaveChanges(ctx))
		c.wantEverywhere(firstAccountPath, `"Balance":1,`)
	})
}
