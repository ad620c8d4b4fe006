package acme

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

type resolver struct {
	name string // name of the resolver in error messages
	*net.Resolver
}

// newResolver returns a resolver that queries the DNS server at address. The restrictions on
// outgoing connections (package egress) do not apply: resolvers often have loopback or link-local
// addresses, and they come only from the server's settings.
func newResolver(address string) resolver {
	return resolver{address, &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, address)
	}}}
}

// resolverMissingRecord looks up the TXT records of a domain name on each resolver, and passes
// their text to the function accepts. It returns the name of the first resolver that has no
// acceptable record, or "" if every resolver has one.
//
// The client makes this check before it asks the CA to validate a record, because a failed
// validation counts against the CA's rate limits, while a DNS lookup does not.
func (c *Client) resolverMissingRecord(ctx context.Context, name string, accepts func(string) bool) string {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for _, r := range c.resolvers {
		texts, _ := r.LookupTXT(ctx, name+".") // a failed lookup counts as no record
		if !slices.ContainsFunc(texts, accepts) {
			return r.name
		}
	}
	return ""
}

// persistentRecord describes the required content of a dns-persist-01 TXT record. An operator
// creates that record once, and it allows one ACME account to get certificates for the domain from
// then on.
type persistentRecord struct {
	issuers []string // the record must name one of these issuers
	// the URL of the ACME account that the record must name
	account string
	// whether the record must also allow wildcard certificates
	wildcard bool
	// the time at which the record must not have expired
	now time.Time
}

// text returns the value of a TXT record that meets the requirements.
func (p persistentRecord) text() string {
	text := p.issuers[0] + "; accounturi=" + p.account
	if p.wildcard {
		text += "; policy=wildcard"
	}
	return text
}

// accepts reports whether the TXT record text meets the requirements and has not expired. The
// syntax is defined in RFC 8659, section 4.2.
func (p persistentRecord) accepts(text string) bool {
	issuer, rest, _ := strings.Cut(text, ";")
	params := map[string]string{}
	for param := range strings.SplitSeq(rest, ";") {
		key, value, _ := strings.Cut(param, "=")
		params[unicode15.ToLower(strings.TrimSpace(key))] = strings.TrimSpace(value)
	}
	if text, hasExpiry := params["persistuntil"]; hasExpiry {
		if until, err := strconv.ParseInt(text, 10, 64); err != nil || until < p.now.Unix() {
			return false
		}
	}
	return slices.Contains(p.issuers, unicode15.ToLower(strings.TrimSuffix(strings.TrimSpace(issuer), "."))) &&
		params["accounturi"] == p.account && (!p.wildcard || strings.EqualFold(params["policy"], "wildcard"))
}
