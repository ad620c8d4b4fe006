package config

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Security holds the settings for TLS and authentication.
type Security struct {
	TLSRequired bool // TLS is required, by Setup.Mode or by a setting that implies it
	// NoRedirect disables the redirect for browsers that use http on an https port.
	NoRedirect bool

	KeysOverHTTP     bool // accept API keys without TLS
	AllowGroupAccess bool // accept key files that their group can access
}

// IsTLS reports whether e is served with TLS and authentication.
func (e Endpoint) IsTLS() bool { return e.Scheme == "https" }

// Secured reports whether the node has an address with TLS.
func (c Config) Secured() bool { return slices.ContainsFunc(c.ServerURLs, Endpoint.IsTLS) }

// HasPlainURL reports whether the node has an address without TLS.
func (c Config) HasPlainURL() bool {
	return slices.ContainsFunc(c.ServerURLs, func(e Endpoint) bool { return !e.IsTLS() })
}

// completeSecurity sets the default address of a secured node, sorts TLS addresses first, and
// rejects settings that would silently disable TLS.
func (c *Config) completeSecurity() error {
	joinsSecured := strings.HasPrefix(c.Cluster.JoinURL, "https:")
	if c.Security.TLSRequired = c.Security.TLSRequired || joinsSecured; c.Security.TLSRequired && c.Origin("ServerUrl").Source == Default {
		// A secured node is meant to be reached from other machines.
		c.ServerURLs = []Endpoint{{Scheme: "https", Host: "0.0.0.0", Port: 8080}}
	}
	slices.SortStableFunc(c.ServerURLs, func(a, b Endpoint) int { return strings.Compare(b.Scheme, a.Scheme) })
	switch {
	case c.Security.TLSRequired && !c.Secured():
		return c.refusedError("ServerUrl", "a secured server needs an https address")
	case c.PublicURL != "" && strings.HasPrefix(c.PublicURL, "https:") != c.Secured():
		return c.refusedError("PublicServerUrl", "it must be https if ServerUrl is, and http otherwise")
	case c.Cluster.JoinURL != "" && !joinsSecured && (c.Secured() || c.Cluster.JoinToken != ""):
		return c.refusedError("Cluster.Join", "a secured node can only join a secured cluster: use its https URL")
	case c.Cluster.JoinURL == "" && c.Cluster.JoinToken != "":
		return c.refusedError("Cluster.Token", "it needs the URL of the cluster: add --join URL")
	case c.Secured():
		return c.CheckPlainHTTPAllowed()
	}
	return c.checkKeysOverHTTP()
}

// CheckPlainHTTPAllowed rejects an http address on a secured node, because it grants full access
// without authentication. The address is allowed if Security.UnsecuredAccessAllowed is set
// explicitly, or if it requires API keys. An embedded node is exempt, because the embedding program
// can read its files anyway.
func (c Config) CheckPlainHTTPAllowed() error {
	if !c.HasPlainURL() || c.Embedded || c.plainHTTPNeedsKey() || c.Origin("Security.UnsecuredAccessAllowed").Source != Default {
		return nil
	}
	return c.refusedError("ServerUrl", "this node is secured, and an http address would give full access without authentication: "+
		"start it with --secure or Setup.Mode=Secured, and https addresses only, "+
		"or set Security.UnsecuredAccessAllowed=Local if you mean it")
}

// refusedError returns the error for a setting whose value is well-formed, but is refused for the
// given reason, usually a conflict with another setting.
func (c Config) refusedError(key, reason string) error {
	return fault.Errorf(fault.Invalid, "setting %s=%s (%s) is refused: %s",
		key, c.byKey[unicode15.ToLower(key)].Value, c.Origin(key), reason)
}
