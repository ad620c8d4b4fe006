package acme

import (
	"context"
	"fmt"
	"slices"
	"strings"

	protocol "github.com/mholt/acmez/v3/acme"

	"github.com/rookerydb/rookery/internal/base/subprocess"
	"github.com/rookerydb/rookery/internal/server/errcode"
)

const (
	challengeDNSPersist = "dns-persist-01" // draft-ietf-acme-dns-persist
	challengeDNS        = "dns-01"
	challengeHTTP       = "http-01"
)

// solveChallenges asks the CA to validate each name in an order, unless an earlier attempt already
// did. It sets all DNS records before it requests any validation. A wildcard and its base domain
// use the same record name, so that name should have both values before the CA looks it up for
// either.
func (a *attempt) solveChallenges(ctx context.Context, acmeOrder protocol.Order) error {
	var ready []protocol.Challenge
	var records []txtRecord
	var unsolvedNames []string
	for _, url := range acmeOrder.Authorizations {
		authz, err := a.ca.GetAuthorization(ctx, a.account, url)
		if err != nil {
			return err
		}
		if authz.Status != protocol.StatusPending ||
			slices.ContainsFunc(authz.Challenges, func(c protocol.Challenge) bool { return c.Status == protocol.StatusProcessing }) {
			continue
		}
		c, unsolvedText := a.chooseChallenge(ctx, authz)
		switch {
		case unsolvedText != "":
			unsolvedNames = append(unsolvedNames, unsolvedText)
		case c.Type == challengeDNS:
			records = append(records, txtRecord{c.DNS01TXTRecordName(), c.DNS01KeyAuthorization()})
		}
		ready = append(ready, c)
	}
	if unsolvedNames != nil {
		return errcode.ACMENoChallenge.Errorf("cannot prove control of %s", strings.Join(unsolvedNames, ", "))
	}
	if err := a.setRecords(ctx, records); err != nil {
		return err
	}
	for _, c := range ready {
		if _, err := a.ca.InitiateChallenge(ctx, a.account, c); err != nil {
			return err
		}
	}
	for _, url := range acmeOrder.Authorizations {
		if err := a.awaitAuthorization(ctx, url); err != nil {
			return err
		}
	}
	return nil
}

// chooseChallenge returns the first challenge that the client can solve; unsolvedText is then
// empty. It tries, in this order:
//   - dns-persist-01, if an operator has already created its permanent TXT record
//   - dns-01, if there is a hook (see Options) that can create a TXT record
//   - http-01, if Options.HTTPAddress is set
//
// If the client can solve none, unsolvedText is text for an error message: the domain name and, if
// the CA offers dns-persist-01, the record that would satisfy it.
func (a *attempt) chooseChallenge(ctx context.Context, authz protocol.Authorization) (c protocol.Challenge, unsolvedText string) {
	selectIfOffered := func(kind string) bool {
		i := slices.IndexFunc(authz.Challenges, func(c protocol.Challenge) bool { return c.Type == kind })
		if i >= 0 {
			c = authz.Challenges[i]
		}
		return i >= 0
	}
	unsolvedText = authz.IdentifierValue()
	if selectIfOffered(challengeDNSPersist) && len(c.IssuerDomainNames) > 0 {
		persistent := persistentRecord{issuers: c.IssuerDomainNames, account: a.account.Location, wildcard: authz.Wildcard, now: a.opts.Now()}
		name := "_validation-persist." + authz.Identifier.Value
		if a.resolverMissingRecord(ctx, name, persistent.accepts) == "" {
			return c, ""
		}
		unsolvedText += fmt.Sprintf(" (its persistent record is: %s. IN TXT %q)", name, persistent.text())
	}
	if a.opts.Hook.Path != "" && selectIfOffered(challengeDNS) || a.opts.HTTPAddress != "" && selectIfOffered(challengeHTTP) {
		return c, ""
	}
	return c, unsolvedText
}

// setRecords creates the TXT records through the hook, and waits until all resolvers return them.
// It saves the records in the state first, so that they are removed later even if this attempt is
// interrupted.
func (a *attempt) setRecords(ctx context.Context, records []txtRecord) error {
	if records == nil {
		return nil
	}
	savedOrder := a.state.Order
	for _, r := range records {
		if !slices.Contains(savedOrder.Records, r) {
			savedOrder.Records = append(savedOrder.Records, r)
		}
	}
	if err := a.save(ctx); err != nil {
		return err
	}
	for _, r := range records {
		if err := a.runHook(ctx, "SetTxt", r); err != nil {
			return err
		}
	}
	dnsCtx, cancel := context.WithTimeout(ctx, a.opts.DNSTimeout)
	defer cancel()
	for _, r := range records {
		var missingAt string
		err := poll(dnsCtx, func() (bool, error) {
			missingAt = a.resolverMissingRecord(dnsCtx, r.Name, func(text string) bool { return text == r.Value })
			return missingAt == "", nil
		})
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			return errcode.ACMERecordMissing.Errorf("%s does not have the record %s. IN TXT %q", missingAt, r.Name, r.Value)
		}
	}
	return nil
}

// removeRecords removes the TXT records of the current order. It only logs failures, because a
// leftover record is harmless.
func (a *attempt) removeRecords(ctx context.Context) {
	for _, r := range a.state.Order.Records {
		if err := a.runHook(ctx, "RemoveTxt", r); err != nil {
			a.opts.Logger.Warn("failed to remove DNS challenge record", "name", r.Name, "err", err)
		}
	}
}

// runHook runs the operator's DNS program (Options.Hook) for the record r. operation is "SetTxt" or
// "RemoveTxt".
func (a *attempt) runHook(ctx context.Context, operation string, r txtRecord) error {
	if _, err := a.opts.Hook.Call(ctx, subprocess.Request{Operation: operation, Name: r.Name, Value: r.Value}, 0); err != nil {
		return errcode.ProgramFailed.Errorf("%s for %s: %v", operation, r.Name, err)
	}
	return nil
}

// awaitAuthorization waits until the CA has finished validating the domain name whose authorization
// is at url. If the validation has failed, it abandons the order and returns the CA's reason.
func (a *attempt) awaitAuthorization(ctx context.Context, url string) error {
	var authz protocol.Authorization
	err := poll(ctx, func() (_ bool, err error) {
		authz, err = a.ca.GetAuthorization(ctx, a.account, url)
		return authz.Status != protocol.StatusPending && authz.Status != protocol.StatusProcessing, err
	})
	if err != nil || authz.Status == protocol.StatusValid {
		return err
	}
	var problem *protocol.Problem
	for _, c := range authz.Challenges {
		if c.Error != nil {
			problem = c.Error
		}
	}
	return a.abandon(ctx, errcode.ACMERejected.Errorf("the authority could not validate %s (%s)",
		authz.IdentifierValue(), describeProblem(problem)))
}
