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
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/acme"
	"github.com/rookerydb/rookery/internal/server/security/acme/acmetest"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// harness orders certificates from Pebble, the test CA of Let's Encrypt (see package acmetest). It
// also acts as the client's store and transport, so that a test can observe each step and inject
// faults.
type harness struct {
	t           *testing.T
	pebble      *acmetest.Pebble
	settings    config.ACME
	clockOffset time.Duration // added to the client's clock

	// the contents of the store
	saved map[string][]byte
	// the transport that reaches Pebble
	next           http.RoundTripper
	requests       int
	onStep         func(stepName string) error // called before and after each request and each save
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
	pair, err := state.KeyPair()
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

// wantFailure calls Obtain, checks that it fails with the wanted error code, and returns the error
// message.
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

func TestPebble_WildcardCertificateFromDNSHookIsReused(t *testing.T) {
	p := acmetest.Start(t)
	h := newHarness(t, p, "db.test", "*.db.test")
	_, first := h.obtain()
	if set, removed := p.HookCalls(`"SetTxt","Name":"_acme-challenge.db.test"`), p.HookCalls("RemoveTxt"); set != 2 || removed != 2 {
		t.Errorf("%d records were set and %d removed, want 2 of each", set, removed)
	}
	h.requests, h.settings.Names = 0, []string{"*.DB.test", "db.test"}
	if _, second := h.obtain(); h.requests > 0 || !second.Equal(first) {
		t.Errorf("the second Obtain made %d requests, want 0 and the same certificate", h.requests)
	}
}

// The first attempt fails because nothing listens for the challenge yet, and the second succeeds. A
// wildcard name cannot be validated over HTTP.
func TestPebble_HTTPChallenge(t *testing.T) {
	p := acmetest.Start(t)
	h := newHarness(t, p, "db.test")
	h.settings.Hook.Path, h.settings.HTTPAddress = "", p.HTTPAddress
	if text := h.wantFailure(errcode.ACMERejected); !strings.Contains(text, "connection refused") {
		t.Errorf("error with a closed port = %s, want connection refused", text)
	}
	store := acme.Dir{FS: vfs.OS(), Path: t.TempDir()} // a copy of the store, as another node would have it
	for name, data := range h.saved {
		if err := store.Save(t.Context(), name, data); err != nil {
			t.Fatal(err)
		}
	}
	stop, err := h.client().Listen(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	h.obtain()
	h.settings.Names = []string{"*.db.test"}
	h.wantFailure(errcode.ACMENoChallenge)
}

// Without a hook, the first attempt fails with a message that shows the name and the value of the
// dns-persist-01 record. The test extracts both and creates the record, as an operator would. The
// order then succeeds, and the renewal uses the same record although a hook is available by then.
func TestPebble_PersistentRecordIsShownAndUsed(t *testing.T) {
	p := acmetest.Start(t)
	h := newHarness(t, p, "db.test", "*.db.test")
	h.settings.Hook.Path = ""
	text := h.wantFailure(errcode.ACMENoChallenge)
	match := regexp.MustCompile(`(\S+)\. IN TXT "([^"]+wildcard)"`).FindStringSubmatch(text)
	if match == nil {
		t.Fatalf("error = %s, want it to show the persistent record", text)
	}
	p.SetTXT(match[1], match[2])
	state, _ := h.obtain()
	wantOrders(t, p, 1)
	h.clockOffset, h.settings.Hook = time.Until(state.RenewAt)+time.Minute, p.Hook
	h.obtain()
	if wantOrders(t, p, 2); p.HookCalls("Txt") > 0 {
		t.Error("the DNS hook was called, want the persistent record to be used")
	}
}

// The same order is resumed after the hook has failed, and after a record was missing from one
// resolver.
func TestPebble_OrderSurvivesDNSFailures(t *testing.T) {
	p := acmetest.Start(t)
	h := newHarness(t, p, "db.test")
	h.settings.Hook.Path = "false" // the Unix command that always fails
	h.wantFailure(errcode.ProgramFailed)
	h.settings.Hook, h.settings.DNSTimeout = p.Hook, time.Second
	// the second resolver never gets the record
	h.settings.Resolvers = []string{p.Resolver, acmetest.Start(t).Resolver}
	h.wantFailure(errcode.ACMERecordMissing)
	h.settings = p.Settings("db.test")
	h.obtain()
	wantOrders(t, p, 1)
	// This name is on the CA's blocklist.
	newHarness(t, p, "blocked.test").wantFailure(errcode.ACMERejected)
}

// The test simulates a process crash before and after each request and each save. Each run is
// interrupted at the first step that no earlier run was interrupted at, and must then complete with
// only one order. The later runs share one account, so that its order list spans several pages.
//
// The test ends with the first run that has no new step, and fails if there were implausibly few
// steps, fewer than 30.
func TestPebble_StopAtEachStepLeavesOneOrder(t *testing.T) {
	p := acmetest.Start(t)
	sharedStore, tried := map[string][]byte{}, map[string]bool{}
	idPattern := regexp.MustCompile(`/[^/ ]{16,}|-[0-9a-f]{16}`)
	for run := 0; ; run++ {
		h := newHarness(t, p, fmt.Sprintf("n%d.test", run), fmt.Sprintf("*.n%d.test", run))
		if run > 8 { // The runs up to 8 interrupt the creation of the account, so each needs a new one.
			h.saved = sharedStore
		}
		ctx, cancel := context.WithCancel(t.Context())
		seen, stoppedAt := map[string]int{}, ""
		// Identify steps by name and not by position, because Pebble rejects nonces at random,
		// which adds requests. The random IDs in URLs and the hashes in the store's names are
		// removed, so that a step has the same name in every run.
		h.onStep = func(stepName string) error {
			stepName = idPattern.ReplaceAllString(stepName, "")
			seen[stepName]++
			if step := fmt.Sprint(stepName, " #", seen[stepName]); stoppedAt == "" && !tried[step] {
				stoppedAt, tried[step] = step, true
				cancel()
			}
			return ctx.Err()
		}
		_, err := h.client().Obtain(ctx, h)
		if cancel(); stoppedAt == "" {
			if err != nil || run < 30 {
				t.Fatalf("uninterrupted run: error = %v after %d interrupted steps, want no error and at least 30", err, run)
			}
			return
		}
		t.Log(stoppedAt)
		h.onStep = noFault
		h.obtain()
		if wantOrders(t, p, run+1); p.HookCalls(fmt.Sprintf(`RemoveTxt","Name":"_acme-challenge.n%d.test`, run)) < 2 {
			t.Fatal("TXT records were not removed")
		}
	}
}

// The test drops the response to the request that creates the order.
func TestPebble_LostResponseDoesNotDuplicateOrder(t *testing.T) {
	p := acmetest.Start(t)
	h := newHarness(t, p, "db.test")
	h.onStep = func(stepName string) error {
		// /order-plz is Pebble's path for creating an order.
		if stepName != "after /order-plz 201" {
			return nil
		}
		h.onStep = noFault
		return io.ErrUnexpectedEOF
	}
	h.wantFailure(errcode.ACMEUnreachable)
	h.obtain()
	wantOrders(t, p, 1)
}

// The renewal is at two thirds of the lifetime, or within the window that the CA suggests through
// ARI. To simulate a CA without ARI, the test hides renewalInfo in Pebble's directory. It uses a
// different directory URL for that, because the ACME library caches directories by URL.
func TestPebble_RenewsAtScheduledTime(t *testing.T) {
	p := acmetest.Start(t)
	for _, days := range []int{6, 45, 90} {
		for _, withARI := range []bool{false, true} {
			h := newHarness(t, p, "db.test")
			if h.settings.Profile = fmt.Sprint(days); !withARI {
				h.settings.Directory += "?no-ari"
				h.modifyResponse = func(resp *http.Response) {
					text, _ := io.ReadAll(resp.Body)
					resp.Body.Close()
					resp.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(text, []byte("renewalInfo"), []byte("other"))))
				}
			}
			state, first := h.obtain()
			lifetime := time.Duration(days) * 24 * time.Hour
			start := first.NotBefore.Add(lifetime / 3 * 2).Add(-time.Second)
			end := start.Add(time.Second)
			if withARI {
				start, end = first.NotBefore.Add(lifetime/4), first.NotBefore.Add(lifetime/3)
				p.SetRenewalWindow(first, start, end)
				h.clockOffset = time.Until(state.AskAt) + time.Minute
				state, _ = h.obtain()
			}
			if state.RenewAt.Before(start) || state.RenewAt.After(end) {
				t.Errorf("%d days, ARI %v: renewal at %v, want %v to %v", days, withARI, state.RenewAt, start, end)
			}
			orders := p.Orders()
			h.clockOffset = time.Until(state.RenewAt) - time.Hour
			h.obtain()
			wantOrders(t, p, orders)
			h.clockOffset += 2 * time.Hour
			if _, second := h.obtain(); cert.KeyHash(second) == cert.KeyHash(first) {
				t.Errorf("%d days, ARI %v: not renewed with a new key", days, withARI)
			}
			// By the shifted clock, the new certificate is already old, but it must not be renewed
			// again at once.
			h.obtain()
			wantOrders(t, p, orders+1)
		}
	}
}

// The CA rejects a request with a Retry-After of 7200 seconds, which is 120 minutes. After 110
// minutes the client must not send any request yet, and after 121 minutes it must succeed.
func TestPebble_ObeysARateLimit(t *testing.T) {
	p := acmetest.Start(t)
	h := newHarness(t, p, "db.test")
	h.modifyResponse = func(resp *http.Response) {
		if resp.Request.Method == http.MethodPost {
			resp.Body.Close()
			resp.StatusCode, resp.Header = http.StatusTooManyRequests, http.Header{"Content-Type": {"application/problem+json"}, "Retry-After": {"7200"}}
			resp.Body = io.NopCloser(strings.NewReader(`{"type":"urn:ietf:params:acme:error:rateLimited","detail":"too many"}`))
		}
	}
	h.wantFailure(errcode.ACMERateLimit)
	h.modifyResponse, h.requests, h.clockOffset = func(*http.Response) {}, 0, 110*time.Minute
	if h.wantFailure(errcode.ACMERateLimit); h.requests > 0 {
		t.Errorf("sent %d requests while rate limited, want 0", h.requests)
	}
	h.clockOffset = 121 * time.Minute
	h.obtain()
}
