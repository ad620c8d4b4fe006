package acme

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"time"

	protocol "github.com/mholt/acmez/v3/acme"

	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// runOrder resumes or places an order, and drives it from its current status to a saved
// certificate.
func (a *attempt) runOrder(ctx context.Context) error {
	o, err := a.resumeOrder(ctx)
	if err == nil && o.Location == "" {
		o, err = a.placeOrder(ctx)
	}
	if err != nil {
		return err
	}
	if o.Status == protocol.StatusPending {
		if err := a.solveChallenges(ctx, o); err != nil {
			return err
		}
		if o, err = a.awaitOrder(ctx, o); err != nil {
			return err
		}
	}
	if o.Status == protocol.StatusReady {
		if o, err = a.finalize(ctx, o); err != nil {
			return err
		}
	}
	if o.Status == protocol.StatusProcessing {
		if o, err = a.awaitOrder(ctx, o); err != nil {
			return err
		}
	}
	if o.Status != protocol.StatusValid {
		return a.abandon(ctx, errcode.ACMERejected.Errorf("the order is %s (%s)", o.Status, describeProblem(o.Error)))
	}
	return a.downloadAndSave(ctx, o)
}

// resumeOrder returns the order in progress, or the zero value if there is none that can still
// succeed. It abandons a saved order that the CA no longer has or has marked as invalid.
func (a *attempt) resumeOrder(ctx context.Context) (none protocol.Order, err error) {
	saved := a.state.Order
	if saved == nil {
		return none, nil
	}
	if saved.URL == "" {
		if saved.URL, err = a.findLostOrder(ctx); saved.URL == "" {
			return none, err
		}
		if err := a.save(ctx); err != nil {
			return none, err
		}
	}
	o, err := a.getOrder(ctx, saved.URL)
	if isPermanentlyUnavailable(err) || err == nil && o.Status == protocol.StatusInvalid {
		return none, a.abandon(ctx, nil)
	}
	a.opts.Logger.Info("resuming the certificate order", "order", saved.URL, "status", o.Status)
	return o, err
}

// isPermanentlyUnavailable reports whether err means that the requested resource does not exist, or
// that this account may not access it.
func isPermanentlyUnavailable(err error) bool {
	p, ok := errors.AsType[protocol.Problem](err)
	return ok && (p.Status == http.StatusNotFound || p.Type == protocol.ProblemTypeUnauthorized)
}

func (a *attempt) getOrder(ctx context.Context, url string) (protocol.Order, error) {
	o, err := a.ca.GetOrder(ctx, a.account, protocol.Order{Location: url})
	o.Location = url
	return o, err
}

// findLostOrder searches the account's order list (RFC 8555, section 7.1.2.1) for an order that was
// placed but whose URL was not saved. It returns "" if it finds none. Let's Encrypt has no such
// list; it returns the pending order when the same order is placed again.
func (a *attempt) findLostOrder(ctx context.Context) (url string, err error) {
	var orderURLs []string
	for page, n := a.account.Orders, 0; page != "" && n < orderSearchMax; page, n = a.recorder.nextPage(), n+1 {
		var list struct{ Orders []string }
		// The ACME library cannot fetch an order list. A page of the list is requested in the same
		// way as an order, so call getOrder and read the response from the recorder.
		_, err := a.getOrder(ctx, page)
		if _, isProblem := errors.AsType[protocol.Problem](err); err != nil && !isProblem {
			return "", err
		}
		_ = json.Unmarshal(a.recorder.body, &list) // treat anything but a list as an empty list
		orderURLs = append(orderURLs, list.Orders...)
	}
	for _, url := range orderURLs[max(0, len(orderURLs)-orderSearchMax):] {
		o, err := a.getOrder(ctx, url)
		if err != nil && !isPermanentlyUnavailable(err) {
			return "", err
		}
		var names []string
		for _, id := range o.Identifiers {
			names = append(names, id.Value)
		}
		slices.Sort(names)
		if (o.Status == protocol.StatusPending || o.Status == protocol.StatusReady) && slices.Equal(names, a.opts.Names) &&
			(a.opts.Profile == "" || o.Profile == a.opts.Profile) {
			return url, nil
		}
	}
	return "", nil
}

// placeOrder places a new order and saves its URL. Before that, it saves the order with a new
// certificate key and without a URL, so that a later attempt knows to search for the order if the
// response is lost (see findLostOrder).
func (a *attempt) placeOrder(ctx context.Context) (o protocol.Order, err error) {
	key, err := newKey()
	if err != nil {
		return o, err
	}
	a.state.Order = &order{Key: key}
	if err := a.save(ctx); err != nil {
		return o, err
	}
	request := protocol.Order{Profile: a.opts.Profile, Replaces: a.replacedCertID(ctx)}
	for _, name := range a.opts.Names {
		request.Identifiers = append(request.Identifiers, protocol.Identifier{Type: "dns", Value: name})
	}
	a.recorder.noRetry = true
	defer func() { a.recorder.noRetry = false }()
	o, err = a.ca.NewOrder(ctx, a.account, request)
	if p, ok := errors.AsType[protocol.Problem](err); ok && request.Replaces != "" && p.Type != protocol.ProblemTypeRateLimited {
		// Retry without the field Replaces, which names the certificate that the order renews. The
		// CA accepts only one replacement for a certificate, and may have registered an abandoned
		// order as that replacement.
		request.Replaces = ""
		o, err = a.ca.NewOrder(ctx, a.account, request)
	}
	if err != nil {
		return o, err
	}
	a.state.Order.URL = o.Location
	a.opts.Logger.Info("certificate ordered", "names", a.opts.Names, "order", o.Location)
	return o, a.save(ctx)
}

// awaitOrder polls the order until its status changes, and returns the updated order.
func (a *attempt) awaitOrder(ctx context.Context, o protocol.Order) (next protocol.Order, err error) {
	err = poll(ctx, func() (bool, error) {
		next, err = a.getOrder(ctx, o.Location)
		return next.Status != o.Status, err
	})
	return next, err
}

// finalize sends the certificate signing request for an order whose names are all validated, and
// returns the updated order.
func (a *attempt) finalize(ctx context.Context, o protocol.Order) (protocol.Order, error) {
	key, err := parseKey(a.state.Order.Key)
	if err != nil {
		return o, err
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: a.opts.Names}, key)
	if err != nil {
		return o, err
	}
	if o, err = a.ca.FinalizeOrder(ctx, a.account, o, csr); o.Status == protocol.StatusInvalid {
		return o, nil // o.Error holds the reason, which the caller reports
	}
	return o, err
}

// downloadAndSave downloads the certificate of a valid order, removes the order's TXT records, and
// replaces the saved state with the certificate and no order.
func (a *attempt) downloadAndSave(ctx context.Context, o protocol.Order) error {
	chains, err := a.ca.GetCertificateChain(ctx, a.account, o.Certificate)
	if err != nil {
		return err
	}
	key, err := parseKey(a.state.Order.Key)
	if err != nil {
		return err
	}
	keyText, err := cert.KeyPEM(key)
	if err != nil {
		return err
	}
	if len(chains) == 0 {
		return errcode.ACMERejected.Errorf("the certificate authority sent no certificate")
	}
	text := slices.Concat(chains[0].ChainPEM, []byte("\n"), keyText)
	pair, err := cert.ParsePair(text, "", "the authority's response")
	if err != nil {
		return a.abandon(ctx, err)
	}
	a.removeRecords(ctx)
	a.state = State{Certificate: text, IssuedAt: a.opts.Now()}
	a.state.RenewAt = a.state.pickRenewalTime(pair.Leaf, time.Time{}, time.Time{})
	if err := a.save(ctx); err != nil {
		return err
	}
	a.opts.Logger.Info("public certificate issued", "names", a.opts.Names, "expires", pair.Leaf.NotAfter)
	return nil
}

// abandon discards an order that cannot succeed. It returns cause, joined with any error from
// saving the state.
func (a *attempt) abandon(ctx context.Context, cause error) error {
	a.removeRecords(ctx)
	a.state.Order = nil
	return errors.Join(cause, a.save(ctx))
}
