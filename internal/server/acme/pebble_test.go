package acme_test

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/outgoing"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/acme"
	"github.com/rookerydb/rookery/internal/server/acme/acmetest"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

// harness orders certificates from Pebble. It also acts as the client's store and transport, so
// that a test can observe each step and inject faults.
type user struct {
	t        *testing.T
	pebble   *acmetest.Pebble
	settings config.ACME
	ahead    time.Duration // added to the client's clock

	saved    map[string][]byte
	next     http.RoundTripper
	requests int
	step     func(what string) error // called before and after each request and each save
	change   func(*http.Response)
}

func newUser(t *testing.T, p *acmetest.Pebble, names ...string) *user {
	t.Helper()
	transport, err := acme.NewTransport(outgoing.Policy{AllowLoopback: true}, vfs.OS(), p.CAPath)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(transport.CloseIdleConnections)
	return &user{t: t, pebble: p, settings: p.Settings(names...), saved: map[string][]byte{}, next: transport, step: undisturbed, change: func(*http.Response) {}}
}

func undisturbed(string) error { return nil }

func (u *user) Load(name string) ([]byte, error) { return u.saved[name], nil }

func (u *user) Save(_ context.Context, name string, data []byte) error {
	if err := u.step("before saving " + name); err != nil {
		return err
	}
	u.saved[name] = data
	return u.step("after saving " + name)
}

func (u *user) RoundTrip(req *http.Request) (*http.Response, error) {
	if err := u.step("before " + req.URL.Path); err != nil {
		return nil, err
	}
	u.requests++
	resp, err := u.next.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	u.change(resp)
	if err := u.step(fmt.Sprint("after ", req.URL.Path, " ", resp.StatusCode)); err != nil {
		return nil, errors.Join(err, resp.Body.Close())
	}
	return resp, nil
}

func (u *user) client() *acme.Client {
	c, err := acme.New(acme.Options{ACME: u.settings, Transport: u, Now: func() time.Time { return time.Now().Add(u.ahead) }, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		u.t.Fatal(err)
	}
	return c
}

// obtain calls Obtain, and checks that the certificate verifies for all configured names.
func (u *user) obtain() (acme.State, *x509.Certificate) {
	u.t.Helper()
	state, err := u.client().Obtain(u.t.Context(), u)
	if err != nil {
		u.t.Fatal(err)
	}
	pair, err := state.Pair()
	if err != nil {
		u.t.Fatal(err)
	}
	between := x509.NewCertPool()
	between.AppendCertsFromPEM(cert.PEM(pair.Issuers...))
	for _, name := range u.settings.Names {
		if _, err := pair.Leaf.Verify(x509.VerifyOptions{DNSName: strings.Replace(name, "*", "any", 1), Roots: u.pebble.Roots(), Intermediates: between}); err != nil {
			u.t.Fatal(err)
		}
	}
	return state, pair.Leaf
}

func (u *user) fails(want *mistake.Mistake) string {
	u.t.Helper()
	_, err := u.client().Obtain(u.t.Context(), u)
	wantMistake(u.t, err, want)
	return err.Error()
}

func wantOrders(t *testing.T, p *acmetest.Pebble, want int) {
	t.Helper()
	if got := p.Orders(); got != want {
		t.Fatalf("the authority has %d orders, want %d", got, want)
	}
}

func TestPebble_WildcardByHookIsCached(t *testing.T) {
	p := acmetest.Start(t)
	u := newUser(t, p, "db.test", "*.db.test")
	_, first := u.obtain()
	if set, removed := p.HookCalls(`"SetTxt","Name":"_acme-challenge.db.test"`), p.HookCalls("RemoveTxt"); set != 2 || removed != 2 {
		t.Errorf("%d records were set and %d removed, want 2", set, removed)
	}
	u.requests, u.settings.Names = 0, []string{"*.DB.test", "db.test"}
	if _, second := u.obtain(); u.requests > 0 || !second.Equal(first) {
		t.Errorf("the second run has made %d requests", u.requests)
	}
}

func TestPebble_HTTPChallenge(t *testing.T) {
	p := acmetest.Start(t)
	u := newUser(t, p, "db.test")
	u.settings.Hook.Path, u.settings.HTTPAddress = "", p.HTTPAddress
	if text := u.fails(mistake.ACMERejected); !strings.Contains(text, "connection refused") {
		t.Errorf("with a closed port: %s", text)
	}
	store := acme.Dir{FS: vfs.OS(), Path: t.TempDir()} // a copy of the store, as another node would have it
	for name, data := range u.saved {
		if err := store.Save(t.Context(), name, data); err != nil {
			t.Fatal(err)
		}
	}
	stop, err := u.client().Listen(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	u.obtain()
	u.settings.Names = []string{"*.db.test"}
	u.fails(mistake.ACMENoChallenge)
}

func TestPebble_PersistentRecordIsShownAndUsed(t *testing.T) {
	p := acmetest.Start(t)
	u := newUser(t, p, "db.test", "*.db.test")
	u.settings.Hook.Path = ""
	text := u.fails(mistake.ACMENoChallenge)
	shown := regexp.MustCompile(`(\S+)\. IN TXT "([^"]+wildcard)"`).FindStringSubmatch(text)
	if shown == nil {
		t.Fatal(text)
	}
	p.SetTXT(shown[1], shown[2])
	state, _ := u.obtain()
	wantOrders(t, p, 1)
	u.ahead, u.settings.Hook = time.Until(state.RenewAt)+time.Minute, p.Hook
	u.obtain()
	if wantOrders(t, p, 2); p.HookCalls("Txt") > 0 {
		t.Error("the hook was preferred to the record")
	}
}

func TestPebble_DNSFailuresKeepTheOrder(t *testing.T) {
	p := acmetest.Start(t)
	u := newUser(t, p, "db.test")
	u.settings.Hook.Path = "false"
	u.fails(mistake.ProgramFailed)
	u.settings.Hook, u.settings.DNSTimeout = p.Hook, time.Second
	// the second resolver never gets the record
	u.settings.Resolvers = []string{p.Resolver, acmetest.Start(t).Resolver}
	u.fails(mistake.ACMERecordMissing)
	u.settings = p.Settings("db.test")
	u.obtain()
	wantOrders(t, p, 1)
	newUser(t, p, "blocked.test").fails(mistake.ACMERejected)
}

// The test simulates a process crash before and after each request and each save. The runs share
// one account, so that its order list spans several pages.
func TestPebble_StopAtEachStepLeavesOneOrder(t *testing.T) {
	p := acmetest.Start(t)
	accounts, tried := map[string][]byte{}, map[string]bool{}
	ids := regexp.MustCompile(`/[^/ ]{16,}|-[0-9a-f]{16}`)
	for stop := 0; ; stop++ {
		u := newUser(t, p, fmt.Sprintf("n%d.test", stop), fmt.Sprintf("*.n%d.test", stop))
		if stop > 8 { // earlier runs interrupt the creation of the account itself
			u.saved = accounts
		}
		ctx, kill := context.WithCancel(t.Context())
		seen, at := map[string]int{}, ""
		u.step = func(what string) error { // identify steps by name, because rejected nonces shift their positions
			what = ids.ReplaceAllString(what, "")
			seen[what]++
			if step := fmt.Sprint(what, " #", seen[what]); at == "" && !tried[step] {
				at, tried[step] = step, true
				kill()
			}
			return ctx.Err()
		}
		_, err := u.client().Obtain(ctx, u)
		if kill(); at == "" {
			if t.Logf("stopped at %d steps", stop); err != nil || stop < 30 {
				t.Fatal(err)
			}
			return
		}
		t.Log(at)
		u.step = undisturbed
		u.obtain()
		if wantOrders(t, p, stop+1); p.HookCalls(fmt.Sprintf(`RemoveTxt","Name":"_acme-challenge.n%d.test`, stop)) < 2 {
			t.Fatal("TXT records were not removed")
		}
	}
}

func TestPebble_LostResponseDoesNotDoubleTheOrder(t *testing.T) {
	p := acmetest.Start(t)
	u := newUser(t, p, "db.test")
	u.step = func(what string) error {
		if what != "after /order-plz 201" {
			return nil
		}
		u.step = undisturbed
		return io.ErrUnexpectedEOF
	}
	u.fails(mistake.ACMEUnreachable)
	u.obtain()
	wantOrders(t, p, 1)
}

func TestPebble_RenewsInTime(t *testing.T) {
	p := acmetest.Start(t)
	for _, days := range []int{6, 45, 90} {
		for _, withARI := range []bool{false, true} {
			u := newUser(t, p, "db.test")
			if u.settings.Profile = fmt.Sprint(days); !withARI {
				u.settings.Directory += "?no-ari"
				u.change = func(resp *http.Response) {
					text, _ := io.ReadAll(resp.Body)
					resp.Body.Close()
					resp.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(text, []byte("renewalInfo"), []byte("other"))))
				}
			}
			state, first := u.obtain()
			life := time.Duration(days) * 24 * time.Hour
			start := first.NotBefore.Add(life / 3 * 2).Add(-time.Second)
			end := start.Add(time.Second)
			if withARI {
				start, end = first.NotBefore.Add(life/4), first.NotBefore.Add(life/3)
				p.SetWindow(first, start, end)
				u.ahead = time.Until(state.AskAt) + time.Minute
				state, _ = u.obtain()
			}
			if state.RenewAt.Before(start) || state.RenewAt.After(end) {
				t.Errorf("%d days, ARI %v: renewal at %v, want %v to %v", days, withARI, state.RenewAt, start, end)
			}
			orders := p.Orders()
			u.ahead = time.Until(state.RenewAt) - time.Hour
			u.obtain()
			wantOrders(t, p, orders)
			u.ahead += 2 * time.Hour
			if _, second := u.obtain(); cert.KeyHash(second) == cert.KeyHash(first) {
				t.Errorf("%d days, ARI %v: not renewed with a new key", days, withARI)
			}
			u.obtain() // by the shifted clock, the new certificate is already old
			wantOrders(t, p, orders+1)
		}
	}
}

func TestPebble_ObeysARateLimit(t *testing.T) {
	p := acmetest.Start(t)
	u := newUser(t, p, "db.test")
	u.change = func(resp *http.Response) {
		if resp.Request.Method == http.MethodPost {
			resp.Body.Close()
			resp.StatusCode, resp.Header = http.StatusTooManyRequests, http.Header{"Content-Type": {"application/problem+json"}, "Retry-After": {"7200"}}
			resp.Body = io.NopCloser(strings.NewReader(`{"type":"urn:ietf:params:acme:error:rateLimited","detail":"too many"}`))
		}
	}
	u.fails(mistake.ACMERateLimit)
	u.change, u.requests, u.ahead = func(*http.Response) {}, 0, 110*time.Minute
	if u.fails(mistake.ACMERateLimit); u.requests > 0 {
		t.Errorf("%d requests within the limit", u.requests)
	}
	u.ahead = 121 * time.Minute
	u.obtain()
}
