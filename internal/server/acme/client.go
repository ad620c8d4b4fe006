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
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/errcode"
)

// Options specifies which certificate to order, and how. All fields are required.
type Options struct {
	config.ACME
	Transport http.RoundTripper // see NewTransport
	Now       func() time.Time
	Logger    *slog.Logger
}

// Client orders the certificate for one set of domain names. It is immutable.
type Client struct {
	o         Options
	resolvers []resolver
}

var dnsName = regexp.MustCompile(`^(\*\.)?([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)

// New validates the options and returns a client. It sends no request.
func New(o Options) (*Client, error) {
	if u, err := url.Parse(o.Directory); err != nil || u.Scheme != "https" || u.Host == "" {
		return nil, errcode.ACMEUnreachable.Errorf("the ACME URL %q is not an https URL", o.Directory)
	}
	if len(o.Names) == 0 || len(o.Names) > namesMax {
		return nil, errcode.ACMEName.Errorf("a certificate needs 1 to %d names", namesMax)
	}
	o.Names = slices.Clone(o.Names)
	for i, name := range o.Names {
		if o.Names[i] = strings.ToLower(strings.TrimSuffix(name, ".")); len(name) > 253 || !dnsName.MatchString(o.Names[i]) {
			return nil, errcode.ACMEName.Errorf("cannot order a certificate for %q", name)
		}
	}
	slices.Sort(o.Names)
	o.Names = slices.Compact(o.Names)
	c := &Client{o: o}
	for _, address := range o.Resolvers {
		if _, err := netip.ParseAddr(address); err == nil {
			address = net.JoinHostPort(address, "53")
		}
		if _, err := netip.ParseAddrPort(address); err != nil {
			return nil, fmt.Errorf("the resolver %q is not an IP address with an optional port", address)
		}
		c.resolvers = append(c.resolvers, resolverAt(address))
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
	return StatePrefix + digest(c.o.Directory+" "+c.o.Profile+" "+strings.Join(c.o.Names, " "))
}

func (c *Client) accountName() string { return "account-" + digest(c.o.Directory) }

func digest(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

// Obtain returns a state with a certificate that is not due for renewal, and orders one if
// necessary. It sends no request unless the saved state is due (see State.Due). After an error, the
// next call resumes from the saved state. Calls that share a store must not run concurrently.
func (c *Client) Obtain(ctx context.Context, store Store) (State, error) {
	state, err := LoadState(store, c.StateName())
	if err != nil {
		return state, err
	}
	ctx, cancel := context.WithTimeout(ctx, AttemptTimeout)
	defer cancel()
	a := &attempt{Client: c, store: store, state: state, recorder: &responseRecorder{next: c.o.Transport}}
	a.ca = &protocol.Client{
		Directory: c.o.Directory, UserAgent: "rookery", HTTPClient: &http.Client{Transport: a.recorder, Timeout: requestTimeout},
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

func (a *attempt) run(ctx context.Context) error {
	s, now := &a.state, a.o.Now()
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
	if err := a.order(ctx); err != nil {
		return err
	}
	return a.scheduleRenewal(ctx)
}

func (a *attempt) save(ctx context.Context) error { return save(ctx, a.store, a.StateName(), a.state) }

// ensureAccount finds or creates the ACME account. It saves the account key before registering it.
// The same key always yields the same account (RFC 8555, section 7.3.1), and registering it again
// also recreates an account that the CA has lost.
func (a *attempt) ensureAccount(ctx context.Context) error {
	var saved account
	err := load(a.store, a.accountName(), &saved)
	if err == nil && saved.Key == nil {
		if saved.Key, err = newKey(); err == nil {
			err = save(ctx, a.store, a.accountName(), saved)
		}
	}
	if err != nil {
		return err
	}
	wanted := protocol.Account{TermsOfServiceAgreed: true}
	if wanted.PrivateKey, err = parseKey(saved.Key); err != nil {
		return err
	}
	if a.o.Email != "" {
		wanted.Contact = []string{"mailto:" + a.o.Email}
	}
	a.account, err = a.ca.NewAccount(ctx, wanted)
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
		wait := a.recorder.retryAfter(a.o.Now())
		if wait <= 0 {
			wait = rateLimitWaitDefault
		}
		a.state.NotBefore = a.o.Now().Add(min(wait, rateLimitWaitMax))
		return errors.Join(errcode.ACMERateLimit.Errorf("the authority accepts no orders before %s (%s)",
			a.state.NotBefore.Format(time.RFC3339), describeProblem(&problem)),
			a.save(ctx))
	}
	if isProblem {
		return errcode.ACMERejected.Errorf("the authority rejected the request (%s)", describeProblem(&problem))
	}
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return errcode.ACMEUnreachable.Errorf("cannot reach %s (%v)", failed.URL, failed.Err)
	}
	if !a.recorder.looksLikeACME() {
		return errcode.ACMEUnreachable.Errorf("%s does not respond like an ACME server (%.200s)", a.o.Directory, err)
	}
	return err
}

func describeProblem(p *protocol.Problem) string {
	if p == nil {
		return "no reason given"
	}
	texts := []string{p.Detail}
	for _, part := range p.Subproblems {
		texts = append(texts, part.Detail)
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
