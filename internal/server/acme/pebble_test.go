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

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/acme"
	"github.com/rookerydb/rookery/internal/server/acme/acmetest"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/errcode"
)

// harness orders certificates from Pebble. It also acts as the client's store and transport, so
// that a test can observe each step and inject faults.
type harness struct {
	t           *testing.T
	pebble      *acmetest.Pebble
	settings    config.ACME
	clockOffset time.Duration // added to the client's clock

	saved          map[string][]byte
	next           http.RoundTripper
	requests       int
	onStep         func(what string) error // called before and after each request and each save
	modifyResponse func(*http.Response)
}

func newHarness(t *testing.T, p *acmetest.Pebble, names ...string) *harness {
	t.Helper()
	transport, err := acme.NewTransport(egress.Policy{AllowLoopback: true}, vfs.OS(), p.CAPath)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(transport.CloseIdleConnections)
	return &harness{
		t: t, pebble: p, settings: p.Settings(names...), saved: map[string][]byte{}, next: transport, onStep: noFault, modifyResponse: func(*http.Response) {},
	}
}

func noFault(string) error { return nil }

func (h *harness) Load(name string) ([]byte, error) { return h.saved[name], nil }

func (h *harness) Save(_ context.Context, name string, data []byte) error {
	if err := h.onStep("before saving " + name); err != nil {
		return err
	}
	h.saved[name] = data
	return h.onStep("after saving " + name)
}

func (h *harness) RoundTrip(req *http.Request) (*http.Response, error) {
	if err := h.onStep("before " + req.URL.Path); err != nil {
		return nil, err
	}
	h.requests++
	resp, err := h.next.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	h.modifyResponse(resp)
	if err := h.onStep(fmt.Sprint("after ", req.URL.Path, " ", resp.StatusCode)); err != nil {
		return nil, errors.Join(err, resp.Body.Close())
	}
	return resp, nil
}

func (h *harness) client() *acme.Client {
	c, err := acme.New(acme.Options{
		ACME: h.settings, Transport: h, Now: func() time.Time { return time.Now().Add(h.clockOffset) }, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		h.t.Fatal(err)
	}
	return c
}

// obtain calls Obtain, and checks that the certificate verifies for all configured names.
func (h *harness) obtain() (acme.State, *x509.Certificate) {
	h.t.Helper()
	state, err := h.client().Obtain(h.t.Context(), h)
	if err != nil {
		h.t.Fatal(err)
	}
	pair, err := state.Pair()
	if err != nil {
		h.t.Fatal(err)
	}
	intermediates := x509.NewCertPool()
	intermediates.AppendCertsFromPEM(cert.PEM(pair.Issuers...))
	for _, name := range h.settings.Names {
		if _, err := pair.Leaf.Verify(x509.VerifyOptions{
			DNSName: strings.Replace(name, "*", "any", 1), Roots: h.pebble.Roots(), Intermediates: intermediates,
		}); err != nil {
			h.t.Fatal(err)
		}
	}
	return state, pair.Leaf
}

func (h *harness) wantFailure(want *errcode.Descriptor) string {
	h.t.Helper()
	_, err := h.client().Obtain(h.t.Context(), h)
	wantErrorCode(h.t, err, want)
	return err.Error()
}

func wantOrders(t *testing.T, p *acmetest.Pebble, want int) {
	t.Helper()
	if got := p.Orders(); got != want {
		t.Fatalf("the CA has %d orders, want %d", got, want)
	}
}

func TestPebble_WildcardByHookIsCached(t *testing.T) {
	p := acmetest.Start(t)
	u := newHarness(t, p, "db.test", "*.db.test")
	_, first := u.obtain()
	if set, removed := p.HookCalls(`"SetTxt","Name":"_acme-challenge.db.test"`), p.HookCalls("RemoveTxt"); set != 2 || removed != 2 {
		t.Errorf("%d records were set and %d removed, want 2", set, removed)
	}
	u.requests, u.settings.Names = 0, []string{"*.DB.test", "db.test"}
	if _, second := u.obtain(); u.requests > 0 || !second.Equal(first) {
		t.Errorf("the second Obtain made %d requests, want 0 and the same certificate", u.requests)
	}
}

func TestPebble_HTTPChallenge(t *testing.T) {
	p := acmetest.Start(t)
	u := newHarness(t, p, "db.test")
	u.settings.Hook.Path, u.settings.HTTPAddress = "", p.HTTPAddress
	if text := u.wantFailure(errcode.ACMERejected); !strings.Contains(text, "connection refused") {
		t.Errorf("error with a closed port = %s, want connection refused", text)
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
	u.wantFailure(errcode.ACMENoChallenge)
}

func TestPebble_PersistentRecordIsShownAndUsed(t *testing.T) {
	p := acmetest.Start(t)
	u := newHarness(t, p, "db.test", "*.db.test")
	u.settings.Hook.Path = ""
	text := u.wantFailure(errcode.ACMENoChallenge)
	shown := regexp.MustCompile(`(\S+)\. IN TXT "([^"]+wildcard)"`).FindStringSubmatch(text)
	if shown == nil {
		t.Fatal(text)
	}
	p.SetTXT(shown[1], shown[2])
	state, _ := u.obtain()
	wantOrders(t, p, 1)
	u.clockOffset, u.settings.Hook = time.Until(state.RenewAt)+time.Minute, p.Hook
	u.obtain()
	if wantOrders(t, p, 2); p.HookCalls("Txt") > 0 {
		t.Error("the DNS hook was called, want the persistent record to be used")
	}
}

func TestPebble_OrderSurvivesDNSFailures(t *testing.T) {
	p := acmetest.Start(t)
	u := newHarness(t, p, "db.test")
	u.settings.Hook.Path = "false"
	u.wantFailure(errcode.ProgramFailed)
	u.settings.Hook, u.settings.DNSTimeout = p.Hook, time.Second
	// the second resolver never gets the record
	u.settings.Resolvers = []string{p.Resolver, acmetest.Start(t).Resolver}
	u.wantFailure(errcode.ACMERecordMissing)
	u.settings = p.Settings("db.test")
	u.obtain()
	wantOrders(t, p, 1)
	newHarness(t, p, "blocked.test").wantFailure(errcode.ACMERejected)
}

// The test simulates a process crash before and after each request and each save. The runs share
// one account, so that its order list spans several pages.
func TestPebble_StopAtEachStepLeavesOneOrder(t *testing.T) {
	p := acmetest.Start(t)
	accounts, tried := map[string][]byte{}, map[string]bool{}
	ids := regexp.MustCompile(`/[^/ ]{16,}|-[0-9a-f]{16}`)
	for stop := 0; ; stop++ {
		u := newHarness(t, p, fmt.Sprintf("n%d.test", stop), fmt.Sprintf("*.n%d.test", stop))
		if stop > 8 { // earlier runs interrupt the creation of the account itself
			u.saved = accounts
		}
		ctx, kill := context.WithCancel(t.Context())
		seen, at := map[string]int{}, ""
		// identify steps by name, because rejected nonces shift their positions
		u.onStep = func(what string) error {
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
		u.onStep = noFault
		u.obtain()
		if wantOrders(t, p, stop+1); p.HookCalls(fmt.Sprintf(`RemoveTxt","Name":"_acme-challenge.n%d.test`, stop)) < 2 {
			t.Fatal("TXT records were not removed")
		}
	}
}

func TestPebble_LostResponseDoesNotDuplicateOrder(t *testing.T) {
	p := acmetest.Start(t)
	u := newHarness(t, p, "db.test")
	u.onStep = func(what string) error {
		if what != "after /order-plz 201" {
			return nil
		}
		u.onStep = noFault
		return io.ErrUnexpectedEOF
	}
	u.wantFailure(errcode.ACMEUnreachable)
	u.obtain()
	wantOrders(t, p, 1)
}

func TestPebble_RenewsInTime(t *testing.T) {
	p := acmetest.Start(t)
	for _, days := range []int{6, 45, 90} {
		for _, withARI := range []bool{false, true} {
			u := newHarness(t, p, "db.test")
			if u.settings.Profile = fmt.Sprint(days); !withARI {
				u.settings.Directory += "?no-ari"
				u.modifyResponse = func(resp *http.Response) {
					text, _ := io.ReadAll(resp.Body)
					resp.Body.Close()
					resp.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(text, []byte("renewalInfo"), []byte("other"))))
				}
			}
			state, first := u.obtain()
			lifetime := time.Duration(days) * 24 * time.Hour
			start := first.NotBefore.Add(lifetime / 3 * 2).Add(-time.Second)
			end := start.Add(time.Second)
			if withARI {
				start, end = first.NotBefore.Add(lifetime/4), first.NotBefore.Add(lifetime/3)
				p.SetWindow(first, start, end)
				u.clockOffset = time.Until(state.AskAt) + time.Minute
				state, _ = u.obtain()
			}
			if state.RenewAt.Before(start) || state.RenewAt.After(end) {
				t.Errorf("%d days, ARI %v: renewal at %v, want %v to %v", days, withARI, state.RenewAt, start, end)
			}
			orders := p.Orders()
			u.clockOffset = time.Until(state.RenewAt) - time.Hour
			u.obtain()
			wantOrders(t, p, orders)
			u.clockOffset += 2 * time.Hour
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
	u := newHarness(t, p, "db.test")
	u.modifyResponse = func(resp *http.Response) {
		if resp.Request.Method == http.MethodPost {
			resp.Body.Close()
			resp.StatusCode, resp.Header = http.StatusTooManyRequests, http.Header{"Content-Type": {"application/problem+json"}, "Retry-After": {"7200"}}
			resp.Body = io.NopCloser(strings.NewReader(`{"type":"urn:ietf:params:acme:error:rateLimited","detail":"too many"}`))
		}
	}
	u.wantFailure(errcode.ACMERateLimit)
	u.modifyResponse, u.requests, u.clockOffset = func(*http.Response) {}, 0, 110*time.Minute
	if u.wantFailure(errcode.ACMERateLimit); u.requests > 0 {
		t.Errorf("sent %d requests while rate limited, want 0", u.requests)
	}
	u.clockOffset = 121 * time.Minute
	u.obtain()
}
