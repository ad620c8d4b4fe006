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
	firstAccount = "/docs?id=accounts/1"
	likes        = "/counters?docId=accounts/1"
)

func deposit(ctx context.Context, s *client.Session) error {
	a, _, err := client.Load[account](ctx, s, "accounts/1")
	if err == nil {
		a.Balance++
	}
	return err
}

func patch(script string) func(context.Context, *client.Session) error {
	return func(_ context.Context, s *client.Session) error { return s.Patch("accounts/1", script) }
}

func create(id string) func(context.Context, *client.Session) error {
	return func(ctx context.Context, s *client.Session) error { return s.Store(ctx, &account{}, id) }
}

func like(_ context.Context, s *client.Session) error {
	return s.Counters("accounts/1").Increment("likes", 1)
}

// writeCases lists kinds of change, each with the response that a node gives if the change was
// applied exactly once.
var writes = map[string]struct {
	change     func(context.Context, *client.Session) error
	path, want string
	merges     bool // applying the change on two nodes has the same result as applying it once
}{
	"put":    {deposit, firstAccount, `"Balance":1,`, true},
	"create": {create("accounts/2"), "/stats", `"CountOfDocuments":2,`, true},
	"patch":  {patch("this.Balance++"), firstAccount, `"Balance":1,`, true},
	"attach": {func(_ context.Context, s *client.Session) error {
		return s.Attachments("accounts/1").Put("a.txt", strings.NewReader("text"), "text/plain")
	}, "/stats", `"CountOfAttachments":1,`, true},
	"increment":           {like, likes, `"TotalValue":1`, false},
	"increment by script": {patch("incrementCounter(this, 'likes', 1)"), likes, `"TotalValue":1`, false},
	"generated ID":        {create("accounts/"), "/stats", `"CountOfDocuments":2,`, false},
}

func TestRetry_OfAReplicatedWriteGetsItsResponse(t *testing.T) {
	for name, w := range writes {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				s := c.store.SessionWith(client.SessionOptions{Replicas: 2})
				must(t, w.change(t.Context(), s))
				c.setFault("a", crashes)
				must(t, s.SaveChanges(t.Context()))
				if !strings.HasPrefix(s.Position(), "A:") {
					t.Errorf("position %q, want the position of the first attempt, on node A", s.Position())
				}
				c.wantEverywhere(w.path, w.want)
			})
		})
	}
}

func TestRetry_OfAnUnreplicatedWrite(t *testing.T) {
	tiertest.Medium(t)
	for name, w := range writes {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				s := c.store.Session()
				must(t, w.change(t.Context(), s))
				c.links.Cut("a")
				c.setFault("a", crashes)
				if err := s.SaveChanges(t.Context()); w.merges {
					must(t, err)
				} else if !is[*client.UncertainError](err) || !strings.Contains(err.Error(), "may have been applied on node A") {
					t.Fatalf("got %v, want an uncertain outcome", err)
				}
				c.healAndSettle()
				must(t, s.SaveChanges(t.Context()))
				c.wantEverywhere(w.path, w.want)
			})
		})
	}
}

func TestRetry_ReturnsToANodeWhoseConnectionBroke(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.links.Cut("a")
		c.setFault("a", resets)
		if n, err := c.store.Session().Counters("accounts/1").IncrementNow(t.Context(), "likes", 1); n != 1 || err != nil {
			t.Errorf("got %d, %v, want 1", n, err)
		}
		c.wantEverywhere(likes, `"TotalValue":1`)
	})
}

// The first attempt is replicated only after the client has made further writes. It must not
// overwrite them.
func TestRetry_LaterWritesWinOverTheFirstAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.links.Cut("a")
		c.setFault("a", crashes)
		for want := 1; want <= 3; want++ {
			p, err := client.PatchNow[account](t.Context(), c.store.Session(), "accounts/1", "this.Balance++")
			if must(t, err); p.Doc.Balance != want {
				t.Errorf("balance %d, want %d", p.Doc.Balance, want)
			}
		}
		c.wantEverywhere(firstAccount, `"Balance":3,`)
	})
}

// Node c changes the document right after the write, so b receives the write's effect a second
// before its receipt.
func TestRetry_OfAWriteThatOvertookItsReceipt(t *testing.T) {
	for _, name := range []string{"put", "patch"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				c.links.CutLink("a", "b")
				c.setFault("a", crashes)
				c.setFault("c", down)
				time.AfterFunc(5*time.Millisecond, func() {
					c.mustDo("c", "PATCH", "/databases/shop"+firstAccount, `{"Patch":{"Script":"this.Balance += 10"}}`)
				})
				err := c.store.Transact(t.Context(), func(s *client.Session) error { return writes[name].change(t.Context(), s) })
				if !is[*client.UncertainError](err) || is[*client.ConcurrencyError](err) {
					t.Errorf("got %v, want only an uncertain outcome", err)
				}
				c.wantEverywhere(firstAccount, `"Balance":11,`)
			})
		})
	}
}

func TestRetry_AfterReplicasWereLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		s := c.store.SessionWith(client.SessionOptions{Replicas: 2, ReplicasTimeout: time.Second})
		must(t, like(t.Context(), s))
		c.links.Cut("c")
		for _, f := range []fault{healthy, down} { // b has the receipt, but must also wait for c
			c.setFault("a", f)
			if err := s.SaveChanges(t.Context()); !is[*client.TimeoutError](err) {
				t.Fatalf("got %v, want a timeout", err)
			}
		}
		c.healAndSettle()
		must(t, s.SaveChanges(t.Context()))
		c.wantEverywhere(likes, `"TotalValue":1`)
	})
}

func TestRetry_OfASilentNodeTakesLessThanASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		s := c.store.Session()
		must(t, deposit(t.Context(), s))
		c.setFault("a", silent)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second) // in virtual time
		defer cancel()
		must(t, s.SaveChanges(ctx))
		c.wantEverywhere(firstAccount, `"Balance":1,`)
	})
}
