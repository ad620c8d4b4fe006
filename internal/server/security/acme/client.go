package acme

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	protocol "github.com/mholt/acmez/v3/acme"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/errcode"
)

// Options specifies which certificate to order, and how. Transport, Now and Logger are required. Of
// the embedded settings, Directory is the URL of the CA, and Hook, called the hook in this package,
// is an optional operator-supplied program that sets and removes TXT records in the DNS.
type Options struct {
	config.ACME
	Transport http.RoundTripper // see NewTransport
	Now       func() time.Time
	Logger    *slog.Logger
}

// Client orders the certificate for one set of domain names. It is immutable.
type Client struct {
	opts      Options
	resolvers []resolver
}

// dnsNamePattern matches a lower-case domain name with at least two labels, optionally preceded by
// "*.". The last label starts with a letter, which rules out IP addresses. New also checks the
// limit of 253 bytes that the DNS sets for a name.
var dnsNamePattern = regexp.MustCompile(`^(\*\.)?([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)

// New validates the options and returns a client. It sends no request.
func New(opts Options) (*Client, error) {
	if u, err := url.Parse(opts.Directory); err != nil || u.Scheme != "https" || u.Host == "" {
		return nil, errcode.ACMEUnreachable.Errorf("the ACME URL %q must be an https URL", opts.Directory)
	}
	if len(opts.Names) == 0 || len(opts.Names) > namesMax {
		return nil, errcode.ACMEInvalidName.Errorf("a certificate needs 1 to %d names", namesMax)
	}
	opts.Names = slices.Clone(opts.Names)
	for i, name := range opts.Names {
		if opts.Names[i] = unicode15.ToLower(strings.TrimSuffix(name, ".")); len(name) > 253 || !dnsNamePattern.MatchString(opts.Names[i]) {
			return nil, errcode.ACMEInvalidName.Errorf("cannot order a certificate for %q", name)
		}
	}
	slices.Sort(opts.Names)
	opts.Names = slices.Compact(opts.Names)
	c := &Client{opts: opts}
	for _, address := range opts.Resolvers {
		if _, err := netip.ParseAddr(address); err == nil {
			address = net.JoinHostPort(address, "53")
		}
		if _, err := netip.ParseAddrPort(address); err != nil {
			return nil, fmt.Errorf("the resolver %q must be an IP address with an optional port", address)
		}
		c.resolvers = append(c.resolvers, newResolver(address))
	}
	if c.resolvers == nil {
		c.resolvers = []resolver{{"the system's resolver", net.DefaultResolver}}
	}
	return c, nil
}

// StatePrefix is the prefix of the names under which a Store holds State values.
const StatePrefix = "order-"

// StateName returns the name of c's State in a Store. It differs for each combination of CA,
// profile and domain names.
func (c *Client) StateName() string {
	return StatePrefix + shortDigest(c.opts.Directory+" "+c.opts.Profile+" "+strings.Join(c.opts.Names, " "))
}

// accountStoreName returns the name of c's account in a Store. There is one account for each CA.
func (c *Client) accountStoreName() string { return "account-" + shortDigest(c.opts.Directory) }

// shortDigest returns the first 8 bytes of the SHA-256 hash of text, as 16 hexadecimal digits.
func shortDigest(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

// Obtain returns a state with a certificate that is not due for renewal, and orders one if
// necessary. It sends no request unless the saved state is due (see State.IsDue). After an error,
// the next call resumes from the saved state. Calls that share a store must not run concurrently.
func (c *Client) Obtain(ctx context.Context, store Store) (State, error) {
	state, err := LoadState(store, c.StateName())
	if err != nil {
		return state, err
	}
	ctx, cancel := context.WithTimeout(ctx, AttemptTimeout)
	defer cancel()
	a := &attempt{Client: c, store: store, state: state, recorder: &responseRecorder{next: c.opts.Transport}}
	a.ca = &protocol.Client{
		Directory: c.opts.Directory, UserAgent: "rookery", HTTPClient: &http.Client{Transport: a.recorder, Timeout: requestTimeout},
	}
	if err := a.run(ctx); err != nil {
		err = a.classifyError(ctx, err)
		return a.state, err
	}
	return a.state, nil
}

// attempt holds the state of one call to Obtain.
type attempt struct {
	*Client
	store    Store
	state    State
	recorder *responseRecorder
	ca       *protocol.Client
	account  protocol.Account
}

// run first asks the CA again when to renew the certificate, if the time State.AskAt has come. It
// then completes an order, if one is in progress or the certificate is missing or due for renewal.
func (a *attempt) run(ctx context.Context) error {
	s, now := &a.state, a.opts.Now()
	if s.Order == nil && now.Before(s.RenewAt) && !now.Before(s.AskAt) {
		if err := a.scheduleRenewal(ctx); err != nil {
			return err
		}
	}
	if s.Order == nil && now.Before(s.RenewAt) {
		return nil
	}
	if now.Before(s.NotBefore) {
		return errcode.ACMERateLimit.Errorf("the authority accepts no orders before %s", s.NotBefore.Format(time.RFC3339))
	}
	if err := a.ensureAccount(ctx); err != nil {
		return err
	}
	if err := a.runOrder(ctx); err != nil {
		return err
	}
	return a.scheduleRenewal(ctx)
}

func (a *attempt) save(ctx context.Context) error {
	return saveJSON(ctx, a.store, a.StateName(), a.state)
}

// ensureAccount finds or creates the ACME account. It saves the account key before registering it.
// The same key always yields the same account (RFC 8555, section 7.3.1), and registering it again
// also recreates an account that the CA has lost.
func (a *attempt) ensureAccount(ctx context.Context) error {
	var saved account
	err := loadJSON(a.store, a.accountStoreName(), &saved)
	if err == nil && saved.Key == nil {
		if saved.Key, err = newKey(); err == nil {
			err = saveJSON(ctx, a.store, a.accountStoreName(), saved)
		}
	}
	if err != nil {
		return err
	}
	request := protocol.Account{TermsOfServiceAgreed: true}
	if request.PrivateKey, err = parseKey(saved.Key); err != nil {
		return err
	}
	if a.opts.Email != "" {
		request.Contact = []string{"mailto:" + a.opts.Email}
	}
	a.account, err = a.ca.NewAccount(ctx, request)
	return err
}

// classifyError converts err to a *errcode.Error if it recognizes the cause. If err is a rate
// limit, it also saves the time at which the limit ends.
func (a *attempt) classifyError(ctx context.Context, err error) error {
	if _, classified := errors.AsType[*errcode.Error](err); classified || ctx.Err() != nil {
		return err
	}
	problem, isProblem := errors.AsType[protocol.Problem](err)
	if isProblem && problem.Type == protocol.ProblemTypeRateLimited {
		wait := a.recorder.retryAfter(a.opts.Now())
		if wait <= 0 {
			wait = rateLimitWaitDefault
		}
		a.state.NotBefore = a.opts.Now().Add(min(wait, rateLimitWaitMax))
		return errors.Join(errcode.ACMERateLimit.Errorf("the authority accepts no orders before %s (%s)",
			a.state.NotBefore.Format(time.RFC3339), describeProblem(&problem)),
			a.save(ctx))
	}
	if isProblem {
		return errcode.ACMERejected.Errorf("the authority rejected the request (%s)", describeProblem(&problem))
	}
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		return errcode.ACMEUnreachable.Errorf("cannot reach %s (%v)", urlErr.URL, urlErr.Err)
	}
	if !a.recorder.looksLikeACME() {
		return errcode.ACMEUnreachable.Errorf("%s does not respond like an ACME server (%.200s)", a.opts.Directory, err)
	}
	return err
}

func describeProblem(p *protocol.Problem) string {
	if p == nil {
		return "no reason given"
	}
	texts := []string{p.Detail}
	for _, sub := range p.Subproblems {
		texts = append(texts, sub.Detail)
	}
	return fmt.Sprintf("%.500s", strings.Join(texts, "; "))
}

// poll calls done, with exponential backoff, until it returns true or an error, or until ctx is
// canceled.
func poll(ctx context.Context, done func() (bool, error)) error {
	backoff := retry.Backoff{Min: pollIntervalFirst, Max: pollIntervalMax}
	for pause := pollIntervalFirst; ; pause = backoff.Next(pause) {
		if ok, err := done(); ok || err != nil {
			return err
		}
		if err := retry.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}
