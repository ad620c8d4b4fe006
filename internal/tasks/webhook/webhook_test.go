package webhook_test

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
	"github.com/rookerydb/rookery/internal/tasks/webhook"
)

// secret is the example secret from the Standard Webhooks libraries.
const secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

type secrets map[string]string

func (s secrets) Secret(name string) (redact.Value, error) {
	if value, ok := s[name]; ok {
		return redact.New(value), nil
	}
	return redact.Value{}, fmt.Errorf("secret %q does not exist", name)
}

// fixture runs a webhook in a synctest bubble, without a network, and records the events. It plays
// three roles: the webhook.Worker that supplies the batches, and the receiver's net.Listener and
// http.Handler.
type fixture struct {
	def     state.Subscription
	options webhook.Options
	// one-letter document IDs; a trailing "!" marks a document that has failed before, and so has
	// Try 2
	batches [][]string
	// respond writes the receiver's response to a request with the given concatenated document IDs.
	// If it is nil, the response is an empty 200.
	respond     func(w http.ResponseWriter, r *http.Request, ids string)
	fencedAfter time.Duration // when another node takes over the subscription; 0 means never

	conns  chan net.Conn
	start  time.Time
	mu     sync.Mutex // guards the fields below
	events []string
	// reported holds the errors passed to Report, and the error and delay of each failure passed to
	// Ack.
	reported []string
	requests []*http.Request
	bodies   []string
}

// newFixture returns a fixture that delivers batches, signed with the secret "new". The secret
// "old" is valid too, "password" lacks the prefix whsec_, and "short" has too few bytes. The path
// and the query of the URL contain tokens that no error may quote.
//
// The hosts local.test and link.test resolve to a loopback and a link-local address, which the
// policy refuses. Every connection is an in-memory pipe to the fixture.
func newFixture(batches ...[]string) *fixture {
	fx := &fixture{batches: batches}
	fx.def = state.Subscription{ID: 7, Name: `"orders"`}
	fx.def.Webhook = &state.Webhook{URL: "http://receiver.test/hooks/path-token?key=query-token", SecretName: "new"}
	fx.options = webhook.Options{
		Database: "Shop", DatabaseID: "id", Jitter: func() float64 { return 0 },
		Secrets: secrets{
			"new": secret + "\n", "old": "whsec_" + base64.StdEncoding.EncodeToString(make([]byte, 32)),
			"password": secret[len("whsec_"):], "short": "whsec_c2hvcnQ=",
		},
		Policy: egress.Policy{
			Resolve: func(_ context.Context, host string) ([]netip.Addr, error) {
				return []netip.Addr{
					netip.MustParseAddr(cmp.Or(map[string]string{"local.test": "127.0.0.1", "link.test": "169.254.7.7"}[host], "192.0.2.1")),
				}, nil
			},
			Connect: func(context.Context, string, string) (net.Conn, error) {
				clientEnd, serverEnd := net.Pipe()
				fx.conns <- serverEnd
				return clientEnd, nil
			},
		},
	}
	return fx
}

// run runs the webhook for at most an hour, and returns the recorded events. "ab@3" is a request
// with the documents a and b after 3 seconds, and "ack -b" is an acknowledgement in which b failed.
//
// It also checks that no error leaks the signing secret, a token from the URL, or the word
// "private", which tests put into responses that must not be quoted.
func (fx *fixture) run(t *testing.T) string {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		fx.conns, fx.start = make(chan net.Conn), time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		receiver := &http.Server{Handler: fx}
		go func() { _ = receiver.Serve(fx) }()
		if gone, ok := errors.AsType[*webhook.GoneError](webhook.Run(ctx, fx.def, fx, fx.options)); ok {
			fx.record("disabled: " + gone.Reason)
		}
		receiver.Close()
	})
	all := strings.Join(append(fx.reported, fx.events...), " ")
	if strings.Contains(all, "-token") || strings.Contains(all, secret[len("whsec_"):]) || strings.Contains(all, "private") {
		t.Errorf("a secret was leaked: %s", all)
	}
	return strings.Join(fx.events, ", ")
}

// wantEvents runs the webhook and checks its events. wantReported must be a substring of the errors
// in fx.reported; if it is empty, there must be no errors.
func (fx *fixture) wantEvents(t *testing.T, events, wantReported string) {
	t.Helper()
	if got := fx.run(t); got != events {
		t.Errorf("got  %s\nwant %s", got, events)
	}
	if got := strings.Join(fx.reported, "\n"); !strings.Contains(got, wantReported) || wantReported == "" && got != "" {
		t.Errorf("reported errors = %.300q, want them to contain %q (or none, if that is empty)", got, wantReported)
	}
}

func (fx *fixture) record(event string) {
	fx.mu.Lock()
	defer fx.mu.Unlock()
	fx.events = append(fx.events, event)
}

func (fx *fixture) Accept() (net.Conn, error) {
	if conn, ok := <-fx.conns; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (fx *fixture) Close() error   { close(fx.conns); return nil }
func (fx *fixture) Addr() net.Addr { return &net.TCPAddr{} }

func (fx *fixture) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	var message struct {
		Data struct {
			Items []struct{ Item struct{ Name string } }
		}
	}
	_ = json.Unmarshal(body, &message)
	ids := ""
	for _, entry := range message.Data.Items {
		ids += entry.Item.Name
	}
	fx.record(fmt.Sprintf("%s@%v", ids, time.Since(fx.start).Seconds()))
	fx.mu.Lock()
	fx.requests, fx.bodies = append(fx.requests, r), append(fx.bodies, string(body))
	fx.mu.Unlock()
	if fx.respond != nil {
		fx.respond(w, r, ids)
	}
}

func (fx *fixture) Next(context.Context) (*subscription.Batch, error) {
	if len(fx.batches) == 0 {
		return nil, io.EOF
	}
	batch := &subscription.Batch{ID: strconv.Itoa(len(fx.batches)), Includes: []byte(`{"c/1":{}}`)}
	for _, id := range fx.batches[0] {
		item := subscription.Item{ID: id[:1], ChangeVector: "A:1", Data: fmt.Appendf(nil, `{"Name":%q}`, id[:1]), Try: len(id)}
		batch.Items = append(batch.Items, item)
	}
	fx.batches = fx.batches[1:]
	return batch, nil
}

func (fx *fixture) Ack(_ context.Context, _ string, failed []subscription.Failure) error {
	event := "ack"
	for _, f := range failed {
		event += " -" + f.ID
		fx.reported = append(fx.reported, fmt.Sprint(f.Error, " ", f.RetryAfter))
	}
	fx.record(event)
	return nil
}

func (fx *fixture) Confirm(context.Context) error {
	if fx.fencedAfter > 0 && time.Since(fx.start) >= fx.fencedAfter {
		return errors.New("fenced")
	}
	return nil
}

func (fx *fixture) Report(err error) {
	if err != nil {
		fx.reported = append(fx.reported, err.Error())
	}
}

// respondWith makes the receiver send the given responses, each as "status body", and status 200
// afterwards. "status/n" sets Retry-After to n, "hang" never responds, and "raw" sends the body
// without HTTP framing.
func (fx *fixture) respondWith(list ...string) *fixture {
	var mu sync.Mutex
	fx.respond = func(w http.ResponseWriter, r *http.Request, _ string) {
		mu.Lock()
		response := "200"
		if len(list) > 0 {
			response, list = list[0], list[1:]
		}
		mu.Unlock()
		code, body, _ := strings.Cut(response, " ")
		code, retryAfter, _ := strings.Cut(code, "/")
		status, err := strconv.Atoi(code)
		switch {
		case code == "hang":
			<-r.Context().Done()
		case err != nil:
			conn, _, _ := http.NewResponseController(w).Hijack()
			_, _ = io.WriteString(conn, body)
			conn.Close()
		default:
			w.Header().Set("Retry-After", retryAfter)
			w.Header().Set("Location", "http://receiver.test/elsewhere")
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body)
		}
	}
	return fx
}

func batchOf(list ...string) []string { return list }

func TestSignature_MatchesStandardWebhooks(t *testing.T) {
	got, err := webhook.Sign(secrets{"s": secret}, "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330", `{"test": 2432232314}`, "s")
	if want := "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="; got != want || err != nil {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

// The first three requests contain document "a": one that gets status 503, its retry a second
// later, and a redelivery in another batch. They share a message ID, and the request with b has
// another. Each request is signed with both secrets and with its own timestamp.
func TestRun_SignsRetriesWithSameMessageID(t *testing.T) {
	fx := newFixture(batchOf("a"), batchOf("a!"), batchOf("b")).respondWith("503")
	fx.def.Webhook.PreviousSecretName = "old"
	fx.wantEvents(t, "a@0, a@1, ack, a@1, ack, b@1, ack", "503 Service Unavailable")
	id := func(i int) string { return fx.requests[i].Header.Get("Webhook-Id") }
	if id(0) != id(1) || id(0) != id(2) || id(0) == id(3) || strings.Contains(id(0), ".") {
		t.Errorf("message IDs = %s, %s, %s and %s; want no dots, and only the last to differ", id(0), id(1), id(2), id(3))
	}
	for i, r := range fx.requests {
		timestamp := strconv.FormatInt(fx.start.Unix()+int64(min(i, 1)), 10)
		want, _ := webhook.Sign(fx.options.Secrets, id(i), timestamp, fx.bodies[i], "new", "old")
		if got := r.Header.Get("Webhook-Signature"); got != want || strings.Count(got, "v1,") != 2 || r.Header.Get("Webhook-Timestamp") != timestamp {
			t.Errorf("request %d has %v, want the signature %s", i, r.Header, want)
		}
	}
	const want = `{"type":"rookery.documents","timestamp":"2000-01-01T00:00:00.0000000Z","data":{"Subscription":"\"orders\"","Database":"Shop","Items":[{"Item":{"Name":"a"},"Try":1}],"Includes":{"c/1":{}}}}`
	if fx.bodies[0] != want || fx.bodies[1] != want {
		t.Errorf("request bodies = %q, want the first two to equal %q", fx.bodies, want)
	}
}

// Each case posts one batch with the documents a and b. It gives the expected events (see
// fixture.run), a substring of the reported errors, and the receiver's responses (see respondWith).
func TestRun_RetriesOrFailsDocumentsByResponse(t *testing.T) {
	check := func(events, reported string, responses ...string) {
		t.Helper()
		fx := newFixture(batchOf("a", "b")).respondWith(responses...)
		fx.def.Retries = 2
		fx.wantEvents(t, events, reported)
	}
	large := strings.Repeat(" x", 600_000)
	check("ab@0, ack", "", "204")
	check("ab@0, ack", "", `200 {"Failed":0}`)
	check("ab@0, ack", "", "200 "+large)
	check("ab@0, ack -b", "no stock 1m0s", `200 {"Failed":[{"Id":"B","Error":"no stock","RetryAfter":"00:01:00"}]}`)
	// A Failed list that cannot be understood acknowledges nothing.
	check("ab@0, ab@1, ack", "each entry of Failed", `200 {"Failed":[{"id":"b"}]}`)
	check("ab@0, ab@1, ack", "is not JSON of at most", `200 {"Failed":[{"Id":"b","Error":"`+large+`"}]}`)
	check("ab@0, ab@1, ack", "unexpected EOF", "raw HTTP/1.1 200 OK\r\nContent-Length: 50\r\n\r\n{")
	// After a rejection, the documents are posted one by one, and a document fails only if it is
	// rejected again. Status 401 would be the same for each document, so all fail at once.
	check("ab@0, a@0, b@0, ack -b", `receiver.test responded with 422 Unprocessable Entity for document "b": no ***, no ***`,
		"413", "200", `422 {"Error":"no /hooks/path-token, no query-token"}`)
	check("ab@0, ack -a -b", "401 Unauthorized", "401 private")
	check(`ab@0, disabled: receiver.test responded with 410 Gone for 2 documents, starting with "a"`, "", "410")
	// None of these responses counts as a failed delivery: the same request is repeated after a
	// pause.
	check("ab@0, ab@1, ab@3, ab@7, ab@15, ab@31, ack", "next try at 2000-01-01T00:00:31Z", "502 private", "503", "504", "408", "429")
	check("ab@0, ab@90, ab@92, ack", "429", "429/90", "503/1")
	check("ab@0, ab@1, ack", "redirects are not followed", "307")
	check("ab@0, ab@31, ack", "timed out after 30s", "hang")
	check("ab@0, ab@1, ack", "no response from receiver.test", "raw private banner\r\n")
}

// The receiver responds with 500 to every request that contains the document x. If the subscription
// has a retry limit, x fails after three such responses, or after one if it has failed before. In
// the last case every request fails, so the backoff keeps growing, and only 6 of 100 documents are
// given up within an hour.
func TestRun_FailsDocumentThatAlwaysCausesStatus500(t *testing.T) {
	newPoisonedFixture := func(retries int, batches ...[]string) *fixture {
		fx := newFixture(batches...)
		fx.def.Retries, fx.def.RetryAfterMax = retries, 20*time.Minute
		fx.respond = func(w http.ResponseWriter, _ *http.Request, ids string) {
			if strings.Contains(ids, "x") {
				w.WriteHeader(http.StatusInternalServerError)
			}
		}
		return fx
	}
	newPoisonedFixture(3, batchOf("x"), batchOf("a"), batchOf("x!"), batchOf("b")).wantEvents(t, "x@0, x@1, x@3, ack -x, a@3, ack, x@3, ack -x, b@3, ack", "500")
	newPoisonedFixture(3, batchOf("a", "x", "b")).wantEvents(t, "axb@0, axb@1, axb@3, a@3, x@3, x@4, x@6, b@6, ack -x", "500")
	if got := newPoisonedFixture(0, batchOf("x")).run(t); strings.Contains(got, "ack") {
		t.Errorf("events without Retries = %s, want no acknowledgement", got)
	}
	var many [][]string
	for range 100 {
		many = append(many, batchOf("x"))
	}
	if got := newPoisonedFixture(3, many...).run(t); strings.Count(got, "ack") != 6 {
		t.Errorf("events of an hour in which every request fails = %s, want 6 acknowledgements", got)
	}
}

// Jitter shortens the pauses of 10 and then 20 seconds by a tenth. The request that is due after 63
// seconds is not sent, because another node has taken over.
func TestRun_BacksOffWithJitterUntilFenced(t *testing.T) {
	fx := newFixture(batchOf("a")).respondWith("503", "503", "503", "503", "503")
	fx.def.RetryAfter, fx.def.RetryAfterMax, fx.fencedAfter = 10*time.Second, 20*time.Second, time.Minute
	fx.options.Jitter = func() float64 { return 0.5 }
	fx.wantEvents(t, "a@0, a@9, a@27, a@45", "503")
}

func TestRun_SendsNothingIfAddressOrSecretIsRefused(t *testing.T) {
	wantNotSent := func(w state.Webhook, reported string) {
		t.Helper()
		fx := newFixture(batchOf("a"))
		w.URL = cmp.Or(w.URL, fx.def.Webhook.URL)
		fx.def.Webhook, fx.def.Retries, fx.fencedAfter = &w, 1, 10*time.Second
		fx.wantEvents(t, "", reported)
	}
	wantNotSent(state.Webhook{URL: "http://local.test/path-token"}, "Outgoing.AllowLoopback=true")
	wantNotSent(state.Webhook{URL: "http://link.test/path-token"}, "link-local")
	wantNotSent(state.Webhook{SecretName: "missing"}, `secret "missing" does not exist`)
	wantNotSent(state.Webhook{SecretName: "new", PreviousSecretName: "missing"}, `secret "missing" does not exist`)
	wantNotSent(state.Webhook{SecretName: "password"}, "is not whsec_ followed by")
	wantNotSent(state.Webhook{SecretName: "short"}, "24 or more bytes")
}

func TestCheck_RejectsInvalidDefinitionWithoutQuotingIt(t *testing.T) {
	for _, w := range []state.Webhook{
		{URL: "private.test/hook"},
		{URL: "ftp://private.test"},
		{URL: "http:///private"},
		{URL: "http://a.test/%private"},
		{URL: "https://me:private@a.test"},
		{URL: "http://a.test", SecretName: "whsec_private"},
		{URL: "http://a.test", SecretName: "a", PreviousSecretName: "whsec_private"},
	} {
		if err := webhook.Check(&w); err == nil || strings.Contains(err.Error(), "private") {
			t.Errorf("Check(%+v) = %v, want an error that does not quote the value", w, err)
		}
	}
}

func TestRetryAfter_IsLimited(t *testing.T) {
	for header, want := range map[string]time.Duration{"7": 7 * time.Second, "86400": time.Hour} {
		if got := webhook.ParseRetryAfter(header, time.Time{}); got != want {
			t.Errorf("ParseRetryAfter(%q) = %v, want %v", header, got, want)
		}
	}
}

// FuzzResponse checks that any response yields failures that the subscription accepts.
func FuzzResponse(f *testing.F) {
	for _, seed := range []string{
		`{"Failed":[{"Id":"A","Error":"e","RetryAfter":"999.00:00:00"}]}`, `{"Failed":[1,null]}`, `{"Failed":`, `["Error"]`, `"Error"`, `{"Error":"x"}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		webhook.ParseErrorMessage(body)
		failed, _ := webhook.ParseFailures(body, []subscription.Item{{ID: "a"}})
		for _, failure := range failed {
			if failure.ID != "a" || failure.RetryAfter < 0 || failure.RetryAfter > 30*24*time.Hour {
				t.Errorf("invalid failure %+v, want document a and a delay of 0 to 30 days", failure)
			}
		}
	})
}
