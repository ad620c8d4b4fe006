package acme

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
)

type resolver struct {
	name string // for messages
	*net.Resolver
}

// resolverAt asks one DNS server. The outgoing policy does not apply: resolvers are often on loopback or link-local addresses, and only the settings name them.
func resolverAt(address string) resolver {
	return resolver{address, &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, address)
	}}}
}

// lacking returns the first resolver that has no acceptable TXT record of this name; empty if all have one. A failed validation counts against rate limits, a lookup does not.
func (c *Client) lacking(ctx context.Context, name string, accepts func(string) bool) string {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for _, r := range c.resolvers {
		texts, _ := r.LookupTXT(ctx, name+".") // a failure shows no record
		if !slices.ContainsFunc(texts, accepts) {
			return r.name
		}
	}
	return ""
}

// persistent is what a persistent record has to say.
type persistent struct {
	issuers  []string // one of these
	account  string
	wildcard bool
	now      time.Time
}

func (p persistent) text() string {
	text := p.issuers[0] + "; accounturi=" + p.account
	if p.wildcard {
		text += "; policy=wildcard"
	}
	return text
}

// accepts reads a record in the syntax of RFC 8659, 4.2.
func (p persistent) accepts(text string) bool {
	issuer, rest, _ := strings.Cut(text, ";")
	params := map[string]string{}
	for param := range strings.SplitSeq(rest, ";") {
		key, value, _ := strings.Cut(param, "=")
		params[strings.ToLower(strings.TrimSpace(key))] = strings.TrimSpace(value)
	}
	if text, limited := params["persistuntil"]; limited {
		if until, err := strconv.ParseInt(text, 10, 64); err != nil || until < p.now.Unix() {
			return false
		}
	}
	return slices.Contains(p.issuers, strings.ToLower(strings.TrimSuffix(strings.TrimSpace(issuer), "."))) &&
		params["accounturi"] == p.account && (!p.wildcard || strings.EqualFold(params["policy"], "wildcard"))
}
